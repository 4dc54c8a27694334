/* locks: applies the entry LOCK, and lists the locks of a file. */
#include "meta/names/locks.h"

#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "meta/names/file_lock.h"

#include <stdlib.h>
#include <string.h>

#define INODE_KEY_BYTES (1 + 8)

static int locks_decode(const void *bytes, size_t len, struct file_locks *ret)
{
    const int count = file_locks_decode(bytes, len, ret->at, FILE_LOCKS_MAX);

    if (count < 0)
        return count;
    ret->count = (size_t)count;
    return 0;
}

static int locks_load(struct ns_tx *tx, uint64_t ino, struct file_locks *ret)
{
    const struct ns_key key = ns_key_u64(NS_T_LOCKS, ino);
    const uint8_t *value;
    size_t len;
    const int r = ns_tx_get(tx, &key, &value, &len);

    ret->count = 0;
    if (r == -ENOENT)
        return 0;
    if (r < 0)
        return r;
    return ns_tx_keep_error(tx, locks_decode(value, len, ret));
}

/* Store the locks of a file, of which `mount` has released or set some. */
static void locks_store(struct ns_tx *tx, uint64_t ino, uint64_t mount,
                        const struct file_locks *locks)
{
    const struct ns_key key = ns_key_u64(NS_T_LOCKS, ino);
    const struct ns_key mark = ns_key_u64x2(NS_T_LOCK_LOST, mount, ino);
    bool has_lost_exclusive = false;
    const uint8_t *value;
    size_t len;

    for (const struct file_lock *l = locks->at; l < locks->at + locks->count; l++)
        has_lost_exclusive |= l->mount == mount && l->is_lost && l->type == FILE_LOCK_EXCLUSIVE;
    /* Deleting a missing key would leave a tombstone for each ns_locks_are_lost() to skip. */
    if (!has_lost_exclusive && ns_tx_get(tx, &mark, &value, &len) == 0)
        ns_tx_del(tx, &mark);
    if (locks->count == 0)
        ns_tx_del(tx, &key);
    else
        ns_tx_put_encoded(tx, &key, file_locks_encode(locks->at, locks->count, &tx->out));
}

/* Returns 1 if the mount has a lease, otherwise 0. */
static int mount_is_live(struct ns_tx *tx, uint64_t mount)
{
    const struct ns_key key = ns_key_u64(NS_T_MOUNT, mount);
    const uint8_t *value;
    size_t len;
    const int r = ns_tx_get(tx, &key, &value, &len);

    if (r == -ENOENT)
        return 0;
    return r < 0 ? r : 1;
}

/* Mark the locks that conflict with `wanted` as lost. -EBUSY: one belongs to a live mount. */
static int break_conflicts(struct ns_tx *tx, uint64_t ino, struct file_locks *locks,
                           const struct file_lock *wanted)
{
    for (struct file_lock *l = locks->at; l < locks->at + locks->count; l++) {
        const struct ns_key mark = ns_key_u64x2(NS_T_LOCK_LOST, l->mount, ino);
        int is_live;

        if (!file_lock_conflicts(l, wanted))
            continue;
        is_live = mount_is_live(tx, l->mount);
        if (is_live < 0)
            return is_live;
        if (is_live)
            return -EBUSY;
        VS_ASSERT(l->mount != wanted->mount);
        l->is_lost = true;
        if (l->type == FILE_LOCK_EXCLUSIVE)
            ns_tx_put(tx, &mark, NULL, 0);
    }
    return 0;
}

/* Check that a lock can be granted, and clear the way for it. */
static int admit_lock(struct ns_tx *tx, uint64_t ino, struct file_locks *locks,
                      const struct file_lock *wanted)
{
    const int is_live = mount_is_live(tx, wanted->mount);

    if (is_live < 0)
        return is_live;
    for (const struct file_lock *l = locks->at; l < locks->at + locks->count; l++)
        if (l->is_lost && file_lock_same_holder(l, wanted))
            return -ENOLCK;
    if (!is_live)
        return -ESTALE;
    return break_conflicts(tx, ino, locks, wanted);
}

struct mount_release {
    struct ns_tx *tx;
    uint64_t mount;
    struct file_locks *locks; /* scratch memory */
};

static int release_in_file(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                           size_t value_len)
{
    const struct mount_release *m = arg;
    struct file_locks *locks = m->locks;
    const int r = locks_decode(value, value_len, locks);
    size_t kept = 0;

    if (r < 0)
        return r;
    if (key_len != INODE_KEY_BYTES)
        return -VS_ECORRUPT;
    for (size_t n = 0; n < locks->count; n++)
        if (locks->at[n].mount != m->mount)
            locks->at[kept++] = locks->at[n];
    if (kept == locks->count)
        return 0;
    locks->count = kept;
    locks_store(m->tx, ns_key_get_u64(key, 0), m->mount, locks);
    return 0;
}

int ns_rule_lock(struct ns_tx *tx, const struct ns_entry *e, struct ns_answer *a)
{
    VS_AUTO_FREE struct file_locks *locks = malloc(sizeof(*locks));
    struct file_lock wanted;
    int r;

    if (locks == NULL)
        return ns_tx_keep_error(tx, -ENOMEM);
    if (file_locks_decode(e->value, e->value_len, &wanted, 1) != 1 || wanted.is_lost)
        return -EINVAL;
    if (e->ino == 0) {
        struct mount_release m = { .tx = tx, .mount = wanted.mount, .locks = locks };
        const struct ns_key all = ns_key(NS_T_LOCKS);

        return ns_tx_keep_error(tx, ns_tx_scan(tx, &all, release_in_file, &m));
    }
    r = locks_load(tx, e->ino, locks);
    if (r == 0 && wanted.type != FILE_LOCK_NONE)
        r = admit_lock(tx, e->ino, locks, &wanted);
    if (r == 0)
        r = file_locks_set(locks, &wanted);
    if (r < 0)
        return r;
    locks_store(tx, e->ino, wanted.mount, locks);
    a->first = tx->state.slot + 1;
    for (size_t n = 0; n < locks->count; n++)
        a->session += file_lock_same_holder(&locks->at[n], &wanted);
    return 0;
}

static int stop_at_first(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                         size_t value_len)
{
    (void)key;
    (void)key_len;
    (void)value;
    (void)value_len;
    *(bool *)arg = true;
    return 1;
}

int ns_locks_are_lost(struct ns_tx *tx, uint64_t mount)
{
    const struct ns_key marks = ns_key_u64(NS_T_LOCK_LOST, mount);
    bool is_marked = false;
    const int r = ns_tx_keep_error(tx, ns_tx_scan(tx, &marks, stop_at_first, &is_marked));

    return r < 0 ? r : is_marked;
}

bool ns_locks_are_requested(const struct meta_req *r)
{
    return r->name_len == strlen(FILE_LOCKS_XATTR) &&
           memcmp(r->name, FILE_LOCKS_XATTR, r->name_len) == 0;
}

int ns_locks_answer(struct kv *kv, struct meta_req *r)
{
    const struct ns_key key = ns_key_u64(NS_T_LOCKS, r->ino);
    VS_AUTO_FREE struct file_locks *locks = malloc(sizeof(*locks));
    size_t kept = 0;
    int err;

    if (locks == NULL)
        return -ENOMEM;
    err = kv_get(kv, key.b, key.len, &r->bytes);
    if (err == -ENOENT)
        return -ENODATA;
    if (err == 0)
        err = locks_decode(r->bytes.data, r->bytes.len, locks);
    if (err < 0)
        return err;
    for (size_t n = 0; n < locks->count; n++) {
        const struct ns_key mount = ns_key_u64(NS_T_MOUNT, locks->at[n].mount);

        err = kv_get(kv, mount.b, mount.len, &r->bytes);
        if (err == 0)
            locks->at[kept++] = locks->at[n];
        else if (err != -ENOENT)
            return err;
    }
    r->bytes.len = 0;
    return file_locks_encode(locks->at, kept, &r->bytes);
}
