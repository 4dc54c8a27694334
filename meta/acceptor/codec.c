/* codec: encodes and decodes the records of acceptor/. Happy path: the fields in order, then the
 * checksum. Failure: bytes that are not exactly one record are -VS_ECORRUPT. */
#include "meta/acceptor/codec.h"
#include "common/base/codec.h"
#include "common/base/crc.h"
#include "common/base/err.h"
#include "meta/consensus/frame.h"
#include <string.h>

#define CRC_BYTES 4

int acceptor_encode(vs_fields_fn *fields, const void *record, struct vs_buf *ret)
{
    return acceptor_encode_as(ACCEPTOR_FORMAT, fields, record, ret);
}

int acceptor_encode_as(uint8_t format, vs_fields_fn *fields, const void *record, struct vs_buf *ret)
{
    struct vs_wr w = vs_wr_init(ret, ACCEPTOR_RECORD_BYTES_MAX);

    ret->len = 0;
    vs_wr_u8(&w, format);
    if (vs_fields_write(&w, fields, record) == 0)
        vs_wr_u32(&w, vs_crc32c(0, ret->data, ret->len));
    return w.err;
}

int acceptor_decode(const void *bytes, size_t len, vs_fields_fn *fields, void *ret)
{
    struct vs_rd r, crc;

    if (len < 1 + CRC_BYTES || len > ACCEPTOR_RECORD_BYTES_MAX)
        return -VS_ECORRUPT;
    crc = vs_rd_init((const uint8_t *)bytes + len - CRC_BYTES, CRC_BYTES);
    if (vs_rd_u32(&crc) != vs_crc32c(0, bytes, len - CRC_BYTES))
        return -VS_ECORRUPT;
    r = vs_rd_init(bytes, len - CRC_BYTES);
    if (vs_rd_u8(&r) >
        (fields == acceptor_identity_fields ? ACCEPTOR_FORMAT_RANGES : ACCEPTOR_FORMAT))
        return -VS_ENEWER;
    (void)vs_fields_read(&r, fields, ret);
    return vs_rd_done(&r);
}

/* ---- keys ---- */

void acceptor_reg_key(const struct vs_id *id, uint8_t key[ACCEPTOR_REG_KEY_BYTES])
{
    key[0] = 'r';
    memcpy(key + 1, id->b, VS_ID_BYTES);
}

int acceptor_reg_key_decode(const uint8_t *key, size_t len, struct vs_id *ret)
{
    if (len != ACCEPTOR_REG_KEY_BYTES || key[0] != 'r')
        return -VS_ECORRUPT;
    memcpy(ret->b, key + 1, VS_ID_BYTES);
    return 0;
}

void acceptor_slot_key(uint64_t slot, uint8_t key[ACCEPTOR_SLOT_KEY_BYTES])
{
    key[0] = 's';
    for (unsigned i = 0; i < 8; i++)
        key[1 + i] = (uint8_t)(slot >> (56 - 8 * i));
}

int acceptor_slot_key_decode(const uint8_t *key, size_t len, uint64_t *ret)
{
    struct vs_rd r = vs_rd_init(key, len);

    if (vs_rd_u8(&r) != 's')
        return -VS_ECORRUPT;
    *ret = vs_rd_be64(&r);
    return vs_rd_done(&r);
}

/* ---- fields of each kind of record, with big-endian numbers ---- */

void acceptor_identity_fields(struct vs_fields *f, void *s)
{
    struct acceptor_identity *id = s;

    vs_field_bytes(f, id->cluster.b, VS_ID_BYTES);
    frame_field_be32(f, &id->pid);
    frame_field_be32(f, &id->inc);
    frame_field_check(f, id->pid != 0 && id->pid <= UINT16_MAX);
}

void acceptor_count_fields(struct vs_fields *f, void *s)
{
    frame_field_be64(f, s);
}

void acceptor_journal_fields(struct vs_fields *f, void *s)
{
    struct acceptor_journal *j = s;

    frame_field_ballot(f, &j->promised);
    frame_field_be64(f, &j->first);
    frame_field_check(f, j->first != 0);
}

void acceptor_reg_fields(struct vs_fields *f, void *s)
{
    struct paxos_reg *reg = s;
    struct paxos_accepted *a = &reg->accepted;

    frame_field_ballot(f, &reg->promised);
    frame_field_ballot(f, &reg->ballot);
    frame_field_be64(f, &a->version);
    for (unsigned i = 0; i < PAXOS_OPS_KEPT; i++) {
        frame_field_be32(f, &a->last_op[i].op.pid);
        frame_field_be32(f, &a->last_op[i].op.inc);
        frame_field_be64(f, &a->last_op[i].op.seq);
        frame_field_be64(f, &a->last_op[i].version);
    }
    frame_field_blob(f, &a->value, &a->value_len, PAXOS_VALUE_BYTES_MAX);
    frame_field_check(f, paxos_ballot_cmp(&reg->ballot, &reg->promised) <= 0);
}

void acceptor_slot_fields(struct vs_fields *f, void *s)
{
    struct acceptor_slot *slot = s;

    frame_field_ballot(f, &slot->ballot);
    frame_field_blob(f, &slot->entry, &slot->entry_len, ACCEPTOR_RECORD_BYTES_MAX);
}

void acceptor_range_fields(struct vs_fields *f, void *s)
{
    struct reclaim_range *r = s;

    vs_field_bytes(f, r->first.b, VS_ID_BYTES);
    vs_field_bytes(f, r->last.b, VS_ID_BYTES);
    frame_field_be64(f, &r->seq_limit);
    frame_field_check(f, vs_id_cmp(&r->first, &r->last) <= 0);
}

void acceptor_sweep_fields(struct vs_fields *f, void *s)
{
    struct acceptor_sweep *sweep = s;
    uint8_t is_running = f->w != NULL && sweep->is_running;

    vs_field_u8(f, &is_running);
    vs_field_bytes(f, sweep->after.b, VS_ID_BYTES);
    frame_field_be64(f, &sweep->base);
    frame_field_check(f, is_running <= 1);
    if (f->r != NULL)
        sweep->is_running = is_running == 1;
}

/* The set of replicas fills the rest of the record. */
void acceptor_members_fields(struct vs_fields *f, void *s)
{
    struct acceptor_members *m = s;
    /* While a record is decoded `m` may hold anything, which a bool must not. */
    uint8_t state = (uint8_t)m->state, whole = f->w != NULL && m->whole, begin = (uint8_t)m->begin;

    vs_field_u8(f, &state);
    vs_field_u8(f, &whole);
    vs_field_u8(f, &begin);
    if (f->w != NULL) {
        if (f->w->err == 0)
            f->w->err = member_set_encode(&m->set, f->w->buf);
        return;
    }
    *m = (struct acceptor_members){ .state = state, .whole = whole == 1, .begin = begin };
    if (f->r->err == 0)
        f->r->err = member_set_decode(f->r->pos, vs_rd_left(f->r), &m->set);
    f->r->pos = f->r->end;
    frame_field_check(f, state >= ACCEPTOR_VOTES && state <= ACCEPTOR_JOINING && whole <= 1 &&
                             m->begin >> m->set.count == 0);
}
