/* mass: stocks of last copies, fast and slow. */
#include "meta/retention/mass.h"
#include "tests/unit/meta/retention/samples.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static struct retention_item lost(int64_t since_s, uint64_t bytes, bool is_media)
{
    struct retention_item item = sample_item(RETENTION_LAST_COPY, since_s, bytes);

    item.is_in_stock = true;
    item.is_media = is_media;
    return item;
}

/* They leave evenly, in the `span_s` before T0. */
static struct retention_stock stock_of(int files, uint64_t bytes, bool is_media, int64_t span_s)
{
    struct retention_stock stock = { 0 };

    for (int n = files - 1; n >= 0; n--) {
        const struct retention_item item = lost(T0 - span_s * n / files, bytes, is_media);

        retention_stock_add(&stock, &item);
    }
    return stock;
}

static bool is_mass(struct retention_stock stock, uint64_t files, uint64_t bytes)
{
    return retention_stock_is_mass(&stock, (struct retention_tally){ files, bytes }, T0);
}

static void a_hundred_videos_in_30_days_are_a_mass_change_at_any_speed(void **state)
{
    (void)state;
    assert_true(is_mass(stock_of(100, 1, true, 60), 1000, GIB));
    assert_true(is_mass(stock_of(100, 1, true, 30 * DAY), 1000, GIB));
    assert_false(is_mass(stock_of(100, 1, true, 32 * DAY), 1000, GIB));
    assert_false(is_mass(stock_of(99, 1, true, 60), 1000, GIB));
    assert_false(is_mass(stock_of(100, 1, false, 60), 1000, GIB));
}

static void a_large_folder_must_lose_a_twentieth_of_its_files(void **state)
{
    (void)state;
    assert_false(is_mass(stock_of(499, 1, true, 60), 9501, GIB));
    assert_true(is_mass(stock_of(500, 1, true, 60), 9500, GIB));
}

static void half_a_folder_needs_20_files_and_a_gibibyte(void **state)
{
    (void)state;
    assert_true(is_mass(stock_of(20, GIB, false, 60), 5, 20 * GIB));
    assert_false(is_mass(stock_of(20, GIB, false, 60), 5, 21 * GIB));
    assert_false(is_mass(stock_of(19, GIB, true, 60), 0, 0));
    assert_false(is_mass(stock_of(22, 300, false, 60), 0, 0));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_hundred_videos_in_30_days_are_a_mass_change_at_any_speed),
        cmocka_unit_test(a_large_folder_must_lose_a_twentieth_of_its_files),
        cmocka_unit_test(half_a_folder_needs_20_files_and_a_gibibyte),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
