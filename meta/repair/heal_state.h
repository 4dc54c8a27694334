/* heal_state: the progress of the repair, which the metadata keep so that it survives a restart or
 * a change of the leader. It is JSON in an attribute of the root folder (docs/FORMAT.md).
 *
 * It only saves work: a position that is too old makes chunks be checked twice, and without any
 * state the audit begins. Releases that do not know it ignore it.
 *
 * Threads: any that may wait for the metadata. */
#ifndef VS_META_REPAIR_HEAL_STATE_H
#define VS_META_REPAIR_HEAL_STATE_H

#include "common/base/node_set.h"
#include "meta/client/client.h"

/* Has no padding, so that it can be compared with memcmp(). Flags are 0 or 1. */
struct heal_state {
    uint64_t layout;   /* heal_stores_layout() at the last pass; 0: there is no state */
    uint64_t settings; /* heal_forms.digest for which the file positions are valid */
    uint64_t audit_day;
    struct node_set gone; /* nodes (number - 1) whose fragments are being rebuilt elsewhere */
    /* the walk over registers (meta/repair/heal_pass.h) */
    uint64_t pass_due; /* A new pass is needed, after the one in `levels`. */
    uint64_t levels;   /* bits of the sweeps that are left; `after` belongs to the lowest */
    uint64_t total, left, waiting;
    uint64_t auditing;
    struct vs_id after, audit_after;
    /* the walk over files (meta/repair/heal_files.h) */
    uint64_t files; /* enum heal_files_mode */
    uint64_t files_after;
    uint64_t to_recode, to_gather, found_to_recode, found_to_gather;
};

/* A state that is missing or cannot be parsed is zeroed. Errors are those of the metadata. */
int heal_state_read(struct meta_client *meta, struct heal_state *ret);
int heal_state_write(struct meta_client *meta, const struct vs_clock *clock,
                     const struct heal_state *state);

#endif
