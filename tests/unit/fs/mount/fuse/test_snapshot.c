/* The index of the trash follows the log in the background, from its first use on. */
#include "fs/mount/fuse/snapshot.h"
#include "tests/support/timing.h"
#include "tests/support/trash_rig.h"

#include <unistd.h>

static void await_indexed(struct names_rig *r)
{
    const int64_t deadline_ns = vs_now_ns(&vs_clock_system) + HANG_NS;
    struct trash_state s;

    assert_int_equal(trash_state_read(r->fs->meta, &s), 0);
    assert_true(s.next_seq > 1);
    while (trash_index_end(fuse_snapshots()->index) < s.next_seq) {
        assert_true(vs_now_ns(&vs_clock_system) < deadline_ns);
        usleep(1000);
    }
}

static void use_index(void)
{
    struct trash_window window;

    assert_int_equal(trash_index_update(fuse_snapshots()->index, &window), 0);
}

static void only_an_index_that_was_used_follows_the_log(void **state)
{
    struct names_rig *r = trig_start(state);

    names_rig_put(r, AT(r, "a"), "a");
    assert_int_equal(fuse_snapshots_start(r->fs, 0, VS_NS_PER_MS), 0);
    usleep(100000); /* The indexer gets many turns. */
    assert_int_equal(trash_index_end(fuse_snapshots()->index), 1);
    use_index();
    trig_remove(r, "a");
    await_indexed(r);
}

static void the_start_reads_nothing_and_the_next_session_has_its_own_indexer(void **state)
{
    struct names_rig *r = trig_start(state);

    names_rig_put(r, AT(r, "a"), "a");
    assert_int_equal(fuse_snapshots_start(r->fs, HANG_NS, HANG_NS), 0);
    assert_int_equal(trash_index_end(fuse_snapshots()->index), 1);
    fuse_snapshots_stop();
    assert_int_equal(fuse_snapshots_start(r->fs, 0, VS_NS_PER_MS), 0);
    use_index();
    trig_remove(r, "a");
    await_indexed(r);
}

static int teardown(void **state)
{
    fuse_snapshots_stop();
    return names_rig_teardown(state);
}

#define INDEXER_TEST(f) cmocka_unit_test_setup_teardown(f, names_rig_setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        INDEXER_TEST(only_an_index_that_was_used_follows_the_log),
        INDEXER_TEST(the_start_reads_nothing_and_the_next_session_has_its_own_indexer),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
