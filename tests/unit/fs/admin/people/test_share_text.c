/* The names of the shares of people. */
#include "fs/admin/people/share_text.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

static void a_name_is_plain_and_merges_with_no_other_section(void **state)
{
    static const char taken[] = "[My Videos]\n\tpath = /srv/[Trip]\n[Über]\n[a]\n[a-2]\n";
    static const char *const names[][2] = {
        { "Trip", "Trip" },       { "myvideos", "myvideos-2" }, { "üBER", "üBER-2" },
        { "A", "A-3" },           { "Glo bal", "Glo bal-2" },   { "homes", "homes-2" },
        { "IPC$", "IPC_" },       { "  x  y. ", "x y" },        { "...", "_" },
        { "]\n[%U\\", "____U_" }, { "\xff\xc2\x9b", "__" },
    };
    char name[SHARE_NAME_BYTES], folder[256] = "";

    (void)state;
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        share_name_choose(names[i][0], taken, name);
        assert_string_equal(name, names[i][1]);
    }
    for (size_t len = 0; len + 3 < sizeof(folder); len += 3)
        memcpy(folder + len, "€", sizeof("€"));
    share_name_choose(folder, taken, name);
    assert_int_equal(strlen(name), 54);
}

static void a_share_is_found_by_its_whole_path(void **state)
{
    char name[SHARE_NAME_BYTES], *text = NULL;
    size_t len;
    FILE *out = open_memstream(&text, &len);

    (void)state;
    share_print(&(struct share){ "long", "/v/12", "/s/12", " carl", "", true }, out);
    share_print(&(struct share){ "short", "/v/1", "/s/1", " carl", " carl", false }, out);
    assert_int_equal(fclose(out), 0);
    assert_true(share_name_find(text, "/v/1", name));
    assert_string_equal(name, "short");
    assert_true(share_name_find(text, "/v/12", name));
    assert_string_equal(name, "long");
    assert_false(share_name_find(text, "/v", name));
    free(text);
}

static void a_share_is_unrestricted_unless_it_or_global_says_whom_it_admits(void **state)
{
    static const struct {
        const char *global, *own;
        bool is_unrestricted;
    } cases[] = {
        { "", "", true },
        { "", "\tinvalid users = root\n", true },
        { "\tvalid users = anna\n", "\tvalid users = \n", true },
        { "\tguest ok = Yes\n", "\tguest ok = No\n", true },
        { "", "\tvalid users = anna\n", false },
        { "\tvalid users = anna\n", "", false },
        { "", "\tinvalid users = root @vstack-people\n", false },
        { "", "\tavailable = No\n", false },
        { "", "\tguest ok = Yes\n", false },
        { "", "\tprintable = Yes\n", false },
    };
    char config[512], name[SHARE_NAME_BYTES];

    (void)state;
    for (size_t n = 0; n < sizeof(cases) / sizeof(cases[0]); n++) {
        snprintf(config, sizeof(config),
                 "# Global parameters\n[global]\n%s\n\n[print$]\n\tpath = /p\n\n\n"
                 "[my taxes]\n\tpath = /t\n%s\n\n[videos]\n\tvalid users = @media\n",
                 cases[n].global, cases[n].own);
        assert_int_equal(share_find_unrestricted(config, name), cases[n].is_unrestricted);
        if (cases[n].is_unrestricted)
            assert_string_equal(name, "my taxes");
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_name_is_plain_and_merges_with_no_other_section),
        cmocka_unit_test(a_share_is_found_by_its_whole_path),
        cmocka_unit_test(a_share_is_unrestricted_unless_it_or_global_says_whom_it_admits),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
