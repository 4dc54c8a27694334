/* twin_index: finds the name in a library directory that is a twin of a given one (struct
 * inbox_key), without reading the whole directory each time.
 *
 * Happy path: the directory is read once. Each search then reads only the entries with higher
 * cookies, which are the new ones. A rename within the directory keeps its cookie, so users'
 * renames are noted by inbox_index_note(); an index expires, which covers all others. It never
 * forgets a name, so a match is confirmed by a lookup. Failure: the search returns the error. */
#include "common/base/cleanup.h"
#include "fs/mount/inbox/parts.h"
#include "meta/model/feed_change.h"
#include "meta/model/name.h"
#include <errno.h>
#include <stdlib.h>

#define PAGE_NAMES       256
#define LIFE_NS          (10 * VS_NS_PER_S)
#define LIFE_PER_NAME_NS VS_NS_PER_MS /* Reading it again then takes under 1 % of the time. */

struct spelling {
    struct spelling *next;
    size_t len;
    char text[];
};

/* The names whose keys have one hash value. */
struct twins {
    UT_hash_handle hh;
    unsigned hash;
    struct spelling *first; /* in the order of their arrival */
};

struct inbox_index {
    UT_hash_handle hh;
    uint64_t dir;
    uint64_t cookie; /* of the last entry that was read */
    int64_t until_ns;
    struct twins *twins;
};

static unsigned key_hash(const char *name, size_t len)
{
    char folded[NAME_FOLD_BYTES];
    const size_t bytes = name_fold_case(name, len, folded);
    unsigned hash;

    HASH_VALUE(folded, bytes, hash);
    return hash;
}

/* ---- the table; the caller holds b->lock ---- */

static void index_delete(struct inbox *b, struct inbox_index *x)
{
    struct twins *t, *next;

    HASH_ITER (hh, x->twins, t, next) {
        HASH_DEL(x->twins, t);
        while (t->first != NULL) {
            struct spelling *s = t->first;

            t->first = s->next;
            free(s);
        }
        free(t);
    }
    HASH_DEL(b->indexes, x);
    free(x);
}

void inbox_indexes_expire(struct inbox *b, int64_t now_ns)
{
    struct inbox_index *x, *next;

    HASH_ITER (hh, b->indexes, x, next) {
        if (x->until_ns <= now_ns)
            index_delete(b, x);
    }
}

static struct inbox_index *index_find(struct inbox *b, uint64_t dir)
{
    struct inbox_index *x;

    HASH_FIND(hh, b->indexes, &dir, sizeof(dir), x);
    return x;
}

/* Find or make an index that has not expired. NULL when out of memory. */
static struct inbox_index *index_get(struct inbox *b, uint64_t dir)
{
    const int64_t now_ns = vs_now_ns(b->fs->clock);
    struct inbox_index *x = index_find(b, dir);

    if (x != NULL && x->until_ns > now_ns)
        return x;
    inbox_indexes_expire(b, now_ns);
    x = malloc(sizeof(*x));
    if (x == NULL)
        return NULL;
    *x = (struct inbox_index){ .dir = dir, .until_ns = now_ns + LIFE_NS };
    if (vs_table_add(b->indexes, dir, sizeof(x->dir), x))
        return x;
    free(x);
    return NULL;
}

static int index_add(struct inbox_index *x, const char *name, size_t len)
{
    const unsigned hash = key_hash(name, len);
    struct spelling **end;
    struct twins *t;

    HASH_FIND(hh, x->twins, &hash, sizeof(hash), t);
    if (t == NULL) {
        t = calloc(1, sizeof(*t));
        if (t == NULL)
            return -ENOMEM;
        t->hash = hash;
        if (!vs_table_add(x->twins, hash, sizeof(t->hash), t)) {
            free(t);
            return -ENOMEM;
        }
    }
    for (end = &t->first; *end != NULL; end = &(*end)->next) {
        if ((*end)->len == len && memcmp((*end)->text, name, len) == 0)
            return 0;
    }
    *end = calloc(1, sizeof(**end) + len);
    if (*end == NULL)
        return -ENOMEM;
    (*end)->len = len;
    memcpy((*end)->text, name, len);
    return 0;
}

void inbox_index_note(struct inbox *b, struct inbox_name at)
{
    struct inbox_index *x;

    VS_LOCK_SCOPE(&b->lock);
    x = index_find(b, at.dir);
    if (x != NULL && index_add(x, at.text, at.len) < 0)
        index_delete(b, x);
}

void inbox_indexes_catch_up(struct vsfs *fs)
{
    struct meta_req q = { .op = META_CHANGES, .after = fs->feed_slot };
    int r = meta_call(fs->meta, &q);
    const bool may_be_cut_off = q.bytes.len + FEED_RECORD_BYTES_MAX >= FEED_ANSWER_BYTES_MAX;
    struct feed_walk walk = feed_walk_init(q.bytes.data, q.bytes.len);
    struct feed_change c;

    while (r >= 0 && (r = feed_walk_next(&walk, &c)) == 1)
        if (c.what == FEED_NAME)
            inbox_index_note(fs->inbox, inbox_name(c.dir, c.name, c.name_len));
    vs_buf_close(&q.bytes);
    if (r < 0 || q.reset || may_be_cut_off) {
        VS_LOCK_SCOPE(&fs->inbox->lock);
        inbox_indexes_expire(fs->inbox, INT64_MAX);
    }
}

/* ---- searching ---- */

/* Add the entries that `page` has read. 1: the index is complete. The caller holds b->lock. */
static int index_add_page(struct inbox_index *x, const struct meta_req *page)
{
    const bool is_first_reading = x->cookie == 0 || page->dirents_count == PAGE_NAMES;

    if (x->cookie < page->cookie) /* It has expired meanwhile. */
        return 0;
    for (uint32_t n = 0; n < page->dirents_count; n++) {
        const struct ns_dirent *e = &page->dirents[n];

        if (e->cookie <= x->cookie) /* Another thread has added it. */
            continue;
        if (index_add(x, e->name, e->name_len) < 0)
            return -ENOMEM;
        x->cookie = e->cookie;
        if (is_first_reading)
            x->until_ns += LIFE_PER_NAME_NS;
    }
    return page->dirents_count < PAGE_NAMES;
}

/* Return the name with the number `skip` among those that may be twins of `at`; otherwise no name.
 * The caller holds b->lock. */
static struct inbox_name index_candidate(const struct inbox_index *x, struct inbox_name at,
                                         unsigned skip)
{
    const unsigned hash = key_hash(at.text, at.len);
    const struct spelling *s;
    const struct twins *t;

    HASH_FIND(hh, x->twins, &hash, sizeof(hash), t);
    for (s = t != NULL ? t->first : NULL; s != NULL && skip > 0; skip--)
        s = s->next;
    return s != NULL ? inbox_name(at.dir, s->text, s->len) : (struct inbox_name){ 0 };
}

/* Read the new entries of the directory. The caller holds b->lock, which is released meanwhile. */
static int index_update(struct vsfs *fs, uint64_t dir, const struct inbox_index **ret)
{
    VS_AUTO_FREE struct ns_dirent *entries = malloc(PAGE_NAMES * sizeof(*entries));
    struct inbox *b = fs->inbox;
    struct inbox_index *x = entries != NULL ? index_get(b, dir) : NULL;
    int r = 0;

    while (r == 0 && x != NULL) {
        struct meta_req page = { .op = META_READDIR,
                                 .ino = dir,
                                 .cookie = x->cookie,
                                 .dirents = entries,
                                 .dirents_max = PAGE_NAMES };

        pthread_mutex_unlock(&b->lock);
        r = meta_call(fs->meta, &page);
        pthread_mutex_lock(&b->lock);
        x = index_find(b,
                       dir); /* even if it has expired: on a slow link it would never be complete */
        if (x == NULL)
            x = index_get(b, dir);
        else if (r == 0)
            r = index_add_page(x, &page);
    }
    if (r < 0 || x == NULL)
        return r < 0 ? r : -ENOMEM;
    *ret = x;
    return 0;
}

static int index_search(struct vsfs *fs, struct inbox_name at, unsigned skip,
                        struct inbox_name *ret)
{
    const struct inbox_index *x;
    int r;

    VS_LOCK_SCOPE(&fs->inbox->lock);
    r = index_update(fs, at.dir, &x);
    if (r == 0)
        *ret = index_candidate(x, at, skip);
    return r;
}

int inbox_index_may_have_twin(struct vsfs *fs, struct inbox_name at)
{
    const struct inbox_index *x;
    int r;

    if (at.dir == 0)
        return 0;
    VS_LOCK_SCOPE(&fs->inbox->lock);
    r = index_update(fs, at.dir, &x);
    for (unsigned n = 1; r == 0 && n <= NS_NAME_NUMBER_MAX; n++) {
        const struct inbox_name wanted = inbox_name_numbered(at, n);
        const struct inbox_name first = index_candidate(x, wanted, 0);

        if (first.dir == 0)
            break;
        r = !inbox_name_equal(&first, &wanted) || index_candidate(x, wanted, 1).dir != 0;
    }
    return r == -ENOENT ? 0 : r; /* PUBLISH makes a removed directory again. */
}

int inbox_stat_folded(struct vsfs *fs, struct inbox_name *at, struct ns_attr *ret)
{
    int r = inbox_stat(fs, *at, ret);

    for (unsigned skip = 0; r == -ENOENT && at->dir != 0; skip++) {
        struct inbox_name other = { 0 };

        r = index_search(fs, *at, skip, &other);
        if (r < 0 || other.dir == 0)
            return r < 0 ? r : -ENOENT;
        r = inbox_name_equal_folded(&other, at) ? inbox_stat(fs, other, ret) : -ENOENT;
        if (r == 0)
            *at = other;
    }
    return r;
}
