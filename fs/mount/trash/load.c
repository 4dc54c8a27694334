/* load: loads the records that a command needs (fs/mount/trash/selection.h).
 *
 * Happy path: all records of the selected inodes are read. They may lead to deleted directories
 * and to restored versions, whose records the next round reads. */
#include "common/base/array.h"
#include "fs/mount/trash/selection.h"
#include "meta/model/record.h"
#include <stdlib.h>
#include <string.h>

#define TEXTS_BYTES (1u << 20)

struct loading {
    struct selection s;
    void *known_dirs; /* an inode set */
    uint8_t *texts;   /* free memory for the next records */
    size_t texts_left;
};

/* ---- the cut of an undo ---- */

static int stop_at_time(struct trash_scan *scan, const struct trash_record *t)
{
    struct plan *p = scan->arg;

    if (ns_time_before(t->time, (struct ns_time){ p->q->since_s, p->q->since_ns }))
        return 0;
    p->cut = t->seq;
    return 1;
}

/* As for a snapshot, it is the first record from that time on. The index has only seconds. */
static int cut_find(struct plan *p)
{
    struct trash_scan scan = { .from = trash_index_cut(p->index, p->q->since_s),
                               .to = p->state.next_seq,
                               .arg = p };

    p->cut = p->state.next_seq;
    return trash_log_scan(p->fs->meta, &scan, stop_at_time);
}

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

static int take_if_new(struct trash_scan *scan, const struct trash_record *t)
{
    const struct loading *l = scan->arg;

    return inode_set_has(&l->s.new_inodes, t->ino) ? record_take(scan, t) : 0;
}

static uint64_t next_selected(const struct trash_scan *scan, uint64_t seq)
{
    const struct selection *s = &((const struct loading *)scan->arg)->s;
    size_t low = 0, high = s->seq_count;

    while (low < high) {
        const size_t middle = low + (high - low) / 2;

        if (s->seqs[middle] < seq)
            low = middle + 1;
        else
            high = middle;
    }
    return low < s->seq_count ? s->seqs[low] : scan->to;
}

static int compare_seqs(const void *a, const void *b)
{
    const uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;

    return (x > y) - (x < y);
}

static int compare_records(const void *a, const void *b)
{
    const struct trash_record *x = a, *y = b;

    return compare_seqs(&x->seq, &y->seq);
}

static int load_new_inodes(struct loading *l)
{
    struct selection *s = &l->s;
    struct trash_scan unindexed = { .to = s->indexed_from, .arg = l };
    struct trash_scan indexed = { .to = s->p->state.next_seq,
                                  .arg = l,
                                  .next_wanted = next_selected };
    int r = trash_log_scan(s->p->fs->meta, &unindexed, take_if_new);

    if (r == 0 && s->seq_count > 0) {
        qsort(s->seqs, s->seq_count, sizeof(*s->seqs), compare_seqs);
        r = trash_log_scan(s->p->fs->meta, &indexed, record_take);
    }
    inode_set_clear(&s->new_inodes);
    s->seq_count = 0;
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

    while (r == 0 && (l->s.seq_count > 0 || l->s.new_inodes != NULL)) {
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
    struct trash_scan scan = { .arg = l };
    const int r = trash_state_read(p->fs->meta, &p->state);

    scan.to = p->state.next_seq;
    return r < 0 ? r : trash_log_scan(p->fs->meta, &scan, take_if_held);
}

int plan_load(struct plan *p)
{
    const bool is_plain_undo = p->q->verb == TRASH_UNDO && !p->undoes_damage;
    struct trash_window window = { .indexed_from = 0 };
    struct loading l = { .s.p = p };
    int r;

    if (p->q->verb == TRASH_RELEASE && p->path_len == 0)
        return load_all_held(&l);
    r = trash_index_update(p->index, &window);
    p->state = window.state;
    p->oldest_snapshot_seq = window.complete_from;
    l.s.indexed_from = window.indexed_from;
    if (r == 0 && p->q->verb == TRASH_UNDO)
        r = cut_find(p);
    if (r == 0)
        r = is_plain_undo ? selection_add_changes(&l.s) : selection_add_losses(&l.s);
    if (r == 0)
        r = load_selection(&l);
    inode_set_clear(&l.known_dirs);
    selection_close(&l.s);
    return r;
}
