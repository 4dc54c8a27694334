/* The history of a subtree: what it explains, and how outages and wrong clocks affect it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "meta/names/old_log/history.h"

#define HOUR_S INT64_C(3600)

struct world {
    struct ns_time now;
    struct trash_library library;
    struct trash_subtree history;
};

static void pass(struct world *w, int64_t hours)
{
    w->now.s += hours * HOUR_S;
    trash_library_advance(&w->library, w->now);
    trash_subtree_advance(&w->history, &w->library);
}

/* Receive 100 bytes in each hour of a day. */
static struct world after_a_day(void)
{
    struct world w = { .now.s = 1800000000 };

    for (unsigned hour = 0; hour < 24; hour++) {
        pass(&w, 1);
        trash_subtree_receive(&w.history, 100);
    }
    return w;
}

static bool explains(struct world w, uint64_t bytes)
{
    trash_subtree_lose(&w.history, bytes, true, 1);
    return trash_subtree_is_turnover(&w.history);
}

static void what_the_event_writes_explains_nothing(void **state)
{
    struct world w = after_a_day();

    (void)state;
    pass(&w, 2);
    trash_subtree_receive(&w.history, 1000000);
    assert_true(explains(w, 3600));
    assert_false(explains(w, 3601));
}

static void an_outage_may_be_caught_up_on_but_an_idle_day_is_none(void **state)
{
    struct world off = after_a_day(), idle = off, long_off = off;

    (void)state;
    pass(&off, 50);
    assert_true(explains(off, 3 * 3600));
    assert_false(explains(off, 3 * 3600 + 1));
    for (unsigned n = 0; n < TRASH_UPTIME_REPORTS; n++)
        pass(&idle, TRASH_UPTIME_S / HOUR_S);
    pass(&idle, 50);
    assert_false(explains(idle, 1));
    pass(&long_off, 30 * INT64_C(24));
    assert_false(explains(long_off, 1));
}

static void a_history_ages_again_after_a_clock_was_set_back(void **state)
{
    struct world w = after_a_day();

    (void)state;
    pass(&w, -1000);
    assert_true(explains(w, 2000));
    for (unsigned n = 0; n < 6; n++)
        pass(&w, 5);
    assert_false(explains(w, 1));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_the_event_writes_explains_nothing),
        cmocka_unit_test(an_outage_may_be_caught_up_on_but_an_idle_day_is_none),
        cmocka_unit_test(a_history_ages_again_after_a_clock_was_set_back),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
