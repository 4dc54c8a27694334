/* Which snapshots exist, and which are listed. */
#include "tests/support/trash_snapshot_rig.h"

#include <time.h>

#define HOUR_S 3600

/* Go to half past the next hour, and return the name of that hour. */
static void next_hour(struct names_rig *r, char ret[64])
{
    const int64_t now_s = vsfs_now(r->fs).s;
    const time_t hour_s = now_s - now_s % HOUR_S + HOUR_S;
    struct tm tm;

    names_rig_advance(r, hour_s + HOUR_S / 2 - now_s);
    assert_true(strftime(ret, 64, "@GMT-%Y.%m.%d-%H.%M.%S", gmtime_r(&hour_s, &tm)) > 0);
}

static bool is_listed(const char *name)
{
    return strstr(srig_list(SNAPSHOT_NODE_TOP), name) != NULL;
}

static void a_point_whose_content_has_yielded_is_not_listed(void **state)
{
    struct names_rig *r = srig_start(state, 0);
    char first[64], second[64];

    names_rig_put(r, AT(r, "a"), "one");
    next_hour(r, first);
    trig_overwrite(r, "a", "two");
    next_hour(r, second);
    trig_overwrite(r, "a", "three");
    assert_true(is_listed(first) && is_listed(second));
    srig_yield(r);
    assert_true(!is_listed(first) && is_listed(second));
    srig_check(r, srig_node(SNAPSHOT_NODE_TOP, second), "a", "two");
    srig_yield(r);
    assert_string_equal(srig_list(SNAPSHOT_NODE_TOP), "");
}

static void a_change_with_a_late_clock_does_not_enter_an_earlier_snapshot(void **state)
{
    struct names_rig *r = srig_start(state, 0);
    char hour[64];

    names_rig_put(r, AT(r, "a"), "a");
    next_hour(r, hour);
    names_rig_put(r, AT(r, "b"), "b");
    names_rig_put(r, AT(r, "b.part"), "b");
    r->rig.clock.ahead_ns -= HOUR_S * VS_NS_PER_S;
    names_rig_put(r, AT(r, "c"), "c");
    r->rig.clock.ahead_ns += HOUR_S * VS_NS_PER_S;
    assert_string_equal(srig_list(srig_node(SNAPSHOT_NODE_TOP, hour)), "a ");
}

static void a_point_that_the_index_has_forgotten_is_an_error(void **state)
{
    struct names_rig *r = srig_start(state, 4);
    char hour[64];
    uint64_t root;

    names_rig_put(r, AT(r, "a"), "a");
    names_rig_put(r, AT(r, "old"), "old");
    next_hour(r, hour);
    root = srig_now();
    trig_remove(r, "old");
    trig_move(r, "a", "b");
    assert_string_equal(srig_list(root), "a old ");
    assert_true(is_listed(hour));
    trig_move(r, "b", "c");
    assert_string_equal(srig_list(root), "ESTALE");
    assert_false(is_listed(hour));
    assert_string_equal(srig_list(srig_now()), "c ");
}

static void only_canonical_names_of_the_past_exist(void **state)
{
    static const char *const wrong[] = { "change-",
                                         "change-0",
                                         "change-01",
                                         "change-2",
                                         "change-268435457",
                                         "@GMT-",
                                         "@GMT-1970.01.01-00.00.00",
                                         "@GMT-9999.01.01-00.00.00",
                                         "" };
    struct names_rig *r = srig_start(state, 0);
    struct snapshot_file f;
    char hour[64];

    for (size_t n = 0; n < sizeof(wrong) / sizeof(wrong[0]); n++)
        assert_int_equal(snapshot_lookup(&srig, SNAPSHOT_NODE_TOP, wrong[n], &f), -ENOENT);
    assert_int_equal(srig_find(SNAPSHOT_NODE_TOP, "change-1", &f), 0);
    next_hour(r, hour);
    hour[strlen(hour) - 4] = '7'; /* any minute */
    assert_int_equal(srig_find(SNAPSHOT_NODE_TOP, hour, &f), 0);
    hour[strlen(hour) - 1] = '7';
    assert_int_equal(srig_find(SNAPSHOT_NODE_TOP, hour, &f), -ENOENT);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        SNAPSHOT_TEST(a_point_whose_content_has_yielded_is_not_listed),
        SNAPSHOT_TEST(a_change_with_a_late_clock_does_not_enter_an_earlier_snapshot),
        SNAPSHOT_TEST(a_point_that_the_index_has_forgotten_is_an_error),
        SNAPSHOT_TEST(only_canonical_names_of_the_past_exist),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
