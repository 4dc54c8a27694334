/* Reads fragments over HTTP (get and stat), and refuses answers that do not fit the request.
 *
 * Happy path: the answer is a 206 with the bytes, a Content-Range with the payload's length, and
 * the whole CRC table. HTTP has no empty range, so one byte is requested and discarded instead. If
 * the range begins beyond the payload, the answer is a 416 with the length, which is a success with
 * 0 bytes. A 416 without the CRC table is followed by a request for the first byte, whose answer
 * has the table. Failure modes: -VS_ECORRUPT if a node's answer about a fragment contradicts
 * itself; -VS_EDOWN if the answer is not that of a storage node. The bytes themselves are checked
 * by the reader. */
#include "node/remote/impl.h"

#include "common/base/cleanup.h"
#include "common/base/decimal.h"
#include "common/base/err.h"
#include "node/store/frag_digest.h"
#include "node/store/store_request.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* For how long later requests may overtake a prefetch that waits for a connection. */
#define SOON_DEFER_MS   200
#define LATER_DEFER_MS  2000
/* The callback verifies and copies so many bytes in about the time of a context switch. */
#define BRIEF_BYTES_MAX (256u << 10)

struct get_op {
    struct http_op op; /* It must be the first member, see struct http_op. */
    struct store_get *get;
    uint32_t from, asked; /* offset and length of the requested range */
    /* whether the range is beyond the end (416), so that a second request gets the CRC table */
    bool is_beyond_end;
    /* whether the get was cancelled, so that no second request may follow; store->lock guards it */
    bool cancelled;
    uint8_t one; /* receives the byte that is requested instead of an empty range */
    char range[STORE_HTTP_RANGE_BYTES];
    char content_range[STORE_HTTP_RANGE_BYTES];
    char table[FRAG_CRCS_TEXT_BYTES];
};

/* ---- lengths in headers ---- */

/* Parse a length of at most FRAG_BYTES_MAX. Returns the position after it, or NULL. */
static const char *length_from_text(const char *pos, uint32_t *ret)
{
    uint64_t v;

    if (vs_decimal(&pos, FRAG_BYTES_MAX, &v) < 0)
        return NULL;
    *ret = (uint32_t)v;
    return pos;
}

/* Parse "bytes FIRST-LAST/TOTAL". False for any other text. */
static bool content_range_parse(const char *text, uint32_t *ret_first, uint32_t *ret_last,
                                uint32_t *ret_total)
{
    const char *pos = text;

    if (strncmp(pos, "bytes ", 6) != 0)
        return false;
    pos = length_from_text(pos + 6, ret_first);
    if (pos == NULL || *pos != '-')
        return false;
    pos = length_from_text(pos + 1, ret_last);
    if (pos == NULL || *pos != '/')
        return false;
    pos = length_from_text(pos + 1, ret_total);
    return pos != NULL && *pos == '\0' && *ret_first <= *ret_last && *ret_last < *ret_total;
}

/* Parse the Content-Range of a 416, "bytes * / TOTAL" without the inner blanks. */
static bool content_range_parse_none(const char *text, uint32_t *ret_total)
{
    const char *pos = text;

    if (strncmp(pos, "bytes */", 8) != 0)
        return false;
    pos = length_from_text(pos + 8, ret_total);
    return pos != NULL && *pos == '\0';
}

/* ---- get: reading a range ---- */

/* Return the payload's length from a 200, 206 or 416 whose lengths fit the request, or an error. */
static int64_t get_lengths(const struct get_op *o)
{
    const struct http_request *r = &o->op.req;
    uint32_t first, last, total, left;

    if (r->http_status == 416)
        return content_range_parse_none(o->content_range, &total) && o->from >= total
                   ? (int64_t)total
                   : -VS_ECORRUPT;
    /* The answer is the whole payload, because it was requested or the server ignores ranges. */
    if (r->http_status == 200)
        return o->from == 0 && !o->is_beyond_end ? (int64_t)r->body_bytes : -VS_ECORRUPT;
    if (r->http_status != 206 || !content_range_parse(o->content_range, &first, &last, &total))
        return -VS_ECORRUPT;
    left = total - first; /* content_range_parse() has checked that first <= last < total. */
    if (first != o->from || last - first + 1 != (left < o->asked ? left : o->asked) ||
        r->body_bytes != last - first + 1)
        return -VS_ECORRUPT;
    return !o->is_beyond_end || o->get->offset >= total ? (int64_t)total : -VS_ECORRUPT;
}

static int get_result(struct get_op *o)
{
    const struct http_request *r = &o->op.req;
    struct store_get *g = o->get;
    int64_t total, got;
    int status = 0;

    if (r->status != 0 || r->http_status != 416)
        status = http_op_status(&o->op);
    if (status < 0)
        return status;
    if (o->table[0] == '\0' && o->content_range[0] == '\0')
        return -VS_EDOWN; /* This is no storage node, but another web server. */
    total = get_lengths(o);
    if (total < 0 || frag_crcs_from_text(o->table, g->crc) != (int)frag_blocks((size_t)total))
        return -VS_ECORRUPT;
    got = store_get_bytes(g, (uint32_t)total);
    if (got < 0)
        return (int)got;
    g->payload_bytes = (uint32_t)total;
    g->got_bytes = (uint32_t)got;
    return 0;
}

static void get_send(struct get_op *o, uint32_t from, uint32_t bytes)
{
    o->from = from;
    o->asked = bytes > 0 ? bytes : 1;
    o->op.req.body = bytes > 0 ? o->get->dst : &o->one;
    o->op.req.body_cap = o->asked;
    snprintf(o->range, sizeof(o->range), "bytes=%" PRIu32 "-%" PRIu32, from, from + o->asked - 1);
    http_op_send(&o->op);
}

/* Say whether this is the answer to a range beyond the end, without the CRC table. */
static bool get_lacks_table(const struct get_op *o)
{
    uint32_t total;

    return o->op.req.status == 0 && o->op.req.http_status == 416 && !o->is_beyond_end &&
           o->table[0] == '\0' && content_range_parse_none(o->content_range, &total) && total > 0 &&
           o->get->offset >= total;
}

/* Ask for one byte, because the table comes with it. False: the get was cancelled. Under the lock,
 * because a cancel between two requests finds none that it could end. */
static bool get_send_again(struct get_op *o)
{
    VS_LOCK_SCOPE(&o->op.store->lock);

    if (o->cancelled)
        return false;
    o->is_beyond_end = true;
    get_send(o, 0, 0);
    return true;
}

static void get_done(struct http_request *r)
{
    struct get_op *o = vs_container_of(r, struct get_op, op.req);
    struct store_get *g = o->get;
    bool lacks_table = get_lacks_table(o);

    if (lacks_table && get_send_again(o))
        return;
    g->status = lacks_table ? -ECANCELED : get_result(o);
    g->done(g);
    free(o); /* Freed after `done`, because the request may be cancelled until then. */
}

STORE_HTTP_REFUSED(get)

void store_http_get(struct chunk_store *base, struct store_get *g)
{
    struct store_http *s = store_http_of(base);
    struct get_op *o = NULL;

    g->store = s;
    g->priv = NULL;
    g->got_bytes = g->payload_bytes = 0;
    g->status = store_get_check(g);
    if (g->status == 0) {
        o = http_op_new(s, sizeof(*o), HTTP_GET, get_done);
        g->status = -EAGAIN;
    }
    if (o == NULL) {
        store_http_refuse(s, &g->job, get_refused);
        return;
    }
    o->get = g;
    g->priv = o;
    o->is_beyond_end = o->cancelled = false;
    http_op_path(&o->op, &g->key);
    http_op_header(&o->op, "Range", o->range);
    http_op_header(&o->op, NODE_HEADER_DIGEST, NODE_DIGEST_STORED);
    if (g->priority != STORE_READ_NOW) {
        bool is_soon = g->priority == STORE_READ_SOON;

        http_op_header(&o->op, NODE_HEADER_PRIORITY,
                       is_soon ? NODE_PRIORITY_SOON : NODE_PRIORITY_LATER);
        o->op.req.defer_ms = is_soon ? SOON_DEFER_MS : LATER_DEFER_MS;
    }
    o->op.req.is_done_brief = g->priority == STORE_READ_NOW && g->bytes <= BRIEF_BYTES_MAX;
    http_op_pick(&o->op, "Content-Range", o->content_range, sizeof(o->content_range));
    http_op_pick(&o->op, NODE_HEADER_TABLE, o->table, sizeof(o->table));
    get_send(o, g->offset, g->bytes);
}

void store_http_cancel(struct chunk_store *base, struct store_get *g)
{
    struct get_op *o = g->priv;

    if (o == NULL)
        return;
    VS_LOCK_SCOPE(&store_http_of(base)->lock);
    o->cancelled = true;
    http_client_cancel(&o->op.req);
}

/* ---- stat: reading a description ---- */

struct stat_op {
    struct http_op op; /* It must be the first member, see struct http_op. */
    struct store_stat *stat;
    char length[STORE_HTTP_NUMBER_BYTES];
    char sha[FRAG_SHA_TEXT_BYTES], crc64[FRAG_CRC64_TEXT_BYTES];
    char note[FRAG_NOTE_TEXT_BYTES];
    char table_crc[STORE_HTTP_NUMBER_BYTES];
    char damaged[STORE_HTTP_NUMBER_BYTES];
};

static int stat_result(struct stat_op *o)
{
    struct store_stat *st = o->stat;
    uint32_t crc[FRAG_BLOCKS_MAX], bytes;
    struct frag_note note = { 0 };
    const char *end;
    int status = http_op_status(&o->op);

    if (status < 0)
        return status;
    if (o->sha[0] == '\0' && o->table_crc[0] == '\0')
        return -VS_EDOWN; /* This is no storage node, but another web server. */
    end = length_from_text(o->length, &bytes);
    if (end == NULL || *end != '\0' || frag_crcs_from_text(o->table_crc, crc) != 1 ||
        frag_note_from_text(o->note, &note) < 0 || frag_check(&st->key, &note, bytes) < 0 ||
        (o->crc64[0] != '\0' ? frag_crc64_from_text(o->crc64, st->sha256)
                             : frag_sha_from_text(o->sha, st->sha256)) < 0)
        return -VS_ECORRUPT;
    st->payload_bytes = bytes;
    st->table_crc = crc[0];
    st->note = note;
    st->is_damaged = o->damaged[0] == '1';
    return 0;
}

static void stat_done(struct http_request *r)
{
    struct stat_op *o = vs_container_of(r, struct stat_op, op.req);
    struct store_stat *st = o->stat;

    st->status = stat_result(o);
    st->done(st);
    free(o);
}

STORE_HTTP_REFUSED(stat)

void store_http_stat(struct chunk_store *base, struct store_stat *st)
{
    struct store_http *s = store_http_of(base);
    struct stat_op *o = http_op_new(s, sizeof(*o), HTTP_HEAD, stat_done);

    st->store = s;
    st->status = -EAGAIN;
    if (o == NULL) {
        store_http_refuse(s, &st->job, stat_refused);
        return;
    }
    o->stat = st;
    http_op_path(&o->op, &st->key);
    if (st->verify)
        snprintf(o->op.path + strlen(o->op.path), sizeof(o->op.path) - strlen(o->op.path),
                 "?verify=1");
    http_op_pick(&o->op, "Content-Length", o->length, sizeof(o->length));
    http_op_header(&o->op, NODE_HEADER_DIGEST, NODE_DIGEST_STORED);
    http_op_pick(&o->op, NODE_HEADER_SHA256, o->sha, sizeof(o->sha));
    http_op_pick(&o->op, NODE_HEADER_CRC64, o->crc64, sizeof(o->crc64));
    http_op_pick(&o->op, NODE_HEADER_RECORD, o->note, sizeof(o->note));
    http_op_pick(&o->op, NODE_HEADER_TABLE_CRC, o->table_crc, sizeof(o->table_crc));
    http_op_pick(&o->op, NODE_HEADER_DAMAGED, o->damaged, sizeof(o->damaged));
    http_op_send(&o->op);
}
