/* store_request: the checks of a request that all implementations of a chunk store share. */
#ifndef VS_NODE_STORE_STORE_REQUEST_H
#define VS_NODE_STORE_STORE_REQUEST_H

#include "node/store/chunk_store.h"

/* Check the parts of a request that need no data. Returns 0 or -EINVAL. */
int store_put_check(const struct store_put *p);
int store_get_check(const struct store_get *g);
/* Return whether a list has a fragment that is known to be damaged, or is not. */
bool store_list_wants(const struct store_list *l, bool is_damaged);
/* Return how many bytes to read from a payload of `payload_bytes`; 0 for a
 * range beyond its end. -EINVAL: the range ends inside a block. */
int64_t store_get_bytes(const struct store_get *g, uint32_t payload_bytes);

#endif
