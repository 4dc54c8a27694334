/* The classes of the trash: what the journal lets go, whatever a keeper proposes. */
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

#define START_S INT64_C(1800000000)
#define ROOT    NS_INO_ROOT

static int64_t running_s;

static void apply(struct nsf *f, struct ns_entry e)
{
    const bool is_repeated = e.flags != TRASH_OP_CONFIG && e.flags < TRASH_OP_CLASSIFY;

    do
        assert_int_equal(nsf_do(f, &e), 0);
    while (is_repeated && trash_has_more(&f->answer));
}

static struct trash_state state_of(struct nsf *f)
{
    struct ns_key key = ns_key(NS_T_TRASH);
    struct trash_state s;

    assert_int_equal(ns_read_record(f->kv, &key, NULL, &s), 0);
    return s;
}

/* It has no texts. Its seq is 0 if it has left the log. */
static struct trash_record record_of(struct nsf *f, uint64_t seq)
{
    const struct ns_key key = ns_key_u64(NS_T_TRASH_LOG, seq);
    struct trash_record t = { .seq = 0 };
    struct vs_buf value = { 0 };

    if (kv_get(f->kv, key.b, key.len, &value) == 0)
        assert_int_equal(ns_record_decode(NS_T_TRASH_LOG, value.data, value.len, &t), 0);
    vs_buf_close(&value);
    t.place = t.new_place = (struct trash_place){ .dir = 0 };
    return t;
}

static bool is_kept(struct nsf *f, uint64_t seq)
{
    return (record_of(f, seq).flags & TRASH_F_KEPT) != 0;
}

static struct nsf *with_old_trash(void **state, uint32_t days)
{
    struct nsf *f = *state;

    running_s = 1;
    f->now.s = START_S;
    apply(f, trash_op_init(days));
    return f;
}

static struct nsf *with_trash(void **state)
{
    struct nsf *f = with_old_trash(state, TRASH_DAYS_DEFAULT);

    apply(f, trash_op_upgrade(0));
    return f;
}

static void mark(struct nsf *f, enum trash_op op, struct trash_mark m)
{
    struct trash_marks marks = { .count = 0 };

    trash_marks_add(&marks, m);
    apply(f, op == TRASH_OP_PURGE ? trash_op_purge(&marks, running_s) : trash_op_mark(op, &marks));
}

/* Returns the seq of the deletion. */
static uint64_t delete_video(struct nsf *f, uint64_t dir, enum retention_class class)
{
    const int64_t ino = nsf_big_file(f, dir, "video", 1, 0);
    const uint64_t seq = state_of(f).next_seq;

    assert_int_equal(nsf_unlink(f, dir, "video"), 0);
    assert_int_equal(nsf_forget(f, (uint64_t)ino), 0);
    if (class != RETENTION_UNEXAMINED)
        mark(f, TRASH_OP_CLASSIFY,
             (struct trash_mark){ .seq = seq, .class = class, .stock = TRASH_STOCK_MEDIA });
    return seq;
}

static void run_days(struct nsf *f, unsigned days)
{
    apply(f, trash_op_expire(running_s, INT64_MAX));
    for (unsigned n = 0; n < days; n++) {
        f->now.s += TRASH_DAY_S;
        running_s += TRASH_DAY_S;
        apply(f, trash_op_expire(running_s, INT64_MAX));
    }
}

static void report(struct nsf *f)
{
    f->now.s++;
    running_s++;
    apply(f, trash_op_reported(state_of(f).classes.last_copy_serial));
}

static bool gives_way(struct nsf *f, uint64_t seq)
{
    mark(f, TRASH_OP_PURGE, (struct trash_mark){ .seq = seq });
    return !is_kept(f, seq);
}

static uint64_t folder_with(struct nsf *f, const char *policy)
{
    const uint64_t dir = (uint64_t)nsf_mkdir(f, ROOT, policy);

    assert_int_equal(nsf_setxattr(f, dir, TRASH_POLICY_XATTR, policy, 0), 0);
    return dir;
}

static void routine_gives_way_at_once_and_replaced_after_a_day(void **state)
{
    struct nsf *f = with_trash(state);
    const uint64_t replaced = delete_video(f, ROOT, RETENTION_REPLACED);

    assert_true(gives_way(f, delete_video(f, ROOT, RETENTION_ROUTINE)));
    assert_true(gives_way(f, delete_video(f, folder_with(f, "no-hold"), RETENTION_UNEXAMINED)));
    assert_int_equal(state_of(f).classes.yielded_seq, 0);
    assert_false(gives_way(f, replaced));
    run_days(f, 1);
    assert_true(gives_way(f, replaced));
    assert_int_equal(state_of(f).classes.yielded_seq, replaced);
}

static void a_last_copy_stays_for_a_week(void **state)
{
    struct nsf *f = with_trash(state);
    const uint64_t seq = delete_video(f, ROOT, RETENTION_LAST_COPY);

    report(f);
    run_days(f, 6);
    assert_false(gives_way(f, seq));
    run_days(f, 1);
    assert_true(gives_way(f, seq));
}

static void a_last_copy_neither_yields_nor_expires_until_a_day_after_its_report(void **state)
{
    struct nsf *f = with_trash(state);
    const uint64_t seq = delete_video(f, ROOT, RETENTION_LAST_COPY);

    run_days(f, 400);
    assert_false(gives_way(f, seq));
    report(f);
    assert_false(gives_way(f, seq));
    run_days(f, 2);
    assert_int_equal(record_of(f, seq).seq, 0);
}

static void a_report_that_has_missed_a_last_copy_does_not_count(void **state)
{
    struct nsf *f = with_trash(state);
    struct ns_entry e = trash_op_reported(state_of(f).classes.last_copy_serial);

    (void)delete_video(f, ROOT, RETENTION_LAST_COPY);
    assert_int_equal(nsf_do(f, &e), -ESTALE);
    assert_int_equal(state_of(f).classes.ledger.uncounted.files, 1);
}

static void what_is_unexamined_goes_only_at_the_owners_wish(void **state)
{
    struct nsf *f = with_trash(state);
    const uint64_t seq = delete_video(f, ROOT, RETENTION_UNEXAMINED);

    report(f);
    run_days(f, 400);
    assert_false(gives_way(f, seq));
    mark(f, TRASH_OP_DELETE, (struct trash_mark){ .seq = seq });
    assert_false(is_kept(f, seq));
}

static void a_class_is_given_once(void **state)
{
    struct nsf *f = with_trash(state);
    const uint64_t seq = delete_video(f, ROOT, RETENTION_LAST_COPY);

    mark(f, TRASH_OP_CLASSIFY, (struct trash_mark){ .seq = seq, .class = RETENTION_ROUTINE });
    assert_false(gives_way(f, seq));
}

static void nothing_purges_what_is_held_and_a_release_begins_its_week_again(void **state)
{
    struct nsf *f = with_trash(state);
    const uint64_t archived = delete_video(f, folder_with(f, "hold"), RETENTION_ROUTINE);
    const uint64_t seq = delete_video(f, ROOT, RETENTION_LAST_COPY);

    mark(f, TRASH_OP_HOLD_MASS, (struct trash_mark){ .seq = seq });
    assert_int_equal(state_of(f).classes.ledger.archived_bytes, record_of(f, archived).bytes);
    report(f);
    run_days(f, 400);
    mark(f, TRASH_OP_DELETE, (struct trash_mark){ .seq = seq });
    assert_false(gives_way(f, seq));
    assert_false(gives_way(f, archived));

    mark(f, TRASH_OP_END_HOLD, (struct trash_mark){ .seq = seq });
    mark(f, TRASH_OP_HOLD_MASS, (struct trash_mark){ .seq = seq });
    assert_int_equal(state_of(f).held_files, 1);
    report(f);
    run_days(f, 6);
    assert_false(gives_way(f, seq));
    run_days(f, 1);
    assert_true(gives_way(f, seq));
}

static void a_jump_of_the_clock_ends_no_week(void **state)
{
    struct nsf *f = with_trash(state);
    const uint64_t seq = delete_video(f, ROOT, RETENTION_LAST_COPY);

    report(f);
    run_days(f, 0);
    f->now.s += INT64_C(3650) * TRASH_DAY_S;
    run_days(f, 5);
    assert_false(gives_way(f, seq));
    run_days(f, 100);
    assert_true(is_kept(f, seq));
}

static void what_a_clock_from_the_future_has_dated_gets_the_present_time(void **state)
{
    struct nsf *f = with_trash(state);
    uint64_t seq;

    run_days(f, 0);
    f->now.s += INT64_C(3650) * TRASH_DAY_S;
    seq = delete_video(f, ROOT, RETENTION_LAST_COPY);
    report(f);
    f->now.s = START_S + 100;
    apply(f, trash_op_redate(false));
    assert_in_range(record_of(f, seq).standing.since_s, START_S + 100, f->now.s);
    report(f);
    run_days(f, 6);
    assert_false(gives_way(f, seq));
    run_days(f, 2);
    assert_true(gives_way(f, seq));
}

static void the_upgrade_replaces_only_the_former_default(void **state)
{
    struct nsf *f = with_old_trash(state, TRASH_DAYS_SHORT);

    apply(f, trash_op_upgrade(TRASH_DAYS_DEFAULT));
    assert_int_equal(state_of(f).days, TRASH_DAYS_DEFAULT);
    apply(f, trash_op_config(TRASH_DAYS_SHORT));
    apply(f, trash_op_upgrade(TRASH_DAYS_DEFAULT));
    assert_int_equal(state_of(f).days, TRASH_DAYS_SHORT);
}

/* Returns the number of records that two temporary names add. */
static uint64_t log_temporary_names(struct nsf *f, const char *first, const char *second)
{
    const uint64_t seq = state_of(f).next_seq;

    assert_true(nsf_file(f, ROOT, first, "") > 0);
    assert_true(nsf_file(f, ROOT, second, "") > 0);
    return state_of(f).next_seq - seq;
}

static void temporary_names_log_their_directory_once_a_minute_after_the_upgrade(void **state)
{
    struct nsf *f = with_old_trash(state, TRASH_DAYS_DEFAULT);
    struct ns_entry of_old_logs = trash_op_upgrade(0);

    of_old_logs.base_version = 0;
    apply(f, of_old_logs);
    assert_int_equal(log_temporary_names(f, "a.part", "b.part"), 0);
    apply(f, trash_op_upgrade(0));
    assert_int_equal(log_temporary_names(f, "c.part", "d.part"), 1);
    assert_int_equal(log_temporary_names(f, "e.part", "f.part"), 0);
    f->now.s += 60;
    assert_int_equal(log_temporary_names(f, "g.part", "h.part"), 1);
}

static void the_upgrade_leaves_a_trash_off_that_was_turned_off(void **state)
{
    struct nsf *f = with_old_trash(state, 0);

    apply(f, trash_op_upgrade(TRASH_DAYS_DEFAULT));
    assert_int_equal(state_of(f).days, 0);
}

static void the_upgrade_keeps_a_hold_of_the_whole_library_across_its_entries(void **state)
{
    struct nsf *f = *state;
    struct ns_entry e = trash_op_upgrade(0),
                    yield = { .kind = NS_E_TRASH, .flags = TRASH_OP_YIELD };
    const unsigned files = TRASH_SCAN_MAX / 2 + 10;
    char name[16];

    f->format = 4;
    (void)with_old_trash(state, 30);
    for (unsigned n = 0; n < 2 * files; n++) {
        snprintf(name, sizeof(name), "%u", n % files);
        if (n == files)
            f->now.s += INT64_C(3) * TRASH_DAY_S;
        if (n < files) {
            assert_true(nsf_file(f, ROOT, name, "text") > 0);
        } else {
            assert_int_equal(nsf_unlink(f, ROOT, name), 0);
        }
    }
    assert_in_range(state_of(f).hold_from, 1, 2 * files);
    f->format = 0;
    assert_int_equal(nsf_do(f, &e), 0);
    assert_true(trash_has_more(&f->answer));
    apply(f, e);
    assert_int_equal(state_of(f).hold_from, 0);
    assert_int_equal(state_of(f).held_files, files);
    assert_int_equal(state_of(f).classes.ledger.held.files, files);
    assert_int_equal(nsf_do(f, &yield), -EINVAL);
}

static void a_trim_leaves_last_copies_and_their_directories(void **state)
{
    struct nsf *f = with_trash(state);
    const uint64_t dir = (uint64_t)nsf_mkdir(f, ROOT, "family"), camera = folder_with(f, "no-hold");
    const uint64_t video = delete_video(f, dir, RETENTION_LAST_COPY);
    uint64_t clip, recent;

    assert_int_equal(nsf_rmdir(f, ROOT, "family"), 0);
    clip = delete_video(f, camera, RETENTION_UNEXAMINED);
    f->now.s += TRASH_DAY_S;
    recent = delete_video(f, camera, RETENTION_UNEXAMINED);
    apply(f, trash_op_trim(100, START_S + TRASH_DAY_S));
    assert_true(is_kept(f, clip));
    apply(f, trash_op_trim(0, START_S + TRASH_DAY_S));
    assert_int_equal(record_of(f, clip).seq + record_of(f, video - 1).seq, 0);
    assert_true(is_kept(f, video) && is_kept(f, video + 1) && is_kept(f, recent));
    assert_in_range(state_of(f).complete_since.s, START_S, START_S + 100);
}

static void a_malformed_list_is_refused(void **state)
{
    struct nsf *f = with_trash(state);
    struct trash_marks marks = { .count = 0 };
    struct ns_entry e;

    trash_marks_add(&marks, (struct trash_mark){ .seq = delete_video(f, ROOT, RETENTION_ROUTINE) });
    e = trash_op_mark(TRASH_OP_DELETE, &marks);
    e.value_len--;
    assert_int_equal(nsf_do(f, &e), -EINVAL);
    assert_int_equal(state_of(f).files, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        NSF_TEST(routine_gives_way_at_once_and_replaced_after_a_day),
        NSF_TEST(a_last_copy_stays_for_a_week),
        NSF_TEST(a_last_copy_neither_yields_nor_expires_until_a_day_after_its_report),
        NSF_TEST(a_report_that_has_missed_a_last_copy_does_not_count),
        NSF_TEST(what_is_unexamined_goes_only_at_the_owners_wish),
        NSF_TEST(a_class_is_given_once),
        NSF_TEST(nothing_purges_what_is_held_and_a_release_begins_its_week_again),
        NSF_TEST(a_jump_of_the_clock_ends_no_week),
        NSF_TEST(what_a_clock_from_the_future_has_dated_gets_the_present_time),
        NSF_TEST(the_upgrade_replaces_only_the_former_default),
        NSF_TEST(temporary_names_log_their_directory_once_a_minute_after_the_upgrade),
        NSF_TEST(the_upgrade_leaves_a_trash_off_that_was_turned_off),
        NSF_TEST(the_upgrade_keeps_a_hold_of_the_whole_library_across_its_entries),
        NSF_TEST(a_trim_leaves_last_copies_and_their_directories),
        NSF_TEST(a_malformed_list_is_refused),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
