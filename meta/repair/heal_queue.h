/* heal_queue: chunks that wait for the repair (meta/repair/heal.h), in the order in which a cursor
 * found them, and the choice of those that are worked on next.
 *
 * Happy path: heal_queue_pick() takes the most endangered chunks, and groups them into runs. A run
 * has the disks that it reads and writes for itself, so each disk serves consecutive chunks of one
 * file without seeking, and different runs work in parallel. The queue drops nothing: its owner
 * stops adding when it is long.
 *
 * Pure. Threads: none; the owner serialises calls. */
#ifndef VS_META_REPAIR_HEAL_QUEUE_H
#define VS_META_REPAIR_HEAL_QUEUE_H

#include "meta/model/file_set.h"
#include <stddef.h>

#define HEAL_QUEUE_MAX      65536 /* default length at which a cursor pauses */
#define HEAL_RUNS_MAX       8
#define HEAL_RUN_CHUNKS_MAX 64

/* Why a chunk is in a queue. The first kind is the most urgent one. */
enum heal_kind {
    HEAL_REPAIR,  /* It has lost fragments, or has some on a store that is to be emptied. */
    HEAL_RECODE,  /* It is whole, and is to have another form, or to be in another place. */
    HEAL_BALANCE, /* It is whole, and a fragment is to move to an emptier store. */
    HEAL_GATHER,  /* It is whole, and is to move to the disk set of its file. */
    HEAL_KINDS,
};

struct heal_due {
    struct vs_id id;
    uint64_t ino;        /* its file; 0 if it was found by its register */
    uint32_t bytes;      /* that will be written; 0 if that is not known */
    uint32_t source;     /* a node outside `set` from which a fragment is copied, or 0 */
    uint8_t kind;        /* enum heal_kind */
    uint8_t spare;       /* number of fragments that may still be lost before the chunk is */
    bool is_done;        /* see heal_queue_remove_done() */
    struct vs_form want; /* kind VS_RED_NONE: the chunk keeps its form */
    struct file_set set; /* where its fragments should go; kind VS_RED_NONE: anywhere */
};

/* Zeroed before the first use. */
struct heal_queue {
    struct heal_due *due;
    uint32_t count, cap;
};

struct heal_runs {
    unsigned count;
    struct heal_run {
        unsigned count;
        uint32_t at[HEAL_RUN_CHUNKS_MAX]; /* indexes into the queue */
    } run[HEAL_RUNS_MAX];
};

struct heal_limits {
    unsigned runs, run_chunks; /* at least 1, and at most the maxima above */
    uint64_t bytes;            /* The last chunk that is picked may exceed it. */
};

int heal_queue_add(struct heal_queue *q, const struct heal_due *due); /* -ENOMEM */
/* Remove all entries, and free the memory. The queue can be used again. */
void heal_queue_close(struct heal_queue *q);
/* Return the lowest `spare`; UINT8_MAX if the queue is empty. */
uint8_t heal_queue_least_spare(const struct heal_queue *q);
/* Choose chunks with the lowest `spare`, each once. They stay in the queue. */
void heal_queue_pick(const struct heal_queue *q, const struct heal_limits *limits,
                     struct heal_runs *ret);
void heal_queue_remove_done(struct heal_queue *q);

#endif
