/* selection: see the header. */
#include "fs/mount/trash/selection.h"
#include <errno.h>
#include <search.h>
#include <stdlib.h>

/* ---- inodes ---- */

static int compare_inodes(const void *a, const void *b)
{
    const uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;

    return (x > y) - (x < y);
}

bool inode_set_has(void *const *set, uint64_t ino)
{
    return tfind(&ino, set, compare_inodes) != NULL;
}

int inode_set_add(void **set, uint64_t ino)
{
    uint64_t *key;

    if (inode_set_has(set, ino))
        return 0;
    key = malloc(sizeof(*key));
    if (key == NULL)
        return -ENOMEM;
    *key = ino;
    if (tsearch(key, set, compare_inodes) != NULL)
        return 1;
    free(key);
    return -ENOMEM;
}

void inode_set_clear(void **set)
{
    tdestroy(*set, free);
    *set = NULL;
}

void selection_init(struct selection *s, struct plan *p)
{
    *s = (struct selection){ .p = p };
    trash_lookup_init(&s->new_records, p->fs->meta, &p->state, 0);
}

void selection_close(struct selection *s)
{
    inode_set_clear(&s->inodes);
    inode_set_clear(&s->new_inodes);
    trash_lookup_close(&s->new_records);
}

int selection_add(struct selection *s, uint64_t ino)
{
    int r = inode_set_add(&s->inodes, ino);

    if (r > 0)
        r = inode_set_add(&s->new_inodes, ino);
    return r > 0 ? trash_lookup_add(&s->new_records, trash_key_inode(ino)) : r;
}

void selection_end_round(struct selection *s)
{
    inode_set_clear(&s->new_inodes);
    trash_lookup_close(&s->new_records);
    trash_lookup_init(&s->new_records, s->p->fs->meta, &s->p->state, 0);
}

/* ---- events ---- */

struct visitor {
    const struct trash_index *index;
    selection_event_fn *fn;
    void *arg;
};

static int visit_record(struct trash_scan *scan, const struct trash_record *t)
{
    const struct trash_place *const places[] = { &t->place, &t->new_place };
    const struct visitor *v = scan->arg;
    struct trash_event events[2];
    const size_t count = trash_index_events(v->index, t, events);
    int r = 0;

    for (size_t n = 0; r == 0 && n < count; n++) {
        const struct trash_path path = trash_path_of(places[n]->path, places[n]->path_len);

        r = v->fn(v->arg, &events[n], &path);
    }
    return r;
}

int selection_each_event(struct selection *s, struct trash_lookup *l, selection_event_fn *fn,
                         void *arg)
{
    return trash_lookup_visit(l, visit_record, &(struct visitor){ s->p->index, fn, arg });
}
