/* load: loads the records that a command needs (fs/mount/trash/selection.h).
 *
 * Happy path: all records of the selected inodes are read. They may lead to deleted directories
 * and to restored versions, whose records the next round reads. */
#include "common/base/array.h"
#include "fs/mount/trash/selection.h"
#include "fs/mount/trash/snapshot/point.h"
#include "meta/model/record.h"
#include <stdlib.h>
#include <string.h>

#define TEXTS_BYTES (1u << 20)

struct loading {
    struct selection s;
    void *known_dirs; /* an inode set */
    void *begun;      /* an inode set: those of this round whose first record was seen */
    uint8_t *texts;   /* free memory for the next records */
    size_t texts_left;
};

/* ---- loading ---- */

static int record_take(struct trash_scan *scan, const struct trash_record *t)
{
    struct loading *l = scan->arg;
    struct plan *p = l->s.p;

    (void)t;
    if (l->texts_left < scan->len) {
        l->texts_left = scan->len > TEXTS_BYTES ? scan->len : TEXTS_BYTES;
        l->texts = plan_alloc(p, l->texts_left);
    }
    if (l->texts == NULL || vs_array_room(p->records, p->record_count, p->record_cap) < 0)
        return -ENOMEM;
    memcpy(l->texts, scan->bytes, scan->len);
    l->texts += scan->len;
    l->texts_left -= scan->len;
    return ns_record_decode(NS_T_TRASH_LOG, l->texts - scan->len, scan->len,
                            &p->records[p->record_count++]);
}

static int take_if_held(struct trash_scan *scan, const struct trash_record *t)
{
    const struct loading *l = scan->arg;

    return trash_hold_of(&l->s.p->state, t) != TRASH_HOLD_NONE ? record_take(scan, t) : 0;
}

/* A listing needs a new name only if it brings back a removed one. */
static int take_if_new(struct trash_scan *scan, const struct trash_record *t)
{
    struct loading *l = scan->arg;
    int is_first = 0;

    if (!inode_set_has(&l->s.new_inodes, t->ino))
        return 0;
    if (l->s.p->q->verb == TRASH_LIST)
        is_first = inode_set_add(&l->begun, t->ino);
    if (is_first < 0)
        return is_first;
    return is_first && t->kind == TRASH_ADDED ? 0 : record_take(scan, t);
}

static int compare_records(const void *a, const void *b)
{
    const struct trash_record *x = a, *y = b;

    return (x->seq > y->seq) - (x->seq < y->seq);
}

static int load_new_inodes(struct loading *l)
{
    const int r = trash_lookup_visit(&l->s.new_records, take_if_new, l);

    selection_end_round(&l->s);
    inode_set_clear(&l->begun);
    return r;
}

/* ---- what the records lead to ---- */

static int select_if_deleted(struct loading *l, uint64_t dir)
{
    const int r = dir != 0 ? inode_set_add(&l->known_dirs, dir) : 0;
    struct ns_attr attr;

    if (r <= 0)
        return r;
    if (plan_getattr(l->s.p, dir, &attr) == 0 && attr.nlink > 0)
        return 0;
    return selection_add(&l->s, dir);
}

static int select_related(struct loading *l, const struct trash_record *t)
{
    const bool may_be_file = t->kind == TRASH_REWRITTEN && (t->flags & TRASH_F_RESTORED) != 0;
    int r = select_if_deleted(l, t->place.dir);

    if (r == 0)
        r = select_if_deleted(l, t->new_place.dir);
    if (r == 0 && may_be_file && l->s.p->q->verb == TRASH_UNDO)
        r = selection_add(&l->s, t->version_ino);
    return r;
}

static int load_selection(struct loading *l)
{
    struct plan *p = l->s.p;
    int r = 0;

    while (r == 0 && l->s.new_inodes != NULL) {
        const size_t first = p->record_count;

        r = load_new_inodes(l);
        for (size_t n = first; r == 0 && n < p->record_count; n++)
            r = select_related(l, &p->records[n]);
    }
    if (p->record_count > 0)
        qsort(p->records, p->record_count, sizeof(*p->records), compare_records);
    return r;
}

static int load_all_held(struct loading *l)
{
    struct plan *p = l->s.p;
    struct trash_lookup held;
    int r;

    trash_lookup_init(&held, p->fs->meta, &p->state, 0);
    r = trash_lookup_add(&held, trash_key_held());
    if (r == 0)
        r = trash_lookup_visit(&held, take_if_held, l);
    trash_lookup_close(&held);
    return r;
}

int plan_load(struct plan *p)
{
    const bool is_plain_undo = p->q->verb == TRASH_UNDO && !p->undoes_damage;
    const struct ns_time since = { p->q->since_s, p->q->since_ns };
    struct trash_window window;
    struct loading l = { .s.p = p };
    int r = trash_index_update(p->index, &window);

    if (r < 0)
        return r;
    p->state = window.state;
    p->oldest_snapshot_seq = point_oldest_seq(&window);
    if (p->q->verb == TRASH_RELEASE && p->path_len == 0)
        return load_all_held(&l);
    selection_init(&l.s, p);
    if (p->q->verb == TRASH_UNDO) /* As for a snapshot, it is the first record from that time on. */
        r = trash_index_cut(p->index, &window, since, &p->cut);
    if (r == 0)
        r = is_plain_undo ? selection_add_changes(&l.s) : selection_add_losses(&l.s);
    if (r == 0)
        r = load_selection(&l);
    inode_set_clear(&l.known_dirs);
    selection_close(&l.s);
    return r;
}
