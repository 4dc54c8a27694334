/* health_json: a node's report reaches its readers whole. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "node/store/health_json.h"
#include <errno.h>
#include <stdlib.h>

static const struct store_health sample = {
    .state = STORE_READONLY,
    .place = VS_PLACE_BUCKET,
    .why = "It is full.",
    .is_failing = true,
    .keeps_versions = true,
    .is_unlisted = true,
    .may_return = true,
    .is_hung = true,
    .disk_type = DISK_HDD,
    .is_idle = true,
    .is_waking = true,
    .fragments = 1,
    .payload_bytes = 2,
    .free_bytes = 3,
    .total_bytes = 4,
    .device = 5,
    .disks = { 2, { 6, 7 } },
    .machine = 8,
    .condition = { .device = "sdb", .temperature_c = 40 },
    .held = { .run = 9, .sum = { .count = 10, .digest = 11 }, .damaged = 12 },
    .corrupt_records = 13,
    .dir = "/mnt/disk1/node",
    .version = "1.1.0",
};

static void a_message_carries_the_report(void **state)
{
    struct vs_json *message = vs_json_object();
    struct store_health read;

    (void)state;
    store_health_to_message(&sample, message);
    assert_int_equal(store_health_from_message(message, &read), 0);
    assert_memory_equal(&read, &sample, sizeof(sample));
    vs_json_free(message);
}

static void a_partial_message_is_invalid_but_read(void **state)
{
    struct vs_json *message = vs_json_object();
    struct store_health read;

    (void)state;
    vs_json_set_u64(message, "free_bytes", 3);
    vs_json_set_u64(message, "total_bytes", 4);
    vs_json_set_text(message, "version", "1.0.0");
    assert_int_equal(store_health_from_message(message, &read), -EINVAL);
    assert_int_equal(read.free_bytes, 3);
    assert_int_equal(read.total_bytes, 4);
    assert_string_equal(read.version, "1.0.0");
    vs_json_free(message);
}

static void a_row_has_the_documented_members(void **state)
{
    struct vs_json *row = vs_json_object();
    char *text;

    (void)state;
    store_health_to_row(&sample, row);
    text = vs_json_print(row, false);
    assert_string_equal(text, "{\"version\":\"1.1.0\",\"fragments\":1,\"free_bytes\":3,"
                              "\"total_bytes\":4,\"corrupt_records\":13,\"keeps_versions\":true,"
                              "\"unlisted\":true,\"hung\":true,\"idle\":true,\"waking\":true,"
                              "\"disk_type\":\"hdd\",\"device\":\"sdb\",\"temperature_c\":40}");
    free(text);
    vs_json_free(row);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_message_carries_the_report),
        cmocka_unit_test(a_partial_message_is_invalid_but_read),
        cmocka_unit_test(a_row_has_the_documented_members),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
