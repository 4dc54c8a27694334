/* Scrubs all files in the background, pass after pass.
 *
 * Happy path: while the window is open, the worker reads one file after the other, beginning with
 * the newest, notes its position in the file `scrub`, and sleeps from the end of a pass until the
 * next one is due. When the window closes, it finishes its file and leaves the disk alone. Requests
 * to the store come first. A requested pass, an overdue one, the check after a crash and the
 * beginning of the first pass do not wait for the window.
 * Failure modes: the position is written without a sync; if it is lost or damaged, the pass begins
 * again. A file that cannot be read is damage, reported by sb_scrub_file(); without memory the file
 * is tried again later. */
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/os/thread.h"
#include "node/disk/impl.h"

#include <sched.h>

/* longest time between two checks whether a pass is due */
#define SCRUB_IDLE_NS         (10 * VS_NS_PER_S)
#define SCRUB_DAY_S           86400
#define SCRUB_NAP_NS          (50 * VS_NS_PER_MS)
#define SCRUB_LATER_NS        VS_NS_PER_S /* pause after a lack of memory */
/* A store that is always busy is scrubbed in turns, which take about 5 % of a hard disk's time. */
#define SCRUB_YIELD_NS        VS_NS_PER_S
#define SCRUB_TURN_BYTES      (8u << 20)
/* The first pass reads so much at once, but slowly, because the new node is being filled. */
#define SCRUB_EARLY_BYTES     (UINT64_C(4) << 30)
#define SCRUB_SLOW_BYTES_S    (UINT64_C(4) << 20)
/* The speed of the disk is a guess until SCRUB_TIMED_BYTES_MIN were read. */
#define SCRUB_GUESS_BYTES_S   UINT64_C(150000000)
#define SCRUB_TIMED_BYTES_MIN (UINT64_C(16) << 30)
#define SCRUB_TIMED_BYTES_MAX (UINT64_C(4) << 40) /* then older reads lose half their weight */

/* ---- the position on the disk ---- */

static void pos_read(struct sb_store *s, struct sb_scrub_pos *ret)
{
    uint8_t block[SB_BLOCK_BYTES];
    struct vs_file *f;

    *ret = (struct sb_scrub_pos){ 0 };
    if (vs_io_open(s->io, SB_SCRUB_NAME, VS_IO_READ, &f) < 0)
        return;
    if (vs_file_pread_full(f, block, sizeof(block), 0) == 0)
        (void)sb_scrub_pos_decode(block, ret);
    vs_file_close(f);
}

static void pos_write(struct sb_store *s, const struct sb_scrub_pos *pos)
{
    uint8_t block[SB_BLOCK_BYTES];
    struct vs_file *f;
    int r;

    r = vs_io_open(s->io, SB_SCRUB_NAME, VS_IO_WRITE, &f);
    if (r == -ENOENT)
        r = vs_io_open(s->io, SB_SCRUB_NAME, VS_IO_WRITE | VS_IO_CREATE, &f);
    if (r < 0)
        return;
    sb_scrub_pos_encode(pos, block);
    (void)vs_file_pwrite(f, block, sizeof(block), 0);
    vs_file_close(f);
}

void sb_scrubber_open(struct sb_store *s, uint64_t walked_from)
{
    struct sb_scrub_pos *pos = &s->scrubber.pos;

    pos_read(s, pos);
    if (walked_from == 0)
        return;
    if (pos->unclean_next == 0 || pos->unclean_low > walked_from)
        pos->unclean_low = walked_from;
    pos->unclean_next = sb_files_id_below(&s->files, SB_ID_MAX);
}

/* ---- choosing the next file ---- */

static bool pass_running(const struct sb_scrub_pos *pos)
{
    return pos->ended < pos->pass;
}

static bool is_urgent(const struct sb_scrubber *sc)
{
    return sc->is_requested || sc->is_forced || sc->is_overdue;
}

/* Find out whether the scrub is overdue, and count today if it is. The next file or the end of the
 * pass stores the count. The caller holds s->lock. */
static void note_overdue(struct sb_store *s, int64_t now_s)
{
    struct sb_scrubber *sc = &s->scrubber;
    const uint64_t verified_ns = sc->pos.ended > 0 ? sc->pos.ended_ns : sc->pos.began_ns;
    const uint64_t today = (uint64_t)now_s / SCRUB_DAY_S;
    const bool has_work = sc->pos.pass > 0 && sb_files_id_below(&s->files, SB_ID_MAX) != 0;

    sc->is_overdue = has_work && scrub_is_overdue(s->config.scrub_period_s,
                                                  (int64_t)(verified_ns / VS_NS_PER_S), now_s);
    if (!sc->is_overdue || sc->pos.last_overdue_day == today)
        return;
    sc->pos.last_overdue_day = today;
    sc->pos.overdue_days++;
}

/* Say whether the first pass runs ahead of the window. The caller holds s->lock. */
static bool is_early(const struct sb_store *s)
{
    const struct sb_scrubber *sc = &s->scrubber;

    return sc->pos.ended == 0 && sc->pos.done_bytes < SCRUB_EARLY_BYTES && !is_urgent(sc);
}

/* Say whether a pass may use the disk now. The caller holds s->lock. */
static bool pass_may_read(const struct sb_store *s)
{
    const struct sb_scrubber *sc = &s->scrubber;

    return sc->is_open || is_urgent(sc) || is_early(s);
}

/* Say whether it is time for another pass. A clock that was set back does not prevent passes. The
 * caller holds s->lock. */
static bool pass_due(const struct sb_store *s, uint64_t now_ns)
{
    const struct sb_scrub_pos *pos = &s->scrubber.pos;
    uint64_t period_ns = s->config.scrub_period_s * (uint64_t)VS_NS_PER_S;

    if (s->scrubber.is_requested || s->scrubber.is_overdue)
        return true;
    return pos->pass == 0 || now_ns < pos->began_ns || now_ns - pos->began_ns >= period_ns;
}

/* Begin a pass if it is time and there is a file to read. The caller holds s->lock. */
static void pass_begin(struct sb_store *s)
{
    struct sb_scrub_pos *pos = &s->scrubber.pos;
    uint64_t now_ns = (uint64_t)vs_real_ns(s->config.clock);
    uint64_t newest = sb_files_id_below(&s->files, SB_ID_MAX);
    bool is_due = pass_due(s, now_ns);

    s->scrubber.is_forced = s->scrubber.is_requested && newest != 0;
    s->scrubber.is_requested = false;
    if (newest == 0 || !is_due)
        return;
    pos->pass++;
    pos->began_ns = now_ns;
    pos->next = newest;
    pos->previous_found = pos->found;
    pos->done_bytes = pos->found = 0;
}

/* Return the id of the next file to read, or 0. The caller holds s->lock. */
static uint64_t next_file(struct sb_store *s)
{
    struct sb_scrub_pos *pos = &s->scrubber.pos;
    uint64_t id;

    if (pos->unclean_next != 0 && pass_running(pos) && pass_may_read(s) &&
        pos->next + 1 >= pos->unclean_low) {
        /* These files are next to the rest of the pass, so they are read with it. */
        pos->next = pos->unclean_next;
        pos->unclean_next = pos->unclean_low = 0;
    }
    if (pos->unclean_next != 0) {
        id = sb_files_id_below(&s->files, pos->unclean_next);
        if (id != 0 && id >= pos->unclean_low)
            return id;
        pos->unclean_next = pos->unclean_low = 0;
    }
    if (!pass_may_read(s))
        return 0;
    if (!pass_running(pos))
        pass_begin(s);
    return pass_running(pos) ? sb_files_id_below(&s->files, pos->next) : 0;
}

/* Move the position past file `id`, in which `found` damages were found. The caller holds
 * s->lock. */
static void file_done(struct sb_store *s, uint64_t id, uint64_t bytes, int found)
{
    struct sb_scrub_pos *pos = &s->scrubber.pos;

    if (pos->unclean_next == 0)
        pos->next = id - 1;
    else if (id > pos->unclean_low)
        pos->unclean_next = id - 1;
    else
        pos->unclean_next = pos->unclean_low = 0;
    pos->done_bytes += bytes;
    if (pass_running(pos)) /* The check after a crash is no part of a completed pass. */
        pos->found += (uint64_t)found;
    s->scrubber.found += (uint64_t)found;
}

/* ---- one step: reading one file ---- */

/* False: the store stops. The caller holds s->lock. */
static bool wait_until(struct sb_store *s, int64_t due_ns)
{
    while (!s->stopping && s->state != STORE_DOWN && vs_now_ns(&vs_clock_system) < due_ns)
        vs_cond_wait_until(&s->scrubber.wake, &s->lock, due_ns);
    return !s->stopping && s->state != STORE_DOWN;
}

/* Leave the disk to the requests in flight: two readers would make a hard disk seek between them.
 * The caller holds s->lock. */
static void yield_to_requests(struct sb_store *s, uint64_t bytes)
{
    struct sb_scrubber *sc = &s->scrubber;
    int64_t until_ns = vs_now_ns(&vs_clock_system) + SCRUB_YIELD_NS;

    sc->turn_bytes -= bytes < sc->turn_bytes ? bytes : sc->turn_bytes;
    while (sc->turn_bytes == 0 && s->in_flight > 0 && !s->stopping && s->state != STORE_DOWN)
        if (!vs_cond_wait_until(&s->changed, &s->lock, until_ns))
            sc->turn_bytes = SCRUB_TURN_BYTES;
}

int sb_scrubber_pace(struct sb_store *s, uint64_t bytes)
{
    struct sb_scrubber *sc = &s->scrubber;
    uint64_t bytes_s = s->config.scrub_bytes_s;
    int64_t now_ns;

    sched_yield();
    VS_LOCK_SCOPE(&s->lock);
    if (s->state == STORE_DOWN)
        return -VS_EDOWN;
    sc->at_bytes += bytes;
    sc->read_bytes += bytes;
    if (s->config.serial != NULL || bytes_s == 0)
        return 0;
    yield_to_requests(s, bytes);
    if (is_early(s) && bytes_s == SCRUB_RATE_UNLIMITED)
        bytes_s = SCRUB_SLOW_BYTES_S;
    now_ns = vs_now_ns(&vs_clock_system);
    sc->rate_paid_until_ns = sc->rate_paid_until_ns < now_ns ? now_ns : sc->rate_paid_until_ns;
    sc->rate_paid_until_ns += (int64_t)((double)bytes * (double)VS_NS_PER_S / (double)bytes_s);
    if (sc->rate_paid_until_ns - now_ns < SCRUB_NAP_NS && !s->stopping)
        return 0; /* The wait would be short. It is postponed and joined with later ones. */
    return wait_until(s, sc->rate_paid_until_ns) ? 0 : -ECANCELED;
}

/* Finish a pass and write the position. */
static int pass_end(struct sb_store *s)
{
    struct sb_scrub_pos pos;
    int found;

    found = sb_scrub_small_files(s);
    if (found < 0)
        return found;
    pthread_mutex_lock(&s->lock);
    s->scrubber.is_forced = s->scrubber.is_overdue = false;
    s->scrubber.pos.overdue_days = s->scrubber.pos.last_overdue_day = 0;
    s->scrubber.pos.ended = s->scrubber.pos.pass;
    s->scrubber.pos.ended_ns = (uint64_t)vs_real_ns(s->config.clock);
    s->scrubber.pos.found += (uint64_t)found;
    s->scrubber.found += (uint64_t)found;
    pos = s->scrubber.pos;
    pthread_mutex_unlock(&s->lock);
    pos_write(s, &pos);
    return 0;
}

/* Note how long the current file took. The caller holds s->lock. */
static void file_timed(struct sb_store *s, int64_t took_ns)
{
    struct sb_scrubber *sc = &s->scrubber;

    if (is_early(s))
        return;
    sc->timed_bytes += sc->at_bytes;
    sc->timed_ns += took_ns;
    if (sc->timed_bytes > SCRUB_TIMED_BYTES_MAX) {
        sc->timed_bytes /= 2;
        sc->timed_ns /= 2;
    }
}

int sb_scrubber_step(struct sb_store *s)
{
    const int64_t now_s = vs_real_ns(s->config.clock) / VS_NS_PER_S;
    bool is_open = scrub_window_is_open(s->config.scrub_window, now_s);
    int64_t began_ns = vs_now_ns(s->config.clock);
    struct sb_scrub_pos pos;
    bool running;
    uint64_t id;
    int found;

    pthread_mutex_lock(&s->lock);
    s->scrubber.is_open = is_open;
    note_overdue(s, now_s);
    id = next_file(s);
    running = pass_running(&s->scrubber.pos) && pass_may_read(s);
    s->scrubber.at = id;
    s->scrubber.at_bytes = 0;
    pthread_mutex_unlock(&s->lock);
    if (id == 0)
        return running ? pass_end(s) : 0;
    found = sb_scrub_file(s, id);
    if (found == -VS_ENEWER || found == -EIO)
        /* This file cannot be read at all. It counts as one damage, and the pass continues with the
         * next file. */
        found = 1;
    pthread_mutex_lock(&s->lock);
    if (found >= 0) {
        file_timed(s, vs_now_ns(s->config.clock) - began_ns);
        file_done(s, id, s->scrubber.at_bytes, found);
    }
    s->scrubber.at = s->scrubber.at_bytes = 0;
    pos = s->scrubber.pos;
    pthread_mutex_unlock(&s->lock);
    if (found < 0)
        return found;
    pos_write(s, &pos);
    return 1;
}

/* ---- the worker ---- */

/* Return how long the worker has nothing to do. The caller holds s->lock. */
static int64_t idle_ns(const struct sb_store *s)
{
    const struct sb_scrub_pos *pos = &s->scrubber.pos;
    int64_t left_ns = (int64_t)pos->began_ns + s->config.scrub_period_s * VS_NS_PER_S -
                      vs_real_ns(s->config.clock);

    if (pos->pass == 0 || !s->scrubber.is_open || left_ns > SCRUB_IDLE_NS)
        return SCRUB_IDLE_NS;
    return left_ns > SCRUB_LATER_NS / 10 ? left_ns : SCRUB_LATER_NS / 10;
}

static void scrubber_run(struct vs_worker *w)
{
    struct sb_store *s = vs_container_of(w, struct sb_store, scrubber.worker);
    const int r = sb_scrubber_step(s);
    VS_LOCK_SCOPE(&s->lock);

    if (s->stopping || s->state == STORE_DOWN)
        w->pause_ns = VS_WORKER_NEVER;
    else if (r < 0)
        w->pause_ns = SCRUB_LATER_NS;
    else
        w->pause_ns = r > 0 || s->scrubber.is_requested || s->scrubber.is_forced ? 0 : idle_ns(s);
}

int sb_scrubber_start(struct sb_store *s)
{
    s->scrubber.runs = s->config.scrub_bytes_s != 0;
    if (s->scrubber.runs)
        vs_worker_start(&s->scrubber.worker, "sb-scrub", 0, 0, scrubber_run);
    return 0;
}

void sb_scrubber_stop(struct sb_store *s)
{
    vs_worker_stop(&s->scrubber.worker);
    s->scrubber.runs = false;
}

int sb_scrubber_request(struct chunk_store *base)
{
    struct sb_store *s = sb_store_of(base);
    VS_LOCK_SCOPE(&s->lock);

    if (s->state == STORE_DOWN)
        return -VS_EDOWN;
    if (!s->scrubber.runs)
        return -EOPNOTSUPP;
    s->scrubber.is_forced = pass_running(&s->scrubber.pos);
    s->scrubber.is_requested = !s->scrubber.is_forced;
    vs_worker_wake(&s->scrubber.worker, 0);
    return 0;
}

/* ---- progress for reports ---- */

static bool is_paused(const struct sb_store *s)
{
    return pass_running(&s->scrubber.pos) && !pass_may_read(s) && s->scrubber.at == 0;
}

/* Estimate the bytes that the scrub reads per second. */
static uint64_t read_rate(const struct sb_store *s)
{
    const struct sb_scrubber *sc = &s->scrubber;
    uint64_t bytes_s = SCRUB_GUESS_BYTES_S;

    if (sc->timed_bytes >= SCRUB_TIMED_BYTES_MIN)
        bytes_s = sc->timed_bytes / (uint64_t)(sc->timed_ns / VS_NS_PER_S + 1) + 1;
    return bytes_s < s->config.scrub_bytes_s ? bytes_s : s->config.scrub_bytes_s;
}

/* Estimate the seconds from the start of a pass to its end. */
static uint64_t pass_duration_s(const struct sb_store *s)
{
    return scrub_window_pass_s(s->config.scrub_window, s->live_bytes, read_rate(s));
}

static void progress_locked(struct sb_store *s, struct sb_scrub_progress *ret)
{
    const struct sb_scrubber *sc = &s->scrubber;

    *ret = (struct sb_scrub_progress){
        .pass = sc->pos.pass,
        .running = sc->is_requested || pass_running(&sc->pos) || sc->pos.unclean_next != 0,
        .paused = is_paused(s),
        .done_bytes = sc->pos.done_bytes + sc->at_bytes,
        .total_bytes = sc->pos.done_bytes,
        .began_ns = sc->pos.began_ns,
        .ended_ns = sc->pos.ended_ns,
        .read_bytes = sc->read_bytes,
        .found = sc->found,
    };
    if (pass_running(&sc->pos))
        ret->total_bytes += sb_files_bytes(&s->files, 1, sc->pos.next);
    if (sc->pos.unclean_next != 0)
        ret->total_bytes += sb_files_bytes(&s->files, sc->pos.unclean_low, sc->pos.unclean_next);
    if (ret->total_bytes < ret->done_bytes)
        ret->total_bytes = ret->done_bytes;
}

void sb_store_scrub_progress(struct chunk_store *base, struct sb_scrub_progress *ret)
{
    struct sb_store *s = sb_store_of(base);
    VS_LOCK_SCOPE(&s->lock);

    progress_locked(s, ret);
}

void sb_scrubber_health(struct sb_store *s, struct store_health *ret)
{
    const struct sb_scrubber *sc = &s->scrubber;
    const uint64_t done_bytes = sc->pos.done_bytes + sc->at_bytes;

    ret->verified_s = sc->pos.ended_ns / (uint64_t)VS_NS_PER_S;
    ret->scrub_found = sc->pos.found + (pass_running(&sc->pos) ? sc->pos.previous_found : 0);
    ret->is_scrub_overdue = sc->is_overdue && sc->pos.overdue_days > SCRUB_OVERDUE_DAYS_MAX;
    ret->is_scrubbing = sc->runs && (sc->is_requested || pass_running(&sc->pos));
    ret->is_scrub_paused = sc->runs && is_paused(s);
    if (sc->runs && pass_duration_s(s) > s->config.scrub_period_s) {
        ret->scrub_needs_s = pass_duration_s(s);
        ret->scrub_period_s = s->config.scrub_period_s;
    }
    /* An estimate, because health is read often and the exact total needs a pass over the files. */
    if (!ret->is_scrubbing || sc->is_requested)
        return;
    ret->scrub_percent = store_scrub_percent(done_bytes, s->live_bytes);
    if (done_bytes < s->live_bytes && read_rate(s) > 0)
        ret->scrub_left_s = (s->live_bytes - done_bytes) / read_rate(s) + 1;
}
