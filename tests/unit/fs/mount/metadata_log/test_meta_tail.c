/* meta_tail: what ends it, and what is asked for then. That it is complete is shown by salvage. */
#include "common/base/err.h"
#include "fs/mount/inode/inode_table.h"
#include "fs/mount/metadata_log/meta_copy.h"
#include "fs/mount/metadata_log/meta_tail_impl.h"
#include "fs/mount/metadata_log/tail_owner.h"
#include "ingest/put/env.h"
#include "meta/fence/fence_client.h"
#include "meta/model/entry.h"
#include "meta/model/fence_state.h"
#include "meta/model/tail_record.h"
#include "tests/support/meta_twist.h"
#include "tests/support/timing.h"
#include "tests/support/wfile_rig.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

static struct meta_tail *t;

static int teardown(void **state)
{
    if (t != NULL)
        meta_tail_stop(t);
    t = NULL;
    return rig_teardown(state);
}

/* A moment later. */
static struct meta_tail_state next_state(void)
{
    usleep(10000);
    return meta_tail_state(t);
}

static void change(struct rig *r, unsigned n)
{
    char name[16];
    struct ns_entry e = { .kind = NS_E_CREATE, .parent = NS_INO_ROOT, .name = name };

    e.name_len = (size_t)snprintf(name, sizeof(name), "dir %u", n);
    assert_int_equal(inode_number_new(r->fs.inodes, &e.ino), 0);
    e.attr.mode = S_IFDIR | 0755;
    assert_int_equal(vsfs_change(&r->fs, &e, NULL), 0);
}

static void base(void)
{
    struct meta_tail_state s;
    uint64_t slot;

    assert_int_equal(meta_tail_begin_session(t, &slot), 0);
    meta_tail_copied(t, slot);
    s = meta_tail_state(t);
    assert_true(s.is_complete);
}

/* The last changes may still be on their way to the tail. */
static void await_stored(void)
{
    int64_t until_ns = vs_now_ns(&vs_clock_system) + HANG_NS;

    while (meta_tail_lag_ms(t) > 0) {
        assert_true(vs_now_ns(&vs_clock_system) < until_ns);
        usleep(1000);
    }
}

/* Behind a change. */
static struct meta_tail_state until_broken(void)
{
    struct meta_tail_state s;

    do
        s = next_state();
    while (s.is_complete);
    return s;
}

static void a_change_that_a_broken_tail_lacks_asks_for_a_copy(void **state)
{
    struct rig *r = *state;
    struct meta_tail_state s;

    assert_int_equal(meta_tail_start(&t, &r->fs), 0);
    base();
    meta_tail_drop(&r->fs); /* as another mount's copy does */
    change(r, 1);
    s = until_broken();
    assert_true(s.is_missed);
    assert_true(meta_tail_lag_ms(t) > 0);
    base();
    await_stored();
}

static uint64_t snapshot_version(struct rig *r)
{
    struct meta_req q = { .op = META_GETATTR, .ino = NS_INO_COPY };

    assert_int_equal(meta_call(r->fs.meta, &q), 0);
    return q.attr.version;
}

static void compacting_replaces_a_long_log_before_it_returns(void **state)
{
    const unsigned records = META_COPY_TAIL_BYTES / (META_TAIL_FRAG_BYTES * VS_EC_N_MAX) + 1;
    struct rig *r = *state;
    struct meta_copy *copy;
    uint64_t first;

    assert_int_equal(meta_copy_start(&copy, &r->fs), 0);
    change(r, 0);
    assert_int_equal(meta_copy_await(copy), 0);
    first = snapshot_version(r);
    assert_true(meta_copy_compact(copy, HANG_NS));
    assert_int_equal(snapshot_version(r), first);
    for (unsigned n = 1; n <= records; n++) {
        change(r, n);
        assert_int_equal(meta_copy_await(copy), 0);
    }
    assert_true(meta_copy_compact(copy, HANG_NS));
    assert_int_not_equal(snapshot_version(r), first);
    meta_copy_stop(copy);
}

/* Salvage takes each block of sessions for a history with its own snapshot. */
static void a_log_does_not_continue_in_another_block_of_sessions(void **state)
{
    struct rig *r = *state;

    assert_int_equal(meta_tail_start(&t, &r->fs), 0);
    base();
    assert_int_equal(fence_client_raise(r->fs.meta, 2 * FENCE_BLOCK), 0);
    pthread_mutex_lock(&t->writing);
    t->records = META_TAIL_SESSION_RECORDS;
    pthread_mutex_unlock(&t->writing);
    change(r, 1);
    for (unsigned n = 0; !next_state().is_missed; n++)
        assert_true(n < HANG_MS / 10);
    assert_false(meta_tail_state(t).is_complete);
    base();
    await_stored();
}

static void a_raise_between_the_log_and_its_snapshot_begins_both_again(void **state)
{
    struct rig *r = *state;
    struct ns_entry open = { .kind = NS_E_SESSION_OPEN, .count = 1 };
    struct ns_answer snapshot;
    uint64_t slot;

    assert_int_equal(meta_tail_start(&t, &r->fs), 0);
    assert_int_equal(meta_tail_begin_session(t, &slot), 0);
    assert_int_equal(fence_client_raise(r->fs.meta, 2 * FENCE_BLOCK), 0);
    assert_int_equal(meta_change(r->fs.meta, r->fs.clock, &open, &snapshot), 0);
    assert_int_equal(meta_tail_check_block(t, snapshot.session), -EAGAIN);

    assert_int_equal(meta_tail_begin_session(t, &slot), 0);
    assert_int_equal(meta_tail_check_block(t, snapshot.session), 0);
    meta_tail_copied(t, slot);
    assert_true(meta_tail_state(t).is_complete);
}

/* Another mount has made a last copy at its stop, and nothing changes after that. */
static void an_aborted_session_is_noticed_without_a_change(void **state)
{
    int64_t until_ns = vs_now_ns(&vs_clock_system) + HANG_NS;
    struct rig *r = *state;

    r->fs.mount = 7;
    assert_int_equal(meta_tail_start(&t, &r->fs), 0);
    base();
    meta_tail_drop(&r->fs);
    while (!next_state().is_missed)
        assert_true(vs_now_ns(&vs_clock_system) < until_ns);
    assert_false(meta_tail_state(t).is_complete);
}

/* The mount that kept the tail before has reported its progress late. */
static void progress_that_another_mount_overwrote_is_stored_again(void **state)
{
    int64_t until_ns = vs_now_ns(&vs_clock_system) + HANG_NS;
    struct ns_entry copy = { .kind = NS_E_SWAP,
                             .ino = NS_INO_COPY,
                             .content = { .kind = NS_CONTENT_INLINE } };
    struct rig *r = *state;
    uint64_t slot;

    r->fs.mount = 7;
    assert_int_equal(vsfs_change(&r->fs, &copy, NULL), 0);
    assert_int_equal(meta_tail_start(&t, &r->fs), 0);
    base();
    assert_int_equal(tail_owner_load_progress(&r->fs, &slot), 0);
    tail_owner_store_progress(&r->fs, UINT64_MAX, slot);
    while (tail_owner_load_progress(&r->fs, &slot) < 0) {
        assert_true(vs_now_ns(&vs_clock_system) < until_ns);
        assert_true(next_state().is_complete);
    }
}

static void no_more_ids(void *arg, struct meta_req *q)
{
    (void)arg;
    if (q->op == META_CHANGE && q->entry->kind == NS_E_SESSION_EXTEND)
        q->status = -VS_EDOWN;
}

static void a_session_that_got_no_more_ids_is_not_written_to_for_ever(void **state)
{
    struct rig *r = *state;
    struct meta_tail_state s = { .is_complete = true };

    r->fs.uploads->meta = r->fs.meta = meta_twist_new(r->fs.meta);
    assert_int_equal(meta_tail_start(&t, &r->fs), 0);
    base();
    meta_twist_set(r->fs.meta, no_more_ids, NULL);
    for (unsigned n = 0; s.is_complete && n < HANG_MS / 10; n++) {
        change(r, n);
        s = next_state();
    }
    assert_false(s.is_complete);
    meta_twist_set(r->fs.meta, NULL, NULL);
    base();
    await_stored();
}

static uint32_t open_sessions(struct rig *r)
{
    struct vs_id pairs[16];
    struct meta_req q = {
        .op = META_SCAN, .scan = META_SCAN_SESSION_MOUNTS, .scan_ids = pairs, .scan_max = 16
    };

    assert_int_equal(meta_call(r->fs.meta, &q), 0);
    return q.scan_count;
}

static void a_late_copy_leaves_the_newer_session_of_another_mount(void **state)
{
    struct rig *r = *state;
    struct ns_entry newer = { .kind = NS_E_SESSION_OPEN, .count = 1, .mount = 8 | NS_MOUNT_TAIL };
    uint64_t slot;

    assert_int_equal(meta_tail_start(&t, &r->fs), 0);
    assert_int_equal(meta_tail_begin_session(t, &slot), 0);
    assert_int_equal(vsfs_change(&r->fs, &newer, NULL), 0);
    meta_tail_copied(t, slot);
    assert_int_equal(open_sessions(r), 2);
    base();
    assert_int_equal(open_sessions(r), 1);
}

/* Of each pair of a session that is begun and a copy that fails, one session for all is left. */
static void copies_that_fail_leave_one_session_open(void **state)
{
    struct rig *r = *state;
    uint64_t slot;

    assert_int_equal(meta_tail_start(&t, &r->fs), 0);
    base();
    assert_int_equal(open_sessions(r), 1);
    for (unsigned n = 0; n < 5; n++)
        assert_int_equal(meta_tail_begin_session(t, &slot), 0);
    assert_int_equal(open_sessions(r), 2); /* that of the copy in place, and the next one */
    meta_tail_copied(t, slot);
    assert_int_equal(open_sessions(r), 1);
}

static void sessions_that_no_store_takes_end_in_the_journal(void **state)
{
    struct rig *r = *state;
    int64_t until_ns = vs_now_ns(&vs_clock_system) + HANG_NS;
    uint64_t slot;

    assert_int_equal(meta_tail_start(&t, &r->fs), 0);
    rig_stores_down(r, RIG_STORES, true);
    for (unsigned n = 0; n < 3; n++)
        assert_true(meta_tail_begin_session(t, &slot) < 0);
    while (open_sessions(r) > 0) { /* the last one's end is on its way */
        assert_true(vs_now_ns(&vs_clock_system) < until_ns);
        usleep(1000);
    }
}

static uint64_t applied_slot(struct rig *r)
{
    struct meta_req q = { .op = META_STATS };

    assert_int_equal(meta_call(r->fs.meta, &q), 0);
    return q.stats.applied_slot;
}

/* Return how many ids the journal has reserved after this slot. */
static uint64_t ids_reserved_after(struct rig *r, uint64_t slot)
{
    struct meta_req q = { .op = META_ENTRIES, .after = slot };
    struct tail_entry entry;
    uint64_t count = 0;
    struct vs_rd rd;

    assert_int_equal(meta_call(r->fs.meta, &q), 0);
    for (rd = vs_rd_init(q.bytes.data, q.bytes.len); tail_entry_next(&rd, &entry) > 0;) {
        struct ns_entry e;
        void *ids = NULL;

        assert_int_equal(ns_entry_decode(entry.bytes, entry.len, &e, &ids), 0);
        if (e.kind == NS_E_SESSION_OPEN || e.kind == NS_E_SESSION_EXTEND)
            count += e.count;
        free(ids);
    }
    vs_buf_close(&q.bytes);
    return count;
}

static void each_record_reserves_one_id_after_its_last_entry(void **state)
{
    struct rig *r = *state;

    assert_int_equal(meta_tail_start(&t, &r->fs), 0);
    base();
    for (unsigned n = 0; n < 3; n++) {
        const uint64_t before = applied_slot(r);

        change(r, n);
        await_stored();
        assert_int_equal(ids_reserved_after(r, before), 1);
        assert_int_equal(ids_reserved_after(r, meta_tail_state(t).durable), 1);
    }
}

static void a_full_session_is_continued_and_stays_for_a_running_snapshot(void **state)
{
    struct rig *r = *state;
    uint64_t slot;

    assert_int_equal(meta_tail_start(&t, &r->fs), 0);
    base();
    assert_int_equal(meta_tail_begin_session(t, &slot), 0);
    pthread_mutex_lock(&t->writing);
    t->records = META_TAIL_SESSION_RECORDS;
    pthread_mutex_unlock(&t->writing);
    change(r, 1);
    await_stored();
    assert_int_equal(open_sessions(r), 3);
    meta_tail_copied(t, slot);
    assert_int_equal(open_sessions(r), 2);
    assert_true(meta_tail_state(t).is_complete);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, rig_setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(compacting_replaces_a_long_log_before_it_returns),
        TEST(a_log_does_not_continue_in_another_block_of_sessions),
        TEST(a_raise_between_the_log_and_its_snapshot_begins_both_again),
        TEST(each_record_reserves_one_id_after_its_last_entry),
        TEST(a_full_session_is_continued_and_stays_for_a_running_snapshot),
        TEST(a_change_that_a_broken_tail_lacks_asks_for_a_copy),
        TEST(a_session_that_got_no_more_ids_is_not_written_to_for_ever),
        TEST(an_aborted_session_is_noticed_without_a_change),
        TEST(progress_that_another_mount_overwrote_is_stored_again),
        TEST(a_late_copy_leaves_the_newer_session_of_another_mount),
        TEST(copies_that_fail_leave_one_session_open),
        TEST(sessions_that_no_store_takes_end_in_the_journal),
    };

    return cmocka_run_group_tests_name("meta_tail", tests, NULL, NULL);
}
