/* trash_index: finds records in the log of the trash by its stored index
 * (meta/trash_index/trash_key.h).
 *
 * Happy path: one request returns the seqs for some keys, and another their records. Only
 * short results of recent searches are kept, until an update finds another state. Records that have
 * no keys yet are read from the log, so an unfinished upgrade only costs time.
 *
 * Errors are those of the metadata, and -ENOMEM. Threads: any that may block; one for each lookup.
 */
#ifndef VS_META_CLIENT_TRASH_INDEX_H
#define VS_META_CLIENT_TRASH_INDEX_H

#include "meta/client/trash_event.h"
#include "meta/client/trash_read.h"
#include "meta/trash_index/trash_key.h"

/* ---- records ---- */

/* The records that have a key with any of some prefixes. */
struct trash_lookup {
    struct meta_client *meta;
    uint64_t from, to;
    /* These two may be set before a prefix is added. */
    bool wants_first; /* Of each prefix that has no path, the first record is enough. */
    bool needs_all;   /* -ESTALE if a record from `from` on has left the log. */

    uint64_t scan_from; /* All records from this one on are visited. */
    uint64_t *seqs;     /* of those before it, in any order; some occur twice */
    size_t seq_count, seq_cap;
    size_t prefix_count;
    struct vs_buf unsent; /* prefixes, as in a request */
};

/* Begin with no prefix. The records are those from the seq `from` on that the log had in the state
 * `s`. Pair it with trash_lookup_close(). */
void trash_lookup_init(struct trash_lookup *l, struct meta_client *meta,
                       const struct trash_state *s, uint64_t from);
void trash_lookup_close(struct trash_lookup *l);
int trash_lookup_add(struct trash_lookup *l, struct trash_key prefix);
void trash_lookup_add_all(struct trash_lookup *l);
/* Visit the records in order, and perhaps others: `fn` must check each. It gets `arg` in its scan,
 * and adds nothing to `l`. Afterwards more prefixes may be added, and all visited again. */
int trash_lookup_visit(struct trash_lookup *l, trash_scan_fn *fn, void *arg);

/* ---- events ---- */

/* The log as of its latest update. */
struct trash_index;

struct trash_events {
    struct trash_event *v; /* the caller frees it, also after an error */
    size_t count, cap;
    bool wants_first; /* trash_index_find() returns only the first event; not for TRASH_BY_NAME */
};

/* What an update has seen. */
struct trash_window {
    struct trash_state state;
    uint64_t complete_from; /* the log has every record from this seq on */
};

/* This reads nothing yet. NULL when out of memory. */
struct trash_index *trash_index_new(struct meta_client *meta);
void trash_index_free(struct trash_index *x); /* NULL is allowed. */

/* Include all records that were logged before this call. */
int trash_index_update(struct trash_index *x, struct trash_window *ret);
/* Return the first seq that is not included yet. */
uint64_t trash_index_end(struct trash_index *x);
/* Find the seq of the first record from this time on, or else the end of the window. The times in
 * the log need not ascend. */
int trash_index_cut(struct trash_index *x, const struct trash_window *w, struct ns_time time,
                    uint64_t *ret);

/* Replace `ret` with the events from the seq `from` on, ascending. `kind` is TRASH_BY_INODE,
 * TRASH_BY_DIR, or TRASH_BY_NAME with a `name`. -ESTALE: `from` is not 0, and the log no longer has
 * all records from there on. */
int trash_index_find(struct trash_index *x, enum trash_key_kind kind, uint64_t ino,
                     const char *name, uint64_t from, struct trash_events *ret);
/* Return the number of events of a record: the second of a rename is that of `new_place`. */
size_t trash_index_events(const struct trash_index *x, const struct trash_record *t,
                          struct trash_event ret[2]);
/* Return the `name` of an event. It is not the hash of a stored key, which anybody could match. */
uint32_t trash_index_name(const struct trash_index *x, const char *name, size_t len);

#endif
