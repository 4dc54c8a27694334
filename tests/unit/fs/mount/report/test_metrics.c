/* The figures of a mount as Prometheus text: what the report has, and nothing that it does not. */
#include "common/base/err.h"
#include "fs/mount/report/metrics.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

static char *text_of(struct vs_buf *b, const char *report)
{
    struct vs_metrics_text t = { .buf = b };
    struct vs_json *j = NULL;

    assert_int_equal(vs_json_parse(report, strlen(report), &j), 0);
    b->len = 0;
    metrics_write(&t, j);
    assert_int_equal(t.err, 0);
    vs_json_free(j);
    assert_int_equal(vs_buf_append(b, "", 1, VS_METRICS_BYTES_MAX), 0);
    return (char *)b->data;
}

static void has(const char *text, const char *line)
{
    if (strstr(text, line) == NULL)
        fail_msg("no %s in %s", line, text);
}

static void figures_of_the_report_are_written(void **state)
{
    struct vs_buf b = { 0 };
    const char *text =
        text_of(&b, "{\"state\":\"degraded\",\"chunks\":\"9007199254740993\",\"chunks_lost\":2,"
                    "\"metadata_copy_lag_ms\":1500,\"uploads_count\":1,"
                    "\"reads\":{\"stalls\":3,\"streams\":{\"playback\":4}},"
                    "\"repair\":{\"written_bytes\":5},\"written_bytes\":6,"
                    "\"nodes\":[{\"id\":\"n1\",\"state\":\"up\",\"free_bytes\":7},"
                    "{\"id\":\"n2\",\"state\":\"down\"}],"
                    "\"metas\":[{\"id\":\"m1\",\"state\":\"up\",\"applied\":8},"
                    "{\"id\":\"m2\",\"state\":\"down\"}]}");

    (void)state;
    has(text, "\nvstack_mount_metadata_up 1\n");
    has(text, "# TYPE vstack_mount_chunks gauge\nvstack_mount_chunks 9007199254740993\n");
    has(text, "\nvstack_mount_chunks_lost 2\n");
    has(text, "\nvstack_mount_metadata_copy_lag_seconds 1.500\n");
    has(text, "\nvstack_mount_stalls_total 3\n");
    has(text, "\nvstack_mount_streams{kind=\"playback\"} 4\n");
    has(text, "\nvstack_mount_uploads 1\n");
    has(text, "\nvstack_mount_repair_written_bytes_total 5\n");
    has(text, "\nvstack_mount_written_bytes_total 6\n");
    has(text, "\nvstack_mount_stores{state=\"up\"} 1\n");
    has(text, "\nvstack_mount_stores{state=\"down\"} 1\n");
    has(text, "\nvstack_mount_store_up{store=\"n1\"} 1\nvstack_mount_store_up{store=\"n2\"} 0\n");
    has(text, "gauge\nvstack_mount_store_free_bytes{store=\"n1\"} 7\n#");
    has(text, "\nvstack_mount_replica_up{replica=\"m2\"} 0\n");
    has(text, "\nvstack_mount_replica_applied_slot{replica=\"m1\"} 8\n");
    vs_buf_close(&b);
}

static void what_is_not_known_is_left_out(void **state)
{
    struct vs_buf b = { 0 };
    const char *text = text_of(&b, "{\"state\":\"down\",\"chunks\":\"many\",\"nodes\":7}");

    (void)state;
    has(text, "\nvstack_mount_metadata_up 0\n");
    assert_null(strstr(text, "vstack_mount_chunks"));
    assert_null(strstr(text, "vstack_mount_replica"));
    assert_null(strstr(text, "vstack_mount_store_"));
    vs_buf_close(&b);
}

static void a_name_cannot_end_its_label(void **state)
{
    struct vs_buf b = { 0 };
    char long_name[1000] = "{\"nodes\":[{\"state\":\"up\",\"id\":\"";
    size_t len = strlen(long_name);

    (void)state;
    has(text_of(&b, "{\"nodes\":[{\"id\":\"a\\\"} 1\\n\\\\\",\"state\":\"up\"}]}"),
        "\nvstack_mount_store_up{store=\"a\\\"} 1\\n\\\\\"} 1\n");
    memset(long_name + len, 'x', 900 - len);
    memcpy(long_name + 900, "\"}]}", 5);
    has(text_of(&b, long_name), "xxx\"} 1\n");
    vs_buf_close(&b);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(figures_of_the_report_are_written),
        cmocka_unit_test(what_is_not_known_is_left_out),
        cmocka_unit_test(a_name_cannot_end_its_label),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
