/* log_tree: see the header. Pure. */
#include "meta/history/log_tree.h"
#include "common/base/array.h"
#include "common/base/assert.h"

/* ---- spans ---- */

int log_spans_add(struct log_spans *l, const struct log_span *span)
{
    VS_ASSERT(span->first <= span->last);
    if (vs_array_room(l->at, l->count, l->cap) < 0)
        return -ENOMEM;
    l->at[l->count++] = *span;
    return 0;
}

int log_spans_split(struct log_spans *l, const struct tail_record *rec, uint64_t seq, size_t record)
{
    struct vs_rd rd = vs_rd_init(rec->entries, rec->entries_len);
    struct log_span span = { .run = rec->has_run ? rec->run : RUN_ANY,
                             .first = rec->after + 1,
                             .seq = seq,
                             .record = record };
    struct tail_entry e;

    while (tail_entry_next(&rd, &e) > 0) {
        const uint64_t run = tail_entry_run(&e);

        /* A new leader's no-op is its own: a run that was rolled back has a change in that slot. */
        if (run != 0 && span.last_change != 0) {
            span.last = span.last_change;
            if (log_spans_add(l, &span) < 0)
                return -ENOMEM;
            span.first = span.last + 1;
        }
        if (run != 0) {
            span.begins_run = true;
            span.parent = span.run;
            span.run = run;
        }
        if (!tail_entry_is_noop(&e))
            span.last_change = e.slot;
    }
    span.last = rec->upto;
    return span.first <= span.last ? log_spans_add(l, &span) : 0;
}

/* Of spans with the same first slot, the longest comes first. */
static int span_cmp(const void *a, const void *b)
{
    const struct log_span *x = a, *y = b;

    if (x->first != y->first)
        return x->first < y->first ? -1 : 1;
    if (x->last != y->last)
        return x->last > y->last ? -1 : 1;
    return (x->record > y->record) - (x->record < y->record);
}

void log_spans_sort(struct log_spans *l)
{
    if (l->count > 0)
        qsort(l->at, l->count, sizeof(*l->at), span_cmp);
}

/* ---- the tree ---- */

static bool run_matches(uint64_t of_span, uint64_t run)
{
    return of_span == run || of_span == RUN_ANY;
}

static bool span_continues(const struct log_span *span, uint64_t run, uint64_t slot)
{
    return run_matches(span->run, run) && span->first <= slot + 1 && span->last > slot;
}

static int branch_add(struct log_tree *t, const struct log_spans *spans, struct stamp after,
                      uint64_t slot, size_t parent)
{
    struct log_branch b = {
        .run = after.run, .first = after.slot + 1, .last = slot, .parent = parent, .is_tip = true
    };

    for (const struct log_span *span = spans->at; span < spans->at + spans->count; span++) {
        if (!span_continues(span, b.run, b.last))
            continue;
        b.last = span->last;
        if (span->last_change > b.last_change)
            b.last_change = span->last_change;
        if (span->seq > b.seq)
            b.seq = span->seq;
    }
    if (vs_array_room(t->at, t->count, t->cap) < 0)
        return -ENOMEM;
    t->at[t->count++] = b;
    return 0;
}

static bool tree_has_run(const struct log_tree *t, uint64_t run)
{
    for (size_t i = 0; i < t->count; i++)
        if (t->at[i].run == run)
            return true;
    return false;
}

static bool span_leaves(const struct log_span *span, const struct log_branch *b)
{
    const bool is_adjacent = span->first >= b->first && span->first <= b->last + 1;

    return span->begins_run && is_adjacent && run_matches(span->parent, b->run);
}

int log_tree_build(struct log_tree *ret, const struct log_spans *spans, struct stamp start,
                   uint64_t slot)
{
    int r = branch_add(ret, spans, start, slot, 0);

    /* Each run is added once, so this ends even if the records contradict each other. */
    for (size_t i = 0; r == 0 && i < ret->count; i++)
        for (size_t k = 0; r == 0 && k < spans->count; k++) {
            const struct log_span *span = &spans->at[k];
            const struct stamp before = { span->run, span->first - 1 };

            if (!span_leaves(span, &ret->at[i]) || tree_has_run(ret, span->run))
                continue;
            if (span->first > ret->at[i].last_change)
                ret->at[i].is_tip = false;
            r = branch_add(ret, spans, before, before.slot, i);
        }
    return r;
}

static size_t tip_rank(const struct log_tree *t, const struct log_branch *tip)
{
    size_t rank = 0;

    for (const struct log_branch *b = t->at; b < t->at + t->count; b++) {
        const bool is_later = b->seq > tip->seq || (b->seq == tip->seq && b > tip);

        rank += b->is_tip && is_later;
    }
    return rank;
}

const struct log_branch *log_tree_tip(const struct log_tree *t, size_t rank)
{
    for (const struct log_branch *b = t->at; b < t->at + t->count; b++)
        if (b->is_tip && tip_rank(t, b) == rank)
            return b;
    return NULL;
}

uint64_t log_tree_advance(const struct log_tree *t, const struct log_branch *tip,
                          const struct log_span *span, uint64_t slot)
{
    const struct log_branch *b = tip;
    uint64_t end = tip->last;

    if (span->last <= slot || span->first > slot + 1)
        return slot;
    while (b->first > slot + 1) {
        VS_ASSERT(b != t->at);
        end = b->first - 1;
        b = &t->at[b->parent];
    }
    if (slot >= end || !span_continues(span, b->run, slot))
        return slot;
    return span->last < end ? span->last : end;
}
