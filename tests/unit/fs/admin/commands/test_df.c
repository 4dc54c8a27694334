/* vstackfs df: the room of the stores for people, and as the mount says it. */
#include "tests/support/cli_rig.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

static const char status[] =
    "{\"state\":\"ok\",\"mountpoint\":\"/mnt/videos\",\"space\":{\"file_bytes\":1073741824,"
    "\"room_bytes\":2147483648,\"size_bytes\":9000,\"used_bytes\":1790000000,\"free_bytes\":7000,"
    "\"chunks\":300,\"bytes\":1073741824,\"stored_bytes\":1789569707,\"removed_chunks\":2,"
    "\"forms\":[{\"redundancy\":\"rs:3+2\",\"chunks\":300,\"bytes\":1073741824,"
    "\"stored_bytes\":1789569707}],"
    "\"stores\":[{\"id\":\"n1\",\"state\":\"up\",\"size_bytes\":9000,\"used_bytes\":2048,"
    "\"free_bytes\":7000}]}}";

static void the_sums_are_for_everybody_and_details_for_who_asks(void **state)
{
    struct cli_rig *r = *state;

    cli_rig_write(r, ".vstack/status", status);
    assert_int_equal(RUN(r, "df", r->mount), 0);
    assert_non_null(strstr(r->out, "/mnt/videos: 1.0 GiB stored, space for 2.0 GiB more\n"));
    assert_non_null(strstr(r->out, "\nall                     8.8 KiB    1.7 GiB    6.8 KiB\n"));
    assert_non_null(strstr(r->out, "2 chunks of deleted files are awaiting"));
    assert_null(strstr(r->out, "n1"));
    assert_null(strstr(r->out, "rs:3+2"));
    assert_int_equal(RUN(r, "df", "-v", r->mount), 0);
    assert_non_null(strstr(r->out, "\nn1          up          8.8 KiB    2.0 KiB    6.8 KiB\n"));
    assert_non_null(strstr(r->out, "\nrs:3+2           300    1.0 GiB    1.7 GiB       1.67\n"));
}

static void json_is_what_the_mount_says(void **state)
{
    struct cli_rig *r = *state;
    struct vs_json *j = NULL;

    cli_rig_write(r, ".vstack/status", status);
    assert_int_equal(RUN(r, "df", "--json", "--mount", r->mount), 0);
    assert_int_equal(vs_json_parse(r->out, strlen(r->out), &j), 0);
    assert_int_equal(cli_number(j, "removed_chunks"), 2);
    assert_int_equal(vs_json_count(vs_json_get(j, "stores")), 1);
    vs_json_free(j);
}

static void without_metadata_there_is_a_reason(void **state)
{
    struct cli_rig *r = *state;

    cli_rig_write(r, ".vstack/status", "{\"state\":\"down\",\"advice\":\"start the replicas\"}");
    assert_int_equal(RUN(r, "df", r->mount), 1);
    assert_non_null(strstr(r->err, "start the replicas"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CLI_TEST(the_sums_are_for_everybody_and_details_for_who_asks),
        CLI_TEST(json_is_what_the_mount_says),
        CLI_TEST(without_metadata_there_is_a_reason),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
