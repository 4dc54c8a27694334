/* trash_op: see the header. */
#include "meta/model/trash_op.h"
#include "common/base/assert.h"

static struct ns_entry with_count(enum trash_op op, uint64_t count)
{
    return (struct ns_entry){ .kind = NS_E_TRASH, .flags = op, .count = count };
}

static struct ns_entry with_name(enum trash_op op, uint64_t ino, const struct trash_place *at)
{
    return (struct ns_entry){ .kind = NS_E_TRASH,
                              .flags = op,
                              .ino = ino,
                              .parent = at->dir,
                              .name = at->name,
                              .name_len = at->name_len };
}

/* ---- settings and holds ---- */

struct ns_entry trash_op_init(uint32_t days)
{
    return with_count(TRASH_OP_INIT, days);
}

struct ns_entry trash_op_config(uint32_t days)
{
    return with_count(TRASH_OP_CONFIG, days);
}

uint64_t trash_archives_of(const struct ns_answer *a)
{
    return a->first;
}

struct ns_entry trash_op_upgrade(uint32_t days)
{
    struct ns_entry e = with_count(TRASH_OP_UPGRADE, days);

    e.base_version = TRASH_UPGRADE_DIR_TIMES;
    return e;
}

struct ns_entry trash_op_index(void)
{
    struct ns_entry e = with_count(TRASH_OP_UPGRADE, 0);

    e.base_version = TRASH_UPGRADE_INDEX;
    return e;
}

struct ns_entry trash_op_reported(uint64_t last_copy_serial)
{
    return with_count(TRASH_OP_REPORTED, last_copy_serial);
}

struct ns_entry trash_op_seal(void)
{
    return with_count(TRASH_OP_SEAL, 0);
}

uint64_t trash_cut_of(const struct ns_answer *a)
{
    return a->first;
}

struct ns_entry trash_op_expect(uint64_t ino)
{
    return (struct ns_entry){ .kind = NS_E_TRASH, .flags = TRASH_OP_EXPECT, .ino = ino };
}

struct ns_entry trash_op_judge(uint64_t ino, uint64_t version, uint64_t whole_bytes)
{
    struct ns_entry e = with_count(TRASH_OP_JUDGE, whole_bytes);

    e.ino = ino;
    e.base_version = version;
    return e;
}

struct ns_entry trash_op_redate(bool is_confirmed)
{
    return with_count(TRASH_OP_REDATE, is_confirmed);
}

/* ---- purging ---- */

struct ns_entry trash_op_expire(int64_t running_s, int64_t history_s)
{
    struct ns_entry e = with_count(TRASH_OP_EXPIRE, (uint64_t)running_s);

    e.base_version = (uint64_t)history_s;
    return e;
}

struct ns_entry trash_op_empty(uint64_t before_seq)
{
    return with_count(TRASH_OP_EMPTY, before_seq);
}

struct ns_entry trash_op_trim(uint64_t records, int64_t before_s)
{
    struct ns_entry e = with_count(TRASH_OP_TRIM, records);

    e.base_version = (uint64_t)before_s;
    return e;
}

struct ns_entry trash_op_yield_small(uint64_t bytes, uint64_t versions,
                                     const struct ns_answer *previous)
{
    struct ns_entry e = with_count(TRASH_OP_YIELD_SMALL, bytes);

    e.ino = versions;
    e.base_version = previous->first; /* the seq at which it has stopped */
    return e;
}

bool trash_has_more(const struct ns_answer *a)
{
    return a->first != 0;
}

uint64_t trash_freed_bytes(const struct ns_answer *a)
{
    return a->session;
}

/* ---- lists of records ---- */

void trash_marks_add(struct trash_marks *l, struct trash_mark mark)
{
    VS_ASSERT(l->count < TRASH_MARKS_MAX);

    struct vs_buf room = { .data = l->bytes + l->count * TRASH_MARK_BYTES,
                           .cap = TRASH_MARK_BYTES };
    struct vs_wr w = vs_wr_init(&room, TRASH_MARK_BYTES);
    const int r = vs_fields_write(&w, trash_mark_fields, &mark);

    VS_ASSERT(r == 0);
    l->count++;
}

struct ns_entry trash_op_mark(enum trash_op op, const struct trash_marks *l)
{
    struct ns_entry e = with_count(op, 0);

    VS_ASSERT(op >= TRASH_OP_CLASSIFY);
    e.value = l->bytes;
    e.value_len = l->count * TRASH_MARK_BYTES;
    return e;
}

struct ns_entry trash_op_purge(const struct trash_marks *l, int64_t running_s)
{
    struct ns_entry e = trash_op_mark(TRASH_OP_PURGE, l);

    e.count = (uint64_t)running_s;
    return e;
}

int trash_marks_decode(const struct ns_entry *e, struct trash_mark ret[TRASH_MARKS_MAX])
{
    struct vs_rd rd = vs_rd_init(e->value, e->value_len);
    int count = 0;

    for (; count < TRASH_MARKS_MAX && vs_rd_left(&rd) > 0; count++) {
        ret[count] = (struct trash_mark){ .seq = 0 };
        if (vs_fields_read(&rd, trash_mark_fields, &ret[count]) < 0)
            return -EINVAL;
    }
    return vs_rd_left(&rd) == 0 ? count : -EINVAL;
}

size_t trash_marks_done(const struct ns_answer *a)
{
    return a->first;
}

/* ---- names ---- */

struct ns_entry trash_op_link(uint64_t ino, const struct trash_place *to)
{
    return with_name(TRASH_OP_LINK, ino, to);
}

struct ns_entry trash_op_unlink(uint64_t ino, const struct trash_place *from)
{
    return with_name(TRASH_OP_UNLINK, ino, from);
}

struct ns_entry trash_op_discard(uint64_t ino, const struct trash_place *from)
{
    return with_name(TRASH_OP_DISCARD, ino, from);
}

struct ns_entry trash_op_export(uint64_t ino, const struct trash_place *from)
{
    struct ns_entry e = trash_op_discard(ino, from);

    e.count = TRASH_DISCARD_LOGGED;
    return e;
}

struct ns_entry trash_op_move(uint64_t ino, const struct trash_place *from,
                              const struct trash_place *to)
{
    struct ns_entry e = with_name(TRASH_OP_MOVE, ino, from);

    e.new_parent = to->dir;
    e.new_name = to->name;
    e.new_name_len = to->name_len;
    return e;
}

struct ns_entry trash_op_reopen(uint64_t ino)
{
    return (struct ns_entry){ .kind = NS_E_TRASH, .flags = TRASH_OP_REOPEN, .ino = ino };
}

/* ---- versions ---- */

static struct ns_entry with_version(enum trash_op op, const struct trash_version *v,
                                    const struct trash_place *at)
{
    struct ns_entry e = with_name(op, v->ino, at);

    e.base_version = v->current_version;
    e.count = v->seq;
    e.attr.mtime = v->mtime;
    e.collected = v->ids;
    e.collected_count = v->id_count;
    return e;
}

struct ns_entry trash_op_revert(const struct trash_version *v, const struct trash_place *at)
{
    struct ns_entry e = with_version(TRASH_OP_REVERT, v, at);

    e.content.released = v->current_ids;
    e.content.released_count = v->current_id_count;
    return e;
}

struct ns_entry trash_op_extract(const struct trash_version *v, const struct trash_place *to)
{
    return with_version(TRASH_OP_EXTRACT, v, to);
}
