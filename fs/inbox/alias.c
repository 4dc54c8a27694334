/* alias: keeps the names in the inbox by which published films can still be found for a while.
 *
 * An alias is added before the PUBLISH of its film, so that the name can be found at any moment.
 * Until the journal answers, the film's place in the library is unknown, and inbox_alias_place()
 * waits. */
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "fs/inbox/parts.h"
#include <stdlib.h>
#include <string.h>

unsigned inbox_key_init(struct inbox_key *key, uint64_t parent, const char *name, size_t len)
{
    key->parent = parent;
    memcpy(key->name, name, len);
    return (unsigned)(offsetof(struct inbox_key, name) + len);
}

/* Return the alias of that name, or NULL. The caller holds b->lock. */
static struct inbox_alias *alias_find(struct inbox *b, uint64_t parent, const char *name,
                                      size_t len)
{
    struct inbox_key key;
    struct inbox_alias *a;
    unsigned key_len;

    if (len > NS_NAME_BYTES_MAX)
        return NULL;
    key_len = inbox_key_init(&key, parent, name, len);
    HASH_FIND(hh, b->aliases, &key, key_len, a);
    return a;
}

/* The caller holds b->lock. */
static void alias_delete(struct inbox *b, struct inbox_alias *a)
{
    HASH_DEL(b->aliases, a);
    free(a);
    pthread_cond_broadcast(&b->changed); /* This wakes inbox_alias_place(). */
}

int inbox_alias_add(struct vsfs *fs, uint64_t parent, const char *name, size_t len, uint64_t film)
{
    struct inbox *b = fs->inbox;
    struct inbox_alias *a = calloc(1, sizeof(*a)), *earlier;

    if (a == NULL)
        return -ENOMEM;
    a->ino = film;
    a->publishing = true;
    a->until_ns = INT64_MAX;
    a->key_len = inbox_key_init(&a->key, parent, name, len);
    VS_LOCK_SCOPE(&b->lock);
    earlier = alias_find(b, parent, name, len);
    if (earlier != NULL)
        alias_delete(b, earlier);
    if (HASH_COUNT(b->aliases) < INBOX_ALIASES_MAX && vs_table_add(b->aliases, key, a->key_len, a))
        return 0;
    free(a);
    return -ENOBUFS;
}

void inbox_alias_set(struct vsfs *fs, uint64_t parent, const char *name, size_t len, uint64_t film,
                     uint64_t dir, const char *dir_name, size_t dir_name_len)
{
    struct inbox *b = fs->inbox;
    struct inbox_alias *a;

    VS_LOCK_SCOPE(&b->lock);
    a = alias_find(b, parent, name, len);
    if (a == NULL || !a->publishing)
        return;
    a->publishing = false;
    a->ino = film;
    a->until_ns = vs_now_ns(fs->clock) + (int64_t)fs->opt.alias_s * VS_NS_PER_S;
    a->dir = dir;
    memmove(a->dir_name, dir_name, dir_name_len);
    a->dir_name_len = (uint8_t)dir_name_len;
    pthread_cond_broadcast(&b->changed);
    inbox_tick_by(b, a->until_ns);
}

int64_t inbox_aliases_expire(struct inbox *b, int64_t now_ns)
{
    struct inbox_alias *a, *next;
    int64_t soonest = INT64_MAX;

    VS_LOCK_SCOPE(&b->lock);
    HASH_ITER (hh, b->aliases, a, next) {
        if (a->until_ns <= now_ns)
            alias_delete(b, a);
        else if (a->until_ns < soonest)
            soonest = a->until_ns;
    }
    return soonest;
}

uint64_t inbox_alias_find(struct vsfs *fs, uint64_t parent, const char *name, size_t len)
{
    struct inbox_alias *a;

    VS_LOCK_SCOPE(&fs->inbox->lock);
    a = alias_find(fs->inbox, parent, name, len);
    return a != NULL && a->until_ns > vs_now_ns(fs->clock) ? a->ino : 0;
}

int inbox_alias_drop(struct vsfs *fs, uint64_t parent, const char *name, size_t len)
{
    struct inbox_alias *a;

    VS_LOCK_SCOPE(&fs->inbox->lock);
    a = alias_find(fs->inbox, parent, name, len);
    if (a == NULL)
        return 0;
    alias_delete(fs->inbox, a);
    return 1;
}

int inbox_alias_place(struct vsfs *fs, uint64_t parent, const char *name, size_t len,
                      uint64_t *ret_dir, char ret_name[NS_NAME_BYTES_MAX], size_t *ret_len)
{
    struct inbox *b = fs->inbox;
    struct meta_req req = { .op = META_LOOKUP, .name = ret_name };
    struct inbox_alias *a;
    uint64_t film = 0;
    int r;

    pthread_mutex_lock(&b->lock);
    while ((a = alias_find(b, parent, name, len)) != NULL && a->publishing)
        pthread_cond_wait(&b->changed, &b->lock);
    if (a != NULL) {
        film = a->ino;
        req.ino = a->dir;
        req.name_len = a->dir_name_len;
        memcpy(ret_name, a->dir_name, a->dir_name_len);
    }
    pthread_mutex_unlock(&b->lock);
    if (a == NULL)
        return -ENOENT;
    r = meta_call(fs->meta, &req);
    if (r < 0)
        return r;
    if (req.attr.ino != film)
        return -ENOENT;
    *ret_dir = req.ino;
    *ret_len = req.name_len;
    return 0;
}

void inbox_alias_moved(struct vsfs *fs, uint64_t parent, const char *name, size_t len,
                       uint64_t new_parent, const char *new_name, size_t new_len, uint64_t dir,
                       const char *dir_name, size_t dir_name_len)
{
    uint64_t film = inbox_alias_find(fs, parent, name, len);

    if (film == 0 || inbox_alias_drop(fs, parent, name, len) == 0 || new_parent == 0)
        return;
    if (inbox_alias_add(fs, new_parent, new_name, new_len, film) == 0)
        inbox_alias_set(fs, new_parent, new_name, new_len, film, dir, dir_name, dir_name_len);
}
