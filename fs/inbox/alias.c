/* alias: keeps the names in the inbox by which published films can still be found for a while.
 *
 * An alias is added before the PUBLISH of its film, so that the name can be found at any moment.
 * Until the journal answers, the film's place in the library is unknown, and inbox_alias_place()
 * waits. */
#include "common/base/cleanup.h"
#include "fs/inbox/parts.h"
#include <errno.h>
#include <stdlib.h>

#define PUBLISHING INT64_MAX

struct inbox_alias {
    struct inbox_name at, place; /* in the inbox, and in the tree */
    uint64_t ino;
    int64_t until_ns; /* or PUBLISHING, while `place` is unknown */
    UT_hash_handle hh;
};

/* The caller holds b->lock. */
static void alias_delete(struct inbox *b, struct inbox_alias *a)
{
    HASH_DEL(b->aliases, a);
    free(a);
    pthread_cond_broadcast(&b->changed); /* This wakes inbox_alias_place(). */
}

/* Return the valid alias of that name, or NULL. The caller holds b->lock. */
static struct inbox_alias *alias_find(struct inbox *b, struct inbox_name at)
{
    struct inbox_alias *a;

    HASH_FIND(hh, b->aliases, &at.dir, INBOX_KEY_BYTES(at), a);
    if (a == NULL || a->until_ns > vs_now_ns(b->fs->clock))
        return a;
    alias_delete(b, a);
    return NULL;
}

void inbox_aliases_expire(struct inbox *b, int64_t now_ns)
{
    while (b->aliases != NULL && b->aliases->until_ns <= now_ns)
        alias_delete(b, b->aliases);
}

int inbox_alias_add(struct inbox *b, struct inbox_name at, uint64_t ino)
{
    struct inbox_alias *a = malloc(sizeof(*a)), *earlier;

    if (a == NULL)
        return -ENOMEM;
    *a = (struct inbox_alias){ .at = at, .ino = ino, .until_ns = PUBLISHING };
    VS_LOCK_SCOPE(&b->lock);
    inbox_aliases_expire(b, vs_now_ns(b->fs->clock));
    earlier = alias_find(b, at);
    if (earlier != NULL)
        alias_delete(b, earlier);
    if (HASH_COUNT(b->aliases) < INBOX_ALIASES_MAX &&
        vs_table_add(b->aliases, at.dir, INBOX_KEY_BYTES(at), a))
        return 0;
    free(a);
    return -ENOBUFS;
}

void inbox_alias_set(struct inbox *b, struct inbox_name at, uint64_t ino, struct inbox_name place)
{
    struct inbox_alias *a;

    VS_LOCK_SCOPE(&b->lock);
    a = alias_find(b, at);
    if (a == NULL || a->until_ns != PUBLISHING)
        return;
    a->ino = ino;
    a->place = place;
    a->until_ns = vs_now_ns(b->fs->clock) + (int64_t)b->fs->opt.alias_s * VS_NS_PER_S;
    pthread_cond_broadcast(&b->changed);
}

uint64_t inbox_alias_find(struct vsfs *fs, uint64_t parent, const char *name, size_t len)
{
    struct inbox_alias *a;

    VS_LOCK_SCOPE(&fs->inbox->lock);
    a = alias_find(fs->inbox, inbox_name(parent, name, len));
    return a != NULL ? a->ino : 0;
}

int inbox_alias_drop(struct vsfs *fs, uint64_t parent, const char *name, size_t len)
{
    struct inbox_alias *a;

    VS_LOCK_SCOPE(&fs->inbox->lock);
    a = alias_find(fs->inbox, inbox_name(parent, name, len));
    if (a == NULL)
        return 0;
    alias_delete(fs->inbox, a);
    return 1;
}

int inbox_alias_place(struct vsfs *fs, struct inbox_name at, struct inbox_name *ret)
{
    struct inbox *b = fs->inbox;
    struct inbox_alias *a;
    struct ns_attr attr;
    uint64_t ino = 0;
    int r;

    pthread_mutex_lock(&b->lock);
    while ((a = alias_find(b, at)) != NULL && a->until_ns == PUBLISHING)
        pthread_cond_wait(&b->changed, &b->lock);
    if (a != NULL) {
        ino = a->ino;
        *ret = a->place;
    }
    pthread_mutex_unlock(&b->lock);
    r = ino != 0 ? inbox_stat(fs, *ret, &attr) : -ENOENT;
    return r == 0 && attr.ino != ino ? -ENOENT : r;
}
