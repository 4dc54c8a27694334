/* salvage_base: a node that was removed from the cluster is no missing store, however many of them
 * there were. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "meta/model/node.h"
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
}

/* Salvage a copy with one film, of which the given stores hold nothing. */
static void salvage_film(struct fixture *f)
{
    assert_true(nsf_big_file(&f->names, NS_INO_ROOT, "film", 1, 0) > 0);
    assert_int_equal(salvage_base_ready(f->s), 0);
    assert_int_equal(salvage_regs_make(f->s), 0);
}

static void a_file_removed_after_the_copy_stays_removed_whatever_nodes_have_gone(void **state)
{
    struct fixture *f = *state;

    put_nodes(f, 1, 3, NS_NODE_GONE);
    put_nodes(f, 4, 4, NS_NODE_IN);
    give_store(f, 4);
    salvage_film(f);
    assert_int_equal(f->result.lost, 0);
    assert_int_equal(f->result.deleted, 1);
    assert_int_equal(nsf_ino(&f->names, NS_INO_ROOT, "film"), 0);
}

/* A node may have been removed while it was down, with the only other copies on it. */
static void while_a_store_is_missing_a_file_may_be_on_it_and_on_nodes_that_have_gone(void **state)
{
    struct fixture *f = *state;

    put_nodes(f, 1, 2, NS_NODE_GONE);
    put_nodes(f, 3, 4, NS_NODE_IN);
    give_store(f, 4);
    salvage_film(f);
    assert_int_equal(f->result.lost, 1);
    assert_int_equal(f->result.deleted, 0);
    assert_int_not_equal(nsf_ino(&f->names, NS_INO_ROOT, "film"), 0);
}

static void more_nodes_than_a_cluster_has_at_a_time_may_have_gone(void **state)
{
    struct fixture *f = *state;

    put_nodes(f, 1, 2 * NS_NODES_FORMAT_3_MAX, NS_NODE_GONE);
    give_store(f, 2 * NS_NODES_FORMAT_3_MAX + 9); /* the copy does not know it */
    salvage_film(f);
    assert_int_equal(f->s->stores[0].node, 2 * NS_NODES_FORMAT_3_MAX + 1);
    assert_int_equal(f->result.deleted, 1);
}

/* The number of a removed node is never given again, so no new node is asked for the fragment. */
static void a_fragment_that_is_lost_is_said_to_be_on_a_node_that_has_gone(void **state)
{
    struct fixture *f = *state;
    struct vs_id chunk = vs_id_make(1, 1, 1, VS_ID_CHUNK);
    struct sb_scan_frag frag = { .key = { .chunk = chunk, .generation = 1 },
                                 .red = { VS_RED_REPLICATE, 1, 1 },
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

#define T(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        T(a_file_removed_after_the_copy_stays_removed_whatever_nodes_have_gone),
        T(while_a_store_is_missing_a_file_may_be_on_it_and_on_nodes_that_have_gone),
        T(more_nodes_than_a_cluster_has_at_a_time_may_have_gone),
        T(a_fragment_that_is_lost_is_said_to_be_on_a_node_that_has_gone),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
