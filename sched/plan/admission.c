/* admission: a byte count and a queue. Entries wait only while the count is at its limit. */
#include "sched/plan/admission.h"

void admission_init(struct admission *a)
{
    a->admitted_bytes = 0;
    vs_list_init(&a->waiting);
}

bool admission_enter(struct admission *a, struct admission_entry *e, uint32_t bytes)
{
    e->bytes = bytes;
    if (a->admitted_bytes >= ADMISSION_BYTES) {
        vs_list_add_tail(&a->waiting, &e->link);
        return false;
    }
    a->admitted_bytes += bytes;
    return true;
}

void admission_leave(struct admission *a, const struct admission_entry *e, struct vs_list *admitted)
{
    struct admission_entry *next;

    a->admitted_bytes -= e->bytes;
    while (a->admitted_bytes < ADMISSION_BYTES &&
           (next = vs_list_first(&a->waiting, struct admission_entry, link)) != NULL) {
        a->admitted_bytes += next->bytes;
        vs_list_del(&next->link);
        vs_list_add_tail(admitted, &next->link);
    }
}
