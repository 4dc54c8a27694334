/* PUT /metas: the announcements that a node refuses. */
#include "tests/support/node_rig.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#define OWN   "\"cluster\":\"06060606060606060606060606060606\""
#define OTHER "\"cluster\":\"07070707070707070707070707070707\""
#define LIST  "\"epoch\":2,\"metas\":[{\"id\":1,\"url\":\"http://127.0.0.1:7101\"}]"

static int announce(struct node_rig *rig, const char *body)
{
    return raw_ask(rig->port, NULL,
                   "PUT /metas HTTP/1.1\r\nHost: h\r\nContent-Length: %zu\r\n\r\n%s", strlen(body),
                   body);
}

static void invalid_foreign_and_unneeded_lists_are_refused(void **state)
{
    struct node_rig *rig = *state;

    memset(rig->node.cluster.b, 6, VS_ID_BYTES);
    assert_int_equal(announce(rig, ""), 400);
    assert_int_equal(announce(rig, "[]"), 400);
    assert_int_equal(announce(rig, "{" LIST "}"), 400);
    assert_int_equal(announce(rig, "{" OWN "}"), 400);
    assert_int_equal(announce(rig, "{\"cluster\":\"06\"," LIST "}"), 400);
    assert_int_equal(announce(rig, "{" OTHER "," LIST "}"), 421);
    assert_int_equal(announce(rig, "{" OWN "," LIST "}"), 409);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(invalid_foreign_and_unneeded_lists_are_refused,
                                        node_rig_setup_disk, node_rig_teardown),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
