/* heal_pass: see the header. A walk is opened for each page, so that its only state is an id, and
 * it sees the stores as they are now. */
#include "meta/repair/heal_pass.h"
#include "meta/inventory/chunk_walk.h"
#include "meta/inventory/relocate.h"
#include "meta/repair/heal_segment.h"
#include <errno.h>

#define SEGMENT_LEVEL (HEAL_LEVELS - 1)

struct page {
    struct heal_pass *pass;
    struct chunk_walk walk;
    bool is_audit;
    int status;
};

static unsigned lowest_level(unsigned levels)
{
    return (unsigned)__builtin_ctz(levels | 1u << SEGMENT_LEVEL);
}

static void due_found(struct page *g, const struct heal_due *due)
{
    struct heal_pass *p = g->pass;
    struct heal_queue *queue = &p->ctx->queue[HEAL_REPAIR];

    if (!g->is_audit && p->phase == HEAL_SURVEY) {
        p->total++;
        p->levels |= 1u << due->spare;
        p->has_overflowed = p->has_overflowed || queue->count >= p->ctx->queue_max;
        if (p->has_overflowed)
            return;
    } else if (!g->is_audit) {
        if (due->spare > lowest_level(p->levels))
            return;
        p->left -= p->left > 0;
    }
    if (heal_queue_add(queue, due) < 0)
        g->status = -ENOMEM;
}

/* Say whether a fragment is missing for good, or has to leave its node. */
static bool must_move(const struct heal_stores *now, const struct place_value *v, uint64_t present)
{
    for (unsigned i = 0; i < (unsigned)v->red.k + v->red.m; i++) {
        const struct heal_store_now *n = heal_stores_find(now, v->frag[i].node);

        if (n == NULL || n->state == HEAL_STORE_GONE || n->state == HEAL_STORE_LEAVING ||
            (n->state == HEAL_STORE_UP && (present >> i & 1) == 0))
            return true;
    }
    return heal_plan_can_part(v, &now->map);
}

static void chunk_check(struct page *g, const struct vs_id *id, const struct place_value *v,
                        enum chunk_left left)
{
    struct heal_pass *p = g->pass;
    const struct heal_stores *now = p->ctx->env->now;
    const struct vs_redundancy usual = redundancy_usual(&p->ctx->domains);
    const struct vs_form has = heal_plan_form(v, &now->map);
    const bool counts = !g->is_audit && p->phase == HEAL_SURVEY;
    struct heal_due due = { .id = *id, .kind = HEAL_REPAIR };
    struct heal_plan plan;
    uint64_t present;

    present = left <= CHUNK_WEAK ? UINT64_MAX : frag_lists_present(&g->walk.lists, id, v);
    due.want = heal_forms_want(p->ctx->forms, NULL, &has, &p->ctx->domains);
    if (!must_move(now, v, present) && !heal_is_weak(&v->red, &usual, &due.want)) {
        p->waiting_away += counts && left == CHUNK_DEGRADED;
        return;
    }
    heal_chunk_predict(now, v, present, &due, &plan);
    if (plan.verdict != HEAL_WORK || plan.no_place > 0)
        p->is_blocked = p->is_blocked || now->has_away;
    p->waiting += counts && plan.verdict == HEAL_WAIT;
    due.spare = due.spare < SEGMENT_LEVEL ? due.spare : SEGMENT_LEVEL - 1;
    if (plan.verdict == HEAL_WORK)
        due_found(g, &due);
}

/* Fragments that exist elsewhere need no repair, and may be all that is left of the chunk. */
static void chunk_found(void *arg, const struct vs_id *id, const struct place_value *v,
                        enum chunk_left left)
{
    struct page *g = arg;
    struct place_value value = *v;
    int r = 0;

    if (v->state != PLACE_LIVE)
        return;
    if (left >= CHUNK_DEGRADED)
        r = relocate_chunk(g->walk.meta, &g->walk.lists, id, &value);
    if (r < 0 && r != -ESTALE)
        g->status = r;
    chunk_check(g, id, &value, r > 0 ? frag_lists_judge(&g->walk.lists, id, &value) : left);
}

static void segment_found(void *arg, const struct vs_id *id)
{
    struct page *g = arg;
    const struct node_set has = frag_lists_with(&g->walk.lists, id, HEAL_SEGMENT_COPIES);

    if (heal_segment_is_due(g->pass->ctx->env->now, &has))
        due_found(g, &(struct heal_due){ .id = *id, .kind = HEAL_REPAIR, .spare = SEGMENT_LEVEL });
}

/* Check the page behind *after, and advance it. Returns 1 if there are more. */
static int page_check(struct heal_pass *p, bool is_audit, struct vs_id *after)
{
    struct page g = { .pass = p, .is_audit = is_audit };
    int r;

    g.walk = (struct chunk_walk){
        .meta = p->ctx->env->meta, .found = chunk_found, .segment = segment_found, .arg = &g
    };
    r = chunk_walk_open(&g.walk, p->ctx->env->stores);
    if (r < 0)
        return r;
    g.walk.after = *after;
    r = chunk_walk_page(&g.walk);
    if (r >= 0 && g.status == 0)
        *after = g.walk.after;
    chunk_walk_close(&g.walk);
    return g.status < 0 ? g.status : r;
}

void heal_pass_begin(struct heal_pass *p)
{
    heal_queue_close(&p->ctx->queue[HEAL_REPAIR]);
    *p = (struct heal_pass){ .ctx = p->ctx,
                             .phase = HEAL_SURVEY,
                             .is_auditing = p->is_auditing,
                             .audit_after = p->audit_after };
}

bool heal_pass_is_ready(const struct heal_pass *p)
{
    const uint32_t queued = p->ctx->queue[HEAL_REPAIR].count;

    /* The next level would find the chunks of this one again while they are queued. */
    return p->phase == HEAL_SURVEY ||
           (p->phase == HEAL_SWEEP && (p->is_at_end ? queued == 0 : queued < p->ctx->queue_max));
}

int heal_pass_step(struct heal_pass *p)
{
    int r;

    if (p->is_at_end) {
        p->levels = p->has_overflowed ? p->levels & (p->levels - 1) : 0;
        p->after = (struct vs_id){ { 0 } };
        p->is_at_end = false;
        if (p->levels == 0) {
            p->phase = HEAL_IDLE;
            p->left = 0;
        }
        return 0;
    }
    r = page_check(p, false, &p->after);
    if (r != 0)
        return r < 0 ? r : 0;
    p->is_at_end = p->phase == HEAL_SWEEP || !p->has_overflowed;
    if (!p->is_at_end) {
        heal_queue_close(&p->ctx->queue[HEAL_REPAIR]);
        p->after = (struct vs_id){ { 0 } };
        p->left = p->total;
    }
    p->phase = HEAL_SWEEP;
    return 0;
}

void heal_audit_begin(struct heal_pass *p)
{
    p->is_auditing = true;
    p->audit_after = (struct vs_id){ { 0 } };
}

int heal_audit_step(struct heal_pass *p)
{
    int r = page_check(p, true, &p->audit_after);

    p->is_auditing = r != 0;
    return r < 0 ? r : 0;
}

/* Lower *after until it is before each queued chunk of at most this level. */
static void rewind_to_queue(const struct heal_queue *q, unsigned level, struct vs_id *after)
{
    for (uint32_t i = 0; i < q->count; i++) {
        const struct vs_id *id = &q->due[i].id;

        if (q->due[i].spare <= level && vs_id_cmp(id, after) <= 0)
            *after = vs_id_make(vs_id_pid(id), vs_id_inc(id), vs_id_seq(id) - (vs_id_seq(id) > 0),
                                VS_ID_SEGMENT);
    }
}

void heal_pass_save(const struct heal_pass *p, struct heal_state *ret)
{
    const struct heal_queue *queue = &p->ctx->queue[HEAL_REPAIR];

    ret->pass_due = p->phase == HEAL_SURVEY || p->is_blocked || p->waiting > 0;
    ret->auditing = p->is_auditing;
    if (p->is_auditing) {
        ret->audit_after = p->audit_after;
        rewind_to_queue(queue, UINT8_MAX, &ret->audit_after);
    }
    if (p->phase != HEAL_SWEEP) {
        ret->pass_due = ret->pass_due || queue->count > 0;
        return;
    }
    ret->levels = p->levels;
    /* All chunks are in the queue, so the levels below its lowest one are done. */
    if (!p->has_overflowed)
        ret->levels &= queue->count > 0 ? ~0u << heal_queue_least_spare(queue) : 0;
    ret->after = p->after;
    rewind_to_queue(queue, lowest_level((unsigned)ret->levels), &ret->after);
    ret->total = p->total;
    ret->left = p->left + queue->count;
    ret->waiting = p->waiting;
}

void heal_pass_restore(struct heal_pass *p, const struct heal_state *state)
{
    p->is_auditing = state->auditing != 0;
    p->audit_after = state->audit_after;
    p->levels = (unsigned)(state->levels & ((1u << HEAL_LEVELS) - 1));
    if (p->levels == 0)
        return;
    p->phase = HEAL_SWEEP;
    p->has_overflowed = true;
    p->after = state->after;
    p->total = state->total;
    p->left = state->left;
    p->waiting = state->waiting;
}
