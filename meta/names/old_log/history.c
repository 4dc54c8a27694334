/* history: see the header. */
#include "meta/names/old_log/history.h"

#include <string.h>
#include <sys/stat.h>

#define HOUR_S            UINT64_C(3600)
#define DAY_S             ((uint64_t)TRASH_DAY_S)
#define OUTAGE_MIN_S      (TRASH_UPTIME_S + HOUR_S)
/* After a longer outage, an import cannot be told from the last day of a recorder. */
#define OUTAGE_MAX_S      (14 * DAY_S)
/* What was written in the last hours may be the work of ransomware. */
#define EVENT_HOURS       2
#define ACTIVE_HOURS_MIN  3
#define RECORDER_DAYS_MIN 3
#define RECORDER_DAYS_MAX 7
#define RECORDER_IDLE_S   (31 * DAY_S) /* a recorder that is silent for longer is none */
/* Up to this share of the files that were made in the day before is turnover. */
#define TURNOVER_PERCENT  150

/* ---- the whole library ---- */

void trash_note_made(struct trash_state *s, struct ns_time now, const struct ns_attr *file)
{
    const uint64_t hour = (uint64_t)now.s / HOUR_S;

    if (!S_ISREG(file->mode) || trash_is_older(now, file) ||
        hour + TRASH_MADE_SLOTS <= s->made_hour)
        return;
    for (unsigned n = 0; n < TRASH_MADE_SLOTS && s->made_hour + n < hour; n++)
        s->made[(s->made_hour + n + 1) % TRASH_MADE_SLOTS] = 0;
    s->made_hour = hour > s->made_hour ? hour : s->made_hour;
    s->made[hour % TRASH_MADE_SLOTS]++;
}

/* Count the new files of the day before the last hour. Those of the last hour may be the work of
 * ransomware. */
static uint64_t made_before(const struct trash_state *s, struct ns_time now)
{
    const uint64_t hour = (uint64_t)now.s / HOUR_S;
    uint64_t sum = 0;

    for (uint64_t back = 2; back < TRASH_MADE_SLOTS && back <= hour; back++)
        if (hour - back <= s->made_hour && hour - back + TRASH_MADE_SLOTS > s->made_hour)
            sum += s->made[(hour - back) % TRASH_MADE_SLOTS];
    return sum;
}

uint64_t trash_note_loss(struct trash_state *s, struct ns_time now, const struct ns_attr *file,
                         uint64_t seq, uint64_t library_bytes)
{
    const uint64_t period = (uint64_t)now.s / TRASH_LOSS_SLOT_S;
    struct trash_loss *slot = &s->losses[period % TRASH_LOSS_SLOTS], sum = { .first_seq = 0 };

    if (!S_ISREG(file->mode) || !trash_is_older(now, file))
        return 0;
    if (slot->period != period)
        *slot = (struct trash_loss){ period, seq, 0, 0, library_bytes };
    slot->files++;
    slot->bytes += file->data_bytes;
    for (unsigned n = 0; n < TRASH_LOSS_SLOTS; n++) {
        const struct trash_loss *l = &s->losses[n];

        if (l->files == 0 || l->period + TRASH_LOSS_SLOTS <= period ||
            l->period >= period + TRASH_LOSS_SLOTS)
            continue;
        sum.files += l->files;
        sum.bytes += l->bytes;
        if (sum.first_seq == 0 || l->first_seq < sum.first_seq) {
            sum.first_seq = l->first_seq;
            sum.library_bytes = l->library_bytes;
        }
    }
    if (sum.files < TRASH_MASS_FILES_MIN || sum.bytes < sum.library_bytes / TRASH_MASS_SHARE ||
        sum.files * 100 <= made_before(s, now) * TURNOVER_PERCENT)
        return 0;
    return sum.first_seq;
}

/* ---- the time of a subtree ---- */

void trash_library_advance(struct trash_library *l, struct ns_time now)
{
    const uint64_t now_s = now.s > 0 ? (uint64_t)now.s : 0;

    /* Entries are not in the order of their times, but a clock that was set back is followed. */
    if (now_s < l->seen_s && l->seen_s - now_s < OUTAGE_MIN_S)
        return;
    if (l->seen_s != 0 && now_s > l->seen_s + OUTAGE_MIN_S)
        l->off_s += now_s - l->seen_s - EVENT_HOURS * HOUR_S;
    l->seen_s = now_s;
}

/* Return the bytes of the day before the event, and in how many of its hours they came. */
static uint64_t received_before(const struct trash_subtree *h, unsigned *ret_hours)
{
    const uint64_t hour = h->uptime_s / HOUR_S;
    uint64_t sum = 0;

    *ret_hours = 0;
    for (uint64_t back = EVENT_HOURS; back < TRASH_MADE_SLOTS && back <= hour; back++) {
        sum += h->received[(hour - back) % TRASH_MADE_SLOTS];
        *ret_hours += h->received[(hour - back) % TRASH_MADE_SLOTS] > 0;
    }
    return sum;
}

static void note_outage(struct trash_subtree *h, uint64_t length_s)
{
    if (h->seen_s < h->missed_until_s && length_s <= h->missed_s)
        return;
    h->missed_s = length_s < RECORDER_IDLE_S ? length_s : RECORDER_IDLE_S;
    h->missed_until_s = h->seen_s + DAY_S;
}

static void end_day(struct trash_subtree *h)
{
    if (h->day_received > 0 && h->day_lost_files >= TRASH_MASS_FILES_MIN &&
        h->day_lost >= h->day_received / 2) {
        h->turnover_days += h->turnover_days < RECORDER_DAYS_MAX;
        h->daily_bytes -= h->daily_bytes / 4;
        h->daily_bytes = h->day_received > h->daily_bytes ? h->day_received : h->daily_bytes;
    } else if (h->day_received > 0 && h->turnover_days > 0) {
        h->turnover_days--;
    }
    h->day_received = h->day_lost = h->day_lost_files = 0;
}

void trash_subtree_advance(struct trash_subtree *h, const struct trash_library *l)
{
    const uint64_t gap_s = h->seen_s != 0 && l->seen_s > h->seen_s ? l->seen_s - h->seen_s : 0;
    const uint64_t hour = h->uptime_s / HOUR_S;
    uint64_t off_s = l->off_s - h->off_s;
    unsigned hours;

    if (off_s > gap_s || off_s > OUTAGE_MAX_S)
        off_s = 0;
    if (l->seen_s / DAY_S != h->seen_s / DAY_S)
        end_day(h);
    h->seen_s = l->seen_s;
    h->off_s = l->off_s;
    h->uptime_s += gap_s - off_s;
    for (uint64_t n = 1; n <= TRASH_MADE_SLOTS && hour + n <= h->uptime_s / HOUR_S; n++)
        h->received[(hour + n) % TRASH_MADE_SLOTS] = 0;
    if (off_s > 0 && received_before(h, &hours) > 0)
        note_outage(h, off_s);
    if (h->seen_s > h->received_s + RECORDER_IDLE_S)
        h->turnover_days = h->daily_bytes = 0;
}

/* ---- gains and losses ---- */

void trash_subtree_receive(struct trash_subtree *h, uint64_t bytes)
{
    h->received[h->uptime_s / HOUR_S % TRASH_MADE_SLOTS] += bytes;
    h->day_received += bytes;
    h->received_s = h->seen_s;
}

void trash_subtree_lose(struct trash_subtree *h, uint64_t bytes, bool is_older, uint64_t seq)
{
    const uint64_t period = h->seen_s / TRASH_LOSS_SLOT_S;
    struct trash_loss *slot = &h->losses[period % TRASH_LOSS_SLOTS];

    /* The recorder may have been off while the library was not. */
    if (trash_subtree_is_recorder(h) && h->seen_s > h->lost_s + DAY_S + EVENT_HOURS * HOUR_S)
        note_outage(h, h->seen_s - h->lost_s - DAY_S);
    h->lost_s = h->seen_s;
    h->day_lost += bytes;
    h->day_lost_files++;
    if (slot->period != period)
        *slot = (struct trash_loss){ .period = period, .first_seq = seq };
    slot->files += is_older;
    slot->bytes += is_older ? bytes : 0;
}

void trash_subtree_subtract(struct trash_subtree *h, const struct trash_subtree *part)
{
    for (unsigned n = 0; n < TRASH_LOSS_SLOTS; n++) {
        struct trash_loss *all = &h->losses[n];
        const struct trash_loss *some = &part->losses[n];

        if (all->period != some->period)
            continue;
        all->files -= some->files < all->files ? some->files : all->files;
        all->bytes -= some->bytes < all->bytes ? some->bytes : all->bytes;
    }
}

struct trash_loss trash_subtree_losses(const struct trash_subtree *h)
{
    struct trash_loss sum = { .period = h->seen_s / TRASH_LOSS_SLOT_S };

    for (const struct trash_loss *l = h->losses; l < h->losses + TRASH_LOSS_SLOTS; l++) {
        if (l->first_seq == 0 || l->period + TRASH_LOSS_SLOTS <= sum.period ||
            l->period > sum.period)
            continue;
        sum.files += l->files;
        sum.bytes += l->bytes;
        if (l->library_bytes > sum.library_bytes)
            sum.library_bytes = l->library_bytes;
        if (sum.first_seq == 0 || l->first_seq < sum.first_seq)
            sum.first_seq = l->first_seq;
    }
    return sum;
}

bool trash_subtree_is_turnover(const struct trash_subtree *h)
{
    unsigned hours;
    uint64_t allowed = received_before(h, &hours);

    if (trash_subtree_is_recorder(h) && h->daily_bytes > allowed)
        allowed = h->daily_bytes;
    if (h->seen_s < h->missed_until_s)
        allowed += allowed / 24 * (h->missed_s / HOUR_S);
    return allowed > 0 && trash_subtree_losses(h).bytes <= allowed + allowed / 2;
}

bool trash_subtree_is_recorder(const struct trash_subtree *h)
{
    return h->turnover_days >= RECORDER_DAYS_MIN;
}

bool trash_subtree_is_active(const struct trash_subtree *h)
{
    unsigned hours;

    (void)received_before(h, &hours);
    return hours >= ACTIVE_HOURS_MIN || trash_subtree_is_recorder(h);
}
