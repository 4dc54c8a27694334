/* meta_tail_state: says how far the metadata log on the nodes has got. Failure: if the metadata
 * does not respond, the log counts as lagging. */
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/os/memory_size.h"
#include "fs/mount/jobs/meta_tail_impl.h"
#include "fs/mount/jobs/tail_owner.h"
#include "meta/model/tail_record.h"

struct meta_tail_state meta_tail_state(struct meta_tail *t)
{
    struct meta_tail_state s;

    VS_LOCK_SCOPE(&t->lock);
    s = t->state;
    s.is_full = t->pending.len > memory_scale(META_TAIL_PENDING_BYTES, TAIL_RECORD_BYTES_MAX / 2);
    return s;
}

/* Return the time of the first entry after `slot` that a user would miss, in ns since 1970. 0:
 * there is none; -ESTALE: the journal does not have these entries any more. */
static int64_t first_needed_ns(struct vsfs *fs, uint64_t slot)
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
            if (!tail_is_dispensable(&t)) {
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
        needed_ns = first_needed_ns(t->fs, s.durable);
    if (needed_ns == 0)
        return 0;
    if (needed_ns > 0) {
        now_ns = vs_real_ns(t->fs->clock);
        s.since_ns = needed_ns;
    }
    return now_ns - s.since_ns > VS_NS_PER_MS ? (now_ns - s.since_ns) / VS_NS_PER_MS : 1;
}
