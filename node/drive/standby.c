/* standby: follows the activity of a disk. Nothing here can fail. */
#include "node/drive/standby.h"

#include "common/base/clock.h"

void sb_standby_note(struct sb_standby *s, unsigned standby_s, uint64_t io_count, int64_t now_ns)
{
    bool has_answered = s->answered != s->noted_answered, is_busy = s->busy_ns != 0;

    s->noted_answered = s->answered;
    /* A drive may take writes into its cache while it spins up, so I/O alone proves nothing. */
    if (s->is_idle && is_busy && !has_answered)
        return;
    if (io_count == 0)
        io_count = s->synced;
    if (io_count != s->noted_io_count || s->active_ns == 0) {
        if (s->is_idle)
            s->woke_ns = now_ns;
        s->is_idle = false;
        s->noted_io_count = io_count;
        s->active_ns = now_ns;
    } else if (standby_s > 0 && !is_busy && now_ns - s->active_ns >= standby_s * VS_NS_PER_S) {
        s->is_idle = true;
    }
}
