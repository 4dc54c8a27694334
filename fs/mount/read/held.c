/* held: lists of contents by inode number. The lock is held for a few steps only, and nothing is
 * called under it. */
#include "fs/mount/read/held.h"

#include "common/base/cleanup.h"
#include "common/base/mix.h"

#include <pthread.h>

#define HELD_BUCKETS 1024

/* Lists are initialised when first used. */
static struct {
    pthread_mutex_t lock;
    struct vs_list bucket[HELD_BUCKETS];
} held = { .lock = PTHREAD_MUTEX_INITIALIZER };

static struct vs_list *bucket(uint64_t n)
{
    struct vs_list *list = &held.bucket[n % HELD_BUCKETS];

    if (list->next == NULL)
        vs_list_init(list);
    return list;
}

void content_held_begin(struct content *c)
{
    VS_LOCK_SCOPE(&held.lock);
    vs_list_add_tail(bucket(vs_mix64(c->ino)), &c->held);
}

void content_held_loaded(struct content *c)
{
    VS_LOCK_SCOPE(&held.lock);
    c->is_loaded = true;
}

void content_held_end(struct content *c)
{
    VS_LOCK_SCOPE(&held.lock);
    vs_list_del(&c->held);
}

/* ---- replaced ---- */

void content_replaced(struct meta_client *meta, uint64_t ino, uint64_t version)
{
    uint64_t hash = vs_mix64(ino);
    struct content *c;

    VS_LOCK_SCOPE(&held.lock);
    for (unsigned n = 0; n < (ino != 0 ? 1 : HELD_BUCKETS); n++) {
        vs_list_each (c, bucket(hash + n), held) {
            if (c->meta == meta && (ino == 0 || c->ino == ino) && c->newest < version)
                c->newest = version;
        }
    }
}

/* ---- in use ---- */

struct held_list {
    uint64_t *inos;
    unsigned count, max;
};

static void held_add(struct held_list *l, uint64_t ino)
{
    for (unsigned n = 0; n < l->count && n < l->max; n++)
        if (l->inos[n] == ino)
            return;
    if (l->count < l->max)
        l->inos[l->count] = ino;
    if (l->count <= l->max)
        l->count++;
}

unsigned content_held(struct meta_client *meta, uint64_t *inos, unsigned max)
{
    struct held_list l = { .inos = inos, .max = max };
    const struct content *c;
    VS_LOCK_SCOPE(&held.lock);

    for (unsigned n = 0; n < HELD_BUCKETS; n++) {
        vs_list_each (c, bucket(n), held) {
            if (c->meta == meta && c->newest > 0 &&
                (!c->is_loaded || (content_is_replaced(c) && c->kind == NS_CONTENT_CHUNKS)))
                held_add(&l, c->ino);
        }
    }
    return l.count;
}
