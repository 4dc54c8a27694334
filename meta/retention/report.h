/* report: the trash's figures for `status` and for the report, and when a report is due.
 *
 * Happy path: the caller sends a report that is due, and then calls retention_ledger_note_report().
 * Failure: one that was not delivered stays due, and its last copies do not give way.
 *
 * Pure. */
#ifndef VS_META_RETENTION_REPORT_H
#define VS_META_RETENTION_REPORT_H

#include "meta/retention/ledger.h"

struct retention_report {
    bool is_due;
    bool is_space_short;                    /* Last copies may go before their `days`. */
    struct retention_tally new_last_copies; /* that no report has counted, held or not */
    struct retention_tally last_copies, replaced, routine, unexamined, held;
    /* The oldest last copy that is not held: since when it is kept, until when at least, and until
     * when if there is room. All are 0 if there is none. */
    int64_t oldest_s, safe_until_s, expires_s;
    uint64_t writable_bytes;
    uint64_t protected_bytes; /* of the trash, which only `trash empty` or a release can free now */
};

/* `oldest` is the first item in the queue of last copies, or NULL. */
struct retention_report retention_report_of(const struct retention_ledger *l,
                                            const struct retention_space *s, uint32_t days,
                                            const struct retention_item *oldest, int64_t now_s);

#endif
