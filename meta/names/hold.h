/* hold: decides which released ids may be deleted. Replaced content is kept as long as a live mount
 * may still be reading it.
 *
 * This is a grace period, as in epoch-based reclamation (Fraser, Practical lock-freedom, 2004). A
 * released id has the slot of the entry that replaced it. With its keep-alives each mount reports a
 * slot: it reads nothing that was replaced up to there, except content of the inodes that it names
 * (MOUNT, meta/model/ns_entry.h). An id may be deleted when this is true for every live mount. The
 * reported slots never decrease, so an answer from an older copy of the namespace is still safe.
 * Failure: a mount that sends no keep-alives prevents all deletion until another mount ends it
 * (fs/mount/peers/mount_lease.h).
 *
 * Threads: any, each with its own struct. */
#ifndef VS_META_NAMES_HOLD_H
#define VS_META_NAMES_HOLD_H

#include "meta/kv/kv.h"
#include "meta/model/record.h"

struct ns_hold {
    uint64_t caught_up_slot; /* lowest slot that a live mount has reported */
    struct vs_buf pins;      /* inodes (u64) that live mounts have named as exceptions */
};

/* Load the reports of all live mounts. Call this before the released ids are read, so that it does
 * not allow the deletion of ids that are released later. On an error `h` is closed. */
int ns_hold_load(struct kv *kv, struct ns_hold *h);
void ns_hold_close(struct ns_hold *h); /* A zeroed struct is allowed. */

bool ns_hold_frees(const struct ns_hold *h, const struct ns_released *r);

#endif
