/* mirror_folders: see the header. */
#include "fs/admin/mirror/mirror_folders.h"
#include "common/base/cleanup.h"
#include "common/base/list.h"
#include "fs/admin/mirror/mirror.h"
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/xattr.h>

#define LEFT_OUT_BYTES_MAX 8192 /* of the paths in a record */

/* ---- the operands ---- */

static bool has_had_folders(const char *mount, const char *destination)
{
    VS_AUTO_FD int fd = open(destination, O_PATH | O_CLOEXEC);
    CLI_AUTO_JSON struct vs_json *records = NULL;
    struct mirror_mark mark;

    if (fd < 0 || mirror_mark_read(fd, &mark) < 0)
        return false;
    records = mirror_records(mount);
    return vs_json_count(vs_json_get(mirror_record_find(records, "id", mark.id), "folders")) > 0;
}

static int add_folder(struct mirror_sources *s, const char *path, bool is_alone)
{
    VS_AUTO_FREE char *real = realpath(path, NULL);
    char mount[CLI_PATH_BYTES];
    const char *below;
    struct stat st;

    if (real == NULL)
        return cli_fail("%s: %s; it must be an existing directory", path, strerror(errno));
    if (stat(real, &st) < 0 || !S_ISDIR(st.st_mode) || !cli_mount_of(real, mount) ||
        strcmp(mount, s->top) != 0)
        return cli_fail("%s: not a directory in the library %s", path, s->top);
    below = real + strlen(mount);
    if (*below == '\0')
        return is_alone ? 0 : cli_fail("%s has the other sources; name only one of them", path);
    if (copy_path_is_within(below, "/inbox") || copy_path_is_within(below, "/.vstack"))
        return cli_fail("%s: the mount manages this directory; name another one", path);
    below++;
    for (unsigned i = 0; i < s->count; i++)
        if (copy_path_is_within(below, s->folders[i]) || copy_path_is_within(s->folders[i], below))
            return cli_fail("%s and %s/%s overlap; name only one", path, mount, s->folders[i]);
    s->folders[s->count] = strdup(below);
    return s->folders[s->count++] == NULL ? cli_fail("out of memory") : 0;
}

static int compare_paths(const void *a, const void *b)
{
    return strcmp(*(char *const *)a, *(char *const *)b);
}

int mirror_sources_open(const char *const *paths, unsigned count, const char *destination,
                        bool is_by_library, struct mirror_sources *ret)
{
    bool has_mount = false;

    /* The status must learn of a failure even if the first folder is gone. */
    for (unsigned i = 0; !has_mount && i < count; i++)
        has_mount = cli_mount_of(paths[i], ret->top);
    if (count == 1 && !is_by_library && !(has_mount && has_had_folders(ret->top, destination))) {
        snprintf(ret->top, sizeof(ret->top), "%s", paths[0]);
        return 0;
    }
    if (!has_mount)
        return cli_fail("%s: not a directory in a V-Stack mount", paths[0]);
    if (count > MIRROR_FOLDERS_MAX)
        return cli_fail("at most %d folders; name one that has several of them",
                        MIRROR_FOLDERS_MAX);
    for (unsigned i = 0; i < count; i++)
        if (add_folder(ret, paths[i], count == 1) != 0)
            return 1;
    qsort(ret->folders, ret->count, sizeof(*ret->folders), compare_paths);
    return 0;
}

void mirror_sources_close(struct mirror_sources *s)
{
    while (s->count > 0)
        free(s->folders[--s->count]);
}

/* ---- the scan ---- */

enum relation { OUTSIDE, ABOVE, NAMED, INSIDE };

static enum relation relation_of(const struct mirror_sources *s, const char *path)
{
    if (s->count == 0)
        return path[0] == '\0' ? NAMED : INSIDE;
    for (unsigned i = 0; i < s->count; i++) {
        if (copy_path_is_within(path, s->folders[i]))
            return strcmp(path, s->folders[i]) == 0 ? NAMED : INSIDE;
        if (path[0] == '\0' || copy_path_is_within(s->folders[i], path))
            return ABOVE;
    }
    return OUTSIDE;
}

static bool has_setting_no(int dir)
{
    char value[8] = "";

    return fgetxattr(dir, MIRROR_SETTING_XATTR, value, sizeof(value) - 1) > 0 &&
           strcmp(value, "no") == 0;
}

/* A directory that is left out stays as an empty one, whose copy has its settings. */
bool mirror_selects(struct copy *source, struct copy_entry *dir, int fd, const char *name)
{
    struct mirror *m = vs_container_of(source, struct mirror, source);
    const enum relation relation = relation_of(m->sources, dir->path);
    char path[2 * CLI_PATH_BYTES];

    if (relation == ABOVE) {
        snprintf(path, sizeof(path), "%s%s%s", dir->path, dir->parent != NULL ? "/" : "", name);
        return relation_of(m->sources, path) != OUTSIDE;
    }
    if (relation == INSIDE && m->examined != dir)
        dir->is_left_out = has_setting_no(fd);
    m->examined = dir;
    return !dir->is_left_out;
}

/* ---- copies that are left out now ---- */

bool mirror_is_left_out(const struct mirror *m, const struct copy_entry *copy)
{
    if (relation_of(m->sources, copy->path) == OUTSIDE)
        return true;
    for (const struct copy_entry *dir = copy->parent; dir != NULL; dir = dir->parent) {
        const struct copy_entry *source = mirror_source_entry(m, dir->path);

        if (source != NULL)
            return source->is_left_out;
    }
    return false;
}

static bool agrees_to_expiry(const struct mirror *m)
{
    if (m->is_confirmed)
        return true;
    return !m->is_dry_run && m->is_first_pass && cli_can_ask() && cli_confirm();
}

void mirror_settle_left_out(struct mirror *m)
{
    uint64_t files = 0, bytes = 0;
    char size[CLI_SIZE_BYTES];

    for (const struct copy_entry *e = m->target.first->next; e != NULL; e = e->next)
        if (!S_ISDIR(e->mode) && mirror_is_obsolete(&m->names[e->number]) &&
            mirror_is_left_out(m, e)) {
            files++;
            bytes += e->size;
        }
    if (files == 0)
        return;
    (void)cli_fail("%s has copies from folders that are now left out: %" PRIu64 ", %s. They would "
                   "expire like those of deleted files",
                   mirror_destination(m), files, cli_size(bytes, size));
    if (agrees_to_expiry(m))
        return;
    (void)cli_fail(
        "warning: these copies stay, but are not updated; to let them expire, add --yes");
    for (const struct copy_entry *e = m->target.first->next; e != NULL; e = e->next)
        if (mirror_is_obsolete(&m->names[e->number]) && mirror_is_left_out(m, e))
            m->names[e->number].is_settled = true;
}

/* ---- the record ---- */

/* The status then counts on this mirror for no file. */
static void leave_out_everything(struct vs_json *record)
{
    struct vs_json *list = vs_json_array();

    vs_json_add_text(list, "");
    vs_json_set(record, "left_out", list);
}

void mirror_record_folders(const struct mirror *m, const struct vs_json *old)
{
    struct vs_json *list = vs_json_array();

    for (unsigned i = 0; i < m->sources->count; i++)
        vs_json_add_text(list, m->sources->folders[i]);
    if (m->sources->count > 0 || vs_json_get(old, "folders") != NULL)
        vs_json_set(m->record, "folders", list);
    else
        vs_json_free(list);
    if (old != NULL && !mirror_records_have_same_folders(old, m->record))
        leave_out_everything(m->record);
}

void mirror_record_left_out(const struct mirror *m)
{
    CLI_AUTO_JSON struct vs_json *list = vs_json_array();
    const char *folder = mirror_folder(m);
    size_t total = 0;

    for (const struct copy_entry *e = m->source.first; e != NULL; e = e->next) {
        char path[LEFT_OUT_BYTES_MAX];

        if (!e->is_left_out)
            continue;
        total += (size_t)snprintf(path, sizeof(path), "%s%s%s", folder,
                                  folder[0] != '\0' ? "/" : "", e->path);
        vs_json_add_text(list, path);
    }
    if (total >= LEFT_OUT_BYTES_MAX)
        leave_out_everything(m->record);
    else if (total > 0 || vs_json_get(m->record, "left_out") != NULL)
        vs_json_set(m->record, "left_out", vs_take(&list));
}
