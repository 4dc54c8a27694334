/* heal_plan: decides how to repair a chunk whose fragments are not all where they should be.
 *
 * A fragment whose store is up gets its bytes again there, under the key that the register names,
 * unless that store is full and another one is not. A
 * fragment whose store is lost, or is being emptied, moves to another store, in a failure domain
 * that holds no other fragment of the chunk. So do fragments of a crowded machine. A chunk that is
 * to have another redundancy is coded anew, all its fragments as the next generation. One that
 * belongs into another place, such as a bucket, moves there fragment by fragment. A fragment of a
 * whole chunk may move to an emptier store. Failure modes: without a spare domain the fragment
 * stays as it is, and the plan says so; with fewer than k readable fragments the chunk is lost.
 *
 * Pure. */
#ifndef VS_META_REPAIR_HEAL_PLAN_H
#define VS_META_REPAIR_HEAL_PLAN_H

#include "meta/model/file_set.h"

/* What is known about a fragment that the register names. */
enum heal_frag {
    HEAL_FRAG_THERE,   /* It can be read, and may stay. */
    HEAL_FRAG_LEAVING, /* It can be read, and its store is being emptied. */
    HEAL_FRAG_MISSING, /* Its store is up, but lacks it or knows that it is damaged. */
    HEAL_FRAG_WRONG,   /* Its store has it, but returns wrong bytes. */
    HEAL_FRAG_AWAY,    /* Its store is down, perhaps only for a moment. */
    HEAL_FRAG_GONE,    /* Its store has been down for too long, or was removed. */
};

enum heal_step {
    HEAL_STAY,
    HEAL_PUT_BACK, /* write it again where it was, under the same key */
    HEAL_MOVE,     /* write it to node `to`, as the next generation, and change the register */
};

enum heal_verdict {
    HEAL_WHOLE, /* nothing has to be done */
    HEAL_WORK,  /* at least one fragment can be made again */
    HEAL_WAIT,  /* fragments are missing, and no store can take them now */
    HEAL_LOST,  /* fewer than k fragments can be read now */
};

struct heal_plan {
    enum heal_verdict verdict;
    unsigned spare; /* number of fragments that may still be lost before the chunk is */
    /* number of fragments for which there is no store; the caller advises to add one */
    unsigned no_place;
    /* The chunk is whole, but not where it should be, and no store there can take it now. */
    bool is_elsewhere;
    struct vs_redundancy red; /* redundancy of the chunk after the plan; frag[] has its fragments */
    struct {
        enum heal_step step;
        uint32_t to;
    } frag[VS_EC_N_MAX];
};

/* Return how and where a chunk is stored now. Nodes whose place is not known do not count. */
struct vs_form heal_plan_form(const struct place_value *v, const struct placement_map *map);

/* Make the plan for a chunk. `v` is LIVE, and state[] has one entry for each of its fragments.
 * `map` has the nodes as they are now; a node of `v` that it does not know counts as gone. `want`
 * is the form that the chunk is to have if there are enough domains for it, or NULL for the one it
 * has. A lost fragment gets any place rather than none. `set` is the disk set of its file, or NULL.
 * New fragments go there if it has room, and so do those of a chunk that is whole. */
void heal_plan_make_on(const struct vs_id *id, const struct place_value *v,
                       const enum heal_frag state[], const struct placement_map *map,
                       const struct vs_form *want, const struct file_set *set,
                       struct heal_plan *ret);
/* The same during a deletion hold: plan only what adds redundancy, or copies a fragment off a node
 * that is being emptied. `want` applies only if the chunk survives more losses with it than with
 * the best repair of its present scheme, or if single parity replaces two copies. */
void heal_plan_make_in_hold(const struct vs_id *id, const struct place_value *v,
                            const enum heal_frag state[], const struct placement_map *map,
                            const struct vs_form *want, struct heal_plan *ret);
/* placement_is_crowded() for the nodes of `v`. */
bool heal_plan_is_crowded(const struct place_value *v, const struct placement_map *map);
/* Say whether two fragments share a failure domain although there are enough domains for all, or a
 * fragment can leave a crowded machine. Then the plan parts them. */
bool heal_plan_can_part(const struct place_value *v, const struct placement_map *map);
/* Make the value that the register `v` gets by this plan, without the hashes of new fragments.
 * Returns false if it stays as it is: then fragments are only written again where they were. */
bool heal_plan_value(const struct heal_plan *plan, const struct place_value *v,
                     struct place_value *ret);

#endif
