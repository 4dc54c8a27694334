/* provisional: the map of names of uncommitted files.
 *
 * There are two indexes with one lock: a map by (directory, name), and a list per directory, so
 * that the cost of a listing depends only on that directory. An entry has its own copy of the key,
 * and inode->name may change only together with it. */
#include "fs/mount/inode/provisional.h"
#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/list.h"
#include "common/base/table.h"
#include <stdlib.h>
#include <string.h>

struct prov_key {
    uint64_t parent;
    char name[NS_NAME_BYTES_MAX];
};

struct prov_dir {
    uint64_t ino;
    struct vs_list entries;
    unsigned count;
    UT_hash_handle hh;
};

struct prov_entry {
    struct prov_key key;
    unsigned key_len;    /* length of the used part of `key` */
    struct ns_time made; /* time at which the name was made */
    uint32_t type;
    struct inode *inode;
    struct prov_dir *dir;
    struct vs_list in_dir;
    UT_hash_handle hh;
};

struct provisional {
    struct inode_table *table;
    /* guards all fields below; while it is held, only the inode table's lock may be taken */
    pthread_mutex_t lock;
    struct prov_entry *by_name;
    struct prov_dir *dirs;
};

static unsigned prov_key_set(struct prov_key *key, uint64_t parent, const char *name, size_t len)
{
    VS_ASSERT(len <= NS_NAME_BYTES_MAX);
    key->parent = parent;
    memcpy(key->name, name, len);
    return (unsigned)(offsetof(struct prov_key, name) + len);
}

static size_t prov_name_len(const struct prov_entry *e)
{
    return e->key_len - offsetof(struct prov_key, name);
}

int provisional_new(struct provisional **ret, struct inode_table *table)
{
    struct provisional *p = calloc(1, sizeof(*p));

    if (p == NULL)
        return -ENOMEM;
    p->table = table;
    pthread_mutex_init(&p->lock, NULL);
    *ret = p;
    return 0;
}

/* Find an entry by its key, or return NULL. The caller holds p->lock. */
static struct prov_entry *prov_find(struct provisional *p, uint64_t parent, const char *name,
                                    size_t len)
{
    struct prov_key key;
    struct prov_entry *e;
    unsigned key_len = prov_key_set(&key, parent, name, len);

    HASH_FIND(hh, p->by_name, &key, key_len, e);
    return e;
}

/* Return the list of a directory, which is made if needed. The caller holds p->lock. */
static struct prov_dir *prov_dir_get(struct provisional *p, uint64_t ino)
{
    struct prov_dir *d;

    HASH_FIND(hh, p->dirs, &ino, sizeof(ino), d);
    if (d != NULL)
        return d;
    d = calloc(1, sizeof(*d));
    if (d == NULL)
        return NULL;
    d->ino = ino;
    vs_list_init(&d->entries);
    if (!vs_table_add(p->dirs, ino, sizeof(d->ino), d)) {
        free(d);
        return NULL;
    }
    return d;
}

/* Free the list of a directory if it is empty. The caller holds p->lock. */
static void prov_dir_put(struct provisional *p, struct prov_dir *d)
{
    if (d->count > 0)
        return;
    HASH_DEL(p->dirs, d);
    free(d);
}

/* Add a copy of `like` with another name; `like` is unchanged. NULL when out of memory. The caller
 * holds p->lock. */
static struct prov_entry *prov_add(struct provisional *p, const struct prov_entry *like,
                                   uint64_t parent, const char *name, size_t len)
{
    struct prov_entry *e = malloc(sizeof(*e));
    struct prov_dir *d = e != NULL ? prov_dir_get(p, parent) : NULL;

    if (d == NULL) {
        free(e);
        return NULL;
    }
    *e = *like;
    e->key_len = prov_key_set(&e->key, parent, name, len);
    if (!vs_table_add(p->by_name, key, e->key_len, e)) {
        prov_dir_put(p, d);
        free(e);
        return NULL;
    }
    e->dir = d;
    d->count++;
    vs_list_add_tail(&d->entries, &e->in_dir);
    return e;
}

/* Remove an entry from both indexes. The caller holds p->lock. */
static void prov_unlink(struct provisional *p, struct prov_entry *e)
{
    HASH_DEL(p->by_name, e);
    vs_list_del(&e->in_dir);
    e->dir->count--;
    prov_dir_put(p, e->dir);
}

void provisional_free(struct provisional *p)
{
    struct prov_entry *e, *next;

    if (p == NULL)
        return;
    HASH_ITER (hh, p->by_name, e, next) {
        prov_unlink(p, e);
        inode_put(p->table, e->inode);
        free(e);
    }
    pthread_mutex_destroy(&p->lock);
    free(p);
}

struct inode *provisional_find(struct provisional *p, uint64_t parent, const char *name, size_t len)
{
    struct prov_entry *e;

    if (len > NS_NAME_BYTES_MAX)
        return NULL;
    VS_LOCK_SCOPE(&p->lock);
    e = prov_find(p, parent, name, len);
    return e != NULL ? inode_ref(e->inode, p->table) : NULL;
}

int provisional_put(struct provisional *p, struct inode *i)
{
    struct prov_entry fresh = { .inode = i, .made = i->attr.btime, .type = i->attr.mode & 0170000 };

    VS_LOCK_SCOPE(&p->lock);
    if (prov_find(p, i->parent, i->name, i->name_len) != NULL)
        return -EEXIST;
    if (HASH_COUNT(p->by_name) >= PROVISIONAL_MAX)
        return -ENFILE;
    if (prov_add(p, &fresh, i->parent, i->name, i->name_len) == NULL)
        return -ENOMEM;
    inode_ref(i, p->table);
    return 0;
}

/* Give the file another name. The caller holds i->lock and p->lock. */
static int prov_move(struct provisional *p, struct inode *i, uint64_t parent, const char *name,
                     size_t len, struct ns_time now)
{
    struct prov_entry *e = prov_find(p, i->parent, i->name, i->name_len), *moved;

    if (e == NULL || e->inode != i)
        return -ENOENT;
    if (prov_find(p, parent, name, len) != NULL)
        return -EEXIST;
    moved = prov_add(p, e, parent, name, len);
    if (moved == NULL)
        return -ENOMEM;
    moved->made = now;
    prov_unlink(p, e);
    free(e);
    return 0;
}

int provisional_move(struct provisional *p, struct inode *i, uint64_t parent, const char *name,
                     size_t len, struct ns_time now)
{
    int r;

    VS_LOCK_SCOPE(&i->lock);
    pthread_mutex_lock(&p->lock);
    r = prov_move(p, i, parent, name, len, now);
    pthread_mutex_unlock(&p->lock);
    if (r < 0)
        return r;
    i->attr.ctime = now;
    i->parent = parent;
    memmove(i->name, name, len); /* `name` may be i->name itself, so the memory may overlap. */
    i->name_len = (uint8_t)len;
    return 0;
}

int provisional_drop(struct provisional *p, struct inode *i)
{
    struct prov_entry *e;

    pthread_mutex_lock(&i->lock);
    pthread_mutex_lock(&p->lock);
    e = prov_find(p, i->parent, i->name, i->name_len);
    if (e != NULL && e->inode != i) /* Another file has the name now. */
        e = NULL;
    if (e != NULL)
        prov_unlink(p, e);
    pthread_mutex_unlock(&p->lock);
    pthread_mutex_unlock(&i->lock);
    if (e == NULL)
        return 0;
    inode_put(p->table, e->inode);
    free(e);
    return 1;
}

bool provisional_any(struct provisional *p, uint64_t dir)
{
    struct ns_time newest;

    return provisional_newest(p, dir, &newest);
}

bool provisional_newest(struct provisional *p, uint64_t dir, struct ns_time *ret)
{
    struct prov_dir *d;

    VS_LOCK_SCOPE(&p->lock);
    HASH_FIND(hh, p->dirs, &dir, sizeof(dir), d);
    if (d != NULL) /* The entries are in the order in which their names were made. */
        *ret = vs_container_of(d->entries.prev, struct prov_entry, in_dir)->made;
    return d != NULL;
}

int provisional_list(struct provisional *p, uint64_t dir, struct provisional_name **ret,
                     size_t *ret_count)
{
    struct prov_entry *e;
    struct provisional_name *names;
    struct prov_dir *d;
    size_t n = 0;

    VS_LOCK_SCOPE(&p->lock);
    HASH_FIND(hh, p->dirs, &dir, sizeof(dir), d);
    if (d == NULL) {
        *ret = NULL;
        *ret_count = 0;
        return 0;
    }
    names = malloc(d->count * sizeof(*names));
    if (names == NULL)
        return -ENOMEM;
    vs_list_each (e, &d->entries, in_dir) {
        struct provisional_name *to = &names[n++];

        to->ino = e->inode->ino;
        to->mode = e->type;
        to->name_len = (uint8_t)prov_name_len(e);
        memcpy(to->name, e->key.name, prov_name_len(e));
    }
    *ret = names;
    *ret_count = n;
    return 0;
}
