/* log_gate: reads the journal after the last slot that the nodes are known to have. */
#include "meta/gc/log_gate.h"
#include "meta/model/tail_record.h"

/* An entry can be read a moment after it was applied, and later on a replica that is behind. */
#define ENTRY_WAIT_MS 200

int log_gate_advance(struct meta_client *meta, uint64_t slot, uint64_t *logged_slot)
{
    while (*logged_slot < slot) {
        struct meta_req q = {
            .op = META_ENTRIES, .after = *logged_slot, .allow_stale = true, .wait_ms = ENTRY_WAIT_MS
        };
        const int r = meta_call(meta, &q);

        if (r == 0 && !q.reset)
            *logged_slot = tail_skip_dispensable(q.bytes.data, q.bytes.len, q.after);
        vs_buf_close(&q.bytes);
        if (r < 0 || *logged_slot == q.after || *logged_slot < q.slot)
            return r;
    }
    return 0;
}
