/* heal_queue: the chunks that a healer (meta/repair/heal.h) has to work on, most urgent first.
 *
 * Happy path: a check of all chunks adds them, heal_queue_sort() sorts them, and heal_queue_next()
 * returns one after the other. Failure: when the queue is full, the less urgent half is dropped,
 * and `is_partial` says that the chunks have to be checked again after these.
 *
 * Pure. Threads: none; the owner serialises calls. */
#ifndef VS_META_REPAIR_HEAL_QUEUE_H
#define VS_META_REPAIR_HEAL_QUEUE_H

#include "common/base/buf.h"
#include "meta/rebalance/balance.h"

#define HEAL_QUEUE_MAX 65536

/* Why a chunk is in the queue. The first kind is the most urgent one. */
enum heal_kind {
    HEAL_REPAIR,  /* It has lost fragments, or has some on a store that is to be emptied. */
    HEAL_RECODE,  /* It is whole, and is to have another form, or to be in another place. */
    HEAL_BALANCE, /* It is whole, and a fragment is to move to an emptier store. */
    HEAL_KINDS,
};

struct heal_due {
    struct vs_id id;
    uint8_t kind;             /* enum heal_kind */
    uint8_t spare;            /* number of fragments that may still be lost before the chunk is */
    struct vs_form want;      /* kind VS_RED_NONE: the chunk keeps its form */
    struct balance_move move; /* for HEAL_BALANCE */
};

struct heal_queue {
    struct heal_due *due;         /* entries before `at` were returned already */
    uint32_t count, at;           /* private */
    uint32_t waiting[HEAL_KINDS]; /* number of entries of each kind that were not returned yet */
    bool is_partial;              /* The queue was full, so there are more chunks. */
};

int heal_queue_init(struct heal_queue *q); /* -ENOMEM */
void heal_queue_close(struct heal_queue *q);
void heal_queue_clear(struct heal_queue *q);
void heal_queue_add(struct heal_queue *q, const struct heal_due *due);
void heal_queue_sort(struct heal_queue *q);
static inline uint32_t heal_queue_waiting(const struct heal_queue *q)
{
    return q->waiting[HEAL_REPAIR] + q->waiting[HEAL_RECODE] + q->waiting[HEAL_BALANCE];
}

/* Return the next chunk, which is valid until the next call, or NULL if none is waiting. A recoding
 * is only returned if `may_recode` is set. */
const struct heal_due *heal_queue_next(struct heal_queue *q, bool may_recode);

/* Remove all entries of one kind, and append their ids to `ids`, unless that is NULL. An entry
 * whose id cannot be appended stays. */
void heal_queue_forget(struct heal_queue *q, enum heal_kind kind, struct vs_buf *ids);

#endif
