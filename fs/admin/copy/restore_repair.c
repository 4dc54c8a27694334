/* restore_repair: finds the library's unreadable files and their copies. The mount decides by its
 * own checksums whether a copy is the same version, so a wrong guess costs only time. */
#include "common/base/cleanup.h"
#include "fs/admin/copy/restore.h"
#include "meta/client/small_files.h"
#include <errno.h>
#include <fcntl.h>
#include <fts.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

struct sized_copy {
    uint64_t size;
    const struct copy_entry *entry;
};

struct repair {
    struct copy *c;
    bool is_dry_run;
    struct sized_copy *copies; /* all regular files of the mirror, ascending by size */
    size_t count;
};

int restore_repair_file(struct copy *c, int file, int copy)
{
    CLI_AUTO_JSON struct vs_json *command = NULL, *response = NULL;
    bool is_repaired = false;
    char path[2 * COPY_FD_PATH_BYTES];
    struct stat st;

    if (fstat(file, &st) < 0)
        return -EIO;
    snprintf(path, sizeof(path), "/proc/%d/fd/%d", getpid(), copy);
    command = cli_request("repair", "path", path, NULL);
    vs_json_set_u64(command, "inode", st.st_ino);
    if (cli_command_ask(c->library.mount, command, &response) != 0)
        return -EIO;
    (void)vs_json_get_bool(response, "repaired", &is_repaired);
    if (is_repaired)
        c->written_bytes += (uint64_t)st.st_size;
    return is_repaired;
}

static int compare_sizes(const void *a, const void *b)
{
    const struct sized_copy *x = a, *y = b;

    return (x->size > y->size) - (x->size < y->size);
}

/* Returns 1 if a part of the file is on no disk that is up, 0 if not, or a negative errno. */
static int is_unreadable(const char *path)
{
    CLI_AUTO_JSON struct vs_json *damage = NULL;
    const int r = copy_library_damage(path, &damage);

    if (r < 0)
        return r == -ENOENT ? 0 : r;
    return cli_state_is(damage, "lost") || cli_state_is(damage, "away");
}

/* Returns as restore_repair_file() does. */
static int try_copy(struct repair *r, const char *path, int file, const struct stat *st,
                    const struct copy_entry *e)
{
    const char *below = path + strlen(r->c->destinations->path) + 1;
    const bool has_same_time = st->st_mtim.tv_sec == e->mtime.tv_sec;
    char origin[MIRRORS_IDENTITY_BYTES] = "";
    struct stat copy_st;
    VS_AUTO_FD int copy = copy_open_source(r->c, e, &copy_st);

    if (copy < 0)
        return 0;
    (void)mirror_origin(r->c->sources->mark.id, copy, origin);
    if (mirror_version_parse(origin).inode != st->st_ino && strcmp(e->path, below) != 0)
        return 0;
    return r->is_dry_run ? has_same_time : restore_repair_file(r->c, file, copy);
}

static int try_copies(struct repair *r, const char *path)
{
    struct stat st;
    VS_AUTO_FD int file = copy_open(AT_FDCWD, path, &st);
    const struct sized_copy *at;
    struct sized_copy key;
    int result = 0;

    if (file < 0)
        return file;
    key = (struct sized_copy){ .size = (uint64_t)st.st_size };
    at = bsearch(&key, r->copies, r->count, sizeof(key), compare_sizes);
    if (at == NULL)
        return 0;
    while (at > r->copies && at[-1].size == key.size)
        at--;
    for (; result == 0 && at < r->copies + r->count && at->size == key.size; at++)
        result = try_copy(r, path, file, &st, at->entry);
    return result;
}

static void report_failure(struct copy *c, const char *path, int error)
{
    char why[VS_WHY_BYTES];

    vs_why_printf(why, "cannot check or repair it: %s", strerror(-error));
    c->left++;
    c->report(c, COPY_LEFT, path, why);
}

static void repair_if_unreadable(struct repair *r, const char *path)
{
    struct copy *c = r->c;
    int result = is_unreadable(path);

    if (result == 0)
        return;
    if (result > 0)
        result = try_copies(r, path);
    if (result < 0) {
        report_failure(c, path, result);
    } else if (result > 0) {
        c->repaired++;
        c->report(c, COPY_REPAIRED, path, r->is_dry_run ? "without --dry-run" : "from the mirror");
    } else {
        c->lost++;
        c->report(c, COPY_LOST, path, "the mirror has no intact copy of this version");
    }
}

bool restore_displace_damage(struct copy *c, const struct copy_entry *e, int dir, const char *name)
{
    char numbered[COPY_NAME_BYTES], text[COPY_NAME_BYTES + 64];
    int r = -EEXIST;

    /* Of several copies with one path, only the first is meant to have it. */
    if (e->earlier != NULL || !mirror_freeze_names(&c->target.alarm, restore_folder(c), e->path, 0))
        return false;
    for (unsigned number = 2; r == -EEXIST && number <= COPY_NUMBER_MAX; number++) {
        copy_numbered_name(name, number, numbered);
        r = copy_rename(dir, name, numbered);
    }
    if (r < 0)
        return false;
    snprintf(text, sizeof(text), "from the mirror; the damaged file is now %s", numbered);
    c->repaired++;
    copy_report(c, COPY_REPAIRED, e, text);
    return true;
}

static int compare_names(const FTSENT **a, const FTSENT **b)
{
    return strcmp((*a)->fts_name, (*b)->fts_name);
}

int restore_repair(struct copy *c, bool is_dry_run)
{
    VS_AUTO_FREE struct sized_copy *copies = calloc(c->last->number + 1, sizeof(*copies));
    struct repair r = { .c = c, .is_dry_run = is_dry_run, .copies = copies };
    char *const tops[] = { c->destinations->path, NULL };
    FTS *walk = copies != NULL
                    ? fts_open(tops, FTS_PHYSICAL | FTS_NOCHDIR | FTS_XDEV, compare_names)
                    : NULL;
    const FTSENT *name;

    if (walk == NULL)
        return cli_fail("%s: %s", c->destinations->path, strerror(errno));
    /* Without this list a damaged file keeps its name, and its copy is reported beside it. */
    (void)mirror_freeze_add(&c->target.alarm, c->library.mount);
    for (const struct copy_entry *e = c->first; e != NULL; e = e->next)
        if (S_ISREG(e->mode) && e->state != COPY_FAILED)
            copies[r.count++] = (struct sized_copy){ e->size, e };
    qsort(copies, r.count, sizeof(*copies), compare_sizes);
    while (!*c->is_stopped && (name = fts_read(walk)) != NULL) {
        if (name->fts_info == FTS_F && name->fts_statp->st_size > SMALL_FILES_TINY_BYTES)
            repair_if_unreadable(&r, name->fts_path);
        else if (name->fts_errno != 0 && name->fts_errno != ENOENT)
            report_failure(c, name->fts_path, -name->fts_errno);
    }
    fts_close(walk);
    return *c->is_stopped ? cli_fail("interrupted") : 0;
}
