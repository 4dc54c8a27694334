/* feed: keeps the last changes of the namespace in memory, for clients that cache parts of it, and
 * the requests that wait for the next change.
 *
 * Happy path: each applied entry is noted. A request names the slot up to which its client knows
 * all changes (`after`), and gets the newer ones, or waits at most wait_ms for one. Failure: if the
 * changes after `after` are not known any more (they are too old, the namespace was replaced or
 * just opened, or memory was short), the answer is "reset": the client must drop its cache and
 * continue from `slot`. When too many requests wait, a new one is answered at once.
 *
 * A second feed holds the journal entries themselves (META_ENTRIES). Mounts keep these on the
 * stores, beside a copy of the metadata (fs/mount/metadata_log/meta_tail.h). A third one holds
 * their effects (META_EFFECTS), which go there, too.
 *
 * A replica answers with the changes that it has applied itself, even if it is not the leader.
 * Slots are the same on all replicas, so the next request may go to another one. A client that must
 * not miss an acknowledged change sets meta_req.allow_stale to false.
 *
 * Threads: any; notes come from one, the applier's. Callbacks run on the executor, one at a time
 * per request; no thread waits. */
#ifndef VS_META_NAMES_FEED_H
#define VS_META_NAMES_FEED_H

#include "meta/client/client.h"
#include "meta/model/feed_change.h"

#define FEED_RECORDS_MAX       65536
#define FEED_BYTES_MAX         (8u << 20)
#define FEED_ENTRIES_BYTES_MAX (32u << 20) /* memory for the records of a feed of entries */
#define FEED_EFFECTS_BYTES_MAX (16u << 20)
#define FEED_WAITERS_MAX       1024

struct feed;

/* `exec` runs the answers and timers, and must stay valid until feed_free(). `bytes_max` limits the
 * memory for records. */
int feed_new(struct feed **ret, struct vs_exec *exec, size_t bytes_max);
/* Answer all waiting requests, as if their time were over. No request may come after this. NULL and
 * a second call are allowed. */
void feed_stop(struct feed *f);
/* Call this after feed_stop(), when `exec` has stopped. NULL is allowed. */
void feed_free(struct feed *f);

/* The namespace was opened or replaced and has the state of `slot`. Earlier changes are unknown. */
void feed_begin(struct feed *f, uint64_t slot);
/* Note what the batch of an applied entry changed. Call this when readers can see the change. NULL
 * is allowed. */
void feed_note(struct feed *f, uint64_t slot, uint64_t client, const struct kv_batch *batch);

/* For a feed of entries: note the encoded entry of an applied slot. An empty one is a no-op. NULL
 * is allowed. */
void feed_note_entry(struct feed *f, uint64_t slot, const void *bytes, size_t len);

/* For a feed of effects: note that of the batch of an applied entry. NULL is allowed. */
void feed_note_effect(struct feed *f, uint64_t slot, const struct kv_batch *batch);

/* Answer a request for a feed at once with the known changes. */
void feed_answer(struct feed *f, struct meta_req *r);
/* Answer a request, but wait up to r->wait_ms if there is no new change. r->done runs on `exec` or
 * within this call, so the calling thread must be one of the client. */
void feed_ask(struct feed *f, struct meta_req *r);

struct feed_state {
    uint64_t oldest, newest; /* slots: the changes after `oldest` up to `newest` are known */
    unsigned records, waiters;
    size_t bytes;
};
void feed_state(struct feed *f, struct feed_state *ret);

/* The feeds of a replica. */
struct feeds {
    struct feed *changes, *entries, *effects;
};
/* These do for all three what the functions above do for one. A zeroed struct is allowed. */
int feeds_open(struct feeds *ret, struct vs_exec *exec);
void feeds_stop(struct feeds *f);
void feeds_close(struct feeds *f);
/* Return the feed that answers the request. */
struct feed *feeds_select(const struct feeds *f, const struct meta_req *r);

#endif
