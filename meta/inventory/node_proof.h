/* node_proof: decides how many fragments a node lacks, from the totals of both sides.
 *
 * If the node's digest equals that of the registers, it holds exactly what they name. Usually it
 * holds more, such as uploads in progress and garbage, and that surplus could hide a loss. But an
 * open store loses nothing without noticing. So it is enough to prove once per run that nothing is
 * missing: by equal digests at any moment, or else by a survey (meta/inventory/census_keeper.h).
 *
 * No I/O, no clock. A zeroed struct has no proof. */
#ifndef VS_META_INVENTORY_NODE_PROOF_H
#define VS_META_INVENTORY_NODE_PROOF_H

#include "meta/model/chunk_sums.h"
#include "node/store/store_health.h"

struct node_proof {
    uint64_t run; /* of the store; the other fields apply to it */
    bool is_proven, is_surveyed;
    uint64_t survey_missing; /* fragments that the survey has not found, without damaged ones */
    uint64_t deficit;        /* by how many fragments the node had too few at the last check */
    uint64_t deficit_min;    /* the least since a survey became necessary */
    uint64_t disproved;      /* the part of `deficit` that a survey has shown to be none */
};

struct node_finding {
    uint64_t missing;  /* damaged fragments included */
    bool is_exact;     /* The digests are equal, and nothing is damaged. */
    bool is_unknown;   /* Nothing is known to be missing, but there is no proof. */
    bool needs_survey; /* a first one */
    bool needs_repeat; /* `missing` is from a survey, and only another one can lower it. */
};

/* Return what a store holds, with a substitute if it does not report that. */
struct store_held node_proof_held(const struct store_health *h);

/* `held` was read after `before`, and before `after`. */
struct node_finding node_proof_check(struct node_proof *p, const struct store_held *held,
                                     const struct chunk_node_sum *before,
                                     const struct chunk_node_sum *after);
/* Record a survey that has not found `missing` fragments. `held` is from its beginning. */
void node_proof_surveyed(struct node_proof *p, const struct store_held *held, uint64_t missing);

#endif
