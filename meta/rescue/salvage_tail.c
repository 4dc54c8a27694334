/* Applies the journal entries that are newer than the copy of the metadata, its "tail"
 * (meta/model/tail_record.h).
 *
 * Happy path: records count if their session is open in the copy, or continues such a session. They
 * are applied in the order of their slots, each slot once. Failure: if no record has the next slot,
 * this is reported, and no later entry is applied. An incomplete newest record is reported, too.
 * Records of other sessions are ignored: they belong to another history (salvage_history.c), or
 * are not needed. */
#include "common/base/array.h"
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/base/err.h"
#include "meta/model/entry.h"
#include "meta/model/tail_record.h"
#include "meta/names/read.h"
#include "meta/rescue/salvage_impl.h"
#include <stdlib.h>
#include <string.h>

struct tail_item {
    struct vs_id id;
    uint64_t session, continues, after, upto;
    int64_t time_ns; /* of its last entry that has one, or 0 */
    bool is_whole, is_trusted;
};

struct tail {
    struct salvage *s;
    struct tail_item *items;
    size_t count;
    uint8_t *bytes; /* bytes of one record */
    uint64_t slot;  /* last slot that was applied */
};

/* ---- finding the records ---- */

static int item_id_cmp(const void *a, const void *b)
{
    return vs_id_cmp(&((const struct tail_item *)a)->id, &((const struct tail_item *)b)->id);
}

/* Order records by their first slot; of equal ones the longest comes first. */
static int item_slot_cmp(const void *a, const void *b)
{
    const struct tail_item *x = a, *y = b;

    if (x->after != y->after)
        return x->after < y->after ? -1 : 1;
    if (x->upto != y->upto)
        return x->upto > y->upto ? -1 : 1;
    return vs_id_cmp(&x->id, &y->id);
}

static bool is_tail(const struct sb_scan_frag *f)
{
    return f->state == SB_SCAN_READ && f->header->inode == NS_INO_TAIL &&
           vs_id_type(&f->key.chunk) == VS_ID_CHUNK;
}

/* Read the record of a chunk into t->bytes. -ENOENT, -VS_ECORRUPT: it is incomplete. */
static int item_read(struct tail *t, const struct tail_item *item, struct tail_record *ret)
{
    struct salvage_chunk found;
    int r = salvage_chunk_find(t->s, &item->id, &found);
    int64_t len = r == 0 ? salvage_chunk_bytes(t->s, &item->id, &found, t->bytes) : r;

    r = len < 0 ? (int)len : tail_record_decode(t->bytes, (size_t)len, ret);
    if (r == 0 && vs_id_cmp(&ret->cluster, &t->s->cluster) != 0)
        r = -VS_ECORRUPT;
    return r;
}

static int items_find(struct tail *t)
{
    size_t room = 0, kept = 0;

    for (unsigned i = 0; i < t->s->store_count; i++)
        for (uint64_t k = 0; k < t->s->stores[i].scan.count; k++) {
            const struct sb_scan_frag *f = &t->s->stores[i].scan.frags[k];

            if (!is_tail(f) || !salvage_history_has(t->s, f->header->session, &f->key.chunk, 0))
                continue;
            if (vs_array_room(t->items, t->count, room) < 0)
                return -ENOMEM;
            t->items[t->count++] =
                (struct tail_item){ .id = f->key.chunk, .session = f->header->session };
        }
    if (t->count > 0)
        qsort(t->items, t->count, sizeof(*t->items), item_id_cmp);
    for (size_t i = 0; i < t->count; i++)
        if (i == 0 || vs_id_cmp(&t->items[i].id, &t->items[kept - 1].id) != 0)
            t->items[kept++] = t->items[i];
    t->count = kept;
    return 0;
}

/* The first entries of a record may be older than the first snapshot of its history. Their time
 * would assign the record to the previous history. */
static int64_t record_time_ns(const struct tail_record *rec)
{
    struct vs_rd rd = vs_rd_init(rec->entries, rec->entries_len);
    struct tail_entry e;
    int64_t ns = 0;

    while (tail_entry_next(&rd, &e) > 0)
        if (tail_entry_ns(&e) != 0)
            ns = tail_entry_ns(&e);
    return ns;
}

static int items_read(struct tail *t)
{
    size_t kept = 0;

    for (size_t i = 0; i < t->count; i++) {
        struct tail_item *item = &t->items[i];
        struct tail_record rec;
        int r = item_read(t, item, &rec);

        salvage_progress(t->s, "reading the metadata log", i, t->count);
        if (r == -ENOMEM)
            return r;
        if (r < 0)
            continue;
        item->is_whole = true;
        item->continues = rec.continues;
        item->after = rec.after;
        item->upto = rec.upto;
        item->time_ns = record_time_ns(&rec);
    }
    for (size_t i = 0; i < t->count; i++)
        if (salvage_history_has(t->s, t->items[i].session, &t->items[i].id, t->items[i].time_ns))
            t->items[kept++] = t->items[i];
    t->count = kept;
    if (t->count > 0)
        qsort(t->items, t->count, sizeof(*t->items), item_slot_cmp);
    return 0;
}

/* ---- which records belong to the copy ---- */

static void trust(struct tail *t, uint64_t session, bool *ret_more)
{
    for (size_t i = 0; i < t->count; i++)
        if (t->items[i].session == session && !t->items[i].is_trusted)
            *ret_more = t->items[i].is_trusted = true;
}

static int trust_item(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                      size_t value_len)
{
    struct tail *t = arg;
    struct ns_session session;
    bool more = false;

    if (key_len != 1 + 8 || ns_record_decode(NS_T_SESSION, value, value_len, &session) < 0)
        return 0;
    if ((session.mount & NS_MOUNT_TAIL) != 0)
        trust(t, ns_key_get_u64(key, 0), &more);
    return 0;
}

/* Select the records of sessions that are open in the copy, and of those that continue them. */
static int items_trust(struct tail *t)
{
    struct ns_key sessions = ns_key(NS_T_SESSION);
    int r = ns_read_prefix(t->s->rebuild.ns, &sessions, trust_item, t);
    bool more = true;

    while (r == 0 && more) {
        more = false;
        for (size_t i = 0; i < t->count; i++)
            for (size_t k = 0;
                 t->items[i].continues != 0 && !t->items[i].is_trusted && k < t->count; k++)
                if (t->items[k].is_trusted && t->items[k].session == t->items[i].continues) {
                    trust(t, t->items[i].session, &more);
                    break;
                }
    }
    return r;
}

/* ---- applying the entries ---- */

static int entry_apply(struct tail *t, struct ns_apply *apply, const struct tail_entry *te)
{
    struct ns_entry e = { .kind = NS_E_NOP };
    struct ns_answer answer;
    void *ids = NULL;
    int64_t made_ns = tail_entry_ns(te);
    int r = te->len > 0 ? ns_entry_decode(te->bytes, te->len, &e, &ids) : 0;

    if (r == 0)
        r = ns_apply_entry(apply, te->slot, &e, &answer);
    free(ids);
    if (r < 0)
        return r;
    t->slot = te->slot;
    if (made_ns > t->s->result->as_of_ns)
        t->s->result->as_of_ns = made_ns;
    return 0;
}

static int record_apply(struct tail *t, struct ns_apply *apply, const struct tail_item *item)
{
    struct tail_record rec;
    struct tail_entry e;
    struct vs_rd rd;
    int r = item_read(t, item, &rec);

    if (r < 0)
        return r;
    rd = vs_rd_init(rec.entries, rec.entries_len);
    while (r == 0 && tail_entry_next(&rd, &e) > 0)
        if (e.slot > t->slot)
            r = entry_apply(t, apply, &e);
    t->s->result->tail_records++;
    t->s->log_session = item->session;
    return r;
}

/* Say whether no record has the slots before this one, and report that. */
static bool say_gap(struct tail *t, const struct tail_item *item)
{
    if (item->after <= t->slot)
        return false;
    salvage_say(
        t->s, SALVAGE_LOST,
        "the journal's slots %llu to %llu are on none of these nodes: small files, folders, "
        "renames and removals after slot %llu are missing; give all available nodes",
        (unsigned long long)t->slot + 1, (unsigned long long)item->after,
        (unsigned long long)t->slot);
    return true;
}

/* Report the newest record if it is incomplete: its write was interrupted, or too few of its
 * fragments are left. */
static void say_torn(struct tail *t)
{
    const struct tail_item *torn = NULL;
    uint64_t newest = 0, whole = 0;

    for (size_t i = 0; i < t->count; i++)
        if (t->items[i].is_trusted && t->items[i].session > newest)
            newest = t->items[i].session;
    for (size_t i = 0; i < t->count; i++)
        if (t->items[i].session == newest && t->items[i].is_whole &&
            vs_id_seq(&t->items[i].id) > whole)
            whole = vs_id_seq(&t->items[i].id);
    for (size_t i = 0; i < t->count; i++)
        if (t->items[i].session == newest && !t->items[i].is_whole &&
            vs_id_seq(&t->items[i].id) > whole)
            torn = &t->items[i];
    if (torn != NULL && newest != 0)
        salvage_say(t->s, SALVAGE_LOST,
                    "the newest record of the journal is incomplete on these nodes: small files, "
                    "folders, renames and removals after slot %llu are missing",
                    (unsigned long long)t->slot);
}

/* A damaged entry ends the log like a gap. That of a newer version is no loss, so it ends the
 * salvage. */
static int failure_report(struct tail *t, int r)
{
    const unsigned long long slot = t->slot;

    if (r != -VS_ECORRUPT && r != -ENOENT)
        return salvage_fail(t->s, r,
                            "slot %llu of the journal cannot be applied: %s; the nodes were not "
                            "changed",
                            slot + 1, vs_err_text(r));
    salvage_say(
        t->s, SALVAGE_LOST,
        "slot %llu of the journal cannot be applied (%s): small files, folders, renames and "
        "removals after slot %llu are missing",
        slot + 1, vs_err_text(r), slot);
    return 0;
}

static int tail_apply(struct tail *t, struct ns_apply *apply)
{
    bool gap = false;
    int r = 0;

    for (size_t i = 0; r == 0 && !gap && i < t->count; i++) {
        const struct tail_item *item = &t->items[i];

        if (!item->is_whole || !item->is_trusted || item->upto <= t->slot)
            continue;
        salvage_progress(t->s, "applying the metadata log", i, t->count);
        gap = say_gap(t, item);
        if (!gap)
            r = record_apply(t, apply, item);
    }
    if (r == 0 && !gap)
        say_torn(t);
    return r < 0 ? failure_report(t, r) : 0;
}

int salvage_tail_apply(struct salvage *s)
{
    struct tail t = { .s = s };
    struct ns_apply *apply = NULL;
    int r;

    s->result->as_of_ns = s->result->copy_ns;
    if (!s->result->has_copy)
        return 0;
    t.bytes = malloc(MF_CHUNK_BYTES_MAX);
    r = t.bytes != NULL ? items_find(&t) : -ENOMEM;
    if (r == 0)
        r = items_read(&t);
    if (r == 0)
        r = items_trust(&t);
    if (r == 0)
        r = ns_apply_new(&apply, s->rebuild.ns);
    if (r == 0) {
        t.slot = ns_apply_slot(apply);
        r = tail_apply(&t, apply);
    }
    s->result->tail_slot = t.slot;
    ns_apply_free(apply);
    free(t.bytes);
    free(t.items);
    return r;
}
