/* Certificates that end soon are reported. */
#include "meta/report/ending.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#define DAY_S 86400

static struct ending two(void)
{
    struct ending e = { .count = 2 };

    assert_int_equal(http_member_parse("node/n1", &e.member[0]), 0);
    assert_int_equal(http_member_parse("client/anna", &e.member[1]), 0);
    e.member[0].ends_s = 10 * DAY_S;
    e.member[1].ends_s = 5 * DAY_S;
    return e;
}

static void several_replicas_name_each_member_once(void **state)
{
    const struct ending e = two();
    struct ending all = { .count = 0 }, back;
    struct vs_json *j = vs_json_object();

    (void)state;
    ending_to_json(&e, j);
    ending_from_json(j, &back);
    assert_int_equal(back.count, 2);
    ending_add(&all, &back);
    ending_add(&all, &e);
    assert_int_equal(all.count, 2);
    assert_string_equal(all.member[1].name, "client/anna");
    assert_int_equal(all.member[1].ends_s, 5 * DAY_S);
    vs_json_free(j);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(several_replicas_name_each_member_once),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
