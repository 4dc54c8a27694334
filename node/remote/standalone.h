/* standalone: reads a storage node over HTTP, for a command that has no metadata and so knows only
 * the node's address. The store has its own HTTP client, and supports only get, stat and list.
 *
 * Threads: as node/remote/store_http.h. Opening blocks. */
#ifndef VS_NODE_REMOTE_STANDALONE_H
#define VS_NODE_REMOTE_STANDALONE_H

#include "node/store/chunk_store.h"

/* Ask the node at `origin` for its cluster and uuid, and open it. Responses of any other node are
 * refused from then on. -VS_EDOWN: it does not respond; -EBADMSG: it is not a storage node;
 * -EINVAL: the address is invalid, or does not fit the identity of this process. */
int store_standalone_open(struct chunk_store **ret, const char *origin, struct vs_id *ret_cluster,
                          struct vs_id *ret_uuid);

#endif
