/* vstackfs plan: sizes, the schemes that are listed, and the recommendation. */
#include "fs/admin/commands/plan.h"

#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#define TB UINT64_C(1000000000000)

static struct plan_disks disks;
static struct plan plan;

/* `line` has the operands, separated by blanks. */
static int plan_of(const char *line, const char *data)
{
    static struct cli_args a;
    char words[128], *word, *rest = words;
    int r;

    snprintf(words, sizeof(words), "%s", line);
    a = (struct cli_args){ .data = data };
    while ((word = strsep(&rest, " ")) != NULL)
        a.rest[a.rest_count++] = word;
    memset(&disks, 0, sizeof(disks));
    r = plan_disks_find(&a, &disks);
    if (r == 0)
        plan_compare(&disks, &plan);
    return r;
}

static const char *listed(const char *line)
{
    static char all[PLAN_SCHEMES_MAX * VS_FORM_BYTES];
    char text[VS_FORM_BYTES];
    int len = 0;

    assert_int_equal(plan_of(line, NULL), 0);
    for (unsigned i = 0; i < plan.count; i++) {
        vs_redundancy_to_text(&plan.schemes[i].red, text);
        len += snprintf(all + len, sizeof(all) - (size_t)len, " %s", text);
    }
    return all + 1;
}

static const char *recommended(const char *line, const char *data)
{
    static char text[VS_FORM_BYTES];

    assert_int_equal(plan_of(line, data), 0);
    if (plan.recommended == NULL)
        return "none";
    vs_redundancy_to_text(&plan.recommended->red, text);
    return text;
}

static void sizes_are_decimal_unless_they_say_otherwise(void **state)
{
    static const char *const invalid[] = { "", "20", "T", "20t", "20Tb", "20Ti", "-1T", "1.2.3T" };
    uint64_t bytes;

    (void)state;
    assert_int_equal(plan_size_parse("20T", &bytes), 0);
    assert_int_equal(bytes, 20 * TB);
    assert_int_equal(plan_size_parse("1.92TB", &bytes), 0);
    assert_int_equal(bytes, 192 * TB / 100);
    assert_int_equal(plan_size_parse("4TiB", &bytes), 0);
    assert_int_equal(bytes, UINT64_C(4) << 40);
    assert_int_equal(plan_size_parse("999999999999999P", &bytes), -ERANGE);
    for (unsigned i = 0; i < sizeof(invalid) / sizeof(invalid[0]); i++)
        assert_int_equal(plan_size_parse(invalid[i], &bytes), -EINVAL);
    assert_int_equal(plan_of("0x4T", NULL), 1);
    assert_int_equal(plan_of("0T", NULL), 1);
    assert_int_equal(plan_of("1024x4T 4T", NULL), 1);
    assert_int_equal(plan_of("4T", "much"), 1);
}

static void only_schemes_that_gain_something_are_listed(void **state)
{
    (void)state;
    assert_string_equal(listed("4T"), "replicate:1");
    assert_string_equal(listed("2x4T"), "replicate:2");
    assert_string_equal(listed("4x4T"), "rs:2+2 rs:2+1 rs:3+1");
    assert_string_equal(listed("20T 20T 8T 4T 4T"), "rs:3+2");
    assert_string_equal(listed("8x20T"), "rs:3+2 rs:4+2 rs:5+2 rs:6+2 rs:3+3 rs:4+3 rs:5+3");
    assert_string_equal(listed("6x20T 2x1T"), "rs:3+2 rs:4+2 rs:3+3");
}

static void the_columns_follow_from_the_disks(void **state)
{
    const struct plan_scheme *s = plan.schemes;

    (void)state;
    assert_int_equal(plan_of("8x20T", "100T"), 0);
    assert_int_equal(s[0].capacity_bytes, 96 * TB / 100 * 95);
    assert_int_equal(s[3].capacity_bytes, 120 * TB / 100 * 95);
    assert_true(!s[0].fits && s[0].has_spare && s[3].fits && !s[3].has_spare);
    assert_float_equal(s[0].whole_share, 46.0 / 56, 1e-6);
    assert_float_equal(s[3].whole_share, 0, 1e-6);
    assert_int_equal(s[4].survives, 3);
    assert_in_range(s[0].memory_bytes / (s[0].capacity_bytes / TB), 11000000, 13000000);
    assert_in_range(s[3].memory_bytes / (s[3].capacity_bytes / TB), 10000000, 13000000);
    assert_int_equal(plan_of("1000x20T", NULL), 0);
    assert_int_equal(s[0].capacity_bytes, 12000 * TB / 100 * 95);
}

static void nodes_that_share_a_disk_fail_together(void **state)
{
    (void)state;
    assert_int_equal(plan_of("6x4T", NULL), 0);
    for (unsigned shared = 1; shared <= 2; shared++) {
        disks.physical[shared] = disks.physical[0];
        plan_compare(&disks, &plan);
        assert_int_equal(plan.physical_disks, 6 - shared);
        assert_int_equal(plan.schemes[0].survives, 2 - shared);
    }
}

static void the_narrowest_scheme_with_headroom_is_recommended(void **state)
{
    (void)state;
    assert_string_equal(recommended("12x20T", NULL), "rs:3+2");
    assert_string_equal(recommended("12x20T", "100T"), "rs:3+2");
    assert_string_equal(recommended("12x20T", "130T"), "rs:6+2");
    assert_string_equal(recommended("8x20T", "108T"), "rs:6+2");
    assert_string_equal(recommended("8x20T", "115T"), "none");
    assert_string_equal(recommended("4x4T", "7T"), "rs:2+2");
    assert_string_equal(recommended("4x4T", "8T"), "rs:3+1");
}

static void a_library_keeps_its_scheme_and_its_chunks(void **state)
{
    (void)state;
    assert_int_equal(plan_of("12x20T", "10T"), 0);
    snprintf(disks.mount, sizeof(disks.mount), "/mnt");
    disks.configured = (struct vs_redundancy){ VS_RED_RS, 7, 2 };
    disks.chunk_bytes = 200 * TB;
    disks.chunks = 1000;
    plan_compare(&disks, &plan);
    assert_true(plan.recommended->is_current);
    assert_int_equal(plan.recommended->red.k, 7);
    assert_int_equal(plan.recommended->memory_bytes * 5, plan.schemes[0].memory_bytes * 9);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(sizes_are_decimal_unless_they_say_otherwise),
        cmocka_unit_test(only_schemes_that_gain_something_are_listed),
        cmocka_unit_test(the_columns_follow_from_the_disks),
        cmocka_unit_test(nodes_that_share_a_disk_fail_together),
        cmocka_unit_test(the_narrowest_scheme_with_headroom_is_recommended),
        cmocka_unit_test(a_library_keeps_its_scheme_and_its_chunks),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
