/* journal_applier: applies chosen entries to the namespace in order, and makes the namespace
 * durable on request. It has its own thread, so that neither heartbeats nor syncs wait for it.
 *
 * Happy path: an entry is decoded, validated and written as one batch with its slot (ns_apply). If
 * a caller of this replica has proposed it, the caller is answered; then the slot is reported to
 * the journal. Failure: if an entry cannot be decoded, or the namespace cannot be read or written,
 * nothing more is applied, callers get -EIO, and the failure is reported to the journal once.
 *
 * Threads: the journal's thread calls add, run and flush; the callbacks run on the thread that
 * applies. */
#ifndef VS_META_REPLICA_JOURNAL_APPLIER_H
#define VS_META_REPLICA_JOURNAL_APPLIER_H

#include "meta/client/client.h"
#include "meta/consensus/journal.h"
#include "meta/kv/kv.h"

struct feed;
struct journal_applier;

struct journal_applier_calls {
    /* Called when entries up to `slot` are applied; the journal may release them. */
    void (*applied)(void *arg, uint64_t slot);
    /* Called when the namespace is durable up to `slot`. */
    void (*flushed)(void *arg, uint64_t slot);
    void (*failed)(void *arg, int err);
    void *arg;
    /* gets every change; must stay valid until the applier is freed; may be NULL */
    struct feed *feed;
    /* gets every entry; must stay valid until the applier is freed; may be NULL */
    struct feed *entries;
    struct feed *effects; /* likewise, for their effects */
};

/* `ns` must stay valid until the applier is freed. -ENOMEM, -EAGAIN, or the error of reading the
 * namespace. */
int journal_applier_new(struct journal_applier **ret, struct kv *ns,
                        const struct journal_applier_calls *calls);
/* Return the last slot that was applied before the applier started. */
uint64_t journal_applier_slot(const struct journal_applier *a);

/* Add an entry; at most JOURNAL_APPLIES_MAX may wait. The entry, which is NULL for a no-op, must
 * stay valid until `applied` is called. `req` may be NULL; otherwise it gets the answer, and its
 * `done` is called. */
void journal_applier_add(struct journal_applier *a, uint64_t slot, struct journal_entry *entry,
                         struct meta_req *req);
/* Apply an entry on the calling thread, which saves two changes of thread. False: the applier is
 * busy, so the entry must be added. */
bool journal_applier_run(struct journal_applier *a, uint64_t slot, struct journal_entry *entry,
                         struct meta_req *req);
void journal_applier_flush(struct journal_applier *a);
/* Apply the entries that were added, and end the thread. NULL is allowed. */
void journal_applier_free(struct journal_applier *a);

#endif
