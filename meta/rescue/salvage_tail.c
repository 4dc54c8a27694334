/* Applies the part of the metadata log that continues the loaded snapshot, its "tail"
 * (meta/model/tail_record.h).
 *
 * Happy path: the records of the snapshot's block of sessions form a tree (log_tree.h), and the
 * entries on one of its paths are applied, each slot once. A record that names no run counts only
 * if its session is open in the snapshot, or continues such a session. Failure: the path ends where
 * no record has the next slot. That is reported, and so is an incomplete newest record. */
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "meta/model/entry.h"
#include "meta/names/read.h"
#include "meta/rescue/salvage_impl.h"

struct tail {
    struct salvage *s;
    struct salvage_record *records; /* those of s->log */
    size_t count;
    bool *is_trusted; /* for each record: by its session, it continues the snapshot */
    /* Old metadata that the fence has rejected is a run ahead of the log, but has no change. */
    bool ignores_runs;
    struct log_spans spans;
    struct log_tree tree;
    uint8_t *bytes; /* of one record */
    uint64_t slot;  /* the last one that was applied */
};

/* ---- which records belong to the snapshot ---- */

static uint64_t owner_of(const struct salvage_record *record)
{
    return lineage_owner(vs_id_pid(&record->id), vs_id_inc(&record->id));
}

/* Two histories may use the same session number, but not with the same owner. */
static void session_trust(struct tail *t, uint64_t session, uint64_t owner)
{
    if (salvage_block(session) != t->s->history.block)
        return;
    for (size_t i = 0; i < t->count; i++)
        if (t->records[i].session == session && owner_of(&t->records[i]) == owner)
            t->is_trusted[i] = true;
}

static int open_session_item(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                             size_t value_len)
{
    struct ns_session session;

    if (key_len != 1 + 8 || ns_record_decode(NS_T_SESSION, value, value_len, &session) < 0)
        return 0;
    if ((session.mount & NS_MOUNT_TAIL) != 0)
        session_trust(arg, ns_key_get_u64(key, 0), lineage_owner(session.pid, session.inc));
    return 0;
}

static bool continues_trusted(const struct tail *t, const struct salvage_record *record,
                              bool must_adjoin)
{
    for (size_t i = 0; record->continues != 0 && i < t->count; i++) {
        const bool adjoins = t->records[i].is_whole && t->records[i].upto == record->after;

        if (t->is_trusted[i] && t->records[i].session == record->continues &&
            (adjoins || !must_adjoin))
            return true;
    }
    return false;
}

static int records_trust(struct tail *t)
{
    const struct ns_key sessions = ns_key(NS_T_SESSION);
    const bool has_twins = salvage_block_has_twins(t->s, t->s->history.block);
    const int r = ns_read_prefix(t->s->rebuild.ns, &sessions, open_session_item, t);
    bool has_more = r == 0;

    while (has_more) {
        has_more = false;
        for (size_t i = 0; i < t->count; i++) {
            if (t->is_trusted[i] || !continues_trusted(t, &t->records[i], has_twins))
                continue;
            session_trust(t, t->records[i].session, owner_of(&t->records[i]));
            has_more |= t->is_trusted[i];
        }
    }
    return r;
}

static bool goes_by_run(const struct tail *t, const struct salvage_record *record)
{
    return record->has_run && !t->ignores_runs;
}

static int spans_select(struct tail *t)
{
    const struct log_spans *all = &t->s->log.spans;
    int r = 0;

    for (size_t i = 0; r == 0 && i < all->count; i++) {
        struct log_span span = all->at[i];
        struct salvage_record *record = &t->records[span.record];

        if (salvage_block(record->session) != t->s->history.block)
            continue;
        if (!goes_by_run(t, record) && !t->is_trusted[span.record])
            continue;
        record->is_used |= !goes_by_run(t, record);
        if (t->ignores_runs) {
            span.run = RUN_ANY;
            span.begins_run = false;
        }
        r = log_spans_add(&t->spans, &span);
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

static int record_apply(struct tail *t, struct ns_apply *apply, struct salvage_record *record,
                        uint64_t upto)
{
    struct tail_record rec;
    struct tail_entry e;
    struct vs_rd rd;
    int r = salvage_log_read(t->s, record, t->bytes, &rec);

    if (r < 0)
        return r;
    rd = vs_rd_init(rec.entries, rec.entries_len);
    while (r == 0 && t->slot < upto && tail_entry_next(&rd, &e) > 0)
        if (e.slot > t->slot)
            r = entry_apply(t, apply, &e);
    t->s->result->tail_records += upto == record->upto;
    t->s->log_session = record->session;
    record->is_applied |= t->slot == record->upto;
    return r;
}

/* Report a gap before a record that names no run. salvage_log_report_unused() does so for the
 * others, because they may belong to a history that is not loaded yet. Returns whether there is a
 * gap of either kind. */
static bool gap_report(struct tail *t)
{
    uint64_t reached = 0;
    bool has_gap = false;

    for (size_t i = 0; i < t->tree.count; i++)
        if (t->tree.at[i].last > reached)
            reached = t->tree.at[i].last;
    for (const struct log_span *span = t->spans.at; span < t->spans.at + t->spans.count; span++) {
        if (span->first <= reached + 1)
            continue;
        has_gap = true;
        if (!goes_by_run(t, &t->records[span->record])) {
            salvage_log_report_gap(t->s, reached, span->first);
            break;
        }
    }
    return has_gap;
}

/* Report the newest record if it is incomplete: its write was interrupted, or too few of its
 * fragments are left. */
static void torn_report(struct tail *t)
{
    const struct salvage_record *newest = NULL;

    for (size_t i = 0; i < t->count; i++) {
        const struct salvage_record *record = &t->records[i];

        if (t->is_trusted[i] && (newest == NULL || vs_id_seq(&record->id) > vs_id_seq(&newest->id)))
            newest = record;
    }
    if (newest != NULL && !newest->is_whole)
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

static int path_apply(struct tail *t, struct ns_apply *apply)
{
    struct salvage_history *h = &t->s->history;
    const struct log_branch *tip = log_tree_tip(&t->tree, h->tip);
    int r = 0;

    h->has_more_tips = log_tree_tip(&t->tree, h->tip + 1) != NULL;
    for (size_t i = 0; r == 0 && tip != NULL && i < t->spans.count; i++) {
        const struct log_span *span = &t->spans.at[i];
        const uint64_t upto = log_tree_advance(&t->tree, tip, span, t->slot);

        salvage_progress(t->s, "applying the metadata log", i, t->spans.count);
        if (upto > t->slot)
            r = record_apply(t, apply, &t->records[span->record], upto);
    }
    if (r < 0)
        return failure_report(t, r);
    if (h->tip == 0 && !gap_report(t))
        torn_report(t);
    return 0;
}

/* A backup may end with the no-op of a leader that has not begun its run yet. */
static struct stamp last_change(const struct ns_state *state)
{
    if (state->run != 0)
        return (struct stamp){ state->run, state->run_slot };
    return (struct stamp){ 0, state->slot - (state->slot > 0) };
}

int salvage_tail_apply(struct salvage *s)
{
    VS_AUTO_FREE uint8_t *bytes = malloc(MF_CHUNK_BYTES_MAX);
    VS_AUTO_FREE bool *is_trusted = calloc(s->log.count + 1, sizeof(*is_trusted));
    struct tail t = { .s = s,
                      .records = s->log.records,
                      .count = s->log.count,
                      .is_trusted = is_trusted,
                      .ignores_runs = s->fallback.was_rejected && !s->is_temporary,
                      .bytes = bytes };
    const struct ns_key key = ns_key(NS_T_STATE);
    struct ns_apply *apply = NULL;
    struct ns_state state;
    int r;

    s->result->as_of_ns = s->result->copy_ns;
    if (!s->result->has_copy)
        return 0;
    if (bytes == NULL || is_trusted == NULL)
        return -ENOMEM;
    r = ns_read_record(s->rebuild.ns, &key, NULL, &state);
    if (r == 0)
        r = records_trust(&t);
    if (r == 0)
        r = spans_select(&t);
    if (r == 0)
        r = log_tree_build(&t.tree, &t.spans, last_change(&state), state.slot);
    if (r == 0)
        r = ns_apply_new(&apply, s->rebuild.ns);
    if (r == 0) {
        t.slot = state.slot;
        r = path_apply(&t, apply);
    }
    s->result->tail_slot = t.slot;
    ns_apply_free(apply);
    free(t.spans.at);
    free(t.tree.at);
    return r;
}
