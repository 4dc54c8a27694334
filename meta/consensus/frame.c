/* frame: writes and checks the frame around messages between replicas. Happy path: head, body,
 * checksum; the length is filled in at the end. Failure: bytes that are not exactly one frame are
 * refused before any of their content is used. */
#include "meta/consensus/frame.h"

#include "common/base/assert.h"
#include "common/base/crc.h"
#include "common/base/err.h"

#include <string.h>

/* If this fails, the struct has a new field, which must be encoded below. */
static_assert(sizeof(struct paxos_accepted) == 120, "paxos_accepted");

#define COUNT_AT  6
#define LENGTH_AT 8

static const uint8_t magic[4] = { 'V', 'S', 'P', 'X' };

size_t replica_frame_limit(uint8_t kind)
{
    switch ((enum replica_frame_kind)kind) {
    case REPLICA_FRAME_ASKS:
    case REPLICA_FRAME_ANSWERS:
    case REPLICA_FRAME_MOVE:
        return REPLICA_FRAME_BYTES_MAX;
    case REPLICA_FRAME_JOURNAL:
        return REPLICA_FRAME_JOURNAL_BYTES_MAX;
    case REPLICA_FRAME_SNAP:
        return REPLICA_FRAME_SNAP_BYTES_MAX;
    }
    return 0;
}

int replica_frame_begin(struct replica_frame_out *f, struct vs_buf *buf,
                        enum replica_frame_kind kind, const struct paxos_head *head)
{
    size_t limit = replica_frame_limit((uint8_t)kind);
    struct vs_wr w;

    VS_ASSERT(limit > 0);
    *f = (struct replica_frame_out){ .buf = buf, .start = buf->len };
    f->bytes_max = f->start + limit - REPLICA_FRAME_CRC_BYTES;
    w = vs_wr_init(buf, f->bytes_max);
    vs_wr_bytes(&w, magic, sizeof(magic));
    vs_wr_u8(&w, REPLICA_FRAME_FORMAT);
    vs_wr_u8(&w, (uint8_t)kind);
    vs_wr_u16(&w, 0); /* replica_frame_end() fills in count and length. */
    vs_wr_u32(&w, 0);
    vs_wr_bytes(&w, head->cluster.b, VS_ID_BYTES);
    vs_wr_u64(&w, head->epoch);
    vs_wr_u32(&w, head->pid);
    vs_wr_u32(&w, head->inc);
    if (w.err < 0)
        replica_frame_drop(f);
    return w.err;
}

void replica_frame_drop(struct replica_frame_out *f)
{
    if (f->buf != NULL)
        f->buf->len = f->start;
    f->buf = NULL;
}

static void put_le(uint8_t *at, uint32_t v, unsigned bytes)
{
    for (unsigned i = 0; i < bytes; i++)
        at[i] = (uint8_t)(v >> 8 * i);
}

int replica_frame_end(struct replica_frame_out *f)
{
    struct vs_wr w = vs_wr_init(f->buf, f->bytes_max + REPLICA_FRAME_CRC_BYTES);
    size_t len = f->buf->len - f->start;
    uint8_t *bytes = f->buf->data + f->start;

    VS_ASSERT(len >= REPLICA_FRAME_HEAD_BYTES && f->count <= UINT16_MAX);
    put_le(bytes + COUNT_AT, f->count, 2);
    put_le(bytes + LENGTH_AT, (uint32_t)(len + REPLICA_FRAME_CRC_BYTES), 4);
    vs_wr_u32(&w, vs_crc32c(0, bytes, len));
    if (w.err < 0)
        replica_frame_drop(f);
    f->buf = NULL;
    return w.err;
}

/* Read the first REPLICA_FRAME_LENGTH_BYTES bytes of a frame. */
static int read_start(struct vs_rd *r, uint8_t *ret_kind, unsigned *ret_count, size_t *ret_len)
{
    uint8_t start[sizeof(magic)], format;

    vs_rd_bytes(r, start, sizeof(start));
    format = vs_rd_u8(r);
    *ret_kind = vs_rd_u8(r);
    *ret_count = vs_rd_u16(r);
    *ret_len = vs_rd_u32(r);
    if (r->err < 0 || memcmp(start, magic, sizeof(magic)) != 0 || format == 0)
        return -VS_ECORRUPT;
    if (format > REPLICA_FRAME_FORMAT)
        return -VS_ENEWER;
    if (*ret_len > replica_frame_limit(*ret_kind) ||
        *ret_len < REPLICA_FRAME_HEAD_BYTES + REPLICA_FRAME_CRC_BYTES)
        return -VS_ECORRUPT;
    return 0;
}

int replica_frame_length(const void *bytes, size_t len)
{
    struct vs_rd r = vs_rd_init(bytes, len);
    uint8_t kind;
    unsigned count;
    size_t frame;
    int err;

    if (len < REPLICA_FRAME_LENGTH_BYTES)
        return 0;
    err = read_start(&r, &kind, &count, &frame);
    return err < 0 ? err : (int)frame;
}

int replica_frame_open(const void *bytes, size_t len, struct replica_frame *ret)
{
    struct vs_rd r = vs_rd_init(bytes, len), crc;
    struct replica_frame f = { 0 };
    size_t said;
    int err;

    err = read_start(&r, &f.kind, &f.count, &said);
    if (err < 0)
        return err;
    if (said != len)
        return -VS_ECORRUPT;
    crc =
        vs_rd_init((const uint8_t *)bytes + len - REPLICA_FRAME_CRC_BYTES, REPLICA_FRAME_CRC_BYTES);
    if (vs_rd_u32(&crc) != vs_crc32c(0, bytes, len - REPLICA_FRAME_CRC_BYTES))
        return -VS_ECORRUPT;
    vs_rd_bytes(&r, f.head.cluster.b, VS_ID_BYTES);
    f.head.epoch = vs_rd_u64(&r);
    f.head.pid = vs_rd_u32(&r);
    f.head.inc = vs_rd_u32(&r);
    if (f.head.pid == 0)
        return -VS_ECORRUPT;
    f.body = vs_rd_init(r.pos, vs_rd_left(&r) - REPLICA_FRAME_CRC_BYTES);
    *ret = f;
    return 0;
}

/* ---- fields that several messages have ---- */

void frame_field_be32(struct vs_fields *f, uint32_t *v)
{
    if (f->w != NULL)
        vs_wr_be32(f->w, *v);
    else
        *v = vs_rd_be32(f->r);
}

void frame_field_be64(struct vs_fields *f, uint64_t *v)
{
    if (f->w != NULL)
        vs_wr_be64(f->w, *v);
    else
        *v = vs_rd_be64(f->r);
}

void frame_field_blob(struct vs_fields *f, const uint8_t **bytes, size_t *len, size_t max)
{
    if (f->w == NULL)
        *bytes = vs_rd_blob(f->r, max, len);
    else if (*len <= max)
        vs_wr_blob(f->w, *bytes, *len);
    else if (f->w->err == 0)
        f->w->err = -EMSGSIZE;
}

void frame_field_check(struct vs_fields *f, bool is_fine)
{
    if (f->r != NULL && f->r->err == 0 && !is_fine)
        f->r->err = -VS_ECORRUPT;
}

void frame_field_ballot(struct vs_fields *f, struct paxos_ballot *b)
{
    frame_field_be64(f, &b->round);
    frame_field_be32(f, &b->pid);
    frame_field_be32(f, &b->inc);
}

void frame_field_some_ballot(struct vs_fields *f, struct paxos_ballot *b, bool there)
{
    if (!there)
        return;
    frame_field_ballot(f, b);
    frame_field_check(
        f, !paxos_ballot_is_none(b)); /* A missing ballot is left out and never sent as zeros. */
}

static bool op_done_is_none(const struct paxos_op_done *d)
{
    return d->op.pid == 0 && d->op.inc == 0 && d->op.seq == 0 && d->version == 0;
}

static uint8_t ops_of(const struct paxos_accepted *a)
{
    uint8_t ops = 0;

    for (unsigned i = 0; i < PAXOS_OPS_KEPT; i++)
        ops |= (uint8_t)(!op_done_is_none(&a->last_op[i]) << i);
    return ops;
}

bool replica_frame_record_is_none(const struct paxos_accepted *a)
{
    return ops_of(a) == 0 && a->version == 0 && a->value_len == 0;
}

void frame_field_record(struct vs_fields *f, struct paxos_accepted *a)
{
    uint8_t ops = ops_of(a);

    vs_field_u64(f, &a->version);
    vs_field_u8(f, &ops);
    for (unsigned i = 0; i < PAXOS_OPS_KEPT; i++) {
        struct paxos_op_done *d = &a->last_op[i];

        if ((ops >> i & 1) == 0)
            continue;
        vs_field_u32(f, &d->op.pid);
        vs_field_u32(f, &d->op.inc);
        vs_field_u64(f, &d->op.seq);
        vs_field_u64(f, &d->version);
    }
    frame_field_check(f, ops_of(a) == ops);
    frame_field_blob(f, &a->value, &a->value_len, PAXOS_VALUE_BYTES_MAX);
}
