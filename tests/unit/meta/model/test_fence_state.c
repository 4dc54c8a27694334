/* The decisions of the fence, and its record. */
#include "common/base/err.h"
#include "meta/model/fence_state.h"
#include "meta/model/redundancy.h"
#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

static struct fence_state deferred(enum fence_mode mode, uint64_t known_seq, uint64_t next_seq)
{
    return (struct fence_state){
        .mode = mode, .known_seq = known_seq, .rebuilt_seq = next_seq, .next_seq = next_seq
    };
}

static void armed_metadata_is_old_from_its_next_id_on(void **state)
{
    const struct fence_state s = { .mode = FENCE_ARMED, .next_seq = 25 };

    (void)state;
    assert_int_equal(fence_judge(&s, 24), FENCE_CURRENT);
    assert_int_equal(fence_judge(&s, 25), FENCE_OLD);
}

static void rejected_metadata_stays_old_without_the_node(void **state)
{
    const struct fence_state s = { .mode = FENCE_REJECTED, .next_seq = 25 };

    (void)state;
    assert_int_equal(fence_judge(&s, 0), FENCE_OLD);
}

static void empty_metadata_is_old_beside_any_id(void **state)
{
    struct fence_state s = { .mode = FENCE_UNARMED, .next_seq = 1 };

    (void)state;
    assert_int_equal(fence_judge(&s, 1), FENCE_OLD);
    s.next_seq = fence_raise_target(&s, 0);
    s.mode = FENCE_ARMED;
    assert_int_equal(fence_judge(&s, 1), FENCE_OLD);
}

static void metadata_of_version_1_0_is_refused_only_for_ids_of_a_later_version(void **state)
{
    const struct fence_state s = { .mode = FENCE_UNARMED, .next_seq = 25 };

    (void)state;
    assert_int_equal(fence_judge(&s, 28), FENCE_BEHIND);
    assert_int_equal(fence_judge(&s, FENCE_BLOCK + 34), FENCE_BEHIND);
    assert_int_equal(fence_judge(&s, fence_raise_target(&s, 0)), FENCE_OLD);
}

static void restored_metadata_is_never_refused(void **state)
{
    const struct fence_state s = deferred(FENCE_RESTORED, 25, FENCE_BLOCK + 25);

    (void)state;
    assert_int_equal(fence_judge(&s, 24), FENCE_CURRENT);
    assert_int_equal(fence_judge(&s, 25), FENCE_BEHIND);
    assert_int_equal(fence_judge(&s, FENCE_SEQ_RAISED + 9 * FENCE_BLOCK), FENCE_BEHIND);
}

static void salvaged_metadata_is_refused_only_after_a_raise(void **state)
{
    const struct fence_state s = deferred(FENCE_SALVAGED, 25, 25);

    (void)state;
    assert_int_equal(fence_judge(&s, 1000000), FENCE_BEHIND);
    assert_int_equal(fence_judge(&s, fence_raise_target(&s, 25)), FENCE_OLD);
}

static void a_reservation_ends_the_deferral(void **state)
{
    struct fence_state s = deferred(FENCE_RESTORED, 25, 100);

    (void)state;
    assert_true(fence_is_deferred(&s));
    s.next_seq++;
    assert_false(fence_is_deferred(&s));
    assert_true(fence_is_rebuilt(&s));
    assert_int_equal(fence_limit(&s), 101);
}

/* Each history begins with a restore of the same backup, and issues some numbers. */
static void every_history_gets_new_ids_and_inode_numbers(void **state)
{
    const struct fence_state s = deferred(FENCE_RESTORED, 25, FENCE_BLOCK + 25);
    uint64_t highest_seq = 30, highest_ino = 1000;

    (void)state;
    for (unsigned history = 0; history < 63; history++) {
        const uint64_t next_seq = fence_raise_target(&s, highest_seq + 1);

        assert_true(next_seq > highest_seq + FENCE_BLOCK);
        assert_true(fence_first_number(next_seq) > highest_ino);
        highest_seq = next_seq + 1000000;
        highest_ino = fence_first_number(next_seq) + 1000000;
    }
    assert_true(highest_ino < 64 * FENCE_BLOCK);
}

static void arming_keeps_the_inode_numbers(void **state)
{
    const struct fence_state s = { .mode = FENCE_UNARMED, .next_seq = 25 };

    (void)state;
    assert_int_equal(fence_first_number(fence_raise_target(&s, 0)), 0);
}

static void ids_that_no_journal_reserves_are_malformed(void **state)
{
    struct vs_id id = vs_id_make(1, 1, 5, VS_ID_SEGMENT);

    (void)state;
    assert_true(fence_id_is_well_formed(&id));
    id.b[VS_ID_BYTES - 1] = 1;
    assert_false(fence_id_is_well_formed(&id));
    id = vs_id_make(1, 1, FENCE_SEQ_END, VS_ID_CHUNK);
    assert_false(fence_id_is_well_formed(&id));
    id = vs_id_make(1, 1, 5, VS_ID_CHUNK);
    id.b[VS_ID_BYTES - 2] = 3;
    assert_false(fence_id_is_well_formed(&id));
}

static enum fence_change change_of_xattr(uint64_t ino, const char *name)
{
    const struct ns_entry e = {
        .kind = NS_E_SETXATTR, .ino = ino, .name = name, .name_len = strlen(name)
    };

    return fence_change_of(&e);
}

static void reservations_and_releasing_the_hold_are_changes_by_a_user(void **state)
{
    static const enum ns_entry_kind kinds[] = { NS_E_RESERVE, NS_E_SESSION_OPEN,
                                                NS_E_SESSION_EXTEND, NS_E_BRAKE, NS_E_TRASH };

    (void)state;
    for (size_t i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++)
        assert_int_equal(fence_change_of(&(struct ns_entry){ .kind = kinds[i] }),
                         FENCE_CHANGE_USER);
    assert_int_equal(change_of_xattr(NS_INO_ROOT, NS_KEYS_XATTR), FENCE_CHANGE_USER);
    assert_int_equal(change_of_xattr(NS_INO_FIRST, NS_REPAIR_XATTR), FENCE_CHANGE_USER);
    assert_int_equal(change_of_xattr(NS_INO_ROOT, NS_REPAIR_XATTR), FENCE_CHANGE_BACKGROUND);
    assert_int_equal(change_of_xattr(NS_INO_ROOT, REDUNDANCY_DAY_XATTR), FENCE_CHANGE_BACKGROUND);
}

static void a_record_is_decoded_only_if_it_is_whole(void **state)
{
    const struct fence_state s = { FENCE_REJECTED, 1, 2, "n3", 3 };
    struct vs_buf record = { 0 };
    struct fence_state back;

    (void)state;
    assert_int_equal(fence_state_encode(&s, &record), 0);
    assert_int_equal(fence_state_decode(record.data, record.len, &back), 0);
    assert_int_equal(back.mode, FENCE_REJECTED);
    assert_int_equal(back.known_seq + back.rebuilt_seq * 10 + back.next_seq * 100, 321);
    assert_string_equal(back.node, "n3");
    for (size_t len = 0; len < record.len; len++)
        assert_int_equal(fence_state_decode(record.data, len, &back), -VS_ECORRUPT);
    memset(record.data + record.len - FENCE_NODE_NAME_BYTES, 'x', FENCE_NODE_NAME_BYTES);
    assert_int_equal(fence_state_decode(record.data, record.len, &back), -VS_ECORRUPT);
    record.data[0]++;
    assert_int_equal(fence_state_decode(record.data, record.len, &back), -VS_ENEWER);
    vs_buf_close(&record);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(armed_metadata_is_old_from_its_next_id_on),
        cmocka_unit_test(rejected_metadata_stays_old_without_the_node),
        cmocka_unit_test(empty_metadata_is_old_beside_any_id),
        cmocka_unit_test(metadata_of_version_1_0_is_refused_only_for_ids_of_a_later_version),
        cmocka_unit_test(restored_metadata_is_never_refused),
        cmocka_unit_test(salvaged_metadata_is_refused_only_after_a_raise),
        cmocka_unit_test(a_reservation_ends_the_deferral),
        cmocka_unit_test(every_history_gets_new_ids_and_inode_numbers),
        cmocka_unit_test(arming_keeps_the_inode_numbers),
        cmocka_unit_test(ids_that_no_journal_reserves_are_malformed),
        cmocka_unit_test(reservations_and_releasing_the_hold_are_changes_by_a_user),
        cmocka_unit_test(a_record_is_decoded_only_if_it_is_whole),
    };

    return cmocka_run_group_tests_name("fence_state", tests, NULL, NULL);
}
