/* reader: looks a path up with the reader's permissions, name by name. */
#include "fs/mount/report/reader.h"
#include "common/base/cleanup.h"
#include "fs/mount/tree/file_acl.h"
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

const struct report_reader reader_outside = { .kind = READER_OUTSIDE };
const struct report_reader reader_admin = { .kind = READER_ADMIN };

bool report_reader_equals(const struct report_reader *a, const struct report_reader *b)
{
    if (a->kind != READER_USER || b->kind != READER_USER)
        return a->kind == b->kind;
    if (a->uid != b->uid || a->gid != b->gid || a->group_count != b->group_count)
        return false;
    return memcmp(a->groups, b->groups, a->group_count * sizeof(a->groups[0])) == 0;
}

static void enter_directory(struct name_filter *f, const struct ns_attr *dir)
{
    const struct report_reader *r = f->reader;
    const struct acl_user who = { r->uid, r->gid, r->groups, r->group_count, false };

    f->dir = dir->ino;
    f->may_search = S_ISDIR(dir->mode) && file_acl_check(f->fs, &who, dir, X_OK) == 0;
    f->may_list = f->may_search && file_acl_check(f->fs, &who, dir, R_OK) == 0;
}

/* Look up a name of the current directory. False: it is missing or hidden. */
static bool find_name(struct name_filter *f, const char *name, size_t len, struct ns_attr *ret)
{
    struct meta_req q = { .op = META_LOOKUP, .ino = f->dir, .name = name, .name_len = len };

    if (!f->may_search || len == 0 || len > NS_NAME_BYTES_MAX)
        return false;
    if (meta_call(f->fs->meta, &q) < 0)
        return false;
    *ret = q.attr;
    return f->may_list || q.attr.uid == f->reader->uid;
}

/* Make the directory of `path` the current one, and return the last name. If the reader cannot find
 * that directory, they may neither search nor list it. */
static const char *enter_directory_of(struct name_filter *f, const char *path)
{
    struct meta_req root = { .op = META_GETATTR, .ino = NS_INO_ROOT };
    const char *slash = strrchr(path, '/');
    const char *last = slash != NULL ? slash + 1 : path;
    const size_t len = (size_t)(last - path);
    struct ns_attr dir;
    bool is_found;

    if (f->has_dir && strlen(f->dir_path) == len && memcmp(f->dir_path, path, len) == 0)
        return last;
    f->has_dir = len < sizeof(f->dir_path);
    if (f->has_dir) {
        memcpy(f->dir_path, path, len);
        f->dir_path[len] = '\0';
    }
    is_found = f->has_dir && meta_call(f->fs->meta, &root) == 0;
    if (is_found)
        enter_directory(f, &root.attr);
    for (const char *name = path; is_found && name < last; name += strcspn(name, "/") + 1) {
        is_found = find_name(f, name, strcspn(name, "/"), &dir);
        if (is_found)
            enter_directory(f, &dir);
    }
    if (!is_found)
        f->may_search = f->may_list = false;
    return last;
}

static bool is_visible(struct name_filter *f, const char *path, bool must_exist)
{
    struct ns_attr attr;
    const char *name;

    if (f->reader->kind == READER_ADMIN || path[0] == '\0')
        return true;
    if (f->reader->kind == READER_OUTSIDE)
        return false;
    name = enter_directory_of(f, path);
    return (f->may_list && !must_exist) || find_name(f, name, strlen(name), &attr);
}

bool name_filter_allows(struct name_filter *f, const char *path)
{
    return is_visible(f, path, false);
}

bool name_filter_finds(struct name_filter *f, const char *path)
{
    return is_visible(f, path, true);
}

bool name_filter_allows_in(struct name_filter *f, const char *path, uint64_t dir)
{
    return f->reader->kind == READER_ADMIN || (name_filter_allows(f, path) && f->dir == dir);
}

void name_filter_apply(struct name_filter *f, struct vs_json *report, const char *key,
                       name_filter_fn *is_shown)
{
    const struct vs_json *all = vs_json_get(report, key);
    struct vs_json *shown;

    if (f->reader->kind == READER_ADMIN || all == NULL)
        return;
    shown = vs_json_array();
    for (const struct vs_json *e = vs_json_first(all); e != NULL; e = vs_json_next(e)) {
        VS_AUTO_FREE char *text = is_shown(f, e) ? vs_json_print(e, false) : NULL;
        struct vs_json *copy;

        if (text != NULL && vs_json_parse(text, strlen(text), &copy) == 0)
            vs_json_add(shown, copy);
    }
    vs_json_set(report, key, shown);
}
