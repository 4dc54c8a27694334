/* Collects what each history has recorded about deletions. That content is not on the nodes proves
 * no deletion, because it may be on a disk that is absent, or its copies may be damaged.
 *
 * A history has deleted a segment if it has released its id, or if it has had the segment and no
 * longer refers to it. Failure: without such a record the content counts as needed. */
#include "common/base/array.h"
#include "common/base/err.h"
#include "meta/names/read.h"
#include "meta/rescue/salvage_impl.h"
#include <stdlib.h>

/* ---- segments that are on the nodes ---- */

static int range_item(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                      size_t value_len)
{
    (void)key;
    (void)key_len;
    return ns_record_decode(NS_T_ABORTED_IDS, value, value_len, arg) < 0 ? -VS_ECORRUPT : 1;
}

/* The key of a range ends with its last number, and its value is the first one. */
static bool is_aborted(struct kv *ns, const struct vs_id *id)
{
    const struct ns_key owner = ns_key_aborted(vs_id_type(id), vs_id_pid(id), vs_id_inc(id));
    const struct ns_key from = ns_key_add_u64(owner, vs_id_seq(id)), to = ns_key_end(&owner);
    uint64_t first = 0;

    return kv_scan(ns, from.b, from.len, to.b, to.len, range_item, &first) == 1 &&
           first <= vs_id_seq(id);
}

static bool is_released(struct kv *ns, const struct vs_id *id)
{
    const struct ns_key alone = ns_key_id(NS_T_RELEASED, id);
    const struct ns_key whole = ns_key_id(NS_T_RELEASED_WHOLE, id);
    struct vs_buf value = { 0 };
    const bool is_listed =
        kv_get(ns, alone.b, alone.len, &value) == 0 || kv_get(ns, whole.b, whole.len, &value) == 0;

    vs_buf_close(&value);
    return is_listed || is_aborted(ns, id);
}

/* Return whether the salvage that began this history lacked every copy of the segment. Version 1.2
 * released such a segment itself, so the release is no record of a deletion. */
static bool was_out_of_reach(const struct salvage *history, const struct vs_id *id)
{
    const struct salvage_mark *mark = &history->history.mark;

    if (vs_id_seq(id) >= mark->examined_seq)
        return false;
    for (unsigned i = 0; i < history->store_count; i++) {
        uint64_t copies;

        (void)sb_scan_find(&history->stores[i].scan, id, NULL, &copies);
        if (copies > 0 && salvage_mark_examined(mark, history->stores[i].node) > 0)
            return false;
    }
    return true;
}

void salvage_evidence_mark_released(const struct salvage *history)
{
    for (struct salvage_note *n = history->notes; n < history->notes + history->note_count; n++)
        if (n->note.has_about && is_released(history->rebuild.ns, &n->id))
            n->is_released |= !was_out_of_reach(history, &n->id);
}

/* ---- segments that are not ---- */

struct missing_search {
    const struct salvage *s;
    struct salvage_numbers *seqs;
};

static int missing_segment_add(void *arg, const struct vs_id *id)
{
    const struct missing_search *search = arg;

    if (salvage_note_find(search->s, id) != NULL)
        return 0;
    return salvage_numbers_add(search->seqs, vs_id_seq(id));
}

int salvage_evidence_add(struct salvage *s, const struct salvage *history)
{
    struct salvage_evidence *e;
    int r = vs_array_room(s->evidence, s->evidence_count, s->evidence_cap);

    if (r < 0)
        return r;
    salvage_evidence_mark_released(history);
    e = &s->evidence[s->evidence_count++];
    *e = (struct salvage_evidence){ .is_incomplete = history->history.mark.is_incomplete };
    r = ns_segments_walk(history->rebuild.ns, missing_segment_add,
                         &(struct missing_search){ s, &e->missing_seqs });
    salvage_numbers_sort(&e->missing_seqs);
    return r < 0 ? r : lineage_unite(&e->lineage, &history->history.lineage);
}

/* A history also knows the ids of uploads that it has not seen finish, and those that an incomplete
 * salvage could not use. So it must have seen the inode, unless no disk can have the segment. */
static bool has_dropped(const struct salvage *s, const struct salvage_evidence *e,
                        const struct vs_id *segment, struct stamp change)
{
    if (!lineage_knows_id(&e->lineage, segment))
        return false;
    if (salvage_numbers_have(&e->missing_seqs, vs_id_seq(segment)))
        return false;
    if (lineage_covers(&e->lineage, change))
        return true;
    return s->absent_count == 0 && !e->is_incomplete;
}

bool salvage_evidence_has_deletion(const struct salvage *s, const struct vs_id *segment,
                                   struct stamp change)
{
    for (size_t i = 0; i < s->evidence_count; i++)
        if (has_dropped(s, &s->evidence[i], segment, change))
            return true;
    return false;
}

bool salvage_evidence_knows(const struct salvage *s, const struct vs_id *id)
{
    for (size_t i = 0; i < s->evidence_count; i++) {
        const struct salvage_evidence *e = &s->evidence[i];
        const bool has_owner = vs_id_seq(id) >= e->lineage.legacy_seq;

        if (!e->is_incomplete && has_owner && lineage_knows_id(&e->lineage, id))
            return true;
    }
    return false;
}

void salvage_evidence_close(struct salvage *s)
{
    for (size_t i = 0; i < s->evidence_count; i++) {
        lineage_close(&s->evidence[i].lineage);
        free(s->evidence[i].missing_seqs.at);
    }
    free(s->evidence);
    s->evidence = NULL;
    s->evidence_count = s->evidence_cap = 0;
}
