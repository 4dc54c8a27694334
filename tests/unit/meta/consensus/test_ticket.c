/* What a ticket allows, and what it does not. */
#include "common/base/err.h"
#include "meta/consensus/ticket.h"
#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#define NOW 1000000

static const struct vs_redundancy two_copies = { VS_RED_REPLICATE, 1, 1 };

static struct frag_key key_of(uint64_t seq, uint8_t fragment, uint32_t generation)
{
    return (struct frag_key){ vs_id_make(1, 2, seq, VS_ID_CHUNK), fragment, generation };
}

/* A chunk whose copies are on the nodes 3 and 4; the second one was written again since. */
static struct ticket of_register(uint8_t state)
{
    return (struct ticket){ .op = TICKET_DELETE,
                            .end_s = NOW + 60,
                            .chunk = vs_id_make(1, 2, 10, VS_ID_CHUNK),
                            .place = { .state = state,
                                       .generation = 5,
                                       .red = two_copies,
                                       .frag = { { .node = 3, .generation = 1 },
                                                 { .node = 4, .generation = 5 } } } };
}

static struct ticket of_ids(void)
{
    return (struct ticket){ .op = TICKET_PUT, .end_s = NOW + 60, .first = 10, .count = 4 };
}

static void check(const struct ticket *t, enum ticket_op op, struct frag_key key, uint32_t node,
                  const char *refused)
{
    char why[VS_WHY_BYTES] = "";

    assert_int_equal(ticket_allows(t, op, &key, node, NOW, why), refused == NULL);
    if (refused != NULL)
        assert_non_null(strstr(why, refused));
}

static void ids_that_were_reserved_may_be_stored_on_any_node(void **state)
{
    const struct ticket t = of_ids();

    (void)state;
    check(&t, TICKET_PUT, key_of(10, 0, 1), 1, NULL);
    check(&t, TICKET_PUT, key_of(13, 4, 9), 7, NULL);
    check(&t, TICKET_PUT, key_of(9, 0, 1), 1, "is for other chunks");
    check(&t, TICKET_PUT, key_of(14, 0, 1), 1, "is for other chunks");
}

static void what_the_register_names_is_kept_by_its_node_alone(void **state)
{
    const struct ticket t = of_register(PLACE_LIVE);

    (void)state;
    check(&t, TICKET_DELETE, key_of(10, 0, 1), 3, "to keep the fragment");
    check(&t, TICKET_DELETE, key_of(10, 1, 5), 4, "to keep the fragment");
    check(&t, TICKET_DELETE, key_of(10, 0, 1), 4, NULL); /* left over on another node */
    check(&t, TICKET_DELETE, key_of(10, 1, 1), 4, NULL); /* replaced by a later one */
    check(&t, TICKET_DELETE, key_of(10, 2, 5), 3, NULL); /* of a form with more fragments */
    check(&t, TICKET_DELETE, key_of(11, 1, 1), 4, "is for another chunk");
}

static void a_fragment_that_was_stored_later_is_kept(void **state)
{
    const struct ticket t = of_register(PLACE_LIVE);

    (void)state;
    check(&t, TICKET_DELETE, key_of(10, 1, 6), 4, "the fragment was stored later");
}

static void a_node_that_does_not_know_its_number_keeps_what_could_be_named(void **state)
{
    const struct ticket t = of_register(PLACE_LIVE);

    (void)state;
    check(&t, TICKET_DELETE, key_of(10, 0, 1), 0, "to keep the fragment");
    check(&t, TICKET_DELETE, key_of(10, 1, 1), 0, NULL);
}

static void everything_of_a_deleted_chunk_goes(void **state)
{
    struct ticket t = of_register(PLACE_TOMB);

    (void)state;
    t.place.red = (struct vs_redundancy){ 0 };
    check(&t, TICKET_DELETE, key_of(10, 0, 1), 3, NULL);
    check(&t, TICKET_DELETE, key_of(10, 7, 9), 0, NULL);
    check(&t, TICKET_DELETE, key_of(11, 0, 1), 3, "is for another chunk");
}

static void a_ticket_is_for_one_operation_and_ends(void **state)
{
    struct ticket put = of_ids(), del = of_register(PLACE_TOMB);

    (void)state;
    check(&put, TICKET_DELETE, key_of(10, 0, 1), 1, "is for storing, and not for deleting");
    check(&del, TICKET_PUT, key_of(10, 0, 1), 1, "is for deleting, and not for storing");
    put.end_s = NOW;
    check(&put, TICKET_PUT, key_of(10, 0, 1), 1, NULL);
    put.end_s = NOW - 1;
    check(&put, TICKET_PUT, key_of(10, 0, 1), 1, "expired 1 s ago by the clock of this node");
}

static void a_ticket_comes_back_as_it_was_and_never_damaged(void **state)
{
    const struct ticket sent[] = { of_ids(), of_register(PLACE_LIVE), of_register(PLACE_TOMB) };

    (void)state;
    for (unsigned i = 0; i < 3; i++) {
        struct vs_buf buf = { 0 };
        struct ticket got;

        assert_int_equal(ticket_encode(&sent[i], &buf), 0);
        assert_int_equal(ticket_decode(buf.data, buf.len, &got), 0);
        assert_memory_equal(&got, &sent[i], sizeof(got));
        for (size_t len = 0; len < buf.len; len++)
            assert_int_equal(ticket_decode(buf.data, len, &got), -VS_ECORRUPT);
        buf.data[0] = 2;
        assert_int_equal(ticket_decode(buf.data, buf.len, &got), -VS_ENEWER);
        buf.data[0] = 1;
        buf.data[1] = 3;
        assert_int_equal(ticket_decode(buf.data, buf.len, &got), -VS_ECORRUPT);
        vs_buf_close(&buf);
    }
}

static void the_longest_ticket_fits(void **state)
{
    struct ticket t = of_register(PLACE_LIVE);
    struct vs_buf buf = { 0 };

    (void)state;
    t.place.red = (struct vs_redundancy){ VS_RED_RS, VS_EC_K_MAX, VS_EC_N_MAX - VS_EC_K_MAX };
    assert_int_equal(ticket_encode(&t, &buf), 0);
    t.place.red.m++;
    assert_int_equal(ticket_encode(&t, &buf), -EINVAL);
    vs_buf_close(&buf);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(ids_that_were_reserved_may_be_stored_on_any_node),
        cmocka_unit_test(what_the_register_names_is_kept_by_its_node_alone),
        cmocka_unit_test(a_fragment_that_was_stored_later_is_kept),
        cmocka_unit_test(a_node_that_does_not_know_its_number_keeps_what_could_be_named),
        cmocka_unit_test(everything_of_a_deleted_chunk_goes),
        cmocka_unit_test(a_ticket_is_for_one_operation_and_ends),
        cmocka_unit_test(a_ticket_comes_back_as_it_was_and_never_damaged),
        cmocka_unit_test(the_longest_ticket_fits),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
