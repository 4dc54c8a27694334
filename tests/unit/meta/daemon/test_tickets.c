/* Which answers of the metadata come with tickets, and what these say. */
#include "common/base/clock.h"
#include "common/base/err.h"
#include "common/cluster/ca.h"
#include "common/cluster/signature.h"
#include "meta/consensus/ticket.h"
#include "meta/daemon/tickets.h"
#include "tests/support/temp_dir.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#define NOW 1000000

static char dir[TEMP_DIR_BYTES];

/* Read a ticket as a node does, and free its text. */
static struct ticket read_ticket(char *text)
{
    uint8_t bytes[SIGNED_BYTES_MAX];
    struct http_member signer;
    struct ticket t;
    size_t len;

    assert_non_null(text);
    assert_int_equal(signature_check(text, bytes, &len, &signer), 0);
    assert_string_equal(signer.name, "meta/1");
    assert_int_equal(ticket_decode(bytes, len, &t), 0);
    free(text);
    return t;
}

static struct vs_buf value_of(uint8_t state, uint32_t generation)
{
    const struct place_value v = { .state = state,
                                   .generation = generation,
                                   .chunk_bytes = 5,
                                   .red = { VS_RED_REPLICATE, 1, 0 },
                                   .frag = { { .node = 3, .generation = 1 } } };
    struct vs_buf buf = { 0 };

    assert_int_equal(place_value_encode(&v, &buf), 0);
    return buf;
}

static void without_certificates_there_are_none(void **state)
{
    const struct ns_entry entry = { .kind = NS_E_SESSION_OPEN, .count = 8 };
    struct meta_req r = { .op = META_CHANGE, .entry = &entry, .with_tickets = true };

    (void)state;
    meta_tickets_add(&r, NOW);
    assert_false(r.with_tickets);
    assert_null(r.ticket);
}

/* From here on this process is a replica with certificates. */
static int become_a_replica(void **state)
{
    char folder[CLUSTER_CA_PATH_BYTES], why[VS_WHY_BYTES];
    int64_t now_s = vs_real_ns(&vs_clock_system) / VS_NS_PER_S;

    (void)state;
    temp_dir_make(dir);
    assert_int_equal(cluster_ca_make(dir, now_s, why), 0);
    assert_int_equal(cluster_ca_member(dir, "meta/1", now_s, 0, folder, why), 0);
    assert_int_equal(http_identity_load(folder, "meta/1", why), 0);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    temp_dir_remove(dir);
    return 0;
}

static void reserved_ids_may_be_stored(void **state)
{
    struct ns_entry entry = { .kind = NS_E_SESSION_EXTEND, .count = 8 };
    struct meta_req r = {
        .op = META_CHANGE, .entry = &entry, .answer.first = 70, .with_tickets = true
    };
    struct ticket t;

    (void)state;
    meta_tickets_add(&r, NOW);
    t = read_ticket(r.ticket);
    assert_int_equal(t.op, TICKET_PUT);
    assert_int_equal(t.end_s, NOW + TICKET_PUT_S);
    assert_int_equal(t.first, 70);
    assert_int_equal(t.count, 8);
    r.ticket = NULL;
    r.status = -ECANCELED;
    meta_tickets_add(&r, NOW);
    assert_null(r.ticket);
    r.status = 0;
    entry.kind = NS_E_RESERVE; /* inode numbers */
    meta_tickets_add(&r, NOW);
    assert_null(r.ticket);
}

static void a_register_says_what_may_be_deleted(void **state)
{
    struct vs_buf live = value_of(PLACE_LIVE, 4), tomb = value_of(PLACE_TOMB, 5);
    const struct vs_id id = vs_id_make(1, 2, 3, VS_ID_CHUNK);
    struct meta_reg regs[] = { { .id = id, .current = live },
                               { .id = id, .value = tomb.data, .value_len = tomb.len },
                               { .id = id, .status = -ENOENT } };
    struct meta_req r = {
        .op = META_REG_READ, .regs = regs, .reg_count = 1, .allow_stale = true, .with_tickets = true
    };
    struct ticket t;

    (void)state;
    meta_tickets_add(&r, NOW);
    assert_null(regs[0].ticket); /* A single replica may not know the newest value. */
    r.allow_stale = false;
    r.with_tickets = true;
    meta_tickets_add(&r, NOW);
    t = read_ticket(regs[0].ticket);
    assert_int_equal(t.op, TICKET_DELETE);
    assert_int_equal(t.place.state, PLACE_LIVE);
    assert_int_equal(t.place.generation, 4);
    assert_int_equal(t.place.frag[0].node, 3);
    r.op = META_REG_CHANGE;
    r.regs = &regs[1];
    r.reg_count = 2;
    meta_tickets_add(&r, NOW);
    t = read_ticket(regs[1].ticket);
    assert_int_equal(vs_id_cmp(&t.chunk, &id), 0);
    assert_int_equal(t.place.state, PLACE_TOMB);
    assert_null(regs[2].ticket);
    vs_buf_close(&live);
    vs_buf_close(&tomb);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(without_certificates_there_are_none),
        cmocka_unit_test_setup(reserved_ids_may_be_stored, become_a_replica),
        cmocka_unit_test(a_register_says_what_may_be_deleted),
    };

    return cmocka_run_group_tests(tests, NULL, teardown);
}
