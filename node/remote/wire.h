/* wire: the paths, header names and HTTP statuses that a storage node and its clients use.
 * node/store/frag_text.h has the texts of keys and descriptions.
 *
 *   GET, HEAD, PUT, DELETE  /chunk/{key}
 *   GET                     /list?after={key}&max={1 .. NODE_LIST_MAX}: one key per line, fewer
 *                           than max lines are the end
 *
 * Pure. Threads: any. */
#ifndef VS_NODE_REMOTE_WIRE_H
#define VS_NODE_REMOTE_WIRE_H

#define NODE_CHUNK_PATH         "/chunk/"
#define NODE_LIST_PATH          "/list"
#define NODE_HEALTH_PATH        "/health"
#define NODE_PING_PATH          "/ping"
#define NODE_METRICS_PATH       "/metrics"
#define NODE_SCRUB_PATH         "/scrub"
#define NODE_ACKNOWLEDGE_PATH   "/acknowledge"
#define NODE_MARK_REMOVED_PATH  "/mark-removed"
#define NODE_MARK_IN_USE_PATH   "/mark-in-use"
#define NODE_RAISE_VERSION_PATH "/raise-version"
#define NODE_METAS_PATH         "/metas"
#define NODE_FAULTS_PATH        "/faults"
#define NODE_LIST_LINE_BYTES    (FRAG_KEY_TEXT_BYTES + sizeof(" 4294967295")) /* with its size */
#define NODE_LIST_MAX           1024u /* most keys that one page may have */

#define NODE_HEADER_SHA256    "X-Vstack-SHA256" /* SHA-256 of the payload, 64 hex digits */
/* CRC-64 of a payload that has no stored SHA-256, 16 hex digits */
#define NODE_HEADER_CRC64     "X-Vstack-CRC64"
/* with NODE_DIGEST_STORED: the client accepts either kind of digest */
#define NODE_HEADER_DIGEST    "X-Vstack-Digest"
#define NODE_DIGEST_STORED    "stored"
#define NODE_HEADER_RECORD    "X-Vstack-Record" /* description of the chunk */
/* CRC table of the whole payload; missing when the payload is empty */
#define NODE_HEADER_TABLE     "X-Vstack-CRC32C"
#define NODE_HEADER_TABLE_CRC "X-Vstack-Table-CRC32C" /* frag_table_crc(), 8 hex digits */
#define NODE_HEADER_DAMAGED                                                                        \
    "X-Vstack-Damaged" /* "1" if the store knows that the payload is damaged */
/* error word that accompanies an error status */
#define NODE_HEADER_ERROR    "X-Vstack-Error"
/* id of the node that the request is meant for */
#define NODE_HEADER_NODE     "X-Vstack-Node"
/* uuid, in hex digits, of the store that the request is meant for */
#define NODE_HEADER_STORE    "X-Vstack-Store"
/* signed permission to store or delete the fragment (meta/consensus/ticket.h) */
#define NODE_HEADER_TICKET   "X-Vstack-Ticket"
/* "1": the fragment belongs to the snapshot or log of the metadata */
#define NODE_HEADER_METADATA "X-Vstack-Metadata"
/* RFC 9218: the urgency of a prefetch for a player, and for a copy */
#define NODE_HEADER_PRIORITY "Priority"
#define NODE_PRIORITY_SOON   "u=5"
#define NODE_PRIORITY_LATER  "u=7"

/* Return the HTTP status and the error word for a result of the chunk store. For 0 or a positive
 * result they are 200 and "". */
unsigned node_http_status(int err);
const char *node_error_word(int err);
/* Return the result for an HTTP status. `word` is the value of NODE_HEADER_ERROR; NULL or "" when
 * there was none. 2xx is 0. An error status without the word that a storage node would send is
 * -VS_EDOWN, because nobody knows whether the request was carried out. */
int node_error_from_http(unsigned http_status, const char *word);

#endif
