/* listing_cache: epochs, and the handles that use the kernel's cache of listings. */
#include "fs/mount/inode/listing_cache.h"
#include "common/base/assert.h"
#include "common/base/cleanup.h"

#include <errno.h>
#include <linux/version.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>

/* These kernels keep a directory's cache on an opendir without FOPEN_KEEP_CACHE. See the Linux
 * commit "fuse: respect FOPEN_KEEP_CACHE on opendir". */
#define FAULTY_KERNEL_FIRST KERNEL_VERSION(6, 9, 0)
#define FAULTY_KERNEL_FIXED KERNEL_VERSION(6, 12, 10)

struct listing_cache {
    listing_drop_fn *drop;
    void *drop_arg;
    pthread_mutex_t lock; /* guards the fields from here on, all directories and all handles */
    uint64_t epoch;
    struct vs_list current_handles; /* those that were opened in this epoch, and are not stale */
};

int listing_cache_new(struct listing_cache **ret, listing_drop_fn *drop, void *arg)
{
    struct listing_cache *c = calloc(1, sizeof(*c));

    if (c == NULL)
        return -ENOMEM;
    c->drop = drop;
    c->drop_arg = arg;
    pthread_mutex_init(&c->lock, NULL);
    vs_list_init(&c->current_handles);
    *ret = c;
    return 0;
}

void listing_cache_free(struct listing_cache *c)
{
    if (c == NULL)
        return;
    pthread_mutex_destroy(&c->lock);
    free(c);
}

bool listing_cache_supports_kernel(const char *release)
{
    unsigned major, minor, patch, version;

    if (sscanf(release, "%3u.%3u.%3u", &major, &minor, &patch) != 3)
        return false;
    version = KERNEL_VERSION(major, minor, patch);
    return version < FAULTY_KERNEL_FIRST || version >= FAULTY_KERNEL_FIXED;
}

static bool is_listing_current(const struct listing_cache *c, const struct listing_dir *dir,
                               int64_t now_ns)
{
    return dir->epoch == c->epoch && now_ns < dir->until_ns;
}

enum listing_mode listing_cache_open(struct listing_cache *c, struct listing_handle *h,
                                     struct listing_dir *dir, uint64_t ino, int64_t now_ns)
{
    VS_LOCK_SCOPE(&c->lock);

    VS_ASSERT(h->dir == NULL);
    if (dir->stale_handles > 0)
        return LISTING_UNCACHED;
    h->dir = dir;
    h->ino = ino;
    vs_list_add_tail(&c->current_handles, &h->link);
    if (is_listing_current(c, dir, now_ns))
        return LISTING_KEEP;
    return LISTING_FILL;
}

/* Under c->lock. */
static void make_handle_stale(struct listing_handle *h)
{
    VS_ASSERT(!h->is_stale);
    vs_list_del(&h->link);
    h->is_stale = true;
    h->dir->stale_handles++;
    h->dir->until_ns = 0;
}

void listing_cache_reject(struct listing_cache *c, struct listing_handle *h)
{
    if (h->dir == NULL)
        return;
    VS_LOCK_SCOPE(&c->lock);
    if (h->is_stale)
        return;
    make_handle_stale(h);
    c->drop(c->drop_arg, h->ino);
}

void listing_cache_complete(struct listing_cache *c, struct listing_handle *h, int64_t now_ns)
{
    if (h->dir == NULL)
        return;
    VS_LOCK_SCOPE(&c->lock);
    /* All handles fill the same cache, so a stale one may have added entries to this listing. */
    if (h->dir->stale_handles > 0) {
        c->drop(c->drop_arg, h->ino);
        return;
    }
    h->dir->epoch = c->epoch;
    h->dir->until_ns = now_ns + LISTING_CACHE_NS;
}

void listing_cache_close(struct listing_cache *c, struct listing_handle *h)
{
    if (h->dir == NULL)
        return;
    VS_LOCK_SCOPE(&c->lock);
    if (h->is_stale) {
        VS_ASSERT(h->dir->stale_handles > 0);
        h->dir->stale_handles--;
    } else {
        vs_list_del(&h->link);
    }
    *h = (struct listing_handle){ 0 };
}

void listing_cache_note_change(struct listing_cache *c)
{
    if (c == NULL)
        return;
    VS_LOCK_SCOPE(&c->lock);
    c->epoch++;
    while (!vs_list_empty(&c->current_handles)) {
        struct listing_handle *h =
            vs_container_of(c->current_handles.next, struct listing_handle, link);

        make_handle_stale(h);
        c->drop(c->drop_arg, h->ino);
    }
}
