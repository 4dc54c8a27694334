/* staging_crypt: see the header. */
#include "fs/mount/write/staging_crypt.h"
#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/crypt/keys.h"
#include <fcntl.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define PAGE       STAGING_PAGE_BYTES
#define DATA       STAGING_PAGE_DATA_BYTES
#define OFFSET_MAX ((uint64_t)INT64_MAX / PAGE * DATA)

struct staging_crypt {
    int fd;
    struct crypt_key *key;
    pthread_mutex_t lock; /* A page that is read while it is written would fail its check. */
    uint64_t page_count;  /* of the file, with its holes; under the lock */
};

int staging_crypt_new(struct staging_crypt **ret, int fd)
{
    struct staging_crypt *c = calloc(1, sizeof(*c));

    if (c == NULL)
        return -ENOMEM;
    c->key = crypt_key_new(NULL);
    if (c->key == NULL) {
        free(c);
        return -ENOMEM;
    }
    c->fd = fd;
    pthread_mutex_init(&c->lock, NULL);
    *ret = c;
    return 0;
}

void staging_crypt_free(struct staging_crypt *c)
{
    if (c == NULL)
        return;
    crypt_key_free(c->key);
    pthread_mutex_destroy(&c->lock);
    free(c);
}

/* ---- pages; the caller holds the lock ---- */

static struct vs_id page_id(uint64_t page)
{
    struct vs_id id = { 0 };

    memcpy(id.b, &page, sizeof(page));
    return id;
}

static bool is_zero(const uint8_t *bytes, size_t len)
{
    return bytes[0] == 0 && memcmp(bytes, bytes + 1, len - 1) == 0;
}

static int page_read(struct staging_crypt *c, uint64_t page, uint8_t data[DATA])
{
    const struct vs_id id = page_id(page);
    uint8_t stored[PAGE];
    ssize_t n;
    int r;

    memset(data, 0, DATA);
    if (page >= c->page_count)
        return 0;
    n = TEMP_FAILURE_RETRY(pread(c->fd, stored, PAGE, (off_t)(page * PAGE)));
    if (n != PAGE)
        return n < 0 ? -errno : -EIO;
    if (is_zero(stored, PAGE))
        return 0;
    r = crypt_decrypt(c->key, &id, DATA, 0, DATA, stored, data);
    return r == -VS_ECORRUPT ? -EIO : r;
}

static int page_write(struct staging_crypt *c, uint64_t page, const uint8_t data[DATA])
{
    const struct vs_id id = page_id(page);
    uint8_t stored[PAGE];
    const int r = crypt_encrypt(c->key, &id, data, DATA, stored);
    ssize_t n;

    if (r < 0)
        return r;
    n = TEMP_FAILURE_RETRY(pwrite(c->fd, stored, PAGE, (off_t)(page * PAGE)));
    if (n != PAGE)
        return n < 0 ? -errno : -ENOSPC;
    if (c->page_count <= page)
        c->page_count = page + 1;
    return 0;
}

/* A file system that cannot punch holes frees the space when the file is closed. */
static void pages_free(struct staging_crypt *c, uint64_t first, uint64_t count)
{
    (void)fallocate(c->fd, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, (off_t)(first * PAGE),
                    (off_t)(count * PAGE));
}

/* Return how many of `len` bytes from `offset` on are in its page. */
static size_t bytes_in_page(uint64_t offset, uint64_t len)
{
    const size_t rest = DATA - offset % DATA;

    return len < rest ? (size_t)len : rest;
}

/* Make a part of a page zero, so that it is freed when its other parts follow. */
static void page_clear(struct staging_crypt *c, uint64_t offset, size_t len)
{
    uint8_t data[DATA];

    VS_ASSERT(offset % DATA + len <= DATA);
    if (page_read(c, offset / DATA, data) < 0)
        return;
    memset(data + offset % DATA, 0, len);
    if (is_zero(data, DATA))
        pages_free(c, offset / DATA, 1);
    else
        (void)page_write(c, offset / DATA, data);
}

/* ---- ranges ---- */

int staging_crypt_write(struct staging_crypt *c, uint64_t offset, const void *bytes, size_t len)
{
    if (offset > OFFSET_MAX - len)
        return -EFBIG;
    VS_LOCK_SCOPE(&c->lock);
    for (size_t done = 0, n; done < len; done += n) {
        const uint64_t at = offset + done;
        uint8_t data[DATA];
        int r;

        n = bytes_in_page(at, len - done);
        r = n < DATA ? page_read(c, at / DATA, data) : 0;
        if (r < 0)
            return r;
        memcpy(data + at % DATA, (const uint8_t *)bytes + done, n);
        r = page_write(c, at / DATA, data);
        if (r < 0)
            return r;
    }
    return 0;
}

int staging_crypt_read(struct staging_crypt *c, uint64_t offset, void *dst, size_t len)
{
    VS_LOCK_SCOPE(&c->lock);
    for (size_t done = 0, n; done < len; done += n) {
        const uint64_t at = offset + done;
        uint8_t data[DATA];
        const int r = at / DATA < c->page_count ? page_read(c, at / DATA, data) : -EIO;

        if (r < 0)
            return r;
        n = bytes_in_page(at, len - done);
        memcpy((uint8_t *)dst + done, data + at % DATA, n);
    }
    return 0;
}

void staging_crypt_punch(struct staging_crypt *c, uint64_t start, uint64_t end)
{
    VS_LOCK_SCOPE(&c->lock);
    if (end > c->page_count * DATA)
        end = c->page_count * DATA;
    for (uint64_t at = start, n; at < end; at += n) {
        n = bytes_in_page(at, end - at);
        if (n < DATA) {
            page_clear(c, at, (size_t)n);
        } else {
            n = (end - at) / DATA * DATA;
            pages_free(c, at / DATA, n / DATA);
        }
    }
}
