/* inode_table: the inode objects of a mount, by number.
 *
 * Happy path: when the kernel looks up a name, the object of its inode is created, and the lookup
 * is counted. Once the kernel has forgotten it and no reference is left, it is freed. Failure: NULL
 * when out of memory.
 *
 * Lock order: t->reserve is taken without other locks, because it is held during a journal change;
 * t->lock is the innermost one. */
#include "fs/mount/inode/inode_table.h"
#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "fs/mount/inode/handover.h"
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

struct inode_table {
    struct vsfs *fs;
    inode_drop_fn *drop;
    pthread_mutex_t lock; /* guards by_ino, and `nlookup`, `refs` and `target` of every object */
    struct inode *by_ino;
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
    inode_put(t, i->target);
    t->drop(i);
    handover_free(i->record);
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
        i->target = NULL;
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
static struct inode *inode_add_locked(struct inode_table *t, uint64_t ino)
{
    struct inode *i = calloc(1, sizeof(*i));

    if (i == NULL)
        return NULL;
    i->ino = ino;
    i->refs = 1;
    if (handover_new(&i->record, HANDOVER_INODE, ino) < 0 ||
        !vs_table_add(t->by_ino, ino, sizeof(i->ino), i)) {
        handover_free(i->record);
        free(i);
        return NULL;
    }
    pthread_mutex_init(&i->names, NULL);
    pthread_mutex_init(&i->lock, NULL);
    return i;
}

static struct inode *inode_get_locked(struct inode_table *t, uint64_t ino)
{
    struct inode *i = inode_find_locked(t, ino);

    return i != NULL ? i : inode_add_locked(t, ino);
}

struct inode *inode_get(struct inode_table *t, uint64_t ino)
{
    VS_LOCK_SCOPE(&t->lock);
    return inode_get_locked(t, ino);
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

/* Copy the fields that t->lock guards to the record. The caller holds that lock. */
static void inode_save_locked(struct inode *i)
{
    if (i->record == NULL)
        return;
    i->record->count = i->nlookup;
    i->record->target = i->target != NULL ? i->target->ino : 0;
}

void inode_looked_up(struct inode_table *t, struct inode *i)
{
    VS_LOCK_SCOPE(&t->lock);
    i->nlookup++;
    inode_save_locked(i);
}

void inode_forget(struct inode_table *t, uint64_t ino, uint64_t n)
{
    struct inode *i;
    bool unused = false;

    pthread_mutex_lock(&t->lock);
    HASH_FIND(hh, t->by_ino, &ino, sizeof(ino), i);
    if (i != NULL) {
        i->nlookup -= n < i->nlookup ? n : i->nlookup;
        inode_save_locked(i);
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
    s.displaced = i->displaced;
    s.relinked = i->relinked;
    s.is_stored = !i->unlinked && !i->provisional;
    s.is_file = i->told.ino != 0 && S_ISREG(i->told.mode);
    s.has_wfile = i->wfile != NULL;
    s.write_failed = i->write_failed;
    s.writers = i->writers;
    s.inbox_writers = i->inbox_writers;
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

bool inode_is_reachable(struct inode_table *t, uint64_t ino)
{
    return inode_is_known(t, ino) || inode_is_known(t, INODE_INBOX_FIRST + ino);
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
    i = inode_get_locked(t, ino);
    if (i == NULL || i->target == NULL)
        return i;
    i->refs--; /* The node existed, so somebody else holds it. */
    i->target->refs++;
    return i->target;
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

struct inode *inode_inbox_node(struct inode_table *t, uint64_t ino)
{
    struct inode *file = inode_get(t, ino), *node = NULL;

    VS_ASSERT(ino < INODE_INBOX_STEP);
    pthread_mutex_lock(&t->lock);
    for (uint64_t id = INODE_INBOX_FIRST + ino; file != NULL && inode_is_inbox_node(id);
         id += INODE_INBOX_STEP) {
        node = inode_get_locked(t, id);
        if (node != NULL && node->target == NULL) {
            node->target = file;
            file->refs++;
            inode_save_locked(node);
        }
        if (node == NULL || node->target == file)
            break;
        node->refs--;
        node = NULL;
    }
    pthread_mutex_unlock(&t->lock);
    inode_put(t, file);
    return node;
}

void inode_redirect(struct inode_table *t, struct inode *node, struct inode *target)
{
    struct inode *old;

    pthread_mutex_lock(&t->lock);
    old = node->target;
    node->target = target;
    target->refs++;
    inode_save_locked(node);
    pthread_mutex_unlock(&t->lock);
    inode_put(t, old);
}

void inode_set_name(struct inode *i, uint64_t parent, const char *name, size_t len)
{
    VS_LOCK_SCOPE(&i->lock);
    /* Only provisional_move() changes a provisional name. */
    if (i->provisional || len > NS_NAME_BYTES_MAX)
        return;
    i->parent = parent;
    memmove(i->name, name, len);
    i->name_len = (uint8_t)len;
    inode_save(i);
}

/* ---- records for the next worker ---- */

void inode_save(struct inode *i)
{
    handover_set_name(i->record, i->parent, i->name, i->name_len);
    handover_set_flags(i->record, HANDOVER_WRITE_FAILED | HANDOVER_DISPLACED | HANDOVER_RELINKED,
                       (i->write_failed ? HANDOVER_WRITE_FAILED : 0) |
                           (i->displaced ? HANDOVER_DISPLACED : 0) |
                           (i->relinked ? HANDOVER_RELINKED : 0));
}

/* An inode has two records if a worker has died in this function, so they are merged. */
int inode_restore(struct inode_table *t, struct handover_record *old, struct inode **ret)
{
    struct inode *i = inode_get(t, old->id);
    struct inode *target = old->target != 0 ? inode_get(t, old->target) : NULL;

    if (i == NULL || (old->target != 0 && target == NULL))
        return -ENOMEM;
    if (target != NULL)
        inode_redirect(t, i, target);
    inode_put(t, target);
    pthread_mutex_lock(&i->lock);
    if (old->parent != 0) {
        i->parent = old->parent;
        i->name_len = old->name_len;
        memcpy(i->name, old->name, old->name_len);
    }
    i->name_cached = true;
    i->write_failed |= handover_has(old, HANDOVER_WRITE_FAILED | HANDOVER_UNCOMMITTED);
    i->displaced |= handover_has(old, HANDOVER_DISPLACED);
    i->relinked |= handover_has(old, HANDOVER_RELINKED);
    i->record->flags |= old->flags & (HANDOVER_UNCOMMITTED | HANDOVER_ALLOCATED);
    inode_save(i);
    pthread_mutex_unlock(&i->lock);
    pthread_mutex_lock(&t->lock);
    i->nlookup += old->count;
    inode_save_locked(i);
    pthread_mutex_unlock(&t->lock);
    handover_free(old);
    *ret = i;
    return 0;
}
