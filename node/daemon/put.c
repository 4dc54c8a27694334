/* PUT of a fragment.
 *
 * Happy path: the headers say what it is; the body arrives in the memory that the store writes
 * from, and is checked: by its CRC table when all of it is there, if the client has sent the
 * table's checksum, else by its digest while it arrives. The store makes it durable; 201, or 200
 * when the same was there already. The CRC check saves 3+2 nodes hashing 1.67 GiB per GiB of video.
 * Failure modes: headers that are missing or wrong, a body that is not what they say: 400, and
 * nothing was stored. A client that goes away before the end has stored nothing; one that goes
 * after it has stored the fragment, and may send it again. */
#include "node/daemon/tickets.h"

#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/json.h"
#include "node/store/frag_digest.h"

#include <string.h>

struct put_req {
    struct node_req req; /* must be the first member */
    struct store_put put;
    struct frag_note note;
    bool has_table_crc;
    uint32_t table_crc;            /* checksum of the CRC table, as the client sent it */
    uint32_t crc[FRAG_BLOCKS_MAX]; /* CRC table of the received body */
    struct frag_digest digest;     /* of the received body, unless `has_table_crc` */
};

static bool digest_take(struct put_req *r)
{
    struct http_req *q = r->req.q;
    const char *sha = http_req_header(q, NODE_HEADER_SHA256);
    const char *crc64 = http_req_header(q, NODE_HEADER_CRC64);

    if (sha == NULL && crc64 != NULL) {
        if (frag_crc64_from_text(crc64, r->put.sha256) == 0)
            return true;
        node_reply_error(q, -EINVAL, "%s must be 16 hex digits.", NODE_HEADER_CRC64);
        return false;
    }
    if (sha != NULL && frag_sha_from_text(sha, r->put.sha256) == 0 &&
        !frag_digest_is_crc64(r->put.sha256))
        return true;
    node_reply_error(q, -EINVAL, "%s must be the SHA-256 of the body as 64 hex digits; it is %s.",
                     NODE_HEADER_SHA256, sha == NULL ? "missing" : "malformed");
    return false;
}

static bool headers_take(struct put_req *r)
{
    struct http_req *q = r->req.q;
    const char *note = http_req_header(q, NODE_HEADER_RECORD);
    const char *table_crc = http_req_header(q, NODE_HEADER_TABLE_CRC);

    if (!digest_take(r))
        return false;
    if (table_crc != NULL && frag_crcs_from_text(table_crc, r->crc) != 1) {
        node_reply_error(q, -EINVAL, "%s must be 8 hex digits.", NODE_HEADER_TABLE_CRC);
        return false;
    }
    r->has_table_crc = table_crc != NULL;
    r->table_crc = r->crc[0];
    if (note != NULL && frag_note_from_text(note, &r->note) < 0) {
        node_reply_error(
            q, -EINVAL,
            "%s must have the format "
            "kind=rs;k=3;m=2;chunk=BYTES;session=N;inode=N;seq=N;offset=N;name=percent-encoded.",
            NODE_HEADER_RECORD);
        return false;
    }
    if (frag_check(&r->req.key, &r->note, http_req_body_bytes(q)) < 0) {
        node_reply_err(&r->req, -EINVAL);
        return false;
    }
    return true;
}

void node_put_begin(struct http_req *q)
{
    struct put_req *r = node_req_new(q, sizeof(struct put_req), NODE_OP_PUT, true);

    if (r == NULL || !node_tickets_allow(&r->req, TICKET_PUT) || !headers_take(r))
        return;
    if (!r->has_table_crc && frag_digest_init(&r->digest, frag_digest_is_crc64(r->put.sha256)) < 0)
        node_reply_err(&r->req, -ENOMEM);
}

void node_put_body(struct http_req *q, const void *bytes, size_t len)
{
    struct put_req *r = http_req_state(q);

    if (!r->has_table_crc)
        frag_digest_update(&r->digest, bytes, len);
}

static void put_done(struct store_put *p)
{
    struct put_req *r = vs_container_of(p, struct put_req, put);
    struct http_req *q = r->req.q;
    struct vs_json *j;

    if (p->status < 0) {
        node_reply_err(&r->req, p->status);
        return;
    }
    VS_ASSERT(frag_table_crc(r->crc, frag_blocks(p->bytes)) == p->table_crc);
    r->req.bytes = p->bytes;
    node_reply_table(q, r->crc, (uint32_t)p->bytes);
    j = vs_json_object();
    vs_json_set_bool(j, "stored", true);
    vs_json_set_u64(j, "bytes", p->bytes);
    http_reply_json(q, p->existed ? 200 : 201, j);
}

static void put_store(struct http_req *q)
{
    struct put_req *r = http_req_state(q);

    chunk_store_put(r->req.node->store, &r->put);
}

/* Compute r->crc. Say whether the body matches the checksum in the headers. */
static bool body_is_right(struct put_req *r, const void *data, size_t bytes)
{
    unsigned blocks = frag_crc_table(data, bytes, r->crc);
    uint8_t sha[VS_SHA256_BYTES];

    if (r->has_table_crc)
        return frag_table_crc(r->crc, blocks) == r->table_crc;
    frag_digest_final(&r->digest, sha);
    return memcmp(sha, r->put.sha256, sizeof(sha)) == 0;
}

static void put_go(struct http_req *q)
{
    struct put_req *r = http_req_state(q);
    size_t bytes;
    const void *data = http_req_body(q, &bytes);
    const bool is_crc64 = frag_digest_is_crc64(r->put.sha256);
    const char *digest_header = is_crc64 ? NODE_HEADER_CRC64 : NODE_HEADER_SHA256;

    if (!body_is_right(r, data, bytes)) {
        node_reply_error(q, -EINVAL,
                         "The body of %zu bytes does not match the %s in %s; it was corrupted in "
                         "transit, send it again.",
                         bytes, r->has_table_crc || is_crc64 ? "checksum" : "SHA-256",
                         r->has_table_crc ? NODE_HEADER_TABLE_CRC : digest_header);
        return;
    }
    r->put.key = r->req.key;
    r->put.note = &r->note;
    r->put.data = data;
    r->put.bytes = bytes;
    r->put.is_metadata = http_req_header(q, NODE_HEADER_METADATA) != NULL;
    r->put.done = put_done;
    node_req_carry(&r->req, bytes, put_store);
}

void node_put_run(struct http_req *q)
{
    struct put_req *r = http_req_state(q);

    node_req_go(&r->req, put_go);
}

void node_put_end(struct http_req *q)
{
    struct put_req *r = http_req_state(q);

    if (r == NULL)
        return;
    frag_digest_close(&r->digest);
    node_req_end(q);
}
