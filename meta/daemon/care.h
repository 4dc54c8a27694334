/* care: repairs the chunks of a cluster while this metadata replica is the leader.
 *
 * Happy path: the leader is connected to all storage nodes, and rebuilds lost and damaged fragments
 * (meta/repair/heal.h). Failure: for a moment two replicas may both act as the leader. That is
 * harmless, because each register is changed by compare-and-set.
 *
 * Threads: it has its own; any thread may call meta_care_report(). */
#ifndef VS_META_DAEMON_CARE_H
#define VS_META_DAEMON_CARE_H

#include "meta/client/client.h"
#include "meta/client/maintenance.h"
#include "meta/repair/heal.h"

#define META_CARE_LOOK_MS 1000 /* pause between two checks whether this replica leads */

struct meta_care;

struct meta_care_config {
    struct meta_client *meta;
    int64_t repair_after_ns;
    bool (*leads)(void *arg); /* says whether this replica is the leader; must not wait */
    void *arg;
};

/* -ENOMEM, -EAGAIN. */
int meta_care_start(struct meta_care **ret, const struct meta_care_config *config);
/* Return the progress of the repair. ret->is_known is false if this replica is not the leader, or
 * `c` is NULL. */
void meta_care_report(struct meta_care *c, struct repair_report *ret);
/* Do not rebuild the fragments of these nodes while they are down. `c` may be NULL. */
void meta_care_set_maintenance(struct meta_care *c, const struct maintenance *m);
/* Let the next turn ask every node for its health, and wait for the answers. `c` may be NULL. */
void meta_care_want_health(struct meta_care *c);
void meta_care_stop(struct meta_care *c); /* NULL is allowed. */

#endif
