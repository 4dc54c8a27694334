/* changes: lists the registers of an acceptor that were changed since a mark. A new replica needs
 * the list to copy the remaining registers after the acceptor has left its epoch
 * (docs/CHUNKPAXOS.md, "Membership").
 *
 * Happy path: each register that is put into a batch is noted. When the batch is durable, the notes
 * are kept with its number, if there is a mark. Failure: the mark is lost if memory is short, there
 * are more than ACCEPTOR_CHANGES_MAX changes, or the process starts again. acceptor_changes_list()
 * then returns an error, and the new replica must copy all registers.
 *
 * Threads: any. */
#ifndef VS_META_ACCEPTOR_CHANGES_H
#define VS_META_ACCEPTOR_CHANGES_H

#include "common/base/id.h"
#include <pthread.h>

#define ACCEPTOR_CHANGES_MAX 1000000 /* limit of the list; each change has 24 bytes */

struct acceptor_changes {
    pthread_mutex_t lock;
    /* `lock` guards the fields from here on. */
    struct acceptor_change {
        struct vs_id id;
        uint64_t batch; /* number of the batch; 0 while it is not durable */
    } * change;
    uint32_t count, cap;
    /* number of durable changes; the others belong to the batch that is being filled */
    uint32_t durable;
    uint64_t batches; /* number of durable batches since the acceptor was created */
    /* the mark: if `is_held`, `change` has the changes of all later batches */
    uint64_t since;
    /* whether there is a mark; whether the durable changes are sorted by id */
    bool is_held, is_sorted;
    /* whether a change of the batch that is being filled could not be noted */
    bool is_lost;
};

void acceptor_changes_init(struct acceptor_changes *t, uint64_t batches);
void acceptor_changes_close(struct acceptor_changes *t);

/* Note a register that was put into the batch. */
void acceptor_changes_put(struct acceptor_changes *t, const struct vs_id *id);
/* The batch is durable now and gets the next number. */
void acceptor_changes_durable(struct acceptor_changes *t);

/* Set a mark, which replaces an earlier one. The result is the number of the last durable batch.
 * Registers that are read from now on include all batches up to this number, and changes by later
 * batches are noted. */
uint64_t acceptor_changes_mark(struct acceptor_changes *t);
void acceptor_changes_drop(struct acceptor_changes *t);

/* Write up to `max` ids after `after` that batches above `mark` have changed, ascending. Returns
 * their number. -ENODATA: the mark was lost. */
int acceptor_changes_list(struct acceptor_changes *t, uint64_t mark, const struct vs_id *after,
                          struct vs_id *ids, uint32_t max);

#endif
