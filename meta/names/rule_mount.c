/* Entries of live mounts, which protect the files that these still use. An unlinked file keeps its
 * content until each live mount has reported that it does not have the file open (FORGET), or has
 * ended (MOUNT_END). Content that a SWAP replaced is kept until each live mount has reported in a
 * keep-alive that it does not read that content any more (meta/names/hold.h).
 *
 * Happy path: a mount sends keep-alives (MOUNT). An unlink notes all live mounts as holders of the
 * inode, each FORGET removes its mount from them, and the last one deletes the inode. Failure: a
 * silent mount is ended by another mount, which has watched it for long enough by its own clock;
 * the entry applies only if no keep-alive came meanwhile (`keepalives`). Files that only the ended
 * mount had open are deleted by the next FORGET of any mount. Clocks of different machines are
 * never compared. */
#include "meta/names/rules.h"

#include "common/base/err.h"

struct mount_scan {
    struct ns_tx *tx;
    uint64_t ino, mount;
    uint64_t count;
    bool left;
};

static int mount_count(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                       size_t value_len)
{
    struct mount_scan *s = arg;

    (void)key;
    (void)key_len;
    (void)value;
    (void)value_len;
    s->count++;
    return 0;
}

/* Take a keep-alive. A mount that is new, or returns after it was ended, reads nothing that was
 * replaced before this entry. The slot that it reports never decreases. A slot that is not applied
 * yet is ignored: the mount got it before the metadata was restored, and it meant another entry. */
int ns_rule_mount(struct ns_tx *tx, const struct ns_entry *e, struct ns_answer *a)
{
    struct ns_key key = ns_key_u64(NS_T_MOUNT, e->mount), all = ns_key(NS_T_MOUNT);
    struct mount_scan s = { .tx = tx };
    struct ns_mount m = { .caught_up_slot = tx->state.slot + 1 };
    int r;

    if (e->mount == 0 || e->value_len % sizeof(uint64_t) != 0)
        return -EINVAL;
    r = ns_tx_load(tx, &key, &m);
    if (r == -ENOENT)
        r = ns_tx_keep_error(tx, ns_tx_scan(tx, &all, mount_count, &s));
    if (r < 0)
        return r;
    if (s.count >= NS_MOUNTS_MAX)
        return -ENFILE;
    m.keepalives++;
    if (m.caught_up_slot < e->caught_up_slot && e->caught_up_slot <= tx->state.slot)
        m.caught_up_slot = e->caught_up_slot;
    m.pins = e->value;
    m.pins_len = e->value_len;
    ns_tx_store(tx, &key, &m);
    a->first = m.keepalives;
    return 0;
}

void ns_writer_put(struct ns_tx *tx, uint64_t ino, uint64_t mount)
{
    struct ns_key key = ns_key_u64(NS_T_WRITER, ino);

    if (mount != 0)
        ns_tx_store(tx, &key, &mount);
    else
        ns_tx_del(tx, &key);
}

int ns_mounts_live(struct ns_tx *tx)
{
    struct mount_scan s = { .tx = tx };
    struct ns_key all = ns_key(NS_T_MOUNT);
    int r = ns_tx_keep_error(tx, ns_tx_scan(tx, &all, mount_count, &s));

    return r < 0 ? r : s.count > 0;
}

int ns_rule_mount_end(struct ns_tx *tx, const struct ns_entry *e, struct ns_answer *a)
{
    struct ns_key key = ns_key_u64(NS_T_MOUNT, e->mount);
    struct ns_mount m;
    int r;

    (void)a;
    r = ns_tx_load(tx, &key, &m);
    if (r < 0)
        return r;
    /* A keep-alive came after the mount was declared silent. */
    if (e->keepalives != 0 && e->keepalives != m.keepalives)
        return -EBUSY;
    ns_tx_del(tx, &key);
    return 0;
}

static int holder_put(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                      size_t value_len)
{
    struct mount_scan *s = arg;
    struct ns_key to;

    (void)value;
    (void)value_len;
    if (key_len != 1 + 8)
        return -VS_ECORRUPT;
    to = ns_key_u64x2(NS_T_HOLDER, s->ino, ns_key_get_u64(key, 0));
    ns_tx_put(s->tx, &to, NULL, 0);
    return 0;
}

void ns_holders_put(struct ns_tx *tx, uint64_t ino)
{
    struct mount_scan s = { .tx = tx, .ino = ino };
    struct ns_key all = ns_key(NS_T_MOUNT);

    ns_tx_keep_error(tx, ns_tx_scan(tx, &all, holder_put, &s));
}

static int holder_drop(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                       size_t value_len)
{
    (void)value;
    (void)value_len;
    kv_batch_del(arg, key, key_len);
    return 0;
}

void ns_holders_drop(struct ns_tx *tx, uint64_t ino)
{
    struct ns_key all = ns_key_u64(NS_T_HOLDER, ino);

    ns_tx_keep_error(tx, ns_tx_scan(tx, &all, holder_drop, tx->batch));
}

/* Remove a holder of the inode that is `mount` itself or not a live mount any more. */
static int holder_look(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                       size_t value_len)
{
    struct mount_scan *s = arg;
    struct ns_key at, mount;
    const uint8_t *record;
    uint64_t holder;
    size_t len;
    int r;

    (void)value;
    (void)value_len;
    if (key_len != 1 + 16)
        return -VS_ECORRUPT;
    holder = ns_key_get_u64(key, 8);
    at = ns_key_u64x2(NS_T_HOLDER, s->ino, holder);
    mount = ns_key_u64(NS_T_MOUNT, holder);
    r = ns_tx_get(s->tx, &mount, &record, &len);
    if (r < 0 && r != -ENOENT)
        return r;
    if (r == 0 && holder != s->mount)
        s->left = true;
    else
        ns_tx_del(s->tx, &at);
    return 0;
}

int ns_holders_left(struct ns_tx *tx, uint64_t ino, uint64_t mount)
{
    struct mount_scan s = { .tx = tx, .ino = ino, .mount = mount };
    struct ns_key all = ns_key_u64(NS_T_HOLDER, ino);
    int r = ns_tx_keep_error(tx, ns_tx_scan(tx, &all, holder_look, &s));

    return r < 0 ? r : s.left;
}
