/* mount_lease: sends keep-alives, and ends silent mounts. */
#include "fs/mount/peers/mount_lease.h"

#include "common/base/cleanup.h"
#include "common/base/codec.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "common/os/worker.h"
#include "fs/mount/inbox/inbox.h"
#include "fs/mount/inode/inode_table.h"
#include "fs/mount/read/held.h"
#include "fs/mount/write/orphan.h"
#include "fs/mount/write/wfile.h"

#include <stdatomic.h>
#include <stdlib.h>

/* The last known state of another mount. */
struct lease_seen {
    uint64_t mount, keepalives;
    int64_t read_ns;   /* time at which this number of keep-alives was last read */
    int64_t silent_ns; /* for how long it was seen not to change */
};

struct mount_lease {
    struct vsfs *fs;
    struct vs_worker turn, uploads;
    /* These fields need no lock: the start uses them, and then one job at a time. */
    struct lease_seen seen[NS_MOUNTS_MAX];
    unsigned seen_count;
    uint64_t resets; /* value of fs->feed_resets at the last orphan_forget_unopened() */
    /* slot of the change feed in the last keep-alive, and the inodes in it */
    uint64_t caught_up_slot;
    struct vs_buf pins;
};

static int64_t lease_ns(const struct vsfs *fs)
{
    return (fs->opt.lease_s > 0 ? fs->opt.lease_s : LEASE_LAPSE_S) * VS_NS_PER_S;
}

/* ---- other mounts ---- */

/* Return for how long another mount has sent no new keep-alive. At most two renewal intervals count
 * between two reads: a longer gap is an outage of the metadata or a pause of the machine, during
 * which the other mount could not renew either. */
static int64_t lease_silent_ns(struct mount_lease *l, uint64_t mount, uint64_t keepalives,
                               int64_t now_ns)
{
    int64_t gap_max_ns = 2 * lease_ns(l->fs) / LEASE_RENEWALS;
    struct lease_seen *s = NULL;

    for (unsigned n = 0; n < l->seen_count && s == NULL; n++)
        if (l->seen[n].mount == mount)
            s = &l->seen[n];
    if (s == NULL && l->seen_count == NS_MOUNTS_MAX)
        l->seen_count = 0; /* The list is full of mounts that have ended, so it begins again. */
    if (s == NULL) {
        s = &l->seen[l->seen_count++];
        *s = (struct lease_seen){ mount, keepalives, now_ns, 0 };
    }
    if (s->keepalives != keepalives)
        *s = (struct lease_seen){ mount, keepalives, now_ns, 0 };
    s->silent_ns += now_ns - s->read_ns < gap_max_ns ? now_ns - s->read_ns : gap_max_ns;
    s->read_ns = now_ns;
    return s->silent_ns;
}

/* End the other mounts whose lease has expired. True: there was one. */
static bool lease_end_expired(struct mount_lease *l)
{
    struct vsfs_pairs p = { .fs = l->fs, .scan = META_SCAN_MOUNTS };
    int64_t now_ns = vs_now_ns(l->fs->clock);
    bool ended = false;

    while (vsfs_next_pair(&p) == 1) {
        struct ns_entry e = { .kind = NS_E_MOUNT_END, .mount = p.first, .keepalives = p.second };

        if (e.mount != l->fs->mount &&
            lease_silent_ns(l, e.mount, e.keepalives, now_ns) >= lease_ns(l->fs))
            ended = vsfs_change(l->fs, &e, NULL) == 0 || ended;
    }
    return ended;
}

/* ---- this mount ---- */

/* List the inodes of which this mount still uses a replaced version. The slot of the feed is read
 * first, so that no version is missed that was replaced up to that slot. If there are more inodes
 * than a keep-alive can name, the next one repeats the last list and its slot. */
static void lease_list_pins(struct mount_lease *l)
{
    uint64_t caught_up_slot = atomic_load(&l->fs->feed_slot), inos[NS_MOUNT_PINS_MAX];
    unsigned count = content_held(l->fs->meta, inos, NS_MOUNT_PINS_MAX);
    struct vs_buf pins = { 0 };
    struct vs_wr w = vs_wr_init(&pins, sizeof(inos));

    for (unsigned n = 0; n < count && n < NS_MOUNT_PINS_MAX; n++)
        vs_wr_u64(&w, inos[n]);
    if (count > NS_MOUNT_PINS_MAX || w.err < 0) {
        vs_buf_close(&pins);
        return;
    }
    vs_buf_close(&l->pins);
    l->pins = pins;
    l->caught_up_slot = caught_up_slot;
}

/* Make idle writers drop replaced versions, so that the next keep-alive need not name them. */
static void lease_drop_pins(struct mount_lease *l)
{
    struct vs_rd r = vs_rd_init(l->pins.data, l->pins.len);

    while (vs_rd_left(&r) > 0) {
        struct inode *i = inode_find(l->fs->inodes, vs_rd_u64(&r));

        if (i != NULL)
            wfile_drop_outdated_base(l->fs, i);
        inode_put(l->fs->inodes, i);
    }
}

static int lease_renew(struct mount_lease *l, uint64_t *ret_signs)
{
    struct ns_entry e = { .kind = NS_E_MOUNT, .mount = l->fs->mount };
    struct ns_answer a;
    int r;

    lease_list_pins(l);
    e.caught_up_slot = l->caught_up_slot;
    e.value = l->pins.data;
    e.value_len = l->pins.len;
    r = vsfs_change(l->fs, &e, &a);
    if (r == 0)
        *ret_signs = a.first;
    return r;
}

/* Wake the garbage collector, because released chunks may have waited for this keep-alive. */
static void lease_collect(struct mount_lease *l)
{
    struct meta_req r = { .op = META_STATS };

    if (l->fs->collect != NULL && meta_call(l->fs->meta, &r) == 0 && r.stats.released_waiting > 0)
        collect_wake(l->fs->collect);
}

/* Say whether a keep-alive has any use: there is another mount, or released ids wait until no mount
 * uses them. This only reads, so that a cluster without users writes nothing. It runs several times
 * per lease, so a new mount is noticed long before it would declare this one silent. */
static bool lease_is_needed(struct mount_lease *l)
{
    struct vsfs_pairs p = { .fs = l->fs, .scan = META_SCAN_MOUNTS };
    struct meta_req stats = { .op = META_STATS };

    return atomic_load(&l->fs->feed_resets) != l->resets || vsfs_next_pair(&p) != 1 ||
           p.first != l->fs->mount || vsfs_next_pair(&p) != 0 ||
           meta_call(l->fs->meta, &stats) < 0 || stats.stats.released_waiting > 0;
}

void mount_lease_turn(struct mount_lease *l)
{
    uint64_t keepalives, resets;
    bool due;

    if (lease_is_needed(l) && lease_renew(l, &keepalives) == 0) {
        if (keepalives == 1)
            vs_warn("mount: its lease could not be renewed for %d s -> files that were open here "
                    "may be "
                    "lost if others removed them meanwhile",
                    (int)(lease_ns(l->fs) / VS_NS_PER_S));
        if (keepalives == 1)
            l->fs->may_have_lost_locks = true;
        due = lease_end_expired(l);
        if (due)
            inbox_recover_soon(l->fs);
        due = due || keepalives == 1;
        resets = atomic_load(&l->fs->feed_resets);
        if (due || resets != l->resets)
            orphan_forget_unopened(l->fs);
        l->resets = resets;
        lease_drop_pins(l);
        lease_collect(l);
    }
}

static void lease_turn(struct vs_worker *p)
{
    struct mount_lease *l = vs_container_of(p, struct mount_lease, turn);

    mount_lease_turn(l);
}

/* Keep the uploads of this mount alive, and wake the garbage collector for ids that other mounts
 * have released. */
static void lease_uploads(struct vs_worker *p)
{
    struct vsfs *fs = vs_container_of(p, struct mount_lease, uploads)->fs;
    struct ns_entry e = { .kind = NS_E_SESSION_TOUCH, .mount = fs->mount };
    int r;

    collect_wake(fs->collect);
    r = upload_env_sessions(fs->uploads) > 0 ? vsfs_change(fs, &e, NULL) : 0;
    if (r < 0)
        vs_warn("uploads: their keep-alive failed (%s) -> sent again in %d s", vs_err_text(r),
                LEASE_UPLOADS_S);
}

int mount_lease_start(struct mount_lease **ret, struct vsfs *fs)
{
    struct mount_lease *l = calloc(1, sizeof(*l));
    uint64_t keepalives;
    int r;

    if (l == NULL)
        return -ENOMEM;
    l->fs = fs;
    r = lease_renew(l, &keepalives);
    if (r < 0) {
        vs_buf_close(&l->pins);
        free(l);
        return r;
    }
    orphan_forget_unopened(fs);
    *ret = l;
    vs_worker_start_on(&l->turn, fs->ops, lease_ns(fs) / LEASE_RENEWALS,
                       lease_ns(fs) / LEASE_RENEWALS, lease_turn);
    vs_worker_start_on(&l->uploads, fs->ops, LEASE_UPLOADS_S * VS_NS_PER_S,
                       LEASE_UPLOADS_S * VS_NS_PER_S, lease_uploads);
    return 0;
}

void mount_lease_stop(struct mount_lease *l)
{
    struct ns_entry e = { .kind = NS_E_MOUNT_END };

    if (l == NULL)
        return;
    vs_worker_stop(&l->uploads);
    vs_worker_stop(&l->turn);
    e.mount = l->fs->mount;
    (void)vsfs_change(l->fs, &e, NULL); /* If this fails, another mount ends the lease. */
    vs_buf_close(&l->pins);
    free(l);
}
