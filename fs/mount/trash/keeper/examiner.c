/* examiner: see the header. */
#include "fs/mount/trash/keeper/examiner.h"
#include "common/base/cleanup.h"
#include "fs/mount/trash/keeper/mass_watch.h"
#include "fs/mount/trash/keeper/recorders.h"
#include "fs/mount/trash/keeper/successors.h"
#include "fs/mount/trash/keeper/trash_policy.h"
#include "fs/mount/trash/keeper/trash_room.h"
#include "fs/mount/trash/keeper/twin_search.h"
#include "meta/client/trash_read.h"
#include "meta/model/trash_op.h"
#include "meta/retention/examine.h"
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#define BATCH_ITEMS 16384 /* share one walk of the library */
#define REST_S_MIN  600   /* between turns */
#define REST_S_MAX  RETENTION_HOUR_S
#define REST_TIMES  50 /* the duration of the last turn */

struct examiner {
    struct vsfs *fs;
    const _Atomic bool *is_stopping;
    pthread_mutex_t lock; /* is held during a turn, and guards the rest */
    struct recorders *recorders;
    int64_t turn_s, rest_s; /* by the wall clock */
    uint64_t hurried_seq;   /* EXAMINER_SPACE has seen the records up to this one */
    bool is_stock_checked;
};

struct examination {
    const struct trash_record *record;
    struct trash_age age;
    struct retention_record lost;
    struct retention_twin twin; /* valid if `has_twin` */
    bool has_twin, has_successor;
    bool was_judged; /* The journal has the replacement of a video under its own name judged. */
    struct retention_verdict verdict;
};

struct turn {
    struct examiner *x;
    enum examiner_occasion occasion;
    int64_t now_s;
    struct trash_state state;
    struct retention_space space;
    struct successors successors;
    uint64_t cache_dir; /* the last directory that was checked for a tag, and the result */
    int64_t cache_since_s;
};

struct examiner *examiner_new(struct vsfs *fs, const _Atomic bool *is_stopping)
{
    struct examiner *x = calloc(1, sizeof(*x));

    if (x == NULL)
        return NULL;
    *x = (struct examiner){ .fs = fs, .is_stopping = is_stopping };
    pthread_mutex_init(&x->lock, NULL);
    x->recorders = recorders_new(fs, is_stopping);
    if (x->recorders != NULL)
        return x;
    examiner_free(x);
    return NULL;
}

void examiner_free(struct examiner *x)
{
    if (x == NULL)
        return;
    recorders_free(x->recorders);
    pthread_mutex_destroy(&x->lock);
    free(x);
}

bool examiner_knows_recorder(struct examiner *x, uint64_t dir)
{
    return recorders_include(x->recorders, dir);
}

/* ---- facts ---- */

static bool is_in_cache(struct turn *turn, uint64_t dir, int64_t written_s)
{
    if (dir != turn->cache_dir)
        turn->cache_since_s = trash_policy_cache_since(turn->x->fs->meta, dir);
    turn->cache_dir = dir;
    return dir != 0 && written_s >= turn->cache_since_s;
}

/* What V-Stack's own command has removed is never a draft, a cache's file, turnover or replaced. */
static bool is_undone(const struct examination *e)
{
    return e->record->standing.source == TRASH_SOURCE_UNDO;
}

/* The journal has applied the policies `hold` and `no-hold`. */
static int describe_loss(struct turn *turn, struct examination *e)
{
    const struct trash_record *t = e->record;
    /* `cp -p` sets the time of the new content before it commits that. */
    const bool has_own_mtime = t->kind != TRASH_REWRITTEN || (t->flags & TRASH_F_MTIME_SET) == 0;
    const int r = trash_age_read(turn->x->fs->meta, trash_kept_ino(t), &e->age);
    struct retention_file *file = &e->lost.file;

    if (r < 0)
        return r;
    e->lost = (struct retention_record){ .seq = t->seq,
                                         .bytes = t->bytes,
                                         .left_s = t->standing.since_s,
                                         .replacements = e->age.replacements,
                                         .is_housekeeping = trash_is_trivial(t, &e->age) };
    *file = (struct retention_file){ .name = t->place.name,
                                     .name_len = t->place.name_len,
                                     .size = t->size,
                                     .written_s = e->age.written.s,
                                     .mtime_s = has_own_mtime ? t->mtime.s : e->age.written.s };
    /* A time after the loss is that of a wrong clock, and no evidence of a draft. */
    if (file->written_s < 0 || file->written_s > e->lost.left_s + TRASH_CLOCK_MARGIN_S)
        file->written_s = 0;
    if (is_undone(e) && file->written_s >= e->lost.left_s - RETENTION_SETTLE_S)
        file->written_s = e->lost.left_s - RETENTION_SETTLE_S - 1;
    if (!is_undone(e) && is_in_cache(turn, t->place.dir, file->written_s))
        e->lost.policy = RETENTION_POLICY_CACHE;
    return 0;
}

static bool may_be_turnover(const struct examination *e)
{
    return e->record->kind == TRASH_REMOVED && !is_undone(e) &&
           retention_is_written_here(&e->lost.file) && e->lost.file.written_s > 0;
}

static int examine_item(struct turn *turn, struct examination *e)
{
    const struct trash_record *t = e->record;
    const bool is_evident = retention_examine_time(&e->lost) == e->lost.left_s;
    const bool is_early = turn->now_s < retention_examine_time(&e->lost);
    struct retention_recorder recorder = { .capacity_bytes = turn->space.capacity_bytes };
    struct retention_facts facts = { .is_space_missing = turn->occasion == EXAMINER_SPACE };

    if (!is_evident && may_be_turnover(e) &&
        recorders_find(turn->x->recorders, t->place.path, t->place.path_len, &recorder)) {
        recorder.df_bytes = turn->space.free_bytes + trash_yielding_bytes(&turn->state.classes);
        facts.recorder = &recorder;
    }
    if (!is_evident && (!is_early || facts.recorder != NULL)) {
        const int r = successors_find(&turn->successors, t, &e->lost);

        if (r < 0)
            return r;
        facts.candidates = turn->successors.found;
        facts.candidate_count = turn->successors.count;
    }
    facts.twin = e->has_twin ? &e->twin : NULL;
    e->verdict = retention_examine(&e->lost, &facts, &turn->state.classes.ledger, turn->now_s);
    e->has_successor = e->verdict.successor != NULL;
    if (!e->has_successor)
        return 0;
    e->was_judged = e->lost.file.format == RETENTION_FORMAT_VIDEO &&
                    successors_has_same_name(&turn->successors, e->verdict.successor);
    successors_take(&turn->successors, e->verdict.successor);
    return 0;
}

/* ---- twins ---- */

/* A twin that may itself go at once is no evidence, so the search goes on. */
static void note_twin(void *arg, struct twin_wanted *w, const struct tree_walk_entry *found,
                      bool is_certain)
{
    struct turn *turn = arg;
    struct examination *e = w->owner;
    const struct ns_dirent *d = found->dirent;
    const struct retention_file file = { .written_s = d->attr.btime.s, .mtime_s = d->attr.mtime.s };
    struct retention_recorder recorder;
    enum trash_policy policy;

    if (!is_certain || trash_is_temporary(d->name, d->name_len) ||
        trash_is_housekeeping(d->name, d->name_len))
        return;
    policy = trash_policy_above(turn->x->fs->meta, found->dir);
    if (policy == TRASH_POLICY_NO_HOLD || policy == TRASH_POLICY_OFF ||
        is_in_cache(turn, found->dir, file.written_s))
        return;
    e->twin = (struct retention_twin){ .file = file };
    e->twin.is_in_recorder =
        retention_is_written_here(&file) &&
        recorders_find(turn->x->recorders, found->path, found->path_len, &recorder);
    e->has_twin = true;
    w->is_satisfied = !e->twin.is_in_recorder;
}

static int examine_duplicates(struct turn *turn, struct examination *all, size_t count)
{
    VS_AUTO_FREE struct twin_wanted *wanted = calloc(count + 1, sizeof(*wanted));
    size_t wanted_count = 0;
    int r;

    if (wanted == NULL)
        return -ENOMEM;
    for (struct examination *e = all; e < all + count; e++)
        if (e->verdict.item.class == RETENTION_LAST_COPY)
            wanted[wanted_count++] = (struct twin_wanted){ .size = e->record->size,
                                                           .ino = trash_kept_ino(e->record),
                                                           .owner = e };
    r = twin_search_run(turn->x->fs, wanted, wanted_count, turn->x->is_stopping, note_twin, turn);
    for (struct examination *e = all; r == 0 && e < all + count; e++)
        if (e->has_twin)
            r = examine_item(turn, e);
    return r;
}

/* ---- proposing ---- */

static enum trash_stock stock_of(const struct examination *e)
{
    const struct retention_item *item = &e->verdict.item;
    const bool has_other_hold = e->record->hold != TRASH_HOLD_NONE ||
                                item->hold != RETENTION_HOLD_NONE ||
                                (e->record->flags & (TRASH_F_POLICY | TRASH_F_MASS)) != 0;

    if (item->class != RETENTION_LAST_COPY || e->age.is_expected || has_other_hold)
        return TRASH_STOCK_NONE;
    if (item->is_media)
        return TRASH_STOCK_MEDIA;
    return item->is_in_stock ? TRASH_STOCK_COUNTS : TRASH_STOCK_FOLLOWS;
}

static enum trash_source source_of(const struct examination *e)
{
    if (is_undone(e))
        return TRASH_SOURCE_UNDO;
    if (e->verdict.reason == RETENTION_REASON_TURNOVER)
        return TRASH_SOURCE_TURNOVER;
    if (e->verdict.item.class == RETENTION_LAST_COPY && !e->has_successor && may_be_turnover(e))
        return TRASH_SOURCE_INTAKE;
    return TRASH_SOURCE_OTHER;
}

static struct trash_mark mark_of(struct examination *e)
{
    /* The older content that an undo has brought back is no successor. */
    if (is_undone(e) && e->has_successor && e->verdict.item.class == RETENTION_REPLACED)
        e->verdict.item.class = RETENTION_LAST_COPY;
    if (e->was_judged || is_undone(e) || e->age.is_expected)
        e->verdict.item.hold = RETENTION_HOLD_NONE;
    if (e->record->hold != TRASH_HOLD_NONE && e->verdict.item.class == RETENTION_ROUTINE)
        e->verdict.item.class = RETENTION_LAST_COPY;
    return (struct trash_mark){ .seq = e->record->seq,
                                .class = (uint8_t)e->verdict.item.class,
                                .stock = (uint8_t)stock_of(e),
                                .source = (uint8_t)source_of(e),
                                .hold = (uint8_t)e->verdict.item.hold };
}

static int propose_classes(struct turn *turn, struct examination *all, size_t count)
{
    struct vsfs *fs = turn->x->fs;
    struct trash_marks marks = { .count = 0 };
    int r = 0;

    for (struct examination *e = all; r == 0 && e < all + count; e++) {
        if (e->verdict.item.class != RETENTION_UNEXAMINED) {
            const struct trash_mark mark = mark_of(e);

            trash_marks_add(&marks, mark);
            if (mark.source >= TRASH_SOURCE_INTAKE)
                recorders_note_loss(turn->x->recorders, e->record, &e->lost.file);
            if (mark.stock != TRASH_STOCK_NONE)
                turn->x->is_stock_checked = false;
        }
        if (marks.count == TRASH_MARKS_MAX || (marks.count > 0 && e + 1 == all + count)) {
            struct ns_entry entry = trash_op_mark(TRASH_OP_CLASSIFY, &marks);

            r = meta_change(fs->meta, fs->clock, &entry, NULL);
            marks.count = 0;
        }
    }
    return r;
}

/* ---- turns ---- */

static bool is_wanted(const struct turn *turn, const struct trash_record *t)
{
    if (turn->occasion == EXAMINER_SPACE)
        return t->seq > turn->x->hurried_seq;
    return t->standing.since_s + RETENTION_SETTLE_S <= turn->now_s;
}

static int examine_batch(struct turn *turn, const struct trash_queued *batch)
{
    VS_AUTO_FREE struct examination *all = calloc(batch->count + 1, sizeof(*all));
    size_t count = 0;
    int r = all != NULL ? 0 : -ENOMEM;

    for (size_t n = 0; r == 0 && n < batch->count; n++) {
        if (*turn->x->is_stopping)
            return -ECANCELED;
        if (!is_wanted(turn, &batch->v[n]))
            continue;
        all[count] = (struct examination){ .record = &batch->v[n] };
        r = describe_loss(turn, &all[count]);
        if (r == 0)
            r = examine_item(turn, &all[count++]);
        else if (r == -ENOENT) /* It has just been deleted. */
            r = 0;
    }
    if (r == 0)
        r = examine_duplicates(turn, all, count);
    return r < 0 ? r : propose_classes(turn, all, count);
}

static int examine_queue(struct turn *turn)
{
    struct vsfs *fs = turn->x->fs;
    struct meta_req req = { .op = META_STATS };
    struct trash_queued batch = { .has_more = true };
    int r = meta_call(fs->meta, &req);

    turn->space = trash_room_of_library(&fs->stores, &turn->state, req.stats.logical_bytes);
    recorders_begin_turn(turn->x->recorders);
    while (r == 0 && batch.has_more) {
        r = trash_queue_read(fs->meta, TRASH_QUEUE_UNEXAMINED, BATCH_ITEMS, &batch);
        if (r == 0)
            r = examine_batch(turn, &batch);
        if (turn->occasion == EXAMINER_DUE && batch.next_s + RETENTION_SETTLE_S > turn->now_s)
            break;
    }
    trash_queued_close(&batch);
    successors_close(&turn->successors);
    return r;
}

/* Returns 1 if there is work. */
static int is_turn_due(const struct turn *turn)
{
    const struct examiner *x = turn->x;
    struct trash_queued head = { .count = 0 };
    int r;

    if (turn->occasion == EXAMINER_SPACE && turn->state.next_seq <= x->hurried_seq + 1)
        return 0;
    if (turn->occasion == EXAMINER_DUE && llabs(turn->now_s - x->turn_s) < x->rest_s)
        return 0;
    r = trash_queue_read(x->fs->meta, TRASH_QUEUE_UNEXAMINED, 1, &head);
    if (r == 0 && head.count > 0)
        r = turn->occasion != EXAMINER_DUE || is_wanted(turn, head.v);
    trash_queued_close(&head);
    return r;
}

static void plan_rest(struct examiner *x, const struct turn *turn, int64_t began_ns)
{
    const int64_t rest_s = (vs_now_ns(&vs_clock_system) - began_ns) / VS_NS_PER_S * REST_TIMES;

    x->turn_s = turn->now_s;
    x->rest_s = REST_S_MIN + (rest_s < REST_S_MAX ? rest_s : REST_S_MAX);
}

int examiner_run(struct examiner *x, enum examiner_occasion occasion)
{
    VS_LOCK_SCOPE(&x->lock);
    const int64_t began_ns = vs_now_ns(&vs_clock_system);
    struct turn turn = {
        .x = x, .occasion = occasion, .now_s = vsfs_now(x->fs).s, .successors.fs = x->fs
    };
    int r = trash_state_read(x->fs->meta, &turn.state);

    if (r < 0 || !turn.state.classes.is_on)
        return r;
    if (occasion == EXAMINER_ALL) /* Nothing waits any longer, whatever the clock shows. */
        turn.now_s = CLOCK_WITNESS_S_MAX;
    r = is_turn_due(&turn);
    if (r > 0) {
        r = examine_queue(&turn);
        if (occasion == EXAMINER_DUE)
            plan_rest(x, &turn, began_ns);
    }
    if (r == 0 && occasion == EXAMINER_SPACE)
        x->hurried_seq = turn.state.next_seq - 1;
    if (r == 0 && !x->is_stock_checked)
        r = mass_watch_run(x->fs, x->is_stopping);
    x->is_stock_checked = r == 0;
    return r;
}
