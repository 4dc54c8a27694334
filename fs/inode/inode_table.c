/* inode_table: the inode objects of a mount, by number.
 *
 * Happy path: when the kernel looks up a name, the object of its inode is created, and the lookup
 * is counted. Once the kernel has forgotten it and no reference is left, it is freed. Failure: NULL
 * when out of memory.
 *
 * Lock order: t->reserve is taken without other locks, because it is held during a journal change;
 * t->lock is the innermost one. */
#include "fs/inode/inode_table.h"
#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

struct inode_table {
    struct vsfs *fs;
    inode_drop_fn *drop;
    pthread_mutex_t lock; /* guards by_ino, next_alias, and `nlookup` and `refs` of every object */
    struct inode *by_ino;
    uint64_t next_alias;
    pthread_mutex_t reserve; /* guards next_ino and end_ino */
    uint64_t next_ino, end_ino;
};

int inode_table_new(struct inode_table **ret, struct vsfs *fs, inode_drop_fn *drop)
{
    struct inode_table *t = calloc(1, sizeof(*t));

    if (t == NULL)
        return -ENOMEM;
    t->fs = fs;
    t->drop = drop;
    /* The numbers begin at the current time, so that those of different mounts differ. So an old
     * file handle becomes stale and does not lead to another file. */
    t->next_alias = INODE_ALIAS_FIRST + (uint64_t)vs_real_ns(fs->clock);
    pthread_mutex_init(&t->lock, NULL);
    pthread_mutex_init(&t->reserve, NULL);
    /* The root is never freed, because its last known attributes lead to `.vstack` when the
     * metadata cannot be reached. */
    if (inode_get(t, NS_INO_ROOT) == NULL) {
        inode_table_free(t);
        return -ENOMEM;
    }
    *ret = t;
    return 0;
}

static void inode_free(struct inode_table *t, struct inode *i)
{
    t->drop(i);
    pthread_mutex_destroy(&i->names);
    pthread_mutex_destroy(&i->lock);
    free(i);
}

void inode_table_free(struct inode_table *t)
{
    struct inode *i, *next;

    if (t == NULL)
        return;
    /* After an unmount the kernel sends no FORGET for each inode. */
    HASH_ITER (hh, t->by_ino, i, next) {
        HASH_DEL(t->by_ino, i);
        inode_free(t, i);
    }
    pthread_mutex_destroy(&t->lock);
    pthread_mutex_destroy(&t->reserve);
    free(t);
}

/* Return the object without a new reference, or NULL. The caller holds t->lock. */
static struct inode *inode_find_locked(struct inode_table *t, uint64_t ino)
{
    struct inode *i;

    HASH_FIND(hh, t->by_ino, &ino, sizeof(ino), i);
    if (i != NULL)
        i->refs++;
    return i;
}

/* Add an object. The caller holds t->lock. */
static struct inode *inode_add_locked(struct inode_table *t, uint64_t ino, uint64_t alias_of)
{
    struct inode *i = calloc(1, sizeof(*i));

    if (i == NULL)
        return NULL;
    i->ino = ino;
    i->alias_of = alias_of;
    i->refs = 1;
    if (!vs_table_add(t->by_ino, ino, sizeof(i->ino), i)) {
        free(i);
        return NULL;
    }
    pthread_mutex_init(&i->names, NULL);
    pthread_mutex_init(&i->lock, NULL);
    return i;
}

struct inode *inode_get(struct inode_table *t, uint64_t ino)
{
    struct inode *i;

    VS_LOCK_SCOPE(&t->lock);
    i = inode_find_locked(t, ino);
    return i != NULL ? i : inode_add_locked(t, ino, 0);
}

struct inode *inode_find(struct inode_table *t, uint64_t ino)
{
    VS_LOCK_SCOPE(&t->lock);
    return inode_find_locked(t, ino);
}

struct inode *inode_ref(struct inode *i, struct inode_table *t)
{
    VS_LOCK_SCOPE(&t->lock);
    VS_ASSERT(i->refs > 0 || i->nlookup > 0);
    i->refs++;
    return i;
}

/* Take an unused object out of the table. True: the caller must free it after it has released
 * t->lock, which it holds. */
static bool inode_unused_locked(struct inode_table *t, struct inode *i)
{
    if (i->refs > 0 || i->nlookup > 0)
        return false;
    HASH_DEL(t->by_ino, i);
    return true;
}

void inode_put(struct inode_table *t, struct inode *i)
{
    bool unused;

    if (i == NULL)
        return;
    pthread_mutex_lock(&t->lock);
    VS_ASSERT(i->refs > 0);
    i->refs--;
    unused = inode_unused_locked(t, i);
    pthread_mutex_unlock(&t->lock);
    if (unused)
        inode_free(t, i);
}

void inode_looked_up(struct inode_table *t, struct inode *i)
{
    VS_LOCK_SCOPE(&t->lock);
    i->nlookup++;
}

void inode_forget(struct inode_table *t, uint64_t ino, uint64_t n)
{
    struct inode *i;
    bool unused = false;

    pthread_mutex_lock(&t->lock);
    HASH_FIND(hh, t->by_ino, &ino, sizeof(ino), i);
    if (i != NULL) {
        i->nlookup -= n < i->nlookup ? n : i->nlookup;
        unused = inode_unused_locked(t, i);
    }
    pthread_mutex_unlock(&t->lock);
    if (unused)
        inode_free(t, i);
}

struct inode_state inode_state(struct inode *i)
{
    struct inode_state s;

    VS_LOCK_SCOPE(&i->lock);
    s.parent = i->parent;
    s.len = i->name_len;
    s.provisional = i->provisional;
    s.unlinked = i->unlinked;
    s.replace = i->replace;
    s.has_inbox_mark = i->inbox_mark != 0;
    s.is_stored = !i->unlinked && !i->provisional;
    s.is_file = i->told.ino != 0 && S_ISREG(i->told.mode);
    s.has_wfile = i->wfile != NULL;
    s.write_failed = i->write_failed;
    s.writers = i->writers;
    memcpy(s.name, i->name, s.len);
    return s;
}

bool inode_is_known(struct inode_table *t, uint64_t ino)
{
    struct inode *i;

    VS_LOCK_SCOPE(&t->lock);
    HASH_FIND(hh, t->by_ino, &ino, sizeof(ino), i);
    return i != NULL && i->nlookup > 0;
}

int64_t inode_list(struct inode_table *t, uint64_t **ret)
{
    struct inode *i, *next;
    int64_t n = 0;

    VS_LOCK_SCOPE(&t->lock);
    *ret = malloc((HASH_COUNT(t->by_ino) + 1) * sizeof(**ret));
    if (*ret == NULL)
        return -ENOMEM;
    HASH_ITER (hh, t->by_ino, i, next)
        (*ret)[n++] = i->ino;
    return n;
}

struct inode *inode_resolve(struct inode_table *t, uint64_t ino)
{
    struct inode *i;

    VS_LOCK_SCOPE(&t->lock);
    i = inode_find_locked(t, ino);
    if (i != NULL && i->alias_of != 0) {
        i->refs--; /* The alias is kept, because the kernel's lookup is counted. */
        ino = i->alias_of;
        i = inode_find_locked(t, ino);
    }
    return i != NULL ? i : inode_add_locked(t, ino, 0);
}

int inode_number_new(struct inode_table *t, uint64_t *ret)
{
    struct ns_entry e = { .kind = NS_E_RESERVE, .count = VSFS_INOS_RESERVE };
    struct ns_answer answer;
    int r;

    VS_LOCK_SCOPE(&t->reserve);
    if (t->next_ino == t->end_ino) {
        r = vsfs_change(t->fs, &e, &answer);
        if (r < 0)
            return r;
        VS_ASSERT(answer.first >= NS_INO_FIRST);
        t->next_ino = answer.first;
        t->end_ino = answer.first + VSFS_INOS_RESERVE;
    }
    *ret = t->next_ino++;
    return 0;
}

struct inode *inode_alias_new(struct inode_table *t, uint64_t ino)
{
    VS_ASSERT(!inode_is_alias(ino));
    VS_LOCK_SCOPE(&t->lock);
    return inode_add_locked(t, t->next_alias++, ino);
}
