/* Joined CRCs equal those of the bytes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "common/base/crc.h"
#include "common/base/crc_join.h"

static void a_message_may_be_cut_anywhere(void **state)
{
    const char text[] = "123456789";

    (void)state;
    for (size_t cut = 0; cut <= 9; cut++)
        assert_int_equal(
            vs_crc32c_join(vs_crc32c(0, text, cut), vs_crc32c(0, text + cut, 9 - cut), 9 - cut),
            0xE3069283);
}

static void a_hole_counts_as_zeros(void **state)
{
    static const uint8_t zeros[100003];

    (void)state;
    assert_int_equal(vs_crc32c_zeros(7, sizeof(zeros)), vs_crc32c(7, zeros, sizeof(zeros)));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_message_may_be_cut_anywhere),
        cmocka_unit_test(a_hole_counts_as_zeros),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
