/* action: see the header. */
#include "fs/mount/trash/past/action.h"
#include "common/base/array.h"
#include "common/base/assert.h"
#include <stdlib.h>
#include <string.h>

void action_list_close(struct action_list *l)
{
    for (size_t n = 0; n < l->owned_count; n++)
        free(l->owned[n]);
    free((void *)l->owned);
    free(l->v);
    *l = (struct action_list){ .count = 0 };
}

static void note_no_memory(struct action_list *l)
{
    if (l->error == 0)
        l->error = -ENOMEM;
}

void action_list_add(struct action_list *l, struct action a)
{
    if (vs_array_room(l->v, l->count, l->cap) < 0)
        note_no_memory(l);
    else
        l->v[l->count++] = a;
}

void *action_list_alloc(struct action_list *l, size_t bytes)
{
    void *memory = NULL;

    if (vs_array_room(l->owned, l->owned_count, l->owned_cap) == 0)
        memory = calloc(1, bytes);
    if (memory == NULL)
        note_no_memory(l);
    else
        l->owned[l->owned_count++] = memory;
    return memory;
}

bool action_has_lost_content(const struct action *a)
{
    return (a->kind == ACTION_LINK || a->kind == ACTION_REVERT) &&
           (a->status == -ENODATA || a->status == -ENOENT);
}

bool action_has_lost_routine(const struct action *a)
{
    return action_has_lost_content(a) && (a->record->flags & TRASH_F_PURGED) != 0 &&
           a->record->standing.class == RETENTION_ROUTINE;
}

int action_compare_places(const void *a, const void *b)
{
    const struct trash_place *x = a, *y = b;

    if (x->dir != y->dir)
        return x->dir < y->dir ? -1 : 1;
    if (x->name_len != y->name_len)
        return x->name_len < y->name_len ? -1 : 1;
    return memcmp(x->name, y->name, x->name_len);
}

void action_list_cancel_removals_of_routine(struct action_list *l)
{
    struct trash_place *names = action_list_alloc(l, (l->count + 1) * sizeof(*names));
    size_t count = 0;

    for (size_t n = 0; names != NULL && n < l->count; n++)
        if (l->v[n].kind == ACTION_LINK && action_has_lost_routine(&l->v[n]))
            names[count++] = l->v[n].to;
    if (count == 0)
        return;
    qsort(names, count, sizeof(*names), action_compare_places);
    for (struct action *a = l->v; a < l->v + l->count; a++)
        if (a->kind == ACTION_UNLINK && a->status == ACTION_DUE &&
            bsearch(&a->from, names, count, sizeof(*names), action_compare_places) != NULL)
            a->status = -ECANCELED;
}

void action_list_cancel_removals(struct action_list *l)
{
    for (size_t n = 0; n < l->count; n++)
        if (l->v[n].kind == ACTION_UNLINK && l->v[n].status == ACTION_DUE)
            l->v[n].status = -ECANCELED;
}

/* ---- entries ---- */

static struct ns_entry mkdir_entry(const struct action *a)
{
    const struct trash_record *t = a->record;

    return (struct ns_entry){ .kind = NS_E_CREATE,
                              .ino = a->ino,
                              .parent = a->to.dir,
                              .name = a->to.name,
                              .name_len = a->to.name_len,
                              .set = NS_SET_GID,
                              .attr = { .mode = t->mode, .uid = t->uid, .gid = t->gid } };
}

static struct ns_entry xattr_entry(const struct action *a)
{
    const struct trash_record *t = a->record;
    const bool was_absent = (t->flags & TRASH_F_ABSENT) != 0;

    VS_ASSERT(t->kind == TRASH_XATTR);
    return (struct ns_entry){ .kind = was_absent ? NS_E_REMOVEXATTR : NS_E_SETXATTR,
                              .ino = a->ino,
                              .name = t->place.name,
                              .name_len = t->place.name_len,
                              .value = t->value,
                              .value_len = t->value_len };
}

static struct ns_entry attr_entry(const struct action *a, uint32_t set)
{
    const struct trash_record *t = a->record;

    return (struct ns_entry){ .kind = NS_E_SETATTR,
                              .ino = a->ino,
                              .set = set,
                              .attr = { .mode = t->mode,
                                        .uid = t->uid,
                                        .gid = t->gid,
                                        .atime = t->atime,
                                        .mtime = a->mtime } };
}

struct ns_entry action_entry(const struct action *a, const struct trash_version *version)
{
    switch (a->kind) {
    case ACTION_LINK:
        return trash_op_link(a->ino, &a->to);
    case ACTION_UNLINK:
        return a->is_final ? trash_op_export(a->ino, &a->from) : trash_op_unlink(a->ino, &a->from);
    case ACTION_MOVE:
        return trash_op_move(a->ino, &a->from, &a->to);
    case ACTION_EXTRACT:
        return trash_op_extract(version, &a->to);
    case ACTION_MKDIR:
        return mkdir_entry(a);
    case ACTION_REVERT:
        return trash_op_revert(version, &a->to);
    case ACTION_XATTR:
        return xattr_entry(a);
    case ACTION_ATTR:
        return attr_entry(a, a->set);
    default:
        VS_ASSERT(a->kind == ACTION_DIR_TIME);
        return attr_entry(a, NS_SET_MTIME);
    }
}
