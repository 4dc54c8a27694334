/* vstackfs status: the mount's own words, as they are or for people. */
#include "tests/support/cli_rig.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

static const char status[] =
    "{\"state\":\"degraded\",\"advice\":\"bring the disk back\",\"mountpoint\":\"/mnt/videos\","
    "\"files\":3,\"chunks\":40,\"chunks_degraded\":7,\"chunks_lost\":2,\"logical_bytes\":1000,"
    "\"fragment_bytes\":1700,\"new_files_stored_as\":\"rs:2+2\",\"nodes\":["
    "{\"id\":\"n1\",\"state\":\"up\",\"path\":\"/disk/1\"},"
    "{\"id\":\"n2\",\"state\":\"down\",\"path\":\"/disk/2\",\"why\":\"no store here\"}]}\n";

static void json_is_passed_on_whole(void **state)
{
    struct cli_rig *r = *state;
    struct vs_json *j = NULL;
    char *text;

    cli_rig_write(r, ".vstack/status", status);
    assert_int_equal(RUN(r, "status", "--json", "--mount", r->mount), CLI_DEGRADED);
    assert_int_equal(vs_json_parse(status, strlen(status), &j), 0);
    text = vs_json_print(j, true);
    assert_memory_equal(r->out, text, strlen(text));
    assert_string_equal(r->out + strlen(text), "\n");
    free(text);
    vs_json_free(j);
}

static void people_get_a_sentence_and_a_line_per_store(void **state)
{
    struct cli_rig *r = *state;

    cli_rig_write(r, ".vstack/status", status);
    assert_int_equal(RUN(r, "status", "--mount", r->mount), CLI_DEGRADED);
    assert_non_null(strstr(r->out, "/mnt/videos: degraded: bring the disk back\n"));
    assert_non_null(strstr(r->out, "files 3, size 1000 B, on disk 1.7 KiB"));
    assert_non_null(strstr(r->out, "chunks 40, degraded 7, lost 2"));
    assert_non_null(strstr(r->out, "stored as rs:2+2"));
    assert_non_null(strstr(r->out, "n1     up       /disk/1\n"));
    assert_non_null(strstr(r->out, "n2     down     /disk/2  no store here\n"));
}

static void what_makes_no_sense_is_an_error(void **state)
{
    struct cli_rig *r = *state;

    cli_rig_write(r, ".vstack/status", "{");
    assert_int_equal(RUN(r, "status", "--mount", r->mount), 1);
    assert_non_null(strstr(r->err, "unexpected response"));
    cli_rig_write(r, ".vstack/status", "{}"); /* nothing known is not well, and no crash */
    assert_int_equal(RUN(r, "status", "--mount", r->mount), 1);
    assert_non_null(strstr(r->err, "unknown state"));
    cli_rig_write(r, ".vstack/status", "{\"nodes\":7,\"files\":\"x\",\"state\":[]}");
    assert_int_equal(RUN(r, "status", "--mount", r->mount), 1);
}

static void the_exit_code_tells_the_state(void **state)
{
    static const struct {
        const char *status;
        int code;
    } cases[] = { { "{\"state\":\"ok\"}", 0 },
                  { "{\"state\":\"degraded\"}", 3 },
                  { "{\"state\":\"lost\"}", 4 },
                  { "{\"state\":\"down\"}", 4 } };
    struct cli_rig *r = *state;

    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        cli_rig_write(r, ".vstack/status", cases[i].status);
        assert_int_equal(RUN(r, "status", "--mount", r->mount), cases[i].code);
        assert_int_equal(RUN(r, "status", "--json", "--mount", r->mount), cases[i].code);
    }
    assert_int_equal(RUN(r, "status", "--help"), 0);
    assert_non_null(strstr(r->out, "3  Degraded"));
}

static void lost_files_are_named_and_counted(void **state)
{
    struct cli_rig *r = *state;

    cli_rig_write(
        r, ".vstack/status",
        "{\"state\":\"lost\",\"lost_files\":[\"a/film.mkv\",\"b\"],\"lost_files_count\":7}");
    assert_int_equal(RUN(r, "status", "--mount", r->mount), CLI_LOST);
    assert_non_null(strstr(r->out, "  cannot be read whole: a/film.mkv\n"));
    assert_non_null(strstr(r->out, "  and 5 more; vstackfs fsck lists them all"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CLI_TEST(json_is_passed_on_whole),
        CLI_TEST(people_get_a_sentence_and_a_line_per_store),
        CLI_TEST(the_exit_code_tells_the_state),
        CLI_TEST(lost_files_are_named_and_counted),
        CLI_TEST(what_makes_no_sense_is_an_error),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
