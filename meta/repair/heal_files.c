/* heal_files: decides which file is checked next, and counts the work that has to wait. */
#include "meta/repair/heal_files.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "meta/client/sums_read.h"
#include <stdlib.h>
#include <sys/param.h>

#define STEP_CHUNKS  1024
#define FILE_CHUNKS  4           /* A file costs about as much as this many chunks. */
#define FRESH_NS     VS_NS_PER_S /* longest wait for the stores to say how full they are */
#define RECODE_SHARE 4 /* Gathering leaves 1/4 of the daily budget to changes of the scheme. */

static uint32_t queued(const struct heal_files *f)
{
    const struct heal_queue *q = f->ctx->queue;

    return q[HEAL_RECODE].count + q[HEAL_BALANCE].count + q[HEAL_GATHER].count;
}

/* ---- lists of inodes ---- */

static int descending(const void *a, const void *b)
{
    const uint64_t *x = a, *y = b;

    return (*x < *y) - (*x > *y);
}

static uint64_t *inodes_of(const struct vs_buf *b)
{
    return (uint64_t *)(void *)b->data;
}

static uint64_t inodes_lowest(const struct vs_buf *b)
{
    return inodes_of(b)[b->len / sizeof(uint64_t) - 1];
}

static int inodes_add(struct vs_buf *b, uint64_t ino)
{
    return b->len > 0 && inodes_lowest(b) == ino ? 0
                                                 : vs_buf_append(b, &ino, sizeof(ino), SIZE_MAX);
}

/* Move the inodes of `from` to the sorted list `to`. */
static int inodes_merge(struct vs_buf *to, struct vs_buf *from)
{
    size_t count, kept = 0;
    uint64_t *inos;

    if (from->len == 0)
        return 0;
    if (vs_buf_append(to, from->data, from->len, SIZE_MAX) < 0)
        return -ENOMEM;
    vs_buf_close(from);
    inos = inodes_of(to);
    count = to->len / sizeof(*inos);
    qsort(inos, count, sizeof(*inos), descending);
    for (size_t i = 0; i < count; i++)
        if (kept == 0 || inos[kept - 1] != inos[i])
            inos[kept++] = inos[i];
    to->len = kept * sizeof(*inos);
    return 0;
}

/* ---- work that has to wait ---- */

static void stuck_remove(struct heal_files *f, uint64_t ino)
{
    for (unsigned i = 0; i < f->stuck_count; i++)
        if (f->stuck[i].ino == ino)
            f->stuck[i] = f->stuck[--f->stuck_count];
}

static void stuck_add(struct heal_files *f, uint64_t ino, uint64_t elsewhere)
{
    if (f->stuck_count == HEAL_FILES_STUCK_MAX) {
        f->has_more_stuck = true;
        f->more_elsewhere += elsewhere;
        return;
    }
    stuck_remove(f, ino);
    f->stuck[f->stuck_count++] = (struct heal_stuck){ ino, elsewhere };
}

void heal_files_failed(struct heal_files *f, const struct heal_due *due)
{
    if (due->kind == HEAL_RECODE)
        stuck_add(f, due->ino, 0);
    /* Only a pass chooses moves. Gathering can wait for the next audit. */
    f->has_more_stuck = f->has_more_stuck || due->kind == HEAL_BALANCE;
}

void heal_files_retry(struct heal_files *f)
{
    struct vs_buf inos = { 0 };
    int r = 0;

    for (unsigned i = 0; r == 0 && i < f->stuck_count; i++)
        r = inodes_add(&inos, f->stuck[i].ino);
    if (r == 0)
        r = inodes_merge(&f->changed, &inos);
    vs_buf_close(&inos);
    if (r < 0 || f->has_more_stuck)
        heal_files_begin(f, HEAL_FILES_AUDIT);
}

uint64_t heal_files_budget(struct heal_files *f, enum heal_kind kind)
{
    uint64_t budget, kept;

    if (kind != HEAL_REPAIR && f->ctx->env->now->has_deletion_hold)
        return 0;
    if (kind != HEAL_RECODE && kind != HEAL_GATHER)
        return UINT64_MAX;
    budget = heal_forms_budget(f->ctx->forms);
    kept = kind == HEAL_RECODE ? 0 : f->ctx->forms->rules.day_bytes / RECODE_SHARE;
    return budget > kept ? budget - kept : 0;
}

static void unfunded_add(struct heal_files *f, enum heal_kind kind, uint64_t count)
{
    f->found_unfunded[kind] += count;
    if (f->unfunded[kind] < f->found_unfunded[kind])
        f->unfunded[kind] = f->found_unfunded[kind];
}

void heal_files_postpone(struct heal_files *f, enum heal_kind kind)
{
    f->unfunded[kind] += f->ctx->queue[kind].count;
    unfunded_add(f, kind, f->ctx->queue[kind].count);
    heal_queue_close(&f->ctx->queue[kind]);
}

int heal_files_add(struct heal_files *f, const struct heal_due *due)
{
    if (heal_files_budget(f, (enum heal_kind)due->kind) == 0) {
        /* The metadata snapshot is none of the files that a user waits for. */
        unfunded_add(f, (enum heal_kind)due->kind, due->ino >= NS_INO_FIRST);
        return 0;
    }
    f->unfunded[due->kind] -= f->unfunded[due->kind] > f->found_unfunded[due->kind];
    return heal_queue_add(&f->ctx->queue[due->kind], due);
}

/* ---- the pass ---- */

/* Return the bytes of a node that count for its share. Fragments that no register names do not: a
 * move that was interrupted leaves them on its target, which would look full until the garbage
 * collector has removed them. `sums` may be NULL. */
static uint64_t referenced_bytes(const struct chunk_sums *sums, uint32_t node,
                                 const struct store_health *health)
{
    const bool are_sums_exact =
        sums != NULL && sums->is_complete && !chunk_sums_has_remainder(sums);

    if (!are_sums_exact)
        return health->payload_bytes;
    return MIN(health->payload_bytes, chunk_sums_node_bytes(sums, node));
}

/* Compare how full the disks are. Returns whether fragments should move to emptier ones. Nothing
 * moves while a store is down for a moment, because what it holds is not known then. Buckets take
 * no part: they have no end, and each move costs money. */
static bool balance_look(struct heal_files *f)
{
    const struct heal_env *env = f->ctx->env;
    const struct vs_redundancy usual = redundancy_usual(&f->ctx->domains);
    VS_AUTO_FREE struct chunk_sums *sums = NULL;

    if (env->now->has_away)
        return false;
    store_set_refresh(env->stores, FRESH_NS);
    (void)meta_sums_read(env->meta, SUMS_WITH_SETS, &sums); /* An error leaves NULL. */
    balance_clear(&f->balance);
    f->balance.machines = &env->now->map;
    for (unsigned i = 0; i < env->now->count; i++) {
        const struct heal_store_now *n = &env->now->at[i];
        struct store_health health;

        store_set_health(env->stores, i, &health);
        balance_add(&f->balance, n->node, n->domain, referenced_bytes(sums, n->node, &health),
                    health.free_bytes, n->takes_data && health.place != VS_PLACE_BUCKET);
    }
    return balance_begin(&f->balance, (unsigned)usual.k + usual.m, f->balance_bytes);
}

void heal_files_begin(struct heal_files *f, enum heal_files_mode mode)
{
    f->is_audit_due = false;
    if (mode == HEAL_FILES_AUDIT && f->mode != HEAL_FILES_IDLE) {
        f->is_audit_due = f->after != 0;
        return;
    }
    for (unsigned kind = HEAL_RECODE; kind < HEAL_KINDS; kind++) {
        f->found_unfunded[kind] = 0;
        if (mode == HEAL_FILES_PASS)
            heal_queue_close(&f->ctx->queue[kind]);
    }
    if (mode == HEAL_FILES_PASS) {
        heal_visit_close(&f->visit);
        vs_buf_close(&f->changed);
    } else {
        f->ctx->forms->is_stale = true; /* This drops deleted files, and finds removed links. */
    }
    f->mode = mode;
    f->after = 0;
    f->page_count = f->page_at = f->stuck_count = 0;
    f->more_elsewhere = 0;
    f->is_at_end = f->has_balance = f->has_moved = f->is_blocked = f->has_more_stuck = false;
}

static void pass_end(struct heal_files *f)
{
    const enum heal_files_mode mode = f->mode;

    for (unsigned kind = 0; kind < HEAL_KINDS; kind++)
        f->unfunded[kind] = f->found_unfunded[kind];
    f->mode = HEAL_FILES_IDLE;
    if (f->has_moved && balance_look(f))
        heal_files_begin(f, mode);
    else if (f->is_audit_due)
        heal_files_begin(f, HEAL_FILES_AUDIT);
}

static int page_read(struct heal_files *f)
{
    int n =
        meta_scan_u64(f->ctx->env->meta, META_SCAN_CONTENTS, f->after, f->page, HEAL_FILES_PAGE);

    if (n < 0)
        return n;
    /* The page may have files that are newer than the list of settings. */
    if (!heal_forms_update(f->ctx->forms))
        return -EAGAIN;
    if (!f->has_balance) {
        const int64_t now_s = vs_real_ns(f->ctx->forms->clock) / VS_NS_PER_S;
        int r = 0;

        f->is_uneven = balance_look(f);
        if (f->is_uneven)
            r = home_files_read(&f->home, f->ctx->env->meta, now_s);
        if (r < 0)
            return r;
        f->has_balance = true;
        if (f->is_uneven && !f->ctx->env->now->has_deletion_hold)
            vs_info("the nodes are unevenly filled -> rebalancing");
    }
    f->is_blocked = f->is_blocked || (f->ctx->env->now->has_away && f->mode == HEAL_FILES_PASS);
    f->page_at = 0;
    f->page_count = (unsigned)n;
    f->is_at_end = n == 0;
    return 0;
}

/* ---- the next file ---- */

int heal_files_follow(struct heal_files *f)
{
    struct heal_forms *forms = f->ctx->forms;
    struct heal_queue *recodes = &f->ctx->queue[HEAL_RECODE];
    int r = 0;

    if (forms->has_new_rules)
        heal_files_begin(f, HEAL_FILES_PASS);
    /* The number of chunks that wait for a budget may be wrong now. */
    if (forms->has_lost_changes || (forms->changed.len > 0 && f->unfunded[HEAL_RECODE] > 0))
        heal_files_begin(f, HEAL_FILES_AUDIT);
    forms->has_new_rules = forms->has_lost_changes = false;
    if (forms->changed.len > 0) { /* What is queued may be for the old settings. */
        for (uint32_t i = 0; r == 0 && i < recodes->count; i++)
            r = inodes_add(&forms->changed, recodes->due[i].ino);
        if (r == 0 && f->visit.ino != 0 && f->visit.has_recodes)
            r = inodes_add(&forms->changed, f->visit.ino);
        if (r < 0)
            return r;
        if (f->visit.has_recodes)
            heal_visit_close(&f->visit);
        heal_queue_close(recodes);
    }
    r = inodes_merge(&f->changed, &forms->changed);
    return r < 0 ? r : inodes_merge(&f->written, &forms->written);
}

static bool may_walk(const struct heal_files *f, bool may_audit)
{
    return f->mode == HEAL_FILES_PASS || (f->mode == HEAL_FILES_AUDIT && may_audit);
}

bool heal_files_is_ready(const struct heal_files *f, bool may_audit)
{
    const struct heal_forms *forms = f->ctx->forms;

    if (!forms->is_known || forms->is_stale || queued(f) >= f->ctx->queue_max)
        return false;
    if (f->visit.ino != 0 || f->changed.len + f->written.len > 0)
        return true;
    return may_walk(f, may_audit) && (!f->is_at_end || queued(f) == 0);
}

static bool is_transient(int err)
{
    return err == -VS_EDOWN || err == -ENOMEM || err == -EAGAIN || err == -ETIMEDOUT ||
           err == -ECANCELED;
}

/* Go on without a file that was deleted or cannot be read; not without the metadata. */
static int pass_over(uint64_t ino, int err)
{
    if (err >= 0 || is_transient(err))
        return err;
    if (err != -ENOENT)
        vs_warn("inode %llu: its list of chunks cannot be read: %s -> its scheme and disks stay as "
                "they are; run `vstackfs fsck`",
                (unsigned long long)ino, vs_err_text(err));
    return 0;
}

static int visit_next(struct heal_files *f)
{
    struct vs_buf *list = f->written.len > 0 ? &f->written : &f->changed;
    const bool is_of_pass = list->len == 0;
    uint64_t ino;
    int r;

    if (is_of_pass && f->is_at_end) {
        pass_end(f);
        return 0;
    }
    if (is_of_pass && f->page_at == f->page_count)
        return page_read(f);
    ino = is_of_pass ? f->page[f->page_at] : inodes_lowest(list);
    r = pass_over(ino, heal_visit_begin(f, ino, is_of_pass, !is_of_pass && list == &f->written));
    if (r < 0)
        return r;
    if (is_of_pass) {
        f->after = f->page[f->page_at++];
        return 0;
    }
    stuck_remove(f, ino);
    list->len -= sizeof(ino);
    if (list->len == 0)
        vs_buf_close(list);
    return 0;
}

int heal_files_step(struct heal_files *f, bool may_audit)
{
    struct heal_visit *v = &f->visit;

    for (int cost = 0; cost < STEP_CHUNKS && heal_files_is_ready(f, may_audit);) {
        const bool is_visiting = v->ino != 0;
        int r = is_visiting ? pass_over(v->ino, heal_visit_step(f)) : visit_next(f);

        if (r < 0)
            return r;
        cost += is_visiting ? r : FILE_CHUNKS;
        if (!is_visiting || r > 0)
            continue;
        if (v->is_stuck)
            stuck_add(f, v->ino, v->elsewhere);
        heal_visit_close(v);
    }
    return 0;
}

/* ---- progress ---- */

uint64_t heal_files_due(const struct heal_files *f, enum heal_kind kind)
{
    return f->ctx->queue[kind].count + f->unfunded[kind];
}

uint64_t heal_files_elsewhere(const struct heal_files *f)
{
    uint64_t sum = f->more_elsewhere;

    for (unsigned i = 0; i < f->stuck_count; i++)
        sum += f->stuck[i].elsewhere;
    return sum;
}

bool heal_files_is_looking(const struct heal_files *f)
{
    return !f->ctx->forms->is_known || f->mode == HEAL_FILES_PASS || f->changed.len > 0 ||
           (f->visit.ino != 0 && !f->visit.is_of_pass && !f->visit.is_new);
}

/* A restart must check this file again, and all behind it. */
static void rewind_to(struct heal_state *s, uint64_t ino, enum heal_files_mode mode)
{
    if (s->files == HEAL_FILES_IDLE || ino - 1 < s->files_after)
        s->files_after = ino - 1;
    s->files = s->files > mode ? s->files : mode;
}

void heal_files_save(const struct heal_files *f, struct heal_state *ret)
{
    ret->settings = f->ctx->forms->digest;
    ret->files = f->mode;
    ret->files_after = f->mode != HEAL_FILES_IDLE ? f->after : 0;
    if (f->is_blocked)
        rewind_to(ret, 1, HEAL_FILES_AUDIT);
    if (f->changed.len > 0)
        rewind_to(ret, inodes_lowest(&f->changed), HEAL_FILES_PASS);
    if (f->visit.ino != 0 && !f->visit.is_new)
        rewind_to(ret, f->visit.ino, f->visit.is_of_pass ? f->mode : HEAL_FILES_PASS);
    for (unsigned kind = HEAL_RECODE; kind < HEAL_KINDS; kind++)
        for (uint32_t i = 0; i < f->ctx->queue[kind].count; i++)
            rewind_to(ret, f->ctx->queue[kind].due[i].ino,
                      f->mode != HEAL_FILES_IDLE ? f->mode : HEAL_FILES_PASS);
    ret->to_recode = f->unfunded[HEAL_RECODE];
    ret->to_gather = f->unfunded[HEAL_GATHER];
    ret->found_to_recode = f->found_unfunded[HEAL_RECODE];
    ret->found_to_gather = f->found_unfunded[HEAL_GATHER];
}

void heal_files_restore(struct heal_files *f, const struct heal_state *state)
{
    f->mode = state->files < HEAL_FILES_PASS ? (enum heal_files_mode)state->files : HEAL_FILES_PASS;
    f->after = state->files_after;
    f->has_moved = f->after != 0; /* It may have, so the stores are compared again at the end. */
    f->unfunded[HEAL_RECODE] = state->to_recode;
    f->unfunded[HEAL_GATHER] = state->to_gather;
    f->found_unfunded[HEAL_RECODE] = state->found_to_recode;
    f->found_unfunded[HEAL_GATHER] = state->found_to_gather;
    if (state->layout != 0 && state->settings != f->ctx->forms->digest)
        heal_files_begin(f, HEAL_FILES_PASS);
}

void heal_files_close(struct heal_files *f)
{
    heal_visit_close(&f->visit);
    vs_buf_close(&f->changed);
    vs_buf_close(&f->written);
    home_files_close(&f->home);
}
