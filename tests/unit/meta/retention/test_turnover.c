/* turnover: recorders, and folders that only resemble one. */
#include "meta/retention/turnover.h"
#include "tests/unit/meta/retention/samples.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

/* The files of each day before T0, `interval_s` apart. */
static struct retention_flow recorded(int days, int files, int64_t interval_s, int64_t mtime_age_s)
{
    struct retention_flow flow = { 0 };

    for (int n = 0; n < days * files; n++) {
        const int64_t time_s = T0 - (1 + n / files) * DAY + n % files * interval_s;
        struct retention_file clip = sample_file("c.mp4", RETENTION_FORMAT_VIDEO, time_s);

        clip.mtime_s -= mtime_age_s;
        retention_flow_receive(&flow, &clip);
    }
    return flow;
}

static bool is_recorder(struct retention_flow flow, int64_t time_s)
{
    return retention_flow_is_recorder(&flow, time_s);
}

static bool take(struct retention_flow *flow, int64_t left_s, int64_t age_s, int64_t oldest_s)
{
    struct retention_record lost =
        sample_loss("c.mp4", RETENTION_FORMAT_VIDEO, T0 - left_s + age_s);

    lost.left_s = left_s;
    return retention_flow_take_turnover(&(struct retention_recorder){ flow, oldest_s, 5, 100 },
                                        &lost);
}

static void a_recorder_writes_many_files_in_many_hours_on_three_days(void **state)
{
    (void)state;
    assert_true(is_recorder(recorded(3, 20, 600, 0), T0));
    assert_false(is_recorder(recorded(2, 24, HOUR, 0), T0));
    assert_false(is_recorder(recorded(30, 19, HOUR, 0), T0));
    assert_false(is_recorder(recorded(30, 500, 10, 0), T0));
    assert_false(is_recorder(recorded(30, 24, HOUR, DAY), T0));
    assert_true(is_recorder(recorded(3, 24, HOUR, 0), T0 + 27 * DAY));
    assert_false(is_recorder(recorded(3, 24, HOUR, 0), T0 + 28 * DAY));
}

static void only_the_oldest_clip_is_pruned(void **state)
{
    struct retention_flow flow = recorded(10, 24, HOUR, 0);

    (void)state;
    assert_false(take(&flow, T0, 5 * DAY, T0 - 10 * DAY));
    assert_true(take(&flow, T0, 10 * DAY, T0 - 10 * DAY));
}

static void deleting_the_whole_folder_is_no_turnover(void **state)
{
    struct retention_flow flow = recorded(10, 24, HOUR, 0);

    (void)state;
    assert_false(take(&flow, T0, 10 * DAY, INT64_MAX));
    assert_false(take(&flow, T0, 10 * DAY, T0 + 60));
}

static void a_file_that_was_copied_in_is_no_turnover(void **state)
{
    struct retention_flow flow = recorded(10, 24, HOUR, 0);
    struct retention_record wedding = sample_loss("w.mkv", RETENTION_FORMAT_VIDEO, 10 * DAY);

    (void)state;
    wedding.file.mtime_s -= 400 * DAY;
    assert_false(retention_flow_take_turnover(
        &(struct retention_recorder){ &flow, T0 - 9 * DAY, 5, 100 }, &wedding));
}

static void turnover_is_at_most_one_and_a_half_times_the_intake_unless_df_is_low(void **state)
{
    struct retention_flow flow = recorded(3, 24, HOUR, 0);
    const struct retention_recorder cramped = { &flow, T0 - 90 * DAY, 4, 100 };
    const struct retention_record clip = sample_loss("c.mp4", RETENTION_FORMAT_VIDEO, 90 * DAY);

    (void)state;
    for (int n = 0; n < 3 * 36; n++)
        assert_true(take(&flow, T0, 90 * DAY, T0 - 90 * DAY));
    assert_false(take(&flow, T0, 90 * DAY, T0 - 90 * DAY));
    assert_true(retention_flow_take_turnover(&cramped, &clip));
}

static void clips_of_the_usual_age_go_despite_a_marked_one_or_an_outage(void **state)
{
    struct retention_flow flow = recorded(10, 24, HOUR, 0);

    (void)state;
    for (int n = 0; n < 24; n++)
        assert_true(take(&flow, T0 - DAY, 9 * DAY, T0 - 10 * DAY));
    assert_true(take(&flow, T0, 9 * DAY, T0 - 100 * DAY));
    assert_false(take(&flow, T0, 8 * DAY, T0 - 100 * DAY));
    assert_true(take(&flow, T0 + 20 * DAY, 21 * DAY, INT64_MAX));
    assert_false(take(&flow, T0, 100 * DAY, INT64_MAX));
}

static void one_deletion_in_order_is_no_habit(void **state)
{
    struct retention_flow flow = recorded(10, 24, HOUR, 0);

    (void)state;
    assert_true(take(&flow, T0 - DAY, 9 * DAY, T0 - 10 * DAY));
    assert_false(take(&flow, T0, 9 * DAY, T0 - 100 * DAY));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_recorder_writes_many_files_in_many_hours_on_three_days),
        cmocka_unit_test(only_the_oldest_clip_is_pruned),
        cmocka_unit_test(deleting_the_whole_folder_is_no_turnover),
        cmocka_unit_test(a_file_that_was_copied_in_is_no_turnover),
        cmocka_unit_test(turnover_is_at_most_one_and_a_half_times_the_intake_unless_df_is_low),
        cmocka_unit_test(clips_of_the_usual_age_go_despite_a_marked_one_or_an_outage),
        cmocka_unit_test(one_deletion_in_order_is_no_habit),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
