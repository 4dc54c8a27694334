/* Unit tests for the identifiers of histories. */
#include "common/base/err.h"
#include "meta/replica/history_id.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static struct history_id history(const char *text)
{
    struct history_id id;

    assert_int_equal(history_id_parse(text, &id), 0);
    return id;
}

static int merge(struct history_id *ours, const char *text)
{
    const struct history_id theirs = history(text);

    return history_id_merge(ours, &theirs);
}

static enum history_standing standing(const char *text, uint64_t epoch, unsigned count,
                                      unsigned foreign)
{
    const struct history_members members = { epoch, count, foreign };
    const struct history_id id = history(text);

    return history_id_standing(&id, &members);
}

static void another_origin_is_another_history(void **state)
{
    struct history_id original = history("0"), rebuilt = history("7 1:10");

    (void)state;
    assert_int_equal(merge(&original, "0"), 0);
    assert_int_equal(merge(&original, "7 2:20"), -EXDEV);
    assert_int_equal(merge(&rebuilt, "0"), -EXDEV);
    assert_int_equal(merge(&rebuilt, "9 2:20"), -EXDEV);
    assert_int_equal(merge(&rebuilt, "7 2:20"), 1);
}

static void a_second_directory_of_a_replica_is_another_history(void **state)
{
    struct history_id three = history("7 3:30 2:20");

    (void)state;
    assert_int_equal(merge(&three, "7 2:21"), -EXDEV);
    /* Replica 1 is new to it, but has run with the second directory. */
    assert_int_equal(merge(&three, "7 1:10 2:21"), -EXDEV);
    assert_int_equal(three.count, 2);
    assert_int_equal(merge(&three, "7 1:10 2:20"), 1);
    assert_int_equal(merge(&three, "7 4:40 5:50 6:60"), -EXDEV);
}

static void a_rebuilt_replica_serves_only_after_it_has_met_a_majority(void **state)
{
    (void)state;
    assert_int_equal(standing("7 1:10", 1, 3, 0), HISTORY_UNCONFIRMED);
    assert_int_equal(standing("7 1:10", 1, 3, 1), HISTORY_REFUSED);
    assert_int_equal(standing("7 1:10 2:20", 1, 3, 1), HISTORY_SHARED);
    assert_int_equal(standing("7 1:10 2:20", 1, 5, 0), HISTORY_UNCONFIRMED);
    assert_int_equal(standing("7 1:10", 1, 1, 0), HISTORY_SHARED);
    assert_int_equal(standing("7 1:10", 2, 3, 0), HISTORY_SHARED);
}

static void no_replica_serves_against_a_majority(void **state)
{
    (void)state;
    assert_int_equal(standing("0", 1, 3, 1), HISTORY_SHARED);
    assert_int_equal(standing("0", 1, 3, 2), HISTORY_REFUSED);
    assert_int_equal(standing("7 1:10 2:20 3:30", 4, 3, 2), HISTORY_REFUSED);
}

static void the_longest_identifier_is_read_back(void **state)
{
    struct history_id id = { .origin = UINT64_MAX, .count = HISTORY_ID_DIRECTORIES_MAX }, back;
    char text[HISTORY_ID_TEXT_BYTES];

    (void)state;
    for (unsigned i = 0; i < id.count; i++)
        id.directories[i] = (struct history_directory){ UINT32_MAX - i, UINT64_MAX };
    history_id_print(&id, text);
    back = history(text);
    assert_int_equal(back.count, id.count);
    assert_int_equal(history_id_merge(&back, &id), 0);
}

static void a_malformed_identifier_is_rejected(void **state)
{
    static const char *const texts[] = { "",
                                         "7",
                                         "0 1:1",
                                         "7 1",
                                         "7 1:",
                                         "7 1:1 ",
                                         "7 1:1x",
                                         "7 1:1 1:2",
                                         "-7 1:1",
                                         "7 4294967296:1",
                                         "7 1:1 2:2 3:3 4:4 5:5 6:6" };
    struct history_id id;

    (void)state;
    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++)
        assert_int_equal(history_id_parse(texts[i], &id), -VS_ECORRUPT);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(another_origin_is_another_history),
        cmocka_unit_test(a_second_directory_of_a_replica_is_another_history),
        cmocka_unit_test(a_rebuilt_replica_serves_only_after_it_has_met_a_majority),
        cmocka_unit_test(no_replica_serves_against_a_majority),
        cmocka_unit_test(the_longest_identifier_is_read_back),
        cmocka_unit_test(a_malformed_identifier_is_rejected),
    };

    return cmocka_run_group_tests_name("history_id", tests, NULL, NULL);
}
