/* listing_record: see the header. */
#include "fs/mount/report/listing_record.h"
#include "meta/model/redundancy.h"
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#define DIGESTED_NAMES_MAX 64
#define DIGESTED_BYTES_MAX (1u << 20)

/* ---- records ---- */

int listing_append(struct vs_buf *records, const struct listing_record *file, const char *text,
                   const char *name)
{
    const size_t align = alignof(struct listing_record);
    const size_t text_bytes = strlen(text) + 1, name_bytes = strlen(name) + 1;
    const size_t bytes = (sizeof(*file) + text_bytes + name_bytes + align - 1) / align * align;
    const int r = vs_buf_reserve(records, bytes, LISTING_BYTES_MAX);
    struct listing_record *record;

    if (r < 0)
        return r;
    record = memset(records->data + records->len, 0, bytes);
    if (file != NULL)
        *record = *file;
    record->bytes = (uint32_t)bytes;
    memcpy(record->texts, text, text_bytes);
    memcpy(record->texts + text_bytes, name, name_bytes);
    records->len += bytes;
    return 0;
}

const struct listing_record *listing_next(const struct vs_buf *records, size_t *at)
{
    const size_t left = records->len - *at;
    const struct listing_record *record;
    size_t room, text_bytes;

    if (left < sizeof(*record))
        return NULL;
    record = (const void *)(records->data + *at);
    if (record->bytes <= sizeof(*record) || record->bytes > left)
        return NULL;
    if (record->bytes % alignof(struct listing_record) != 0)
        return NULL;
    room = record->bytes - sizeof(*record);
    text_bytes = strnlen(record->texts, room) + 1;
    if (text_bytes >= room || record->texts[room - 1] != '\0')
        return NULL;
    *at += record->bytes;
    return record;
}

const char *listing_name(const struct listing_record *record)
{
    return record->texts + strlen(record->texts) + 1;
}

/* ---- extended attributes ---- */

static bool begins_with(const char *name, const char *prefix)
{
    return strncmp(name, prefix, strlen(prefix)) == 0;
}

/* A library has no other namespaces, and a copy keeps those of its own file system. */
static bool is_shared(const char *name)
{
    if (begins_with(name, "user."))
        return !begins_with(name, "user.vstack.") && !begins_with(name, "user.vstackfs.");
    return begins_with(name, "trusted.") || begins_with(name, "security.") ||
           begins_with(name, "system.posix_acl_");
}

static int compare_names(const void *a, const void *b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

static int digest_values(const char **names, size_t count, listing_xattr_fn *get, void *arg,
                         uint8_t ret[VS_SHA256_BYTES])
{
    struct vs_buf all = { 0 }, value = { 0 };
    int r = 0;

    qsort(names, count, sizeof(*names), compare_names);
    for (size_t i = 0; r == 0 && i < count; i++) {
        r = get(arg, names[i], &value);
        if (r == 0)
            r = vs_buf_append(&all, names[i], strlen(names[i]) + 1, DIGESTED_BYTES_MAX);
        if (r == 0)
            r = vs_buf_append(&all, &value.len, sizeof(value.len), DIGESTED_BYTES_MAX);
        if (r == 0 && value.len > 0)
            r = vs_buf_append(&all, value.data, value.len, DIGESTED_BYTES_MAX);
    }
    if (r == 0)
        vs_sha256(all.data, all.len, ret);
    vs_buf_close(&all);
    vs_buf_close(&value);
    return r;
}

static int read_origin(listing_xattr_fn *get, void *arg, char ret[LISTING_TEXT_BYTES])
{
    struct vs_buf value = { 0 };
    int r = get(arg, LISTING_ORIGIN_XATTR, &value);

    if (r == 0 && (value.len == 0 || value.len >= LISTING_TEXT_BYTES))
        r = -ERANGE;
    if (r == 0) {
        memcpy(ret, value.data, value.len);
        ret[value.len] = '\0';
    }
    vs_buf_close(&value);
    return r;
}

int listing_digest_xattrs(const char *names, size_t len, listing_xattr_fn *get, void *arg,
                          uint8_t ret[VS_SHA256_BYTES], char ret_origin[LISTING_TEXT_BYTES])
{
    const char *shared[DIGESTED_NAMES_MAX];
    size_t count = 0;
    int r = len > 0 && names[len - 1] != '\0' ? -EBADMSG : 0;

    memset(ret, 0, VS_SHA256_BYTES);
    if (ret_origin != NULL)
        ret_origin[0] = '\0';
    for (size_t at = 0; r == 0 && at < len; at += strlen(names + at) + 1) {
        const char *name = names + at;

        if (strcmp(name, REDUNDANCY_XATTR) == 0 || strcmp(name, LISTING_SETTINGS_XATTR) == 0)
            r = -EOPNOTSUPP;
        else if (ret_origin != NULL && strcmp(name, LISTING_ORIGIN_XATTR) == 0)
            r = read_origin(get, arg, ret_origin);
        else if (is_shared(name) && count == DIGESTED_NAMES_MAX)
            r = -E2BIG;
        else if (is_shared(name))
            shared[count++] = name;
    }
    return r == 0 && count > 0 ? digest_values(shared, count, get, arg, ret) : r;
}
