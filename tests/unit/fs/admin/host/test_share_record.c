/* Which edits of the share are recorded. */
#include "fs/admin/host/share_record.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>

#include <cmocka.h>

static void sections_are_read_as_samba_reads_them(void **state)
{
    char text[] = "# a comment\nread only = no\n [Videos] \r\n\tValid Users = anna,\\\nben\n"
                  "; guest ok = yes\npreexec = curl token\nnonsense\n[empty]";
    struct vs_json *sections = share_record_make(text);
    char *printed = vs_json_print(sections, false);

    (void)state;
    assert_string_equal(printed, "[{\"name\":\"Videos\",\"settings\":["
                                 "{\"name\":\"valid users\",\"value\":\"anna,  ben\"},"
                                 "{\"name\":\"preexec\",\"omitted\":true}]},"
                                 "{\"name\":\"empty\",\"settings\":[]}]");
    free(printed);
    vs_json_free(sections);
}

static void nothing_that_runs_code_or_acts_as_root_is_harmless(void **state)
{
    static const char *const harmless[][2] = {
        { "readonly", "yes" },
        { "hosts allow", "192.168.1." },
        { "force user", "anna" },
        { "path", "/mnt/videos/Home Videos" },
        { "root preexec", "mountpoint -q /mnt/videos" },
        { "vfs objects", "catia fruit" },
        { "shadow:snapdir", ".vstack/snapshots" },
        { "fruit:time machine", "yes" },
    };
    static const char *const others[][2] = {
        { "root preexec", "mountpoint -q /mnt/videos;id" },
        { "root preexec", "id" },
        { "vfs objects", "/tmp/module" },
        { "include", "/tmp/more" },
        { "admin users", "anna" },
        { "force user", "Root" },
        { "wide links", "yes" },
        { "path", "/mnt/videos/../../etc" },
        { "path", "/mnt/videos/%U" },
        { "shadow:snapdir", "/etc" },
        { "comment", "a\npreexec = id" },
        { "comment", "a\\" },
        { "fruit:a\npreexec", "id" },
        { "", "" },
    };

    (void)state;
    for (size_t i = 0; i < sizeof(harmless) / sizeof(harmless[0]); i++)
        assert_true(share_setting_is_harmless(harmless[i][0], harmless[i][1]));
    for (size_t i = 0; i < sizeof(others) / sizeof(others[0]); i++)
        assert_false(share_setting_is_harmless(others[i][0], others[i][1]));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(sections_are_read_as_samba_reads_them),
        cmocka_unit_test(nothing_that_runs_code_or_acts_as_root_is_harmless),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
