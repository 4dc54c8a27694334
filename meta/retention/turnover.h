/* turnover: recognizes a recorder that has no policy, and the clips that it prunes.
 *
 * A folder is a recorder's if it has received 20 files a day, in four different hours, on three of
 * its last 31 days. Directories that are named after a date or number (trash_is_dated()), and all
 * below them, belong to the folder above. Other directories are folders of their own, so that a
 * camera's clips excuse no deletion beside it.
 *
 * This is a guess. If a recorder's folder is deleted from its oldest clip on, over many hours, up
 * to 1.5 times a month's intake passes for turnover, and on full disks whatever frees 5 % of them.
 *
 * Pure. */
#ifndef VS_META_RETENTION_TURNOVER_H
#define VS_META_RETENTION_TURNOVER_H

#include "meta/retention/record.h"

#define RETENTION_FLOW_DAYS 31

struct retention_flow_day {
    int64_t day;
    uint32_t hours; /* a bit for each hour with a new file */
    uint32_t intake_files;
    uint64_t intake_bytes, turnover_bytes;
    int64_t youngest_s; /* the lowest age of its turnover; 0: it had none */
};

struct retention_flow {
    struct retention_flow_day days[RETENTION_FLOW_DAYS];
};

/* A recorder's folder as it is now. */
struct retention_recorder {
    struct retention_flow *flow;
    int64_t oldest_written_s; /* of the files that were written there and remain, or INT64_MAX */
    uint64_t df_bytes;        /* see retention_recorder_df_bytes() */
    uint64_t capacity_bytes;
};

/* Count a new file. Leave out successors and overwrites: pass it when the losses of its hour are
 * examined. */
void retention_flow_receive(struct retention_flow *f, const struct retention_file *file);
bool retention_flow_is_recorder(const struct retention_flow *f, int64_t time_s);
/* Replace the intake of `f` with that of `intake`, and keep its turnover. */
void retention_flow_set_intake(struct retention_flow *f, const struct retention_flow *intake);
/* Count a deletion that is known to be turnover. False: its day has dropped out. */
bool retention_flow_note_turnover(struct retention_flow *f, const struct retention_record *lost);
/* Say whether a deletion without a successor is turnover, and if so, count it. */
bool retention_flow_take_turnover(const struct retention_recorder *recorder,
                                  const struct retention_record *lost);

#endif
