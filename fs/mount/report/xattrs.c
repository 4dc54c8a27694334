/* xattrs: makes the values of virtual attributes, each by its own function. */
#include "fs/mount/report/xattrs.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "fs/mount/folders/setting.h"
#include "fs/mount/inode/inode_table.h"
#include "fs/mount/metadata_log/lost_lists.h"
#include "fs/mount/report/damage.h"
#include "fs/mount/report/mirrors.h"
#include "fs/mount/report/safe.h"
#include "fs/mount/report/settings.h"
#include "fs/mount/trash/keeper/open_writers.h"
#include "fs/mount/trash/keeper/trash_keeper.h"
#include "fs/mount/tree/file_info.h"
#include "fs/mount/tree/file_xattrs.h"
#include "meta/inventory/store_domains.h"
#include "meta/model/record.h"
#include "meta/model/views.h"
#include "meta/tiering/redundancy_config.h"
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define DIGEST_PREFIX     "digest."
#define OFFSET_DIGITS_MAX 19

typedef int xattr_text_fn(struct vsfs *fs, const struct file_info *i, struct vs_buf *ret);

static int xattr_text(struct vs_buf *ret, const char *text)
{
    return vs_buf_append(ret, text, strlen(text), XATTRS_TEXT_MAX);
}

static int xattr_u64(struct vs_buf *ret, uint64_t v)
{
    char text[24];

    snprintf(text, sizeof(text), "%" PRIu64, v);
    return xattr_text(ret, text);
}

/* Return a fact that is also a member of `user.vstack.info`. -ENODATA: it is unknown for this
 * file. */
static int xattr_fact(struct vsfs *fs, const struct file_info *i, const char *key,
                      struct vs_buf *ret)
{
    struct vs_json *j = file_info_json(fs, i);
    const char *text = vs_json_get_text(j, key);
    int r = j != NULL ? -ENODATA : -ENOMEM;
    uint64_t v;

    if (text != NULL)
        r = xattr_text(ret, text);
    else if (vs_json_get_u64(j, key, &v) == 0)
        r = xattr_u64(ret, v);
    vs_json_free(j);
    return r;
}

/* Return what was set for this file or folder itself, not its current redundancy (stored_as). */
static int xattr_redundancy(struct vsfs *fs, uint64_t ino, struct vs_buf *ret)
{
    struct meta_req q = { .op = META_GETXATTR,
                          .ino = ino,
                          .name = REDUNDANCY_XATTR,
                          .name_len = strlen(REDUNDANCY_XATTR) };
    struct inode *i = inode_find(fs->inodes, ino);
    int r = 1;

    if (i != NULL) {
        VS_LOCK_SCOPE(&i->lock);
        if (i->provisional || i->xattrs != NULL)
            r = file_xattrs_get(i->xattrs, REDUNDANCY_XATTR, ret);
    }
    inode_put(fs->inodes, i);
    if (r == 1) {
        r = meta_call(fs->meta, &q);
        if (r == 0)
            r = vs_buf_append(ret, q.bytes.data, q.bytes.len, XATTRS_TEXT_MAX);
        vs_buf_close(&q.bytes);
    }
    return r == -ENODATA ? xattr_text(ret, "auto") : r;
}

/* Write one line per chunk, with its number and the nodes that have its fragments, as many lines as
 * fit. */
static int xattr_placement(struct vsfs *fs, const struct file_info *i, struct vs_buf *ret)
{
    (void)fs;
    for (size_t n = 0; n < i->chunk_count; n++) {
        const struct place_value *v = &i->places[n];
        char line[256];
        int len = snprintf(line, sizeof(line), "%zu:", n);

        for (unsigned f = 0; v->state == PLACE_LIVE && f < (unsigned)v->red.k + v->red.m; f++)
            len += snprintf(line + len, sizeof(line) - (size_t)len, " n%u", v->frag[f].node);
        line[len++] = '\n';
        if (ret->len + (size_t)len > XATTRS_TEXT_MAX)
            break;
        if (vs_buf_append(ret, line, (size_t)len, XATTRS_TEXT_MAX) < 0)
            return -ENOMEM;
    }
    return 0;
}

static int xattr_safe(struct vsfs *fs, const struct file_info *i, struct vs_buf *ret)
{
    char text[SAFE_TEXT_BYTES];

    safe_verdict(fs, i, text);
    return xattr_text(ret, text);
}

static int xattr_durable(struct vsfs *fs, const struct file_info *i, struct vs_buf *ret)
{
    char text[SAFE_TEXT_BYTES];

    safe_durable(fs, i, text);
    return xattr_text(ret, text);
}

static int xattr_completeness(struct vsfs *fs, const struct file_info *i, struct vs_buf *ret)
{
    return xattr_text(ret, safe_checks_completeness(fs, i->attr.ino) ? "checked" : "unchecked");
}

/* `number` is the OFFSET of user.vstack.digest.OFFSET. */
static int xattr_digest(struct vsfs *fs, uint64_t ino, const char *number, struct vs_buf *ret)
{
    const size_t digits = strspn(number, "0123456789");
    char text[SAFE_TEXT_BYTES];
    int r;

    if (digits == 0 || digits > OFFSET_DIGITS_MAX || number[digits] != '\0')
        return -ENODATA;
    r = safe_digest(fs, ino, strtoull(number, NULL, 10), text);
    return r < 0 ? r : xattr_text(ret, text);
}

static int xattr_open_elsewhere(struct vsfs *fs, uint64_t ino, struct vs_buf *ret)
{
    const int r = open_writers_elsewhere(fs, ino);

    return r < 0 ? r : xattr_text(ret, r > 0 ? "yes" : "no");
}

/* Return how often the file was watched. */
static int xattr_views(struct vsfs *fs, const struct file_info *i, struct vs_buf *ret)
{
    struct meta_req q = { .op = META_VIEWS, .ino = i->attr.ino };
    struct views v = { 0 };
    int r = meta_call(fs->meta, &q);

    if (r == 0 && q.bytes.len > 0)
        r = ns_record_decode(NS_T_VIEWS, q.bytes.data, q.bytes.len, &v);
    vs_buf_close(&q.bytes);
    return r < 0 ? r : xattr_u64(ret, v.views);
}

static int xattr_created(struct vsfs *fs, const struct file_info *i, struct vs_buf *ret)
{
    char text[40];

    (void)fs;
    snprintf(text, sizeof(text), "%" PRId64 ".%09" PRIu32, i->attr.btime.s, i->attr.btime.ns);
    return xattr_text(ret, text);
}

static int xattr_info(struct vsfs *fs, const struct file_info *i, struct vs_buf *ret)
{
    struct vs_json *j = file_info_json(fs, i);
    VS_AUTO_FREE char *text = vs_json_print(j, true);

    vs_json_free(j);
    return text == NULL ? -ENOMEM : xattr_text(ret, text);
}

static int xattr_damage(struct vsfs *fs, const struct file_info *i, struct vs_buf *ret)
{
    struct vs_json *j = damage_json(i);
    VS_AUTO_FREE char *text = vs_json_print(j, false);

    (void)fs;
    vs_json_free(j);
    return text == NULL ? -ENOMEM : xattr_text(ret, text);
}

/* Whether a salvage would lack a part of the file. No bucket is asked. */
static int xattr_has_loss(struct vsfs *fs, const struct file_info *i, struct vs_buf *ret)
{
    int r = lost_lists_in_file(fs, i->attr.ino);

    for (size_t n = 0; r == 0 && n < i->chunk_count; n++)
        r = i->states[n] == FILE_CHUNK_LOST;
    return r < 0 ? r : xattr_text(ret, r > 0 ? "yes" : "no");
}

static int xattr_has_lost_list(struct vsfs *fs, struct vs_buf *ret)
{
    const int r = lost_lists_in_library(fs);

    return r < 0 ? r : xattr_text(ret, r > 0 ? "yes" : "no");
}

static int xattr_identity(struct vsfs *fs, uint64_t ino, struct vs_buf *ret)
{
    char text[MIRRORS_IDENTITY_BYTES];
    const int r = mirrors_identity(fs, ino, text);

    return r < 0 ? r : xattr_text(ret, text);
}

static int xattr_mirrors(struct vsfs *fs, struct vs_buf *ret)
{
    struct vs_json *j = vs_json_object();
    const int r = mirrors_add(fs, j);
    const int64_t running_s = trash_keeper_running_s(fs->trash);
    VS_AUTO_FREE char *text = NULL;

    if (running_s >= 0)
        vs_json_set_u64(j, "running_s", (uint64_t)running_s);
    text = vs_json_print(j, false);
    vs_json_free(j);
    return r < 0 ? r : text == NULL ? -ENOMEM : xattr_text(ret, text);
}

static int xattr_settings(struct vsfs *fs, uint64_t ino,
                          int (*describe)(struct vsfs *fs, uint64_t ino, struct vs_json *ret),
                          struct vs_buf *ret)
{
    struct vs_json *j = vs_json_object();
    const int r = describe(fs, ino, j);
    VS_AUTO_FREE char *text = vs_json_print(j, false);

    vs_json_free(j);
    if (r < 0)
        return r;
    return text != NULL ? xattr_text(ret, text) : -ENOMEM;
}

static int xattr_folder_setting(struct vsfs *fs, uint64_t ino, enum folder_key key,
                                struct vs_buf *ret)
{
    char value[FOLDER_VALUE_BYTES];
    const int r = folder_setting_read(fs->meta, ino, key, value);

    if (r == -ENOENT) /* A file that is not committed yet */
        return -ENODATA;
    return r < 0 ? r : xattr_text(ret, value);
}

static const struct {
    const char *name; /* without XATTRS_PREFIX */
    unsigned want;
    const char *key; /* argument of xattr_fact(), or NULL */
    xattr_text_fn *fn;
} xattr_table[] = {
    { "state", FILE_INFO_PLACES, "state", NULL },
    { "chunks", 0, "chunks", NULL },
    { "sha256", 0, "sha256", NULL },
    { "duration", 0, "duration_ms", NULL },
    { "bitrate", 0, "bitrate_bps", NULL },
    { "stored_as", FILE_INFO_PLACES, "stored_as", NULL },
    { "stored_bytes", FILE_INFO_PLACES, "stored_bytes", NULL },
    { "placement", FILE_INFO_PLACES, NULL, xattr_placement },
    { "safe", FILE_INFO_READ, NULL, xattr_safe },
    { "durable", FILE_INFO_READ, NULL, xattr_durable },
    { "completeness", 0, NULL, xattr_completeness },
    { "info", FILE_INFO_PLACES, NULL, xattr_info },
    { "created", 0, NULL, xattr_created },
    { "views", 0, NULL, xattr_views },
    { "damage", FILE_INFO_CHECKED, NULL, xattr_damage },
    { "has_loss", FILE_INFO_PLACES, NULL, xattr_has_loss },
};

int xattrs_get(struct vsfs *fs, uint64_t ino, const char *name, struct vs_buf *ret)
{
    const char *rest = name + strlen(XATTRS_PREFIX);
    const int folder_key = folder_key_parse(rest);

    if (folder_key >= 0)
        return xattr_folder_setting(fs, ino, (enum folder_key)folder_key, ret);
    if (strcmp(name, XATTRS_REDUNDANCY) == 0)
        return xattr_redundancy(fs, ino, ret);
    if (strcmp(rest, "open_elsewhere") == 0)
        return xattr_open_elsewhere(fs, ino, ret);
    if (strcmp(rest, "identity") == 0)
        return xattr_identity(fs, ino, ret);
    if (strcmp(rest, "settings") == 0)
        return xattr_settings(fs, ino, settings_of_inode, ret);
    if (strcmp(rest, "library_settings") == 0)
        return xattr_settings(fs, ino, settings_of_library, ret);
    if (strcmp(rest, "mirrors") == 0)
        return xattr_mirrors(fs, ret);
    if (strcmp(rest, "has_lost_list") == 0 && fs->opt.is_backup) /* Others have many users. */
        return xattr_has_lost_list(fs, ret);
    if (strncmp(rest, DIGEST_PREFIX, strlen(DIGEST_PREFIX)) == 0)
        return xattr_digest(fs, ino, rest + strlen(DIGEST_PREFIX), ret);
    for (size_t n = 0; n < sizeof(xattr_table) / sizeof(xattr_table[0]); n++) {
        struct file_info i;
        int r;

        if (strcmp(rest, xattr_table[n].name) != 0)
            continue;
        r = file_info_load(fs, ino, xattr_table[n].want, &i);
        if (r == -EISDIR)
            return -ENODATA;
        if (r < 0)
            return r;
        r = xattr_table[n].key != NULL ? xattr_fact(fs, &i, xattr_table[n].key, ret)
                                       : xattr_table[n].fn(fs, &i, ret);
        file_info_close(&i);
        return r;
    }
    return -ENODATA;
}

int xattrs_check_redundancy(struct vsfs *fs, const void *value, size_t len)
{
    const struct redundancy_domains domains = store_domains(&fs->stores).known;
    struct vs_form set;
    int r = redundancy_set_parse(value, len, &set);

    if (r == 0)
        r = redundancy_config_allows(fs->meta, &set, &domains);
    if (r < 0)
        return r == -ENOSPC ? -EOPNOTSUPP : r;
    return set.red.kind != VS_RED_NONE;
}
