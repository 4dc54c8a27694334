/* recover_choice: explicit evidence decides, and nothing is guessed. */
#include "fs/admin/recover/recover_choice.h"

#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define NODE(lib, id, from)                                                                        \
    {                                                                                              \
        .library = { { lib } }, .uuid = { { id } }, .origin = (from)                               \
    }

/* Return the first byte of the chosen library, or the error. */
static int choose(const struct recover_candidate nodes[], size_t count, struct recover_hints hints)
{
    struct vs_id library;
    const int r = recover_choose_library(nodes, count, &hints, &library);

    return r < 0 ? r : library.b[0];
}

static int action_of(enum recover_state state, bool has_lost_replica, bool is_behind, bool keep)
{
    return recover_choose_action(&(struct recover_findings){ state, has_lost_replica, is_behind },
                                 keep);
}

static void two_libraries_need_a_choice(void **state)
{
    const struct recover_candidate nodes[] = { NODE(0xa1, 1, RECOVER_ELSEWHERE),
                                               NODE(0, 0, RECOVER_ELSEWHERE),
                                               NODE(0xa2, 2, RECOVER_ELSEWHERE) };

    (void)state;
    assert_int_equal(choose(nodes, 0, (struct recover_hints){ 0 }), -ENOENT);
    assert_int_equal(choose(nodes, 2, (struct recover_hints){ 0 }), 0xa1);
    assert_int_equal(choose(nodes, 3, (struct recover_hints){ 0 }), -ENOTUNIQ);
    assert_int_equal(choose(nodes, 3, (struct recover_hints){ .prefix = "a" }), -ENOTUNIQ);
    assert_int_equal(choose(nodes, 3, (struct recover_hints){ .prefix = "a2" }), 0xa2);
    assert_int_equal(choose(nodes, 3, (struct recover_hints){ .prefix = "0" }), -ENOENT);
}

static void only_an_empty_library_gives_way(void **state)
{
    const struct recover_candidate nodes[] = { NODE(1, 1, RECOVER_RECORDED),
                                               NODE(2, 2, RECOVER_ELSEWHERE) };
    const struct recover_hints used = { .own = { { 1 } } };
    const struct recover_hints empty = { .own = { { 1 } }, .is_own_empty = true };

    (void)state;
    assert_int_equal(choose(nodes, 2, used), 1);
    assert_int_equal(choose(nodes + 1, 1, used), 1); /* Its disks are not mounted. */
    assert_int_equal(choose(nodes, 2, empty), 2);
    assert_int_equal(choose(nodes, 1, empty), 1);
}

static void a_clone_is_ignored_only_beside_a_named_copy(void **state)
{
    struct recover_candidate nodes[] = { NODE(1, 1, RECOVER_RECORDED),
                                         NODE(1, 1, RECOVER_ELSEWHERE),
                                         NODE(2, 2, RECOVER_ELSEWHERE),
                                         NODE(1, 1, RECOVER_ELSEWHERE) };
    const struct vs_id library = { { 1 } };
    size_t clones[2];

    (void)state;
    assert_int_equal(recover_choose_copies(nodes, 4, &library, clones), 1);
    assert_true(nodes[0].is_used);
    assert_int_equal(recover_choose_copies(nodes + 1, 3, &library, clones), -ENOTUNIQ);
    assert_int_equal(clones[1], 2);
}

static void a_minority_of_replicas_is_not_current(void **state)
{
    const enum recover_state states[] = { RECOVER_CURRENT, RECOVER_CURRENT, RECOVER_MISSING,
                                          RECOVER_DAMAGED };

    (void)state;
    assert_int_equal(recover_combine_states(states, 3), RECOVER_CURRENT);
    assert_int_equal(recover_combine_states(states + 1, 3), RECOVER_DAMAGED);
}

static void current_metadata_is_never_rebuilt(void **state)
{
    (void)state;
    assert_int_equal(action_of(RECOVER_CURRENT, false, false, true), RECOVER_NOTHING);
    assert_int_equal(action_of(RECOVER_CURRENT, true, false, false), RECOVER_REPLACE);
    assert_int_equal(action_of(RECOVER_CURRENT, false, true, false), RECOVER_MERGE);
    assert_int_equal(action_of(RECOVER_CURRENT, false, true, true), RECOVER_NOTHING);
    assert_int_equal(action_of(RECOVER_CURRENT, true, true, false), RECOVER_REPLACE);
    assert_int_equal(action_of(RECOVER_OLD, true, false, false), RECOVER_SALVAGE);
    assert_int_equal(action_of(RECOVER_OLD, true, false, true), RECOVER_KEEP);
    assert_int_equal(action_of(RECOVER_EMPTY, true, false, true), -ENODATA);
}

static void the_history_of_most_replicas_is_chosen(void **state)
{
    const struct history_id restored = { .origin = 7, .count = 1, .directories = { { 1, 11 } } };
    const struct history_id histories[] = { restored, { .origin = 0 }, { .origin = 0 } };
    const enum recover_state apart[] = { RECOVER_CURRENT, RECOVER_FOREIGN, RECOVER_FOREIGN };

    (void)state;
    assert_int_equal(recover_choose_history(histories, 3), 1);
    assert_int_equal(recover_combine_states(apart, 3), RECOVER_FOREIGN);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_history_of_most_replicas_is_chosen),
        cmocka_unit_test(two_libraries_need_a_choice),
        cmocka_unit_test(only_an_empty_library_gives_way),
        cmocka_unit_test(a_clone_is_ignored_only_beside_a_named_copy),
        cmocka_unit_test(a_minority_of_replicas_is_not_current),
        cmocka_unit_test(current_metadata_is_never_rebuilt),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
