/* ticket: encodes tickets, and compares them with what a client asks for. */
#include "meta/consensus/ticket.h"
#include "common/base/err.h"
#include "meta/model/fields.h"
#include <inttypes.h>
#include <stdio.h>

#define FORMAT 1

static void place_fields(struct vs_fields *f, struct place_value *v)
{
    unsigned count;

    vs_field_u8(f, &v->state);
    vs_field_u32(f, &v->generation);
    vs_field_u8(f, &v->red.kind);
    vs_field_u8(f, &v->red.k);
    vs_field_u8(f, &v->red.m);
    count = (unsigned)v->red.k + v->red.m;
    if ((v->state != PLACE_LIVE && v->state != PLACE_TOMB) || count > VS_EC_N_MAX) {
        field_fail(f, f->w != NULL ? -EINVAL : -VS_ECORRUPT);
        return;
    }
    for (unsigned i = 0; i < count; i++) {
        vs_field_u32(f, &v->frag[i].node);
        vs_field_u32(f, &v->frag[i].generation);
    }
}

static void ticket_fields(struct vs_fields *f, void *s)
{
    struct ticket *t = s;

    vs_field_u8(f, &t->op);
    vs_field_u64(f, &t->end_s);
    if (t->op == TICKET_PUT) {
        vs_field_u64(f, &t->first);
        vs_field_u32(f, &t->count);
    } else if (t->op == TICKET_DELETE) {
        field_id(f, &t->chunk);
        place_fields(f, &t->place);
    } else {
        field_fail(f, f->w != NULL ? -EINVAL : -VS_ECORRUPT);
    }
}

int ticket_encode(const struct ticket *t, struct vs_buf *ret)
{
    struct vs_wr w = vs_wr_init(ret, ret->len + TICKET_BYTES_MAX);

    vs_wr_u8(&w, FORMAT);
    return vs_fields_write(&w, ticket_fields, t);
}

int ticket_decode(const void *bytes, size_t len, struct ticket *ret)
{
    struct vs_rd r = vs_rd_init(bytes, len);
    int err = format_read(&r, FORMAT);

    *ret = (struct ticket){ .op = 0 };
    if (err == 0)
        err = vs_fields_read(&r, ticket_fields, ret);
    return err < 0 ? err : vs_rd_done(&r);
}

/* ---- comparing ---- */

static bool allows_put(const struct ticket *t, const struct frag_key *key, char *why)
{
    uint64_t seq = vs_id_seq(&key->chunk);

    if (seq >= t->first && seq - t->first < t->count)
        return true;
    vs_why_printf(why, "is for other chunks");
    return false;
}

static bool allows_delete(const struct ticket *t, const struct frag_key *key, uint32_t node,
                          char *why)
{
    struct frag_facts facts;

    if (vs_id_cmp(&t->chunk, &key->chunk) != 0) {
        vs_why_printf(why, "is for another chunk");
        return false;
    }
    if (node == 0 && key->fragment < (unsigned)t->place.red.k + t->place.red.m)
        node = t->place.frag[key->fragment].node;
    facts = frag_facts_of(key, node, FRAG_SESSION_UNKNOWN, &t->place);
    switch (frag_rule(&facts)) {
    case FRAG_REMOVE:
        return true;
    case FRAG_RAISE_FIRST:
        vs_why_printf(why, "is for generations up to %" PRIu32 "; the fragment was stored later",
                      t->place.generation);
        return false;
    default:
        vs_why_printf(why, "requires this node to keep the fragment");
        return false;
    }
}

bool ticket_allows(const struct ticket *t, enum ticket_op op, const struct frag_key *key,
                   uint32_t node, int64_t now_s, char why[VS_WHY_BYTES])
{
    if (t->op != op) {
        vs_why_printf(why, "is for %s, and not for %s",
                      t->op == TICKET_PUT ? "storing" : "deleting",
                      op == TICKET_PUT ? "storing" : "deleting");
        return false;
    }
    if (now_s >= 0 && (uint64_t)now_s > t->end_s) {
        vs_why_printf(why,
                      "expired %" PRIu64
                      " s ago by the clock of this node; vstackfs doctor compares the "
                      "clocks",
                      (uint64_t)now_s - t->end_s);
        return false;
    }
    return op == TICKET_PUT ? allows_put(t, key, why) : allows_delete(t, key, node, why);
}
