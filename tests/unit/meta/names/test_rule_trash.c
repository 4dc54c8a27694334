/* The trash in the namespace: what is kept, when it is purged, and that no id in use is released.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "common/base/err.h"
#include "meta/model/record.h"
#include "meta/model/trash.h"
#include "meta/model/trash_op.h"
#include "meta/names/read.h"
#include "tests/support/ns_fixture.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#define HOUR_S 3600
#define PARTS  4 /* segments of a file, each with one chunk of the same sequence number */

static int op(struct nsf *f, enum trash_op what, uint64_t count)
{
    struct ns_entry e = { .kind = NS_E_TRASH, .flags = what, .count = count };

    return nsf_do(f, &e);
}

/* Let time pass while a mount runs, and reports each day. */
static void run_for(struct nsf *f, int64_t seconds)
{
    const int64_t end_s = f->now.s + seconds;

    for (;;) {
        do
            assert_int_equal(op(f, TRASH_OP_EXPIRE, (uint64_t)f->now.s), 0);
        while (f->answer.first != 0);
        if (f->now.s >= end_s)
            return;
        f->now.s = end_s - f->now.s > TRASH_DAY_S ? f->now.s + TRASH_DAY_S : end_s;
    }
}

static struct nsf *with_trash(void **state)
{
    struct nsf *f = *state;

    f->now.s = 1800000000;
    assert_int_equal(op(f, TRASH_OP_INIT, 7), 0);
    return f;
}

static struct trash_state state_of(struct nsf *f)
{
    struct ns_key key = ns_key(NS_T_TRASH);
    struct trash_state s;

    assert_int_equal(ns_read_record(f->kv, &key, NULL, &s), 0);
    return s;
}

static bool has_key(struct nsf *f, struct ns_key key)
{
    struct vs_buf value = { 0 };
    int r = kv_get(f->kv, key.b, key.len, &value);

    vs_buf_close(&value);
    return r == 0;
}

static bool exists(struct nsf *f, int64_t ino)
{
    return has_key(f, ns_key_u64(NS_T_INODE, (uint64_t)ino));
}

static int64_t deleted_file(struct nsf *f, const char *name)
{
    int64_t ino = nsf_big_file(f, NS_INO_ROOT, name, 1, 0);

    assert_int_equal(nsf_unlink(f, NS_INO_ROOT, name), 0);
    assert_int_equal(nsf_forget(f, (uint64_t)ino), 0);
    return ino;
}

static void only_an_unused_library_gets_a_trash_by_itself(void **state)
{
    struct nsf *f = *state;

    assert_false(exists(f, deleted_file(f, "gone")));
    assert_true(nsf_file(f, NS_INO_ROOT, "a", "text") > 0);
    assert_int_equal(op(f, TRASH_OP_INIT, 7), -EEXIST);
    assert_int_equal(op(f, TRASH_OP_CONFIG, TRASH_DAYS_MAX + 1), -EINVAL);
    assert_int_equal(op(f, (enum trash_op)0, 0), -EINVAL);
    assert_int_equal(op(f, TRASH_OP_CONFIG, 1), 0);
    assert_true(exists(f, deleted_file(f, "kept")));
}

static void a_file_expires_after_the_retention(void **state)
{
    struct nsf *f = with_trash(state);
    int64_t first = deleted_file(f, "first"), second;

    f->now.s += TRASH_DAY_S;
    second = deleted_file(f, "second");
    run_for(f, 6 * TRASH_DAY_S - 100);
    assert_true(exists(f, first));
    assert_int_equal(nsf_stats(f).released_waiting, 0);
    run_for(f, 200);
    assert_false(exists(f, first));
    assert_true(exists(f, second));
    assert_int_equal(nsf_stats(f).released_waiting, 1);
    assert_int_equal(state_of(f).files, 1);
    assert_int_equal(state_of(f).bytes, 1 << 20);
}

static void the_oldest_yields_first_and_an_open_file_stays_readable(void **state)
{
    struct nsf *f = with_trash(state);
    int64_t open = nsf_big_file(f, NS_INO_ROOT, "open", 1, 0), second, third;

    assert_int_equal(nsf_unlink(f, NS_INO_ROOT, "open"), 0);
    second = deleted_file(f, "second");
    third = deleted_file(f, "third");
    assert_int_equal(op(f, TRASH_OP_YIELD, (1 << 20) + 1), 0);
    assert_int_equal(f->answer.session, 2 << 20);
    assert_true(exists(f, open) && !exists(f, second) && exists(f, third));
    assert_int_equal(nsf_forget(f, (uint64_t)open), 0);
    assert_false(exists(f, open));
}

static void small_files_yield_from_the_most_rewritten_one_first(void **state)
{
    struct nsf *f = with_trash(state);
    struct ns_entry yield = {
        .kind = NS_E_TRASH, .flags = TRASH_OP_YIELD_SMALL, .ino = 2, .count = 100
    };
    const int64_t notes = nsf_file(f, NS_INO_ROOT, "notes", "notes");
    struct ns_entry swap = { .kind = NS_E_SWAP,
                             .ino = (uint64_t)nsf_file(f, NS_INO_ROOT, "a", "text"),
                             .content = { NS_CONTENT_INLINE, "text", 4, 4, 4, 4 } };

    assert_int_equal(nsf_unlink(f, NS_INO_ROOT, "notes"), 0);
    assert_int_equal(nsf_forget(f, (uint64_t)notes), 0);
    for (swap.base_version = 1; swap.base_version <= 5; swap.base_version++)
        assert_int_equal(nsf_do(f, &swap), 0);
    assert_int_equal(nsf_do(f, &yield), 0);
    assert_int_equal(f->answer.session, 3 * 4);
    assert_true(exists(f, notes));
    yield.ino = 0;
    yield.count = 1;
    assert_int_equal(nsf_do(f, &yield), 0);
    assert_false(exists(f, notes));
    assert_int_equal(state_of(f).files, 2);
}

static void a_deleted_file_takes_content_once_after_it_was_reopened(void **state)
{
    struct nsf *f = with_trash(state);
    const uint64_t ino = (uint64_t)nsf_big_file(f, NS_INO_ROOT, "a", 1, 0);
    struct ns_entry reopen = { .kind = NS_E_TRASH, .flags = TRASH_OP_REOPEN, .ino = ino };
    struct ns_entry swap = {
        .kind = NS_E_SWAP, .ino = ino, .base_version = 1, .flags = NS_SWAP_CONTINUES
    };
    struct vs_buf head = { 0 };

    assert_int_equal(nsf_do(f, &reopen), -ENOENT);
    assert_int_equal(nsf_unlink(f, NS_INO_ROOT, "a"), 0);
    nsf_manifest(&head, 2, 1, 0);
    nsf_content(&swap, &head, 2, 0);
    assert_int_equal(nsf_do(f, &swap), -ESTALE);
    assert_int_equal(nsf_do(f, &reopen), 0);
    assert_int_equal(nsf_do(f, &swap), 0);
    assert_int_equal(state_of(f).bytes, 2 << 20);
    swap.base_version++;
    assert_int_equal(nsf_do(f, &swap), -ESTALE);
    vs_buf_close(&head);
}

static void clips(struct nsf *f, unsigned day, bool makes)
{
    for (unsigned n = 0; n < 24; n++) {
        char name[32];

        snprintf(name, sizeof(name), "%u-%u", day, n);
        f->now.s += makes ? HOUR_S : 0;
        assert_true((makes ? nsf_file(f, NS_INO_ROOT, name, "clip")
                           : nsf_unlink(f, NS_INO_ROOT, name)) >= 0);
    }
}

static void a_recorder_that_deletes_a_day_at_once_is_not_unusual(void **state)
{
    struct nsf *f = with_trash(state);

    for (unsigned day = 0; day < 6; day++) {
        clips(f, day, true);
        if (day >= 3)
            clips(f, day - 3, false);
        assert_int_equal(state_of(f).held_files, 0);
    }
    /* Two more days in the same hour are, and then all three are held for good. */
    clips(f, 3, false);
    clips(f, 4, false);
    assert_int_equal(state_of(f).held_files, 72);
    run_for(f, 30 * TRASH_DAY_S);
    assert_int_equal(state_of(f).files, 72);
    assert_int_equal(op(f, TRASH_OP_RELEASE, 0), 0);
    run_for(f, 0);
    assert_int_equal(state_of(f).files, 72);
    run_for(f, 7 * TRASH_DAY_S);
    assert_int_equal(state_of(f).files, 0);
}

/* ---- versions that share chunks ---- */

struct parts {
    uint64_t seq[PARTS];
};

static void ids_add(struct vs_id *ids, size_t *count, uint64_t seq)
{
    ids[(*count)++] = vs_id_make(1, 1, seq, VS_ID_CHUNK);
    ids[(*count)++] = vs_id_make(1, 1, seq, VS_ID_SEGMENT);
}

/* False: there is no such inode. */
static bool parts_of(struct nsf *f, uint64_t ino, struct parts *ret)
{
    struct meta_req r = { .op = META_CONTENT, .ino = ino };
    struct mf_head head;

    if (nsf_read(f, &r) < 0 || r.attr.content != NS_CONTENT_CHUNKS)
        return false;
    assert_int_equal(mf_head_decode(r.bytes.data, r.bytes.len, &head), 0);
    for (unsigned n = 0; n < PARTS; n++)
        ret->seq[n] = vs_id_seq(&head.segments[n].id);
    mf_head_close(&head);
    vs_buf_close(&r.bytes);
    return true;
}

static void rewrite(struct nsf *f, uint64_t ino, unsigned part, uint32_t flags)
{
    struct ns_entry e = { .kind = NS_E_SWAP, .ino = ino, .flags = flags };
    struct mf_segment_ref refs[PARTS];
    struct mf_head head = {
        .size = PARTS << 20, .chunk_count = PARTS, .segments = refs, .segment_count = PARTS
    };
    struct vs_buf bytes = { 0 };
    struct vs_id released[2];
    struct parts p;

    assert_true(parts_of(f, ino, &p));
    ids_add(released, &e.content.released_count, p.seq[part]);
    e.content.session = nsf_session(f, 1);
    p.seq[part] = f->answer.first;
    for (unsigned n = 0; n < PARTS; n++)
        refs[n] = (struct mf_segment_ref){ vs_id_make(1, 1, p.seq[n], VS_ID_SEGMENT), n << 20, 1 };
    assert_int_equal(mf_head_encode(&head, &bytes), 0);
    nsf_content(&e, &bytes, PARTS, e.content.session);
    e.content.released = released;
    e.base_version = nsf_attr(f, ino).version;
    assert_int_equal(nsf_do(f, &e), 0);
    vs_buf_close(&bytes);
}

static void revert(struct nsf *f, uint64_t ino, uint64_t seq)
{
    struct ns_entry e = { .kind = NS_E_TRASH, .flags = TRASH_OP_REVERT, .ino = ino, .count = seq };
    struct ns_key key = ns_key_u64(NS_T_TRASH_LOG, seq);
    struct vs_id all[2 * PARTS], released[2 * PARTS];
    struct trash_record t;
    struct parts old, now;

    if (ns_read_record(f->kv, &key, NULL, &t) < 0 || !parts_of(f, t.version_ino, &old) ||
        !parts_of(f, ino, &now))
        return;
    for (unsigned n = 0; n < PARTS; n++) {
        ids_add(all, &e.collected_count, old.seq[n]);
        if (now.seq[n] != old.seq[n])
            ids_add(released, &e.content.released_count, now.seq[n]);
    }
    e.attr.mtime = f->now;
    e.collected = all;
    e.content.released = released;
    e.base_version = nsf_attr(f, ino).version;
    assert_int_equal(nsf_do(f, &e), 0);
    assert_true(parts_of(f, ino, &now));
    assert_memory_equal(&now, &old, sizeof(old));
}

/* Have the present content held: it is a video, and what replaces it is none. */
static void replace_by_noise(struct nsf *f, uint64_t ino, unsigned part)
{
    struct mf_stream video = { .type = 'v' };
    const struct mf_media media[2] = {
        { .container = "matroska", .duration_ms = 60000, .streams = &video, .stream_count = 1 },
        { .container = "" },
    };
    struct ns_entry judge = { .kind = NS_E_TRASH, .flags = TRASH_OP_JUDGE, .ino = ino };

    for (unsigned n = 0; n < 2; n++) {
        struct ns_entry e = { .kind = NS_E_MEDIA, .ino = ino };
        struct vs_buf value = { 0 };

        if (n == 1)
            rewrite(f, ino, part, 0);
        assert_int_equal(mf_media_encode(&media[n], &value), 0);
        e.value = value.data;
        e.value_len = value.len;
        e.base_version = judge.base_version = nsf_attr(f, ino).version;
        assert_int_equal(nsf_do(f, &e), 0);
        vs_buf_close(&value);
    }
    assert_int_equal(nsf_do(f, &judge), 0);
    assert_true(state_of(f).held_files > 0);
}

static bool is_released(struct nsf *f, uint64_t seq)
{
    const struct vs_id chunk = vs_id_make(1, 1, seq, VS_ID_CHUNK);
    const struct vs_id segment = vs_id_make(1, 1, seq, VS_ID_SEGMENT);

    return has_key(f, ns_key_id(NS_T_RELEASED, &chunk)) ||
           has_key(f, ns_key_id(NS_T_RELEASED_WHOLE, &segment));
}

static void assert_none_in_use_is_released(struct nsf *f, uint64_t first_ino, unsigned steps)
{
    struct parts p;

    for (uint64_t ino = first_ino; ino <= first_ino + steps; ino++)
        for (unsigned n = 0; parts_of(f, ino, &p) && n < PARTS; n++)
            assert_false(is_released(f, p.seq[n]));
}

static void an_old_file_that_is_rewritten_often_is_no_mass_change(void **state)
{
    struct nsf *f = with_trash(state);
    const uint64_t ino = (uint64_t)nsf_big_file(f, NS_INO_ROOT, "download", PARTS, 0);

    f->now.s += 3 * TRASH_DAY_S;
    for (unsigned n = 0; n < 40; n++)
        rewrite(f, ino, n % PARTS, 0);
    assert_int_equal(state_of(f).files, 40);
    assert_int_equal(state_of(f).held_files, 0);
}

static int on_record(struct nsf *f, enum trash_op what, uint64_t seq)
{
    struct trash_marks marks = { .count = 0 };
    struct ns_entry e;

    trash_marks_add(&marks, (struct trash_mark){ .seq = seq });
    e = trash_op_mark(what, &marks);
    return nsf_do(f, &e);
}

static void release(struct nsf *f, uint64_t seq)
{
    if (state_of(f).classes.is_on)
        assert_int_equal(on_record(f, TRASH_OP_END_HOLD, seq), 0);
    else
        (void)op(f, TRASH_OP_RELEASE, seq);
}

/* With classes, any version may go first. */
static int purge_one(struct nsf *f, unsigned pick)
{
    if (state_of(f).classes.is_on)
        return on_record(f, TRASH_OP_DELETE, state_of(f).next_seq - pick % 16);
    return op(f, TRASH_OP_YIELD, 1);
}

static void change_versions_at_random(struct nsf *f)
{
    const uint64_t ino = (uint64_t)nsf_big_file(f, NS_INO_ROOT, "video", PARTS, 0);
    uint64_t random = 1, last_seq;

    for (unsigned step = 1; step <= 250; step++) {
        unsigned what, pick;

        random = random * 6364136223846793005u + 1442695040888963407u;
        what = (unsigned)(random >> 33) % 12;
        pick = (unsigned)(random >> 45);
        if (what < 4)
            rewrite(f, ino, pick % PARTS, what == 0 ? NS_SWAP_CONTINUES : 0);
        else if (what < 5)
            replace_by_noise(f, ino, pick % PARTS);
        else if (what < 8)
            revert(f, ino, state_of(f).next_seq - pick % 8);
        else if (what < 10)
            release(f, 1 + pick % state_of(f).next_seq);
        else if (what == 10 || (state_of(f).classes.is_on && step % 4 != 0))
            assert_int_equal(purge_one(f, pick), 0);
        else
            assert_int_equal(op(f, TRASH_OP_EMPTY, pick % state_of(f).next_seq), 0);
        assert_none_in_use_is_released(f, ino, step);
    }
    assert_int_equal(nsf_unlink(f, NS_INO_ROOT, "video"), 0);
    assert_int_equal(nsf_forget(f, ino), 0);
    assert_int_equal(op(f, TRASH_OP_EMPTY, UINT64_MAX), 0);
    assert_none_in_use_is_released(f, ino, 250);
    for (uint64_t seq = 1; seq < state_of(f).next_seq; seq++)
        release(f, seq);
    do
        assert_int_equal(op(f, TRASH_OP_EMPTY, UINT64_MAX), 0);
    while (f->answer.first != 0);
    assert_false(exists(f, (int64_t)ino));
    assert_int_equal(state_of(f).files + state_of(f).bytes + state_of(f).held_bytes, 0);
    (void)nsf_session(f, 1);
    last_seq = f->answer.first;
    for (uint64_t seq = 1; seq < last_seq; seq++)
        assert_true(is_released(f, seq));
}

static void ids_are_released_when_no_version_has_them_and_not_before(void **state)
{
    change_versions_at_random(with_trash(state));
}

static void that_holds_in_whatever_order_versions_are_purged(void **state)
{
    struct nsf *f = with_trash(state);

    assert_int_equal(op(f, TRASH_OP_UPGRADE, 0), 0);
    change_versions_at_random(f);
}

static void a_deleted_file_takes_along_the_versions_of_its_appends_and_no_other(void **state)
{
    struct nsf *f = with_trash(state);

    assert_int_equal(op(f, TRASH_OP_UPGRADE, 0), 0);
    for (unsigned is_append = 0; is_append < 2; is_append++) {
        const uint64_t ino = (uint64_t)nsf_big_file(f, NS_INO_ROOT, "video", PARTS, 0);

        rewrite(f, ino, 0, is_append ? NS_SWAP_ADDS : 0);
        assert_int_equal(nsf_unlink(f, NS_INO_ROOT, "video"), 0);
        assert_int_equal(nsf_forget(f, ino), 0);
        assert_int_equal(on_record(f, TRASH_OP_DELETE, state_of(f).next_seq - 1), 0);
        assert_int_equal(trash_freed_bytes(&f->answer) > 0, is_append);
        assert_int_equal(exists(f, (int64_t)ino), !is_append);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        NSF_TEST(only_an_unused_library_gets_a_trash_by_itself),
        NSF_TEST(a_file_expires_after_the_retention),
        NSF_TEST(the_oldest_yields_first_and_an_open_file_stays_readable),
        NSF_TEST(small_files_yield_from_the_most_rewritten_one_first),
        NSF_TEST(a_deleted_file_takes_content_once_after_it_was_reopened),
        NSF_TEST(a_recorder_that_deletes_a_day_at_once_is_not_unusual),
        NSF_TEST(an_old_file_that_is_rewritten_often_is_no_mass_change),
        NSF_TEST(ids_are_released_when_no_version_has_them_and_not_before),
        NSF_TEST(that_holds_in_whatever_order_versions_are_purged),
        NSF_TEST(a_deleted_file_takes_along_the_versions_of_its_appends_and_no_other),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
