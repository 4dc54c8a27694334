/* mirrors: see the header. */
#include "fs/mount/report/mirrors.h"
#include "fs/mount/jobs/trash_keeper.h"
#include "fs/mount/tree/file_info.h"
#include "meta/client/root_attr.h"
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define CATCH_UP_S     3600
#define MISSED_NIGHT_S (INT64_C(2) * 86400) /* of running time, in which a run has been missed */

static uint64_t created_ns(const struct ns_attr *attr)
{
    return (uint64_t)attr->btime.s * VS_NS_PER_S + attr->btime.ns;
}

int mirrors_identity(struct vsfs *fs, uint64_t ino, char ret[MIRRORS_IDENTITY_BYTES])
{
    return mirrors_version_identity(fs, ino, ino, ret);
}

int mirrors_version_identity(struct vsfs *fs, uint64_t ino, uint64_t content_ino,
                             char ret[MIRRORS_IDENTITY_BYTES])
{
    struct meta_req root = { .op = META_GETATTR, .ino = NS_INO_ROOT };
    struct meta_req file = { .op = META_GETATTR, .ino = content_ino };
    struct file_info i;
    int r = file_info_load(fs, content_ino, 0, &i);

    if (r == 0) {
        file.attr = i.attr;
        if ((i.attr.flags & NS_F_REPACKED) != 0)
            file.attr.version--; /* The copy of that version is a copy of this one. */
        r = i.uploading ? -EBUSY : 0;
        file_info_close(&i);
    } else if (r == -EISDIR) {
        r = meta_call(fs->meta, &file);
        file.attr.version = 0;
    }
    if (r == 0)
        r = meta_call(fs->meta, &root);
    if (r == 0)
        snprintf(ret, MIRRORS_IDENTITY_BYTES, "%" PRIx64 "-%" PRIx64 "-%" PRIx64 "-%" PRIx64,
                 created_ns(&root.attr), ino, created_ns(&file.attr), file.attr.version);
    return r;
}

/* After a holiday the nightly run catches up soon, and nothing has changed meanwhile. */
static bool was_switched_off(struct vsfs *fs, const struct vs_json *record, uint64_t due_s)
{
    const int64_t mounted_s = (vs_now_ns(fs->clock) - fs->started_ns) / VS_NS_PER_S;
    const bool was_due_at_start = (uint64_t)(vsfs_now(fs).s - mounted_s) > due_s;
    uint64_t running_s;

    if (mounted_s >= CATCH_UP_S || !was_due_at_start ||
        vs_json_get_u64(record, "completed_running_s", &running_s) < 0)
        return false;
    return trash_keeper_running_s(fs->trash) - MISSED_NIGHT_S < (int64_t)running_s;
}

static bool is_overdue(struct vsfs *fs, const struct vs_json *record)
{
    const uint64_t now_s = (uint64_t)vsfs_now(fs).s;
    uint64_t since_s = 0, overdue_s = 0;

    if (vs_json_get_u64(record, "completed_s", &since_s) < 0)
        (void)vs_json_get_u64(record, "created_s", &since_s);
    (void)vs_json_get_u64(record, "overdue_s", &overdue_s);
    if (overdue_s == 0 || now_s <= since_s || now_s - since_s <= overdue_s)
        return false;
    return !was_switched_off(fs, record, since_s + overdue_s);
}

/* `rsync -X` carries records into other libraries, where they must not count. */
static int add_record(struct vsfs *fs, const char *name, struct vs_json *list)
{
    char root[MIRRORS_IDENTITY_BYTES];
    struct vs_json *record = NULL;
    struct vs_buf text = { 0 };
    int r = root_attr_read(fs->meta, name, &text);

    if (r == 0)
        r = mirrors_identity(fs, NS_INO_ROOT, root);
    if (r == 0 && text.len > 0 && vs_json_parse((const char *)text.data, text.len, &record) == 0) {
        const char *source = vs_json_get_text(record, "source_identity");

        vs_json_set_text(record, "id", name + strlen(MIRRORS_XATTR_PREFIX));
        vs_json_set_bool(record, "overdue", is_overdue(fs, record));
        if (source != NULL && strncmp(source, root, strcspn(root, "-") + 1) == 0)
            vs_json_add(list, record);
        else
            vs_json_free(record);
    }
    vs_buf_close(&text);
    return r;
}

int mirrors_add(struct vsfs *fs, struct vs_json *report)
{
    struct meta_req q = { .op = META_LISTXATTR, .ino = NS_INO_ROOT };
    struct vs_json *list = vs_json_array();
    int r = list != NULL ? meta_call(fs->meta, &q) : -ENOMEM;

    if (r == 0)
        r = vs_buf_append(&q.bytes, "", 1, SIZE_MAX);
    for (size_t at = 0; r == 0 && at < q.bytes.len && vs_json_count(list) < MIRRORS_MAX;) {
        const char *name = (const char *)q.bytes.data + at;

        at += strlen(name) + 1;
        if (strncmp(name, MIRRORS_XATTR_PREFIX, strlen(MIRRORS_XATTR_PREFIX)) == 0)
            r = add_record(fs, name, list);
    }
    vs_buf_close(&q.bytes);
    if (r == 0 && vs_json_count(list) > 0)
        vs_json_set(report, "mirrors", list);
    else
        vs_json_free(list);
    return r;
}
