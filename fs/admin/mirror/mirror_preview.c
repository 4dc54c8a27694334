/* mirror_preview: reports what a run would do with the names of the destination, once
 * mirror_fetch() has looked for the copy of each file. It changes nothing. */
#include "fs/admin/mirror/mirror.h"
#include "fs/admin/mirror/mirror_content.h"

/* A copy that has an obsolete name is renamed. */
static void preview_place(struct mirror *m, const struct copy_entry *e)
{
    const struct mirror_file *file = &m->files[e->first_link->number];

    if (S_ISDIR(e->mode) && mirror_twin(m, e) != NULL && S_ISDIR(mirror_twin(m, e)->entry->mode))
        mirror_twin(m, e)->is_settled = true;
    if (e->state != COPY_WAITING || !mirror_may_delete(m))
        return;
    for (const struct copy_entry *old = file->found; old != NULL; old = old->next_link)
        if (mirror_is_obsolete(&m->names[old->number])) {
            m->names[old->number].is_settled = true;
            m->renamed++;
            mirror_report(m, MIRROR_PLANNED, &m->source, e, "rename its copy");
            return;
        }
}

void mirror_preview(struct mirror *m)
{
    for (const struct copy_entry *e = m->source.first->next; e != NULL; e = e->next)
        preview_place(m, e);
    for (const struct copy_entry *e = m->target.first->next; e != NULL; e = e->next) {
        const struct mirror_name *n = &m->names[e->number];

        mirror_report_if_not_own(m, n);
        if (!mirror_is_obsolete(n) || S_ISDIR(e->mode) || !mirror_may_delete(m))
            continue;
        m->removed++;
        mirror_report(m, MIRROR_PLANNED, &m->target, e, "remove it, and keep it as an old file");
    }
}
