/* heal_queue: keeps the work of a healer sorted by urgency. */
#include "meta/repair/heal_queue.h"
#include "common/base/assert.h"
#include <errno.h>
#include <stdlib.h>
#include <string.h>

int heal_queue_init(struct heal_queue *q)
{
    *q = (struct heal_queue){ .due = calloc(HEAL_QUEUE_MAX, sizeof(*q->due)) };
    return q->due != NULL ? 0 : -ENOMEM;
}

void heal_queue_close(struct heal_queue *q)
{
    free(q->due);
    q->due = NULL;
}

void heal_queue_clear(struct heal_queue *q)
{
    *q = (struct heal_queue){ .due = q->due };
}

static int by_urgency(const void *a, const void *b)
{
    const struct heal_due *x = a, *y = b;

    if (x->kind != y->kind)
        return x->kind - y->kind;
    if (x->move.gain != y->move.gain)
        return x->move.gain < y->move.gain ? 1 : -1;
    return x->spare != y->spare ? x->spare - y->spare : vs_id_cmp(&x->id, &y->id);
}

void heal_queue_sort(struct heal_queue *q)
{
    qsort(q->due + q->at, q->count - q->at, sizeof(*q->due), by_urgency);
}

/* Make room: forget the entries that were returned, and the less urgent half of the others. */
static void make_room(struct heal_queue *q)
{
    heal_queue_sort(q);
    q->count -= q->at;
    memmove(q->due, q->due + q->at, q->count * sizeof(*q->due));
    q->at = 0;
    while (q->count > HEAL_QUEUE_MAX / 2) {
        q->waiting[q->due[--q->count].kind]--;
        q->is_partial = true;
    }
}

void heal_queue_add(struct heal_queue *q, const struct heal_due *due)
{
    VS_ASSERT(due->kind < HEAL_KINDS);
    if (q->count == HEAL_QUEUE_MAX)
        make_room(q);
    q->due[q->count++] = *due;
    q->waiting[due->kind]++;
}

const struct heal_due *heal_queue_next(struct heal_queue *q, bool may_recode)
{
    uint32_t i = q->at;
    unsigned kind = 0;
    struct heal_due due;

    while (kind < HEAL_KINDS && (q->waiting[kind] == 0 || (kind == HEAL_RECODE && !may_recode)))
        kind++;
    if (kind == HEAL_KINDS)
        return NULL;
    while (q->due[i].kind != kind)
        i++;
    due = q->due[i];
    q->due[i] = q->due[q->at];
    q->due[q->at] = due;
    q->waiting[kind]--;
    return &q->due[q->at++];
}

void heal_queue_forget(struct heal_queue *q, enum heal_kind kind, struct vs_buf *ids)
{
    uint32_t kept = q->at;

    for (uint32_t i = q->at; i < q->count; i++) {
        const struct heal_due *due = &q->due[i];

        if (due->kind == kind &&
            (ids == NULL || vs_buf_append(ids, &due->id, sizeof(due->id), SIZE_MAX) == 0))
            q->waiting[kind]--;
        else
            q->due[kept++] = *due;
    }
    q->count = kept;
}
