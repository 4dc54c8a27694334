/* space: see the header. */
#include "common/base/cleanup.h"
#include "node/disk/impl.h"

#include <errno.h>

/* Files stay this far below a limit, which leaves space for the log and for checkpoints. */
#define LIMIT_MARGIN_BYTES (UINT64_C(2) << 20)
#define PROBE_EXTRA_BYTES  (UINT64_C(32) << 20) /* more than any refused record needs */
#define PROBE_FREE_MAX     (UINT64_C(2) << 30)  /* With more free space the limit does no harm. */
/* The pause doubles, because a probe wakes the disk. */
#define PROBE_PAUSE_MIN_NS (2 * VS_NS_PER_S)
#define PROBE_PAUSE_MAX_NS (3600 * VS_NS_PER_S)

uint64_t sb_space_reserve(const struct sb_store *s, const struct vs_io_space *space,
                          enum sb_space_use use)
{
    const uint64_t reserve = space->total_bytes / 100 * s->config.reserve_percent;

    if (use == SB_FOR_DELETES)
        return 0;
    return use == SB_FOR_METADATA ? reserve / 2 : reserve;
}

uint64_t sb_space_free_bytes(const struct sb_store *s)
{
    uint64_t kept = sb_space_reserve(s, &s->space, SB_FOR_FILES);

    if (s->limit.unusable_bytes > kept)
        kept = s->limit.unusable_bytes;
    return s->space.free_bytes > kept ? s->space.free_bytes - kept : 0;
}

void sb_space_note_refusal(struct sb_store *s, uint64_t bytes)
{
    struct vs_io_space space;

    if (vs_io_space(s->io, &space) < 0)
        return;
    if (space.free_bytes < bytes + sb_space_reserve(s, &space, SB_FOR_FILES))
        return; /* The disk is simply full. */
    VS_LOCK_SCOPE(&s->lock);
    s->space.free_bytes = space.free_bytes;
    s->limit = (struct sb_limit){ .unusable_bytes = space.free_bytes + LIMIT_MARGIN_BYTES,
                                  .probe_ns = vs_now_ns(&vs_clock_system) + PROBE_PAUSE_MIN_NS,
                                  .pause_ns = PROBE_PAUSE_MIN_NS };
}

/* Allocate a file without a name, so that a crash leaves nothing behind. */
static bool can_allocate(struct vs_io *io, uint64_t bytes)
{
    struct vs_file *f;
    int r;

    (void)vs_io_unlink(io, SB_IDENT_TMP_NAME);
    if (vs_io_open(io, SB_IDENT_TMP_NAME, VS_IO_WRITE | VS_IO_CREATE, &f) < 0)
        return false;
    r = vs_io_unlink(io, SB_IDENT_TMP_NAME);
    if (r == 0)
        r = vs_file_allocate(f, 0, bytes);
    vs_file_close(f);
    return r == 0;
}

/* Return the size of the probe that is due, or 0. */
static uint64_t probe_claim(struct sb_store *s)
{
    const int64_t now_ns = vs_now_ns(&vs_clock_system);
    VS_LOCK_SCOPE(&s->lock);
    const uint64_t free_bytes = sb_space_free_bytes(s);

    if (s->limit.unusable_bytes == 0 || now_ns < s->limit.probe_ns || free_bytes > PROBE_FREE_MAX)
        return 0;
    if (s->limit.pause_ns < PROBE_PAUSE_MAX_NS / 2)
        s->limit.pause_ns *= 2;
    s->limit.probe_ns = now_ns + s->limit.pause_ns;
    return free_bytes + PROBE_EXTRA_BYTES;
}

void sb_space_check_limit(struct sb_store *s)
{
    const uint64_t bytes = probe_claim(s);

    if (bytes == 0 || !can_allocate(s->io, bytes))
        return;
    VS_LOCK_SCOPE(&s->lock);
    s->limit.unusable_bytes = 0;
}
