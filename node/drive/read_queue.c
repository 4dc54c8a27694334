/* read_queue: a list in order of place, which is searched for each read; a disk is far slower.
 * Nothing here can fail. Pure. */
#include "node/drive/read_queue.h"

#include <stddef.h>

static struct queued_read *read_of(struct vs_list *link)
{
    return vs_container_of(link, struct queued_read, link);
}

void read_queue_init(struct read_queue *q)
{
    *q = (struct read_queue){ .added = 0 };
    vs_list_init(&q->reads);
}

void read_queue_add(struct read_queue *q, struct queued_read *r)
{
    struct vs_list *after = q->reads.prev;

    r->turn = q->added++ + (r->is_for_player ? 0 : READ_QUEUE_OVERTAKE);
    while (after != &q->reads && read_of(after)->from > r->from)
        after = after->prev;
    vs_list_add_tail(after->next, &r->link);
}

/* Say whether `r` may be served before `oldest`, to save a seek. */
static bool may_precede(const struct queued_read *r, const struct queued_read *oldest)
{
    return r->is_for_player || !oldest->is_for_player;
}

/* Go back no further than half a run, so that the run reaches `oldest`. */
static struct queued_read *run_start(struct read_queue *q, struct queued_read *oldest)
{
    struct queued_read *start = oldest;

    for (unsigned n = 0; n < READ_QUEUE_RUN_MAX / 2 && start->link.prev != &q->reads; n++) {
        struct queued_read *before = read_of(start->link.prev);

        if (before->to + READ_QUEUE_NEAR_BLOCKS < start->from || !may_precede(before, oldest))
            break;
        start = before;
    }
    return start;
}

struct queued_read *read_queue_take(struct read_queue *q)
{
    struct queued_read *oldest = NULL, *next = NULL, *r;

    vs_list_each (r, &q->reads, link) {
        if (oldest == NULL || r->turn < oldest->turn)
            oldest = r;
        if (next == NULL && r->from >= q->head)
            next = r;
    }
    if (oldest == NULL)
        return NULL;
    if (next == NULL || next->from - q->head > READ_QUEUE_NEAR_BLOCKS ||
        q->run >= READ_QUEUE_RUN_MAX || !may_precede(next, oldest)) {
        next = run_start(q, oldest);
        q->run = 0;
    }
    q->run++;
    q->head = next->to;
    vs_list_del(&next->link);
    return next;
}
