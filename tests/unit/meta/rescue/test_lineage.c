/* lineage: only what a salvage has read counts as covered. */
#include "common/base/err.h"
#include "meta/rescue/lineage.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static struct history_extent extent_of(uint64_t snapshot, uint64_t slot, uint64_t commits)
{
    return (struct history_extent){ vs_id_make(1, 1, snapshot, VS_ID_SEGMENT), slot, commits };
}

static void add(struct lineage *l, struct history_extent extent)
{
    lineage_add(l, &extent);
}

static bool covers(const struct lineage *l, struct history_extent extent)
{
    return lineage_covers(l, &extent);
}

static void a_history_is_covered_only_as_far_as_it_was_read(void **state)
{
    struct lineage l = { .count = 0 };

    (void)state;
    add(&l, extent_of(7, 100, 2));
    assert_true(covers(&l, extent_of(7, 100, 2)));
    assert_true(covers(&l, extent_of(7, 50, 0)));
    assert_false(covers(&l, extent_of(7, 101, 2)));
    assert_false(covers(&l, extent_of(7, 100, 3)));
    assert_false(covers(&l, extent_of(8, 100, 2)));
}

static void a_history_without_a_snapshot_is_never_covered(void **state)
{
    struct lineage l = { .count = 0 };

    (void)state;
    add(&l, (struct history_extent){ .slot = 100 });
    assert_false(covers(&l, (struct history_extent){ .slot = 0 }));
}

static void a_full_lineage_is_decoded_as_it_was_encoded(void **state)
{
    struct lineage l = { .count = 0 }, decoded;
    struct vs_buf record = { 0 };

    (void)state;
    for (uint64_t i = 1; i <= LINEAGE_EXTENTS_MAX + 1; i++)
        add(&l, extent_of(i, 10 * i, i));
    assert_int_equal(lineage_encode(&l, &record), 0);
    assert_int_equal(lineage_decode(record.data, record.len, &decoded), 0);
    assert_int_equal(decoded.count, LINEAGE_EXTENTS_MAX);
    assert_memory_equal(decoded.extents, l.extents, sizeof(l.extents));
    assert_false(covers(&decoded, extent_of(LINEAGE_EXTENTS_MAX + 1, 0, 0)));
    assert_int_equal(lineage_decode(record.data, record.len - 1, &decoded), -VS_ECORRUPT);
    record.data[0]++;
    assert_int_equal(lineage_decode(record.data, record.len, &decoded), -VS_ENEWER);
    vs_buf_close(&record);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_history_is_covered_only_as_far_as_it_was_read),
        cmocka_unit_test(a_history_without_a_snapshot_is_never_covered),
        cmocka_unit_test(a_full_lineage_is_decoded_as_it_was_encoded),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
