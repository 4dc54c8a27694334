/* Finds the histories of the library on the nodes, and combines them.
 *
 * A history is a snapshot with one path through its log. A restore, a salvage or a rollback begins
 * another one. docs/internals/HISTORIES.md explains the design.
 *
 * Happy path: the result begins as the history of the newest snapshot, or as the present metadata.
 * If that history has changed no file since it left an older one, the older one takes its place.
 * Each history with a change that its lineage lacks is loaded into a temporary directory, and
 * merged (salvage_merge.c). Failure: what is missing of any history is reported. The lineage of the
 * result lacks it, so a later salvage with more nodes adds it. */
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/base/crc.h"
#include "common/base/err.h"
#include "meta/model/trash_op.h"
#include "meta/names/read.h"
#include "meta/names/runs.h"
#include "meta/rescue/salvage_holds.h"
#include <stdio.h>
#include <string.h>

#define MESSAGES_BYTES_MAX (64u << 20)

/* ---- the snapshots ---- */

static uint64_t block_of(const struct salvage_snapshot *snapshot)
{
    return salvage_block(snapshot->note->note.about.session);
}

static int newest_first(const void *a, const void *b)
{
    const struct vs_id *x = &((const struct salvage_snapshot *)a)->note->id;
    const struct vs_id *y = &((const struct salvage_snapshot *)b)->note->id;

    if (vs_id_seq(x) != vs_id_seq(y))
        return vs_id_seq(x) > vs_id_seq(y) ? -1 : 1;
    return vs_id_cmp(x, y);
}

static int snapshots_find(struct salvage *s)
{
    s->snapshots = calloc(s->note_count + 1, sizeof(*s->snapshots));
    if (s->snapshots == NULL)
        return -ENOMEM;
    for (size_t i = 0; i < s->note_count; i++)
        if (s->notes[i].note.has_about && s->notes[i].note.about.ino == NS_INO_COPY)
            s->snapshots[s->snapshot_count++].note = &s->notes[i];
    qsort(s->snapshots, s->snapshot_count, sizeof(*s->snapshots), newest_first);
    return 0;
}

bool salvage_block_has_twins(const struct salvage *s, uint64_t block)
{
    unsigned firsts = 0;

    for (size_t i = 0; block > 0 && i < s->snapshot_count; i++)
        firsts += block_of(&s->snapshots[i]) == block &&
                  s->snapshots[i].note->note.about.base_version == 0;
    return firsts > 1;
}

bool salvage_block_is_given_up(const struct salvage *s, uint64_t block)
{
    return block < s->history.block && !s->history.has_hold;
}

static bool block_is_loaded(const struct salvage *s, uint64_t block)
{
    for (size_t i = 0; i < s->snapshot_count; i++)
        if (s->snapshots[i].is_loaded && block_of(&s->snapshots[i]) == block)
            return true;
    return block == s->history.block;
}

/* Return whether the result descends from this snapshot. Ids from before the first run are known by
 * their number alone, which proves that only within one history. An incomplete salvage knows the
 * ids below those of the files that it has found. */
static bool snapshot_is_known(const struct salvage *s, const struct salvage_snapshot *snapshot)
{
    const struct vs_id *id = &snapshot->note->id;
    const uint64_t block = block_of(snapshot);

    if (s->history.mark.is_incomplete && vs_id_seq(id) < s->history.mark.examined_seq)
        return false;
    if (vs_id_seq(id) >= s->known.legacy_seq)
        return lineage_knows_id(&s->known, id);
    return block_is_loaded(s, block) && !salvage_block_has_twins(s, block);
}

static void incomplete_snapshots_report(struct salvage *s)
{
    for (const struct salvage_snapshot *x = s->snapshots; x < s->snapshots + s->snapshot_count;
         x++) {
        if (!x->is_incomplete || snapshot_is_known(s, x))
            continue;
        if (salvage_block_is_given_up(s, block_of(x)) || salvage_evidence_knows(s, &x->note->id))
            continue;
        salvage_say(s, SALVAGE_LOST,
                    "a metadata snapshot is incomplete on these nodes: small files, folders, "
                    "renames and removals since any earlier one may be missing; give all available "
                    "nodes");
        return;
    }
}

/* ---- loading one history ---- */

/* A history without runs counts as one run, which is named after its snapshot. */
static struct stamp legacy_root(const struct salvage_history *h)
{
    const uint64_t numbers[] = { h->state.slot, h->state.next_seq };
    uint64_t digest = vs_crc64(0, numbers, sizeof(numbers));

    if (h->snapshot != NULL)
        digest = vs_crc64(0, h->snapshot->note->id.b, VS_ID_BYTES);
    return (struct stamp){ run_id_make(digest), h->state.slot };
}

/* Note what is known of the history at the end of its log. */
static int history_describe(struct salvage *s)
{
    const struct ns_key key = ns_key(NS_T_STATE);
    struct salvage_history *h = &s->history;
    int r = history_has_hold(s->rebuild.ns);

    h->has_hold = r > 0;
    if (r >= 0)
        r = ns_read_record(s->rebuild.ns, &key, NULL, &h->state);
    if (r == 0)
        r = ns_runs_read_mark(s->rebuild.ns, &h->mark);
    if (r == 0)
        r = ns_runs_read(s->rebuild.ns, &h->lineage);
    if (r < 0 || !s->result->has_copy)
        return r;
    h->root = h->state.first_run != 0 ? (struct stamp){ h->state.first_run, 0 } : legacy_root(h);
    return lineage_add_run(&h->lineage, h->root);
}

/* The namespace has the snapshot. */
static int history_complete(struct salvage *s)
{
    int r = salvage_tail_apply(s);

    if (r == 0)
        r = history_describe(s);
    if (r == 0)
        r = salvage_base_ready(s);
    return r < 0 ? r : salvage_files_add_own(s);
}

/* A second salvage that borrows the nodes, notes and log of the first. */
struct temporary {
    struct salvage s;
    struct salvage_config config;
    struct salvage_result result;
    struct vs_buf messages; /* each is an enum salvage_word in one byte, and a text with its NUL */
};

static void temporary_say(void *arg, enum salvage_word word, const char *text)
{
    struct temporary *t = arg;
    struct vs_buf message = { 0 };
    const uint8_t kind = (uint8_t)word;

    /* Without memory, the loss is still counted. */
    if (vs_buf_append(&message, &kind, 1, MESSAGES_BYTES_MAX) == 0 &&
        vs_buf_append(&message, text, strlen(text) + 1, MESSAGES_BYTES_MAX) == 0)
        (void)vs_buf_append(&t->messages, message.data, message.len, MESSAGES_BYTES_MAX);
    vs_buf_close(&message);
}

static void temporary_report(struct salvage *s, const struct temporary *t)
{
    s->result->lost += t->result.lost;
    for (size_t at = 0; s->config->say != NULL && at < t->messages.len;) {
        const char *text = (const char *)t->messages.data + at + 1;

        s->config->say(s->config->arg, (enum salvage_word)t->messages.data[at], text);
        at += 1 + strlen(text) + 1;
    }
}

static void temporary_free(struct temporary *t)
{
    if (t == NULL)
        return;
    ns_apply_free(t->s.apply);
    meta_rebuild_close(&t->s.rebuild);
    lineage_close(&t->s.history.lineage);
    vs_buf_close(&t->messages);
    free(t);
}

/* The caller frees *ret, also after an error. */
static int temporary_load(struct salvage *s, struct salvage_snapshot *snapshot, size_t tip,
                          struct temporary **ret)
{
    VS_AUTO_FREE char *dir = NULL;
    struct temporary *t = *ret = calloc(1, sizeof(*t));
    int r;

    if (t == NULL || asprintf(&dir, "%s.history", s->rebuild.dir) < 0)
        return -ENOMEM;
    memcpy(&t->s, s, sizeof(*s));
    t->config = *s->config;
    t->config.say = temporary_say;
    t->config.progress = NULL;
    t->config.arg = t;
    t->s.config = &t->config;
    t->s.result = &t->result;
    t->s.history = (struct salvage_history){ .tip = tip };
    t->s.is_temporary = true;
    t->s.has_incomplete_commit = false;
    t->s.apply = NULL;
    t->s.missing_count = t->s.absent_count = t->s.node_last = 0;
    for (unsigned i = 0; i < s->store_count; i++)
        t->s.stores[i].node = 0;
    salvage_progress(s, "reading another history", 0, 0);
    r = meta_rebuild_begin(&t->s.rebuild, dir, 0, 0);
    if (r == 0)
        r = salvage_base_load_snapshot(&t->s, snapshot);
    return r < 0 ? r : history_complete(&t->s);
}

/* ---- the settings ---- */

/* -ENOENT: the trash has never been configured. */
static int trash_state_load(struct kv *ns, struct trash_state *ret)
{
    const struct ns_key key = ns_key(NS_T_TRASH);

    return ns_read_record(ns, &key, NULL, ret);
}

static int trash_retention_set(struct salvage *s, uint32_t days)
{
    struct ns_entry e = trash_op_config(days);
    const int r = salvage_apply(s, &e, NULL);

    if (salvage_is_fatal(r))
        return r;
    if (r == 0)
        salvage_say(s, SALVAGE_INFO, "the trash is on: days=%u", days);
    else
        salvage_say(s, SALVAGE_INFO, "the trash is off; run vstackfs trash config days=%u", days);
    return 0;
}

/* A history that began without a snapshot has the default retention, or no trash if an earlier
 * version has made it. The other history knows the owner's choice. */
static int trash_retention_adopt(struct salvage *s, const struct salvage *other)
{
    struct salvage_mark *mark = &s->history.mark;
    struct trash_state ours, theirs;
    const int r = trash_state_load(s->rebuild.ns, &ours);
    const bool has_default = r == 0 && mark->has_lost_settings &&
                             (ours.days == TRASH_DAYS_DEFAULT || ours.days == TRASH_DAYS_SHORT);

    if (other->history.mark.has_lost_settings || trash_state_load(other->rebuild.ns, &theirs) < 0)
        return 0;
    mark->has_lost_settings = false;
    if (r == -ENOENT && theirs.days > 0)
        return trash_retention_set(s, theirs.days);
    if (has_default && theirs.days > ours.days)
        return trash_retention_set(s, theirs.days);
    return 0;
}

/* ---- combining the histories ---- */

/* The losses of an ancestor were reported by the salvage that has made its descendant. */
static bool losses_are_news(const struct salvage *s, const struct salvage_history *h)
{
    struct stamp end = { h->state.run, h->state.run_slot };

    if (h->state.first_run == 0)
        end = h->root;
    if (salvage_block_is_given_up(s, h->block))
        return false;
    return !lineage_covers(&s->known, end) || salvage_may_be_elsewhere(s);
}

struct change_search {
    const struct lineage *lineage;
    struct stamp root;
};

static int unknown_change_item(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                               size_t value_len)
{
    const struct change_search *search = arg;
    struct ns_inode i;

    (void)key;
    (void)key_len;
    if (ns_record_decode(NS_T_INODE, value, value_len, &i) < 0)
        return 1;
    /* The mount itself changes attributes of the root. */
    return i.attr.ino >= NS_INO_FIRST &&
           !lineage_covers(search->lineage, stamp_or_root(i.stamp, search->root));
}

/* Return whether a file or folder of `s` has a change that the lineage lacks. So does an error. */
static bool has_unknown_change(const struct salvage *s, const struct lineage *lineage)
{
    const struct ns_key inodes = ns_key(NS_T_INODE);
    struct change_search search = { .lineage = lineage, .root = s->history.root };

    return ns_read_prefix(s->rebuild.ns, &inodes, unknown_change_item, &search) != 0;
}

/* Somebody has restored a backup, and only looked at it. A merge would not repeat the deletions of
 * the other history, nor take its settings and its undo log. */
static bool is_better_base(const struct salvage *s, const struct salvage *other)
{
    const bool has_reported = s->result->lost + s->result->changed > 0;

    if (s->history.snapshot == NULL || other->history.snapshot <= s->history.snapshot)
        return false;
    if (has_reported || other->result->lost > 0)
        return false;
    if (salvage_is_archive(s->rebuild.ns, NS_INO_ROOT) &&
        !salvage_is_archive(other->rebuild.ns, NS_INO_ROOT))
        return false;
    return !has_unknown_change(s, &other->history.lineage) && has_unknown_change(other, &s->known);
}

static int history_merge(struct salvage *s, const struct temporary *t)
{
    const struct salvage_history *h = &t->s.history;
    const bool has_losses = t->result.lost > 0 || t->s.has_incomplete_commit;
    int r = salvage_base_raise(s, &h->state);

    if (has_losses && losses_are_news(s, h))
        temporary_report(s, t);
    if (r == 0)
        r = salvage_evidence_add(s, &t->s);
    if (r == 0) /* This comes first, so that the items of their trash find one. */
        r = trash_retention_adopt(s, &t->s);
    if (r == 0)
        r = salvage_merge(s, t->s.rebuild.ns, h);
    s->has_merged = true;
    return r < 0 ? r : lineage_unite(&s->known, &h->lineage);
}

/* 1: *ret_base is a better base than that of the result. */
static int tips_merge(struct salvage *s, struct salvage_snapshot *snapshot, size_t first_tip,
                      struct salvage_history *ret_base)
{
    bool has_more = true;
    int r = 0;

    for (size_t tip = first_tip; r == 0 && has_more; tip++) {
        struct temporary *t;

        r = temporary_load(s, snapshot, tip, &t);
        if (r == 0 && is_better_base(s, &t->s)) {
            *ret_base = (struct salvage_history){ .snapshot = snapshot, .tip = tip };
            r = 1;
        }
        if (r == 0)
            r = history_merge(s, t);
        has_more = r == 0 && t->s.history.has_more_tips;
        temporary_free(t);
    }
    return r;
}

static int snapshot_merge(struct salvage *s, struct salvage_snapshot *snapshot,
                          struct salvage_history *ret_base)
{
    const uint64_t block = block_of(snapshot);
    const bool is_ancestor = snapshot_is_known(s, snapshot) && !salvage_log_has_news(s, block);
    const bool has_other_tips = s->history.tip > 0 || s->history.has_more_tips;
    int r;

    if (snapshot == s->history.snapshot)
        return has_other_tips ? tips_merge(s, snapshot, s->history.tip == 0, ret_base) : 0;
    r = salvage_base_check(s, snapshot, !is_ancestor);
    if (r < 0 || snapshot->is_incomplete)
        return r;
    if (!is_ancestor)
        return tips_merge(s, snapshot, 0, ret_base);
    salvage_files_claim_known(s, block);
    return 0;
}

/* Discard the result so far, and load another base. */
static int result_restart(struct salvage *s, const struct salvage_history *base)
{
    char dir[META_REBUILD_PATH_MAX];
    const uint16_t pid = s->rebuild.pid;
    int r;

    memcpy(dir, s->rebuild.dir, sizeof(dir));
    ns_apply_free(vs_take(&s->apply));
    meta_rebuild_close(&s->rebuild);
    lineage_close(&s->history.lineage);
    lineage_close(&s->known);
    s->history = *base;
    s->has_merged = s->has_incomplete_commit = false;
    s->missing_count = s->absent_count = s->node_last = 0;
    s->result->newer = s->result->tail_records = 0;
    for (unsigned i = 0; i < s->store_count; i++)
        s->stores[i].node = 0;
    r = meta_rebuild_begin(&s->rebuild, dir, s->config->id, pid);
    return r < 0 ? r : salvage_base_load_snapshot(s, base->snapshot);
}

/* The namespace has the base. 1: *ret_base is a better one. */
static int histories_merge(struct salvage *s, struct salvage_history *ret_base)
{
    int r = history_complete(s);

    if (r == 0)
        r = salvage_evidence_add(s, s);
    if (r == 0)
        r = lineage_unite(&s->known, &s->history.lineage);
    for (size_t i = 0; r == 0 && i < s->snapshot_count; i++)
        r = snapshot_merge(s, &s->snapshots[i], ret_base);
    return r;
}

int salvage_histories_load(struct salvage *s)
{
    struct salvage_history base;
    int r = snapshots_find(s);

    if (r == 0)
        r = salvage_base_load(s);
    if (r == 0 && s->result->has_copy)
        r = salvage_log_list(s);
    /* Each base is older than the one before, so this ends. */
    while (r == 0 && (r = histories_merge(s, &base)) == 1)
        r = result_restart(s, &base);
    if (r < 0)
        return r;
    /* salvage_fallback_report() covers what a fallback lacks. */
    if (!s->fallback.is_loaded)
        incomplete_snapshots_report(s);
    salvage_log_report_unused(s);
    /* These come last, because a history may have their current names. */
    r = salvage_files_add_others(s);
    if (r == 0 && !s->result->has_copy) /* Otherwise every later deletion would be final. */
        r = trash_retention_set(s, TRASH_DAYS_DEFAULT);
    return r;
}

/* ---- what the result knows ---- */

static int all_ids_add(struct salvage *s)
{
    int r = 0;

    for (unsigned i = 0; i < s->store_count; i++)
        for (uint64_t k = 0; r == 0 && k < s->stores[i].scan.count; k++) {
            const struct vs_id *id = &s->stores[i].scan.frags[k].key.chunk;

            if (fence_id_is_well_formed(id))
                r = lineage_add_id(&s->known, id);
        }
    return r;
}

int salvage_histories_mark(struct salvage *s)
{
    const struct ns_key key = ns_key(NS_T_STATE);
    const bool has_losses = s->result->lost > 0 || s->has_incomplete_commit;
    const bool may_gain_from_nodes =
        !s->result->has_copy || salvage_may_be_elsewhere(s) || (has_losses && s->absent_count > 0);
    struct salvage_mark mark = {
        .has_lost_settings = !s->result->has_copy || s->history.mark.has_lost_settings,
        .is_incomplete = may_gain_from_nodes,
    };
    struct ns_state state;
    int r = ns_read_record(s->rebuild.ns, &key, NULL, &state);

    if (r < 0)
        return r;
    mark.examined_seq = state.next_seq;
    for (unsigned i = 0; i < s->store_count; i++)
        salvage_mark_add_node(&mark, s->stores[i].node);
    /* What could not be used stays unknown if other nodes may complete it. */
    r = may_gain_from_nodes ? salvage_log_add_used(s, &s->known) : all_ids_add(s);
    if (r == 0)
        r = ns_runs_write(s->rebuild.ns, &s->known);
    return r < 0 ? r : history_mark_salvage(s->rebuild.ns, &mark);
}
