/* The host in the target of a request. */
#include "common/http/host.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

static void a_target_says_where_its_path_begins(void **state)
{
    static const struct {
        const char *target;
        size_t bytes;
    } rows[] = { { "/ping", 0 },       { "http://h:1/ping", 10 },
                 { "HTTP://h?x", 8 },  { "http://h HTTP/1.1", 8 },
                 { "http://", 7 },     { "http:/h", 0 },
                 { "*", 0 },           { "", 0 },
                 { "ftp://h/ping", 0 } };

    (void)state;
    for (unsigned i = 0; i < sizeof(rows) / sizeof(rows[0]); i++)
        assert_int_equal(http_host_prefix_bytes(rows[i].target, strlen(rows[i].target)),
                         rows[i].bytes);
    assert_int_equal(http_host_prefix_bytes("http://host/", 9), 9); /* as far as it is here */
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_target_says_where_its_path_begins),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
