/* A daemon is alive as long as it answers over HTTP. */
#include "common/http/watchdog.h"
#include "tests/support/http_rig.h"
#include "tests/support/notify_socket.h"
#include "tests/support/timing.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static uint16_t port_of(const struct http_script *server)
{
    return (uint16_t)strtoul(strrchr(http_script_origin(server), ':') + 1, NULL, 10);
}

static void an_answer_is_told(void **state)
{
    int fd = notify_socket_open("10000000");
    struct http_script *server = http_script_start(http_answer_ok, NULL);
    struct http_watchdog *w;

    (void)state;
    assert_int_equal(http_watchdog_start(&w, "127.0.0.1:0", port_of(server), "/"), 0);
    assert_string_equal(notify_socket_next(fd, HANG_MS), "WATCHDOG_USEC=10000000");
    assert_string_equal(notify_socket_next(fd, HANG_MS), "WATCHDOG=1");
    http_watchdog_stop(w);
    http_script_stop(server);
    notify_socket_close(fd);
}

static void a_server_that_accepts_and_says_nothing_is_not_alive(void **state)
{
    int fd = notify_socket_open("100000");
    struct http_script *server = http_script_start(http_answer_nothing, NULL);
    struct http_watchdog *w;

    (void)state;
    assert_int_equal(http_watchdog_start(&w, "127.0.0.1:0", port_of(server), "/"), 0);
    assert_string_equal(notify_socket_next(fd, HANG_MS), "WATCHDOG_USEC=100000");
    assert_string_equal(notify_socket_next(fd, 300), "");
    http_watchdog_stop(w); /* ends the question that is being asked */
    assert_string_equal(notify_socket_next(fd, HANG_MS), "WATCHDOG_USEC=0");
    http_script_stop(server);
    notify_socket_close(fd);
}

static void without_systemd_there_is_none(void **state)
{
    struct http_watchdog *w;

    (void)state;
    assert_int_equal(http_watchdog_start(&w, "127.0.0.1:0", 1, "/"), 0);
    assert_null(w);
    http_watchdog_stop(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_answer_is_told),
        cmocka_unit_test(a_server_that_accepts_and_says_nothing_is_not_alive),
        cmocka_unit_test(without_systemd_there_is_none),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
