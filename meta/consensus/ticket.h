/* ticket: what a client may store on a storage node, or delete there, as the metadata says it. A
 * replica signs a ticket (common/cluster/signature.h), the client sends it along, and the node
 * checks it.
 *
 * TICKET_PUT    These ids were reserved for an upload: fragments of such chunks and segments may be
 *               stored on any node, since the client chooses the nodes. No id is reserved twice.
 * TICKET_DELETE The register of a chunk, as a quorum has it: the node may delete what frag_rule()
 *               allows by it. This stays true for ever, so it does no harm if such a ticket is used
 *               twice: a fragment that was stored again since has a higher generation, or is named.
 *
 * Pure. */
#ifndef VS_META_CONSENSUS_TICKET_H
#define VS_META_CONSENSUS_TICKET_H

#include "common/base/err.h"
#include "meta/consensus/frag_rule.h"

/* Uploads can take long, because a recorder may write for weeks. */
#define TICKET_PUT_S     (INT64_C(30) * 86400)
/* The end of a ticket is a time of the clock of its replica, and is compared with that of a node: a
 * clock that is a day ahead makes every ticket for deleting an ended one. */
#define TICKET_DELETE_S  (INT64_C(86400))
#define TICKET_BYTES_MAX 256

enum ticket_op { TICKET_PUT = 1, TICKET_DELETE = 2 };

struct ticket {
    uint8_t op;     /* enum ticket_op */
    uint64_t end_s; /* in seconds since 1970 */
    /* PUT: sequence numbers of the reserved ids */
    uint64_t first;
    uint32_t count;
    /* DELETE: value of the register, without hashes */
    struct vs_id chunk;
    struct place_value place;
};

/* Append the encoded ticket to `ret`. -EINVAL, -ENOMEM. */
int ticket_encode(const struct ticket *t, struct vs_buf *ret);
/* Decode a ticket. -VS_ECORRUPT, -VS_ENEWER. */
int ticket_decode(const void *bytes, size_t len, struct ticket *ret);

/* Say whether the ticket allows `op` on the fragment `key` now. `node` is the number of the node
 * that has the fragment; 0: it is not known yet, and a fragment that could be named is kept. If
 * not, `why` is the reason: a text that follows "its ticket ". */
bool ticket_allows(const struct ticket *t, enum ticket_op op, const struct frag_key *key,
                   uint32_t node, int64_t now_s, char why[VS_WHY_BYTES]);

#endif
