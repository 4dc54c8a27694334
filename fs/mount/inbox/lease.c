/* lease: each of the inbox's mutexes is one lock holder, so a holder has at most one lease. */
#include "fs/mount/inbox/lease.h"
#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "fs/mount/inbox/parts.h"
#include "meta/model/name.h"
#include "meta/names/file_lock.h"
#include <stdlib.h>
#include <time.h>

#define CARD_SLOT      INBOX_TWIN_LOCKS
#define ALL_NAMES_SLOT (CARD_SLOT + 1)
#define ALL_NAMES_NS   (250 * VS_NS_PER_MS) /* for which the lease of all names is kept */
#define KEY_BYTES_MAX  64                   /* A number may shorten a long name. */
#define POLL_FIRST_NS  (2 * VS_NS_PER_MS)
#define POLL_MAX_NS    (128 * VS_NS_PER_MS)
#define WAIT_MAX_NS    (3600 * VS_NS_PER_S)
#define SWEEP_TASK     UINT64_MAX /* in place of an inode number */
#define ALL_NAMES_TASK (SWEEP_TASK - 1)

static pthread_mutex_t *slot_mutex(struct inbox *b, unsigned slot)
{
    VS_ASSERT(slot <= ALL_NAMES_SLOT);
    if (slot == ALL_NAMES_SLOT)
        return &b->all_names.lock;
    return slot == CARD_SLOT ? &b->card_lock : &b->twin_locks[slot];
}

/* "a.mp4" may become "a (2).mp4", so only the stem before any parenthesis counts. */
static uint32_t name_hash(struct inbox_name at)
{
    const struct inbox_key key = inbox_key(0, at.text, file_stem_bytes(at.text, at.len));
    size_t len = 0;
    unsigned hash;

    while (len < key.len && len < KEY_BYTES_MAX && key.text[len] != '(')
        len++;
    while (len > 0 && key.text[len - 1] == ' ')
        len--;
    HASH_VALUE(key.text, len, hash);
    return hash;
}

static int lock_send(struct vsfs *fs, unsigned slot, struct file_lock lock)
{
    __attribute__((cleanup(vs_buf_close))) struct vs_buf value = { 0 };
    struct ns_entry e = { .kind = NS_E_LOCK, .ino = NS_INO_INBOX };
    int r;

    lock.mount = fs->mount;
    lock.holder = slot + 1;
    r = file_locks_encode(&lock, 1, &value);
    e.value = value.data;
    e.value_len = value.len;
    return r < 0 ? r : vsfs_change(fs, &e, NULL);
}

/* ---- releasing ---- */

/* The caller holds the mutex of the slot. */
static int slot_release(struct vsfs *fs, unsigned slot)
{
    return lock_send(fs, slot, (struct file_lock){ .last = FILE_LOCK_END });
}

/* Returns the number of leases. -EAGAIN: those of this mount are not listed, because its own lease
 * has expired. */
static int leases_read(struct vsfs *fs, struct file_lock ret[FILE_LOCKS_MAX])
{
    struct meta_req q = { .op = META_GETXATTR,
                          .ino = NS_INO_INBOX,
                          .name = FILE_LOCKS_XATTR,
                          .name_len = strlen(FILE_LOCKS_XATTR) };
    uint64_t keepalives;
    int r = vsfs_find_pair(fs, META_SCAN_MOUNTS, fs->mount, &keepalives);

    if (r <= 0)
        return r < 0 ? r : -EAGAIN;
    r = meta_call(fs->meta, &q);
    if (r == 0)
        r = file_locks_decode(q.bytes.data, q.bytes.len, ret, FILE_LOCKS_MAX);
    vs_buf_close(&q.bytes);
    return r == -ENODATA ? 0 : r;
}

static int sweep_run(struct vsfs *fs, const struct inbox_settle *unused)
{
    (void)unused;
    inbox_leases_release_stale(fs);
    return 0;
}

/* By then no request that has got no response can be applied any more. */
static void sweep_later(struct vsfs *fs)
{
    const struct inbox_task t = { .fn = sweep_run,
                                  .s = { .ino = SWEEP_TASK, .at = { .dir = SWEEP_TASK } } };

    (void)inbox_task_start(fs->inbox, &t, VSFS_LOST_ANSWER_NS);
}

void inbox_leases_release_stale(struct vsfs *fs)
{
    VS_AUTO_FREE struct file_lock *leases = NULL;
    int count, r = 0;

    if (fs->mount == 0)
        return;
    leases = malloc(FILE_LOCKS_MAX * sizeof(*leases));
    count = leases != NULL ? leases_read(fs, leases) : -ENOMEM;
    for (int n = 0; r == 0 && n < count; n++) {
        const uint64_t slot = leases[n].holder - 1;

        if (leases[n].mount != fs->mount || slot > ALL_NAMES_SLOT)
            continue;
        VS_LOCK_SCOPE(slot_mutex(fs->inbox, (unsigned)slot)); /* so that it is not in use */
        if (slot != ALL_NAMES_SLOT || !fs->inbox->all_names.is_held)
            r = slot_release(fs, (unsigned)slot);
    }
    if (count < 0 || r < 0)
        sweep_later(fs);
}

/* The caller holds b->all_names.lock. */
static void all_names_release_if_due(struct inbox *b)
{
    if (!b->all_names.is_ending || b->all_names.users > 0)
        return;
    VS_ASSERT(b->all_names.is_held);
    b->all_names.is_held = b->all_names.is_ending = false;
    if (slot_release(b->fs, ALL_NAMES_SLOT) < 0)
        sweep_later(b->fs);
}

void inbox_lease_all_names_end(struct inbox *b)
{
    VS_LOCK_SCOPE(&b->all_names.lock);
    b->all_names.is_ending = b->all_names.is_held;
    all_names_release_if_due(b);
}

static int all_names_end_run(struct vsfs *fs, const struct inbox_settle *unused)
{
    (void)unused;
    inbox_lease_all_names_end(fs->inbox);
    return 0;
}

static void all_names_put(struct inbox *b)
{
    VS_LOCK_SCOPE(&b->all_names.lock);
    VS_ASSERT(b->all_names.users > 0);
    b->all_names.users--;
    all_names_release_if_due(b);
}

void inbox_lease_close(struct inbox_lease *lease)
{
    struct vsfs *fs = lease->fs;

    if (fs == NULL)
        return;
    if (lease->shares_all_names)
        all_names_put(fs->inbox);
    else if (lease->mount != 0 && slot_release(fs, lease->slot) < 0)
        sweep_later(fs);
    pthread_mutex_unlock(slot_mutex(fs->inbox, lease->slot));
    *lease = (struct inbox_lease){ 0 };
}

/* ---- taking ---- */

static bool is_stopping(struct inbox *b)
{
    VS_LOCK_SCOPE(&b->lock);
    return b->stopping;
}

/* -EAGAIN: another mount has the lease, or this one must first renew its own. */
static int slot_take(struct vsfs *fs, unsigned slot, uint64_t first, uint64_t last)
{
    const struct file_lock lock = { .first = first, .last = last, .type = FILE_LOCK_EXCLUSIVE };
    const int r = lock_send(fs, slot, lock);

    if (r == -EBUSY || r == -ESTALE)
        return -EAGAIN;
    if (r < 0)
        sweep_later(fs);
    return r;
}

static int lease_try(struct inbox_lease *lease, uint64_t byte)
{
    const int r = slot_take(lease->fs, lease->slot, byte, byte);

    if (r == 0)
        lease->mount = lease->fs->mount;
    return r;
}

static int all_names_get(struct inbox_lease *lease)
{
    const struct inbox_task end = {
        .fn = all_names_end_run, .s = { .ino = ALL_NAMES_TASK, .at = { .dir = ALL_NAMES_TASK } }
    };
    struct inbox *b = lease->fs->inbox;

    VS_LOCK_SCOPE(&b->all_names.lock);
    if (!b->all_names.is_held) {
        const int r = slot_take(b->fs, ALL_NAMES_SLOT, 0, UINT32_MAX);

        if (r < 0)
            return r;
        b->all_names.is_held = true;
        /* An inbox that stops runs no further task. */
        b->all_names.is_ending = inbox_task_start(b, &end, ALL_NAMES_NS) < 0 || is_stopping(b);
    }
    b->all_names.users++;
    lease->shares_all_names = true;
    lease->mount = b->fs->mount;
    return 0;
}

static int lease_wait(struct inbox_lease *lease, uint64_t byte)
{
    const int64_t until_ns = vs_now_ns(&vs_clock_system) + WAIT_MAX_NS;
    struct timespec pause = { .tv_nsec = POLL_FIRST_NS };
    int r;

    while ((r = lease_try(lease, byte)) == -EAGAIN) {
        if (is_stopping(lease->fs->inbox))
            return -ECANCELED;
        if (vs_now_ns(&vs_clock_system) > until_ns)
            return -EBUSY;
        nanosleep(&pause, NULL);
        if (pause.tv_nsec < POLL_MAX_NS)
            pause.tv_nsec *= 2;
    }
    return r;
}

static void lease_begin(struct vsfs *fs, unsigned slot, struct inbox_lease *lease)
{
    VS_ASSERT(lease->fs == NULL);
    pthread_mutex_lock(slot_mutex(fs->inbox, slot));
    *lease = (struct inbox_lease){ .fs = fs, .slot = slot };
}

static int has_other_mounts(struct vsfs *fs)
{
    struct vsfs_pairs mounts = { .fs = fs, .scan = META_SCAN_MOUNTS };
    const int r = vsfs_next_pair(&mounts);

    return r == 1 && mounts.first == fs->mount ? vsfs_next_pair(&mounts) : r;
}

int inbox_lease_name(struct vsfs *fs, struct inbox_name at, struct inbox_lease *lease)
{
    const uint32_t hash = name_hash(at);
    int r;

    lease_begin(fs, hash % INBOX_TWIN_LOCKS, lease);
    if (fs->mount == 0)
        return 0;
    r = has_other_mounts(fs);
    if (r == 0)
        r = all_names_get(lease);
    if (r != 1 && r != -EAGAIN)
        return r;
    inbox_lease_all_names_end(fs->inbox); /* It would keep this thread out, too. */
    r = lease_wait(lease, hash);
    if (r == 0)
        inbox_indexes_catch_up(fs);
    return r;
}

int inbox_lease_card(struct vsfs *fs, struct inbox_name at, bool waits, struct inbox_lease *lease)
{
    const uint64_t byte = (uint64_t)UINT32_MAX + 1 + (uint32_t)(name_hash(at) ^ at.dir);

    lease_begin(fs, CARD_SLOT, lease);
    if (fs->mount == 0)
        return 0;
    return waits ? lease_wait(lease, byte) : lease_try(lease, byte);
}
