/* census_keeper_impl: what census_keeper.c (the reports) and census_survey.c share. */
#ifndef VS_META_INVENTORY_CENSUS_KEEPER_IMPL_H
#define VS_META_INVENTORY_CENSUS_KEEPER_IMPL_H

#include "common/os/worker.h"
#include "meta/inventory/census_keeper.h"
#include "meta/inventory/node_proof.h"

/* The state of the nodes and the metadata at one moment. */
struct census_view {
    int64_t began_ns;  /* of taking it */
    uint64_t source;   /* the acceptor that has the sums */
    uint64_t hardware; /* digest of which nodes are up, and of their disks and machines */
    uint64_t contents; /* digest of what is stored */
    bool has_unheard;  /* a node of the library is STORE_UNHEARD, or none is known yet */
    struct store_held held[NODES_MAX + 1]; /* by node number; `run` is 0 if unknown */
};

/* The sums, compared with the nodes. */
struct census_look {
    struct census_view view;
    struct chunk_sums *sums; /* NULL if the metadata has none; the owner frees it */
    uint64_t missing[NODES_MAX + 1];
    struct node_finding nodes; /* of all nodes together */
};

/* A complete count, and the state in which it began. */
struct census_memo {
    bool is_valid;
    struct census census;
    uint64_t hardware, contents;
    int64_t began_ns, ended_ns, work_ns;
};

struct census_keeper {
    struct census_keeper_config config;
    struct vs_worker worker;
    pthread_mutex_t lock;   /* guards the rest */
    pthread_cond_t changed; /* A survey has ended, or has used its first slice. */
    uint64_t source;        /* to which the proofs refer */
    struct node_proof proof[NODES_MAX + 1];
    struct census_memo surveyed, reported;
    int64_t void_until_ns; /* The last survey was void, and rests until then. */
    /* of `surveyed` */
    struct vs_buf lost;
    char *lost_text;
    int64_t lost_text_expires_ns; /* A later report has it made again. */
    bool is_description_due;
    /* The survey that is to give the next count. Others that still run give none. */
    struct census_survey *survey;
    uint64_t survey_hardware;
    bool is_survey_paced;
    bool is_survey_wanted; /* The worker is about to begin one. */
    bool is_survey_needed; /* by the last report; otherwise the worker abandons its own */
    int64_t wait_until_ns; /* Reports wait for this survey until then at most. */
    bool is_stopping;
};

/* ---- census_keeper.c ---- */

/* `l` is zeroed. Errors: those of the metadata, -ENOMEM. */
int census_look_take(struct census_keeper *k, struct census_look *l);

/* ---- census_survey.c ---- */

/* Make the worker begin a survey, unless a fitting one runs. The caller holds k->lock. */
void census_survey_want(struct census_keeper *k, uint64_t hardware);
/* Wait until no survey runs. False: it takes too long. The caller holds k->lock. */
bool census_survey_await(struct census_keeper *k);
vs_worker_fn census_survey_work;

#endif
