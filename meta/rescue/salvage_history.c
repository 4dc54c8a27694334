/* Finds the histories of the library on the nodes, and combines them.
 *
 * A restore or a salvage begins a new history with its own snapshots and log. The deletion hold
 * keeps those of the earlier histories, which may have changes that the newest one lacks.
 *
 * Happy path: there is one history, which is loaded. Of several, each is first loaded into a
 * temporary directory. Of those that are no ancestor of another (meta/rescue/lineage.h), the one
 * with the latest change of a file becomes the result, and the changes of the others are merged
 * into it (salvage_merge.c). Failure: what is missing of any history is
 * reported, and the mark of the result (meta/rescue/history_mark.h) lets a later salvage add it. */
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/base/err.h"
#include "meta/model/trash_op.h"
#include "meta/names/read.h"
#include "meta/rescue/salvage_impl.h"
#include <stdio.h>
#include <string.h>

/* A replica counts its starts in its incarnation, and a rebuild chooses a random one. */
#define STARTS_MAX        4096
/* `complete_ns` of metadata that was salvaged without a snapshot */
#define COMPLETE_NEVER_NS 1

static int64_t max_ns(int64_t a, int64_t b)
{
    return a > b ? a : b;
}

static int64_t min_ns(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

int64_t salvage_time_ns(struct ns_time t)
{
    const int64_t limit = INT64_MAX / VS_NS_PER_S - 1;

    return max_ns(-limit, min_ns(t.s, limit)) * VS_NS_PER_S + t.ns;
}

/* ---- finding the histories ---- */

static uint64_t block_of(uint64_t session)
{
    return session / HISTORY_SESSIONS;
}

/* Say whether two ids were reserved by the same metadata directory. */
static bool is_same_origin(const struct vs_id *a, const struct vs_id *b)
{
    return vs_id_pid(a) == vs_id_pid(b) &&
           llabs((long long)vs_id_inc(a) - vs_id_inc(b)) < STARTS_MAX;
}

static int snapshot_cmp(const void *a, const void *b)
{
    const struct file_about *x = &(*(const struct salvage_note *const *)a)->note.about;
    const struct file_about *y = &(*(const struct salvage_note *const *)b)->note.about;
    const int64_t x_ns = salvage_time_ns(x->mtime), y_ns = salvage_time_ns(y->mtime);

    if (block_of(x->session) == block_of(y->session) && x_ns != y_ns)
        return x_ns < y_ns ? -1 : 1;
    return x->session < y->session ? -1 : x->session > y->session;
}

static int newest_first(const void *a, const void *b)
{
    const struct salvage_history *x = a, *y = b;

    if (x->last_ns != y->last_ns)
        return x->last_ns > y->last_ns ? -1 : 1;
    return x->snapshots > y->snapshots ? -1 : x->snapshots < y->snapshots;
}

/* Two restores of one backup use the same sessions. The first snapshot of each has no
 * predecessor. */
static void snapshot_assign(struct salvage *s, const struct salvage_note **at)
{
    const struct file_about *about = &(*at)->note.about;
    const int64_t ns = salvage_time_ns(about->mtime);
    struct salvage_history *h = s->history_count > 0 ? &s->histories[s->history_count - 1] : NULL;
    const bool has_block = h != NULL && h->block == block_of(about->session);

    if (!has_block ||
        (h->block > 0 && about->base_version == 0 && !is_same_origin(&at[-1]->id, &(*at)->id))) {
        if (has_block)
            h->until_ns = ns;
        h = &s->histories[s->history_count++];
        *h = (struct salvage_history){ .block = block_of(about->session),
                                       .snapshots = at,
                                       .from_ns = has_block ? ns : INT64_MIN,
                                       .until_ns = INT64_MAX };
    }
    h->snapshot_count++;
    h->last_ns = ns;
}

static int histories_find(struct salvage *s)
{
    size_t count = 0;

    s->snapshots = calloc(s->note_count + 1, sizeof(*s->snapshots));
    if (s->snapshots == NULL)
        return -ENOMEM;
    for (size_t i = 0; i < s->note_count; i++)
        if (s->notes[i].note.has_about && s->notes[i].note.about.ino == NS_INO_COPY)
            s->snapshots[count++] = &s->notes[i];
    s->histories = calloc(count + 1, sizeof(*s->histories));
    if (s->histories == NULL)
        return -ENOMEM;
    qsort(s->snapshots, count, sizeof(*s->snapshots), snapshot_cmp);
    for (size_t i = 0; i < count; i++)
        snapshot_assign(s, &s->snapshots[i]);
    qsort(s->histories, s->history_count, sizeof(*s->histories), newest_first);
    return 0;
}

static bool has_origin(const struct salvage_history *h, const struct vs_id *id)
{
    for (size_t i = 0; i < h->snapshot_count; i++)
        if (is_same_origin(&h->snapshots[i]->id, id))
            return true;
    return false;
}

bool salvage_history_has(const struct salvage *s, uint64_t session, const struct vs_id *id,
                         int64_t time_ns)
{
    const struct salvage_history *h = s->history;

    if (h == NULL || h->block != block_of(session))
        return h == NULL;
    if ((h->from_ns == INT64_MIN && h->until_ns == INT64_MAX) || has_origin(h, id))
        return true;
    for (size_t i = 0; i < s->history_count; i++)
        if (s->histories[i].block == h->block && has_origin(&s->histories[i], id))
            return false;
    return time_ns == 0 || (time_ns >= h->from_ns && time_ns < h->until_ns);
}

bool salvage_note_is_stray(const struct salvage *s, const struct salvage_note *n)
{
    const uint64_t session = n->note.about.session;

    if (salvage_history_has(s, session, &n->id, 0))
        return false;
    for (size_t i = 0; i < s->history_count; i++)
        if (s->histories[i].block == block_of(session) && s->histories[i].has_snapshot)
            return false;
    return n->note.about.ino != NS_INO_COPY;
}

/* ---- loading one history ---- */

static int history_load(struct salvage *s)
{
    int r = salvage_base_load(s);

    if (r == 0)
        r = salvage_tail_apply(s);
    if (r == 0)
        r = salvage_base_ready(s);
    if (r == 0)
        r = salvage_files_merge(s, false);
    if (r < 0 || s->history == NULL)
        return r;
    s->history->extent.slot = s->result->tail_slot;
    s->history->extent.commits = s->result->newer;
    return history_lineage_read(s->rebuild.ns, &s->history->lineage);
}

static int latest_change_item(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                              size_t value_len)
{
    struct salvage_history *h = arg;
    struct ns_inode i;
    int r = ns_record_decode(NS_T_INODE, value, value_len, &i);

    (void)key;
    (void)key_len;
    /* The mount itself changes attributes of the root, but not its names. */
    if (r == 0 && (i.attr.ino >= NS_INO_FIRST || i.attr.ino == NS_INO_ROOT))
        h->changed_ns =
            max_ns(h->changed_ns,
                   salvage_time_ns(i.attr.ino == NS_INO_ROOT ? i.attr.mtime : i.attr.ctime));
    return 0;
}

/* Note what is known about the history that `s` has loaded. */
static int history_describe(const struct salvage *s, struct salvage_history *h)
{
    const struct ns_key inodes = ns_key(NS_T_INODE), key = ns_key(NS_T_STATE);
    const int r = history_mark_read(s->rebuild.ns, &h->mark);

    h->has_snapshot = s->result->has_copy;
    h->has_hold = r > 0;
    h->has_losses = s->result->lost > 0 || s->has_incomplete_commit;
    h->has_commits = s->result->newer > 0;
    h->as_of_ns = h->has_snapshot ? s->result->as_of_ns : h->last_ns;
    if (r < 0 || ns_read_record(s->rebuild.ns, &key, NULL, &h->state) < 0)
        return r < 0 ? r : -VS_ECORRUPT;
    return s->is_temporary ? ns_read_prefix(s->rebuild.ns, &inodes, latest_change_item, h) : 0;
}

/* A second salvage that borrows the nodes and notes of the first. */
struct temporary {
    struct salvage s;
    struct salvage_config config;
    struct salvage_result result;
};

static void temporary_free(struct temporary *t)
{
    if (t == NULL)
        return;
    ns_apply_free(t->s.apply);
    meta_rebuild_close(&t->s.rebuild);
    free(t);
}

/* The caller frees *ret, also after an error. */
static int temporary_load(struct salvage *s, struct salvage_history *h, bool is_quiet,
                          struct temporary **ret)
{
    VS_AUTO_FREE char *dir = NULL;
    struct temporary *t = *ret = calloc(1, sizeof(*t));
    int r;

    if (t == NULL || asprintf(&dir, "%s.history", s->rebuild.dir) < 0)
        return -ENOMEM;
    memcpy(&t->s, s, sizeof(*s));
    t->config = *s->config;
    t->config.say = is_quiet ? NULL : t->config.say;
    t->s.config = &t->config;
    t->s.result = &t->result;
    t->s.history = h;
    t->s.is_temporary = true;
    t->s.has_incomplete_commit = false;
    t->s.apply = NULL;
    t->s.missing_count = t->s.absent_count = t->s.node_last = 0;
    for (unsigned i = 0; i < s->store_count; i++)
        t->s.stores[i].node = 0;
    r = meta_rebuild_begin(&t->s.rebuild, dir, 0, 0);
    if (r == 0)
        r = history_load(&t->s);
    s->progress_ns = t->s.progress_ns;
    return r;
}

/* ---- combining them ---- */

static int histories_examine(struct salvage *s)
{
    int r = 0;

    for (size_t i = 0; r == 0 && i < s->history_count; i++) {
        struct salvage_history *h = &s->histories[i];
        struct temporary *t;

        /* Whoever releases the hold gives up the earlier histories. */
        for (const struct salvage_history *n = s->histories; n < h; n++)
            h->is_given_up |= n->has_snapshot && !n->has_hold && n->block >= h->block;
        if (h->is_given_up)
            continue;
        r = temporary_load(s, h, true, &t);
        if (r == 0)
            r = history_describe(&t->s, h);
        temporary_free(t);
    }
    return r;
}

/* Return whether another history has all changes of this one. */
static bool is_ancestor(const struct salvage *s, const struct salvage_history *h)
{
    for (size_t i = 0; i < s->history_count; i++)
        if (&s->histories[i] != h && lineage_covers(&s->histories[i].lineage, &h->extent))
            return true;
    return false;
}

/* Choose the history with the latest change of a file, unless a newer one includes it. */
static struct salvage_history *history_choose(struct salvage *s)
{
    struct salvage_history *best = NULL;
    int64_t complete_ns = 0;

    for (size_t i = 0; i < s->history_count; i++) {
        struct salvage_history *h = &s->histories[i];

        if (!h->has_snapshot || is_ancestor(s, h))
            continue;
        if (best == NULL || (h->as_of_ns > complete_ns && h->changed_ns >= best->changed_ns))
            best = h;
        complete_ns = max_ns(complete_ns, h->mark.complete_ns);
    }
    return best != NULL ? best : &s->histories[0];
}

static int64_t first_snapshot_ns(const struct salvage_history *h)
{
    return salvage_time_ns(h->snapshots[0]->note.about.mtime);
}

/* Adjacent blocks are no proof: a restore of an older backup may take any block that is free. But
 * a backup of rebuilt metadata inherits its mark, and is restored after its first snapshot. */
static bool may_descend_from(const struct salvage_history *child,
                             const struct salvage_history *parent)
{
    if (child->block != parent->block + 1)
        return false;
    if (parent->mark.complete_ns == 0)
        return true;
    return child->mark.complete_ns <= parent->mark.complete_ns &&
           first_snapshot_ns(parent) < first_snapshot_ns(child);
}

/* Return the time of the backup if `child` was restored from a backup of `parent`, otherwise 0.
 * Changes before that time are not merged. */
static int64_t fork_ns(const struct salvage_history *parent, const struct salvage_history *child)
{
    const int64_t ns = child->mark.backup_ns;
    const bool is_during_parent = ns >= parent->from_ns && ns < parent->until_ns;

    return is_during_parent && may_descend_from(child, parent) ? ns : 0;
}

/* The merges so far. */
struct combining {
    int64_t complete_ns; /* up to which the result has all changes; 0: it has no mark */
    int64_t reported_ns;
    bool has_merged;
    uint32_t trash_days; /* the longest retention of the merged histories */
};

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
 * version has made it. The merged histories know the owner's choice. This follows the merges, which
 * have therefore given the trash items names if there was no trash. */
static int trash_retention_inherit(struct salvage *s, uint32_t days)
{
    struct trash_state ours;
    const int r = trash_state_load(s->rebuild.ns, &ours);
    const bool has_lost_settings = s->history->mark.complete_ns == COMPLETE_NEVER_NS;
    const bool has_default = r == 0 && has_lost_settings && ours.days == TRASH_DAYS_DEFAULT;

    if (r == -ENOENT && days > 0)
        return trash_retention_set(s, days);
    if (has_default && days > TRASH_DAYS_DEFAULT)
        return trash_retention_set(s, days);
    return 0;
}

static int history_merge(struct salvage *s, struct salvage_history *h, struct combining *c)
{
    const bool is_reported = h->as_of_ns <= c->reported_ns && !salvage_may_be_elsewhere(s);
    const int64_t shared_ns = max_ns(fork_ns(h, s->history), fork_ns(s->history, h));
    const int64_t ours = c->complete_ns, theirs = h->mark.complete_ns;
    struct salvage_since since = {
        .theirs_ns = max_ns(ours != 0 ? ours : theirs, shared_ns),
        .ours_ns = max_ns(theirs != 0 ? theirs : ours, c->has_merged ? 0 : shared_ns),
    };
    struct trash_state trash;
    struct temporary *t;
    int r;

    /* A commit that is newer than the log has the time at which the log ends. */
    if (h->has_commits && h->as_of_ns > c->reported_ns)
        since.theirs_ns = min_ns(since.theirs_ns, h->as_of_ns - 1);
    /* Its descendant has its changes, whatever their times. Only content that was on absent nodes
     * may be new. */
    if (is_ancestor(s, h))
        since = (struct salvage_since){ .theirs_ns = INT64_MAX, .ours_ns = INT64_MIN };
    r = temporary_load(s, h, is_reported || !h->has_losses, &t);
    if (r == 0 && !is_reported)
        s->result->lost += t->result.lost;
    if (r == 0 && h->has_snapshot) {
        r = salvage_merge(s, t->s.rebuild.ns, since);
        c->has_merged = true;
        if (trash_state_load(t->s.rebuild.ns, &trash) == 0 && trash.days > c->trash_days)
            c->trash_days = trash.days;
    }
    if (ours != 0)
        c->complete_ns = max_ns(ours, theirs);
    temporary_free(t);
    return r;
}

static int histories_merge(struct salvage *s)
{
    struct combining c = { .complete_ns = s->history->mark.complete_ns };
    int r = 0;

    for (size_t i = 0; i < s->history_count; i++)
        c.reported_ns = max_ns(c.reported_ns, s->histories[i].mark.reported_ns);
    for (size_t i = 0; r == 0 && i < s->history_count; i++)
        if (&s->histories[i] != s->history && !s->histories[i].is_given_up)
            r = history_merge(s, &s->histories[i], &c);
    return r < 0 ? r : trash_retention_inherit(s, c.trash_days);
}

int salvage_histories_load(struct salvage *s)
{
    int r = histories_find(s);

    if (r == 0 && s->history_count > 1)
        r = histories_examine(s);
    if (r == 0 && s->history_count > 0)
        s->history = history_choose(s);
    if (r == 0)
        r = history_load(s);
    if (r == 0 && s->history_count > 1)
        r = histories_merge(s);
    /* These come last, because another history may have their current names. */
    if (r == 0)
        r = salvage_files_merge(s, true);
    if (r == 0 && !s->result->has_copy) /* Otherwise every later deletion would be final. */
        r = trash_retention_set(s, TRASH_DAYS_DEFAULT);
    return r == 0 && s->history_count == 1 ? history_describe(s, s->history) : r;
}

int salvage_histories_mark(struct salvage *s)
{
    const bool may_lack_any = salvage_may_be_elsewhere(s);
    struct history_mark mark = { .complete_ns =
                                     s->result->has_copy ? INT64_MAX : COMPLETE_NEVER_NS };
    struct lineage lineage = { .count = 0 };
    int r;

    for (size_t i = 0; i < s->history_count; i++) {
        const struct salvage_history *h = &s->histories[i];

        if (h->is_given_up)
            continue;
        lineage_add(&lineage, &h->extent);
        mark.reported_ns = max_ns(mark.reported_ns, max_ns(h->as_of_ns, h->mark.reported_ns));
        if (may_lack_any && h->mark.complete_ns != 0)
            mark.complete_ns = min_ns(mark.complete_ns, h->mark.complete_ns);
        /* The nodes that were not given may have more of this history. */
        if (may_lack_any || (h->has_losses && s->absent_count > 0))
            mark.complete_ns =
                min_ns(mark.complete_ns, h->has_snapshot ? h->as_of_ns - 1 : COMPLETE_NEVER_NS);
    }
    mark.complete_ns = max_ns(COMPLETE_NEVER_NS, min_ns(mark.complete_ns, mark.reported_ns));
    r = history_lineage_write(s->rebuild.ns, &lineage);
    return r < 0 ? r : history_mark_write(s->rebuild.ns, &mark);
}
