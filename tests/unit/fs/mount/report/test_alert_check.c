/* alert_check: what an alert takes from a status report. */
#include "fs/mount/report/alert_check.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

static void read_report(const char *text, struct alert_status *ret)
{
    struct vs_json *j;

    assert_int_equal(vs_json_parse(text, strlen(text), &j), 0);
    *ret = (struct alert_status){ .verdict.state = VERDICT_DEGRADED };
    alert_status_read(ret, j);
    vs_json_free(j);
}

static void a_node_with_a_warning_is_affected(void **state)
{
    struct alert_status s;

    read_report("{\"nodes\":[{\"id\":\"n1\",\"state\":\"up\",\"warning\":\"\"},"
                "{\"id\":\"n2\",\"state\":\"up\",\"warning\":\"8 pending sectors\"},"
                "{\"id\":\"n3\",\"state\":\"draining\"},{\"id\":\"n4\",\"state\":\"down\"},"
                "{\"id\":\"n5\",\"state\":\"up\",\"error\":\"EIO\"}]}",
                &s);
    assert_string_equal(s.nodes, "n2 n4 n5");
    assert_false(s.is_space_known);
    (void)state;
}

static void each_file_takes_one_short_line(void **state)
{
    struct alert_status s;
    char text[1024];

    snprintf(text, sizeof(text), "{\"lost_files\":[\"a\\nb\",\"%0500d.mkv\"]}", 0);
    read_report(text, &s);
    snprintf(text, sizeof(text), "a?b\n...%0*d.mkv", ALERT_PATH_BYTES - 4, 0);
    assert_string_equal(s.files, text);
    assert_int_equal(s.files_named, 2);
    (void)state;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_node_with_a_warning_is_affected),
        cmocka_unit_test(each_file_takes_one_short_line),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
