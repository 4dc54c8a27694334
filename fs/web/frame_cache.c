/* frame_cache: a hash table whose order of insertion is the order of use. */
#include "fs/web/frame_cache.h"
#include "common/base/cleanup.h"
#include "common/base/table.h"
#include <string.h>

struct version {
    uint64_t device, inode, bytes;
    struct timespec modified, changed;
};

struct thumbnail {
    struct version version;
    UT_hash_handle hh;
    size_t len;
    uint8_t jpeg[];
};

static struct {
    pthread_mutex_t lock;
    struct thumbnail *table;
    size_t bytes;
} cache = { .lock = PTHREAD_MUTEX_INITIALIZER };

static struct version version_of(const struct stat *file)
{
    return (struct version){ file->st_dev, file->st_ino, (uint64_t)file->st_size, file->st_mtim,
                             file->st_ctim };
}

/* The caller owns the result, which may be NULL. */
static struct thumbnail *take_locked(struct version version)
{
    struct thumbnail *t;

    HASH_FIND(hh, cache.table, &version, sizeof(version), t);
    if (t != NULL) {
        HASH_DEL(cache.table, t);
        cache.bytes -= sizeof(*t) + t->len;
    }
    return t;
}

/* Takes ownership. */
static void add_locked(struct thumbnail *t)
{
    HASH_ADD(hh, cache.table, version, sizeof(t->version), t);
    if (t->hh.tbl != NULL)
        cache.bytes += sizeof(*t) + t->len;
    else
        free(t);
}

bool frame_cache_get(const struct stat *file, struct vs_buf *ret)
{
    VS_LOCK_SCOPE(&cache.lock);
    struct thumbnail *t = take_locked(version_of(file));
    bool is_copied;

    if (t == NULL)
        return false;
    is_copied = t->len == 0 || vs_buf_append(ret, t->jpeg, t->len, FRAME_CACHE_BYTES) == 0;
    add_locked(t);
    return is_copied;
}

void frame_cache_put(const struct stat *file, const struct vs_buf *jpeg)
{
    struct thumbnail *t = malloc(sizeof(*t) + jpeg->len);
    VS_LOCK_SCOPE(&cache.lock);

    if (t == NULL)
        return;
    *t = (struct thumbnail){ .version = version_of(file), .len = jpeg->len };
    if (jpeg->len > 0)
        memcpy(t->jpeg, jpeg->data, jpeg->len);
    free(take_locked(t->version));
    add_locked(t);
    while (cache.table != NULL && cache.bytes > FRAME_CACHE_BYTES)
        free(take_locked(cache.table->version));
}
