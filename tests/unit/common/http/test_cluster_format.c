/* cluster_format: what a client makes of the format that a response names. */
#include "common/base/err.h"
#include "common/http/cluster_format.h"
#include "tests/support/http_rig.h"
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

static void say_without_format(struct script_conn *c)
{
    c->omits_format = true;
    if (script_read(c) && strcmp(script_header(c, CLUSTER_FORMAT_HEADER), "13") == 0)
        script_say(c, "HTTP/1.1 %s\r\nContent-Length: 0\r\n\r\n", (const char *)c->arg);
}

static void a_member_with_another_cluster_format_is_refused(void **state)
{
    static const struct {
        const char *head;
        int status;
    } rows[] = {
        { "200 OK\r\nvstack-format: 13", 0 },
        { "200 OK", -VS_EOTHER_FORMAT },
        { "200 OK\r\nVStack-Format: 14", -VS_EOTHER_FORMAT },
        { "200 OK\r\nVStack-Format: 1", -VS_EOTHER_FORMAT },
        { "200 OK\r\nVStack-Format: 14\r\nVStack-Format: 13", -VS_EOTHER_FORMAT },
        { "426 Upgrade Required\r\nVStack-Format: 14", -VS_EOTHER_FORMAT },
        { "426 Upgrade Required", -VS_EOTHER_FORMAT },
        { "502 Bad Gateway", 0 },
    };
    struct http_rig *f = *state;

    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        struct http_call *c = http_call_new();

        http_rig_serve(f, say_without_format, (void *)rows[i].head);
        assert_int_equal(http_call_run(f, c), rows[i].status);
        http_call_free(c);
        http_rig_leave(f);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_member_with_another_cluster_format_is_refused,
                                        http_rig_setup, http_rig_teardown),
    };

    signal(SIGPIPE, SIG_IGN); /* as in the daemons */
    return cmocka_run_group_tests_name("cluster_format", tests, NULL, NULL);
}
