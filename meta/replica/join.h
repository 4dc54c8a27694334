/* join: a new replica replaces another one, or two new ones enlarge the cluster
 * (docs/CHUNKPAXOS.md, "Membership"). meta_join() turns an empty directory into one that
 * meta_replica_open() opens as a member of the next epoch.
 *
 * Happy path: the other replicas report the current configuration, and the journal decides on the
 * next one. While the others continue to work, the registers of every member that stays and the
 * namespace of one are copied. Then the members that stay are fenced, and their newer records are
 * copied: for each register and each slot of the journal the one with the highest ballot that F has
 * accepted. When all that is durable, the epoch is open. Failure: before the epoch is open the
 * directory has no meaning, so after an error or a crash everything begins again. For a directory
 * that belongs to a member already, the call does nothing. An id that was a member before and has
 * lost its disk is refused for ever, because it does not know its own promises.
 *
 * Of two new replicas, the one with the lower id does all this, but only after the other one has
 * created its directory and proposed the configuration. That other one waits until the epoch is
 * open, and is then a late member (meta/replica/rejoin.h).
 *
 * Threads: one; it blocks, and waits for replicas that do not answer until it is told to stop. */
#ifndef VS_META_REPLICA_JOIN_H
#define VS_META_REPLICA_JOIN_H

#include "common/base/clock.h"
#include "common/base/id.h"
#include "common/cluster/member_set.h"
#include "meta/replica/replica_link.h"

#define META_JOIN_ASK_MS    3000
#define META_JOIN_AGAIN_NS  (300 * VS_NS_PER_MS) /* pause before another attempt */
/* time to fence all members that stay; after that a majority is enough */
#define META_JOIN_FENCE_MS  5000
/* time for all members to apply the journal's decision */
#define META_JOIN_KNOWN_MS  10000
#define META_JOIN_PAGES_MAX (1u << 24)

struct meta_join_config {
    /* It is made if it does not exist. All pointers below must stay valid during the call. */
    const char *dir;
    struct vs_id cluster;
    /* With `lost` 0 the cluster grows. Then `peer` names all other members of the next epoch, of
     * which the two with the highest ids are new. */
    uint16_t pid, lost;
    bool is_joining; /* for meta_rejoin(): the directory may come from a growth of the cluster */
    /* address at which the others reach this replica; may be empty if their link knows it */
    const char *url;
    /* the other replicas that are known, with their addresses */
    struct member peer[MEMBER_SET_MAX];
    unsigned peer_count;
    struct replica_link *link;
    const struct vs_clock *clock;
    const _Atomic int *is_stopping;
    /* for tests; 0 means META_JOIN_FENCE_MS and META_JOIN_KNOWN_MS */
    unsigned fence_ms, known_ms;
    /* for tests: number of registers that were copied after the fence */
    uint64_t *rest;
    void (*step)(void *arg, const char *what); /* called at each step; may be NULL */
    void *arg;
};

/* Returns 0 if the directory belongs to a member. -ECANCELED: the call was told to stop; -EEXIST:
 * `dir` has other metadata; -VS_EFORGOT: this id was a member before; -ENOENT: `lost` is no member;
 * -EINVAL: such a configuration may not follow the current one; errors of the disk. */
int meta_join(const struct meta_join_config *config);

#endif
