/* The text in which a folder keeps its grants. */
#include "fs/mount/inode/grant.h"
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

static void only_whole_grants_are_valid(void **state)
{
    static const char *const faults[] = {
        "",
        "none",
        "none 1 1 ben",
        "own 1 1 ben",
        "read 0 1 root",
        "read 1 ben",
        "read -1 1 ben",
        "read 4294967295 1 ben",
        "read 4294967297 1 ben",
        "read 1 1 ",
        "read 1 1 Ben",
        "read 1 1 ben\n",
        "read 1 1 ben carl",
        "read 1 1 ben,",
        ",read 1 1 ben",
        "read 1 1 ben,,read 2 2 carl",
        "read 1 1 abcdefghijklmnopqrstuvwxyz0123456",
    };

    (void)state;
    assert_true(grants_are_valid("read 1 0 ben,write 4294967294 4294967294 c.a_r-l2"));
    for (size_t i = 0; i < sizeof(faults) / sizeof(faults[0]); i++)
        assert_false(grants_are_valid(faults[i]));
}

/* On a new system disk two people can have each other's ids for a moment. */
static void a_change_touches_only_its_own_name(void **state)
{
    static const char both[] = "read 1 1 ben,write 2 2 benno";
    char text[GRANTS_TEXT_BYTES];

    (void)state;
    assert_int_equal(grants_replace(both, &(struct grant){ "ben", 2, 3, GRANT_WRITE }, text), 0);
    assert_string_equal(text, "write 2 2 benno,write 2 3 ben");
    assert_int_equal(grants_replace(both, &(struct grant){ .name = "benno" }, text), 0);
    assert_string_equal(text, "read 1 1 ben");
    assert_int_equal(grants_replace("read 1 1 ben", &(struct grant){ .name = "ben" }, text), 0);
    assert_string_equal(text, GRANTS_NONE);
    assert_int_equal(grants_replace(both, &(struct grant){ "a,b", 3, 3, GRANT_READ }, text),
                     -EINVAL);
}

static void a_full_text_is_refused_and_not_cut(void **state)
{
    struct grant g = { .uid = 4000000000, .gid = 4000000000, .access = GRANT_WRITE };
    char text[GRANTS_TEXT_BYTES] = "", next[GRANTS_TEXT_BYTES];

    (void)state;
    for (unsigned n = 0; n <= 33; n++) {
        snprintf(g.name, sizeof(g.name), "p%031u", n);
        assert_int_equal(grants_replace(text, &g, next), n < 33 ? 0 : -E2BIG);
        if (n < 33)
            memcpy(text, next, sizeof(text));
        assert_true(grants_are_valid(text));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_whole_grants_are_valid),
        cmocka_unit_test(a_change_touches_only_its_own_name),
        cmocka_unit_test(a_full_text_is_refused_and_not_cut),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
