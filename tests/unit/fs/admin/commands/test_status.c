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
    "{\"state\":\"degraded\",\"summary\":\"bring the disk back\",\"mountpoint\":\"/mnt/videos\","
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
    assert_non_null(strstr(r->out, "  files     3, 1000 B\n"));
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

    cli_rig_write(r, ".vstack/status",
                  "{\"state\":\"lost\",\"problems\":[{\"title\":\"7 files cannot be read\","
                  "\"files\":[\"a/film.mkv\",\"b\\n! c\"],\"files_count\":7}]}");
    assert_int_equal(RUN(r, "status", "--mount", r->mount), CLI_LOST);
    assert_non_null(strstr(r->out, "! 7 files cannot be read\n  - a/film.mkv\n  - b?! c\n"
                                   "  and 5 more\n"));
}

static void the_facts_are_summed_up_above_the_table_of_disks(void **state)
{
    struct cli_rig *r = *state;

    cli_rig_write(
        r, ".vstack/status",
        "{\"mountpoint\":\"/m\",\"state\":\"ok\",\"summary\":\"all is well\",\"files\":48210,"
        "\"logical_bytes\":3072,\"new_files_stored_as\":\"rs:3+2\","
        "\"trash\":{\"days\":7,\"bytes\":1024},"
        "\"tolerates\":{\"disks\":2,\"of_disks\":12,\"machines\":0,\"of_machines\":1},"
        "\"space\":{\"file_bytes\":3072,\"room_bytes\":1024,\"days_left\":420},\"nodes\":["
        "{\"id\":\"n1\",\"state\":\"up\",\"path\":\"/"
        "disk1\",\"serial\":\"ZX21K4QF\",\"fragments\":1,"
        "\"total_bytes\":4096,\"free_bytes\":1024,\"temperature_c\":31,\"idle\":true}]}");
    assert_int_equal(RUN(r, "status", "--mount", r->mount), 0);
    assert_string_equal(
        r->out, "/m: ok: all is well\n\n"
                "  survives  the loss of any 2 of 12 disks, but not of this machine\n"
                "  space     75 % full, 100 % with the trash; 1.0 KiB free, for about 14 months\n"
                "  files     48,210, 3.0 KiB; trash 1.0 KiB, kept up to 7 days\n"
                "  scheme    new files are stored as rs:3+2\n"
                "  mirror    none\n"
                "  scrub     not finished on all disks yet\n\n"
                "  disk   state    path    serial          size   full   temp\n"
                "  n1     up       /disk1  ZX21K4QF     4.0 KiB   75 %  31 °C  idle\n");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CLI_TEST(json_is_passed_on_whole),
        CLI_TEST(people_get_a_sentence_and_a_line_per_store),
        CLI_TEST(the_exit_code_tells_the_state),
        CLI_TEST(lost_files_are_named_and_counted),
        CLI_TEST(the_facts_are_summed_up_above_the_table_of_disks),
        CLI_TEST(what_makes_no_sense_is_an_error),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
