/* msg: encodes and decodes asks and answers of registers.
 *
 * Happy path: the entries follow each other. Fields that are zero are left out, and a bit tells
 * which ones. Failure: a bit for a field that is missing, or anything unknown, makes the whole
 * frame corrupt. */
#include "meta/consensus/msg.h"

#include "common/base/err.h"

#include <string.h>

/* If this fails, the struct has a new field, which must be encoded below. */
static_assert(sizeof(struct paxos_ask) == 168, "paxos_ask");
static_assert(sizeof(struct paxos_answer) == 200, "paxos_answer");

enum ask_bits {
    ASK_CREATE = 1,
    ASK_VALUE = 2, /* always set for ACCEPT0 and ACCEPT, and never otherwise */
    ASK_BITS = 3,
};

enum answer_bits {
    ANSWER_PROMISED = 1,
    ANSWER_ACCEPTED_AT = 2,
    ANSWER_VALUE = 4,
    ANSWER_BITS = 7,
};

/* ---- fields of an ask and an answer ---- */

static bool phase_is_known(uint8_t phase)
{
    return phase >= PAXOS_ACCEPT0 && phase <= PAXOS_READ;
}

static bool phase_has_value(uint8_t phase)
{
    return phase == PAXOS_ACCEPT0 || phase == PAXOS_ACCEPT;
}

/* Only the round of the ballot is sent. The rest is that of the proposer, which the frame names. */
static void ask_fields(struct vs_fields *f, void *s)
{
    struct paxos_ask *ask = s;
    uint8_t bits =
        (uint8_t)((ask->create ? ASK_CREATE : 0) | (phase_has_value(ask->phase) ? ASK_VALUE : 0));

    vs_field_bytes(f, ask->id.b, VS_ID_BYTES);
    vs_field_u64(f, &ask->seq);
    vs_field_u8(f, &ask->phase);
    vs_field_u8(f, &bits);
    vs_field_u64(f, &ask->ballot.round);
    if (f->r != NULL)
        ask->create = (bits & ASK_CREATE) != 0;
    frame_field_check(f, phase_is_known(ask->phase) && (bits & ~ASK_BITS) == 0 &&
                             phase_has_value(ask->phase) == ((bits & ASK_VALUE) != 0) &&
                             (!ask->create || ask->phase == PAXOS_ACCEPT));
    if (bits & ASK_VALUE)
        frame_field_record(f, &ask->value);
}

static void answer_fields(struct vs_fields *f, void *s)
{
    struct paxos_answer *answer = s;
    uint8_t bits = (uint8_t)((paxos_ballot_is_none(&answer->promised) ? 0 : ANSWER_PROMISED) |
                             (paxos_ballot_is_none(&answer->accepted_at) ? 0 : ANSWER_ACCEPTED_AT) |
                             (replica_frame_record_is_none(&answer->accepted) ? 0 : ANSWER_VALUE));

    vs_field_bytes(f, answer->id.b, VS_ID_BYTES);
    vs_field_u64(f, &answer->seq);
    vs_field_u8(f, &answer->phase);
    vs_field_u8(f, &answer->word);
    vs_field_u8(f, &bits);
    vs_field_u64(f, &answer->ballot.round);
    frame_field_check(f, phase_is_known(answer->phase) && answer->word >= PAXOS_SAYS_OK &&
                             answer->word <= PAXOS_SAYS_EPOCH && (bits & ~ANSWER_BITS) == 0);
    frame_field_some_ballot(f, &answer->promised, bits & ANSWER_PROMISED);
    frame_field_some_ballot(f, &answer->accepted_at, bits & ANSWER_ACCEPTED_AT);
    if (bits & ANSWER_VALUE) {
        frame_field_record(f, &answer->accepted);
        frame_field_check(f, !replica_frame_record_is_none(&answer->accepted));
    }
}

/* ---- encoding a frame ---- */

static int begin(struct register_msg_out *o, struct vs_buf *buf, enum replica_frame_kind kind,
                 const struct paxos_head *head, const struct paxos_head *asked_by)
{
    *o = (struct register_msg_out){ .kind = (uint8_t)kind,
                                    .pid = asked_by->pid,
                                    .inc = asked_by->inc };
    return replica_frame_begin(&o->frame, buf, kind, head);
}

int register_msg_begin_asks(struct register_msg_out *o, struct vs_buf *buf,
                            const struct paxos_head *head)
{
    return begin(o, buf, REPLICA_FRAME_ASKS, head, head);
}

int register_msg_begin_answers(struct register_msg_out *o, struct vs_buf *buf,
                               const struct paxos_head *head, const struct paxos_head *asked_by)
{
    struct vs_wr w;
    int r = begin(o, buf, REPLICA_FRAME_ANSWERS, head, asked_by);

    if (r < 0)
        return r;
    w = vs_wr_init(buf, o->frame.bytes_max);
    vs_wr_u32(&w, asked_by->pid);
    vs_wr_u32(&w, asked_by->inc);
    if (w.err < 0)
        replica_frame_drop(&o->frame);
    return w.err;
}

/* Count the entry that was written after `before`, or remove it if writing failed. */
static int added(struct register_msg_out *o, const struct vs_wr *w, size_t before)
{
    if (w->err < 0)
        o->frame.buf->len = before;
    else
        o->frame.count++;
    return w->err;
}

int register_msg_add_ask(struct register_msg_out *o, const struct paxos_ask *ask)
{
    struct vs_wr w = vs_wr_init(o->frame.buf, o->frame.bytes_max);
    size_t before = o->frame.buf->len;
    bool value = phase_has_value(ask->phase);

    if (o->kind != REPLICA_FRAME_ASKS || !phase_is_known(ask->phase) || ask->ballot.pid != o->pid ||
        ask->ballot.inc != o->inc || (ask->create && ask->phase != PAXOS_ACCEPT) ||
        (value ? ask->value.value_len > PAXOS_VALUE_BYTES_MAX
               : !replica_frame_record_is_none(&ask->value)))
        return -EINVAL;
    if (o->frame.count >= REPLICA_FRAME_ENTRIES_MAX)
        return -EMSGSIZE;
    (void)vs_fields_write(&w, ask_fields, ask);
    return added(o, &w, before);
}

int register_msg_add_answer(struct register_msg_out *o, const struct paxos_answer *answer)
{
    struct vs_wr w = vs_wr_init(o->frame.buf, o->frame.bytes_max);
    size_t before = o->frame.buf->len;

    if (o->kind != REPLICA_FRAME_ANSWERS || !phase_is_known(answer->phase) ||
        answer->word < PAXOS_SAYS_OK || answer->word > PAXOS_SAYS_EPOCH ||
        answer->ballot.pid != o->pid || answer->ballot.inc != o->inc ||
        answer->accepted.value_len > PAXOS_VALUE_BYTES_MAX)
        return -EINVAL;
    if (o->frame.count >= REPLICA_FRAME_ENTRIES_MAX)
        return -EMSGSIZE;
    (void)vs_fields_write(&w, answer_fields, answer);
    return added(o, &w, before);
}

int register_msg_end(struct register_msg_out *o)
{
    return replica_frame_end(&o->frame);
}

/* ---- decoding a frame ---- */

static void rd_ask(struct register_msg_in *in, struct paxos_ask *ret)
{
    *ret = (struct paxos_ask){ .ballot = { .pid = in->pid, .inc = in->inc } };
    (void)vs_fields_read(&in->rest, ask_fields, ret);
}

static void rd_answer(struct register_msg_in *in, struct paxos_answer *ret)
{
    *ret = (struct paxos_answer){ .ballot = { .pid = in->pid, .inc = in->inc } };
    (void)vs_fields_read(&in->rest, answer_fields, ret);
}

static void rd_entry(struct register_msg_in *in)
{
    struct paxos_answer answer;
    struct paxos_ask ask;

    if (in->kind == REPLICA_FRAME_ASKS)
        rd_ask(in, &ask);
    else
        rd_answer(in, &answer);
}

int register_msg_open(const void *bytes, size_t len, struct register_msg_in *ret)
{
    struct replica_frame frame;
    struct register_msg_in in = { 0 }, check;
    int r = replica_frame_open(bytes, len, &frame);

    if (r < 0)
        return r;
    if ((frame.kind != REPLICA_FRAME_ASKS && frame.kind != REPLICA_FRAME_ANSWERS) ||
        frame.count > REPLICA_FRAME_ENTRIES_MAX)
        return -VS_ECORRUPT;
    in.head = frame.head;
    in.kind = frame.kind;
    in.left = frame.count;
    in.rest = frame.body;
    in.pid = in.kind == REPLICA_FRAME_ASKS ? frame.head.pid : vs_rd_u32(&in.rest);
    in.inc = in.kind == REPLICA_FRAME_ASKS ? frame.head.inc : vs_rd_u32(&in.rest);
    check = in;
    for (unsigned i = 0; i < in.left && check.rest.err == 0; i++)
        rd_entry(&check);
    r = vs_rd_done(&check.rest);
    if (r == 0)
        *ret = in;
    return r;
}

bool register_msg_next_ask(struct register_msg_in *in, struct paxos_ask *ret)
{
    if (in->kind != REPLICA_FRAME_ASKS || in->left == 0)
        return false;
    in->left--;
    rd_ask(in, ret);
    return true;
}

bool register_msg_next_answer(struct register_msg_in *in, struct paxos_answer *ret)
{
    if (in->kind != REPLICA_FRAME_ANSWERS || in->left == 0)
        return false;
    in->left--;
    rd_answer(in, ret);
    return true;
}
