/* msg_membership: encodes and decodes messages of a change of membership. Happy path: the message
 * is followed by registers. Failure: an unknown encoding, or one that is longer than necessary,
 * makes the whole frame corrupt. */
#include "meta/consensus/msg_membership.h"

#include "common/base/assert.h"
#include "common/base/err.h"

#include <string.h>

/* If this fails, the struct has a new field, which must be encoded below. */
static_assert(sizeof(struct membership_msg) == 72, "membership_msg");
static_assert(sizeof(struct paxos_reg) == 152, "paxos_reg");

enum move_bits {
    MOVE_RECORDS = 1,
    MOVE_REST = 2,
    MOVE_WHOLE = 4,
    MOVE_MORE = 8,
    MOVE_RANGES = 16,
    MOVE_BITS = 31,
};

enum register_bits {
    REGISTER_PROMISED = 1,
    REGISTER_ACCEPTED = 2, /* The register has an accepted ballot and record. */
    REGISTER_BITS = 3,
};

static bool is_known(uint8_t kind)
{
    return kind >= MEMBERSHIP_MSG_COPY && kind <= MEMBERSHIP_MSG_RANGES_PAGE;
}

static void move_fields(struct vs_fields *f, void *s)
{
    struct membership_msg *m = s;
    uint8_t bits = (uint8_t)((m->records ? MOVE_RECORDS : 0) | (m->rest ? MOVE_REST : 0) |
                             /* membership_msg_end() sets the bit MOVE_MORE. */
                             (m->whole ? MOVE_WHOLE : 0) | (m->ranges ? MOVE_RANGES : 0));

    vs_field_u8(f, &m->kind);
    vs_field_u8(f, &bits);
    vs_field_u64(f, &m->epoch);
    vs_field_u64(f, &m->above);
    vs_field_u64(f, &m->mark);
    vs_field_u32(f, &m->members);
    vs_field_bytes(f, m->after.b, VS_ID_BYTES);
    frame_field_blob(f, &m->config, &m->config_len, MEMBERSHIP_MSG_CONFIG_BYTES_MAX);
    frame_field_check(f, is_known(m->kind) && (bits & ~MOVE_BITS) == 0);
    if (f->r == NULL)
        return;
    m->records = (bits & MOVE_RECORDS) != 0;
    m->rest = (bits & MOVE_REST) != 0;
    m->whole = (bits & MOVE_WHOLE) != 0;
    m->ranges = (bits & MOVE_RANGES) != 0;
    m->more = (bits & MOVE_MORE) != 0;
}

static void register_fields(struct vs_fields *f, void *s)
{
    struct paxos_reg *reg = s;
    uint8_t bits = (uint8_t)((paxos_ballot_is_none(&reg->promised) ? 0 : REGISTER_PROMISED) |
                             (paxos_ballot_is_none(&reg->ballot) ? 0 : REGISTER_ACCEPTED));

    vs_field_u8(f, &bits);
    frame_field_some_ballot(f, &reg->promised, bits & REGISTER_PROMISED);
    frame_field_some_ballot(f, &reg->ballot, bits & REGISTER_ACCEPTED);
    if (bits & REGISTER_ACCEPTED)
        frame_field_record(f, &reg->accepted);
    frame_field_check(f, (bits & ~REGISTER_BITS) == 0 &&
                             paxos_ballot_cmp(&reg->ballot, &reg->promised) <= 0);
}

int membership_msg_begin(struct membership_msg_out *o, struct vs_buf *buf,
                         const struct paxos_head *head, const struct membership_msg *move)
{
    struct vs_wr w;
    int r;

    if (!is_known(move->kind) || move->config_len > MEMBERSHIP_MSG_CONFIG_BYTES_MAX)
        return -EINVAL;
    r = replica_frame_begin(&o->frame, buf, REPLICA_FRAME_MOVE, head);
    if (r < 0)
        return r;
    w = vs_wr_init(buf, o->frame.bytes_max);
    o->bits_at = buf->len + 1; /* offset of the bits, which follow the kind */
    (void)vs_fields_write(&w, move_fields, move);
    if (w.err < 0)
        replica_frame_drop(&o->frame);
    return w.err;
}

int membership_msg_add(struct membership_msg_out *o, const struct vs_id *id,
                       const struct paxos_reg *reg)
{
    struct vs_wr w = vs_wr_init(o->frame.buf, o->frame.bytes_max);
    size_t before = o->frame.buf->len;

    if (reg->accepted.value_len > PAXOS_VALUE_BYTES_MAX ||
        paxos_ballot_cmp(&reg->ballot, &reg->promised) > 0 ||
        (paxos_ballot_is_none(&reg->ballot) && !replica_frame_record_is_none(&reg->accepted)))
        return -EINVAL;
    if (o->frame.count >= REPLICA_FRAME_ENTRIES_MAX)
        return -EMSGSIZE;
    vs_wr_bytes(&w, id->b, VS_ID_BYTES);
    (void)vs_fields_write(&w, register_fields, reg);
    if (w.err < 0)
        o->frame.buf->len = before;
    else
        o->frame.count++;
    return w.err;
}

/* A range is sent as a register with its first id, whose value is the last id and whose version is
 * the limit. */
int membership_msg_add_range(struct membership_msg_out *o, const struct reclaim_range *range)
{
    struct paxos_reg reg = paxos_final(range->last.b, VS_ID_BYTES);

    reg.accepted.version = range->seq_limit;
    return membership_msg_add(o, &range->first, &reg);
}

void membership_msg_set_ranges(struct membership_msg_out *o)
{
    o->frame.buf->data[o->bits_at] |= MOVE_RANGES;
}

int membership_msg_end(struct membership_msg_out *o, bool more)
{
    VS_ASSERT(o->bits_at < o->frame.buf->len);
    if (more)
        o->frame.buf->data[o->bits_at] |= MOVE_MORE;
    return replica_frame_end(&o->frame);
}

static void rd_register(struct vs_rd *r, struct vs_id *ret_id, struct paxos_reg *ret)
{
    *ret = (struct paxos_reg){ 0 };
    vs_rd_bytes(r, ret_id->b, VS_ID_BYTES);
    (void)vs_fields_read(r, register_fields, ret);
}

int membership_msg_open(const void *bytes, size_t len, struct membership_msg_in *ret)
{
    struct membership_msg_in in = { 0 };
    struct replica_frame frame;
    struct paxos_reg reg;
    struct vs_id id;
    struct vs_rd check;
    int r = replica_frame_open(bytes, len, &frame);

    if (r < 0)
        return r;
    if (frame.kind != REPLICA_FRAME_MOVE || frame.count > REPLICA_FRAME_ENTRIES_MAX)
        return -VS_ECORRUPT;
    in.head = frame.head;
    in.left = frame.count;
    in.rest = frame.body;
    (void)vs_fields_read(&in.rest, move_fields, &in.move);
    check = in.rest;
    for (unsigned i = 0; i < in.left && check.err == 0; i++)
        rd_register(&check, &id, &reg);
    r = vs_rd_done(&check);
    if (r == 0)
        *ret = in;
    return r;
}

bool membership_msg_next(struct membership_msg_in *in, struct vs_id *ret_id, struct paxos_reg *ret)
{
    if (in->left == 0)
        return false;
    in->left--;
    rd_register(&in->rest, ret_id, ret);
    return true;
}

int membership_msg_next_range(struct membership_msg_in *in, struct reclaim_range *ret)
{
    struct paxos_reg reg;

    if (!membership_msg_next(in, &ret->first, &reg))
        return 0;
    if (reg.accepted.value_len != VS_ID_BYTES)
        return -VS_ECORRUPT;
    memcpy(ret->last.b, reg.accepted.value, VS_ID_BYTES);
    ret->seq_limit = reg.accepted.version;
    return vs_id_cmp(&ret->first, &ret->last) <= 0 ? 1 : -VS_ECORRUPT;
}
