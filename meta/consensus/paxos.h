/* paxos: how the register of a chunk may change at one acceptor.
 *
 * A register holds one value, agreed on by ballots (docs/CHUNKPAXOS.md; Lamport, "Paxos Made
 * Simple", 2001; Rystsov, "CASPaxos", 2018). Steps change a struct paxos_reg in memory; PAXOS_STORE
 * means that the register must be durable before the answer is sent. The values have no meaning
 * here.
 *
 * Pure: nothing is allocated; the memory of a value belongs to the code that made it. Threads:
 * none. */
#ifndef VS_META_CONSENSUS_PAXOS_H
#define VS_META_CONSENSUS_PAXOS_H

#include "common/base/id.h"
#include <stddef.h>
#include <stdint.h>

#define PAXOS_OPS_KEPT        4
#define PAXOS_VALUE_BYTES_MAX (64u << 10)

/* Ballots are compared by these fields in this order. `pid` is never 0, so all zero means no
 * ballot. Only the owner of a new id uses round 0. */
struct paxos_ballot {
    uint64_t round;
    uint32_t pid, inc; /* the proposer and its incarnation */
};

/* Identifies one change by the process that requested it and a sequence number there. All zero
 * means no change. A repeated request has the same paxos_op and is recognised by it. */
struct paxos_op {
    uint32_t pid, inc;
    uint64_t seq;
};

struct paxos_op_done {
    struct paxos_op op;
    uint64_t version; /* the version of the value that `op` made */
};

/* An accepted value with its version and last operations. It is sent and stored as a whole. */
struct paxos_accepted {
    uint64_t version;                             /* version of the value; the first is 1 */
    struct paxos_op_done last_op[PAXOS_OPS_KEPT]; /* the newest operation first */
    const uint8_t *value;                         /* not owned */
    size_t value_len;
};

/* The register of an id. All zero means that it does not exist: nothing was promised or
 * accepted. */
struct paxos_reg {
    struct paxos_ballot promised;
    struct paxos_ballot ballot; /* ballot of `accepted`; all zero when nothing is accepted */
    struct paxos_accepted accepted;
};

enum paxos_verdict {
    PAXOS_NACK,  /* refused: the ballot must be higher than reg->promised and reg->ballot */
    PAXOS_OK,    /* granted, and the register is unchanged */
    PAXOS_STORE, /* granted; make the register durable before the answer */
};

int paxos_ballot_cmp(const struct paxos_ballot *a, const struct paxos_ballot *b);
bool paxos_ballot_is_none(const struct paxos_ballot *b);
bool paxos_op_is_none(const struct paxos_op *op);
bool paxos_same_value(const struct paxos_accepted *a, const struct paxos_accepted *b);
/* Return the successor of `cur` (all zero if there is none) when `op` sets a new value. */
struct paxos_accepted paxos_follow(const struct paxos_accepted *cur, const struct paxos_op *op,
                                   const void *value, size_t value_len);
/* Return the version that `op` made, if it is one of the last PAXOS_OPS_KEPT operations; otherwise
 * 0. */
uint64_t paxos_op_version(const struct paxos_accepted *a, const struct paxos_op *op);

/* Return a final register: it has accepted `value`, a TOMB, with a ballot and a version above all
 * others, and never changes again. A reclaimed id reads as one (meta/consensus/reclaim.h). */
struct paxos_reg paxos_final(const uint8_t *value, size_t value_len);
bool paxos_is_final(const struct paxos_accepted *a);

/* The first proposal for a new id, by the owner of the id and without phase 1. It is refused if the
 * register has promised or accepted anything other than this same proposal. */
enum paxos_verdict paxos_accept0(struct paxos_reg *reg, const struct vs_id *id,
                                 const struct paxos_ballot *b, const struct paxos_accepted *a);

/* Phase 1. Round 0 is refused. */
enum paxos_verdict paxos_prepare(struct paxos_reg *reg, const struct paxos_ballot *b);

/* Phase 2. With `create` the proposer has read the register as missing, so it must be missing here,
 * too. */
enum paxos_verdict paxos_accept(struct paxos_reg *reg, const struct paxos_ballot *b, bool create,
                                const struct paxos_accepted *a);

/* Compute the new value from the current one, which is NULL if there is none. Returns 0 and the new
 * value, whose memory must stay valid until the register is stored; 1 to keep the current value,
 * which counts as success; or a negative code to refuse the change. */
typedef int paxos_change_fn(void *arg, const uint8_t *cur, size_t cur_len, const uint8_t **ret_new,
                            size_t *ret_new_len);

#endif
