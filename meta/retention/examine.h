/* examine: gives a record of the trash its class, and holds it if it was damaged or in an archive.
 *
 * Happy path: an hour after the change, when its whole result can be seen, the record is examined
 * once. Failure: the caller leaves out a fact that it cannot get, and the content is a last copy.
 *
 * Pure. */
#ifndef VS_META_RETENTION_EXAMINE_H
#define VS_META_RETENTION_EXAMINE_H

#include "meta/retention/ledger.h"
#include "meta/retention/successor.h"
#include "meta/retention/turnover.h"

#define RETENTION_SETTLE_S   RETENTION_HOUR_S
#define RETENTION_WAIT_S_MAX (12 * RETENTION_HOUR_S) /* for a successor or twin */

/* A file outside the inbox with the same SHA-256. Of several, pass the one that is safest. */
struct retention_twin {
    struct retention_file file;
    enum retention_policy policy;
    bool is_housekeeping;
    bool is_in_recorder; /* An ancestor is a recorder's folder. */
};

/* The present tree. */
struct retention_facts {
    const struct retention_twin *twin;            /* or NULL */
    const struct retention_candidate *candidates; /* see retention_find_successor() */
    size_t candidate_count;
    const struct retention_recorder *recorder; /* the nearest, or NULL; its flow is updated */
    /* A plan has `missing_bytes`. Then the caller tries the unexamined records of recorders before
     * their time, the oldest first, until it has those bytes. Only turnover is decided so. */
    bool is_space_missing;
};

enum retention_reason {
    RETENTION_REASON_NONE,
    RETENTION_REASON_TRIVIAL, /* empty, or a file manager's own */
    RETENTION_REASON_POLICY,  /* `no-hold`, or a marked cache */
    RETENTION_REASON_DRAFT,
    RETENTION_REASON_DUPLICATE, /* It counts as replaced, by its twin. */
    RETENTION_REASON_TURNOVER,
    RETENTION_REASON_SUCCESSOR,
};

struct retention_verdict {
    struct retention_item item; /* RETENTION_UNEXAMINED: try again at `retry_s` */
    int64_t retry_s;
    enum retention_reason reason; /* why it is no last copy */
    bool is_alarm;
    const struct retention_candidate *successor; /* or NULL; the caller sets its `is_taken` */
};

/* Return when a record is first worth the search for its facts. */
int64_t retention_examine_time(const struct retention_record *r);
/* `ledger` is the one that the item will be in. */
struct retention_verdict retention_examine(const struct retention_record *r,
                                           const struct retention_facts *facts,
                                           const struct retention_ledger *ledger, int64_t now_s);

#endif
