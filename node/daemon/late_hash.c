/* Hashes a stored payload on demand.
 *
 * Happy path: the payload is read block by block, so a request needs little memory. The SHA-256 is
 * reported only if the same bytes have the stored CRC-64.
 * Failure modes: a damaged payload keeps its CRC-64, because its SHA-256 is unknown. Other errors
 * of the store become the response. */
#include "node/daemon/late_hash.h"

#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/hex.h"
#include "node/store/frag_digest.h"

#include <stdlib.h>
#include <string.h>

struct late_hash {
    struct node_req *req;
    uint8_t *digest;
    http_req_fn *resume;
    struct frag_digest sha256, crc64;
    struct store_get get;
    uint8_t block[FRAG_BLOCK_BYTES];
};

static bool needs_sha256(struct http_req *q)
{
    const char *wanted = http_req_header(q, NODE_HEADER_DIGEST);

    if (http_req_header(q, "If-Match") != NULL || http_req_header(q, "If-None-Match") != NULL ||
        http_req_header(q, "If-Range") != NULL)
        return true;
    return wanted == NULL || strcmp(wanted, NODE_DIGEST_STORED) != 0;
}

static void hash_finish(struct late_hash *h, int status)
{
    struct node_req *req = h->req;
    http_req_fn *resume = h->resume;
    uint8_t crc64[VS_SHA256_BYTES];

    frag_digest_final(&h->crc64, crc64);
    if (status == 0 && memcmp(crc64, h->digest, sizeof(crc64)) == 0)
        frag_digest_final(&h->sha256, h->digest);
    frag_digest_close(&h->sha256);
    free(h);
    if (status == 0 || status == -VS_ECORRUPT)
        resume(req->q);
    else
        node_reply_err(req, status);
}

static void block_done(struct store_get *g);

static void block_read(struct late_hash *h, uint32_t offset)
{
    h->get = (struct store_get){ .key = h->req->key,
                                 .offset = offset,
                                 .bytes = sizeof(h->block),
                                 .dst = h->block,
                                 .done = block_done };
    chunk_store_get(h->req->node->store, &h->get);
}

static void block_done(struct store_get *g)
{
    struct late_hash *h = vs_container_of(g, struct late_hash, get);

    if (g->status < 0) {
        hash_finish(h, g->status);
        return;
    }
    frag_digest_update(&h->sha256, h->block, g->got_bytes);
    frag_digest_update(&h->crc64, h->block, g->got_bytes);
    if (g->offset + g->bytes < g->payload_bytes)
        block_read(h, g->offset + g->bytes);
    else
        hash_finish(h, 0);
}

bool node_late_hash_start(struct node_req *r, uint8_t digest[VS_SHA256_BYTES], http_req_fn *resume)
{
    struct late_hash *h;

    if (!frag_digest_is_crc64(digest) || !needs_sha256(r->q))
        return false;
    h = calloc(1, sizeof(*h));
    if (h == NULL || frag_digest_init(&h->sha256, false) < 0) {
        free(h);
        node_reply_err(r, -ENOMEM);
        return true;
    }
    h->req = r;
    h->digest = digest;
    h->resume = resume;
    block_read(h, 0);
    return true;
}

void node_reply_digest(struct http_req *q, const uint8_t digest[VS_SHA256_BYTES])
{
    char text[FRAG_SHA_TEXT_BYTES];

    if (frag_digest_is_crc64(digest)) {
        frag_crc64_to_text(digest, text);
        http_reply_header(q, NODE_HEADER_CRC64, text);
    } else {
        vs_hex(digest, VS_SHA256_BYTES, text);
        http_reply_header(q, NODE_HEADER_SHA256, text);
    }
}
