/* vstackfs node replace: sent with an absolute path, whatever was typed. vstackfs node fault: asked
 * of the node that cluster.json names. */
#include "common/cluster/file.h"
#include "common/http/server.h"
#include "common/os/min_timeout.h"
#include "tests/support/cli_rig.h"
#include "tests/support/timing.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

static void the_folder_is_sent_by_its_absolute_path(void **state)
{
    struct cli_rig *r = *state;
    char command[8192], *real;

    assert_int_equal(mkdir(cli_rig_path(r, "new"), 0700), 0);
    real = realpath(cli_rig_path(r, "new"), NULL);
    assert_non_null(real);
    snprintf(command, sizeof(command),
             "{\"command\":\"node-replace\",\"id\":\"n3\",\"path\":\"%s\"}", real);
    assert_int_equal(chdir(r->mount), 0);
    cli_rig_answer(r, command, "{\"ok\":true}");
    assert_int_equal(RUN(r, "node", "replace", "n3", "./new/", "--mount", r->mount), 0);
    assert_true(cli_rig_was_sent(r, command));
    assert_non_null(strstr(r->out, "n3 is now"));
    cli_rig_answer(r, command, "{\"ok\":false,\"error\":\"n3 works\"}");
    assert_int_equal(RUN(r, "node", "replace", "n3", "new", "--mount", r->mount), 1);
    assert_string_equal(r->err, "vstackfs: n3 works\n");
    assert_string_equal(r->out, "");
    assert_int_equal(chdir("/"), 0);
    free(real);
}

static void what_is_not_there_is_not_sent(void **state)
{
    struct cli_rig *r = *state;

    assert_int_equal(RUN(r, "node", "replace", "n3", "/no/where", "--mount", r->mount), 1);
    assert_non_null(strstr(r->err, "/no/where: No such file"));
    assert_int_equal(access(cli_rig_path(r, ".vstack/control"), F_OK), -1);
}

/* A node: what it was sent, and what it answers. */
struct fault_node {
    struct http_server *server;
    char sent[256], meant[CLUSTER_ID_BYTES];
    bool refuses;
};

static void faults_run(struct http_req *q)
{
    struct fault_node *x = http_req_arg(q);
    size_t len;
    const char *body = http_req_body(q, &len);

    snprintf(x->sent, sizeof(x->sent), "%.*s", (int)len, body);
    snprintf(x->meant, sizeof(x->meant), "%s", http_req_header(q, "X-Vstack-Node"));
    if (x->refuses)
        http_reply_error(q, 403, "faults", "Node n1 makes no faults.");
    else
        http_reply(q, 200, "application/json", "{}", 2);
}

static void a_fault_is_asked_of_the_node_that_is_named(void **state)
{
    static const struct http_route route = {
        .path = "/faults", .methods = HTTP_PUT, .body_bytes_max = 1000, .run = faults_run
    };
    struct fault_node x = { 0 };
    const struct http_server_config config = {
        .listen = "127.0.0.1:0", .routes = &route, .route_count = 1, .arg = &x
    };
    struct cluster_json *file = calloc(1, sizeof(*file));
    char why[VS_WHY_BYTES], http_why[VS_WHY_BYTES], path[CLI_PATH_BYTES];
    struct cli_rig *r = *state;

    assert_non_null(file);
    assert_int_equal(http_server_start(&x.server, &config, http_why), 0);
    file->cluster.b[0] = 1;
    file->nodes_count = 1;
    snprintf(file->nodes[0].id, sizeof(file->nodes[0].id), "n1");
    snprintf(file->nodes[0].url, sizeof(file->nodes[0].url), "http://127.0.0.1:%u",
             http_server_port(x.server));
    snprintf(path, sizeof(path), "%s", cli_rig_path(r, "cluster.json"));
    assert_int_equal(cluster_file_save(path, file, why), 0);
    free(file);

    assert_int_equal(RUN(r, "node", "fault", "n1", "loss", "--cluster", path), 0);
    assert_string_equal(x.sent, "{\"profile\":\"loss\"}");
    assert_string_equal(x.meant, "n1");
    assert_string_equal(r->out, "n1: loss\n");
    assert_int_equal(RUN(r, "node", "fault", "n1", "clear", "--cluster", path), 0);
    assert_string_equal(x.sent, "{\"profile\":\"normal\"}");
    x.refuses = true;
    assert_int_equal(RUN(r, "node", "fault", "n1", "loss", "--cluster", path), 1);
    assert_non_null(strstr(r->err, ": Node n1 makes no faults.\n"));
    assert_int_equal(RUN(r, "node", "fault", "n2", "loss", "--cluster", path), 1);
    assert_non_null(strstr(r->err, "there is no node n2"));
    http_server_stop(x.server, 0);
    assert_int_equal(RUN(r, "node", "fault", "n1", "loss", "--cluster", path), 1);
    assert_non_null(strstr(r->err, "is not responding"));
}

static void a_mount_without_a_cluster_has_no_node_to_ask(void **state)
{
    struct cli_rig *r = *state;

    cli_rig_write(r, ".vstack/status", "{\"state\":\"ok\"}");
    assert_int_equal(RUN(r, "node", "fault", "n1", "loss", "--mount", r->mount), 1);
    assert_non_null(strstr(r->err, "vstackfs up --allow-faults"));
}

static void other_words_are_refused(void **state)
{
    struct cli_rig *r = *state;

    assert_int_equal(RUN(r, "node", "--mount", r->mount), 1);
    assert_non_null(strstr(r->err, "see vstackfs node --help"));
    assert_int_equal(RUN(r, "node", "replace", "n3", "--mount", r->mount), 1);
    assert_int_equal(RUN(r, "node", "remove", "n3", "/", "--mount", r->mount), 1);
    assert_int_equal(RUN(r, "node", "replace", "n3", "/", "/", "--mount", r->mount), 1);
    assert_int_equal(RUN(r, "node", "replace", "n3", "/", "--cluster", "c"), 1);
    assert_int_equal(RUN(r, "node", "fault", "n3", "--mount", r->mount), 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CLI_TEST(the_folder_is_sent_by_its_absolute_path),
        CLI_TEST(what_is_not_there_is_not_sent),
        CLI_TEST(a_fault_is_asked_of_the_node_that_is_named),
        CLI_TEST(a_mount_without_a_cluster_has_no_node_to_ask),
        CLI_TEST(other_words_are_refused),
    };

    vs_min_timeout_set_ms(HANG_MS);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
