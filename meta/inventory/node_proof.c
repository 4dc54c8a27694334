/* node_proof: compares a node's count and digest with those of the registers. */
#include "meta/inventory/node_proof.h"

static uint64_t excess(uint64_t a, uint64_t b)
{
    return a > b ? a - b : 0;
}

struct store_held node_proof_held(const struct store_health *h)
{
    /* The digest never matches, and each damaged record that is found calls for a new proof. */
    const struct store_held substitute = { .run = 2 + 2 * h->corrupt_records,
                                           .sum = { h->fragments, 1 } };

    return h->held.run != 0 ? h->held : substitute;
}

struct node_finding node_proof_check(struct node_proof *p, const struct store_held *held,
                                     const struct chunk_node_sum *before,
                                     const struct chunk_node_sum *after)
{
    /* A fragment is stored before a register names it, and deleted after none does. */
    const uint64_t named_throughout = excess(after->named.count, after->added - before->added);
    const uint64_t deficit = excess(named_throughout, held->sum.count);
    bool is_short; /* It has too few fragments, or the sums are wrong. */
    struct node_finding f = { .missing = held->damaged };

    if (frag_sum_same(&held->sum, &before->named) || frag_sum_same(&held->sum, &after->named)) {
        *p = (struct node_proof){ .run = held->run, .is_proven = true };
        f.is_exact = held->damaged == 0;
        return f;
    }
    /* When a deficit has been repaired, the last survey says nothing about what is left. */
    if (p->run != held->run || (deficit == 0 && p->deficit > p->disproved))
        *p = (struct node_proof){ .run = held->run, .deficit_min = deficit };
    p->deficit = deficit;
    p->disproved = p->disproved < deficit ? p->disproved : deficit;
    is_short = deficit > p->disproved;
    if (deficit < p->deficit_min || (is_short && p->is_proven))
        p->deficit_min = deficit;
    if (is_short && p->is_proven)
        p->is_proven = p->is_surveyed = false;
    f.missing += is_short ? deficit - p->disproved : p->survey_missing;
    f.is_unknown = !is_short && !p->is_proven && !p->is_surveyed;
    f.needs_survey = !p->is_proven && !p->is_surveyed;
    f.needs_repeat = !is_short && p->survey_missing > 0;
    return f;
}

void node_proof_surveyed(struct node_proof *p, const struct store_held *held, uint64_t missing)
{
    if (p->run != held->run)
        return;
    p->is_surveyed = true;
    p->survey_missing = excess(missing, held->damaged);
    p->is_proven = p->survey_missing == 0;
    p->disproved = p->is_proven ? p->deficit_min : 0;
}
