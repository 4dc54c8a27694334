/* purge: what expires and gives way, and in which order. */
#include "meta/retention/purge.h"
#include "tests/unit/meta/retention/samples.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define ITEMS_MAX  200
#define CAPACITY   10000
#define DISK       2000
#define ITEM_BYTES 10

struct trash {
    struct retention_ledger ledger;
    struct retention_settings settings;
    struct retention_item items[RETENTION_CLASSES][ITEMS_MAX];
    struct retention_page pages[RETENTION_CLASSES];
    struct retention_plan plan;
};

static void trash_init(struct trash *t, uint32_t days, int64_t report_s)
{
    *t = (struct trash){ .settings.days = days };
    retention_ledger_note_report(&t->ledger, report_s);
    for (size_t c = 0; c < RETENTION_CLASSES; c++)
        t->pages[c].items = t->items[c];
}

static void add(struct trash *t, enum retention_class class, int count)
{
    for (int n = 0; n < count; n++) {
        struct retention_item *item = &t->items[class][t->pages[class].count++];

        *item = sample_item(class, T0, ITEM_BYTES);
        retention_ledger_add(&t->ledger, item);
    }
}

static size_t plan(struct trash *t, uint64_t free_bytes, uint64_t wanted_bytes, int64_t now_s)
{
    const struct retention_space space = { CAPACITY, free_bytes, DISK, wanted_bytes };

    retention_plan_purge(&t->ledger, &space, &t->settings, t->pages, now_s, &t->plan);
    return t->plan.count;
}

static bool is_purged(enum retention_class class, uint32_t days, uint64_t free_bytes, int64_t age_s)
{
    struct trash t;

    trash_init(&t, days, T0);
    add(&t, class, 1);
    return plan(&t, free_bytes, 0, T0 + age_s) == 1;
}

static void assert_goes_after(enum retention_class class, uint32_t days, uint64_t free_bytes,
                              int64_t age_s)
{
    assert_false(is_purged(class, days, free_bytes, age_s - 1));
    assert_true(is_purged(class, days, free_bytes, age_s));
}

static void with_room_routine_content_stays_a_week_and_the_rest_its_days(void **state)
{
    (void)state;
    assert_goes_after(RETENTION_ROUTINE, 365, CAPACITY, WEEK);
    assert_goes_after(RETENTION_ROUTINE, 2, CAPACITY, 2 * DAY);
    assert_goes_after(RETENTION_REPLACED, 365, CAPACITY, 365 * DAY);
    assert_goes_after(RETENTION_LAST_COPY, 365, CAPACITY, 365 * DAY);
    assert_goes_after(RETENTION_LAST_COPY, 2, CAPACITY, 2 * DAY);
}

static void on_full_disks_content_stays_no_time_a_day_or_a_week(void **state)
{
    (void)state;
    assert_true(is_purged(RETENTION_ROUTINE, 365, 0, 0));
    assert_goes_after(RETENTION_REPLACED, 365, 0, DAY);
    assert_goes_after(RETENTION_LAST_COPY, 365, 0, WEEK);
    assert_false(is_purged(RETENTION_UNEXAMINED, 365, 0, 1000 * DAY));
}

static void small_routine_files_last_as_long_as_the_rest(void **state)
{
    struct trash t;

    (void)state;
    trash_init(&t, 365, T0);
    t.settings.keeps_routine = true;
    add(&t, RETENTION_ROUTINE, 1);
    assert_int_equal(plan(&t, CAPACITY, 0, T0 + 364 * DAY), 0);
    assert_int_equal(plan(&t, CAPACITY, 0, T0 + 365 * DAY), 1);
    assert_int_equal(t.plan.purges[0].cause, RETENTION_CAUSE_EXPIRED);
}

static void a_last_copy_stays_until_a_day_after_its_report(void **state)
{
    struct trash t;

    (void)state;
    trash_init(&t, 365, T0 - 1);
    add(&t, RETENTION_LAST_COPY, 1);
    assert_int_equal(plan(&t, 0, 7, T0 + 400 * DAY), 0);
    assert_int_equal(t.plan.missing_bytes, 7);
    assert_false(t.plan.has_more);
    retention_ledger_note_report(&t.ledger, T0 + 400 * DAY);
    assert_int_equal(plan(&t, 0, 7, T0 + 401 * DAY - 1), 0);
    assert_int_equal(plan(&t, 0, 7, T0 + 401 * DAY), 1);
    assert_int_equal(t.plan.missing_bytes, 0);
}

static void routine_content_goes_first_and_last_copies_in_a_plan_of_their_own(void **state)
{
    struct trash t;

    (void)state;
    trash_init(&t, 365, T0);
    t.settings.keeps_routine = true;
    add(&t, RETENTION_LAST_COPY, 1);
    add(&t, RETENTION_REPLACED, 1);
    add(&t, RETENTION_ROUTINE, 1);
    assert_int_equal(plan(&t, 0, 500, T0 + WEEK), 2);
    assert_int_equal(t.plan.purges[0].item->class, RETENTION_ROUTINE);
    assert_int_equal(t.plan.purges[1].item->class, RETENTION_REPLACED);
    assert_int_equal(t.plan.purges[1].cause, RETENTION_CAUSE_SPACE);
    assert_true(t.plan.has_more);
}

static void the_reserve_for_a_repair_costs_no_last_copy(void **state)
{
    (void)state;
    assert_false(is_purged(RETENTION_REPLACED, 365, DISK + CAPACITY / 10, WEEK));
    assert_true(is_purged(RETENTION_REPLACED, 365, DISK + CAPACITY / 10 - 1, WEEK));
    assert_false(is_purged(RETENTION_LAST_COPY, 365, CAPACITY / 50, WEEK));
    assert_true(is_purged(RETENTION_LAST_COPY, 365, CAPACITY / 50 - 1, WEEK));
}

static void a_repair_gets_the_oldest_last_copies_that_it_needs(void **state)
{
    struct trash t;

    (void)state;
    trash_init(&t, 365, T0);
    add(&t, RETENTION_LAST_COPY, 100);
    assert_int_equal(plan(&t, DISK, DISK, T0 + WEEK), CAPACITY / 50 / ITEM_BYTES);
    assert_ptr_equal(t.plan.purges[0].item, &t.items[RETENTION_LAST_COPY][0]);
}

static void a_last_copy_does_not_go_for_a_margin_that_is_on_its_way(void **state)
{
    struct trash t;

    (void)state;
    trash_init(&t, 365, T0);
    add(&t, RETENTION_LAST_COPY, 5);
    add(&t, RETENTION_UNEXAMINED, CAPACITY / 50 / ITEM_BYTES);
    assert_int_equal(plan(&t, 0, 0, T0 + WEEK), 0);
    assert_int_equal(plan(&t, 0, 1, T0 + WEEK), 1);
}

static void the_end_of_a_page_or_plan_lets_nothing_more_precious_go(void **state)
{
    struct trash t;

    (void)state;
    trash_init(&t, 365, T0);
    add(&t, RETENTION_REPLACED, 1);
    add(&t, RETENTION_ROUTINE, 2);
    t.pages[RETENTION_ROUTINE].has_more = true;
    assert_int_equal(plan(&t, 0, 0, T0 + DAY), 2);
    assert_true(t.plan.has_more);
    add(&t, RETENTION_ROUTINE, ITEMS_MAX - 2);
    assert_int_equal(plan(&t, 0, 0, T0 + DAY), RETENTION_PURGE_MAX);
    assert_true(t.plan.has_more);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(with_room_routine_content_stays_a_week_and_the_rest_its_days),
        cmocka_unit_test(on_full_disks_content_stays_no_time_a_day_or_a_week),
        cmocka_unit_test(small_routine_files_last_as_long_as_the_rest),
        cmocka_unit_test(a_last_copy_stays_until_a_day_after_its_report),
        cmocka_unit_test(routine_content_goes_first_and_last_copies_in_a_plan_of_their_own),
        cmocka_unit_test(the_reserve_for_a_repair_costs_no_last_copy),
        cmocka_unit_test(a_repair_gets_the_oldest_last_copies_that_it_needs),
        cmocka_unit_test(a_last_copy_does_not_go_for_a_margin_that_is_on_its_way),
        cmocka_unit_test(the_end_of_a_page_or_plan_lets_nothing_more_precious_go),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
