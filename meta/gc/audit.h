/* audit: checks every fragment of one store, and removes those that nothing refers to.
 *
 * The first walk removes fragments that others have replaced, and lists the rest of those that
 * frag_rule() does not keep. If that list is too long (the brake), nothing of it is removed. The
 * second walk takes it page by page, judges each fragment again, and removes it.
 *
 * A fragment of a live chunk is removed only if the nodes list the fragments that its register
 * names. Otherwise it may be needed to read the chunk (meta/inventory/relocate.h).
 *
 * Threads: one at a time; each step blocks. */
#ifndef VS_META_GC_AUDIT_H
#define VS_META_GC_AUDIT_H

#include "meta/inventory/step.h"

/* An audit that would remove more fragments than this number and more than this share removes
 * none. */
#define AUDIT_BRAKE_FRAGMENTS 1000
#define AUDIT_BRAKE_PERCENT   1 /* percent of the fragments of the store */

struct crypt_key;

struct collect_audit {
    uint32_t node;
    char name[64];
    struct chunk_store *store; /* not owned */
    struct frag_key after;     /* last key that the first walk has read */
    uint64_t seen, removed;
    uint64_t needed;         /* unnamed fragments that were kept for an incomplete chunk */
    struct frag_key *doomed; /* fragments to be removed; owned by this struct */
    uint32_t doomed_count, doomed_max, doomed_at;
    bool is_removing;
    /* whether a user has allowed all removals: there is no brake, and ids of replaced metadata
     * count */
    bool is_forced;
    /* whether a forced audit keeps the snapshots, logs and segment copies of replaced metadata */
    bool keeps_metadata;
    const struct crypt_key *key; /* to recognize those in an encrypted library; otherwise NULL */
    bool is_dry_run;             /* whether fragments are only counted */
    bool is_above_limit;         /* result: whether there were too many fragments to remove */
};

/* Begin an audit of entry `i` of the store set. `is_dry_run`, `keeps_metadata` and `key` may be set
 * afterwards. -VS_EDOWN: the entry has no store; -ENOMEM. */
int collect_audit_begin(struct collect_audit *a, const struct collect_env *env, unsigned i,
                        bool is_forced);

/* Handle one page. 1: there are more; 0: the audit is complete; or a negative code. */
int collect_audit_step(struct collect_audit *a, const struct collect_env *env);

void collect_audit_close(struct collect_audit *a); /* A zeroed or closed struct is allowed. */

#endif
