/* vstackfs doctor: what is wrong with a mount is said with the command that mends it, and the exit
 * code tells. */
#include "common/base/version.h"
#include "tests/support/cli_rig.h"
#include "tests/support/http_script.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

static void has(const char *text, const char *want)
{
    if (strstr(text, want) == NULL)
        fail_msg("no \"%s\" in\n%s", want, text);
}

static void what_is_wrong_with_a_mount_is_said_with_its_remedy(void **state)
{
    struct cli_rig *r = *state;

    cli_rig_write(r, ".vstack/metrics", "vstack_mount_info{version=\"0.0.0\"} 1\n");
    cli_rig_write(r, ".vstack/status",
                  "{\"state\":\"ok\",\"data\":\"/\",\"one_file_system\":true,"
                  "\"nodes\":[{\"id\":\"n1\",\"state\":\"up\",\"full\":true},"
                  "{\"id\":\"n3\",\"state\":\"up\",\"full\":true,\"bucket\":true},"
                  "{\"id\":\"n\\u001b2\",\"state\":\"down\"}]}");
    assert_int_equal(RUN(r, "doctor", r->mount), CLI_DEGRADED);
    has(r->out, "PROBLEM mount        the mount runs a version other");
    has(r->out, "PROBLEM stores       the disk of node n1 is full\n"
                "        fix:         delete files, or add a disk\n");
    has(r->out, "the bucket of node n3 has reached its quota");
    has(r->out, "node n\\x1b2 is down");
    has(r->out, "PROBLEM disks        all nodes are on one disk");
    assert_int_equal(RUN(r, "doctor", "--json", "--mount", r->mount), CLI_DEGRADED);
    has(r->out, "\"ok\":\tfalse");
    cli_rig_write(r, ".vstack/metrics",
                  "vstack_mount_info{version=\"" VS_VERSION "+unknown\"} 1\n");
    RUN(r, "doctor", r->mount);
    has(r->out, "ok      mount        the mount runs version " VS_VERSION "+unknown\n");
}

static void a_place_that_is_not_there_is_an_error(void **state)
{
    struct cli_rig *r = *state;

    assert_int_equal(RUN(r, "doctor", "/nowhere/at/all"), 1);
    has(r->err, "No such file");
}

static void say_time(struct script_conn *c)
{
    while (script_read(c))
        if (!script_say(c, "HTTP/1.1 200 OK\r\nDate: Thu, 01 Jan 1970 00:00:10 GMT\r\n"
                           "Content-Length: 0\r\n\r\n"))
            return;
}

static void a_clock_that_is_wrong_is_said(void **state)
{
    struct http_script *s = http_script_start(say_time, NULL);
    struct cli_rig *r = *state;
    char status[512];

    snprintf(status, sizeof(status),
             "{\"state\":\"ok\",\"cluster\":\"c\",\"metas\":[{\"id\":\"1\",\"url\":\"%s\"}],"
             "\"nodes\":[{\"id\":\"n1\",\"state\":\"up\",\"path\":\"/a/disk\"}]}",
             http_script_origin(s));
    cli_rig_write(r, ".vstack/metrics", "");
    cli_rig_write(r, ".vstack/status", status);
    assert_int_equal(RUN(r, "doctor", r->mount), CLI_DEGRADED);
    has(r->out, "PROBLEM clocks       the clock of 1 (http://127.0.0.1:");
    has(r->out, "fix:         sudo timedatectl set-ntp true");
    http_script_stop(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CLI_TEST(what_is_wrong_with_a_mount_is_said_with_its_remedy),
        CLI_TEST(a_place_that_is_not_there_is_an_error),
        CLI_TEST(a_clock_that_is_wrong_is_said),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
