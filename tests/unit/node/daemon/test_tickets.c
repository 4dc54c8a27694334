/* A node with certificates lets a client store and delete only what a replica of the metadata has
 * signed. */
#include "common/base/clock.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "common/cluster/ca.h"
#include "common/cluster/signature.h"
#include "common/os/waiter.h"
#include "node/daemon/tickets.h"
#include "node/remote/store_http.h"
#include "tests/support/store_mem.h"
#include "tests/support/temp_dir.h"
#include "tests/support/timing.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define NODE_NUMBER 3

struct rig {
    char dir[TEMP_DIR_BYTES];
    struct node node;
    struct vs_exec *exec;
};

static int64_t now_s(void)
{
    return vs_real_ns(&vs_clock_system) / VS_NS_PER_S;
}

/* Be this member of the cluster `ca` from now on. */
static void become(const struct rig *rig, const char *ca, const char *name)
{
    char path[TEMP_DIR_BYTES + 16], folder[CLUSTER_CA_PATH_BYTES], why[VS_WHY_BYTES];

    snprintf(path, sizeof(path), "%s/%s", rig->dir, ca);
    assert_int_equal(cluster_ca_make(path, now_s(), why), 0);
    assert_int_equal(cluster_ca_member(path, name, now_s(), 0, folder, why), 0);
    assert_int_equal(http_identity_load(folder, name, why), 0);
}

static int setup(void **state)
{
    struct rig *rig = *state = calloc(1, sizeof(*rig));
    struct http_server_config config = { .listen = "127.0.0.1:0",
                                         .routes = node_routes,
                                         .route_count = node_routes_count,
                                         .arg = &rig->node,
                                         .head_ms = HANG_MS,
                                         .grace_ms = HANG_MS };
    char why[VS_WHY_BYTES];

    vs_log_set_level(VS_LOG_ERROR);
    temp_dir_make(rig->dir);
    become(rig, "ca", "node/n1");
    snprintf(rig->node.name, sizeof(rig->node.name), "n1");
    atomic_store(&rig->node.number, NODE_NUMBER);
    assert_int_equal(vs_exec_start(&rig->exec, "tickets", 2), 0);
    assert_int_equal(store_mem_new(&rig->node.store, rig->exec), 0);
    assert_int_equal(node_tickets_new(&rig->node.tickets), 0);
    config.identity = http_identity();
    assert_int_equal(http_server_start(&rig->node.http, &config, why), 0);
    return 0;
}

static int teardown(void **state)
{
    struct rig *rig = *state;

    http_server_stop(rig->node.http, 0);
    chunk_store_stop(rig->node.store);
    node_tickets_free(rig->node.tickets);
    vs_exec_stop(rig->exec);
    temp_dir_remove(rig->dir);
    free(rig);
    return 0;
}

/* ---- a client ---- */

struct call {
    struct store_put put;
    struct store_del del;
    struct waiter waiter;
};

static void put_done(struct store_put *p)
{
    waiter_wake(&vs_container_of(p, struct call, put)->waiter);
}

static void del_done(struct store_del *d)
{
    waiter_wake(&vs_container_of(d, struct call, del)->waiter);
}

static struct frag_key key_of(uint64_t seq, uint32_t generation)
{
    return (struct frag_key){ vs_id_make(1, 2, seq, VS_ID_CHUNK), 0, generation };
}

/* Store or delete a fragment with a ticket, as a client. Returns the status. */
static int ask(struct rig *rig, enum ticket_op op, struct frag_key key, const char *ticket)
{
    static const struct frag_note note;
    char origin[64];
    struct store_http_config config = { .exec = rig->exec, .origin = origin, .name = "n1" };
    struct call c = { .waiter = WAITER_INIT };
    struct chunk_store *store;

    snprintf(origin, sizeof(origin), "https://127.0.0.1:%u", http_server_port(rig->node.http));
    assert_int_equal(http_client_start(&config.client, rig->exec), 0);
    assert_int_equal(store_http_new(&store, &config), 0);
    c.put = (struct store_put){
        .key = key, .note = &note, .data = "film", .bytes = 4, .ticket = ticket, .done = put_done
    };
    vs_sha256("film", 4, c.put.sha256);
    c.del = (struct store_del){ .key = key, .ticket = ticket, .done = del_done };
    if (op == TICKET_PUT)
        chunk_store_put(store, &c.put);
    else
        chunk_store_del(store, &c.del);
    waiter_wait(&c.waiter);
    chunk_store_stop(store);
    http_client_stop(config.client);
    return op == TICKET_PUT ? c.put.status : c.del.status;
}

/* ---- the metadata ---- */

static char *sign(const struct ticket *t)
{
    struct vs_buf bytes = { 0 };
    char *text;

    assert_int_equal(ticket_encode(t, &bytes), 0);
    assert_int_equal(signature_make(bytes.data, bytes.len, &text), 0);
    vs_buf_close(&bytes);
    return text;
}

static struct ticket put_ticket(void)
{
    return (struct ticket){
        .op = TICKET_PUT, .end_s = (uint64_t)now_s() + 600, .first = 10, .count = 2
    };
}

static struct ticket delete_ticket(uint64_t seq, uint32_t node)
{
    return (struct ticket){
        .op = TICKET_DELETE,
        .end_s = (uint64_t)now_s() + 600,
        .chunk = key_of(seq, 1).chunk,
        .place = { .state = PLACE_LIVE,
                   .generation = 2,
                   .red = { VS_RED_REPLICATE, 1, 0 },
                   .frag = { { .node = node, .generation = 1 } } },
    };
}

/* ---- tests ---- */

static void a_client_stores_and_deletes_what_the_metadata_has_signed(void **state)
{
    struct rig *rig = *state;
    const struct ticket put = put_ticket(), del = delete_ticket(10, NODE_NUMBER + 1);
    char *may_put, *may_delete;

    become(rig, "ca", "meta/1");
    may_put = sign(&put);
    may_delete = sign(&del);
    become(rig, "ca", "client/anna");
    for (unsigned i = 0; i < 3; i++) /* remembered from the second time on */
        assert_int_equal(ask(rig, TICKET_PUT, key_of(10, 1), may_put), 0);
    assert_int_equal(ask(rig, TICKET_PUT, key_of(11, 1), may_put), 0);
    assert_int_equal(ask(rig, TICKET_DELETE, key_of(10, 1), may_delete), 0);
    assert_int_equal(vs_counter_get(&rig->node.metrics.tickets_refused), 0);
    free(may_put);
    free(may_delete);
}

static void a_client_without_the_right_ticket_changes_nothing(void **state)
{
    struct rig *rig = *state;
    struct ticket put = put_ticket(), ended = put, named = delete_ticket(10, NODE_NUMBER),
                  other = delete_ticket(11, NODE_NUMBER + 1);
    struct store_health h;
    char *text[5];

    ended.end_s = 1;
    become(rig, "ca", "meta/1");
    text[0] = sign(&put);
    text[1] = sign(&ended);
    text[2] = sign(&named);
    text[3] = sign(&other);
    become(rig, "ca", "client/anna");
    text[4] = sign(&put); /* forged: signed by a client */
    assert_int_equal(ask(rig, TICKET_PUT, key_of(10, 1), text[0]), 0);
    assert_int_equal(ask(rig, TICKET_PUT, key_of(11, 1), NULL), -VS_EDOWN);
    assert_int_equal(ask(rig, TICKET_PUT, key_of(12, 1), text[0]), -VS_EDOWN);
    assert_int_equal(ask(rig, TICKET_PUT, key_of(11, 1), text[1]), -VS_EDOWN);
    assert_int_equal(ask(rig, TICKET_PUT, key_of(11, 1), text[4]), -VS_EDOWN);
    assert_int_equal(ask(rig, TICKET_PUT, key_of(11, 1), "nonsense"), -VS_EDOWN);
    assert_int_equal(ask(rig, TICKET_DELETE, key_of(10, 1), NULL), -VS_EDOWN);
    for (unsigned i = 0; i < 4; i++)
        assert_int_equal(ask(rig, TICKET_DELETE, key_of(10, 1), text[i]), -VS_EDOWN);
    assert_int_equal(vs_counter_get(&rig->node.metrics.tickets_refused), 10);
    chunk_store_health(rig->node.store, &h);
    assert_int_equal(h.fragments, 1);
    for (unsigned i = 0; i < 5; i++)
        free(text[i]);
}

static void a_ticket_for_deleting_is_of_no_use_once_the_fragment_was_stored_again(void **state)
{
    struct rig *rig = *state;
    const struct ticket put = put_ticket(), del = delete_ticket(10, NODE_NUMBER + 1);
    char *may_put, *may_delete;

    become(rig, "ca", "meta/1");
    may_put = sign(&put);
    may_delete = sign(&del);
    become(rig, "ca", "client/anna");
    assert_int_equal(ask(rig, TICKET_PUT, key_of(10, 1), may_put), 0);
    assert_int_equal(ask(rig, TICKET_DELETE, key_of(10, 1), may_delete), 0);
    assert_int_equal(ask(rig, TICKET_PUT, key_of(10, 3), may_put), 0);
    assert_int_equal(ask(rig, TICKET_DELETE, key_of(10, 3), may_delete), -VS_EDOWN);
    free(may_put);
    free(may_delete);
}

static void a_replica_of_the_metadata_needs_no_ticket(void **state)
{
    struct rig *rig = *state;

    become(rig, "ca", "meta/1");
    assert_int_equal(ask(rig, TICKET_PUT, key_of(10, 1), NULL), 0);
    assert_int_equal(ask(rig, TICKET_DELETE, key_of(10, 1), NULL), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_client_stores_and_deletes_what_the_metadata_has_signed,
                                        setup, teardown),
        cmocka_unit_test_setup_teardown(a_client_without_the_right_ticket_changes_nothing, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(
            a_ticket_for_deleting_is_of_no_use_once_the_fragment_was_stored_again, setup, teardown),
        cmocka_unit_test_setup_teardown(a_replica_of_the_metadata_needs_no_ticket, setup, teardown),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
