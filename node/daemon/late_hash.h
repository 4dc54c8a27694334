/* late_hash: computes the SHA-256 of a fragment that was stored with a CRC-64
 * (node/store/frag_digest.h), for clients that expect one in the response to a GET or HEAD. */
#ifndef VS_NODE_DAEMON_LATE_HASH_H
#define VS_NODE_DAEMON_LATE_HASH_H

#include "node/daemon/node.h"

/* Returns false if the response can use `digest` as it is. Otherwise this reads the payload,
 * replaces `digest` by its SHA-256 unless it is damaged, and calls resume(r->q) on a
 * thread of the store. After an error it responds instead. */
bool node_late_hash_start(struct node_req *r, uint8_t digest[VS_SHA256_BYTES], http_req_fn *resume);

/* Add the header for a digest of either kind. */
void node_reply_digest(struct http_req *q, const uint8_t digest[VS_SHA256_BYTES]);

#endif
