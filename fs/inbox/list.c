/* list: reads the whole inbox after a start and for `inbox ls`, and finds the file that a command
 * names.
 *
 * States in `inbox ls`: uploading (it is being written, or not committed yet), waiting (empty, or
 * about to be published, or hindered by what `reason` says), interrupted (its writer never closed
 * it), temporary (a temporary name, unchanged for INBOX_TEMPORARY_AGE_S). */
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/json.h"
#include "common/base/log.h"
#include "fs/inbox/parts.h"
#include "fs/inbox/rules.h"
#include "fs/inode/provisional.h"
#include "fs/tree/names.h"
#include "fs/write/wfile.h"
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define INBOX_TEMPORARY_AGE_S INT64_C(86400)
#define WALK_DIRS_BYTES_MAX   (8u << 20)

/* ---- walking the directories ---- */

struct inbox_walk {
    vsfs_name_fn *fn;
    void *arg;
    struct vs_buf dirs; /* inode numbers of the directories that were found until now */
};

static int walk_name(struct vsfs *fs, uint64_t dir, const struct ns_dirent *e, void *arg)
{
    struct inbox_walk *w = arg;

    if (!S_ISDIR(e->attr.mode))
        return w->fn(fs, dir, e, w->arg);
    inbox_dir_seen(fs->inbox, dir, e->name, e->name_len, &e->attr);
    return vs_buf_append(&w->dirs, &e->attr.ino, sizeof(e->attr.ino), WALK_DIRS_BYTES_MAX);
}

/* Call `fn` for each stored name below the inbox, except directories, until it returns a value
 * other than 0. */
static int inbox_walk(struct vsfs *fs, vsfs_name_fn *fn, void *arg)
{
    struct inbox_walk w = { .fn = fn, .arg = arg };
    uint64_t dir = NS_INO_INBOX;
    int r = vsfs_each_name(fs, dir, true, walk_name, &w);

    for (size_t at = 0; r == 0 && at < w.dirs.len; at += sizeof(dir)) {
        memcpy(&dir, w.dirs.data + at, sizeof(dir));
        r = vsfs_each_name(fs, dir, true, walk_name, &w);
        if (r == -ENOENT) /* The directory was removed meanwhile. */
            r = 0;
    }
    vs_buf_close(&w.dirs);
    return r;
}

static int locate_one(struct vsfs *fs, uint64_t dir, const struct ns_dirent *e, void *arg)
{
    struct names_found *wanted = arg;

    (void)fs;
    if (e->attr.ino != wanted->inode->ino)
        return 0;
    names_set_last(wanted->inode, dir, e->name, e->name_len);
    wanted->attr = e->attr;
    return 1;
}

int inbox_locate(struct vsfs *fs, struct inode *i, struct ns_attr *ret)
{
    struct inode_state at = inode_state(i);
    struct meta_req req = {
        .op = META_LOOKUP, .ino = at.parent, .name = at.name, .name_len = at.len
    };
    struct names_found wanted = { .inode = i };
    int r;

    if (at.parent != 0 && !inbox_has_dir(fs->inbox, at.parent))
        return 0;
    r = at.parent != 0 ? meta_call(fs->meta, &req) : -ENOENT;
    if (r < 0 && r != -ENOENT)
        return r;
    wanted.attr = req.attr;
    /* The last known name is outdated if another mount has renamed or published the file. */
    r = r == 0 && req.attr.ino == i->ino ? 1 : inbox_walk(fs, locate_one, &wanted);
    *ret = wanted.attr;
    return r;
}

/* ---- publishing the remaining files after a start ---- */

/* Returns 1 if another mount with a valid lease will publish this file. The order of the two
 * questions matters: a mount that stores its number for the file before the first question has its
 * lease when the second one is asked. */
static int recover_is_theirs(struct vsfs *fs, uint64_t ino)
{
    uint64_t mount, keepalives;
    int r;

    if (fs->mount == 0)
        return 0;
    r = vsfs_find_pair(fs, META_SCAN_WRITERS, ino, &mount);
    if (r <= 0 || mount == fs->mount)
        return r < 0 ? r : 0;
    return vsfs_find_pair(fs, META_SCAN_MOUNTS, mount, &keepalives);
}

static int recover_one(struct vsfs *fs, uint64_t dir, const struct ns_dirent *e, void *arg)
{
    struct inbox_settle s = {
        .ino = e->attr.ino, .parent = dir, .name = e->name, .len = e->name_len, .recover = true
    };
    const bool *playlists = arg;
    int r;

    if (inbox_is_playlist(s.name, s.len) != *playlists)
        return 0;
    r = recover_is_theirs(fs, s.ino);
    if (r != 0)
        return r < 0 ? r : 0;
    r = inbox_settle(fs, &s);
    /* If the file cannot be published, for example because its name is taken, this is logged, and
     * the file stays. */
    return r == -EHOSTDOWN || r == -EIO ? r : 0;
}

/* Playlists come first, because the parts of a recording in progress wait for their playlist. */
static int recover_all(struct vsfs *fs)
{
    bool playlists = true;
    int r = inbox_walk(fs, recover_one, &playlists);

    playlists = false;
    return r < 0 ? r : inbox_walk(fs, recover_one, &playlists);
}

int inbox_recover(struct vsfs *fs)
{
    int r = recover_all(fs);

    return r < 0 ? r : inbox_dirs_sweep(fs, NS_INO_INBOX, 0);
}

static void recover_run(struct vsfs *fs)
{
    int r = recover_all(fs);

    if (r < 0)
        vs_warn(
            "inbox: the files of a mount that has ended cannot be published now: %s -> the next "
            "start of a mount publishes them",
            vs_err_text(r));
}

void inbox_recover_soon(struct vsfs *fs)
{
    if (fs->inbox != NULL)
        inbox_call_soon(fs, recover_run);
}

/* ---- inbox ls ---- */

struct inbox_lister {
    struct vs_json *files;
    struct ns_time now;
    unsigned count;
};

struct listed {
    const char *name, *state;
    size_t len;
    uint64_t size;
    uint64_t whole_size; /* of an upload, if it is known; else 0 */
    uint64_t waits;      /* inode number of a file that may wait for something; else 0 */
};

/* Return why the last attempt to publish this file has failed: 0 if it has not. */
static int list_failure(struct inbox *b, const char *path)
{
    VS_LOCK_SCOPE(&b->lock);
    for (unsigned n = 1; n <= b->result_count && n <= INBOX_RESULTS_MAX; n++) {
        const struct inbox_result *r = &b->results[(b->result_count - n) % INBOX_RESULTS_MAX];

        if (strcmp(r->name, path) == 0)
            return r->err;
    }
    return 0;
}

/* Add the reason why a file waits, and for how long. */
static void list_why(struct vsfs *fs, struct vs_json *j, const struct listed *f, const char *path)
{
    struct inbox_waiting w = { .why = INBOX_FOR_NOTHING };
    bool is_timed = inbox_waiting_find(fs->inbox, f->waits, &w);
    int failure = list_failure(fs->inbox, path);
    int64_t left_s;

    if (w.why != INBOX_FOR_NOTHING)
        vs_json_set_text(j, "reason", inbox_why_text(w.why));
    else if (inbox_is_temporary(f->name, f->len))
        vs_json_set_text(j, "reason", "has a temporary name, and is published once it is renamed");
    else if (strcmp(f->state, "interrupted") == 0)
        vs_json_set_text(j, "reason",
                         "its writer did not finish; copy it again, or keep it as it is: "
                         "vstackfs inbox publish NAME");
    else if (is_timed)
        vs_json_set_text(j, "reason", "is empty, and is published soon if it stays so");
    else if (failure < 0)
        vs_json_set_text(j, "reason",
                         failure == -EEXIST
                             ? "its name is taken in the library; rename one of the two"
                             : vs_err_text(failure));
    if (w.whole_bytes == 0 && w.why != INBOX_FOR_HOLES)
        return;
    left_s = (w.due_ns - vs_now_ns(fs->clock)) / VS_NS_PER_S;
    if (w.whole_bytes > 0)
        vs_json_set_u64(j, "whole_size", w.whole_bytes);
    vs_json_set_u64(j, "publish_in_s", left_s > 0 ? (uint64_t)left_s : 0);
}

static void list_file(struct vsfs *fs, struct inbox_lister *l, uint64_t dir, const struct listed *f)
{
    struct vs_json *j = vs_json_object();
    char path[INBOX_PATH_MAX];

    inbox_path(fs->inbox, dir, f->name, f->len, path);
    vs_json_set_text(j, "name", path);
    vs_json_set_text(j, "state", f->state);
    vs_json_set_u64(j, "size", f->size);
    if (f->whole_size > 0)
        vs_json_set_u64(j, "whole_size", f->whole_size);
    if (f->waits != 0)
        list_why(fs, j, f, path);
    vs_json_add(l->files, j);
    l->count++;
}

static const char *list_state(const struct inbox_lister *l, const struct ns_dirent *e, bool writers)
{
    const struct ns_attr *a = &e->attr;
    int64_t changed = a->ctime.s > a->mtime.s ? a->ctime.s : a->mtime.s;

    if (writers)
        return "uploading";
    if (inbox_is_temporary(e->name, e->name_len))
        return l->now.s - changed > INBOX_TEMPORARY_AGE_S ? "temporary" : "waiting";
    return (a->flags & NS_F_FLUSHED) || !S_ISREG(a->mode) ? "waiting" : "interrupted";
}

/* Set the size of a file as its writers see it. Returns whether it has any. */
static bool list_size(struct vsfs *fs, uint64_t ino, struct listed *f)
{
    struct inode *i = inode_find(fs->inodes, ino);
    struct ns_attr attr = { .size = f->size };
    bool writers = false;

    if (i != NULL) {
        writers = inode_state(i).writers > 0;
        names_attr(fs, i, &attr);
        f->whole_size = writers ? wfile_whole_bytes(fs, i) : 0;
    }
    inode_put(fs->inodes, i);
    f->size = attr.size;
    return writers;
}

static int list_one(struct vsfs *fs, uint64_t dir, const struct ns_dirent *e, void *arg)
{
    struct inbox_lister *l = arg;
    struct listed f = { .name = e->name, .len = e->name_len, .size = e->attr.size };
    bool writers;

    if (l->count == INBOX_LIST_MAX)
        return 1;
    writers = list_size(fs, e->attr.ino, &f);
    f.state = list_state(l, e, writers);
    f.waits = writers ? 0 : e->attr.ino;
    list_file(fs, l, dir, &f);
    return 0;
}

/* List the uncommitted files. */
static int list_provisional(struct vsfs *fs, struct inbox_lister *l)
{
    uint64_t *dirs;
    size_t dir_count;
    int r = inbox_dirs_all(fs->inbox, &dirs, &dir_count);

    for (size_t d = 0; r == 0 && d < dir_count; d++) {
        struct provisional_name *names = NULL;
        size_t count = 0;

        r = provisional_list(fs->provisional, dirs[d], &names, &count);
        for (size_t n = 0; r == 0 && n < count && l->count < INBOX_LIST_MAX; n++) {
            struct listed f = { .name = names[n].name,
                                .len = names[n].name_len,
                                .state = "uploading" };

            (void)list_size(fs, names[n].ino, &f);
            list_file(fs, l, dirs[d], &f);
        }
        free(names);
    }
    free(dirs);
    return r;
}

static void list_results(struct inbox *b, struct vs_json *results)
{
    unsigned first;

    VS_LOCK_SCOPE(&b->lock);
    first = b->result_count > INBOX_RESULTS_MAX ? b->result_count - INBOX_RESULTS_MAX : 0;
    for (unsigned n = first; n < b->result_count; n++) {
        const struct inbox_result *r = &b->results[n % INBOX_RESULTS_MAX];
        struct vs_json *j = vs_json_object();

        vs_json_set_text(j, "name", r->name);
        if (r->path[0] != '\0')
            vs_json_set_text(j, "path", r->path);
        if (r->ino != 0)
            vs_json_set_u64(j, "inode", r->ino);
        vs_json_set_text(j, "what", r->what);
        if (r->err < 0)
            vs_json_set_text(j, "reason", vs_err_text(r->err));
        vs_json_set_double(j, "time", (double)r->at.s);
        vs_json_add(results, j);
    }
}

struct vs_json *inbox_list(struct vsfs *fs)
{
    struct inbox_lister l = { .files = vs_json_array(), .now = vsfs_now(fs) };
    struct vs_json *j = vs_json_object(), *results = vs_json_array();
    int r = list_provisional(fs, &l);

    if (r == 0)
        r = inbox_walk(fs, list_one, &l);
    list_results(fs->inbox, results);
    vs_json_set(j, "files", l.files);
    vs_json_set(j, "results", results);
    if (r == 1)
        vs_json_set_bool(j, "more", true);
    if (r < 0) {
        vs_json_free(j);
        return NULL;
    }
    return j;
}

/* ---- the commands publish and cancel ---- */

struct inbox_place {
    uint64_t dir;
    const char *name; /* points into the caller's path */
    size_t len;
};

/* Look up the directories of a path. The last name need not exist. */
static int place_find(struct vsfs *fs, const char *path, struct inbox_place *ret)
{
    uint64_t dir = NS_INO_INBOX;

    for (unsigned n = 0; n < INBOX_DEPTH_MAX; n++) {
        size_t len = strcspn(path, "/");
        struct meta_req req = { .op = META_LOOKUP, .ino = dir, .name = path, .name_len = len };
        int r;

        if (len == 0 || len > NS_NAME_BYTES_MAX)
            return len == 0 ? -EINVAL : -ENAMETOOLONG;
        if (path[len] == '\0') {
            *ret = (struct inbox_place){ .dir = dir, .name = path, .len = len };
            return 0;
        }
        r = meta_call(fs->meta, &req);
        if (r < 0)
            return r;
        if (!S_ISDIR(req.attr.mode))
            return -ENOTDIR;
        inbox_dir_seen(fs->inbox, dir, path, len, &req.attr);
        dir = req.attr.ino;
        path += len + 1;
    }
    return -ENAMETOOLONG;
}

int inbox_publish(struct vsfs *fs, const char *path)
{
    struct names_found found;
    struct inbox_place p;
    int r = place_find(fs, path, &p);

    if (r == 0)
        r = inbox_find(fs, p.dir, p.name, p.len, &found);
    if (r < 0)
        return r;
    if (found.kind == NAMES_PROVISIONAL)
        r = -EBUSY;
    else if (found.kind != NAMES_STORED)
        r = -ENOENT;
    else if (S_ISDIR(found.attr.mode))
        r = -EISDIR;
    else
        r = inbox_settle(fs, &(struct inbox_settle){ .ino = found.attr.ino,
                                                     .parent = p.dir,
                                                     .name = p.name,
                                                     .len = p.len,
                                                     .at_once = true });
    names_found_close(fs, &found);
    return r;
}

int inbox_cancel(struct vsfs *fs, const char *path)
{
    struct inbox_place p;
    int r = place_find(fs, path, &p);

    return r < 0 ? r : inbox_unlink(fs, p.dir, p.name, p.len);
}
