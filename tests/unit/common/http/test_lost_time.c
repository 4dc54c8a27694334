/* lost_time: a sleep that was not planned stands in for a thread that was not scheduled. */
#include "common/http/lost_time.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <unistd.h>

#include <cmocka.h>

#define PAUSE_NS (50 * VS_NS_PER_MS)

static int64_t now_ns(void)
{
    return vs_now_ns(&vs_clock_system);
}

static void pause_thread(void)
{
    usleep(PAUSE_NS / 1000);
}

static void a_pause_counts_once_however_many_threads_report_it(void **state)
{
    const int64_t began_ns = now_ns(), lost_ns = vs_lost_ns();
    struct lost_time_meter meters[4] = { 0 };

    (void)state;
    for (unsigned i = 0; i < 4; i++)
        lost_time_update(&meters[i]);
    pause_thread();
    for (unsigned i = 0; i < 4; i++)
        lost_time_update(&meters[i]);
    assert_in_range(vs_lost_ns() - lost_ns, PAUSE_NS / 2, now_ns() - began_ns);
}

static void a_planned_sleep_is_not_lost(void **state)
{
    const int64_t began_ns = now_ns(), lost_ns = vs_lost_ns();
    struct lost_time_meter meter = { 0 };
    int64_t slept_ns;

    (void)state;
    lost_time_update(&meter);
    slept_ns = now_ns();
    pause_thread();
    lost_time_note_sleep(&meter, slept_ns, PAUSE_NS);
    lost_time_update(&meter);
    assert_in_range(vs_lost_ns() - lost_ns, 0, now_ns() - began_ns - PAUSE_NS);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_pause_counts_once_however_many_threads_report_it),
        cmocka_unit_test(a_planned_sleep_is_not_lost),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
