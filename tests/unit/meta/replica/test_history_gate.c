/* Unit tests for the exchange of histories between replicas. */
#include "common/base/err.h"
#include "meta/replica/history_gate.h"
#include "tests/support/temp_dir.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

static const struct vs_id cluster = { { 7 } };

struct fixture {
    char dir[TEMP_DIR_BYTES];
    struct history_gate *gate; /* of replica 1 */
};

static int setup(void **state)
{
    struct fixture *f = calloc(1, sizeof(*f));

    temp_dir_make(f->dir);
    *state = f;
    return 0;
}

static int teardown(void **state)
{
    struct fixture *f = *state;

    history_gate_free(f->gate);
    temp_dir_remove(f->dir);
    free(f);
    return 0;
}

static void restart(struct fixture *f)
{
    history_gate_free(f->gate);
    assert_int_equal(history_gate_new(&f->gate, f->dir, &cluster, 1), 0);
}

static void start_rebuilt(struct fixture *f)
{
    const struct history_id id = { .origin = 7, .count = 1, .directories = { { 1, 10 } } };

    assert_int_equal(history_file_save(f->dir, &id), 0);
    restart(f);
}

static int meet(struct fixture *f, uint32_t pid, const char *history)
{
    char header[HISTORY_HEADER_BYTES], uuid[VS_ID_TEXT_BYTES];

    vs_id_to_text(&cluster, uuid);
    snprintf(header, sizeof(header), "%s %u %s", uuid, pid, history);
    return history_gate_meet(f->gate, pid, header);
}

static void replicas_that_were_never_rebuilt_share_a_history(void **state)
{
    struct fixture *f = *state;

    restart(f);
    assert_true(history_gate_may_send(f->gate, 2));
    assert_int_equal(meet(f, 3, "0"), 0);
}

static void a_rebuilt_replica_sends_only_to_its_history(void **state)
{
    struct fixture *f = *state;

    start_rebuilt(f);
    assert_false(history_gate_may_send(f->gate, 2));
    assert_int_equal(meet(f, 2, "0"), -EXDEV);
    assert_false(history_gate_may_send(f->gate, 2));
    assert_true(history_gate_is_foreign(f->gate, 2));
    assert_int_equal(meet(f, 2, "7 2:20"), 0);
    assert_true(history_gate_may_send(f->gate, 2));
    assert_false(history_gate_is_foreign(f->gate, 2));
}

static void a_directory_is_remembered_after_a_restart(void **state)
{
    struct fixture *f = *state;

    start_rebuilt(f);
    assert_int_equal(meet(f, 2, "7 2:20"), 0);
    restart(f);
    assert_int_equal(meet(f, 2, "7 2:21"), -EXDEV);
}

static void a_header_of_another_cluster_proves_nothing(void **state)
{
    struct fixture *f = *state;

    start_rebuilt(f);
    assert_int_equal(history_gate_meet(f->gate, 2, "08000000000000000000000000000000 2 7 2:20"),
                     -VS_ECORRUPT);
    assert_int_equal(history_gate_sender(f->gate, "07"), 0);
    assert_false(history_gate_may_send(f->gate, 2));
    assert_false(history_gate_is_foreign(f->gate, 2));
}

static void a_new_member_adopts_the_history_of_those_that_stay(void **state)
{
    struct fixture *f = *state;

    restart(f);
    assert_int_equal(meet(f, 2, "9 2:21"), -EXDEV);
    assert_int_equal(meet(f, 3, "7 3:30 2:20"), -EXDEV);
    history_gate_adopt(f->gate, 2);
    assert_true(history_gate_may_send(f->gate, 3));
    assert_false(history_gate_may_send(f->gate, 2));
    assert_int_equal(history_gate_save(f->gate), 0);
    restart(f);
    assert_int_equal(meet(f, 3, "7 3:30 2:20"), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(replicas_that_were_never_rebuilt_share_a_history, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(a_rebuilt_replica_sends_only_to_its_history, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(a_directory_is_remembered_after_a_restart, setup, teardown),
        cmocka_unit_test_setup_teardown(a_header_of_another_cluster_proves_nothing, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(a_new_member_adopts_the_history_of_those_that_stay, setup,
                                        teardown),
    };

    return cmocka_run_group_tests_name("history_gate", tests, NULL, NULL);
}
