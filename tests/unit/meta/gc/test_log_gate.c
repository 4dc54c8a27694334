/* The collector deletes nothing that the metadata log on the nodes still refers to. */
#include "common/base/clock.h"
#include "common/base/err.h"
#include "meta/gc/log_gate.h"
#include "meta/inventory/step.h"
#include "tests/support/collect_rig.h"
#include "tests/support/timing.h"
#include <setjmp.h>
#include <stdarg.h>
#include <unistd.h>

#include <cmocka.h>

struct fixture {
    struct collect_rig *rig;
    struct rig_file file; /* deleted */
    uint64_t release_slot;
};

static uint64_t applied_slot(struct collect_rig *rig)
{
    struct meta_req q = { .op = META_STATS };

    assert_int_equal(meta_call(rig->meta, &q), 0);
    return q.stats.applied_slot;
}

static int setup(void **state)
{
    static struct fixture f;
    struct ns_entry forget = { .kind = NS_E_FORGET };

    f.rig = crig_new();
    collect_stop(f.rig->collect);
    assert_int_equal(collect_start(&f.rig->collect, f.rig->meta, &f.rig->set, NULL, f.rig->exec),
                     0);
    crig_put_file(f.rig, &f.file, 2);
    crig_unlink_film(f.rig);
    forget.ino = f.file.ino;
    assert_int_equal(crig_change(f.rig, &forget, NULL), 0);
    f.release_slot = applied_slot(f.rig);
    *state = &f;
    return 0;
}

static int teardown(void **state)
{
    crig_free(((struct fixture *)*state)->rig);
    return 0;
}

static void assert_waits(struct fixture *f)
{
    assert_int_equal(collect_drain(f->rig->collect, 100 * VS_NS_PER_MS), -ETIMEDOUT);
    assert_true(crig_has_chunk(f->rig, &f->file.chunks[0], 1));
}

static void assert_goes(struct fixture *f)
{
    crig_drain(f->rig);
    assert_false(crig_has_chunk(f->rig, &f->file.chunks[0], 1));
}

static void only_dispensable_entries_are_passed(void **state)
{
    struct fixture *f = *state;
    uint64_t logged = f->release_slot - 1, last;

    crig_open_session(f->rig, 1);
    last = applied_slot(f->rig);
    assert_int_equal(log_gate_advance(f->rig->meta, last, &logged), 0);
    assert_int_equal(logged, f->release_slot - 1);
    logged = f->release_slot;
    assert_int_equal(log_gate_advance(f->rig->meta, last, &logged), 0);
    assert_int_equal(logged, last);
}

static void chunks_stay_until_the_log_has_their_release(void **state)
{
    struct fixture *f = *state;

    crig_open_session(f->rig, 1);
    assert_waits(f);
    collect_set_logged(f->rig->collect, f->release_slot - 1);
    assert_waits(f);
    collect_set_logged(f->rig->collect, f->release_slot);
    assert_goes(f);
}

static void a_need_for_space_does_not_wait_for_the_log(void **state)
{
    struct fixture *f = *state;

    collect_set_need(f->rig->collect, COLLECT_FOR_UPLOADS, true);
    collect_set_need(f->rig->collect, COLLECT_FOR_UPLOADS, false);
    assert_waits(f);
    collect_set_need(f->rig->collect, COLLECT_FOR_LOG, true);
    assert_goes(f);
}

static void a_pass_that_waits_for_the_log_has_not_ended(void **state)
{
    struct fixture *f = *state;
    const uint64_t pass = collect_wake(f->rig->collect);

    assert_waits(f);
    assert_false(collect_has_ended(f->rig->collect, pass));
    collect_set_logged(f->rig->collect, f->release_slot);
    assert_goes(f);
    assert_true(collect_has_ended(f->rig->collect, pass));
}

static void a_hold_ends_a_pass_that_has_not_begun(void **state)
{
    struct fixture *f = *state;
    uint64_t pass;

    assert_int_equal(collect_brake(&(struct collect_env){ .meta = f->rig->meta }, "a test"), 0);
    pass = collect_wake(f->rig->collect);
    assert_int_equal(collect_drain(f->rig->collect, HANG_NS), -EBUSY);
    assert_true(collect_has_ended(f->rig->collect, pass));
}

static void a_hold_that_begins_during_the_wait_keeps_the_chunks(void **state)
{
    struct fixture *f = *state;

    assert_waits(f);
    assert_int_equal(collect_brake(&(struct collect_env){ .meta = f->rig->meta }, "a test"), 0);
    collect_set_logged(f->rig->collect, applied_slot(f->rig));
    assert_int_equal(collect_drain(f->rig->collect, HANG_NS), -EBUSY);
    assert_true(crig_has_chunk(f->rig, &f->file.chunks[0], 1));
}

/* Store a fragment of an earlier history. */
static struct vs_id put_orphan(struct fixture *f, enum vs_id_type type, uint64_t inode)
{
    const struct vs_id orphan = vs_id_make(9999, 1, 7 + inode, type);

    f->rig->inode = inode;
    crig_open_session(f->rig, 1);
    crig_put_frag(f->rig, 1, &orphan, 0, 1);
    crig_abort_session(f->rig);
    return orphan;
}

/* Store orphaned file content, allow its removal, and check that it stays for now. */
static struct vs_id allow_removal_of_orphan(struct fixture *f)
{
    const struct vs_id orphan = put_orphan(f, VS_ID_CHUNK, NS_INO_FIRST + 1);

    assert_int_equal(collect_allow_removals(f->rig->collect), 0);
    assert_waits(f);
    assert_true(crig_has_frag(f->rig, 1, &orphan, 0, 1));
    return orphan;
}

static void assert_orphan_goes(struct fixture *f, const struct vs_id *orphan)
{
    for (unsigned n = 0; n < HANG_MS && crig_has_frag(f->rig, 1, orphan, 0, 1); n++)
        usleep(1000);
    assert_false(crig_has_frag(f->rig, 1, orphan, 0, 1));
}

static void earlier_histories_stay_until_the_nodes_have_a_snapshot(void **state)
{
    struct fixture *f = *state;
    const struct vs_id orphan = allow_removal_of_orphan(f);

    collect_set_logged(f->rig->collect, f->release_slot);
    assert_orphan_goes(f, &orphan);
}

static void only_file_content_goes_if_the_snapshot_needs_space(void **state)
{
    struct fixture *f = *state;
    /* Their ids are lower than that of the file content, so they are handled before it. */
    const struct vs_id kept[] = {
        put_orphan(f, VS_ID_CHUNK, 0),
        put_orphan(f, VS_ID_CHUNK, NS_INO_COPY),
        put_orphan(f, VS_ID_CHUNK, NS_INO_TAIL),
        put_orphan(f, VS_ID_SEGMENT, NS_INO_FIRST),
    };
    const size_t count = sizeof(kept) / sizeof(kept[0]);
    const struct vs_id orphan = allow_removal_of_orphan(f);

    collect_set_need(f->rig->collect, COLLECT_FOR_LOG, true);
    assert_orphan_goes(f, &orphan);
    for (size_t i = 0; i < count; i++)
        assert_true(crig_has_frag(f->rig, 1, &kept[i], 0, 1));
    collect_set_logged(f->rig->collect, f->release_slot);
    for (size_t i = 0; i < count; i++)
        assert_orphan_goes(f, &kept[i]);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(only_dispensable_entries_are_passed),
        TEST(chunks_stay_until_the_log_has_their_release),
        TEST(a_need_for_space_does_not_wait_for_the_log),
        TEST(a_pass_that_waits_for_the_log_has_not_ended),
        TEST(a_hold_ends_a_pass_that_has_not_begun),
        TEST(a_hold_that_begins_during_the_wait_keeps_the_chunks),
        TEST(earlier_histories_stay_until_the_nodes_have_a_snapshot),
        TEST(only_file_content_goes_if_the_snapshot_needs_space),
    };

    return cmocka_run_group_tests_name("log_gate", tests, NULL, NULL);
}
