/* mirror_rules: which names a mirror may delete. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "fs/admin/copy/mirror_rules.h"

static void only_a_listed_copy_is_the_mirrors_own(void **state)
{
    (void)state;
    for (unsigned bits = 0; bits < 32; bits++) {
        const struct mirror_evidence e = { .has_list = true,
                                           .has_origin = bits & 1,
                                           .is_listed = bits & 2,
                                           .is_directory = bits & 4,
                                           .has_source_path = bits & 8,
                                           .has_source_moved = bits & 16 };

        assert_int_equal(mirror_claim_decide(&e) == MIRROR_CLAIM_OWN, e.has_origin && e.is_listed);
        assert_int_equal(mirror_claim_decide(&e) == MIRROR_CLAIM_FOREIGN, !e.has_origin);
    }
}

static void without_a_list_the_source_must_explain_a_copy(void **state)
{
    struct mirror_evidence e = { .has_origin = true };

    (void)state;
    assert_int_equal(mirror_claim_decide(&e), MIRROR_CLAIM_UNPROVEN);
    e.has_source_moved = true;
    assert_int_equal(mirror_claim_decide(&e), MIRROR_CLAIM_OWN);
    e.has_origin = false;
    assert_int_equal(mirror_claim_decide(&e), MIRROR_CLAIM_FOREIGN);
}

static void each_copy_has_one_turn_however_often_the_mirror_runs(void **state)
{
    const uint64_t first_day = 20000, steps[] = { 1, 3, 30, MIRROR_SCRUB_DAYS };

    (void)state;
    for (uint64_t inode = 0; inode < 400; inode++) {
        const uint64_t step = steps[inode / 100];
        unsigned turns = 0;

        for (uint64_t day = first_day; day < first_day + MIRROR_SCRUB_DAYS; day += step) {
            turns += mirror_share_has(mirror_share_after(day, day), inode);
            turns += mirror_share_has(mirror_share_after(day, day + step), inode);
        }
        assert_int_equal(turns, 1);
    }
}

static void a_restore_only_takes_access_away(void **state)
{
    const struct stat mirrored = { .st_mode = 0770, .st_gid = 1 };

    (void)state;
    assert_int_equal(
        mirror_narrowed_mode(&mirrored, &(struct stat){ .st_mode = 0755, .st_gid = 1 }, true),
        0750);
    assert_int_equal(
        mirror_narrowed_mode(&mirrored, &(struct stat){ .st_mode = 0755, .st_gid = 1 }, false),
        0700);
    assert_int_equal(mirror_narrowed_mode(&mirrored, &(struct stat){ .st_mode = 0755 }, true),
                     0700);
    assert_int_equal(mirror_narrowed_mode(&mirrored, &(struct stat){ .st_mode = 0500 }, true),
                     0500);
}

static void old_files_use_spare_space_unless_a_short_time_was_chosen(void **state)
{
    (void)state;
    assert_int_equal(mirror_longest_keep_s(MIRROR_KEEP_S_DEFAULT), MIRROR_KEEP_S_SPARE);
    assert_int_equal(mirror_longest_keep_s(MIRROR_KEEP_S_DEFAULT - 1), MIRROR_KEEP_S_DEFAULT - 1);
    assert_int_equal(mirror_longest_keep_s(MIRROR_KEEP_S_SPARE + 1), MIRROR_KEEP_S_SPARE + 1);

    assert_int_equal(mirror_shortage_bytes(1000, 100, 0), 0);
    assert_int_equal(mirror_shortage_bytes(1000, 70, 0), 30);
    assert_int_equal(mirror_shortage_bytes(1000, 300, 500), 300);
    assert_int_equal(mirror_shortage_bytes(0, 0, 0), 0);
    assert_int_equal(mirror_shortage_bytes(0, UINT64_MAX, 500), 500);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_copy_has_one_turn_however_often_the_mirror_runs),
        cmocka_unit_test(old_files_use_spare_space_unless_a_short_time_was_chosen),
        cmocka_unit_test(a_restore_only_takes_access_away),
        cmocka_unit_test(only_a_listed_copy_is_the_mirrors_own),
        cmocka_unit_test(without_a_list_the_source_must_explain_a_copy),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
