/* cpu_aes: OpenSSL's settings of real processors. */
#include "common/crypt/cpu_aes.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static void x86_has_aes_in_bit_57(void **state)
{
    (void)state;
    assert_true(cpu_settings_have_aes("CPUINFO: OPENSSL_ia32cap=0xfffa32034f8bffff:0xd19e4fbb"));
    assert_false(cpu_settings_have_aes("CPUINFO: OPENSSL_ia32cap=0xfdfa32034f8bffff:0xd19e4fbb"));
}

static void arm_has_aes_in_bit_2(void **state)
{
    (void)state;
    assert_true(cpu_settings_have_aes("CPUINFO: OPENSSL_armcap=0xbd"));
    assert_false(cpu_settings_have_aes("CPUINFO: OPENSSL_armcap=0x81"));
}

static void an_unknown_processor_keeps_aes(void **state)
{
    (void)state;
    assert_true(cpu_settings_have_aes("CPUINFO: N/A"));
    assert_true(cpu_settings_have_aes(NULL));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(x86_has_aes_in_bit_57),
        cmocka_unit_test(arm_has_aes_in_bit_2),
        cmocka_unit_test(an_unknown_processor_keeps_aes),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
