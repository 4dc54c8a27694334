/* held_files: keeps the list equal to the held records of the log. */
#include "fs/mount/trash/keeper/held_files.h"
#include "common/base/array.h"
#include "common/base/err.h"
#include "meta/client/trash_index.h"
#include <stdlib.h>
#include <string.h>

struct update {
    struct held_files *list;
    const struct trash_state *state;
    size_t known; /* So many of the list are from before this scan, and sorted. */
    bool rereads_ages;
};

/* Return the position of the first of `count` files from `seq` on. */
static size_t position_of(const struct held_files *l, size_t count, uint64_t seq)
{
    size_t low = 0;

    while (low < count) {
        const size_t middle = low + (count - low) / 2;

        if (l->v[middle]->seq < seq)
            low = middle + 1;
        else
            count = middle;
    }
    return low;
}

static struct held_file *find_among(const struct held_files *l, size_t count, uint64_t seq)
{
    const size_t n = position_of(l, count, seq);

    return n < count && l->v[n]->seq == seq ? held_file_at(l, n) : NULL;
}

struct held_file *held_files_find(const struct held_files *l, uint64_t seq)
{
    return find_among(l, l->count, seq);
}

static void file_free(struct held_file *f)
{
    free(f->held.path);
    free(f);
}

static struct held_file *file_add(struct held_files *l, const struct trash_record *t)
{
    struct held_file *f = malloc(sizeof(*f));

    if (f == NULL)
        return NULL;
    *f = (struct held_file){ .held = { .seq = t->seq,
                                       .path = strndup(t->place.path, t->place.path_len) },
                             .ino = t->ino,
                             .kept_ino = trash_kept_ino(t),
                             .dir = t->place.dir,
                             .is_version = t->kind == TRASH_REWRITTEN };
    /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
    if (f->held.path == NULL || vs_array_room(l->v, l->count, l->cap) < 0) {
        file_free(f);
        return NULL;
    }
    l->v[l->count++] = &f->held;
    return f;
}

static int read_fate(struct held_files *l, struct held_file *f, const struct trash_record *t)
{
    struct trash_age age;
    const int r = trash_age_read(l->fs->meta, f->kept_ino, &age);

    f->held.was_replaced = r == 0 && age.was_replaced;
    if (r == 0 && trash_fate_by_age(t, &age) != TRASH_FATE_LOST)
        f->held.fate = trash_fate_by_age(t, &age);
    return r == -ENOENT ? 0 : r;
}

static int record_visit(struct trash_scan *scan, const struct trash_record *t)
{
    const struct update *u = scan->arg;
    const uint8_t hold = trash_hold_of(u->state, t);
    struct held_file *f = find_among(u->list, u->known, t->seq);
    const bool is_new = f == NULL;
    int r = 0;

    if (u->list->is_stopping)
        return -ECANCELED;
    if (hold == TRASH_HOLD_NONE)
        return 0;
    if (is_new && (f = file_add(u->list, t)) == NULL)
        return -ENOMEM;
    f->duration_ms = t->duration_ms;
    f->held.time = t->time;
    f->held.size = t->size;
    f->held.bytes = t->bytes;
    f->held.is_damaged = t->hold != TRASH_HOLD_NONE;
    f->held.is_mass = hold == TRASH_HOLD_MASS || (t->flags & TRASH_F_MASS) != 0;
    f->held.is_policy = (t->flags & TRASH_F_POLICY) != 0;
    if (is_new || (u->rereads_ages && f->held.fate != TRASH_FATE_TRIVIAL))
        r = read_fate(u->list, f, t);
    f->is_listed = r == 0;
    return r;
}

static int compare_seqs(const void *a, const void *b)
{
    const struct trash_held *x = *(struct trash_held *const *)a,
                            *y = *(struct trash_held *const *)b;

    return (x->seq > y->seq) - (x->seq < y->seq);
}

static int scan_log(struct update *u)
{
    struct held_files *l = u->list;
    struct trash_lookup held;
    size_t kept = 0;
    int r;

    u->known = l->count;
    trash_lookup_init(&held, l->fs->meta, u->state, 0);
    r = trash_lookup_add(&held, trash_key_held());
    if (r == 0)
        r = trash_lookup_visit(&held, record_visit, u);
    trash_lookup_close(&held);
    for (size_t n = 0; n < l->count; n++) {
        struct held_file *f = held_file_at(l, n);

        if (f->is_listed) {
            f->is_listed = false;
            l->v[kept++] = &f->held;
        } else {
            file_free(f);
        }
    }
    l->count = kept;
    if (kept > 0)
        qsort((void *)l->v, kept, sizeof(void *), compare_seqs);
    return r;
}

int held_files_update(struct held_files *l, const struct trash_state *s)
{
    struct update u = { .list = l, .state = s };
    int r = 0;

    if (s->held_files == 0 || s->next_seq < l->state.next_seq) /* A backup may be restored. */
        held_files_clear(l);
    /* With a release, another mount may have marked some as expected. */
    u.rereads_ages = s->held_files < l->state.held_files;
    if (s->held_files > 0)
        r = scan_log(&u);
    l->state = *s;
    return r;
}

void held_files_clear(struct held_files *l)
{
    for (size_t n = 0; n < l->count; n++)
        file_free(held_file_at(l, n));
    free((void *)l->v);
    l->v = NULL;
    l->count = l->cap = 0;
}
