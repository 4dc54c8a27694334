/* The process of the web page is started, started again when it ends, and ended with the replica. A
 * script stands for vstackfs here; the real one: tests/e2e/cases/web_meta.sh. */
#include "common/base/clock.h"
#include "common/cluster/file.h"
#include "meta/daemon/server.h"
#include "meta/daemon/web.h"
#include "meta/replica/replica.h"
#include "tests/support/temp_dir.h"
#include "tests/support/timing.h"

#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

struct rig {
    struct meta_server m;
    char dir[TEMP_DIR_BYTES], program[4096]; /* the script, beside this test program */
};

static void record_node(struct rig *rig)
{
    struct ns_entry e = { .kind = NS_E_NODE_PUT, .node = { .node = 0 } };
    struct meta_req req = { .op = META_CHANGE, .entry = &e };

    e.node.uuid.b[0] = 7;
    snprintf(e.node.name, sizeof(e.node.name), "n1");
    snprintf(e.node.domain, sizeof(e.node.domain), "shelf");
    snprintf(e.node.path, sizeof(e.node.path), "http://127.0.0.1:7001");
    assert_int_equal(meta_call(rig->m.meta, &req), 0);
}

/* Each start of the script serves on the next port: 1 more than there are lines in "starts". */
static void write_script(struct rig *rig)
{
    ssize_t n = readlink("/proc/self/exe", rig->program, sizeof(rig->program) - 16);
    FILE *f;

    assert_true(n > 0);
    rig->program[n] = '\0';
    snprintf(strrchr(rig->program, '/') + 1, 16, "vstackfs");
    f = fopen(rig->program, "w");
    assert_non_null(f);
    fprintf(f,
            "#!/bin/sh\n"
            "echo \"$$\" >>'%s/starts'\n"
            "echo \"vstackfs web ready on 127.0.0.1:$(wc -l <'%s/starts')\"\n"
            "exec sleep 1000\n",
            rig->dir, rig->dir);
    fclose(f);
    assert_int_equal(chmod(rig->program, 0700), 0);
}

static void answer(struct http_req *q)
{
    http_reply(q, 204, NULL, "", 0);
}

static int setup(void **state)
{
    static const struct http_route none = { .path = "/", .methods = HTTP_GET, .run = answer };
    static struct rig rig;
    struct meta_replica_config config = { .create = true,
                                          .in_memory = true,
                                          .clock = &vs_clock_system };
    struct http_server_config http = { .listen = "127.0.0.1:0", .routes = &none, .route_count = 1 };
    char why[VS_WHY_BYTES];

    memset(&rig, 0, sizeof(rig));
    rig.m.id = 1;
    config.cluster.b[0] = 1;
    temp_dir_make(rig.dir);
    snprintf(rig.m.data, sizeof(rig.m.data), "%s", rig.dir);
    assert_int_equal(meta_replica_alone(&rig.m.meta, &config), 0);
    assert_int_equal(http_server_start(&rig.m.http, &http, why), 0);
    write_script(&rig);
    *state = &rig;
    return 0;
}

static int teardown(void **state)
{
    struct rig *rig = *state;

    unlink(rig->program);
    http_server_stop(rig->m.http, 0);
    meta_client_stop(rig->m.meta);
    temp_dir_remove(rig->dir);
    return 0;
}

static void await_port(struct rig *rig, unsigned port)
{
    int64_t until_ns = vs_now_ns(&vs_clock_system) + HANG_NS;

    while (atomic_load(&rig->m.web_port) != port && vs_now_ns(&vs_clock_system) < until_ns)
        usleep(1000);
    assert_int_equal(atomic_load(&rig->m.web_port), port);
}

/* Return the process of the script that was started last. */
static pid_t last_start(const struct rig *rig)
{
    char path[TEMP_DIR_BYTES + 16], line[32] = "";
    FILE *f;

    snprintf(path, sizeof(path), "%s/starts", rig->dir);
    f = fopen(path, "r");
    assert_non_null(f);
    while (fgets(line, sizeof(line), f) != NULL)
        ;
    fclose(f);
    return (pid_t)strtol(line, NULL, 10);
}

static void a_page_that_ends_is_started_again_until_the_replica_stops(void **state)
{
    const struct meta_options o = { .listen = "0.0.0.0:0", .web = "127.0.0.1:0" };
    struct cluster_json *file = calloc(1, sizeof(*file));
    char path[TEMP_DIR_BYTES + 32], why[VS_WHY_BYTES], url[64];
    struct rig *rig = *state;
    struct meta_web *web;

    assert_non_null(file);
    record_node(rig);
    assert_int_equal(meta_web_start(&web, &rig->m, &o), 0);
    await_port(rig, 1);
    snprintf(path, sizeof(path), "%s/web/cluster.json", rig->dir);
    assert_int_equal(cluster_file_load(path, file, why), 0);
    snprintf(url, sizeof(url), "http://127.0.0.1:%u", http_server_port(rig->m.http));
    assert_string_equal(file->metas[0].url, url);
    assert_string_equal(file->nodes[0].url, "http://127.0.0.1:7001");
    free(file);

    assert_int_equal(kill(last_start(rig), SIGKILL), 0);
    await_port(rig, 2);
    meta_web_stop(web);
    assert_int_equal(kill(last_start(rig), 0), -1);
    assert_int_equal(atomic_load(&rig->m.web_port), 0);
}

static void no_page_is_started_unless_it_is_asked_for_and_can_be_used(void **state)
{
    struct meta_options o = { .listen = "127.0.0.1:0" };
    char path[TEMP_DIR_BYTES + 16];
    struct rig *rig = *state;
    struct meta_web *web;

    assert_int_equal(meta_web_start(&web, &rig->m, &o), 0);
    assert_null(web);
    o.web = "127.0.0.1:0";
    assert_int_equal(meta_web_start(&web, &rig->m, &o), 0); /* There is no storage node. */
    meta_web_stop(web);
    snprintf(path, sizeof(path), "%s/starts", rig->dir);
    assert_int_equal(access(path, F_OK), -1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_page_that_ends_is_started_again_until_the_replica_stops,
                                        setup, teardown),
        cmocka_unit_test_setup_teardown(no_page_is_started_unless_it_is_asked_for_and_can_be_used,
                                        setup, teardown),
    };

    return cmocka_run_group_tests_name("web", tests, NULL, NULL);
}
