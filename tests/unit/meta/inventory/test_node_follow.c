/* node_follow: what the metadata says of nodes reaches a set of stores. */
#include "common/base/err.h"
#include "common/base/log.h"
#include "meta/inventory/node_follow.h"
#include "meta/model/placement.h"
#include "tests/support/store_mem.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#define NODES 3

struct fixture {
    struct store_set stores;
    struct node_follow *follow;
    struct vs_exec *exec;
    struct ns_node nodes[NODES];
    struct health_now now[NODES];
};

/* No node can be reached. */
static int open_nothing(void *arg, const struct ns_node *node, char path[256],
                        struct chunk_store **ret, char why[VS_WHY_BYTES])
{
    (void)arg;
    (void)ret;
    snprintf(path, 256, "%s", node->path);
    vs_why_printf(why, "node %s: down", node->name);
    return -ENOENT;
}

static int setup(void **state)
{
    struct fixture *f = calloc(1, sizeof(*f));
    struct node_follow_config config = { .stores = &f->stores, .open = open_nothing };

    vs_log_set_level(VS_LOG_ERROR);
    assert_int_equal(vs_exec_start(&f->exec, "stores", 1), 0);
    for (unsigned i = 0; i < NODES; i++) {
        struct ns_node *n = &f->nodes[i];
        struct chunk_store *store;

        *n = (struct ns_node){ .node = i + 1 };
        snprintf(n->name, sizeof(n->name), "n%u", i + 1);
        snprintf(n->domain, sizeof(n->domain), "host%u", i + 1);
        snprintf(n->path, sizeof(n->path), "http://127.0.0.1:%u", i + 1);
        f->now[i] = (struct health_now){ .known = true, .has_reported = true, .writable = true };
        assert_int_equal(store_mem_new(&store, f->exec), 0);
        assert_int_equal(store_set_add(&f->stores, i + 1, n->name, n->path, 0, store, ""), 0);
    }
    assert_int_equal(node_follow_start(&f->follow, &config), 0);
    *state = f;
    return 0;
}

static int teardown(void **state)
{
    struct fixture *f = *state;

    node_follow_stop(f->follow);
    store_set_close(&f->stores);
    vs_exec_stop(f->exec);
    free(f);
    return 0;
}

static enum store_takes takes(struct fixture *f, unsigned i)
{
    return (enum store_takes)atomic_load(&f->stores.entries[i].takes);
}

static void drained_and_removed_nodes_get_nothing_new(void **state)
{
    struct fixture *f = *state;

    f->nodes[0].state = NS_NODE_DRAINING;
    f->nodes[1].state = NS_NODE_GONE;
    node_follow_take(f->follow, f->nodes, f->now, NODES);
    assert_int_equal(takes(f, 0), STORE_TAKES_NOTHING);
    assert_int_equal(takes(f, 1), STORE_REMOVED);
    assert_int_equal(takes(f, 2), STORE_TAKES_ALL);
    f->nodes[0].state = NS_NODE_IN; /* somebody thought better of it */
    node_follow_take(f->follow, f->nodes, f->now, NODES);
    assert_int_equal(takes(f, 0), STORE_TAKES_ALL);
}

/* What the mount itself sees of a store decides whether it is asked at all. */
static void a_node_that_the_metadata_does_not_hear_is_the_last_choice(void **state)
{
    struct fixture *f = *state;

    f->now[0].state = HEALTH_SUSPECT;
    f->now[1].state = HEALTH_DOWN;
    f->now[2].known = false;
    node_follow_take(f->follow, f->nodes, f->now, NODES);
    assert_int_equal(takes(f, 0), STORE_TAKES_LAST);
    assert_int_equal(takes(f, 1), STORE_TAKES_LAST);
    assert_int_equal(takes(f, 2), STORE_TAKES_ALL);
    node_follow_take(f->follow, f->nodes, NULL, NODES); /* nobody listens to them */
    assert_int_equal(takes(f, 0), STORE_TAKES_ALL);
}

static void the_failure_domain_is_as_recorded(void **state)
{
    struct fixture *f = *state;

    node_follow_take(f->follow, f->nodes, f->now, NODES);
    assert_int_equal(atomic_load(&f->stores.entries[1].domain), placement_domain("host2"));
    snprintf(f->nodes[1].domain, sizeof(f->nodes[1].domain), "host1");
    node_follow_take(f->follow, f->nodes, f->now, NODES);
    assert_int_equal(atomic_load(&f->stores.entries[1].domain), placement_domain("host1"));
}

static void a_removed_node_that_was_never_used_stays_unknown(void **state)
{
    struct fixture *f = *state;
    struct ns_node gone = { .node = 9, .name = "n9", .state = NS_NODE_GONE };

    node_follow_take(f->follow, &gone, NULL, 1);
    assert_int_equal(f->stores.count, NODES);
}

/* ---- the log ---- */

/* Apply the list a few times, as the mount does every NODE_FOLLOW_S: the number of warnings. */
static unsigned warnings_of(struct fixture *f, const struct ns_node *nodes, unsigned count)
{
    char path[] = "/tmp/test_node_follow.XXXXXX", line[1024];
    int fd = mkstemp(path);
    unsigned lines = 0;
    FILE *log;

    assert_true(fd >= 0);
    unlink(path);
    vs_log_to_fd(fd);
    vs_log_set_level(VS_LOG_WARN);
    for (unsigned n = 0; n < 5; n++)
        node_follow_take(f->follow, nodes, NULL, count);
    vs_log_set_level(VS_LOG_ERROR);
    vs_log_to_fd(2);
    log = fdopen(fd, "r");
    assert_non_null(log);
    rewind(log);
    while (fgets(line, sizeof(line), log) != NULL)
        lines++;
    fclose(log);
    return lines;
}

static void a_node_that_cannot_be_used_is_logged_once(void **state)
{
    struct ns_node late[] = { { .node = 100, .name = "n100" }, { .node = 1024, .name = "n1024" } };
    struct fixture *f = *state;

    snprintf(f->nodes[0].path, sizeof(f->nodes[0].path), "http://127.0.0.1:9");
    assert_int_equal(warnings_of(f, f->nodes, NODES), 0); /* it answers where it was */
    store_mem_set_down(atomic_load(&f->stores.entries[0].store), true);
    assert_int_equal(warnings_of(f, f->nodes, NODES), 1); /* it moved, and has no store there */
    for (unsigned i = NODES; i < STORE_SET_MAX; i++)
        assert_int_equal(store_set_add(&f->stores, 2000 + i, "n", "", 0, NULL, "down"), 0);
    assert_int_equal(warnings_of(f, late, 2), 2); /* one for each */
    assert_int_equal(f->stores.count, STORE_SET_MAX);
}

#define T(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        T(drained_and_removed_nodes_get_nothing_new),
        T(a_node_that_the_metadata_does_not_hear_is_the_last_choice),
        T(the_failure_domain_is_as_recorded),
        T(a_removed_node_that_was_never_used_stays_unknown),
        T(a_node_that_cannot_be_used_is_logged_once),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
