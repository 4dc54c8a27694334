/* recover_choice: which library `vstackfs recover` works on, with which nodes, and what it does.
 *
 * Happy path: the most explicit evidence decides. Failure: where it is ambiguous, nothing is
 * chosen.
 *
 * Pure. Threads: any. */
#ifndef VS_FS_ADMIN_RECOVER_RECOVER_CHOICE_H
#define VS_FS_ADMIN_RECOVER_RECOVER_CHOICE_H

#include "common/base/id.h"
#include "meta/replica/history_id.h"
#include <stddef.h>

/* How a node was found, the most explicit way first. */
enum recover_origin {
    RECOVER_GIVEN,      /* --disk */
    RECOVER_CONFIGURED, /* mount.conf or cluster.json */
    RECOVER_RECORDED,   /* the present metadata */
    RECOVER_IN_DATA,
    RECOVER_ELSEWHERE,
};

struct recover_candidate {
    struct vs_id library, uuid; /* zero if it cannot be read */
    enum recover_origin origin;
    bool is_used; /* set by recover_choose_copies() */
};

struct recover_hints {
    const char *prefix; /* --library, or NULL */
    struct vs_id own;   /* the library of the present metadata or cluster.json; zero if unknown */
    /* That library has no file and lies wholly in the data directory, as after the first start of
     * the unit on a new machine. It gives way to any other. */
    bool is_own_empty;
};

/* `nodes` is ordered by origin. -ENOENT: there is no such library; -ENOTUNIQ: there are several. */
int recover_choose_library(const struct recover_candidate nodes[], size_t count,
                           const struct recover_hints *hints, struct vs_id *ret);

/* Mark one copy of each node of the library as used, and return their number. -ENOTUNIQ: two copies
 * have the same origin, and `ret_clones` has their indexes. */
int recover_choose_copies(struct recover_candidate nodes[], size_t count,
                          const struct vs_id *library, size_t ret_clones[2]);

enum recover_state {
    RECOVER_MISSING,
    RECOVER_DAMAGED,
    RECOVER_FOREIGN, /* a replica with another history than most */
    RECOVER_EMPTY,   /* of an empty library that gives way */
    RECOVER_OLD,
    RECOVER_CURRENT,
};

enum recover_action {
    RECOVER_NOTHING,
    RECOVER_REPLACE, /* the replicas that are missing, damaged or foreign */
    RECOVER_SALVAGE,
    RECOVER_KEEP,
    RECOVER_MERGE, /* a salvage into the present metadata */
};

/* Return the index of a history that matches most of these `count`, which is at least 1. */
unsigned recover_choose_history(const struct history_id histories[], unsigned count);

/* The state of a library whose `count` replicas have these states. A minority proves nothing. */
enum recover_state recover_combine_states(const enum recover_state states[], unsigned count);

struct recover_findings {
    enum recover_state state;
    bool has_lost_replica;
    bool is_behind; /* It is current, but the nodes have changes of another history. */
};

/* Return an enum recover_action, or -ENODATA if there is no metadata to keep. */
int recover_choose_action(const struct recover_findings *found, bool should_keep);

#endif
