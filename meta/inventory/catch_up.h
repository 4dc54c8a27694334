/* catch_up: brings a replica's own copies of registers up to date.
 *
 * A replica that was down misses the values that the others have decided meanwhile. Reads do not
 * need them, but its sums (meta/acceptor/sums.h) do. A compare-and-set that cannot succeed changes
 * no value, but writes the current one to all acceptors if those that respond first disagree.
 *
 * Threads: any that may wait for the metadata. */
#ifndef VS_META_INVENTORY_CATCH_UP_H
#define VS_META_INVENTORY_CATCH_UP_H

#include "meta/client/client.h"
#include "meta/model/place_value.h"

/* Return a hash of a LIVE value. The *digest* of some registers is the sum of these. */
uint64_t catch_up_hash(const struct vs_id *id, const struct place_value *v);

/* `replica` is in this process, and `count` at most META_REGISTER_BATCH_MAX. If its copies have the
 * `digest` of the decided values, no message is sent. -EAGAIN: some copies are still outdated; or
 * an error of the metadata. */
int catch_up_registers(struct meta_client *replica, const struct vs_id *ids, uint32_t count,
                       uint64_t digest);

#endif
