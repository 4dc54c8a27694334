/* trash_standing: the class of each item of the trash, and what protects it from a purge
 * (docs/internals/RETENTION.md). The keeper decides the class; the journal keeps these in order:
 *
 *   x queue since seq    empty: the record `seq` is in this queue (enum trash_queue)
 *
 * A trash has classes from its TRASH_OP_UPGRADE on. Until then the journal applies the rules of
 * earlier releases, so that their logs are replayed exactly (meta/names/old_log.h). Pure. */
#ifndef VS_META_MODEL_TRASH_STANDING_H
#define VS_META_MODEL_TRASH_STANDING_H

#include "common/expiry/clock_witness.h"
#include "meta/model/fields.h"
#include "meta/retention/ledger.h"

/* The first four are those of enum retention_class. Only the first has held items, and items
 * without chunks. */
enum trash_queue {
    TRASH_QUEUE_UNEXAMINED = RETENTION_UNEXAMINED,
    TRASH_QUEUE_STOCK = RETENTION_CLASSES, /* all items whose `stock` is not NONE */
};

/* The part of a last copy in a mass change (meta/retention/mass.h). */
enum trash_stock {
    TRASH_STOCK_NONE,
    TRASH_STOCK_FOLLOWS, /* It does not count, but is held with those that do. */
    TRASH_STOCK_COUNTS,
    TRASH_STOCK_MEDIA, /* It counts as a video or photo. */
};

enum trash_source {
    TRASH_SOURCE_OTHER,
    TRASH_SOURCE_UNDO,     /* A command of the trash has taken it from the library. */
    TRASH_SOURCE_INTAKE,   /* It was written in its folder, and has no successor. */
    TRASH_SOURCE_TURNOVER, /* The same, and a recorder has pruned it. */
};

/* A part of struct trash_record. It stays when the content is purged. */
struct trash_standing {
    int64_t since_s; /* when it got its class, or was released; 0: it is in no queue or ledger */
    uint8_t class;   /* enum retention_class */
    uint8_t stock;   /* enum trash_stock */
    uint8_t source;  /* enum trash_source */
};

/* A part of struct trash_state. */
struct trash_classes {
    bool is_on;
    bool logs_dir_times;       /* A temporary name logs its directory's time. */
    uint64_t adopt_from;       /* Records from this one on may lack a standing; 0: none does. */
    uint64_t trim_from;        /* The log was shortened up to this record. */
    uint64_t yielded_seq;      /* the newest record that was purged early, and was not routine */
    uint64_t last_copy_serial; /* counts the last copies that have entered the ledger */
    /* Its trusted time proves the day and the week. A jump ahead must last for at most a week. */
    struct clock_witness witness;
    struct retention_ledger ledger;
};

/* What an entry says about one record. Only TRASH_OP_CLASSIFY has more than `seq`. */
struct trash_mark {
    uint64_t seq;
    uint8_t class, stock, source;
    uint8_t hold; /* enum trash_hold, below TRASH_HOLD_MASS */
};

#define TRASH_MARK_BYTES 12
#define TRASH_MARKS_MAX  128 /* in one entry */

struct trash_record;
vs_fields_fn trash_standing_fields, trash_classes_fields, trash_mark_fields;

/* Describe a record for the retention rules. A version that was reverted to counts as replaced. */
struct retention_item trash_retention_item(const struct trash_record *t);
/* Return a bit for each queue that has the record. */
unsigned trash_queues_of(const struct trash_record *t);
/* Let the witness observe the clock. The first time, it begins with `trusted_s`. */
void trash_observe_time(struct trash_classes *c, int64_t trusted_s, struct clock_reading now);
/* Say whether its content may give way to a lack of space. */
bool trash_may_yield(const struct trash_classes *c, const struct trash_record *t);
/* Return the bytes of the trash that may give way now. */
uint64_t trash_yielding_bytes(const struct trash_classes *c);

#endif
