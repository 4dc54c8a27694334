/* heal_pass: decides for each chunk of a walk whether it is queued, and orders the walks. */
#include "meta/repair/heal_pass.h"
#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "meta/inventory/relocate.h"
#include "meta/repair/heal_segment.h"
#include <errno.h>

#define SEGMENT_LEVEL (HEAL_LEVELS - 1)

static unsigned lowest_level(unsigned levels)
{
    return (unsigned)__builtin_ctz(levels | 1u << SEGMENT_LEVEL);
}

/* A walk in the phase HEAL_IDLE is the audit. */
static int due_found(struct heal_pass *p, const struct heal_due *due)
{
    struct heal_queue *queue = &p->ctx->queue[HEAL_REPAIR];

    VS_ASSERT(due->spare < HEAL_LEVELS);
    if (p->phase == HEAL_SURVEY) {
        p->total++;
        p->levels |= 1u << due->spare;
        p->has_overflowed = p->has_overflowed || queue->count >= p->ctx->queue_max;
        if (p->has_overflowed)
            return 0;
    } else if (p->phase == HEAL_SWEEP) {
        if (due->spare > lowest_level(p->levels))
            return 0;
        p->left -= p->left > 0;
    }
    return heal_queue_add(queue, due);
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

static int chunk_check(struct heal_pass *p, const struct vs_id *id, const struct place_value *v,
                       enum chunk_left left, uint64_t present)
{
    const struct heal_stores *now = p->ctx->env->now;
    const struct vs_redundancy usual = redundancy_usual(&p->ctx->domains);
    const struct vs_form has = heal_plan_form(v, &now->map);
    struct heal_due due = { .id = *id, .kind = HEAL_REPAIR };
    struct heal_plan plan = { .verdict = HEAL_WHOLE };

    due.want = heal_forms_want(p->ctx->forms, NULL, &has, &p->ctx->domains);
    if (must_move(now, v, present) || heal_is_weak(&v->red, &usual, &due.want)) {
        heal_chunk_predict(now, v, present, &due, &plan);
        if (plan.verdict != HEAL_WORK || plan.no_place > 0)
            p->is_blocked = p->is_blocked || now->has_away;
    }
    if (plan.verdict != HEAL_WORK) {
        p->waiting += p->phase == HEAL_SURVEY && (plan.verdict == HEAL_WAIT || left == CHUNK_WEAK);
        return 0;
    }
    due.spare = due.spare < SEGMENT_LEVEL ? due.spare : SEGMENT_LEVEL - 1;
    return due_found(p, &due);
}

/* Fragments that exist elsewhere need no repair, and may be all that is left of the chunk. */
static int chunk_found(void *arg, struct frag_lists *lists, const struct vs_id *id,
                       struct place_value *v, enum chunk_left *left)
{
    struct heal_pass *p = arg;
    const int r = *left >= CHUNK_DEGRADED ? relocate_chunk(p->ctx->env->meta, lists, id, v) : 0;

    if (r < 0 && r != -ESTALE)
        return r;
    if (r > 0)
        *left = frag_lists_judge(lists, id, v);
    return chunk_check(p, id, v, *left,
                       *left <= CHUNK_WEAK ? UINT64_MAX : frag_lists_present(lists, id, v));
}

static int segment_found(void *arg, struct frag_lists *lists, const struct vs_id *id)
{
    const struct heal_due due = { .id = *id, .kind = HEAL_REPAIR, .spare = SEGMENT_LEVEL };
    const struct node_set has = frag_lists_with(lists, id, HEAL_SEGMENT_COPIES);
    struct heal_pass *p = arg;

    return heal_segment_is_due(p->ctx->env->now, &has) ? due_found(p, &due) : 0;
}

static const struct census_listener *listener_of(struct heal_pass *p)
{
    p->listener = (struct census_listener){ chunk_found, segment_found, p };
    return &p->listener;
}

/* Check the page behind *after, and advance it. Returns 1 if there are more. */
static int page_check(struct heal_pass *p, struct vs_id *after)
{
    struct census_walk walk = { .meta = p->ctx->env->meta,
                                .stores = p->ctx->env->stores,
                                .listener = listener_of(p),
                                .after = *after };
    const int r = census_walk_page(&walk);

    *after = walk.after;
    return r;
}

void heal_pass_begin(struct heal_pass *p)
{
    heal_pass_close(p);
    heal_queue_close(&p->ctx->queue[HEAL_REPAIR]);
    *p = (struct heal_pass){ .ctx = p->ctx, .phase = HEAL_SURVEY };
}

void heal_pass_close(struct heal_pass *p)
{
    census_survey_free(vs_take(&p->survey));
}

bool heal_pass_is_ready(const struct heal_pass *p)
{
    const uint32_t queued = p->ctx->queue[HEAL_REPAIR].count;

    /* The next level would find the chunks of this one again while they are queued. */
    return p->phase == HEAL_SURVEY ||
           (p->phase == HEAL_SWEEP && (p->is_at_end ? queued == 0 : queued < p->ctx->queue_max));
}

static int64_t survey_step(struct heal_pass *p)
{
    int64_t pause_ns = 0;
    int r = p->survey == NULL ? census_survey_begin(p->ctx->census, listener_of(p), &p->survey) : 0;

    if (r == 0)
        r = census_survey_step(p->survey, &pause_ns);
    if (r != 0)
        return r < 0 ? r : pause_ns;
    heal_pass_close(p);
    p->phase = HEAL_SWEEP;
    p->is_at_end = !p->has_overflowed;
    if (p->has_overflowed) {
        heal_queue_close(&p->ctx->queue[HEAL_REPAIR]);
        p->left = p->total;
    }
    return 0;
}

int64_t heal_pass_step(struct heal_pass *p)
{
    int r;

    VS_ASSERT(heal_pass_is_ready(p));
    if (p->phase == HEAL_SURVEY)
        return survey_step(p);
    if (!p->is_at_end) {
        r = page_check(p, &p->after);
        p->is_at_end = r == 0;
        return r < 0 ? r : 0;
    }
    p->levels = p->has_overflowed ? p->levels & (p->levels - 1) : 0;
    p->after = (struct vs_id){ { 0 } };
    p->is_at_end = false;
    if (p->levels == 0) {
        p->phase = HEAL_IDLE;
        p->left = 0;
    }
    return 0;
}

void heal_audit_begin(struct heal_pass *p)
{
    p->is_auditing = true;
    p->audit_after = (struct vs_id){ { 0 } };
}

int heal_audit_step(struct heal_pass *p)
{
    int r;

    VS_ASSERT(p->is_auditing && p->phase == HEAL_IDLE);
    r = page_check(p, &p->audit_after);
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
    ret->after = p->after;
    /* All chunks are in the queue, so the levels below its lowest one are done. */
    if (!p->has_overflowed) {
        ret->levels &= queue->count > 0 ? ~0u << heal_queue_least_spare(queue) : 0;
        if (queue->count > 0)
            ret->after = queue->due[0].id;
    }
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
