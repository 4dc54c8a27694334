/* The server needs a mount. What it does with one: web_routes.sh and web_page.sh. */
#include "fs/web/server.h"
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

static void a_folder_that_is_no_mount_is_refused(void **state)
{
    const struct web_config config = { .mountpoint = "/", .listen = "127.0.0.1:0" };
    char why[VS_WHY_BYTES];
    uint16_t port;

    (void)state;
    assert_int_equal(web_server_listen(&config, &port, why), -ENOENT);
    assert_non_null(strstr(why, "not a V-Stack mount"));
}

int main(void)
{
    const struct CMUnitTest tests[] = { cmocka_unit_test(a_folder_that_is_no_mount_is_refused) };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
