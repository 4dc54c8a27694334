/* file_lock: splits and merges ranges, and encodes them. Pure. */
#include "meta/names/file_lock.h"

#include "common/base/assert.h"
#include "meta/model/fields.h"

#include <errno.h>

#define FILE_LOCKS_FORMAT 1
#define FILE_LOCK_BYTES   39

bool file_lock_same_holder(const struct file_lock *a, const struct file_lock *b)
{
    return a->mount == b->mount && a->holder == b->holder;
}

static bool ranges_overlap(const struct file_lock *a, const struct file_lock *b)
{
    return a->first <= b->last && b->first <= a->last;
}

static bool ranges_touch(const struct file_lock *a, const struct file_lock *b)
{
    return a->first <= b->last + 1 && b->first <= a->last + 1;
}

bool file_lock_conflicts(const struct file_lock *held, const struct file_lock *wanted)
{
    const bool is_exclusive =
        held->type == FILE_LOCK_EXCLUSIVE || wanted->type == FILE_LOCK_EXCLUSIVE;

    if (held->is_lost || wanted->type == FILE_LOCK_NONE)
        return false;
    if (held->is_flock != wanted->is_flock || file_lock_same_holder(held, wanted))
        return false;
    return is_exclusive && ranges_overlap(held, wanted);
}

const struct file_lock *file_locks_find_conflict(const struct file_locks *locks,
                                                 const struct file_lock *wanted)
{
    for (size_t n = 0; n < locks->count; n++)
        if (file_lock_conflicts(&locks->at[n], wanted))
            return &locks->at[n];
    return NULL;
}

/* Widen `wanted` over the holder's locks of its type that it touches. Those do not touch each
 * other, so one pass finds them all. */
static struct file_lock merge_neighbours(const struct file_locks *locks,
                                         const struct file_lock *wanted)
{
    struct file_lock merged = *wanted;

    for (const struct file_lock *l = locks->at; l < locks->at + locks->count; l++) {
        if (!file_lock_same_holder(l, wanted) || l->type != wanted->type ||
            !ranges_touch(l, wanted))
            continue;
        if (l->first < merged.first)
            merged.first = l->first;
        if (l->last > merged.last)
            merged.last = l->last;
    }
    return merged;
}

int file_locks_set(struct file_locks *locks, const struct file_lock *wanted)
{
    const struct file_lock merged = merge_neighbours(locks, wanted);
    struct file_lock after = { .type = FILE_LOCK_NONE };
    size_t kept = 0;

    VS_ASSERT(locks->count <= FILE_LOCKS_MAX);
    VS_ASSERT(wanted->first <= wanted->last && wanted->last <= FILE_LOCK_END);
    for (size_t n = 0; n < locks->count; n++) {
        struct file_lock l = locks->at[n];

        if (!file_lock_same_holder(&l, &merged) || !ranges_overlap(&l, &merged)) {
            locks->at[kept++] = l;
            continue;
        }
        if (l.last > merged.last) { /* A holder's locks do not overlap, so only one reaches out. */
            after = l;
            after.first = merged.last + 1;
        }
        if (l.first < merged.first) {
            l.last = merged.first - 1;
            locks->at[kept++] = l;
        }
    }
    if (after.type != FILE_LOCK_NONE)
        locks->at[kept++] = after;
    if (merged.type != FILE_LOCK_NONE)
        locks->at[kept++] = merged;
    locks->count = kept;
    return kept > FILE_LOCKS_MAX ? -ENOLCK : 0;
}

static void lock_fields(struct vs_fields *f, void *lock)
{
    struct file_lock *l = lock;

    vs_field_u64(f, &l->mount);
    vs_field_u64(f, &l->holder);
    vs_field_u64(f, &l->first);
    vs_field_u64(f, &l->last);
    vs_field_u32(f, &l->pid);
    vs_field_u8(f, &l->type);
    field_bool(f, &l->is_flock);
    field_bool(f, &l->is_lost);
}

static bool lock_is_valid(const struct file_lock *l)
{
    const bool has_range = l->first <= l->last && l->last <= FILE_LOCK_END;

    return has_range && l->mount != 0 && l->type <= FILE_LOCK_EXCLUSIVE;
}

int file_locks_encode(const struct file_lock *locks, size_t count, struct vs_buf *ret)
{
    struct vs_wr w = vs_wr_init(ret, ret->len + 1 + count * FILE_LOCK_BYTES);

    VS_ASSERT(count <= FILE_LOCKS_MAX);
    vs_wr_u8(&w, FILE_LOCKS_FORMAT);
    for (size_t n = 0; n < count; n++)
        (void)vs_fields_write(&w, lock_fields, &locks[n]); /* `w` keeps the error. */
    return w.err;
}

int file_locks_decode(const void *bytes, size_t len, struct file_lock *ret, size_t max)
{
    struct vs_rd rd = vs_rd_init(bytes, len);
    const int r = format_read(&rd, FILE_LOCKS_FORMAT);
    size_t count = 0;

    if (r < 0)
        return r;
    for (; vs_rd_left(&rd) > 0; count++) {
        if (count == max)
            return -VS_ECORRUPT;
        ret[count] = (struct file_lock){ 0 };
        if (vs_fields_read(&rd, lock_fields, &ret[count]) < 0 || !lock_is_valid(&ret[count]))
            return -VS_ECORRUPT;
    }
    return (int)count;
}
