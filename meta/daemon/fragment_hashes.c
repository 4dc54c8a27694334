/* Happy path: one HEAD request for each fragment, all at the same time. A hash is accepted if the
 * node's fragment has the CRC table that the register names. The HTTP client lasts for one call,
 * because calls are rare and only the leader keeps connections to the nodes. */
#include "meta/daemon/fragment_hashes.h"

#include "common/base/cleanup.h"
#include "common/http/client.h"
#include "common/os/min_timeout.h"
#include "common/os/waiter.h"
#include "node/remote/wire.h"
#include "node/store/frag_digest.h"
#include "node/store/frag_text.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#define CONNECT_TIMEOUT_MS 1000
#define HASH_TIMEOUT_MS    20000 /* A disk may have to spin up. */

struct hash_request {
    struct http_request http;
    struct waiter waiter;
    bool is_sent;
    struct http_pick picks[2];
    char path[sizeof(NODE_CHUNK_PATH) + FRAG_KEY_TEXT_BYTES];
    char sha[FRAG_SHA_TEXT_BYTES], table_crc[sizeof("01234567")];
};

/* Return NULL if the node is unknown or down. */
static const struct ns_node *node_to_ask(const struct meta_req *nodes, uint32_t number)
{
    for (uint32_t i = 0; i < nodes->nodes_count; i++) {
        const uint8_t state = nodes->nodes_now[i].state;

        if (nodes->nodes[i].node == number && state != HEALTH_DOWN && state != HEALTH_GONE)
            return &nodes->nodes[i];
    }
    return NULL;
}

static void request_done(struct http_request *r)
{
    waiter_wake(&vs_container_of(r, struct hash_request, http)->waiter);
}

static int request_send(struct hash_request *h, struct http_client *client,
                        const struct ns_node *node, const struct frag_key *key)
{
    char member[sizeof("node/") + sizeof(node->name)], name[FRAG_KEY_TEXT_BYTES];
    const struct http_host_config config = { .origin = node->path,
                                             .member = member,
                                             .connections_max = 1,
                                             .queue_max = 1,
                                             .connect_timeout_ms =
                                                 vs_timeout_ms(CONNECT_TIMEOUT_MS) };
    struct http_host *host; /* closed with the client */
    int r;

    snprintf(member, sizeof(member), "node/%.*s", (int)sizeof(node->name) - 1, node->name);
    r = http_host_open(&host, client, &config);
    if (r < 0)
        return r == -EINVAL ? 0 : r; /* A node without a valid address cannot be asked. */
    frag_key_to_text(key, name);
    snprintf(h->path, sizeof(h->path), NODE_CHUNK_PATH "%s", name);
    h->picks[0] =
        (struct http_pick){ .name = NODE_HEADER_SHA256, .text = h->sha, .cap = sizeof(h->sha) };
    h->picks[1] = (struct http_pick){ .name = NODE_HEADER_TABLE_CRC,
                                      .text = h->table_crc,
                                      .cap = sizeof(h->table_crc) };
    h->http = (struct http_request){ .method = HTTP_HEAD,
                                     .path = h->path,
                                     .picks = h->picks,
                                     .picks_count = 2,
                                     .timeout_ms = vs_timeout_ms(HASH_TIMEOUT_MS),
                                     .done = request_done };
    h->waiter = (struct waiter)WAITER_INIT;
    h->is_sent = true;
    http_client_submit(host, &h->http);
    return 0;
}

static void request_finish(struct hash_request *h, struct place_frag *f)
{
    uint32_t crc[FRAG_BLOCKS_MAX];

    waiter_wait(&h->waiter);
    if (h->http.status == 0 && h->http.http_status == 200 &&
        frag_crcs_from_text(h->table_crc, crc) == 1 && crc[0] == place_frag_table_crc(f, crc[0]) &&
        frag_sha_from_text(h->sha, f->sha256) == 0) /* An error leaves the digest unchanged. */
        f->table_crc = crc[0];
}

int fragment_hashes_fetch(const struct vs_id *chunk, struct place_value *v,
                          const struct meta_req *nodes)
{
    const unsigned count = (unsigned)v->red.k + v->red.m;
    VS_AUTO_FREE struct hash_request *requests = calloc(count, sizeof(*requests));
    struct http_client *client = NULL;
    int r = 0;

    if (requests == NULL)
        return -ENOMEM;
    for (unsigned i = 0; r == 0 && i < count; i++) {
        const struct frag_key key = { *chunk, (uint8_t)i, v->frag[i].generation };
        const struct ns_node *node = node_to_ask(nodes, v->frag[i].node);

        if (node == NULL ||
            !(frag_digest_is_crc64(v->frag[i].sha256) || place_frag_is_unread(&v->frag[i])))
            continue;
        if (client == NULL)
            r = http_client_start(&client, NULL);
        if (r == 0)
            r = request_send(&requests[i], client, node, &key);
    }
    for (unsigned i = 0; i < count; i++)
        if (requests[i].is_sent)
            request_finish(&requests[i], &v->frag[i]);
    http_client_stop(client);
    return r;
}
