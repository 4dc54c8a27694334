/* The room that chunks take, by their redundancy. */
#include "common/base/cleanup.h"
#include "meta/model/form_sums.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static void add(struct form_sums *s, const struct place_value *v)
{
    const struct chunk_set one = chunk_set_of(v);

    form_sums_add(s, &one);
}

static void each_redundancy_has_its_sums(void **state)
{
    const struct place_value rs = { .red = { VS_RED_RS, 3, 2 }, .chunk_bytes = 3000 };
    const struct place_value copies = { .red = { VS_RED_REPLICATE, 1, 2 }, .chunk_bytes = 100 };
    struct form_sums s = { .count = 0 };
    struct vs_json *j;

    (void)state;
    add(&s, &rs);
    add(&s, &copies);
    add(&s, &rs);
    assert_true(s.all.chunks == 3 && s.all.bytes == 6100 && s.all.stored_bytes == 10300);
    j = form_sums_json(&s);
    {
        VS_AUTO_FREE char *text = vs_json_print(j, false);

        assert_string_equal(text, "[{\"redundancy\":\"rs:3+2\",\"chunks\":2,\"bytes\":6000,"
                                  "\"stored_bytes\":10000,\"overhead\":1.6666666666666667},"
                                  "{\"redundancy\":\"replicate:3\",\"chunks\":1,\"bytes\":100,"
                                  "\"stored_bytes\":300,\"overhead\":3}]");
    }
    vs_json_free(j);
}

static void nothing_has_no_overhead(void **state)
{
    struct form_sums s = { .count = 0 };
    struct vs_json *j = vs_json_object();
    VS_AUTO_FREE char *text = NULL;

    (void)state;
    form_sum_json(&s.all, j);
    text = vs_json_print(j, false);
    assert_string_equal(text, "{\"chunks\":0,\"bytes\":0,\"stored_bytes\":0,\"overhead\":1}");
    vs_json_free(j);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_redundancy_has_its_sums),
        cmocka_unit_test(nothing_has_no_overhead),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
