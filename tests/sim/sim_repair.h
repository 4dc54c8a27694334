/* sim_repair: chunks that are repaired while stores fail, in a simulated world: what its files
 * share.
 *
 * Two healers work at the same time, as when a leader was replaced and does not know it yet. Each
 * checks chunk after chunk and audits stores; meta/repair/heal_plan and meta/consensus/frag_rule
 * decide. They crash and pause at any point; their requests arrive late. Meanwhile users store,
 * delete and recode chunks, and stores go down, come back, are emptied, lose fragments or die, and
 * whole machines go down.
 *
 * Registers change atomically here, since another system simulates how (tests/sim/sim_reg.h). No
 * fault destroys so much that a chunk would be lost without an error of the repair. */
#ifndef VS_TESTS_SIM_SIM_REPAIR_H
#define VS_TESTS_SIM_SIM_REPAIR_H

#include "meta/consensus/frag_rule.h"
#include "meta/repair/heal_plan.h"
#include "tests/sim/sim_world.h"

#define REPAIR_CHUNKS_MAX   12 /* in one schedule, deleted ones included */
#define REPAIR_STORES_MIN   6
#define REPAIR_STORES_MAX   20 /* in one schedule, dead ones included */
#define REPAIR_HEALERS      2
#define REPAIR_FRAGS_MAX    256            /* of one store */
#define REPAIR_REQUESTS_MAX 256            /* in flight */
#define REPAIR_AFTER_US     (60 * WORLD_S) /* a store that is down for longer counts as gone */
#define REPAIR_DELAY_US     (2 * WORLD_S)  /* a request arrives within this time */
#define REPAIR_USER         REPAIR_HEALERS /* sends requests, too */

/* The processes: each healer has its number, and this one never fails. */
#define REPAIR_OUTSIDE REPAIR_HEALERS

enum repair_timer { REPAIR_ARRIVE = 1, REPAIR_ANSWER, REPAIR_NEXT, REPAIR_USE, REPAIR_FAULT };

struct repair_frag {
    bool is_there, is_damaged;
    bool is_known; /* The store knows that it is damaged. */
    uint8_t chunk, index;
    uint32_t generation;
    struct vs_redundancy red; /* With the index it says what the bytes are. */
};

struct repair_store {
    uint32_t node;
    uint64_t domain, machine;
    enum vs_place place;
    bool is_up, is_leaving, is_dead;
    uint64_t down_since;
    struct repair_frag frag[REPAIR_FRAGS_MAX];
};

struct repair_chunk {
    struct vs_id id;
    bool is_uploading; /* Its session is open. */
    unsigned waiting;  /* fragments of the upload that are not durable yet */
    bool has_failed;   /* The upload has. */
    unsigned lost;     /* number of its fragments that faults destroyed */
    struct vs_form want;
    bool has_value;
    struct place_value value; /* of its register */
};

enum repair_kind { REPAIR_PUT = 1, REPAIR_DELETE, REPAIR_CHANGE, REPAIR_BURY };

/* A request to a store, or to the register of a chunk. */
struct repair_request {
    enum repair_kind kind; /* 0: unused */
    unsigned sender;       /* a healer, or REPAIR_USER */
    uint32_t life;         /* of the sender's job */
    unsigned chunk, store;
    struct repair_frag frag;
    uint32_t expected; /* generation of the register that REPAIR_CHANGE replaces */
    unsigned lost;     /* fragments of the chunk when the change was planned */
    struct place_value value;
};

enum repair_step {
    REPAIR_IDLE,
    REPAIR_READS,    /* the chunk's bytes */
    REPAIR_WRITES,   /* the new fragments */
    REPAIR_SETTLES,  /* the register */
    REPAIR_REMOVES,  /* the old fragments */
    REPAIR_JUDGES,   /* a fragment of a store that is audited */
    REPAIR_PREPARES, /* the register, before that fragment may go */
    REPAIR_DROPS,    /* that fragment */
};

struct repair_healer {
    enum repair_step step;
    uint32_t life; /* tells a late answer from that to the present step */
    unsigned waiting;
    bool has_failed;
    unsigned chunk; /* that is repaired, or checked next */
    unsigned lost;  /* fragments of that chunk when the repair was planned */
    struct place_value old, now;
    struct heal_plan plan;
    uint32_t to_audit; /* bit mask of stores */
    unsigned store;    /* that is audited */
    unsigned at;       /* the next of its fragments */
    unsigned idle;     /* chunks that were found whole, one after the other */
};

struct repair_sim {
    struct sim_world *w;
    unsigned chunks, stores;
    unsigned machines; /* over which the stores are spread */
    uint64_t fault_us;
    bool is_last_audit; /* Each store is audited once more after the faults. */
    struct repair_chunk chunk[REPAIR_CHUNKS_MAX];
    struct repair_store store[REPAIR_STORES_MAX];
    struct repair_request request[REPAIR_REQUESTS_MAX];
    struct repair_healer healer[REPAIR_HEALERS];
};

extern const struct sim_system sim_repair_system;

static inline unsigned repair_count(const struct vs_redundancy *red)
{
    return (unsigned)red->k + red->m;
}

static inline bool repair_is_live(const struct repair_chunk *c)
{
    return c->has_value && c->value.state == PLACE_LIVE;
}

/* sim_repair_store.c: stores and registers, and what happens to them */
void repair_store_add(struct repair_sim *s);
/* REPAIR_STORES_MAX: no such node */
unsigned repair_store_find(const struct repair_sim *s, uint32_t node);
/* Fragment i that a value names, as its store has it; NULL if it does not. */
struct repair_frag *repair_frag_find(struct repair_sim *s, unsigned chunk,
                                     const struct place_value *v, unsigned i);
/* Fragments that a value names and whose bytes are right; `up`: only those that can be read now. */
unsigned repair_good(struct repair_sim *s, unsigned chunk, const struct place_value *v, bool up);
void repair_map(const struct repair_sim *s, struct placement_map *map);
/* Return the number of failure domains that take fragments, without this store (NULL: with all). */
unsigned repair_domains(const struct repair_sim *s, enum vs_place place,
                        const struct repair_store *without);
void repair_send(struct repair_sim *s, const struct repair_request *r);
void repair_arrive(struct repair_sim *s, unsigned request);
void repair_fault(struct repair_sim *s);
void repair_stores_heal(struct repair_sim *s);

/* sim_repair_heal.c: the healers */
void repair_next(struct repair_sim *s, unsigned healer, uint32_t life);
void repair_answered(struct repair_sim *s, unsigned healer, uint32_t life, bool is_done);
void repair_restart(struct repair_sim *s, unsigned healer);

/* sim_repair_use.c: the users */
void repair_use(struct repair_sim *s);
void repair_use_answered(struct repair_sim *s, unsigned chunk, bool is_done);

#endif
