/* The struct of an acceptor's store, for store.c and reclaimed.c. */
#ifndef VS_META_ACCEPTOR_STORE_IMPL_H
#define VS_META_ACCEPTOR_STORE_IMPL_H

#include "meta/acceptor/changes.h"
#include "meta/acceptor/store.h"
#include "meta/kv/synced_count.h"
#include <stdatomic.h>

/* The lowest of some ids. */
struct acceptor_lowest {
    bool is_set;
    struct vs_id id;
};

struct acceptor_store {
    struct kv *kv;
    struct acceptor_identity id;
    struct acceptor_journal journal;
    bool has_members;
    struct acceptor_members members;
    struct kv_batch *batch;
    size_t batch_bytes;
    bool is_unsynced;      /* whether a batch was written that the next commit must sync */
    struct vs_buf scratch; /* the record that is being encoded */
    struct synced_count recorded;
    bool has_recorded;
    _Atomic uint64_t synced;
    struct acceptor_changes changes;
    struct acceptor_sums *sums; /* NULL while the store is being created */
    _Atomic uint64_t first;     /* copy of journal.first for other threads */

    /* No range has changed after the batch with this number; 0: there is no range. */
    _Atomic uint64_t ranges_batch;
    bool is_queueing;                /* whether TOMBs are queued: there is a sweep record */
    struct acceptor_lowest queueing; /* ids that the current batch queues */
    pthread_mutex_t queued_lock;
    struct acceptor_lowest queued; /* see acceptor_queue_take(); under `queued_lock` */
};

/* In meta/acceptor/store.c. */
int acceptor_put_record(struct acceptor_store *s, const void *key, size_t key_len,
                        vs_fields_fn *fields, const void *record);
int acceptor_put_identity(struct acceptor_store *s);
/* Put the deletion of a register into the batch. */
void acceptor_reg_delete(struct acceptor_store *s, const struct vs_id *id);
/* Write the batch without a sync; the next commit makes it durable. An error ends the process. */
void acceptor_write_unsynced(struct acceptor_store *s);

/* In meta/acceptor/reclaimed.c. */
int acceptor_reclaimed_load(struct acceptor_store *s);
/* Read a register that has no record: it is final if a range covers it, otherwise all zero. */
int acceptor_reg_absent(struct acceptor_store *s, const struct vs_id *id, struct paxos_reg *ret);
/* A register was put into the batch; the batch was synced. */
void acceptor_reclaimed_stored(struct acceptor_store *s, const struct vs_id *id,
                               const struct paxos_reg *reg);
void acceptor_reclaimed_synced(struct acceptor_store *s);

#endif
