/* report: when one is due, and what it says. */
#include "meta/retention/report.h"
#include "tests/unit/meta/retention/samples.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define CAPACITY 10000

static struct retention_report report_at(const struct retention_ledger *l, uint64_t free_bytes,
                                         const struct retention_item *oldest, int64_t now_s)
{
    const struct retention_space space = { CAPACITY, free_bytes, CAPACITY / 5, 0 };

    return retention_report_of(l, &space, 365, oldest, now_s);
}

static void a_report_is_weekly_and_daily_while_new_last_copies_may_go_early(void **state)
{
    const struct retention_item item = sample_item(RETENTION_LAST_COPY, T0 + 1, 5);
    struct retention_ledger l = { 0 };

    (void)state;
    retention_ledger_note_report(&l, T0);
    assert_false(report_at(&l, 0, NULL, T0 + WEEK - 1).is_due);
    assert_true(report_at(&l, CAPACITY, NULL, T0 + WEEK).is_due);
    retention_ledger_add(&l, &item);
    assert_false(report_at(&l, CAPACITY / 10, &item, T0 + DAY).is_due);
    assert_false(report_at(&l, 0, &item, T0 + DAY - 1).is_due);
    assert_true(report_at(&l, CAPACITY / 10 - 1, &item, T0 + DAY).is_due);
}

static void a_report_counts_each_last_copy_once_even_if_it_is_held(void **state)
{
    const struct retention_item plain = sample_item(RETENTION_LAST_COPY, T0, 1);
    const struct retention_item routine = sample_item(RETENTION_ROUTINE, T0, 4);
    struct retention_item held = sample_item(RETENTION_LAST_COPY, T0, 2);
    struct retention_ledger l = { 0 };

    (void)state;
    held.hold = RETENTION_HOLD_POLICY;
    retention_ledger_add(&l, &plain);
    retention_ledger_add(&l, &held);
    retention_ledger_add(&l, &routine);

    const struct retention_report r = report_at(&l, 8, &plain, T0);

    assert_int_equal(r.new_last_copies.files, 2);
    assert_int_equal(r.new_last_copies.bytes, 3);
    assert_int_equal(r.writable_bytes, 12);
    assert_int_equal(r.protected_bytes, 3);
    retention_ledger_note_report(&l, T0);
    assert_int_equal(report_at(&l, 8, &plain, T0 + WEEK).new_last_copies.files, 0);
}

static void the_stated_time_is_when_a_last_copy_may_first_give_way(void **state)
{
    const struct retention_item item = sample_item(RETENTION_LAST_COPY, T0, 1);

    (void)state;
    for (int64_t counted_s = T0; counted_s < T0 + 2 * WEEK; counted_s += DAY / 2) {
        struct retention_ledger l = { 0 };

        retention_ledger_add(&l, &item);

        const struct retention_report r = report_at(&l, 0, &item, counted_s);

        retention_ledger_note_report(&l, counted_s);
        assert_int_equal(r.expires_s, T0 + 365 * DAY);
        assert_int_equal(report_at(&l, 0, &item, counted_s + HOUR).safe_until_s, r.safe_until_s);
        assert_true(retention_ledger_yield_limit(&l, item.class, r.safe_until_s - 1) < T0);
        assert_true(retention_ledger_yield_limit(&l, item.class, r.safe_until_s) >= T0);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_report_is_weekly_and_daily_while_new_last_copies_may_go_early),
        cmocka_unit_test(a_report_counts_each_last_copy_once_even_if_it_is_held),
        cmocka_unit_test(the_stated_time_is_when_a_last_copy_may_first_give_way),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
