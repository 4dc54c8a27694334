/* GET and HEAD of a fragment, under conditions on its tag, which is its SHA-256.
 *
 * Happy path: the store says where the payload lies and holds it there; the answer is sent by
 * sendfile from the superblock file, any range of it, with the checksums of all blocks in a header;
 * the hold ends with the request.
 * Where a file cannot be sent (the quick threads, a store without files, a payload that is made
 * wrong on purpose) the blocks around the range are read to memory first.
 * Failure modes: an impossible range is 416 with the length; a record with a damaged header is an
 * error. A damaged payload is sent: the reader checks every block. */
#include "node/daemon/node.h"

#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/hex.h"
#include "common/http/range.h"
#include "node/daemon/late_hash.h"
#include "node/store/frag_digest.h"
#include "node/store/store_hold.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define TYPE "application/octet-stream"

struct get_req;

/* A fragment that the store keeps in its place while the server sends it. It is freed when the file
 * has been sent, which can be after the end of the request. */
struct get_hold {
    struct store_hold hold;
    struct chunk_store *store;
    struct get_req *r; /* valid until the reply */
};

struct get_req {
    struct node_req req; /* must be the first member */
    struct get_hold *hold;
    struct store_stat stat;
    struct store_get get;
    uint32_t first, bytes; /* the range that was requested */
    int status;            /* 200 or 206 */
    bool whole;            /* The whole payload is sent, because If-Range names another tag. */
};

/* Add the headers that describe the record: its hash, its description, and that ranges are
 * supported. */
static void add_record_headers(struct get_req *r, const uint8_t sha256[VS_SHA256_BYTES],
                               const struct frag_note *note_of)
{
    char note[FRAG_NOTE_TEXT_BYTES];

    frag_note_to_text(note_of, note);
    node_reply_digest(r->req.q, sha256);
    http_reply_header(r->req.q, NODE_HEADER_RECORD, note);
    http_reply_header(r->req.q, "Accept-Ranges", "bytes");
}

/* ---- conditions and the range ---- */

/* Say whether the tag is in `list`, a list of entity tags or "*" (RFC 9110, 13.1). With `weak`,
 * W/"x" also matches "x". An unknown tag is "", and matches only "*". */
static bool tag_listed(const char *list, const char *tag, bool weak)
{
    const char *pos = list;

    if (strcmp(list, "*") == 0)
        return true;
    while (tag[0] != '\0' && (pos = strstr(pos, tag)) != NULL) {
        if (weak || pos == list || pos[-1] != '/')
            return true;
        pos += strlen(tag);
    }
    return false;
}

/* Check If-Match, If-None-Match and If-Range. False: the request was answered. */
static bool conditions_take(struct get_req *r, const uint8_t sha256[VS_SHA256_BYTES],
                            uint32_t payload_bytes)
{
    struct http_req *q = r->req.q;
    const char *match = http_req_header(q, "If-Match");
    const char *none_match = http_req_header(q, "If-None-Match");
    const char *if_range = http_req_header(q, "If-Range");
    char sha[FRAG_SHA_TEXT_BYTES], tag[FRAG_SHA_TEXT_BYTES + 2] = "";

    if (!frag_digest_is_crc64(sha256)) {
        vs_hex(sha256, VS_SHA256_BYTES, sha);
        snprintf(tag, sizeof(tag), "\"%s\"", sha);
        http_reply_header(q, "ETag", tag);
    }
    if (match != NULL && !tag_listed(match, tag, false)) {
        http_reply_header(q, NODE_HEADER_ERROR, "condition");
        http_reply_error(q, 412, "condition",
                         "The fragment does not match If-Match: its tag is %s.",
                         tag[0] != '\0' ? tag : "unknown");
        return false;
    }
    if (none_match != NULL && tag_listed(none_match, tag, true)) {
        http_reply_fill(q, 304, NULL, NULL, payload_bytes); /* the length that a GET would have */
        return false;
    }
    r->whole = if_range != NULL && strcmp(if_range, tag) != 0;
    return true;
}

/* Find out which bytes are requested. False: the request was answered. */
static bool range_take(struct get_req *r, uint32_t payload_bytes)
{
    struct http_req *q = r->req.q;
    const char *text = r->whole ? NULL : http_req_header(q, "Range");
    uint64_t first, bytes;
    char value[64];
    int part;

    part = text == NULL ? 0 : http_range_parse(text, payload_bytes, &first, &bytes);
    if (part < 0) {
        snprintf(value, sizeof(value), "bytes */%" PRIu32, payload_bytes);
        http_reply_header(q, "Content-Range", value);
        http_reply_header(q, NODE_HEADER_ERROR, "range");
        http_reply_error(q, 416, "range",
                         "Range '%.64s' does not fit a payload of %" PRIu32 " bytes; request one "
                         "range, bytes=FIRST-LAST.",
                         text, payload_bytes);
        return false;
    }
    r->first = part > 0 ? (uint32_t)first : 0;
    r->bytes = part > 0 ? (uint32_t)bytes : payload_bytes;
    r->status = part > 0 ? 206 : 200;
    if (part > 0) {
        snprintf(value, sizeof(value), "bytes %" PRIu32 "-%" PRIu32 "/%" PRIu32, r->first,
                 r->first + r->bytes - 1, payload_bytes);
        http_reply_header(q, "Content-Range", value);
    }
    return true;
}

/* ---- sending from memory ---- */

static void memory_send(struct http_req *q)
{
    struct get_req *r = http_req_state(q);

    http_reply_lent(q, r->status, TYPE, (uint8_t *)r->get.dst + r->first - r->get.offset, r->bytes);
}

static void get_done(struct store_get *g)
{
    struct get_req *r = vs_container_of(g, struct get_req, get);
    uint32_t skip = r->first - g->offset;

    if (g->status < 0 || g->got_bytes < skip + r->bytes) {
        node_reply_err(&r->req, g->status < 0 ? g->status : -VS_ECORRUPT);
        return;
    }
    r->req.bytes = r->bytes;
    if (r->req.fault.hit[INJECT_CORRUPT] && r->bytes > 0)
        ((uint8_t *)g->dst)[skip + r->req.fault.wrong_pos % r->bytes] ^= 1;
    add_record_headers(r, r->stat.sha256, &r->stat.note);
    node_reply_table(r->req.q, g->crc, g->payload_bytes);
    node_req_carry(&r->req, r->bytes, memory_send);
}

static void get_memory(struct get_req *r)
{
    uint32_t from = r->first / FRAG_BLOCK_BYTES * FRAG_BLOCK_BYTES;
    uint32_t to =
        (r->first + r->bytes + FRAG_BLOCK_BYTES - 1) / FRAG_BLOCK_BYTES * FRAG_BLOCK_BYTES;

    r->get.key = r->req.key;
    r->get.offset = from;
    r->get.bytes = to - from;
    r->get.done = get_done;
    r->get.dst = http_req_memory(r->req.q, r->get.bytes);
    if (r->get.dst == NULL) {
        node_reply_err(&r->req, -EAGAIN);
        return;
    }
    chunk_store_get(r->req.node->store, &r->get);
}

static void stat_take(struct http_req *q)
{
    struct get_req *r = http_req_state(q);
    const struct store_stat *st = &r->stat;

    if (!conditions_take(r, st->sha256, st->payload_bytes))
        return;
    if (http_req_method(q) == HTTP_HEAD) {
        add_record_headers(r, r->stat.sha256, &r->stat.note);
        node_reply_table_crc(q, st->table_crc);
        if (st->is_damaged)
            http_reply_header(q, NODE_HEADER_DAMAGED, "1");
        http_reply_head(q, 200, TYPE, st->payload_bytes);
        return;
    }
    if (range_take(r, st->payload_bytes))
        get_memory(r);
}

static void stat_done(struct store_stat *st)
{
    struct get_req *r = vs_container_of(st, struct get_req, stat);

    if (st->status < 0)
        node_reply_err(&r->req, st->status);
    else if (!node_late_hash_start(&r->req, st->sha256, stat_take))
        stat_take(r->req.q);
}

static void start_with_stat(struct get_req *r)
{
    const char *verify = http_req_query(r->req.q, "verify");

    r->stat.key = r->req.key;
    r->stat.verify = verify != NULL && strcmp(verify, "1") == 0;
    r->stat.done = stat_done;
    chunk_store_stat(r->req.node->store, &r->stat);
}

/* ---- sending from the file ---- */

static void hold_end(void *arg)
{
    struct get_hold *gh = arg;

    chunk_store_unhold(gh->store, &gh->hold);
    free(gh);
}

static void hold_send(struct http_req *q)
{
    struct get_req *r = http_req_state(q);
    struct get_hold *gh = r->hold;
    const struct store_hold *h = &gh->hold;
    int fd = fcntl(h->fd, F_DUPFD_CLOEXEC, 0); /* http_reply_file() closes this copy */

    if (fd < 0) {
        node_reply_err(&r->req, -EAGAIN);
        return;
    }
    r->req.bytes = r->bytes;
    add_record_headers(r, h->sha256, &h->note);
    r->hold = NULL; /* hold_end() runs when the file has been sent */
    http_reply_file(q, r->status, TYPE, fd, h->offset + r->first, r->bytes, hold_end, gh);
}

/* The store holds the fragment: send the range. */
static void hold_take(struct http_req *q)
{
    struct get_req *r = http_req_state(q);
    const struct store_hold *h = &r->hold->hold;

    if (!conditions_take(r, h->sha256, h->payload_bytes))
        return;
    node_reply_table(q, h->crc, h->payload_bytes); /* an answer 416 has this header, too */
    if (!range_take(r, h->payload_bytes))
        return;
    if (r->bytes > 0) {
        node_req_carry(&r->req, r->bytes, hold_send);
        return;
    }
    add_record_headers(r, h->sha256, &h->note);
    http_reply(q, r->status, TYPE, "", 0);
}

static void hold_done(struct store_hold *h)
{
    struct get_hold *gh = vs_container_of(h, struct get_hold, hold);
    struct get_req *r = gh->r;
    int status = h->status;

    if (status == 0) {
        if (!node_late_hash_start(&r->req, h->sha256, hold_take))
            hold_take(r->req.q);
        return;
    }
    r->hold = NULL;
    free(gh);
    if (status == -EOPNOTSUPP)
        start_with_stat(r);
    else
        node_reply_err(&r->req, status);
}

static enum store_priority priority_of(struct http_req *q)
{
    const char *text = http_req_header(q, NODE_HEADER_PRIORITY);

    if (text != NULL && strcmp(text, NODE_PRIORITY_SOON) == 0)
        return STORE_READ_SOON;
    return text != NULL && strcmp(text, NODE_PRIORITY_LATER) == 0 ? STORE_READ_LATER
                                                                  : STORE_READ_NOW;
}

/* Hold the fragment. The range to be read is a guess: the payload's length is not known yet. */
static void start_with_hold(struct get_req *r)
{
    const char *text = http_req_header(r->req.q, "Range");
    uint64_t first = 0, bytes = FRAG_BYTES_MAX;
    struct get_hold *gh;
    int now;

    if (text != NULL && http_range_parse(text, FRAG_BYTES_MAX, &first, &bytes) < 0)
        bytes = 0;
    gh = malloc(sizeof(*gh));
    if (gh == NULL) {
        node_reply_err(&r->req, -ENOMEM);
        return;
    }
    gh->hold.first = (uint32_t)first;
    gh->hold.bytes = (uint32_t)bytes;
    gh->hold.key = r->req.key;
    gh->hold.priority = priority_of(r->req.q);
    gh->hold.done = hold_done;
    gh->store = r->req.node->store;
    gh->r = r;
    r->hold = gh;
    now = chunk_store_hold_now(gh->store, &gh->hold);
    if (now != -EAGAIN) {
        gh->hold.status = now;
        hold_done(&gh->hold);
        return;
    }
    chunk_store_hold(gh->store, &gh->hold); /* a thread of the store waits for the disk */
}

static void get_go(struct http_req *q)
{
    struct get_req *r = http_req_state(q);

    if (r->req.op == NODE_OP_GET && !http_req_quick(q) && !r->req.fault.hit[INJECT_CORRUPT] &&
        chunk_store_can_hold(r->req.node->store))
        start_with_hold(r);
    else
        start_with_stat(r);
}

void node_get_run(struct http_req *q)
{
    enum node_op op = http_req_method(q) == HTTP_HEAD ? NODE_OP_HEAD : NODE_OP_GET;
    struct get_req *r = node_req_new(q, sizeof(struct get_req), op, true);

    if (r != NULL)
        node_req_go(&r->req, get_go);
}

void node_get_end(struct http_req *q)
{
    struct get_req *r = http_req_state(q);

    if (r != NULL && r->hold != NULL)
        hold_end(r->hold);
    node_req_end(q);
}
