/* Encodes and decodes the frames of requests to the metadata and of their answers.
 * meta/client/wire_ops.c lists the fields.
 *
 * Happy path: a frame has a head, a body, and a checksum over both. Failure modes: a frame that is
 * too short, has another magic, a newer format or a wrong checksum is refused before any of its
 * content is used. */
#include "meta/client/wire.h"

#include "common/base/assert.h"
#include "common/base/err.h"

#include <stdlib.h>

#define OP_HELLO            0 /* other operations are sent as enum meta_op + 1 */
#define FLAG_ALLOW_STALE    1u
#define FLAG_ANSWER_LOCALLY 2u
#define FLAG_WITH_TICKETS   4u
#define FLAG_ENCRYPTS       8u
#define FLAGS               (FLAG_ENCRYPTS * 2 - 1) /* all of them */
/* flags that are added to the status */
#define STATUS_FORWARDED    0x8000u
#define STATUS_WITH_TICKETS 0x4000u

static const char request[4] = { 'V', 'S', 'M', 'Q' }, answer[4] = { 'V', 'S', 'M', 'A' };

/* ---- frames ---- */

static struct vs_wr frame_begin(struct vs_buf *buf, const char magic[4], unsigned op)
{
    struct vs_wr w = sealed_begin(buf, META_WIRE_BYTES_MAX, magic, META_WIRE_FORMAT);

    vs_wr_u8(&w, (uint8_t)op);
    return w;
}

/* Check that the bytes are one complete frame. The reader then begins after the operation and ends
 * before the checksum. */
static int frame_open(const void *bytes, size_t len, const char magic[4], struct vs_rd *ret,
                      unsigned *ret_op)
{
    int err = len > META_WIRE_BYTES_MAX ? -VS_ECORRUPT
                                        : sealed_open(bytes, len, magic, META_WIRE_FORMAT, ret);

    *ret_op = err == 0 ? vs_rd_u8(ret) : 0;
    return err == 0 ? ret->err : err;
}

/* Check that the whole body was read without an error. */
static int body_done(const struct vs_rd *r)
{
    return r->err < 0 ? r->err : vs_rd_done(r);
}

int meta_wire_status(struct vs_rd *r, unsigned status)
{
    if (r->err == 0 && status >= VS_ERR_LAST)
        r->err = -VS_ECORRUPT;
    return -(int)status;
}

/* ---- requests ---- */

int meta_wire_ask(const struct meta_req *r, const struct vs_id *cluster, struct vs_buf *ret)
{
    size_t start = ret->len;
    struct vs_wr w = frame_begin(ret, request, (unsigned)r->op + 1);
    struct meta_wire x = { .f.w = &w };
    struct meta_req q = *r;

    vs_wr_u16(&w, (uint16_t)((r->allow_stale ? FLAG_ALLOW_STALE : 0) |
                             (r->answer_locally ? FLAG_ANSWER_LOCALLY : 0) |
                             (r->with_tickets ? FLAG_WITH_TICKETS : 0) |
                             (r->encrypts ? FLAG_ENCRYPTS : 0)));
    vs_wr_bytes(&w, cluster->b, VS_ID_BYTES);
    meta_wire_ops[r->op].ask(&x, &q);
    return sealed_end(&w, start);
}

int meta_wire_ask_hello(struct vs_buf *ret)
{
    static const struct vs_id nobody;
    size_t start = ret->len;
    struct vs_wr w = frame_begin(ret, request, OP_HELLO);

    vs_wr_u16(&w, 0);
    vs_wr_bytes(&w, nobody.b, VS_ID_BYTES);
    return sealed_end(&w, start);
}

int meta_wire_asked(const void *bytes, size_t len, struct meta_wire_asked *ret)
{
    struct vs_rd r;
    struct meta_wire x = { .f.r = &r, .asked = ret };
    unsigned op, flags;
    int err = frame_open(bytes, len, request, &r, &op);

    if (err < 0)
        return err;
    *ret = (struct meta_wire_asked){ .hello = op == OP_HELLO };
    flags = vs_rd_u16(&r);
    if (op > META_OPS || (flags & ~(ret->hello ? 0 : FLAGS)) != 0)
        return -VS_ECORRUPT;
    ret->req.allow_stale = (flags & FLAG_ALLOW_STALE) != 0;
    ret->req.answer_locally = (flags & FLAG_ANSWER_LOCALLY) != 0;
    ret->req.with_tickets = (flags & FLAG_WITH_TICKETS) != 0;
    ret->req.encrypts = (flags & FLAG_ENCRYPTS) != 0;
    vs_rd_bytes(&r, ret->cluster.b, VS_ID_BYTES);
    if (!ret->hello) {
        ret->req.op = (enum meta_op)(op - 1);
        meta_wire_ops[ret->req.op].ask(&x, &ret->req);
    }
    err = body_done(&r);
    if (err < 0)
        meta_wire_asked_close(ret);
    return err;
}

void meta_wire_asked_close(struct meta_wire_asked *a)
{
    for (uint32_t i = 0; i < a->req.reg_count; i++) {
        vs_buf_close(&a->req.regs[i].current);
        free(a->req.regs[i].ticket);
    }
    free(a->req.ticket);
    vs_buf_close(&a->req.bytes);
    free(a->room);
    free(a->ids);
    *a = (struct meta_wire_asked){ 0 };
}

/* ---- answers ---- */

/* Say whether the answer has a body. For a failed request it has none, except the status of each
 * register, or the attributes of a file whose content or description is missing. */
static bool has_body(enum meta_op op, int status)
{
    return status == 0 || meta_wire_ops[op].answers_failed;
}

int meta_wire_answer(const struct meta_req *r, struct vs_buf *ret)
{
    size_t start = ret->len;
    struct vs_wr w = frame_begin(ret, answer, (unsigned)r->op + 1);
    struct meta_wire x = { .f.w = &w, .status = r->status, .has_tickets = r->with_tickets };
    struct meta_req q = *r;

    VS_ASSERT(r->status <= 0 && r->status > -VS_ERR_LAST);
    vs_wr_u16(&w, (uint16_t)((unsigned)-r->status | (r->was_forwarded ? STATUS_FORWARDED : 0) |
                             (r->with_tickets ? STATUS_WITH_TICKETS : 0)));
    if (has_body(r->op, r->status))
        meta_wire_ops[r->op].answer(&x, &q);
    return sealed_end(&w, start);
}

int meta_wire_answered(const void *bytes, size_t len, struct meta_req *q)
{
    struct vs_rd r;
    struct meta_wire x = { .f.r = &r };
    unsigned op, head;
    int err = frame_open(bytes, len, answer, &r, &op);

    if (err < 0)
        return err;
    if (op != (unsigned)q->op + 1)
        return -VS_ECORRUPT;
    head = vs_rd_u16(&r);
    x.status = meta_wire_status(&r, head & ~(STATUS_FORWARDED | STATUS_WITH_TICKETS));
    x.has_tickets = (head & STATUS_WITH_TICKETS) != 0;
    q->was_forwarded = (head & STATUS_FORWARDED) != 0;
    q->dirents_count = q->nodes_count = q->scan_count = 0;
    q->bytes.len = 0;
    q->answer = (struct ns_answer){ .status = x.status };
    if (r.err == 0 && has_body(q->op, x.status))
        meta_wire_ops[q->op].answer(&x, q);
    err = body_done(&r);
    if (err == 0) {
        q->status = x.status;
        q->with_tickets = x.has_tickets;
    }
    return err;
}

int meta_wire_answer_hello(const struct meta_wire_hello *h, struct vs_buf *ret)
{
    size_t start = ret->len;
    struct vs_wr w = frame_begin(ret, answer, OP_HELLO);
    struct vs_buf members = { 0 };
    int r = h->members.count > 0 ? member_set_encode(&h->members, &members) : 0;

    vs_wr_u16(&w, 0);
    vs_wr_u16(&w, h->pid);
    vs_wr_u32(&w, h->inc);
    vs_wr_bytes(&w, h->cluster.b, VS_ID_BYTES);
    vs_wr_u8(&w, h->leads);
    vs_wr_blob(&w, members.data, members.len);
    vs_buf_close(&members);
    if (r < 0 && w.err == 0)
        w.err = r;
    return sealed_end(&w, start);
}

int meta_wire_answered_hello(const void *bytes, size_t len, struct meta_wire_hello *ret)
{
    struct meta_wire_hello h = { 0 };
    const uint8_t *members;
    size_t members_len;
    struct vs_rd r;
    unsigned op;
    int err = frame_open(bytes, len, answer, &r, &op);

    if (err < 0)
        return err;
    if (op != OP_HELLO || vs_rd_u16(&r) != 0)
        return -VS_ECORRUPT;
    h.pid = vs_rd_u16(&r);
    h.inc = vs_rd_u32(&r);
    vs_rd_bytes(&r, h.cluster.b, VS_ID_BYTES);
    h.leads = vs_rd_u8(&r) != 0;
    members = vs_rd_blob(&r, MEMBER_SET_BYTES_MAX, &members_len);
    err = vs_rd_done(&r);
    if (err == 0 && members_len > 0)
        err = member_set_decode(members, members_len, &h.members);
    if (err == 0)
        *ret = h;
    return err;
}
