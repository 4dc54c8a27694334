/* stall: nothing here can fail. */
#include "node/disk/stall.h"
#include "common/base/cleanup.h"
#include "common/os/min_timeout.h"
#include "node/disk/impl.h"

#define HUNG_NS   (5 * VS_NS_PER_S) /* without progress of the writes */
#define WAKING_NS VS_NS_PER_S       /* An awake disk answers within this time. */
/* Writes without progress for this time are a pause. A mount must learn of it, with its next health
 * check, before its uploads give the node up (UP_SILENT_MS). */
#define PAUSE_NS  SB_TICK_NS

static int64_t earlier(int64_t a_ns, int64_t b_ns)
{
    return a_ns < b_ns ? a_ns : b_ns;
}

/* Return when the writes last made progress, or `now_ns` if none waits. Needs s->lock. */
static int64_t write_progress_ns(const struct sb_store *s, int64_t now_ns)
{
    int64_t sync_ns = vs_list_empty(&s->outstanding) ? now_ns : s->round_ns;
    int64_t put_ns = s->puts_waiting > 0 ? s->put_progress_ns : now_ns;

    return earlier(sync_ns, put_ns > s->standby.woke_ns ? put_ns : s->standby.woke_ns);
}

void sb_stall_note_check(struct sb_store *s, bool is_start)
{
    VS_LOCK_SCOPE(&s->lock);

    s->stall.is_checking = is_start;
    s->stall.changed_ns = vs_now_ns(&vs_clock_system);
}

void sb_stall_note_ident_io(struct sb_store *s, bool is_start)
{
    VS_LOCK_SCOPE(&s->lock);

    s->stall.ident_users += is_start ? 1 : -1;
    s->stall.changed_ns = vs_now_ns(&vs_clock_system);
}

void sb_stall_health(const struct sb_store *s, struct store_health *ret)
{
    int64_t now_ns = vs_now_ns(&vs_clock_system), written_ns = write_progress_ns(s, now_ns);
    int64_t busy_ns = s->standby.busy_ns != 0 ? s->standby.busy_ns : now_ns;
    int64_t waiting_ns = s->standby.is_idle ? busy_ns : written_ns;
    int64_t alive_ns = earlier(s->round_ns, s->probe.began_ns != 0 ? s->probe.began_ns : now_ns);
    int64_t patience_ns = vs_timeout_ms(STORE_SPIN_UP_MS) * VS_NS_PER_MS;
    bool is_frozen = s->stall.is_checking && s->stall.ident_users == 0 &&
                     now_ns - s->stall.changed_ns > vs_timeout_ns(WAKING_NS);

    ret->disk_type = s->space.disk_type;
    if (s->round_ns == 0 || s->state == STORE_DOWN)
        return;
    if (s->space.disk_type != DISK_HDD || is_frozen) {
        /* A probe waits behind all other I/O of a busy device. */
        ret->is_hung = now_ns - earlier(s->round_ns, written_ns) > vs_timeout_ns(HUNG_NS) ||
                       now_ns - alive_ns > patience_ns;
        return;
    }
    /* A drive-managed SMR disk stops for many seconds while it empties its write cache. Its clients
     * must wait for that as they do for a spin-up. */
    ret->is_hung = now_ns - earlier(alive_ns, waiting_ns) > patience_ns;
    ret->is_idle = !ret->is_hung && (s->standby.is_idle || now_ns - written_ns > PAUSE_NS);
    ret->is_waking = ret->is_idle && now_ns - waiting_ns > WAKING_NS;
}
