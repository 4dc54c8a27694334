/* systemd hears of a program as long as that answers. */
#include "common/os/watchdog.h"
#include "tests/support/notify_socket.h"
#include "tests/support/timing.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdatomic.h>

#include <cmocka.h>

struct program {
    atomic_bool is_alive;
    atomic_uint silences; /* number of questions without an answer */
};

static bool answers(void *arg)
{
    struct program *p = arg;

    if (!p->is_alive)
        p->silences++;
    return p->is_alive;
}

static void await_silences(struct program *p, unsigned count)
{
    for (unsigned until = p->silences + count; p->silences < until;)
        usleep(1000);
}

static void each_answer_is_told_and_silence_is_not(void **state)
{
    int fd = notify_socket_open("40000");
    struct program p = { .is_alive = true };
    struct vs_watchdog w;

    (void)state;
    assert_int_equal(vs_watchdog_start(&w, answers, &p), 0);
    assert_string_equal(notify_socket_next(fd, HANG_MS), "WATCHDOG_USEC=40000");
    for (int i = 0; i < 3; i++)
        assert_string_equal(notify_socket_next(fd, HANG_MS), "WATCHDOG=1");
    p.is_alive = false;
    await_silences(&p, 1); /* Messages of earlier answers have been sent by then. */
    while (notify_socket_next(fd, 0)[0] != '\0')
        continue;
    await_silences(&p, 3);
    assert_string_equal(notify_socket_next(fd, 0), "");
    p.is_alive = true;
    assert_string_equal(notify_socket_next(fd, HANG_MS), "WATCHDOG=1");
    vs_watchdog_stop(&w);
    while (strcmp(notify_socket_next(fd, HANG_MS), "WATCHDOG=1") == 0)
        continue;
    vs_watchdog_stop(&w);
    assert_string_equal(notify_socket_next(fd, 0), "");
    notify_socket_close(fd);
}

static void who_is_not_watched_starts_nothing(void **state)
{
    int fd = notify_socket_open("40000");
    struct vs_watchdog w;

    (void)state;
    assert_int_equal(vs_watchdog_limit_ns(), 40000000);
    setenv("WATCHDOG_PID", "1", 1); /* inherited from a process that is watched */
    assert_int_equal(vs_watchdog_limit_ns(), 0);
    unsetenv("WATCHDOG_PID");
    setenv("WATCHDOG_USEC", "soon", 1);
    assert_int_equal(vs_watchdog_limit_ns(), 0);
    unsetenv("WATCHDOG_USEC");
    assert_int_equal(vs_watchdog_start(&w, answers, NULL), 0);
    vs_watchdog_stop(&w);
    assert_string_equal(notify_socket_next(fd, 0), "");
    notify_socket_close(fd);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_answer_is_told_and_silence_is_not),
        cmocka_unit_test(who_is_not_watched_starts_nothing),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
