/* What a salvage makes of the nodes, files and counters of a snapshot. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "meta/model/node.h"
#include "meta/model/trash_op.h"
#include "meta/names/read.h"
#include "meta/rescue/salvage_impl.h"
#include "tests/support/ns_fixture.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct fixture {
    struct nsf names; /* the namespace of the copy */
    struct salvage_config config;
    struct salvage_result result;
    struct salvage *s;
};

static struct vs_id uuid_of(uint32_t node)
{
    struct vs_id id = { { 1 } };

    memcpy(id.b + 1, &node, sizeof(node));
    return id;
}

static int setup(void **state)
{
    struct fixture *f = calloc(1, sizeof(*f));

    assert_non_null(f);
    nsf_open(&f->names);
    f->s = calloc(1, sizeof(*f->s));
    assert_non_null(f->s);
    f->s->config = &f->config;
    f->s->result = &f->result;
    f->s->rebuild.ns = f->names.kv;
    f->result.has_copy = true;
    *state = f;
    return 0;
}

static int teardown(void **state)
{
    struct fixture *f = *state;

    salvage_evidence_close(f->s);
    ns_apply_free(f->s->apply);
    nsf_close(&f->names);
    free(f->s);
    free(f);
    return 0;
}

static void put_nodes(struct fixture *f, uint32_t first, uint32_t last, enum ns_node_state state)
{
    for (uint32_t n = first; n <= last; n++) {
        struct ns_entry e = { .kind = NS_E_NODE_PUT,
                              .node = { .node = n, .uuid = uuid_of(n), .state = (uint8_t)state } };

        snprintf(e.node.name, sizeof(e.node.name), "n%u", n);
        snprintf(e.node.domain, sizeof(e.node.domain), "n%u", n);
        snprintf(e.node.path, sizeof(e.node.path), "/disks/n%u", n);
        assert_int_equal(nsf_do(&f->names, &e), 0);
    }
}

/* The store of that node is given, and empty. */
static void give_store(struct fixture *f, uint32_t node)
{
    struct salvage_store *st = &f->s->stores[f->s->store_count++];

    st->scan.node = uuid_of(node);
    snprintf(st->path, sizeof(st->path), "/disks/n%u", node);
    st->given = st->path;
}

/* Salvage a copy with one film, of which the given stores hold nothing. */
static void salvage_film(struct fixture *f)
{
    assert_true(nsf_big_file(&f->names, NS_INO_ROOT, "film", 1, 0) > 0);
    assert_int_equal(salvage_base_ready(f->s), 0);
    assert_int_equal(salvage_regs_make(f->s), 0);
}

static void assert_film_is_lost_but_named(struct fixture *f)
{
    assert_int_equal(f->result.lost, 1);
    assert_int_equal(f->result.deleted, 0);
    assert_int_not_equal(nsf_ino(&f->names, NS_INO_ROOT, "film"), 0);
}

static void a_file_that_no_node_has_is_lost_and_not_deleted(void **state)
{
    struct fixture *f = *state;

    put_nodes(f, 1, 3, NS_NODE_GONE);
    put_nodes(f, 4, 4, NS_NODE_IN);
    give_store(f, 4);
    salvage_film(f);
    assert_film_is_lost_but_named(f);
}

/* Another history knows all ids so far, and refers to none. */
static void add_history_without_files(struct fixture *f)
{
    f->s->evidence = calloc(1, sizeof(*f->s->evidence));
    assert_non_null(f->s->evidence);
    f->s->evidence->lineage.legacy_seq = UINT64_MAX;
    f->s->evidence_count = f->s->evidence_cap = 1;
}

static void a_file_that_another_history_has_deleted_stays_deleted(void **state)
{
    struct fixture *f = *state;

    put_nodes(f, 1, 3, NS_NODE_GONE);
    put_nodes(f, 4, 4, NS_NODE_IN);
    give_store(f, 4);
    add_history_without_files(f);
    salvage_film(f);
    assert_int_equal(f->result.lost, 0);
    assert_int_equal(f->result.deleted, 1);
    assert_int_equal(nsf_ino(&f->names, NS_INO_ROOT, "film"), 0);
}

static void a_history_that_has_not_seen_the_file_deletes_nothing_of_an_absent_node(void **state)
{
    struct fixture *f = *state;

    put_nodes(f, 1, 2, NS_NODE_IN);
    give_store(f, 2);
    add_history_without_files(f);
    f->s->history.root = (struct stamp){ 7, 7 };
    salvage_film(f);
    assert_film_is_lost_but_named(f);
}

/* A node may have been removed while it was down, with the only other copies on it. */
static void while_a_store_is_missing_a_file_may_be_on_it_and_on_nodes_that_have_gone(void **state)
{
    struct fixture *f = *state;

    put_nodes(f, 1, 2, NS_NODE_GONE);
    put_nodes(f, 3, 4, NS_NODE_IN);
    give_store(f, 4);
    salvage_film(f);
    assert_film_is_lost_but_named(f);
}

static void more_nodes_than_a_cluster_has_at_a_time_may_have_gone(void **state)
{
    struct fixture *f = *state;

    put_nodes(f, 1, 2 * NS_NODES_FORMAT_3_MAX, NS_NODE_GONE);
    give_store(f, 2 * NS_NODES_FORMAT_3_MAX + 9); /* the copy does not know it */
    salvage_film(f);
    assert_int_equal(f->s->stores[0].node, 2 * NS_NODES_FORMAT_3_MAX + 1);
    assert_film_is_lost_but_named(f);
}

/* The number of a removed node is never given again, so no new node is asked for the fragment. */
static void a_fragment_that_is_lost_is_said_to_be_on_a_node_that_has_gone(void **state)
{
    struct fixture *f = *state;
    struct vs_id chunk = vs_id_make(1, 1, 1, VS_ID_CHUNK);
    struct sb_scan_frag frag = { .key = { .chunk = chunk, .generation = 1 },
                                 .red = { VS_RED_REPLICATE, 1, 1 },
                                 .header = &(struct sb_scan_header){ .session = 1 },
                                 .chunk_bytes = 5,
                                 .payload_bytes = (uint32_t)vs_ec_fragment_bytes(5, 1) };
    struct salvage_chunk found;

    put_nodes(f, 1, 1, NS_NODE_GONE);
    put_nodes(f, 2, 2, NS_NODE_IN);
    give_store(f, 2);
    f->s->stores[0].scan.frags = &frag;
    f->s->stores[0].scan.count = 1;
    assert_int_equal(salvage_base_ready(f->s), 0);
    assert_int_equal(salvage_chunk_find(f->s, &chunk, &found), 0);
    assert_int_equal(found.value.frag[0].node, 2);
    assert_int_equal(found.value.frag[1].node, 1);
}

static void fragments_combine_if_only_their_parity_differs(void **state)
{
    struct fixture *f = *state;
    const struct vs_id chunk = vs_id_make(1, 1, 1, VS_ID_CHUNK);
    struct sb_scan_header header = { .session = 1 };
    struct sb_scan_frag frags[2];
    struct salvage_chunk found;

    put_nodes(f, 1, 2, NS_NODE_IN);
    for (uint8_t i = 0; i < 2; i++) {
        frags[i] = (struct sb_scan_frag){ .key = { chunk, (uint8_t)(3 * i), 1u + i },
                                          .red = { VS_RED_RS, 2, (uint8_t)(1 + i) },
                                          .header = &header,
                                          .chunk_bytes = 2,
                                          .payload_bytes = 1 };
        give_store(f, i + 1u);
        f->s->stores[i].scan.frags = &frags[i];
        f->s->stores[i].scan.count = 1;
    }
    assert_int_equal(salvage_base_ready(f->s), 0);
    assert_int_equal(salvage_chunk_find(f->s, &chunk, &found), 0);
    assert_int_equal(found.value.red.m, 2);
    frags[1].red.k = 3;
    assert_int_equal(salvage_chunk_find(f->s, &chunk, &found), -ENOENT);
}

static void trash_turn_on(struct fixture *f)
{
    struct ns_entry e = { .kind = NS_E_TRASH, .flags = TRASH_OP_CONFIG, .count = 7 };

    assert_int_equal(nsf_do(&f->names, &e), 0);
}

static void content_that_is_gone_leaves_the_trash(void **state)
{
    struct fixture *f = *state;
    const struct ns_key key = ns_key(NS_T_TRASH);
    struct trash_state trash;
    int64_t ino;

    put_nodes(f, 1, 1, NS_NODE_IN);
    give_store(f, 1);
    trash_turn_on(f);
    ino = nsf_big_file(&f->names, NS_INO_ROOT, "trashed", 1, 0);
    assert_int_equal(nsf_unlink(&f->names, NS_INO_ROOT, "trashed"), 0);
    assert_int_equal(nsf_forget(&f->names, (uint64_t)ino), 0);
    salvage_film(f);
    assert_int_equal(f->result.lost, 1);
    assert_int_equal(f->result.deleted, 1);
    assert_int_equal(f->result.files, 1);
    assert_int_equal(ns_read_record(f->names.kv, &key, NULL, &trash), 0);
    assert_int_equal(trash.files, 0);
    f->names.slot = ns_apply_slot(f->s->apply);
    nsf_check(&f->names);
}

static void a_damaged_record_costs_only_its_file(void **state)
{
    static const enum ns_table tables[] = { NS_T_CONTENT, NS_T_INODE };
    struct fixture *f = *state;
    struct kv_batch *b;

    put_nodes(f, 1, 1, NS_NODE_IN);
    give_store(f, 1);
    assert_int_equal(kv_batch_new(&b), 0);
    for (unsigned i = 0; i < 2; i++) {
        const int64_t ino = nsf_big_file(&f->names, NS_INO_ROOT, i == 0 ? "a" : "b", 1, 0);
        const struct ns_key key = ns_key_u64(tables[i], (uint64_t)ino);

        kv_batch_put(b, key.b, key.len, "\1x", 2);
    }
    assert_int_equal(kv_write(f->names.kv, b, false), 0);
    kv_batch_free(b);
    add_history_without_files(f);
    salvage_film(f);
    assert_int_equal(f->result.lost, 2);
    assert_int_equal(f->result.deleted, 1);
}

static void the_counters_pass_every_number_on_the_nodes_and_in_other_histories(void **state)
{
    struct fixture *f = *state;
    const struct ns_key key = ns_key(NS_T_STATE);
    struct sb_scan_frag frag = { .key = { .chunk = vs_id_make(9, 9, 5000, VS_ID_CHUNK) },
                                 .header = &(struct sb_scan_header){
                                     .session = 3 * HISTORY_SESSIONS + 7 } };
    const struct ns_state other = { .next_seq = 9000, .next_ino = 90000 };
    uint64_t ino = 70000;
    struct ns_state now;

    give_store(f, 1);
    f->s->stores[0].scan = (struct sb_scan){ .node = uuid_of(1), .frags = &frag, .count = 1 };
    f->s->inodes = &ino;
    f->s->inode_count = 1;
    assert_int_equal(salvage_base_ready(f->s), 0);
    assert_int_equal(ns_read_record(f->names.kv, &key, NULL, &now), 0);
    assert_true(now.next_seq > 5000 && now.next_ino > ino);
    assert_int_equal(now.next_session / HISTORY_SESSIONS, 4);
    assert_int_equal(salvage_base_raise(f->s, &other), 0);
    assert_int_equal(ns_read_record(f->names.kv, &key, NULL, &now), 0);
    assert_true(now.next_seq >= 9000 && now.next_ino >= 90000);
}

static struct ns_node node_read(struct fixture *f, uint32_t number)
{
    const struct ns_key key = ns_key_u64(NS_T_NODE, number);
    struct ns_node node;

    assert_int_equal(ns_read_record(f->names.kv, &key, NULL, &node), 0);
    return node;
}

static void a_removed_node_contributes_only_what_no_member_has(void **state)
{
    struct fixture *f = *state;
    const struct vs_id chunk = vs_id_make(1, 1, 1, VS_ID_CHUNK);
    struct sb_scan_header header = { .session = 1 };
    struct sb_scan_frag frags[3];
    struct salvage_chunk found;

    put_nodes(f, 1, 1, NS_NODE_GONE);
    put_nodes(f, 2, 3, NS_NODE_IN);
    for (uint8_t i = 0; i < 3; i++) {
        frags[i] = (struct sb_scan_frag){ .key = { chunk, i == 2, i == 0 ? 2 : 1 },
                                          .red = { VS_RED_REPLICATE, 1, 1 },
                                          .header = &header,
                                          .chunk_bytes = 5,
                                          .payload_bytes = (uint32_t)vs_ec_fragment_bytes(5, 1) };
        give_store(f, i + 1u);
        f->s->stores[i].scan.frags = &frags[i];
        f->s->stores[i].scan.count = 1;
    }
    assert_int_equal(salvage_base_ready(f->s), 0);
    assert_int_equal(salvage_chunk_find(f->s, &chunk, &found), 0);
    assert_int_equal(found.value.frag[0].node, 2);
    f->s->stores[1].scan.count = 0;
    assert_int_equal(salvage_chunk_find(f->s, &chunk, &found), 0);
    assert_int_equal(found.value.frag[0].node, 1);
}

static void a_marked_node_is_a_draining_member_only_if_it_is_needed(void **state)
{
    struct fixture *f = *state;

    put_nodes(f, 1, 2, NS_NODE_IN);
    for (uint32_t n = 1; n <= 3; n++) {
        give_store(f, n);
        f->s->stores[n - 1].has_removed_mark = true;
        f->s->stores[n - 1].is_used = n > 1;
    }
    assert_int_equal(salvage_base_ready(f->s), 0);
    assert_int_equal(salvage_nodes_record(f->s), 0);
    assert_int_equal(node_read(f, 1).state, NS_NODE_GONE);
    assert_int_equal(node_read(f, 2).state, NS_NODE_DRAINING);
    assert_int_equal(node_read(f, 3).state, NS_NODE_DRAINING);
}

static void the_new_disk_of_a_daemon_takes_over_its_node(void **state)
{
    struct fixture *f = *state;
    struct ns_entry e = {
        .kind = NS_E_NODE_PUT,
        .node = { .node = 1, .uuid = uuid_of(1), .name = "n7", .path = "http://127.0.0.1:1" }
    };
    const struct vs_id uuid = uuid_of(7);
    struct ns_node node;

    assert_int_equal(nsf_do(&f->names, &e), 0);
    give_store(f, 7);
    assert_int_equal(salvage_base_ready(f->s), 0);
    assert_int_equal(salvage_nodes_record(f->s), 0);
    node = node_read(f, 1);
    assert_int_equal(vs_id_cmp(&node.uuid, &uuid), 0);
    assert_string_equal(node.path, e.node.path);
    assert_int_equal(f->s->absent_count, 0);
}

#define T(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        T(a_file_that_no_node_has_is_lost_and_not_deleted),
        T(a_file_that_another_history_has_deleted_stays_deleted),
        T(a_history_that_has_not_seen_the_file_deletes_nothing_of_an_absent_node),
        T(while_a_store_is_missing_a_file_may_be_on_it_and_on_nodes_that_have_gone),
        T(content_that_is_gone_leaves_the_trash),
        T(a_damaged_record_costs_only_its_file),
        T(the_counters_pass_every_number_on_the_nodes_and_in_other_histories),
        T(a_removed_node_contributes_only_what_no_member_has),
        T(fragments_combine_if_only_their_parity_differs),
        T(a_marked_node_is_a_draining_member_only_if_it_is_needed),
        T(the_new_disk_of_a_daemon_takes_over_its_node),
        T(more_nodes_than_a_cluster_has_at_a_time_may_have_gone),
        T(a_fragment_that_is_lost_is_said_to_be_on_a_node_that_has_gone),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
