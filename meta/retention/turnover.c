/* turnover: see the header. */
#include "meta/retention/turnover.h"

#include "common/base/mutant.h"

#define RECORDING_HOURS_MIN 4
#define RECORDING_FILES_MIN 20
#define RECORDING_DAYS_MIN  3
#define LOW_SPACE_SHARE     20
#define REMAINING_SHARE     4 /* Pruning leaves at least one part in so many of the time span. */

struct flow_summary {
    unsigned recording_days;
    uint64_t intake_bytes; /* of the recording days */
    uint64_t turnover_bytes;
    int64_t usual_age_s; /* the lowest at which it has pruned on an earlier day; 0: unknown */
};

/* NULL: that day has dropped out. */
static struct retention_flow_day *open_day(struct retention_flow *f, int64_t time_s)
{
    const int64_t day = time_s / RETENTION_DAY_S;
    struct retention_flow_day *d = &f->days[(uint64_t)day % RETENTION_FLOW_DAYS];

    if (d->day > day)
        return NULL;
    if (d->day < day)
        *d = (struct retention_flow_day){ .day = day };
    return d;
}

static void lower_age(int64_t *lowest_s, int64_t age_s)
{
    if (age_s > 0 && (*lowest_s == 0 || age_s < *lowest_s))
        *lowest_s = age_s;
}

static bool is_recording_day(const struct retention_flow_day *d)
{
    return d->intake_files >= RECORDING_FILES_MIN &&
           __builtin_popcount(d->hours) >= RECORDING_HOURS_MIN;
}

static struct flow_summary summarize_flow(const struct retention_flow *f, int64_t time_s)
{
    const int64_t today = time_s / RETENTION_DAY_S;
    struct flow_summary sum = { 0 };

    for (size_t n = 0; n < RETENTION_FLOW_DAYS; n++) {
        const struct retention_flow_day *d = &f->days[n];

        if (d->day <= today - RETENTION_FLOW_DAYS)
            continue;
        if (is_recording_day(d)) {
            sum.recording_days++;
            sum.intake_bytes += d->intake_bytes;
        }
        sum.turnover_bytes += d->turnover_bytes;
        /* One file that happened to be the oldest shows no habit. */
        if (d->day < today && d->turnover_bytes >= d->intake_bytes / 2)
            lower_age(&sum.usual_age_s, d->youngest_s);
    }
    return sum;
}

void retention_flow_receive(struct retention_flow *f, const struct retention_file *file)
{
    if (!retention_is_written_here(file))
        return;

    struct retention_flow_day *d = open_day(f, file->written_s);

    if (d == NULL)
        return;
    d->hours |= 1u << (uint64_t)file->written_s / RETENTION_HOUR_S % 24;
    d->intake_files++;
    d->intake_bytes += file->size;
}

void retention_flow_set_intake(struct retention_flow *f, const struct retention_flow *intake)
{
    for (size_t n = 0; n < RETENTION_FLOW_DAYS; n++) {
        const struct retention_flow_day *from = &intake->days[n];
        struct retention_flow_day *d = open_day(f, from->day * RETENTION_DAY_S);

        if (d == NULL || from->intake_files == 0)
            continue;
        d->hours = from->hours;
        d->intake_files = from->intake_files;
        d->intake_bytes = from->intake_bytes;
    }
}

bool retention_flow_note_turnover(struct retention_flow *f, const struct retention_record *lost)
{
    struct retention_flow_day *d = open_day(f, lost->left_s);

    if (d == NULL)
        return false;
    d->turnover_bytes += lost->file.size;
    lower_age(&d->youngest_s, lost->left_s - lost->file.written_s);
    return true;
}

bool retention_flow_is_recorder(const struct retention_flow *f, int64_t time_s)
{
    return summarize_flow(f, time_s).recording_days >= RECORDING_DAYS_MIN;
}

/* It has the age at which the recorder prunes, plus at most an outage. This needs no order, because
 * recorders keep marked clips longer, and no intake, because there is none during an outage. */
static bool is_due(const struct flow_summary *sum, int64_t age_s)
{
    return sum->usual_age_s > 0 && age_s >= sum->usual_age_s &&
           age_s <= sum->usual_age_s + RETENTION_MONTH_S;
}

/* Nothing older is left, but most of the newer clips are: `rm -r` leaves none. */
static bool is_pruned_in_order(const struct retention_record *lost, int64_t oldest_written_s)
{
    const int64_t age_s = lost->left_s - lost->file.written_s;
    /* A recorder prunes one camera after the other, or a directory in the order of its names. */
    const bool is_oldest = lost->file.written_s - RETENTION_HOUR_S <= oldest_written_s;

    return is_oldest && oldest_written_s <= lost->left_s - age_s / REMAINING_SHARE;
}

bool retention_flow_take_turnover(const struct retention_recorder *recorder,
                                  const struct retention_record *lost)
{
    const struct flow_summary sum = summarize_flow(recorder->flow, lost->left_s);
    const int64_t age_s = lost->left_s - lost->file.written_s;
    const bool is_within_intake = sum.turnover_bytes + lost->file.size <= sum.intake_bytes / 2 * 3;
    /* A recorder that prunes by `df` makes room for what others write, too. */
    const bool is_space_low = recorder->df_bytes < recorder->capacity_bytes / LOW_SPACE_SHARE;
    const bool is_pruned =
        (is_within_intake || is_space_low) && is_pruned_in_order(lost, recorder->oldest_written_s);

    if (sum.recording_days < RECORDING_DAYS_MIN || !retention_is_written_here(&lost->file))
        return false;
    if ((!is_pruned && !is_due(&sum, age_s)) || PX_MUTANT == 104)
        return false;
    return retention_flow_note_turnover(recorder->flow, lost);
}
