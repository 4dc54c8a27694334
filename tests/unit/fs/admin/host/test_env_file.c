/* The syntax of EnvironmentFile=, as systemd.exec(5) describes it. */
#include "fs/admin/host/env_file.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

static void a_value_is_read_as_systemd_reads_it(void **state)
{
    static const char *const rows[][2] = {
        { "A=", "" },
        { "  A = b  c \r\n", "b  c" },
        { "A=b \\\n  c\n", "b   c" },
        { "A=b\\ \n", "b " },
        { "A=b\\", "b" },
        { "A=\"b\n c \"\n", "b\n c " },
        { "A=\"b\\\"\\c\"", "b\"\\c" },
        { "A='b\\' \"c\" d", "b\\cd" },
        { "A=--disk \"b c\"", "--disk \"b c\"" },
        { "A=b # c", "b # c" },
    };
    struct env_entry entry;

    (void)state;
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        struct env_reader reader = { .rest = rows[i][0] };

        assert_true(env_file_next(&reader, &entry));
        assert_string_equal(entry.key, "A");
        assert_string_equal(entry.value, rows[i][1]);
        assert_false(env_file_next(&reader, &entry));
    }
}

static void long_keys_and_values_stay_within_their_buffers(void **state)
{
    char text[3 * ENV_VALUE_BYTES] = "";
    struct env_entry entry;

    (void)state;
    memset(text, 'A', sizeof(text) - 1);
    text[ENV_KEY_BYTES] = '=';
    assert_true(env_file_next(&(struct env_reader){ .rest = text }, &entry));
    assert_int_equal(entry.kind, ENV_STRAY);
    assert_true(env_file_next(&(struct env_reader){ .rest = text + 1 }, &entry));
    assert_int_equal(strlen(entry.key), ENV_KEY_BYTES - 1);
    assert_int_equal(strlen(entry.value), ENV_VALUE_BYTES - 1);
}

/* A file is rewritten from its entries, so none may lose a byte. */
static void the_entries_of_every_short_text_cover_it(void **state)
{
    static const char alphabet[8] = { 'A', '=', '\\', '\n', '"', '\'', ' ', '#' };
    enum { TAIL_BYTES = 5 };

    (void)state;
    for (unsigned number = 0; number < 1u << (3 * TAIL_BYTES); number++) {
        char text[2 + TAIL_BYTES + 1] = "A=";
        const char *expected = text;
        struct env_entry entry;

        for (unsigned i = 0; i < TAIL_BYTES; i++)
            text[2 + i] = alphabet[(number >> (3 * i)) % 8];
        for (struct env_reader reader = { .rest = text }; env_file_next(&reader, &entry);) {
            assert_ptr_equal(entry.text, expected);
            expected += entry.text_len;
            if (*expected == '\n')
                expected++;
        }
        assert_ptr_equal(expected, text + strlen(text));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_value_is_read_as_systemd_reads_it),
        cmocka_unit_test(long_keys_and_values_stay_within_their_buffers),
        cmocka_unit_test(the_entries_of_every_short_text_cover_it),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
