/* view_frame: the directories that lead to the views (enum view_frame), which are made for each
 * request from the grants, and what a view hides of the library's top: `.vstack` and the inbox.
 *
 * The kernel decides who may enter them, by the owner and ACL that they have here. */
#include "common/base/decimal.h"
#include "fs/mount/folders/granted.h"
#include "fs/mount/fuse/calls.h"
#include "fs/mount/fuse/view.h"
#include "fs/mount/fuse/wire.h"
#include "fs/mount/inode/view_names.h"
#include "fs/mount/report/xattrs.h"
#include "fs/mount/trash/snapshot/point.h"
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static bool is_frame(uint64_t node)
{
    return view_owns(node) && view_node_kind(node) == VIEW_FRAME;
}

static enum view_frame frame_of(uint64_t node)
{
    return (enum view_frame)view_node_tag(node);
}

static enum fuse_pool pool_of(uint64_t node)
{
    const enum view_frame frame = frame_of(node);
    const bool is_past = frame == FRAME_FOLDER_SNAPSHOTS || frame >= FRAME_PERSON_SNAPSHOTS;

    return is_past ? FUSE_POOL_SNAPSHOTS : FUSE_POOL_READS;
}

/* ---- attributes ---- */

static void frame_stat(const struct vsfs *fs, uint64_t node, struct stat *ret)
{
    const struct ns_time now = vsfs_now(fs);
    struct ns_attr attr = { .mode = S_IFDIR | 0555,
                            .uid = getuid(),
                            .gid = getgid(),
                            .nlink = 1,
                            .atime = now,
                            .mtime = now,
                            .ctime = now };

    if (frame_of(node) == FRAME_FOLDERS || frame_of(node) == FRAME_PEOPLE)
        attr.mode = S_IFDIR | 0111;
    if (frame_of(node) == FRAME_FOLDER)
        attr.mode = S_IFDIR | 0550; /* The group's bits are the mask of its ACL. */
    if (frame_of(node) == FRAME_PERSON) {
        attr.mode = S_IFDIR | 0500;
        attr.uid = (uint32_t)view_node_number(node);
    }
    fuse_stat(&attr, ret);
    ret->st_ino = CONTROL_INO_BASE | node; /* Like all that is not stored. */
}

void fuse_view_getattr(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi)
{
    const uint64_t node = fuse_view_node(fuse_wire_unique());
    struct stat st;

    if (!is_frame(node)) {
        fuse_call_getattr(req, ino, fi);
        return;
    }
    frame_stat(fuse_fs(req), node, &st);
    fuse_reply_attr(req, &st, 0);
}

static int work_folder_acl(struct fuse_call *c)
{
    return granted_acl(c->fs, view_node_number(c->ino), &c->bytes);
}

static void reply_xattr(fuse_req_t req, const void *value, size_t len, size_t size)
{
    if (size == 0)
        fuse_reply_xattr(req, len);
    else if (len > size)
        fuse_reply_err(req, ERANGE);
    else
        fuse_reply_buf(req, value, len);
}

static void answer_xattr(struct fuse_call *c)
{
    reply_xattr(c->req, c->bytes.data, c->bytes.len, c->size);
}

void fuse_view_getxattr(fuse_req_t req, fuse_ino_t ino, const char *name, size_t size)
{
    const uint64_t node = fuse_view_node(fuse_wire_unique());
    struct fuse_call *c;

    if (node != 0 && strcmp(name, VIEW_ACCESS_XATTR) == 0) {
        const bool writes = view_node_kind(node) == VIEW_WRITE;
        const char *word = grant_access_word(writes ? GRANT_WRITE : GRANT_READ);

        reply_xattr(req, word, strlen(word), size);
    } else if (node != 0 && strncmp(name, XATTRS_PREFIX, strlen(XATTRS_PREFIX)) == 0) {
        fuse_reply_err(req, ENODATA); /* The settings name other folders and people. */
    } else if (!is_frame(node) || frame_of(node) != FRAME_FOLDER ||
               strcmp(name, ACL_ACCESS_XATTR) != 0) {
        fuse_call_getxattr(req, ino, name, size);
    } else if ((c = fuse_call_new(req, node)) != NULL) {
        c->size = size;
        fuse_call_start(c, FUSE_POOL_READS, work_folder_acl, answer_xattr);
    }
}

/* ---- lookup; each function fills in c->entry ---- */

static int found_frame(struct fuse_call *c, enum view_frame frame, uint64_t number)
{
    c->entry = (struct fuse_entry_param){ .ino = view_node_frame(frame, number), .generation = 1 };
    frame_stat(c->fs, c->entry.ino, &c->entry.attr);
    return 0;
}

static int found_folder(struct fuse_call *c, uint64_t folder, uint32_t uid, bool is_writable)
{
    int r = view_number_fits(folder) ? granted_attr(c->fs, folder, &c->attr) : -EOVERFLOW;

    if (r == 0)
        r = fuse_entry(c->fs, c->since, c->attr.parent, NULL, 0, folder, &c->attr, &c->entry);
    if (r == 0)
        c->entry.ino = view_node_top(folder, uid, is_writable);
    return r;
}

static int found_past(struct fuse_call *c, const struct view_past *past)
{
    struct snapshot_file f;
    const int r = view_number_fits(past->folder)
                      ? snapshot_stat(fuse_snapshots(), past->point | past->folder, &f)
                      : -EOVERFLOW;

    if (r < 0)
        return r;
    c->entry = (struct fuse_entry_param){ .ino = view_node_past_top(past), .generation = 1 };
    fuse_stat(&f.attr, &c->entry.attr);
    return 0;
}

/* A lookup of `now` has effects on the whole library, so a view lacks it. */
static int find_point(const char *name, struct point *ret)
{
    uint64_t node;
    int r;

    if (strncmp(name, SNAPSHOT_NOW_NAME, strlen(SNAPSHOT_NOW_NAME)) == 0)
        return -ENOENT;
    r = point_lookup(fuse_snapshots(), name, &node);
    return r < 0 ? r : point_open(fuse_snapshots(), node, ret);
}

/* Before the folder was made, its snapshot would be an empty directory. */
static bool has_folder(const struct point *p, const struct ns_attr *folder)
{
    return folder->btime.s < p->time_s;
}

static int lookup_in_folders(struct fuse_call *c)
{
    const char *pos = c->name;
    uint64_t folder;
    int r;

    if (*pos == '0' || vs_decimal(&pos, UINT64_MAX, &folder) < 0 || *pos != '\0' ||
        !view_number_fits(folder))
        return -ENOENT;
    r = granted_attr(c->fs, folder, &c->attr);
    return r < 0 ? r : found_frame(c, FRAME_FOLDER, folder);
}

static int lookup_in_folder(struct fuse_call *c, uint64_t folder)
{
    if (strcmp(c->name, VIEW_FILES_NAME) == 0)
        return found_folder(c, folder, 0, true);
    if (strcmp(c->name, SNAPSHOT_DIR_NAME) == 0)
        return found_frame(c, FRAME_FOLDER_SNAPSHOTS, folder);
    return -ENOENT;
}

static int lookup_in_folder_snapshots(struct fuse_call *c, uint64_t folder)
{
    struct point p;
    int r = granted_attr(c->fs, folder, &c->attr);

    if (r == 0)
        r = find_point(c->name, &p);
    if (r < 0)
        return r;
    if (!has_folder(&p, &c->attr))
        return -ENOENT;
    return found_past(c, &(struct view_past){ .folder = folder, .point = p.id });
}

/* A uid that another name had on a former system disk does not inherit its grants. */
static int lookup_in_people(struct fuse_call *c)
{
    const char *pos = c->name;
    uint64_t uid;
    int r;

    if (*pos == '0' || vs_decimal(&pos, UINT32_MAX - 1, &uid) < 0 || *pos != '.')
        return -ENOENT;
    r = granted_check_name(c->fs, (uint32_t)uid, pos + 1);
    return r < 0 ? r : found_frame(c, FRAME_PERSON, uid);
}

static int lookup_in_person(struct fuse_call *c, uint32_t uid)
{
    struct granted_folder f;
    int r;

    if (strcmp(c->name, CONTROL_DIR_NAME) == 0)
        return found_frame(c, FRAME_PERSON_CONTROL, uid);
    r = granted_find(c->fs, uid, c->name, &f);
    return r < 0 ? r : found_folder(c, f.ino, uid, f.access == GRANT_WRITE);
}

bool fuse_view_is_trash(uint64_t node)
{
    return control_is_trash(node) && node != control_number(node);
}

static int lookup_in_person_control(struct fuse_call *c, uint32_t uid)
{
    int r;

    if (strcmp(c->name, SNAPSHOT_DIR_NAME) == 0)
        return found_frame(c, FRAME_PERSON_SNAPSHOTS, uid);
    if (strcmp(c->name, TRASH_FILE_NAME) != 0)
        return -ENOENT;
    r = control_lookup(c->fs, &reader_outside, CONTROL_INO_DIR, c->name, c->name_len, &c->attr);
    if (r < 0)
        return r;
    return fuse_entry(c->fs, c->since, CONTROL_INO_DIR, c->name, c->name_len,
                      c->attr.ino + CONTROL_INO_STEP, &c->attr, &c->entry);
}

static int lookup_in_person_snapshots(struct fuse_call *c, uint32_t uid)
{
    struct point p;
    const int r = find_point(c->name, &p);

    if (r < 0)
        return r;
    return found_frame(c, FRAME_PERSON_SNAPSHOT,
                       view_slot_of(&(struct view_past){ .point = p.id, .uid = uid }));
}

static int lookup_in_person_snapshot(struct fuse_call *c, uint64_t slot)
{
    struct granted_folder f;
    struct view_past past;
    const int r =
        view_slot_find(slot, &past) ? granted_find(c->fs, past.uid, c->name, &f) : -ESTALE;

    if (r < 0)
        return r;
    past.folder = f.ino;
    return found_past(c, &past);
}

static int work_lookup(struct fuse_call *c)
{
    const uint64_t number = view_node_number(c->ino);

    switch (frame_of(c->ino)) {
    case FRAME_FOLDERS:
        return lookup_in_folders(c);
    case FRAME_FOLDER:
        return lookup_in_folder(c, number);
    case FRAME_FOLDER_SNAPSHOTS:
        return lookup_in_folder_snapshots(c, number);
    case FRAME_PEOPLE:
        return lookup_in_people(c);
    case FRAME_PERSON:
        return lookup_in_person(c, (uint32_t)number);
    case FRAME_PERSON_CONTROL:
        return lookup_in_person_control(c, (uint32_t)number);
    case FRAME_PERSON_SNAPSHOTS:
        return lookup_in_person_snapshots(c, (uint32_t)number);
    case FRAME_PERSON_SNAPSHOT:
        return lookup_in_person_snapshot(c, number);
    default:
        return -ESTALE;
    }
}

static void answer_lookup(struct fuse_call *c)
{
    if (fuse_reply_entry(c->req, &c->entry) == -ENOENT) /* The call was interrupted. */
        inode_forget(c->fs->inodes, view_node_counted(c->entry.ino), 1);
}

/* True: the name is one of the two tops of the frame, and the request was answered. */
static bool lookup_top(fuse_req_t req, const char *name)
{
    const bool is_people = strcmp(name, VIEW_PEOPLE_NAME) == 0;
    struct fuse_entry_param e = { .generation = 1 };

    if (!is_people && strcmp(name, VIEW_FOLDERS_NAME) != 0)
        return false;
    e.ino = view_node_frame(is_people ? FRAME_PEOPLE : FRAME_FOLDERS, 0);
    frame_stat(fuse_fs(req), e.ino, &e.attr);
    fuse_reply_entry(req, &e);
    return true;
}

void fuse_view_lookup(fuse_req_t req, fuse_ino_t parent, const char *name)
{
    const uint64_t node = fuse_view_node(fuse_wire_unique());
    const bool is_hidden = parent == NS_INO_ROOT &&
                           (strcmp(name, CONTROL_DIR_NAME) == 0 || strcmp(name, "inbox") == 0);
    struct fuse_call *c;

    if (node == 0) {
        if (parent != CONTROL_INO_DIR || !lookup_top(req, name))
            fuse_announce_lookup(req, parent, name);
    } else if (strcmp(name, ".") == 0 || strcmp(name, "..") == 0) {
        fuse_reply_err(req, ESTALE); /* A file handle, whose parent would lead out. */
    } else if (is_hidden) {
        fuse_reply_err(req, ENOENT);
    } else if (!is_frame(node)) {
        fuse_call_lookup(req, parent, name);
    } else if ((c = fuse_call_new(req, node)) != NULL && fuse_call_name(c, name)) {
        fuse_call_start(c, pool_of(node), work_lookup, answer_lookup);
    }
}

/* ---- listings; they have no state, and an offset counts the entries ---- */

struct listing {
    struct fuse_call *c;
    uint64_t position;
    bool is_full;
};

/* `ino` must not be 0, which hides an entry. No entry has attributes. */
static void list_add(struct listing *l, const char *name, uint64_t ino)
{
    const struct fuse_entry_param e = { .attr = { .st_ino = ino, .st_mode = S_IFDIR } };
    struct fuse_call *c = l->c;
    char *at = (char *)c->bytes.data + c->bytes.len;
    const size_t left = c->len - c->bytes.len;
    size_t need;

    if (l->position++ < c->offset || l->is_full)
        return;
    if (c->flags != 0)
        need = fuse_add_direntry_plus(c->req, at, left, name, &e, (off_t)l->position);
    else
        need = fuse_add_direntry(c->req, at, left, name, &e.attr, (off_t)l->position);
    l->is_full = need > left;
    if (!l->is_full)
        c->bytes.len += need;
}

static int list_point(const struct point *p, void *listing)
{
    struct listing *l = listing;
    char name[POINT_NAME_BYTES];

    point_name(p, name);
    if (has_folder(p, &l->c->attr))
        list_add(l, name, p->id | l->c->attr.ino);
    return 0;
}

static int list_folders(struct listing *l, uint32_t uid)
{
    struct granted_folders all;
    const int r = granted_list(l->c->fs, uid, &all);

    for (size_t n = 0; r == 0 && n < all.count; n++)
        list_add(l, all.v[n].name, all.v[n].ino);
    free(all.v);
    return r;
}

static int work_readdir(struct fuse_call *c)
{
    const uint64_t number = view_node_number(c->ino), own_ino = CONTROL_INO_BASE | c->ino;
    struct listing l = { .c = c };
    int r = vs_buf_reserve(&c->bytes, c->len, c->len);

    if (r < 0)
        return r;
    list_add(&l, ".", own_ino);
    list_add(&l, "..", CONTROL_INO_DIR);
    switch (frame_of(c->ino)) {
    case FRAME_FOLDER:
        list_add(&l, VIEW_FILES_NAME, number);
        list_add(&l, SNAPSHOT_DIR_NAME,
                 CONTROL_INO_BASE | view_node_frame(FRAME_FOLDER_SNAPSHOTS, number));
        return 0;
    case FRAME_FOLDER_SNAPSHOTS:
        r = granted_attr(c->fs, number, &c->attr);
        return r < 0 ? r : point_each(fuse_snapshots(), list_point, &l);
    case FRAME_PERSON:
        return list_folders(&l, (uint32_t)number);
    default:
        return -EACCES;
    }
}

/* False: the directory is not of the frame. */
static bool readdir_start(fuse_req_t req, size_t size, off_t off, bool plus)
{
    const uint64_t node = fuse_view_node(fuse_wire_unique());
    struct fuse_call *c = is_frame(node) ? fuse_call_new(req, node) : NULL;

    if (c != NULL) {
        c->len = size;
        c->offset = (uint64_t)off;
        c->flags = plus;
        fuse_call_start(c, pool_of(node), work_readdir, fuse_answer_bytes);
    }
    return is_frame(node);
}

void fuse_view_readdir(fuse_req_t req, fuse_ino_t ino, size_t size, off_t off,
                       struct fuse_file_info *fi)
{
    if (!readdir_start(req, size, off, false))
        fuse_call_readdir(req, ino, size, off, fi);
}

void fuse_view_readdirplus(fuse_req_t req, fuse_ino_t ino, size_t size, off_t off,
                           struct fuse_file_info *fi)
{
    if (!readdir_start(req, size, off, true))
        fuse_call_readdirplus(req, ino, size, off, fi);
}
