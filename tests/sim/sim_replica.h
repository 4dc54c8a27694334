/* sim_replica: a replica of the simulated registers: its disk, its acceptor, its coordinator. */
#ifndef VS_TESTS_SIM_SIM_REPLICA_H
#define VS_TESTS_SIM_SIM_REPLICA_H

#include "meta/consensus/coord.h"
#include "meta/consensus/fence.h"
#include "tests/sim/sim_reg_msg.h"

#define REG_OPS_MAX 96 /* in flight at one coordinator */

struct reg_config {
    uint64_t epoch;
    uint8_t n;
    uint8_t member[PAXOS_ACCEPTORS_MAX]; /* replicas, ascending; pid is the number plus 1 */
};

struct reg_cell {
    struct paxos_reg reg;
    struct reg_value value; /* reg.accepted.value */
    uint64_t batch;         /* that stored it */
};

/* acceptor/ of a replica. */
struct reg_disk {
    bool identity; /* false: an empty disk */
    bool votes;
    bool whole;    /* voted in the epoch before this one until it left that */
    bool newcomer; /* this epoch begins with what it has collected */
    uint8_t begin; /* who began this epoch with the records they had: a mask of replicas */
    uint32_t pid, inc;
    uint64_t batches;
    struct reg_config config;
    struct reg_cell cell[REG_KEYS_MAX];
    struct reg_ranges ranges;
};

/* What a newcomer (active) or a late member has collected; in memory. */
struct reg_join {
    bool active, late;
    bool fencing;    /* the background copy is over */
    uint8_t attempt; /* answers to an earlier one are not heard */
    uint8_t begin;   /* late: as reg_disk.begin, of the epoch that is open */
    uint32_t voters; /* who has said that it is, by their numbers in it */
    unsigned ticks;
    struct paxos_fence fence;
    struct reg_config from; /* who is asked */
    uint8_t next[PAXOS_ACCEPTORS_MAX];
    struct reg_cell start[REG_KEYS_MAX]; /* the highest of all that were asked */
};

struct reg_op {
    struct paxos_coord_op coord;
    bool used;
    uint8_t key, what, reply_to, i;
    uint32_t client_op;
    struct paxos_ballot floor; /* no result may lie below */
    struct reg_value value, expect, space, made;
};

struct reg_replica {
    struct reg_disk disk;
    struct paxos_acceptor acceptor;
    struct paxos_coord coord;
    struct paxos_coord_op *coord_memory[PAXOS_COORD_MEMORY(REG_OPS_MAX)];
    uint64_t id_seq;   /* ids given out in this life */
    uint64_t awake_at; /* its incarnation is durable then */
    uint64_t sync_at;  /* all that is in memory is durable then */
    uint64_t wake_at;  /* the coordinator's timer */
    uint32_t wake_timer;
    bool asking;  /* whether its epoch is open */
    unsigned ops; /* op[0 .. ops) may be used */
    struct reg_op op[REG_OPS_MAX];
};

#endif
