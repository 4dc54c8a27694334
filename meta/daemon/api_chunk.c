/* GET /chunk/{chunk}/fragments: the decoded value of a chunk's register. The file also has
 * functions that /consensus uses.
 *
 * Happy path: the register is read and its value decoded. Failure modes, each answered with a
 * sentence: a text that is no id, a register that was never written, the id of a segment instead of
 * a chunk. */
#include "meta/daemon/server.h"

#include "common/base/err.h"
#include "common/base/hex.h"
#include "meta/client/wire.h"
#include "meta/daemon/fragment_hashes.h"
#include "meta/daemon/nodes.h"
#include "meta/model/manifest.h"
#include "meta/model/place_value.h"
#include "node/store/frag_digest.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

bool meta_api_chunk_path(struct http_req *q, const char *suffix, char text[VS_ID_TEXT_BYTES],
                         struct vs_id *ret)
{
    const char *tail = http_req_tail(q);

    snprintf(text, VS_ID_TEXT_BYTES, "%s", tail);
    if (strlen(tail) >= VS_ID_TEXT_BYTES - 1 && strcmp(tail + VS_ID_TEXT_BYTES - 1, suffix) == 0 &&
        vs_id_from_text(text, ret) == 0)
        return true;
    http_reply_error(q, 400, "invalid", "'%.64s' is not a chunk id (32 hex digits).", tail);
    return false;
}

void meta_api_set_place(struct vs_json *j, const struct place_value *v)
{
    char text[24];

    vs_json_set_u64(j, "session", v->session);
    vs_json_set_u64(j, "generation", v->generation);
    if (v->state != PLACE_LIVE)
        return;
    vs_json_set_u64(j, "bytes", v->chunk_bytes);
    vs_redundancy_to_text(&v->red, text);
    vs_json_set_text(j, "redundancy", text);
}

/* ---- GET /chunk/{chunk}/fragments ---- */

/* Return the name of a node; "" if it is unknown. */
static const char *node_name(const struct meta_req *nodes, uint32_t node)
{
    for (uint32_t i = 0; i < nodes->nodes_count; i++)
        if (nodes->nodes[i].node == node)
            return nodes->nodes[i].name;
    return "";
}

/* `hashed` is `v` with the SHA-256 hashes that the nodes have reported. */
static struct vs_json *fragments_json(const struct place_value *v, const struct place_value *hashed,
                                      const struct meta_req *nodes)
{
    struct vs_json *list = vs_json_array();

    for (unsigned i = 0; i < (unsigned)v->red.k + v->red.m; i++) {
        struct vs_json *j = vs_json_object();
        char hex[2 * VS_SHA256_BYTES + 1];

        vs_json_set_u64(j, "fragment", i);
        vs_json_set_u64(j, "node", v->frag[i].node);
        vs_json_set_text(j, "name", node_name(nodes, v->frag[i].node));
        vs_json_set_u64(j, "generation", v->frag[i].generation);
        if (!frag_digest_is_crc64(hashed->frag[i].sha256) &&
            !place_frag_is_unread(&hashed->frag[i])) {
            vs_hex(hashed->frag[i].sha256, VS_SHA256_BYTES, hex);
            vs_json_set_text(j, "sha256", hex);
        }
        if (frag_digest_is_crc64(v->frag[i].sha256)) {
            frag_crc64_to_text(v->frag[i].sha256, hex);
            vs_json_set_text(j, "crc64", hex);
        }
        vs_json_set_u64(j, "table_crc32c", hashed->frag[i].table_crc);
        vs_json_add(list, j);
    }
    return list;
}

static int fragments_reply(struct meta_server *m, struct http_req *q, const struct vs_id *id,
                           const char *text, const struct place_value *v)
{
    struct meta_req nodes = { .op = META_NODES, .nodes_max = META_WIRE_NODES_MAX };
    const char *digest = http_req_query(q, "digest");
    struct place_value hashed = *v;
    struct vs_json *j;
    int err;

    nodes.nodes = calloc(nodes.nodes_max, sizeof(*nodes.nodes));
    nodes.nodes_now = calloc(nodes.nodes_max, sizeof(*nodes.nodes_now));
    err = nodes.nodes == NULL || nodes.nodes_now == NULL ? -ENOMEM : meta_call(m->meta, &nodes);
    if (err == 0 && (digest == NULL || strcmp(digest, "stored") != 0)) {
        meta_nodes_tell(m->nodes, &nodes);
        err = fragment_hashes_fetch(id, &hashed, &nodes);
    }
    if (err == 0) {
        j = vs_json_object();
        vs_json_set_text(j, "chunk", text);
        meta_api_set_place(j, v);
        vs_json_set(j, "fragments", fragments_json(v, &hashed, &nodes));
        http_reply_json(q, 200, j);
    }
    free(nodes.nodes_now);
    free(nodes.nodes);
    return err;
}

static void fragments(struct meta_server *m, struct http_req *q)
{
    char text[VS_ID_TEXT_BYTES];
    struct vs_buf value = { 0 };
    struct place_value v;
    struct vs_id id;
    int err;

    if (!meta_api_chunk_path(q, "/fragments", text, &id))
        return;
    err = meta_api_register(m, &id, &value);
    if (err == 0 && vs_id_type(&id) != VS_ID_CHUNK)
        err = -ENOENT;
    if (err == 0)
        err = place_value_decode(value.data, value.len, &v);
    vs_buf_close(&value);
    if (err == 0 && v.state != PLACE_LIVE)
        http_reply_error(q, 410, "gone", "Chunk %s was permanently deleted.", text);
    else if (err == 0)
        err = fragments_reply(m, q, &id, text, &v);
    if (err < 0)
        meta_api_error(q, err, "chunk %s", text);
}

void meta_chunk(struct meta_server *m, struct http_req *q)
{
    const char *slash = strchr(http_req_tail(q), '/');

    if (slash != NULL && strcmp(slash, "/commit") == 0)
        meta_commit_look(m, q);
    else
        fragments(m, q);
}
