/* history: a warning needs repetition, growth or the drive's own word, and can be acknowledged. */
#include "node/drive/history.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>

#include <cmocka.h>

#define DAY_S UINT64_C(86400)
#define NOW_S (20000 * DAY_S)

static struct disk_condition judged(struct disk_history *h, const struct smart_disk *disks,
                                    unsigned count, uint64_t now_s)
{
    struct disk_condition c;

    history_note_smart(h, disks, count);
    history_judge(h, disks, count, now_s, &c);
    return c;
}

static bool warns(struct disk_history *h, const struct smart_disk *d, const char *words)
{
    const struct disk_condition c = judged(h, d, d != NULL, NOW_S);

    return words[0] == '\0' ? c.warning[0] == '\0' : strstr(c.warning, words) != NULL;
}

static void damage_warns_at_its_third_occasion_and_is_forgotten_in_time(void **state)
{
    struct disk_history h = { 0 };

    (void)state;
    for (unsigned i = 0; i < HISTORY_DAMAGE_FRAGMENTS - 1; i++)
        history_note_damage(&h, NOW_S - 3 * DAY_S + i, 1, 1, 0);
    history_note_damage(&h, NOW_S - DAY_S, 1, 1, 0);
    assert_true(warns(&h, NULL, ""));
    history_note_damage(&h, NOW_S - DAY_S, 2, 1, 0);
    assert_true(warns(&h, NULL, "11 fragments were damaged, on 3 occasions"));
    assert_string_equal(judged(&h, NULL, 0, NOW_S + 88 * DAY_S).warning, "");
    for (uint64_t pass = 3; pass < 30; pass++)
        history_note_damage(&h, NOW_S, pass, 1, 0);
    assert_true(warns(&h, NULL, "on 8 occasions"));
    history_acknowledge(&h, NULL, 0);
    assert_true(warns(&h, NULL, ""));
}

static void read_errors_warn_at_their_second_occasion(void **state)
{
    struct disk_history h = { 0 };

    (void)state;
    history_note_damage(&h, NOW_S, 1, 0, 500);
    assert_true(warns(&h, NULL, ""));
    history_note_damage(&h, NOW_S, 2, 0, 1);
    assert_true(warns(&h, NULL, "501 reads have failed"));
}

static void slowness_must_last_and_ends_with_fast_reads(void **state)
{
    struct disk_history h = { 0 };
    uint64_t at_s = NOW_S;

    (void)state;
    for (unsigned i = 0; i < 10; i++) /* a spin-up in each window */
        history_note_reads(&h, at_s += HISTORY_SLOW_WINDOW_S, 4, 4);
    for (unsigned i = 0; i < HISTORY_SLOW_WINDOWS; i++) {
        assert_true(warns(&h, NULL, ""));
        history_note_reads(&h, at_s += HISTORY_SLOW_WINDOW_S, 100, HISTORY_SLOW_READS);
    }
    history_note_reads(&h, at_s += HISTORY_SLOW_WINDOW_S, 0, 0);
    assert_true(warns(&h, NULL, "slow for at least 30 minutes"));
    history_note_reads(&h, at_s + HISTORY_SLOW_WINDOW_S, 1000, 0);
    assert_true(warns(&h, NULL, ""));
}

static void many_damaged_fragments_warn_at_once(void **state)
{
    struct disk_history h = { 0 };

    (void)state;
    history_note_damage(&h, NOW_S, 1, 17, 0);
    assert_true(warns(&h, NULL, "17 fragments were damaged on one occasion"));
    history_acknowledge(&h, NULL, 0);
    assert_true(warns(&h, NULL, ""));
}

static void reallocated_sectors_warn_only_when_they_grow(void **state)
{
    struct smart_disk d = { .serial = "A", .sectors = { 8, 0, 0 } };
    struct disk_history h = { 0 };

    (void)state;
    assert_true(warns(&h, &d, ""));
    d.sectors[SMART_REALLOCATED] = SMART_UNKNOWN;
    assert_true(warns(&h, &d, ""));
    d.sectors[SMART_REALLOCATED] = 9;
    assert_true(warns(&h, &d, "reallocated sectors have grown from 8 to 9"));
    d.serial[0] = 'B'; /* The directory was copied to another disk. */
    assert_true(warns(&h, &d, ""));
}

static void unreadable_sectors_warn_from_zero_until_they_are_acknowledged(void **state)
{
    struct smart_disk d = { .serial = "A", .sectors = { 3000, 600, SMART_UNKNOWN } };
    struct disk_history h = { 0 };

    (void)state;
    assert_true(warns(&h, &d, "it has 600 pending sectors"));
    history_acknowledge(&h, &d, 1);
    assert_true(warns(&h, &d, ""));
    d.sectors[SMART_PENDING] = 601;
    assert_true(warns(&h, &d, "pending sectors have grown from 600 to 601"));
    d.sectors[SMART_PENDING] = 0;
    assert_true(warns(&h, &d, ""));
    d.sectors[SMART_UNCORRECTABLE] = 1;
    assert_true(warns(&h, &d, "it has 1 uncorrectable sector"));
}

static void an_acknowledged_caution_does_not_accept_a_failure(void **state)
{
    struct smart_disk d = { .caution = SMART_CAUTION_WORN };
    struct disk_history h = { 0 };

    (void)state;
    assert_true(warns(&h, &d, "rated writes"));
    assert_false(judged(&h, &d, 1, NOW_S).has_failed);
    history_acknowledge(&h, &d, 1);
    assert_true(warns(&h, &d, ""));
    d.has_failed = true;
    assert_true(judged(&h, &d, 1, NOW_S).has_failed);
}

static void a_first_count_of_version_1_0_is_no_acknowledgement(void **state)
{
    static const char text[] =
        "{\"drives\":[{\"serial\":\"A\",\"reallocated\":8,\"pending\":600,\"accepted_c\":0}]}";
    const struct smart_disk d = { .serial = "A", .sectors = { 8, 600, 0 } };
    struct disk_history h;

    (void)state;
    history_parse(text, strlen(text), &h);
    assert_true(warns(&h, &d, "it has 600 pending sectors"));
}

static void acknowledged_heat_and_failure_warn_again_when_they_get_worse(void **state)
{
    struct smart_disk d = { .temperature_c = 56, .is_hot = true };
    struct disk_history h = { 0 };

    (void)state;
    assert_true(warns(&h, &d, "56 degrees"));
    history_acknowledge(&h, &d, 1);
    assert_true(warns(&h, &d, ""));
    d.temperature_c = 57;
    assert_true(warns(&h, &d, "57 degrees"));
    d.has_failed = true;
    assert_true(judged(&h, &d, 1, NOW_S).has_failed);
    history_acknowledge(&h, &d, 1);
    assert_false(judged(&h, &d, 1, NOW_S).has_failed);
    assert_true(judged(&h, &d, 1, NOW_S).any_fails_smart);
    assert_true(warns(&h, &d, ""));
}

static void of_an_array_only_the_member_at_fault_is_named(void **state)
{
    struct smart_disk d[2] = { { .name = "sda", .serial = "A" }, { .name = "sdb", .serial = "B" } };
    struct disk_history h = { 0 };
    struct disk_condition c;

    (void)state;
    history_note_damage(&h, NOW_S, 1, 0, 1);
    history_note_damage(&h, NOW_S, 2, 0, 1);
    c = judged(&h, d, 2, NOW_S);
    assert_true(c.warning[0] != '\0' && c.serial[0] == '\0');
    d[0].has_passed = true;
    assert_true(judged(&h, d, 1, NOW_S).all_pass_smart);
    assert_false(judged(&h, d, 2, NOW_S).all_pass_smart || judged(&h, d, 0, NOW_S).all_pass_smart);
    d[1].has_failed = true;
    c = judged(&h, d, 2, NOW_S);
    assert_string_equal(c.serial, "B");
    assert_false(c.has_failed); /* The array replaces its own members. */
}

static void a_stored_history_gives_the_same_warnings(void **state)
{
    static const char text[] =
        "{\"incidents\":[{\"at_s\":1728000000,\"scrub_pass\":1,\"fragments\":2,\"read_errors\":3}],"
        "\"drives\":[{\"serial\":\"A\",\"reallocated\":8,\"pending\":5,\"accepted_c\":56,"
        "\"accepted_caution\":1,\"failure_accepted\":true}],\"slow_windows\":1}";
    const struct smart_disk d = { .serial = "A", .sectors = { 9, 5, 5 }, .has_failed = true };
    struct disk_history h;
    char *printed;

    (void)state;
    history_parse(text, strlen(text), &h);
    printed = history_print(&h);
    assert_string_equal(printed, text);
    free(printed);
    assert_true(warns(&h, &d, "from 8 to 9"));
    history_parse(text, strlen(text) - 1, &h);
    assert_int_equal(h.incident_count + h.drive_count, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(damage_warns_at_its_third_occasion_and_is_forgotten_in_time),
        cmocka_unit_test(read_errors_warn_at_their_second_occasion),
        cmocka_unit_test(slowness_must_last_and_ends_with_fast_reads),
        cmocka_unit_test(many_damaged_fragments_warn_at_once),
        cmocka_unit_test(reallocated_sectors_warn_only_when_they_grow),
        cmocka_unit_test(unreadable_sectors_warn_from_zero_until_they_are_acknowledged),
        cmocka_unit_test(an_acknowledged_caution_does_not_accept_a_failure),
        cmocka_unit_test(a_first_count_of_version_1_0_is_no_acknowledgement),
        cmocka_unit_test(acknowledged_heat_and_failure_warn_again_when_they_get_worse),
        cmocka_unit_test(of_an_array_only_the_member_at_fault_is_named),
        cmocka_unit_test(a_stored_history_gives_the_same_warnings),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
