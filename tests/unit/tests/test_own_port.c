/* A port of a test is not given to anybody else. */
#include "tests/support/own_port.h"

#include "common/http/listen.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <unistd.h>

#include <cmocka.h>

#define OWN   100
#define DRAWS 5000 /* If the ports were free, dozens of these would get one of them. */

static uint16_t listen_once(uint16_t port)
{
    char address[32], why[VS_WHY_BYTES];
    int fd;

    snprintf(address, sizeof(address), "127.0.0.1:%u", port);
    assert_int_equal(http_listen(address, false, &fd, &port, why), 0);
    close(fd);
    return port;
}

static void only_a_server_that_names_the_port_gets_it(void **state)
{
    static bool is_own[UINT16_MAX + 1];

    (void)state;
    for (unsigned i = 0; i < OWN; i++) {
        uint16_t port = own_port();

        assert_int_equal(listen_once(port), port);
        is_own[port] = true;
    }
    for (unsigned i = 0; i < DRAWS; i++)
        assert_false(is_own[listen_once(0)]);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_a_server_that_names_the_port_gets_it),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
