/* xattr_crypt: a value is one encrypted block, whose id is a hash of its name. */
#include "fs/mount/fuse/xattr_crypt.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/sha.h"
#include "fs/mount/report/mirrors.h"
#include "fs/mount/report/xattrs.h"
#include "meta/model/acl.h"
#include <stdlib.h>
#include <string.h>

static_assert(CRYPT_BLOCK_BYTES <= NS_XATTR_VALUE_BYTES_MAX, "the metadata takes a block");

static bool is_content(const char *name)
{
    const bool is_setting = strncmp(name, XATTRS_PREFIX, strlen(XATTRS_PREFIX)) == 0;

    return !is_setting && !mirrors_is_attribute(name) && acl_flag(name, strlen(name)) == 0;
}

static struct vs_id id_of(const char *name)
{
    uint8_t hash[VS_SHA256_BYTES];
    struct vs_id id;

    vs_sha256(name, strlen(name), hash);
    memcpy(id.b, hash, sizeof(id.b));
    return id;
}

static int value_replace(struct vs_buf *value, const uint8_t *bytes, size_t len)
{
    value->len = 0;
    return vs_buf_append(value, bytes, len, CRYPT_BLOCK_BYTES);
}

int xattr_encrypt(const struct crypt_key *key, const char *name, struct vs_buf *value)
{
    VS_AUTO_FREE uint8_t *block = NULL;
    struct vs_id id;
    int r;

    if (key == NULL || value->len == 0 || !is_content(name))
        return 0;
    if (value->len > CRYPT_DATA_BYTES)
        return -E2BIG;
    id = id_of(name);
    block = malloc(value->len + CRYPT_EXTRA_BYTES);
    r = block != NULL ? crypt_encrypt(key, &id, value->data, value->len, block) : -ENOMEM;
    return r < 0 ? r : value_replace(value, block, value->len + CRYPT_EXTRA_BYTES);
}

int xattr_decrypt(const struct crypt_key *key, const char *name, struct vs_buf *value)
{
    VS_AUTO_FREE uint8_t *plain = NULL;
    struct vs_id id;
    size_t len;
    int r;

    if (key == NULL || !crypt_is_block(value->data, value->len) || !is_content(name))
        return 0;
    id = id_of(name);
    len = value->len - CRYPT_EXTRA_BYTES;
    plain = malloc(len);
    r = plain != NULL ? crypt_decrypt(key, &id, len, 0, len, value->data, plain) : -ENOMEM;
    if (r < 0)
        return r == -VS_ECORRUPT ? -EIO : r;
    return value_replace(value, plain, len);
}
