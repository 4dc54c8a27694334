/* horizon: reads from the namespace which ids belong to closed upload sessions
 * (meta/consensus/reclaim.h). Entries may be applied meanwhile, because a session never opens
 * again.
 *
 * Threads: any. */
#ifndef VS_META_NAMES_HORIZON_H
#define VS_META_NAMES_HORIZON_H

#include "meta/consensus/reclaim.h"
#include "meta/kv/kv.h"

/* Call ns_horizon_close() afterwards, also after an error. -ENOMEM, or an error of reading. */
int ns_horizon_load(struct kv *kv, struct reclaim_horizon *ret);
void ns_horizon_close(struct reclaim_horizon *h);

#endif
