/* unkept: see the header. */
#include "fs/mount/trash/snapshot/unkept.h"
#include "fs/mount/trash/past/past.h"
#include <stdlib.h>

/* A file just before a record, or now. */
struct state {
    uint64_t size;
    struct ns_time mtime;
    struct ns_time time; /* of the record, or of the last change */
    uint8_t kind;        /* of the record, or 0 */
    bool sets_mtime;     /* The record's change gives the file a time that its user has chosen. */
};

static bool is_same_time(struct ns_time a, struct ns_time b)
{
    return a.s == b.s && a.ns == b.ns;
}

static int read_record(const struct snapshot_env *s, uint64_t seq, struct state *ret)
{
    struct vs_buf texts = { 0 };
    struct trash_record t = { .seq = 0 };
    const int r = trash_record_read(s->fs->meta, seq, &texts, &t);

    *ret = (struct state){ t.size, t.mtime, t.time, t.kind, (t.flags & TRASH_F_MTIME_SET) != 0 };
    vs_buf_close(&texts);
    return r;
}

/* The state after the last event is the present one. */
static int read_state(const struct snapshot_env *s, const struct unkept_query *q, size_t n,
                      struct state *ret)
{
    if (n < q->event_count)
        return read_record(s, q->events[n].seq, ret);
    *ret = (struct state){ .size = q->live->size, .mtime = q->live->mtime, .time = q->live->ctime };
    return 0;
}

/* ---- from the cut to the first state ---- */

/* Read the last record of the file before the cut. *ret stays as it is if the log has none. */
static int read_previous(const struct snapshot_env *s, const struct unkept_query *q,
                         struct state *ret)
{
    struct trash_events all = { 0 };
    int r = trash_index_find(s->index, TRASH_BY_INODE, q->ino, NULL, 0, &all);
    size_t count = all.count;

    while (count > 0 && all.v[count - 1].seq >= q->cut)
        count--;
    if (r == 0 && count > 0)
        r = read_record(s, all.v[count - 1].seq, ret);
    free(all.v);
    return r == -ESTALE ? 0 : r;
}

/* A modification time may also be late because a camera's clock was ahead. It is then later than
 * the state itself, or the previous record explains it. */
static int is_written_after_cut(const struct snapshot_env *s, const struct unkept_query *q,
                                const struct state *first)
{
    const bool is_at_cut =
        q->event_count > 0 && q->events->seq == q->cut && is_same_time(first->time, q->time);
    const bool is_impossible =
        ns_time_before(first->time, first->mtime) || ns_time_before(vsfs_now(s->fs), first->mtime);
    struct state previous = { .kind = 0 };
    int r;

    if (ns_time_before(first->mtime, q->time) || is_at_cut || is_impossible)
        return 0;
    r = read_previous(s, q, &previous);
    if (r < 0 || previous.kind == 0)
        return r < 0 ? r : 1;
    if (previous.kind == TRASH_REWRITTEN && is_same_time(previous.time, first->mtime))
        return 0;
    if (previous.sets_mtime && q->event_count > 0)
        return previous.kind == TRASH_ATTR && previous.size != first->size;
    return previous.size != first->size || !is_same_time(previous.mtime, first->mtime);
}

/* ---- from there to the content that is kept ---- */

static bool is_written_between(const struct state *before, const struct state *after)
{
    return before->size != after->size ||
           (!before->sets_mtime && !is_same_time(before->mtime, after->mtime));
}

int unkept_find(const struct snapshot_env *s, const struct unkept_query *q)
{
    const size_t last = past_first_rewrite(q->events, q->event_count);
    struct state before, after = { .kind = 0 };
    int r;

    if (last == q->event_count && q->live->ino == 0) /* There is no content at all. */
        return 0;
    r = read_state(s, q, 0, &before);
    if (r == 0)
        r = is_written_after_cut(s, q, &before);
    for (size_t n = 1; r == 0 && n <= last; n++, before = after) {
        r = read_state(s, q, n, &after);
        if (r == 0)
            r = is_written_between(&before, &after);
    }
    return r;
}
