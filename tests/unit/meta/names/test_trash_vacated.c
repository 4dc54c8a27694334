/* A video that is deleted or moved before another file gets its name has been replaced. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "meta/model/record.h"
#include "meta/model/trash_op.h"
#include "meta/model/trash_subtree.h"
#include "meta/names/read.h"
#include "tests/support/ns_fixture.h"

#include <stdio.h>
#include <string.h>

#define ROOT   NS_INO_ROOT
#define HOUR_S INT64_C(3600)
#define DAY_S  (24 * HOUR_S)

static void op(struct nsf *f, enum trash_op what, uint64_t count)
{
    struct ns_entry e = { .kind = NS_E_TRASH, .flags = what, .count = count };

    assert_int_equal(nsf_do(f, &e), 0);
}

static struct nsf *with_trash(void **state)
{
    struct nsf *f = *state;

    f->now.s = 1800000000;
    op(f, TRASH_OP_INIT, 7);
    return f;
}

static struct trash_state state_of(struct nsf *f)
{
    struct ns_key key = ns_key(NS_T_TRASH);
    struct trash_state s;

    assert_int_equal(ns_read_record(f->kv, &key, NULL, &s), 0);
    return s;
}

static uint64_t video(struct nsf *f, const char *name, uint64_t duration_ms)
{
    struct mf_stream stream = { .type = 'v' };
    const struct mf_media media = {
        .container = "matroska", .duration_ms = duration_ms, .streams = &stream, .stream_count = 1
    };
    struct ns_entry e = { .kind = NS_E_MEDIA, .ino = (uint64_t)nsf_big_file(f, ROOT, name, 1, 0) };
    struct vs_buf value = { 0 };

    assert_int_equal(mf_media_encode(&media, &value), 0);
    e.value = value.data;
    e.value_len = value.len;
    e.base_version = nsf_attr(f, e.ino).version;
    assert_int_equal(nsf_do(f, &e), 0);
    vs_buf_close(&value);
    return e.ino;
}

/* Judge the file, and release and count what is held. */
static uint64_t held_for(struct nsf *f, const char *name)
{
    struct ns_entry e = { .kind = NS_E_TRASH,
                          .flags = TRASH_OP_JUDGE,
                          .ino = nsf_ino(f, ROOT, name) };
    uint64_t held;

    e.base_version = nsf_attr(f, e.ino).version;
    assert_int_equal(nsf_do(f, &e), 0);
    held = state_of(f).held_files;
    for (uint64_t seq = 1; seq < state_of(f).next_seq; seq++)
        op(f, TRASH_OP_RELEASE, seq);
    return held;
}

static void a_deleted_video_is_compared_with_a_file_that_soon_takes_its_name(void **state)
{
    static const struct {
        int64_t after_s;
        uint64_t duration_ms, held;
    } rows[] = { { 0, 1000, 1 }, { 0, 59000, 0 }, { 2 * HOUR_S, 1000, 0 } };
    struct nsf *f = with_trash(state);

    for (char name[] = "0"; name[0] < '3'; name[0]++) {
        (void)video(f, name, 60000);
        (void)video(f, "new.part", rows[name[0] - '0'].duration_ms);
        assert_int_equal(nsf_unlink(f, ROOT, name), 0);
        f->now.s += rows[name[0] - '0'].after_s;
        assert_int_equal(nsf_rename(f, ROOT, "new.part", ROOT, name, 0), 0);
        assert_int_equal(held_for(f, name), rows[name[0] - '0'].held);
    }
}

static void a_moved_video_is_compared_if_it_is_deleted_within_a_day(void **state)
{
    struct nsf *f = with_trash(state);

    for (char name[] = "0"; name[0] < '2'; name[0]++) {
        (void)video(f, name, 60000);
        assert_int_equal(nsf_rename(f, ROOT, name, ROOT, "old", 0), 0);
        (void)video(f, name, 1000);
        f->now.s += name[0] == '0' ? 5 * HOUR_S : 2 * DAY_S;
        assert_int_equal(nsf_unlink(f, ROOT, "old"), 0);
        assert_int_equal(held_for(f, name), name[0] == '0');
    }
}

static void a_video_with_a_backup_link_is_compared_when_that_is_deleted(void **state)
{
    struct nsf *f = with_trash(state);

    assert_int_equal(nsf_link(f, video(f, "a", 60000), ROOT, "a~"), 0);
    (void)video(f, "new.part", 1000);
    assert_int_equal(nsf_rename(f, ROOT, "new.part", ROOT, "a", 0), 0);
    assert_int_equal(nsf_unlink(f, ROOT, "a~"), 0);
    assert_int_equal(held_for(f, "a"), 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        NSF_TEST(a_deleted_video_is_compared_with_a_file_that_soon_takes_its_name),
        NSF_TEST(a_moved_video_is_compared_if_it_is_deleted_within_a_day),
        NSF_TEST(a_video_with_a_backup_link_is_compared_when_that_is_deleted),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
