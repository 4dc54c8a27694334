/* stop: a signal handler sets a flag, which sleeping threads look at. */
#include "fs/admin/bench/stop.h"
#include "common/base/clock.h"
#include <signal.h>
#include <stdatomic.h>
#include <stddef.h>
#include <time.h>

#define SLEEP_NS_MAX (100 * VS_NS_PER_MS) /* how late a sleeping thread sees the stop */

static atomic_bool is_stopped;

static void stop_on_signal(int signal_number)
{
    (void)signal_number;
    atomic_store(&is_stopped, true);
}

void bench_stop_on_signals(void)
{
    static const int signals[] = { SIGINT, SIGTERM, SIGHUP };
    struct sigaction action = { .sa_handler = stop_on_signal, .sa_flags = (int)SA_RESETHAND };

    atomic_store(&is_stopped, false);
    for (size_t i = 0; i < sizeof(signals) / sizeof(signals[0]); i++)
        sigaction(signals[i], &action, NULL);
}

bool bench_is_stopped(void)
{
    return atomic_load(&is_stopped);
}

bool bench_sleep_until(int64_t until_ns)
{
    int64_t left_ns;

    while (!bench_is_stopped() && (left_ns = until_ns - vs_now_ns(&vs_clock_system)) > 0) {
        struct timespec nap = { 0, left_ns < SLEEP_NS_MAX ? left_ns : SLEEP_NS_MAX };

        nanosleep(&nap, NULL);
    }
    return !bench_is_stopped();
}
