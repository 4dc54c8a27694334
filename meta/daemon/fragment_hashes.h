/* fragment_hashes: asks storage nodes for the SHA-256 of fragments whose register has only a CRC-64
 * (node/store/frag_digest.h). Each node reads and hashes its fragment for this. */
#ifndef VS_META_DAEMON_FRAGMENT_HASHES_H
#define VS_META_DAEMON_FRAGMENT_HASHES_H

#include "meta/client/client.h"
#include "meta/model/place_value.h"

/* Replace the CRC-64 digests in `v` by SHA-256 hashes. A digest stays if its node is down or has no
 * intact fragment. `nodes` is an answered META_NODES request with `nodes_now`. The call waits for
 * the nodes. Errors are local: -ENOMEM, -EMFILE, -EAGAIN. Threads: any. */
int fragment_hashes_fetch(const struct vs_id *chunk, struct place_value *v,
                          const struct meta_req *nodes);

#endif
