/* fetch_plan: which fragments of a chunk to read now, which reads to give up, and when to decide
 * again.
 *
 * A range of a chunk needs the same byte range of certain data fragments (`wanted`), or of any k
 * fragments, from which the others are rebuilt; of a replicated chunk any one copy.
 *
 * Happy path: the wanted fragments are read, since they need no decoding and no more bytes than
 * were asked for. A fragment of another node takes the place of one whose node is suspected, or
 * much slower or busier. Failure modes:
 *   - a read has failed: others are asked for at once;
 *   - a read takes longer than 95 of 100: others are asked for as well, and the first k win. This
 *     is a hedge, which costs bytes that may turn out to be unnecessary: they are limited by an
 *     allowance. While playback does not need the range soon, there is no hedge;
 *   - the node is silent, the read takes longer than FETCH_PATIENCE_NS, or playback would stop: the
 *     same, at any cost;
 *   - nobody waits for the range, as in a repair: others, which would cost bytes, are asked for
 *     only after FETCH_PATIENCE_NS;
 *   - too few fragments can be reached: suspected nodes are asked, then those said to be down, and
 *     after a while again those that refused;
 *   - too few are left: the range is lost.
 *
 * Hard disks may be in standby, and each one that is read costs a seek or a spin-up. So they get no
 * hedges, and do not take the place of a node for its speed or load. A read of a disk that may be
 * spinning up is replaced early only by disks that are awake, otherwise after FETCH_SPIN_UP_NS.
 * The disks of all data fragments are woken together, because the next reads will need them.
 *
 * Other policies than FETCH_SMART exist for comparison only. They choose fragments without looking
 * at the nodes, ask no others because of a late answer, and wait FETCH_GIVE_UP_NS for each node.
 *
 * Pure; times are arguments. Threads: any. */
#ifndef VS_SCHED_PLAN_FETCH_PLAN_H
#define VS_SCHED_PLAN_FETCH_PLAN_H

#include "common/base/ec.h"
#include "sched/plan/node_stats.h"

#define FETCH_HEDGE_NS_MIN  INT64_C(10000000)    /* no read is called late before this time */
#define FETCH_HEDGE_NS_MAX  INT64_C(250000000)   /* ... and each may be after this time */
#define FETCH_RESERVE_NS    INT64_C(500000000)   /* hedges begin so long before playback needs it */
#define FETCH_RETRY_NS      INT64_C(1000000000)  /* ... and a refused one is tried again */
#define FETCH_GIVE_UP_NS    INT64_C(30000000000) /* a read without an answer has failed */
#define FETCH_PATIENCE_NS   INT64_C(2000000000)  /* how long a read that is no playback may take */
#define FETCH_SPIN_UP_NS    INT64_C(15000000000) /* how long a read waits for a spin-up */
#define FETCH_QUEUE_NS      INT64_C(5000000000)  /* ... and in the queue of a disk that answers */
#define FETCH_NO_DEADLINE   INT64_MAX            /* as deadline_ns: nobody waits */
#define FETCH_EXTRA_BYTES   (8 << 20)            /* allowance at the start, and at most */
#define FETCH_EXTRA_DIVISOR 20                   /* it grows by 5 % of the bytes delivered */

/* Which fragments are read. */
enum fetch_policy {
    FETCH_SMART,       /* as described above */
    FETCH_NAIVE,       /* the data fragments, or the first copy */
    FETCH_RANDOM,      /* any k */
    FETCH_ROUND_ROBIN, /* k in turn, beginning with another one for each chunk */
    FETCH_POLICIES
};
/* "smart", "naive", "random", "round-robin" */
extern const char *const fetch_policy_names[FETCH_POLICIES];
/* -EINVAL: there is no such policy. */
int fetch_policy_parse(const char *name, enum fetch_policy *ret);

enum fetch_read {
    FETCH_UNREAD,
    FETCH_READING,
    FETCH_READ, /* its bytes are here, and verified */
    FETCH_FAILED,
};

struct fetch_plan_part {
    enum fetch_read state;
    bool is_wanted;
    bool is_down;     /* health says so, or the node is not known */
    bool is_bucket;   /* Its line may be slow, so the store alone says when a read has failed. */
    int64_t asked_ns; /* while FETCH_READING */
    int64_t retry_ns; /* while FETCH_FAILED: when it may be read again; INT64_MAX: never */
    struct node_view node;
};

struct fetch_plan_input {
    unsigned k, count;   /* of k+m fragments */
    uint32_t bytes;      /* of the range in each fragment */
    int64_t deadline_ns; /* when playback needs it; 0: it is no playback, and somebody waits; or
                            FETCH_NO_DEADLINE */
    int64_t extra_bytes; /* the allowance */
    bool may_queue;      /* a hard disk serves other reads first */
    enum fetch_policy policy;
    uint32_t turn; /* number of the fetch, for the policies that need one */
    struct fetch_plan_part part[VS_EC_N_MAX];
};

/* Sets of fragments are bit masks. */
struct fetch_plan {
    bool is_complete; /* all wanted fragments are here, or k to rebuild them from */
    bool is_lost;
    bool is_hedge; /* a read is late, and others are asked for in its place */
    uint32_t ask;
    uint32_t cancel;     /* no longer needed, or given up as failed */
    uint32_t wake;       /* not needed yet: send a small read, so that their disks spin up */
    uint32_t slow;       /* wanted ones whose nodes are left alone because others are much faster */
    int64_t extra_bytes; /* what `ask` costs beyond the wanted bytes: subtract it */
    int64_t decide_at_ns; /* decide again then, or after the next answer; INT64_MAX: only then */
};

void fetch_plan(const struct fetch_plan_input *in, int64_t now_ns, struct fetch_plan *ret);

/* The allowance after `delivered` bytes were given to readers, or `extra` bytes were asked for. */
int64_t fetch_allowance_grow(int64_t allowance, uint64_t delivered);
int64_t fetch_allowance_spend(int64_t allowance, int64_t extra);

#endif
