/* ledger: the totals of the trash, what reports have counted, and the free space that follows.
 *
 * Invariant: it has each item of the trash once. To change an item, remove it and add it again.
 *
 * Pure. */
#ifndef VS_META_RETENTION_LEDGER_H
#define VS_META_RETENTION_LEDGER_H

#include "meta/retention/window.h"

#define RETENTION_NOTICE_S RETENTION_DAY_S /* from a report until what it counted may give way */

struct retention_ledger {
    struct retention_tally classes[RETENTION_CLASSES]; /* without what is held */
    struct retention_tally held;
    uint64_t archived_bytes;          /* the part of `held` with RETENTION_HOLD_POLICY */
    struct retention_tally uncounted; /* last copies since the last report, held or not */
    struct retention_window replaced, last_copies; /* the recent part of `classes` */
    /* The last report, and the last one before it whose notice had ended by then; 0: none. */
    int64_t report_s, earlier_report_s;
};

void retention_ledger_add(struct retention_ledger *l, const struct retention_item *item);
void retention_ledger_remove(struct retention_ledger *l, const struct retention_item *item);
/* A report was delivered, or shown in `status` if there is no alert address. No item may have been
 * examined since retention_report_of() gave its figures. */
void retention_ledger_note_report(struct retention_ledger *l, int64_t now_s);

/* Return `since_s` for a new item: one that no report can seem to have counted. */
int64_t retention_ledger_entry_time(const struct retention_ledger *l, int64_t now_s);
/* Return the highest `since_s` with which an item of this class may give way, or INT64_MIN. */
int64_t retention_ledger_yield_limit(const struct retention_ledger *l, enum retention_class class,
                                     int64_t now_s);

/* Return what can be written now. It may lack what has become free within the last day. */
uint64_t retention_writable_bytes(const struct retention_ledger *l, uint64_t free_bytes,
                                  int64_t now_s);
/* Return the free space for `df`. It includes the trash, except an archive's, because a program
 * that prunes until `df` shows room would otherwise delete without end. */
uint64_t retention_df_bytes(const struct retention_ledger *l, uint64_t free_bytes);
/* The same for a path in a recorder's folder, or under `no-hold`. A recorder fills what `df` shows,
 * so this leaves out what others have deleted and cannot give way yet. `own_bytes` is the trash of
 * that folder that is not routine. */
uint64_t retention_recorder_df_bytes(const struct retention_ledger *l, uint64_t free_bytes,
                                     uint64_t own_bytes, int64_t now_s);

#endif
