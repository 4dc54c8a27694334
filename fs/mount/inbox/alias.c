/* alias: keeps the names in the inbox by which published films can still be found for a while.
 *
 * An alias is added before the PUBLISH of its film, so that the name can be found at any moment.
 * Until the journal answers, the film's place in the library is unknown, and inbox_alias_place()
 * waits. */
#include "common/base/cleanup.h"
#include "fs/mount/inbox/parts.h"
#include "fs/mount/inode/handover.h"
#include <errno.h>
#include <stdlib.h>

#define PUBLISHING INT64_MAX

struct inbox_alias {
    struct inbox_name at, place; /* in the inbox, and in the tree */
    uint64_t ino;
    bool is_duplicate;
    int64_t until_ns;                              /* or PUBLISHING, while `place` is unknown */
    struct handover_record *record, *place_record; /* for the next worker; may be NULL */
    UT_hash_handle hh;
};

/* The caller holds b->lock. */
static void alias_delete(struct inbox *b, struct inbox_alias *a)
{
    HASH_DEL(b->aliases, a);
    handover_free(a->record);
    handover_free(a->place_record);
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

/* Write a name of an alias to its record. Without memory the next worker lacks the alias. */
static void alias_save(struct handover_record **r, enum handover_kind kind, uint64_t ino,
                       const struct inbox_name *name, int64_t until_ns)
{
    if (*r == NULL)
        (void)handover_new(r, kind, 0);
    if (*r == NULL)
        return;
    handover_set_name(*r, name->dir, name->text, name->len);
    (*r)->target = ino;
    (*r)->count = (uint64_t)until_ns;
}

static int64_t alias_expiry_ns(const struct inbox *b)
{
    return vs_now_ns(b->fs->clock) + (int64_t)b->fs->opt.alias_s * VS_NS_PER_S;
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
        vs_table_add(b->aliases, at.dir, INBOX_KEY_BYTES(at), a)) {
        alias_save(&a->record, HANDOVER_ALIAS, ino, &at, alias_expiry_ns(b));
        return 0;
    }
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
    a->is_duplicate = a->ino != ino;
    a->ino = ino;
    a->place = place;
    a->until_ns = alias_expiry_ns(b);
    alias_save(&a->place_record, HANDOVER_PLACE, ino, &place, 0);
    alias_save(&a->record, HANDOVER_ALIAS, ino, &at, a->until_ns);
    pthread_cond_broadcast(&b->changed);
}

uint64_t inbox_alias_find(struct vsfs *fs, uint64_t parent, const char *name, size_t len)
{
    struct inbox_alias *a;

    VS_LOCK_SCOPE(&fs->inbox->lock);
    a = alias_find(fs->inbox, inbox_name(parent, name, len));
    return a != NULL ? a->ino : 0;
}

/* alias_find() after a publish in progress has ended. The caller holds b->lock. */
static struct inbox_alias *alias_await(struct inbox *b, struct inbox_name at)
{
    struct inbox_alias *a;

    while ((a = alias_find(b, at)) != NULL && a->until_ns == PUBLISHING)
        pthread_cond_wait(&b->changed, &b->lock);
    return a;
}

bool inbox_alias_is_duplicate(struct inbox *b, struct inbox_name at)
{
    const struct inbox_alias *a;

    VS_LOCK_SCOPE(&b->lock);
    a = alias_find(b, at);
    return a != NULL && a->is_duplicate;
}

bool inbox_alias_drop_gone(struct vsfs *fs, uint64_t parent, const char *name, size_t len,
                           uint64_t ino)
{
    struct inbox_alias *a;

    VS_LOCK_SCOPE(&fs->inbox->lock);
    a = alias_await(fs->inbox, inbox_name(parent, name, len));
    if (a == NULL || a->ino != ino)
        return false;
    alias_delete(fs->inbox, a);
    return true;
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
    a = alias_await(b, at);
    if (a != NULL) {
        ino = a->ino;
        *ret = a->place;
    }
    pthread_mutex_unlock(&b->lock);
    r = ino != 0 ? inbox_stat(fs, *ret, &attr) : -ENOENT;
    return r == 0 && attr.ino != ino ? -ENOENT : r;
}

static int record_cmp(const void *a, const void *b)
{
    const struct handover_record *x = *(struct handover_record *const *)a;
    const struct handover_record *y = *(struct handover_record *const *)b;

    return x->target < y->target ? -1 : x->target > y->target;
}

void inbox_aliases_restore(struct inbox *b, struct handover_record **records, size_t count)
{
    VS_AUTO_FREE struct handover_record **places = calloc(count + 1, sizeof(void *));
    size_t place_count = 0;

    for (size_t n = 0; places != NULL && n < count; n++)
        if (records[n] != NULL && records[n]->kind == HANDOVER_PLACE)
            places[place_count++] = vs_take(&records[n]);
    if (places == NULL)
        return;
    qsort(places, place_count, sizeof(void *), record_cmp);
    for (size_t n = 0; n < count; n++) {
        struct handover_record *r = records[n], **p;
        struct inbox_name at, place = { 0 };

        if (r == NULL || r->kind != HANDOVER_ALIAS)
            continue;
        at = inbox_name(r->parent, r->name, r->name_len);
        p = bsearch(&r, places, place_count, sizeof(void *), record_cmp);
        if (p != NULL)
            place = inbox_name((*p)->parent, (*p)->name, (*p)->name_len);
        /* Its period begins again, because callers have waited for this worker. */
        if ((int64_t)r->count > handover_header()->ended_ns &&
            inbox_alias_add(b, at, r->target) == 0)
            inbox_alias_set(b, at, r->target, place);
        handover_free(vs_take(&records[n]));
    }
    while (place_count > 0)
        handover_free(places[--place_count]);
}
