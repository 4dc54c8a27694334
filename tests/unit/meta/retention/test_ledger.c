/* ledger: what reports have counted, and the three kinds of free space. */
#include "meta/retention/ledger.h"
#include "tests/unit/meta/retention/samples.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static void add(struct retention_ledger *l, enum retention_class class, enum retention_hold hold,
                int64_t since_s, uint64_t bytes)
{
    struct retention_item item = sample_item(class, since_s, bytes);

    item.hold = hold;
    retention_ledger_add(l, &item);
}

/* Each kind of content has a bit of its own. */
static struct retention_ledger mixed_ledger(void)
{
    struct retention_ledger l = { 0 };

    add(&l, RETENTION_LAST_COPY, RETENTION_HOLD_NONE, T0 - 100 * DAY, 2);
    add(&l, RETENTION_REPLACED, RETENTION_HOLD_NONE, T0 - 3 * DAY, 4);
    retention_ledger_note_report(&l, T0 - 2 * DAY);
    add(&l, RETENTION_ROUTINE, RETENTION_HOLD_NONE, T0, 8);
    add(&l, RETENTION_REPLACED, RETENTION_HOLD_NONE, T0, 16);
    add(&l, RETENTION_LAST_COPY, RETENTION_HOLD_NONE, T0, 32);
    add(&l, RETENTION_UNEXAMINED, RETENTION_HOLD_NONE, T0, 64);
    add(&l, RETENTION_LAST_COPY, RETENTION_HOLD_SHORTER, T0, 128);
    add(&l, RETENTION_LAST_COPY, RETENTION_HOLD_POLICY, T0, 256);
    return l;
}

static void df_counts_the_trash_as_free_except_an_archives(void **state)
{
    const struct retention_ledger l = mixed_ledger();

    (void)state;
    assert_int_equal(retention_df_bytes(&l, 1), 255);
}

static void only_what_may_give_way_is_writable(void **state)
{
    const struct retention_ledger l = mixed_ledger();

    (void)state;
    assert_int_equal(retention_writable_bytes(&l, 1, T0), 15);
    assert_int_equal(retention_writable_bytes(&l, 1, T0 + 20 * DAY), 31);
    assert_int_equal(retention_writable_bytes(&l, 1, T0 + 40 * DAY), 29);
}

static void a_recorder_sees_its_own_deletions_as_free_but_not_the_familys(void **state)
{
    const struct retention_ledger l = mixed_ledger();

    (void)state;
    assert_int_equal(retention_recorder_df_bytes(&l, 1, 64, T0), 15 + 64);
    assert_int_equal(retention_recorder_df_bytes(&l, 1, 1000, T0), 255);
}

static void a_new_report_does_not_cancel_the_notice_of_an_earlier_one(void **state)
{
    struct retention_ledger l = { 0 };

    (void)state;
    retention_ledger_note_report(&l, T0 - 20 * DAY);
    retention_ledger_note_report(&l, T0 - HOUR);
    retention_ledger_note_report(&l, T0);
    assert_int_equal(retention_ledger_yield_limit(&l, RETENTION_LAST_COPY, T0), T0 - 20 * DAY);
    assert_int_equal(retention_ledger_yield_limit(&l, RETENTION_LAST_COPY, T0 + DAY), T0 - 6 * DAY);
}

static void an_item_from_the_second_of_a_report_is_not_counted_by_it(void **state)
{
    struct retention_ledger l = { 0 };

    (void)state;
    retention_ledger_note_report(&l, T0);

    const struct retention_item item =
        sample_item(RETENTION_LAST_COPY, retention_ledger_entry_time(&l, T0), 5);

    retention_ledger_add(&l, &item);
    assert_int_equal(l.uncounted.files, 1);
    assert_true(item.since_s > retention_ledger_yield_limit(&l, RETENTION_LAST_COPY, T0 + 9 * DAY));
    retention_ledger_remove(&l, &item);
    assert_int_equal(l.uncounted.files, 0);
    assert_int_equal(retention_df_bytes(&l, 0), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(df_counts_the_trash_as_free_except_an_archives),
        cmocka_unit_test(only_what_may_give_way_is_writable),
        cmocka_unit_test(a_recorder_sees_its_own_deletions_as_free_but_not_the_familys),
        cmocka_unit_test(a_new_report_does_not_cancel_the_notice_of_an_earlier_one),
        cmocka_unit_test(an_item_from_the_second_of_a_report_is_not_counted_by_it),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
