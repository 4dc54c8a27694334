/* heal_pass: finds the chunks that need repair, by walking over all registers
 * (meta/inventory/census_walk.h). It decides from memory, and touches no data disk.
 *
 * Happy path: a survey counts the chunks by level, which is the number of fragments that they can
 * still lose. If all fit into the queue, that is the only walk. Otherwise there is one sweep for
 * each level that occurs, the lowest first, which pauses while the queue is long. So a pass takes
 * at most 1 + HEAL_LEVELS walks, however large the library is. The survey also gives the count for
 * reports (meta/inventory/census_keeper.h). The audit is a sweep over all levels that its owner
 * paces.
 *
 * Failure: a page that cannot be read is tried again. A chunk that no node can take is counted as
 * waiting, and not queued.
 *
 * Threads: one at a time; the steps wait for the metadata and the stores. */
#ifndef VS_META_REPAIR_HEAL_PASS_H
#define VS_META_REPAIR_HEAL_PASS_H

#include "meta/inventory/census_keeper.h"
#include "meta/repair/heal_chunk.h"
#include "meta/repair/heal_state.h"
#include "meta/tiering/heal_forms.h"

#define HEAL_LEVELS (VS_EC_M_MAX + 2) /* the last one is for copies of manifest segments */

enum heal_phase { HEAL_IDLE, HEAL_SURVEY, HEAL_SWEEP };

/* What the walks over registers and over files share. The owner keeps it up to date. */
struct heal_context {
    const struct heal_env *env;
    struct heal_forms *forms;
    struct census_keeper *census;
    struct redundancy_domains domains;
    struct heal_queue queue[HEAL_KINDS];
    uint32_t queue_max; /* A walk pauses when its queues have so many entries. */
};

struct heal_pass {
    struct heal_context *ctx;
    enum heal_phase phase;
    uint64_t total;   /* number of chunks that the survey found */
    uint64_t left;    /* number of those that were not queued yet */
    uint64_t waiting; /* number of chunks that no node can take; the owner may add to it */
    bool is_blocked;  /* A repair has to wait, perhaps for a node that is away. */
    bool is_auditing;
    /* private from here on */
    unsigned levels; /* bits of the levels that are left; the lowest is being swept */
    bool is_at_end, has_overflowed;
    struct vs_id after, audit_after;
    struct census_listener listener;
    struct census_survey *survey; /* from the first step of HEAL_SURVEY to its last */
};

/* Begin a new pass, which replaces a running audit, and empty the queue of repairs. */
void heal_pass_begin(struct heal_pass *p);
void heal_pass_close(struct heal_pass *p);
/* Say whether heal_pass_step() can do something now. */
bool heal_pass_is_ready(const struct heal_pass *p);
/* Check one page, or go on to the next level. Returns how long to pause then, or the error of the
 * metadata. */
int64_t heal_pass_step(struct heal_pass *p);

void heal_audit_begin(struct heal_pass *p);
/* Check one page. Returns 0, or the error of the metadata. */
int heal_audit_step(struct heal_pass *p);

/* Fill in the members of a state that belong to the pass, and continue from them. */
void heal_pass_save(const struct heal_pass *p, struct heal_state *ret);
void heal_pass_restore(struct heal_pass *p, const struct heal_state *state);

#endif
