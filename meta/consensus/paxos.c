/* paxos: the rules of an acceptor (docs/CHUNKPAXOS.md, section 3).
 *
 * Happy path: the first proposal for a new id has round 0 and needs no phase 1; every later one
 * runs phase 1 and phase 2 with a higher round. Failure: a refusal changes nothing, and the
 * register shows the ballot that caused it. */
#include "meta/consensus/paxos.h"
#include "common/base/assert.h"
#include "common/base/mutant.h"
#include <string.h>

int paxos_ballot_cmp(const struct paxos_ballot *a, const struct paxos_ballot *b)
{
    if (a->round != b->round)
        return a->round < b->round ? -1 : 1;
    if (PX_MUTANT == 6)
        return 0;
    if (a->pid != b->pid)
        return a->pid < b->pid ? -1 : 1;
    if (a->inc != b->inc)
        return a->inc < b->inc ? -1 : 1;
    return 0;
}

bool paxos_ballot_is_none(const struct paxos_ballot *b)
{
    return b->round == 0 && b->pid == 0 && b->inc == 0;
}

bool paxos_op_is_none(const struct paxos_op *op)
{
    return op->pid == 0 && op->inc == 0 && op->seq == 0;
}

bool paxos_same_value(const struct paxos_accepted *a, const struct paxos_accepted *b)
{
    return a->value_len == b->value_len &&
           (a->value_len == 0 || memcmp(a->value, b->value, a->value_len) == 0);
}

struct paxos_reg paxos_final(const uint8_t *value, size_t value_len)
{
    const struct paxos_ballot top = { UINT64_MAX, UINT32_MAX, UINT32_MAX };

    return (struct paxos_reg){ top,
                               top,
                               { .version = UINT64_MAX, .value = value, .value_len = value_len } };
}

bool paxos_is_final(const struct paxos_accepted *a)
{
    return a->version == UINT64_MAX;
}

/* Accept a value. Invariant I3: `promised` never decreases, and the accepted ballot is never above
 * it. */
static enum paxos_verdict paxos_take(struct paxos_reg *reg, const struct paxos_ballot *b,
                                     const struct paxos_accepted *a)
{
    if (paxos_ballot_cmp(b, &reg->promised) > 0)
        reg->promised = *b;
    VS_ASSERT(paxos_ballot_cmp(b, &reg->ballot) > 0);
    reg->ballot = *b;
    reg->accepted = *a;
    return PAXOS_STORE;
}

enum paxos_verdict paxos_accept0(struct paxos_reg *reg, const struct vs_id *id,
                                 const struct paxos_ballot *b, const struct paxos_accepted *a)
{
    if (b->round != 0 || b->pid == 0 || b->pid != vs_id_pid(id) || b->inc != vs_id_inc(id))
        return PAXOS_NACK;
    if ((paxos_ballot_is_none(&reg->promised) || PX_MUTANT == 1) &&
        paxos_ballot_is_none(&reg->ballot))
        return paxos_take(reg, b, a);
    if (paxos_ballot_cmp(b, &reg->ballot) == 0 && paxos_same_value(a, &reg->accepted))
        return PAXOS_OK;
    return PAXOS_NACK;
}

enum paxos_verdict paxos_prepare(struct paxos_reg *reg, const struct paxos_ballot *b)
{
    int order = paxos_ballot_cmp(b, &reg->promised);

    /* Mutant M6 compares only rounds, so ballots of two proposers can be equal, and it must promise
     * both. */
    if (b->round == 0 || b->pid == 0 || order < 0 || (order == 0 && PX_MUTANT != 6))
        return PAXOS_NACK;
    reg->promised = *b;
    return PAXOS_STORE;
}

enum paxos_verdict paxos_accept(struct paxos_reg *reg, const struct paxos_ballot *b, bool create,
                                const struct paxos_accepted *a)
{
    if (b->round == 0 || b->pid == 0)
        return PAXOS_NACK;
    if (paxos_ballot_cmp(b, &reg->promised) < 0 && PX_MUTANT != 2)
        return PAXOS_NACK;
    if (paxos_ballot_cmp(b, &reg->ballot) == 0)
        return paxos_same_value(a, &reg->accepted) ? PAXOS_OK : PAXOS_NACK;
    if (paxos_ballot_cmp(b, &reg->ballot) < 0)
        return PAXOS_NACK;
    if (create && !paxos_ballot_is_none(&reg->ballot) && PX_MUTANT != 10)
        return PAXOS_NACK;
    return paxos_take(reg, b, a);
}

struct paxos_accepted paxos_follow(const struct paxos_accepted *cur, const struct paxos_op *op,
                                   const void *value, size_t value_len)
{
    struct paxos_accepted next = { .version = cur->version + 1,
                                   .value = value,
                                   .value_len = value_len };

    memcpy(&next.last_op[1], &cur->last_op[0], (PAXOS_OPS_KEPT - 1) * sizeof(cur->last_op[0]));
    next.last_op[0] = (struct paxos_op_done){ .op = *op, .version = next.version };
    return next;
}

uint64_t paxos_op_version(const struct paxos_accepted *a, const struct paxos_op *op)
{
    if (paxos_op_is_none(op))
        return 0;
    for (unsigned i = 0; i < PAXOS_OPS_KEPT; i++) {
        const struct paxos_op *o = &a->last_op[i].op;

        if (o->pid == op->pid && o->inc == op->inc && o->seq == op->seq)
            return a->last_op[i].version;
    }
    return 0;
}
