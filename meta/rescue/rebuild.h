/* rebuild: makes a metadata directory. Restore does this from a backup, salvage from the records of
 * the stores.
 *
 * Happy path: meta_rebuild_begin() makes DIR.part. The caller fills the namespace, which is an
 * ordinary kv, and adds every register. meta_rebuild_end() adds identity and journal, stops garbage
 * collection (the brake, docs/CHUNKPAXOS.md, section 8), makes everything durable, and renames
 * DIR.part to DIR. Failure: DIR.part is removed, and there is no DIR.
 *
 * The proposer id is new, or it is that of a replica with a random incarnation,
 * so that no earlier id or ballot is used again. Directories that are made from the same
 * source for all replicas of a cluster have the same registers, and the same origin of their
 * history (meta/replica/history_id.h). Threads: one at a time. */
#ifndef VS_META_RESCUE_REBUILD_H
#define VS_META_RESCUE_REBUILD_H

#include "common/base/id.h"
#include "meta/kv/kv.h"
#include "meta/model/schema.h"

#define META_REBUILD_PATH_MAX 4096
#define META_REBUILD_PIDS     65536

struct meta_rebuild {
    char dir[META_REBUILD_PATH_MAX];
    char part[META_REBUILD_PATH_MAX + 8];
    struct kv *ns;         /* filled by the caller */
    uint64_t source;       /* may be set by the caller: it tells equal backups apart */
    struct kv *acceptor;   /* private to rebuild.c from here on */
    unsigned parents_made; /* missing parents of `dir` that were created */
    struct kv_batch *batch;
    size_t bytes;
    uint16_t pid;
    uint32_t inc;
    bool is_member; /* the directory is for a replica of a cluster */
    uint64_t registers;
    uint64_t registers_digest;
    struct vs_buf record;
};

/* Return a random proposer id that is not in `seen` (one bit for each), and not in the range that
 * users choose from for the replicas of a new cluster. */
uint16_t meta_rebuild_pid(const uint8_t seen[META_REBUILD_PIDS / 8]);

/* Check that meta_rebuild_begin() can use `dir`, before long work that precedes it. The same
 * errors. */
int meta_rebuild_check(const char *dir);

/* Missing parents of `dir` are created. `id` is that of the replica, 1 .. 255; with 0 `fresh` is
 * used, which is from meta_rebuild_pid(). -EEXIST: DIR exists and is not empty; -ENOMEM; I/O
 * errors. */
int meta_rebuild_begin(struct meta_rebuild *b, const char *dir, uint16_t id, uint16_t fresh);
int meta_rebuild_register(struct meta_rebuild *b, const struct vs_id *id, const void *value,
                          size_t len);
/* Delete all keys of a namespace that begin with `prefix`. */
int meta_rebuild_drop(struct kv *ns, const struct ns_key *prefix);
/* The namespace must have its state record. `why` is the reason why garbage collection is
 * stopped. */
int meta_rebuild_end(struct meta_rebuild *b, const char *why);
/* Remove a directory without meta_rebuild_end(). A zeroed, ended or closed struct is allowed. */
void meta_rebuild_close(struct meta_rebuild *b);

#endif
