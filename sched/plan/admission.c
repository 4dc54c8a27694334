/* admission: a byte count and two queues. Entries wait only while the count is at its limit. */
#include "sched/plan/admission.h"

void admission_init(struct admission *a)
{
    *a = (struct admission){ 0 };
    vs_list_init(&a->timed);
    vs_list_init(&a->untimed);
}

static void insert_by_deadline(struct vs_list *queue, struct admission_entry *e)
{
    struct vs_list *before = queue->prev;

    while (before != queue &&
           vs_container_of(before, struct admission_entry, link)->deadline_ns > e->deadline_ns)
        before = before->prev;
    vs_list_add(before, &e->link);
}

bool admission_enter(struct admission *a, struct admission_entry *e, uint32_t bytes,
                     int64_t deadline_ns)
{
    e->bytes = bytes;
    e->deadline_ns = deadline_ns;
    if (a->admitted_bytes < ADMISSION_BYTES) {
        a->admitted_bytes += bytes;
        return true;
    }
    if (deadline_ns == 0)
        vs_list_add_tail(&a->untimed, &e->link);
    else
        insert_by_deadline(&a->timed, e);
    return false;
}

static struct admission_entry *choose_next(struct admission *a, int64_t now_ns)
{
    struct admission_entry *timed = vs_list_first(&a->timed, struct admission_entry, link);
    struct admission_entry *untimed = vs_list_first(&a->untimed, struct admission_entry, link);
    bool is_urgent = timed != NULL && timed->deadline_ns < now_ns + ADMISSION_URGENT_NS;

    return is_urgent || untimed == NULL ? timed : untimed;
}

void admission_leave(struct admission *a, const struct admission_entry *e, int64_t now_ns,
                     struct vs_list *admitted)
{
    struct admission_entry *next;

    a->admitted_bytes -= e->bytes;
    while (a->admitted_bytes < ADMISSION_BYTES && (next = choose_next(a, now_ns)) != NULL) {
        a->admitted_bytes += next->bytes;
        a->backlog_end_ns = now_ns + ADMISSION_BACKLOG_NS;
        vs_list_del(&next->link);
        vs_list_add_tail(admitted, &next->link);
    }
}

bool admission_has_backlog(const struct admission *a, int64_t now_ns)
{
    return !vs_list_empty(&a->timed) || !vs_list_empty(&a->untimed) || now_ns < a->backlog_end_ns;
}
