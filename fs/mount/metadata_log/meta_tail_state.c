/* meta_tail_state: says how far the metadata log on the nodes has got. Failure: if the metadata
 * does not respond, the log counts as lagging. */
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/os/memory_size.h"
#include "common/os/thread.h"
#include "fs/mount/metadata_log/meta_tail_impl.h"
#include "fs/mount/metadata_log/tail_owner.h"
#include "meta/gc/log_gate.h"
#include "meta/model/fence_state.h"
#include "meta/model/tail_record.h"

struct meta_tail_state meta_tail_state(struct meta_tail *t)
{
    struct meta_tail_state s;

    VS_LOCK_SCOPE(&t->lock);
    s = t->state;
    s.has_failed = t->failures > 0;
    s.is_full = t->pending.len > memory_scale(META_TAIL_PENDING_BYTES, TAIL_RECORD_BYTES_MAX / 2);
    return s;
}

int meta_tail_check_block(struct meta_tail *t, uint64_t snapshot_session)
{
    VS_LOCK_SCOPE(&t->writing);
    const bool has_ended = t->copy_session == 0;

    if (has_ended || t->copy_session / FENCE_BLOCK == snapshot_session / FENCE_BLOCK)
        return 0;
    t->copy_session = 0; /* The next attempt must not reuse it. */
    return -EAGAIN;
}

void meta_tail_notify_collector(struct meta_tail *t)
{
    struct meta_tail_state s;
    uint64_t slot;

    if (t->fs->collect == NULL)
        return;
    pthread_mutex_lock(&t->lock);
    s = t->state;
    slot = s.needed_ns == 0 ? t->seen : s.durable;
    pthread_mutex_unlock(&t->lock);
    if (!s.is_ours) {
        collect_set_need(t->fs->collect, COLLECT_FOR_LOG, false);
        s.is_complete = tail_owner_load_progress(t->fs, &slot) == 0;
    }
    if (s.is_complete)
        collect_set_logged(t->fs->collect, slot);
}

typedef bool entry_test_fn(const struct tail_entry *t);

static bool is_needed(const struct tail_entry *t)
{
    return !tail_is_dispensable(t);
}

/* Return the time of the first entry after `slot` that passes the test, in ns since 1970. 0: there
 * is none; -ESTALE: the journal does not have these entries any more. */
static int64_t first_entry_ns(struct vsfs *fs, uint64_t slot, entry_test_fn *test)
{
    struct meta_req r = { .op = META_ENTRIES, .after = slot };
    int64_t found_ns = 0;
    int err;

    do {
        struct tail_entry t;
        struct vs_rd rd;

        r.after = slot;
        err = meta_call(fs->meta, &r);
        if (err == 0 && r.reset)
            err = -ESTALE;
        rd = vs_rd_init(r.bytes.data, err == 0 ? r.bytes.len : 0);
        while (found_ns == 0 && tail_entry_next(&rd, &t) > 0)
            if (test(&t)) {
                found_ns = tail_entry_ns(&t);
                found_ns = found_ns > 0 ? found_ns : 1;
            }
        slot = r.slot;
    } while (err == 0 && found_ns == 0 && slot > r.after);
    vs_buf_close(&r.bytes);
    return err < 0 ? err : found_ns;
}

int64_t meta_tail_lag_ms(struct meta_tail *t)
{
    int64_t now_ns = vs_now_ns(&vs_clock_system), needed_ns = -ESTALE;
    struct meta_tail_state s = meta_tail_state(t);

    if (!s.is_ours)
        s.is_complete = tail_owner_load_progress(t->fs, &s.durable) == 0;
    if (s.is_complete)
        needed_ns = first_entry_ns(t->fs, s.durable, is_needed);
    if (needed_ns == 0)
        return 0;
    if (needed_ns > 0) {
        now_ns = vs_real_ns(t->fs->clock);
        s.since_ns = needed_ns;
    }
    return now_ns - s.since_ns > VS_NS_PER_MS ? (now_ns - s.since_ns) / VS_NS_PER_MS : 1;
}

bool meta_tail_has_slot(struct meta_tail *t, uint64_t slot)
{
    struct meta_tail_state s = meta_tail_state(t);

    if (!s.is_ours)
        s.is_complete = tail_owner_load_progress(t->fs, &s.durable) == 0;
    if (s.is_complete && log_gate_advance(t->fs->meta, slot, &s.durable) == 0 && s.durable >= slot)
        return true;
    VS_LOCK_SCOPE(&t->lock);
    t->is_awaited = true;
    pthread_cond_broadcast(&t->woken);
    return false;
}

void meta_tail_gather_until(struct meta_tail *t, int64_t until_ns)
{
    VS_LOCK_SCOPE(&t->lock);

    while (!t->stop && !t->is_awaited && vs_cond_wait_until(&t->woken, &t->lock, until_ns))
        ;
    t->is_awaited = false;
}

/* The owner of the log stores no resume point beyond a change of the keys before a snapshot has
 * them. So the point answers this for every mount. */
bool meta_tail_has_keys(struct meta_tail *t)
{
    struct meta_tail_state s;
    struct tail_resume point;
    uint64_t seen;

    pthread_mutex_lock(&t->lock);
    s = t->state;
    seen = t->seen;
    pthread_mutex_unlock(&t->lock);
    if (first_entry_ns(t->fs, seen, tail_changes_keys) != 0)
        return false;
    if (s.keys_slot != 0)
        return tail_resume_read(t->fs, &point) == 0 && point.slot >= s.keys_slot;
    /* The keys may have changed before this mount started. */
    return s.is_ours ? s.is_complete : tail_owner_load_progress(t->fs, &s.durable) == 0;
}
