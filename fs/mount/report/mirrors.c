/* mirrors: see the header. */
#include "fs/mount/report/mirrors.h"
#include "common/base/cleanup.h"
#include "fs/mount/report/xattrs.h"
#include "fs/mount/trash/keeper/trash_keeper.h"
#include "fs/mount/tree/file_info.h"
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define LIST_XATTR     XATTRS_PREFIX "mirrors"
#define CATCH_UP_S     3600
#define MISSED_NIGHT_S (INT64_C(2) * 86400) /* of running time, in which a run has been missed */

static uint64_t created_ns(const struct ns_attr *attr)
{
    return (uint64_t)attr->btime.s * VS_NS_PER_S + attr->btime.ns;
}

void mirrors_format_identity(const struct ns_attr *root, uint64_t ino,
                             const struct ns_attr *content, char ret[MIRRORS_IDENTITY_BYTES])
{
    /* The copy of the version before a repack is a copy of this one. */
    const uint64_t version = content->version - ((content->flags & NS_F_REPACKED) != 0);

    snprintf(ret, MIRRORS_IDENTITY_BYTES, "%" PRIx64 "-%" PRIx64 "-%" PRIx64 "-%" PRIx64,
             created_ns(root), ino, created_ns(content), version);
}

int mirrors_identity(struct vsfs *fs, uint64_t ino, char ret[MIRRORS_IDENTITY_BYTES])
{
    struct ns_attr unused;

    return file_is_uploading(fs, ino, &unused) ? -EBUSY
                                               : mirrors_version_identity(fs, ino, ino, ret);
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
        file_info_close(&i);
    } else if (r == -EISDIR) {
        r = meta_call(fs->meta, &file);
        file.attr.version = 0;
    }
    if (r == 0)
        r = meta_call(fs->meta, &root);
    if (r == 0)
        mirrors_format_identity(&root.attr, ino, &file.attr, ret);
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

static uint64_t completed_s_of(const struct vs_json *record)
{
    uint64_t completed_s = 0;

    (void)vs_json_get_u64(record, "completed_s", &completed_s);
    return completed_s;
}

static bool has_same_text(const struct vs_json *a, const struct vs_json *b, const char *key)
{
    const char *x = vs_json_get_text(a, key), *y = vs_json_get_text(b, key);

    return x != NULL && y != NULL && strcmp(x, y) == 0;
}

static bool take_turns(const struct vs_json *a, const struct vs_json *b)
{
    if (vs_json_get(a, "takes_turns") != NULL && vs_json_get(b, "takes_turns") != NULL)
        return true;
    return has_same_text(a, b, "destination");
}

/* Disks that take turns are one backup, which its newest disk stands for. Of equally new ones, that
 * is the first. */
static bool has_newer_disk(const struct vs_json *records, const struct vs_json *record)
{
    bool is_before = true;

    for (const struct vs_json *r = vs_json_first(records); r != NULL; r = vs_json_next(r)) {
        const uint64_t theirs_s = completed_s_of(r), ours_s = completed_s_of(record);

        is_before &= r != record;
        if (!has_same_text(r, record, "source") || !take_turns(r, record) ||
            !mirror_records_have_same_folders(r, record))
            continue;
        if (theirs_s > ours_s || (theirs_s == ours_s && is_before))
            return true;
    }
    return false;
}

int mirrors_add(struct vsfs *fs, struct vs_json *report)
{
    const int r = mirror_records_add(fs->meta, report);
    const size_t count = vs_json_count(vs_json_get(report, "mirrors"));

    for (size_t n = 0; n < count; n++) {
        struct vs_json *record = vs_json_edit(report, "mirrors", n);
        const bool is_older = has_newer_disk(vs_json_get(report, "mirrors"), record);

        if (is_older)
            vs_json_set_bool(record, "has_newer_disk", true);
        vs_json_set_bool(record, "overdue", !is_older && is_overdue(fs, record));
    }
    if (fs->key != NULL)
        vs_json_set_bool(report, "encrypted", true);
    return r;
}

static bool is_damaged_file_shown(struct name_filter *filter, const struct vs_json *path)
{
    if (vs_json_text(path) == NULL)
        return false;
    return filter->reader->kind == READER_ADMIN || name_filter_finds(filter, vs_json_text(path));
}

static bool is_folder_shown(struct name_filter *filter, const struct vs_json *path)
{
    return vs_json_text(path) != NULL && name_filter_allows(filter, vs_json_text(path));
}

/* The record stays, because its mirror needs it also after the folder was renamed. */
static void hide_source(struct name_filter *filter, struct vs_json *record)
{
    const char *source = vs_json_get_text(record, "source");
    const size_t folder_count = vs_json_count(vs_json_get(record, "folders"));
    bool has_all_folders;

    name_filter_apply(filter, record, "damaged_files", is_damaged_file_shown);
    name_filter_apply(filter, record, "folders", is_folder_shown);
    name_filter_apply(filter, record, "left_out", is_folder_shown);
    name_filter_apply(filter, record, "no_backup_in", is_folder_shown);
    has_all_folders = vs_json_count(vs_json_get(record, "folders")) == folder_count;
    if (source == NULL || (has_all_folders && name_filter_allows(filter, source)))
        return;
    vs_json_set_text(record, "source", READER_HIDDEN_PATH);
    vs_json_set_bool(record, "source_hidden", true);
}

void mirrors_hide_sources(struct name_filter *filter, struct vs_json *report)
{
    const size_t count = vs_json_count(vs_json_get(report, "mirrors"));

    for (size_t n = 0; n < count; n++)
        hide_source(filter, vs_json_edit(report, "mirrors", n));
}

bool mirrors_is_attribute(const char *name)
{
    return strcmp(name, LIST_XATTR) == 0 ||
           strncmp(name, MIRRORS_XATTR_PREFIX, strlen(MIRRORS_XATTR_PREFIX)) == 0;
}

int mirrors_filter_attribute(struct vsfs *fs, const struct report_reader *reader, const char *name,
                             struct vs_buf *value)
{
    struct name_filter filter = { .fs = fs, .reader = reader };
    VS_AUTO_FREE char *text = NULL;
    struct vs_json *j;
    int r;

    if (reader->kind == READER_ADMIN || value->len == 0)
        return 0;
    r = vs_json_parse((const char *)value->data, value->len, &j);
    if (r < 0)
        return r == -ENOMEM ? r : 0; /* Otherwise it is no record. */
    if (strcmp(name, LIST_XATTR) == 0)
        mirrors_hide_sources(&filter, j);
    else
        hide_source(&filter, j);
    text = vs_json_print(j, false);
    vs_json_free(j);
    value->len = 0;
    return text != NULL ? vs_buf_append(value, text, strlen(text), XATTRS_TEXT_MAX) : -ENOMEM;
}
