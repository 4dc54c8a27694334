/* mirror_records: see the header. */
#include "fs/mount/jobs/mirror_records.h"
#include "common/base/err.h"
#include "meta/client/root_attr.h"
#include <stdlib.h>
#include <string.h>

static uint64_t nanoseconds_of(struct ns_time time)
{
    return (uint64_t)time.s * VS_NS_PER_S + time.ns;
}

/* `rsync -X` carries records into other libraries, where they must not count. */
static int add_record(struct meta_client *meta, const char *name, struct vs_json *list)
{
    struct meta_req root = { .op = META_GETATTR, .ino = NS_INO_ROOT };
    struct vs_json *record = NULL;
    struct vs_buf text = { 0 };
    int r = root_attr_read(meta, name, &text);

    if (r == 0)
        r = meta_call(meta, &root);
    if (r == 0 && text.len > 0 && vs_json_parse((const char *)text.data, text.len, &record) == 0) {
        const char *source = vs_json_get_text(record, "source_identity");

        vs_json_set_text(record, "id", name + strlen(MIRRORS_XATTR_PREFIX));
        if (source != NULL && strtoull(source, NULL, 16) == nanoseconds_of(root.attr.btime))
            vs_json_add(list, record);
        else
            vs_json_free(record);
    }
    vs_buf_close(&text);
    return r;
}

int mirror_records_add(struct meta_client *meta, struct vs_json *report)
{
    struct meta_req q = { .op = META_LISTXATTR, .ino = NS_INO_ROOT };
    struct vs_json *list = vs_json_array();
    int r = list != NULL ? meta_call(meta, &q) : -ENOMEM;

    if (r == 0)
        r = vs_buf_append(&q.bytes, "", 1, SIZE_MAX);
    for (size_t at = 0; r == 0 && at < q.bytes.len && vs_json_count(list) < MIRRORS_MAX;) {
        const char *name = (const char *)q.bytes.data + at;

        at += strlen(name) + 1;
        if (strncmp(name, MIRRORS_XATTR_PREFIX, strlen(MIRRORS_XATTR_PREFIX)) == 0)
            r = add_record(meta, name, list);
    }
    vs_buf_close(&q.bytes);
    if (r == 0 && vs_json_count(list) > 0)
        vs_json_set(report, "mirrors", list);
    else
        vs_json_free(list);
    return r;
}

static bool is_below(const char *inner, const char *outer)
{
    const size_t len = strlen(outer);

    return len == 0 || (strncmp(inner, outer, len) == 0 && inner[len] == '/');
}

static enum mirror_coverage coverage_by_folder(const char *folder, const char *path)
{
    if (folder == NULL)
        return MIRROR_HAS_NOTHING;
    if (is_below(path, folder) || strcmp(path, folder) == 0)
        return MIRROR_HAS_ALL;
    return is_below(folder, path) ? MIRROR_HAS_PART : MIRROR_HAS_NOTHING;
}

static enum mirror_coverage coverage_by_list(const struct vs_json *folders, const char *path)
{
    enum mirror_coverage best = MIRROR_HAS_NOTHING;

    for (const struct vs_json *f = vs_json_first(folders); f != NULL; f = vs_json_next(f)) {
        const enum mirror_coverage own = coverage_by_folder(vs_json_text(f), path);

        best = own > best ? own : best;
    }
    return best;
}

enum mirror_coverage mirror_record_coverage(const struct vs_json *record, const char *path)
{
    const struct vs_json *folders = vs_json_get(record, "folders");
    const enum mirror_coverage left_out = coverage_by_list(vs_json_get(record, "left_out"), path);
    const enum mirror_coverage chosen =
        vs_json_count(folders) > 0 ? coverage_by_list(folders, path)
                                   : coverage_by_folder(vs_json_get_text(record, "source"), path);

    if (left_out == MIRROR_HAS_ALL)
        return MIRROR_HAS_NOTHING;
    return left_out == MIRROR_HAS_PART && chosen == MIRROR_HAS_ALL ? MIRROR_HAS_PART : chosen;
}

bool mirror_records_have_same_folders(const struct vs_json *a, const struct vs_json *b)
{
    const struct vs_json *x = vs_json_first(vs_json_get(a, "folders"));
    const struct vs_json *y = vs_json_first(vs_json_get(b, "folders"));

    for (; vs_json_text(x) != NULL && vs_json_text(y) != NULL;
         x = vs_json_next(x), y = vs_json_next(y))
        if (strcmp(vs_json_text(x), vs_json_text(y)) != 0)
            return false;
    return x == NULL && y == NULL;
}

bool mirror_record_covers(const struct vs_json *record, const char *path,
                          const struct ns_attr *file)
{
    uint64_t began_ms, completed_s = 0;

    if (mirror_record_coverage(record, path) != MIRROR_HAS_ALL || is_below(path, "inbox"))
        return false;
    (void)vs_json_get_u64(record, "completed_s", &completed_s);
    if (vs_json_get_u64(record, "state_of_ms", &began_ms) < 0) /* before version 1.2 */
        began_ms = completed_s * 1000;
    return nanoseconds_of(file->ctime) / VS_NS_PER_MS < began_ms;
}
