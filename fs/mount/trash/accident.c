/* accident: finds what a program did to a file just before it deleted or overwrote it.
 *
 * Ransomware and transcoders often rename a file first, and `rm -r` removes its other links.
 * Failure: without the earlier records, the accident begins with the loss itself. */
#include "common/base/file_kind.h"
#include "fs/mount/trash/plan.h"
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

static int compare_by_inode(const void *a, const void *b)
{
    const struct trash_record *x = *(const struct trash_record *const *)a;
    const struct trash_record *y = *(const struct trash_record *const *)b;

    if (x->ino != y->ino)
        return x->ino < y->ino ? -1 : 1;
    return (x->seq > y->seq) - (x->seq < y->seq);
}

static void link_records(struct plan *p)
{
    const size_t bytes = p->record_count * sizeof(void *);
    const struct trash_record **sorted = (const struct trash_record **)plan_alloc(p, bytes);

    if (sorted != NULL)
        p->previous = (const struct trash_record **)plan_alloc(p, bytes);
    if (sorted == NULL || p->previous == NULL)
        return;
    for (size_t n = 0; n < p->record_count; n++)
        sorted[n] = &p->records[n];
    qsort((void *)sorted, p->record_count, sizeof(void *), compare_by_inode);
    for (size_t n = 1; n < p->record_count; n++)
        if (sorted[n - 1]->ino == sorted[n]->ino)
            p->previous[sorted[n] - p->records] = sorted[n - 1];
}

const struct trash_record *accident_previous(struct plan *p, const struct trash_record *t)
{
    if (p->previous == NULL && p->list.error == 0)
        link_records(p);
    return p->previous != NULL ? p->previous[t - p->records] : NULL;
}

bool accident_has_both(const struct trash_record *a, const struct trash_record *b)
{
    return !trash_has_passed(a->time, b->time, TRASH_SETTLE_S) &&
           !trash_has_passed(b->time, a->time, TRASH_SETTLE_S);
}

/* Whether the rename gives a name that no owner would choose, as "a.mkv.locked" or "a.old". */
static bool is_disguise(const struct trash_record *t)
{
    const struct trash_place *from = &t->place, *to = &t->new_place;
    const bool adds_extension = file_stem_bytes(to->name, to->name_len) == from->name_len &&
                                memcmp(from->name, to->name, from->name_len) == 0;

    if (t->kind != TRASH_RENAMED || !S_ISREG(t->mode) || from->dir != to->dir)
        return false;
    if (trash_is_temporary(to->name, to->name_len))
        return !trash_is_temporary(from->name, from->name_len);
    if (file_is_apple_double(to->name, to->name_len)) /* It has that kind with any extension. */
        return adds_extension;
    if (file_kind_of(to->name, to->name_len) != FILE_KIND_OTHER)
        return false;
    return adds_extension || file_kind_of(from->name, from->name_len) != FILE_KIND_OTHER;
}

/* `cp -p` sets the new time before it commits the new content. */
static bool prepares_loss(const struct trash_record *before, const struct trash_record *loss)
{
    if (before->kind == TRASH_ATTR && (before->flags & TRASH_F_MTIME_SET) != 0)
        return loss->kind == TRASH_REWRITTEN && (loss->flags & TRASH_F_MTIME_SET) != 0;
    if (before->kind == TRASH_REMOVED)
        return loss->kind == TRASH_REMOVED && (before->flags & TRASH_F_RESTORED) == 0;
    return is_disguise(before);
}

const struct trash_record *accident_begin(struct plan *p, const struct trash_record *loss)
{
    const struct trash_record *first = loss;

    for (const struct trash_record *t = accident_previous(p, loss);
         t != NULL && accident_has_both(t, loss) && prepares_loss(t, loss);
         t = accident_previous(p, t)) {
        first = t;
        if (t->kind == TRASH_ATTR) /* An earlier time is that of earlier content. */
            break;
    }
    return first;
}

const struct trash_place *accident_own_place(struct plan *p, const struct trash_record *loss)
{
    const struct trash_place *own = &loss->place;

    for (const struct trash_record *t = accident_previous(p, loss);
         t != NULL && accident_has_both(t, loss); t = accident_previous(p, t)) {
        const bool gave_name = t->kind == TRASH_RENAMED && t->new_place.dir == own->dir &&
                               t->new_place.name_len == own->name_len &&
                               memcmp(t->new_place.name, own->name, own->name_len) == 0;

        if (gave_name && !is_disguise(t))
            break;
        if (gave_name)
            own = &t->place;
    }
    return own;
}
