/* acceptor: checks who may ask, and answers each ask from its register.
 *
 * Happy path: the frame comes from this cluster, this epoch and a known member, and each ask
 * changes or reads its register. Failure: a refusal names the ballots to exceed, or says that the
 * configuration has changed; an unknown sender gets no answer. */
#include "meta/consensus/acceptor.h"
#include "common/base/assert.h"
#include "common/base/mutant.h"

enum paxos_entry paxos_admit(struct paxos_acceptor *a, const struct paxos_head *head,
                             uint32_t peer_pid)
{
    struct paxos_member *member = NULL;

    if (vs_id_cmp(&head->cluster, &a->cluster) != 0 || head->pid != peer_pid)
        return PAXOS_STRANGER;
    if (head->epoch < a->epoch)
        return PAXOS_OLD_EPOCH;
    if (head->epoch > a->epoch)
        return PAXOS_NEW_EPOCH;
    for (unsigned i = 0; i < a->members; i++)
        if (a->member[i].pid == head->pid)
            member = &a->member[i];
    if (member == NULL || head->inc < member->inc)
        return PAXOS_STRANGER;
    member->inc = head->inc;
    return a->votes ? PAXOS_ADMIT : PAXOS_MUTE;
}

/* Check that a ballot belongs to the sender and to its current incarnation. */
static bool ballot_is_senders(const struct paxos_head *head, const struct paxos_ballot *b)
{
    return b->pid == head->pid && (b->inc == head->inc || PX_MUTANT == 9);
}

/* A final register grants every PREPARE, because it will accept no other value anyway. A proposer
 * that writes the final value back makes the register final, whatever it has promised. */
static enum paxos_verdict final_step(struct paxos_reg *reg, const struct paxos_ask *ask)
{
    if (!paxos_is_final(&reg->accepted)) {
        *reg = paxos_final(ask->value.value, ask->value.value_len);
        return PAXOS_STORE;
    }
    return ask->phase == PAXOS_PREPARE || paxos_is_final(&ask->value) || PX_MUTANT == 61
               ? PAXOS_OK
               : PAXOS_NACK;
}

static enum paxos_verdict reg_step(const struct paxos_head *head, struct paxos_reg *reg,
                                   const struct paxos_ask *ask)
{
    if (ask->phase == PAXOS_READ)
        return PAXOS_OK;
    if (!ballot_is_senders(head, &ask->ballot))
        return PAXOS_NACK;
    if (paxos_is_final(&reg->accepted) ||
        (ask->phase == PAXOS_ACCEPT && paxos_is_final(&ask->value)))
        return final_step(reg, ask);
    switch ((enum paxos_phase)ask->phase) {
    case PAXOS_ACCEPT0:
        return paxos_accept0(reg, &ask->id, &ask->ballot, &ask->value);
    case PAXOS_PREPARE:
        return paxos_prepare(reg, &ask->ballot);
    case PAXOS_ACCEPT:
        return paxos_accept(reg, &ask->ballot, ask->create, &ask->value);
    case PAXOS_READ:
        break;
    }
    return PAXOS_NACK; /* Only a newer program knows this phase. */
}

enum paxos_verdict paxos_answer(const struct paxos_acceptor *a, const struct paxos_head *head,
                                struct paxos_reg *reg, const struct paxos_ask *ask,
                                struct paxos_answer *ret)
{
    enum paxos_verdict verdict;

    *ret = (struct paxos_answer){
        .id = ask->id, .seq = ask->seq, .phase = ask->phase, .ballot = ask->ballot
    };
    if (head->epoch != a->epoch) {
        VS_ASSERT(head->epoch < a->epoch); /* paxos_admit() has checked this. */
        ret->word = PAXOS_SAYS_EPOCH;
        return PAXOS_NACK;
    }
    VS_ASSERT(a->votes);
    verdict = reg_step(head, reg, ask);
    ret->word = verdict == PAXOS_NACK ? PAXOS_SAYS_NO : PAXOS_SAYS_OK;
    if (!paxos_is_final(&reg->accepted)) /* A proposer would try to exceed that ballot. */
        ret->promised = reg->promised;
    ret->accepted_at = reg->ballot;
    if (verdict != PAXOS_NACK && (ask->phase == PAXOS_PREPARE || ask->phase == PAXOS_READ))
        ret->accepted = reg->accepted;
    return verdict;
}
