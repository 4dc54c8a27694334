/* Certificates of a cluster, and who is served and trusted with them: a server with the identity
 * meta/1, and clients with others. */
#include "common/base/clock.h"
#include "common/base/err.h"
#include "common/cluster/ca.h"
#include "common/http/client.h"
#include "common/http/server.h"
#include "common/os/text_file.h"
#include "common/os/waiter.h"
#include "tests/support/temp_dir.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#define LONG_MS    20000
#define IDLE_MS    1500
#define CENTURY_S  (INT64_C(36500) * 86400)
#define DIR_BYTES  (TEMP_DIR_BYTES + 16)
#define BODY_BYTES 300000 /* more than a TLS record, and than any buffer on the way */

struct rig {
    char dir[TEMP_DIR_BYTES], ca[DIR_BYTES], folder[CLUSTER_CA_PATH_BYTES];
    char why[VS_WHY_BYTES];
    struct http_server *server;
    uint8_t sent[BODY_BYTES], got[BODY_BYTES];
};

static int64_t now_s(void)
{
    return vs_real_ns(&vs_clock_system) / VS_NS_PER_S;
}

/* ---- the server ---- */

static void say_caller(struct http_req *q)
{
    const struct http_member *caller = http_req_caller(q);

    http_reply(q, 200, "text/plain", caller->name, strlen(caller->name));
}

static void echo(struct http_req *q)
{
    size_t len;
    const void *body = http_req_body(q, &len);

    http_reply(q, 200, NULL, body, len);
}

/* Requests for "/late" wait here until the test answers them. */
static struct {
    struct waiter came;
    struct http_req *request;
} late = { .came = WAITER_INIT };

static void hold(struct http_req *q)
{
    late.request = q;
    waiter_wake(&late.came);
}

static const struct http_route routes[] = {
    { .path = "/late", .callers = HTTP_ROLE_ANY, .methods = HTTP_GET, .run = hold },
    { .path = "/who",
      .callers = HTTP_ROLE_ANY,
      .methods = HTTP_GET,
      .quick = true,
      .run = say_caller },
    { .path = "/metas", .callers = HTTP_ROLE_META, .methods = HTTP_GET, .run = say_caller },
    { .path = "/echo",
      .callers = HTTP_ROLE_ANY,
      .methods = HTTP_PUT,
      .body_bytes_max = BODY_BYTES,
      .run = echo },
};

/* ---- clients ---- */

struct call {
    struct http_request r;
    struct waiter waiter;
};

static void done(struct http_request *r)
{
    waiter_wake(&vs_container_of(r, struct call, r)->waiter);
}

/* Make a member of the cluster in `ca`, be that from now on, and return its client. */
static struct http_client *client_of(struct rig *rig, const char *ca, const char *name,
                                     int64_t made_s)
{
    struct http_client *client;

    assert_int_equal(cluster_ca_member(ca, name, made_s, 0, rig->folder, rig->why), 0);
    assert_int_equal(http_identity_load(rig->folder, name, rig->why), 0);
    assert_int_equal(http_client_start(&client, NULL), 0);
    return client;
}

static struct http_host *host_of(const struct rig *rig, struct http_client *client,
                                 const char *member)
{
    char origin[64];
    struct http_host_config config = { .origin = origin,
                                       .member = member,
                                       .connections_max = 1,
                                       .queue_max = 2,
                                       .connect_timeout_ms = LONG_MS };
    struct http_host *host;

    snprintf(origin, sizeof(origin), "https://127.0.0.1:%u", http_server_port(rig->server));
    assert_int_equal(http_host_open(&host, client, &config), 0);
    return host;
}

/* GET `path`; the answer is in rig->got, a sentence in r.error. */
static struct http_request ask(struct rig *rig, struct http_host *host, const char *path)
{
    struct call c = { .waiter = WAITER_INIT };

    memset(rig->got, 0, sizeof(rig->got));
    c.r = (struct http_request){ .method = HTTP_GET,
                                 .path = path,
                                 .body = rig->got,
                                 .body_cap = sizeof(rig->got) - 1,
                                 .timeout_ms = LONG_MS,
                                 .done = done };
    http_client_submit(host, &c.r);
    waiter_wait(&c.waiter);
    return c.r;
}

/* The same with a client of its own, who is `name` of the cluster in `ca`. */
static struct http_request ask_as(struct rig *rig, const char *ca, const char *name, int64_t made_s,
                                  const char *path)
{
    struct http_client *client = client_of(rig, ca, name, made_s);
    struct http_request r = ask(rig, host_of(rig, client, "meta/1"), path);

    http_client_stop(client);
    return r;
}

static int setup(void **state)
{
    struct rig *rig = calloc(1, sizeof(*rig));
    struct http_server_config config = { .listen = "127.0.0.1:0",
                                         .routes = routes,
                                         .route_count = sizeof(routes) / sizeof(routes[0]) };

    temp_dir_make(rig->dir);
    snprintf(rig->ca, sizeof(rig->ca), "%s/ca", rig->dir);
    assert_int_equal(cluster_ca_make(rig->ca, now_s(), rig->why), 0);
    assert_int_equal(cluster_ca_member(rig->ca, "meta/1", now_s(), 0, rig->folder, rig->why), 0);
    assert_int_equal(http_identity_load(rig->folder, "meta/1", rig->why), 0);
    config.identity = http_identity();
    assert_int_equal(http_server_start(&rig->server, &config, rig->why), 0);
    *state = rig;
    return 0;
}

static int teardown(void **state)
{
    struct rig *rig = *state;

    http_server_stop(rig->server, 0);
    temp_dir_remove(rig->dir);
    free(rig);
    return 0;
}

/* ---- who is served ---- */

static void a_server_knows_who_calls_and_one_handshake_serves_many_requests(void **state)
{
    struct rig *rig = *state;
    struct http_client *client = client_of(rig, rig->ca, "client/anna", now_s());
    struct http_host *host = host_of(rig, client, "meta");
    struct http_server_stats stats;

    for (unsigned i = 0; i < 20; i++) {
        assert_int_equal(ask(rig, host, "/who").http_status, 200);
        assert_string_equal((char *)rig->got, "client/anna");
    }
    http_client_stop(client);
    http_server_stats(rig->server, &stats);
    assert_int_equal(stats.handshakes, 1);
    assert_int_equal(stats.requests, 20);
    assert_int_equal(stats.strangers, 0);
}

static void a_member_keeps_its_connection_while_it_has_nothing_to_ask(void **state)
{
    struct rig *rig = *state;
    struct http_server_config config = { .listen = "127.0.0.1:0",
                                         .routes = routes,
                                         .route_count = sizeof(routes) / sizeof(routes[0]),
                                         .identity = http_identity(),
                                         .idle_ms = IDLE_MS };
    struct http_server_stats stats;
    struct http_client *client;
    struct http_host *host;

    http_server_stop(rig->server, 0);
    assert_int_equal(http_server_start(&rig->server, &config, rig->why), 0);
    client = client_of(rig, rig->ca, "client/anna", now_s());
    host = host_of(rig, client, "meta");
    assert_int_equal(ask(rig, host, "/who").http_status, 200);
    usleep((IDLE_MS + 300) * 1000); /* the time that others have */
    assert_int_equal(ask(rig, host, "/who").http_status, 200);
    http_server_stats(rig->server, &stats);
    assert_int_equal(stats.handshakes, 1);
    http_client_stop(client);
}

static void a_cancelled_read_costs_no_handshake_and_leaves_its_memory_alone(void **state)
{
    struct rig *rig = *state;
    struct http_client *client = client_of(rig, rig->ca, "client/anna", now_s());
    struct http_host *host = host_of(rig, client, "meta");
    struct http_server_stats stats;

    memset(rig->sent, 1, sizeof(rig->sent));
    for (unsigned i = 0; i < 10; i++) {
        struct call c = { .waiter = WAITER_INIT };

        c.r = (struct http_request){ .method = HTTP_GET,
                                     .path = "/late",
                                     .body = rig->got,
                                     .body_cap = sizeof(rig->got),
                                     .timeout_ms = LONG_MS,
                                     .done = done };
        http_client_submit(host, &c.r);
        waiter_wait(&late.came);
        http_client_cancel(&c.r);
        waiter_wait(&c.waiter);
        assert_int_equal(c.r.status, -ECANCELED);
        memset(rig->got, 2, sizeof(rig->got));
        http_reply_lent(late.request, 200, NULL, rig->sent, sizeof(rig->sent));
        assert_int_equal(ask(rig, host, "/who").http_status, 200);
        assert_string_equal((char *)rig->got, "client/anna");
    }
    http_client_stop(client);
    http_server_stats(rig->server, &stats);
    assert_int_equal(stats.handshakes, 1);
    assert_int_equal(stats.requests, 20);
}

/* An answer may end in the middle of what OpenSSL reads at a time, or of a record. */
static void bytes_arrive_as_they_were_sent(void **state)
{
    struct rig *rig = *state;
    struct http_client *client = client_of(rig, rig->ca, "node/n1", now_s());
    struct http_host *host = host_of(rig, client, NULL);

    for (unsigned i = 0; i < BODY_BYTES; i++)
        rig->sent[i] = (uint8_t)(i * 7 + i / 251);
    for (size_t len = BODY_BYTES; len > 0; len -= len < 4099 ? len : 4099) {
        struct call c = { .waiter = WAITER_INIT };

        c.r = (struct http_request){ .method = HTTP_PUT,
                                     .path = "/echo",
                                     .send = rig->sent,
                                     .send_bytes = len,
                                     .body = rig->got,
                                     .body_cap = BODY_BYTES,
                                     .timeout_ms = LONG_MS,
                                     .done = done };
        http_client_submit(host, &c.r);
        waiter_wait(&c.waiter);
        assert_int_equal(c.r.status, 0);
        assert_int_equal(c.r.body_bytes, len);
        assert_memory_equal(rig->sent, rig->got, len);
    }
    http_client_stop(client);
}

static void a_route_is_open_to_its_roles_alone(void **state)
{
    struct rig *rig = *state;
    struct http_request r = ask_as(rig, rig->ca, "client/anna", now_s(), "/metas");

    assert_int_equal(r.http_status, 403);
    assert_non_null(strstr(r.error, "client/anna may not access /metas"));
    assert_int_equal(ask_as(rig, rig->ca, "meta/2", now_s(), "/metas").http_status, 200);
}

static void an_ended_certificate_is_refused(void **state)
{
    struct rig *rig = *state;
    struct http_request r = ask_as(rig, rig->ca, "client/old", now_s() - CENTURY_S / 2, "/who");

    assert_int_equal(r.http_status, 403);
    assert_non_null(strstr(r.error, "has expired"));
    r = ask_as(rig, rig->ca, "client/early", now_s() + CENTURY_S / 4, "/who");
    assert_non_null(strstr(r.error, "not valid yet"));
}

/* The client has the CA of the server and a certificate of another one, as somebody would who wants
 * to get in. */
static void a_certificate_of_another_cluster_is_refused(void **state)
{
    struct rig *rig = *state;
    char other[DIR_BYTES], command[4 * CLUSTER_CA_PATH_BYTES];
    struct http_request r;

    snprintf(other, sizeof(other), "%s/other", rig->dir);
    assert_int_equal(cluster_ca_make(other, now_s(), rig->why), 0);
    assert_int_equal(cluster_ca_member(other, "client/eve", now_s(), 0, rig->folder, rig->why), 0);
    snprintf(command, sizeof(command), "cp %s/ca.crt %s/ca.crt", rig->ca, rig->folder);
    assert_int_equal(system(command), 0);
    r = ask_as(rig, other, "client/eve", now_s(), "/who");
    assert_int_equal(r.http_status, 403);
    assert_non_null(strstr(r.error, "from another cluster"));
}

/* ---- who is trusted ---- */

static void a_client_trusts_its_cluster_and_the_member_that_it_means(void **state)
{
    struct rig *rig = *state;
    struct http_client *client = client_of(rig, rig->ca, "client/bob", now_s());
    char other[DIR_BYTES];

    assert_int_equal(ask(rig, host_of(rig, client, "meta/2"), "/who").status, -ECONNREFUSED);
    assert_int_equal(ask(rig, host_of(rig, client, "node"), "/who").status, -ECONNREFUSED);
    assert_int_equal(ask(rig, host_of(rig, client, "meta/1"), "/who").status, 0);
    http_client_stop(client);
    snprintf(other, sizeof(other), "%s/other", rig->dir);
    assert_int_equal(cluster_ca_make(other, now_s(), rig->why), 0);
    assert_int_equal(ask_as(rig, other, "client/bob", now_s(), "/who").status, -ECONNREFUSED);
}

static void a_process_with_certificates_never_asks_over_plain_http(void **state)
{
    struct rig *rig = *state;
    struct http_client *client = client_of(rig, rig->ca, "client/carl", now_s());
    const struct http_host_config config = { .origin = "http://127.0.0.1:1",
                                             .connections_max = 1,
                                             .queue_max = 1,
                                             .connect_timeout_ms = 1 };
    struct http_host *host;

    assert_int_equal(http_host_open(&host, client, &config), -EINVAL);
    http_client_stop(client);
}

/* ---- revocation ---- */

static void a_revoked_certificate_is_refused_at_once_and_a_later_one_is_not(void **state)
{
    struct rig *rig = *state;
    struct http_client *client;
    char *list, command[2 * CLUSTER_CA_PATH_BYTES];
    struct http_host *host;

    /* The server is meta/1, and a process refuses what its own identity knows. */
    assert_int_equal(cluster_ca_member(rig->ca, "meta/1", now_s(), 0, rig->folder, rig->why), 0);
    assert_int_equal(http_client_start(&client, NULL), 0);
    host = host_of(rig, client, "meta/1");
    assert_int_equal(ask(rig, host, "/who").http_status, 200);
    assert_int_equal(cluster_ca_revoke(rig->ca, "client/x", now_s(), &list, rig->why), 0);
    free(list);
    assert_int_equal(cluster_ca_revoke(rig->ca, "meta/1", now_s(), &list, rig->why), 0);
    assert_int_equal(http_identity_reload(list, rig->why), 1);
    /* The client has a connection, and makes a new one to judge the server anew. */
    assert_int_equal(ask(rig, host, "/who").status, -ECONNREFUSED);

    snprintf(command, sizeof(command), "rm -r %s", rig->folder);
    assert_int_equal(system(command), 0);
    assert_int_equal(cluster_ca_member(rig->ca, "meta/1", now_s(), 0, rig->folder, rig->why), 0);
    assert_int_equal(http_identity_reload(list, rig->why), 1);
    assert_int_equal(ask(rig, host, "/who").http_status, 200);
    http_client_stop(client);
    free(list);
}

/* ---- life of certificates ---- */

static int64_t life_s(struct rig *rig, const char *ca, const char *name, int64_t made_s)
{
    char path[CLUSTER_CA_PATH_BYTES + 16], *text;
    struct http_member m;
    size_t len;

    assert_int_equal(cluster_ca_member(ca, name, made_s, 0, rig->folder, rig->why), 0);
    snprintf(path, sizeof(path), "%s/own.crt", rig->folder);
    assert_int_equal(text_file_load(path, 8192, &text, &len), 0);
    assert_int_equal(http_member_read(text, &m), 0);
    assert_string_equal(m.name, name);
    free(text);
    return m.ends_s - made_s;
}

static void a_life_is_short_if_a_replica_can_renew_it_and_a_due_folder_gets_a_new_one(void **state)
{
    struct rig *rig = *state;
    char other[DIR_BYTES];
    int64_t made_s = now_s();

    snprintf(other, sizeof(other), "%s/other", rig->dir);
    assert_int_equal(cluster_ca_make(other, made_s, rig->why), 0);
    assert_true(life_s(rig, other, "node/n1", made_s) > 10 * CLUSTER_CA_MEMBER_S);
    assert_int_equal(life_s(rig, other, "meta/1", made_s), CLUSTER_CA_MEMBER_S);
    assert_int_equal(life_s(rig, other, "node/n2", made_s), CLUSTER_CA_MEMBER_S);

    made_s += CLUSTER_CA_MEMBER_S / 2;
    assert_int_equal(life_s(rig, other, "node/n2", made_s), CLUSTER_CA_MEMBER_S / 2);
    made_s += CLUSTER_CA_MEMBER_S;
    assert_int_equal(life_s(rig, other, "node/n2", made_s), CLUSTER_CA_MEMBER_S);
}

/* ---- files ---- */

/* Copy the file `name` of a new folder of `member` over that of the folder in use. */
static void replace_file(struct rig *rig, const char *name)
{
    char command[4 * CLUSTER_CA_PATH_BYTES];

    snprintf(command, sizeof(command), "cp %s/new/meta-2/%s %s/%s.new && mv %s/%s.new %s/%s",
             rig->dir, name, rig->folder, name, rig->folder, name, rig->folder, name);
    assert_int_equal(system(command), 0);
}

/* A server and a client of one process, whose certificate has ended: nobody trusts it. */
static void new_files_count_for_new_connections_of_servers_and_clients(void **state)
{
    struct rig *rig = *state;
    char command[4 * CLUSTER_CA_PATH_BYTES], fresh[DIR_BYTES];
    struct http_client *client = client_of(rig, rig->ca, "meta/2", now_s() - CENTURY_S / 2);
    struct http_server_config config = { .listen = "127.0.0.1:0",
                                         .identity = http_identity(),
                                         .routes = routes,
                                         .route_count = sizeof(routes) / sizeof(routes[0]) };
    struct http_server *first = rig->server;
    struct http_host *host;

    assert_int_equal(http_server_start(&rig->server, &config, rig->why), 0);
    http_server_stop(first, 0);
    host = host_of(rig, client, "meta/2");
    assert_int_equal(ask(rig, host, "/who").status, -ECONNREFUSED);
    assert_int_equal(http_identity_reload("", rig->why), 0);

    snprintf(fresh, sizeof(fresh), "%s/new", rig->dir);
    snprintf(command, sizeof(command), "mkdir %s && cp %s/ca.* %s", fresh, rig->ca, fresh);
    assert_int_equal(system(command), 0);
    assert_int_equal(cluster_ca_member(fresh, "meta/2", now_s(), 0,
                                       (char[CLUSTER_CA_PATH_BYTES]){ 0 }, rig->why),
                     0);
    replace_file(rig, "own.key");
    assert_int_equal(http_identity_reload("", rig->why), -EINVAL);
    assert_non_null(strstr(rig->why, "do not match"));
    replace_file(rig, "own.crt");
    assert_int_equal(http_identity_reload("", rig->why), 1);
    assert_int_equal(http_identity_reload("", rig->why), 0);
    assert_int_equal(ask(rig, host, "/who").http_status, 200);
    assert_string_equal((char *)rig->got, "meta/2");
    http_client_stop(client);
}

static void a_key_that_others_may_read_is_refused(void **state)
{
    struct rig *rig = *state;
    char key[CLUSTER_CA_PATH_BYTES + 16];
    struct stat st;

    assert_int_equal(cluster_ca_member(rig->ca, "node/n7", now_s(), 0, rig->folder, rig->why), 0);
    snprintf(key, sizeof(key), "%s/own.key", rig->folder);
    assert_int_equal(stat(key, &st), 0);
    assert_int_equal(st.st_mode & 07777, 0600);
    assert_int_equal(chmod(key, 0640), 0);
    assert_int_equal(http_identity_load(rig->folder, NULL, rig->why), -EACCES);
    assert_non_null(strstr(rig->why, "chmod 600"));
    assert_int_equal(chmod(key, 0600), 0);
    assert_int_equal(http_identity_load(rig->folder, "node/n8", rig->why), -EINVAL);
    assert_non_null(strstr(rig->why, "belongs to node/n7, but this process is node/n8"));
    assert_int_equal(unlink(key), 0);
    assert_int_equal(http_identity_load(rig->folder, NULL, rig->why), -ENOENT);
}

static void what_is_there_stays_and_nonsense_is_no_member(void **state)
{
    struct rig *rig = *state;
    char path[DIR_BYTES + 16];
    struct stat before, after;

    snprintf(path, sizeof(path), "%s/ca.key", rig->ca);
    assert_int_equal(stat(path, &before), 0);
    assert_int_equal(cluster_ca_make(rig->ca, now_s(), rig->why), 0);
    assert_int_equal(stat(path, &after), 0);
    assert_int_equal(before.st_ino, after.st_ino);
    assert_int_equal(cluster_ca_member(rig->ca, "node/../../x", now_s(), 0, rig->folder, rig->why),
                     -EINVAL);
    assert_int_equal(cluster_ca_member(rig->ca, "root/1", now_s(), 0, rig->folder, rig->why),
                     -EINVAL);
    assert_int_equal(cluster_ca_member(rig->dir, "node/n1", now_s(), 0, rig->folder, rig->why),
                     -ENOENT);
    assert_non_null(strstr(rig->why, "vstackfs cluster init"));
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(a_server_knows_who_calls_and_one_handshake_serves_many_requests),
        TEST(a_member_keeps_its_connection_while_it_has_nothing_to_ask),
        TEST(a_cancelled_read_costs_no_handshake_and_leaves_its_memory_alone),
        TEST(bytes_arrive_as_they_were_sent),
        TEST(a_route_is_open_to_its_roles_alone),
        TEST(an_ended_certificate_is_refused),
        TEST(a_certificate_of_another_cluster_is_refused),
        TEST(a_client_trusts_its_cluster_and_the_member_that_it_means),
        TEST(a_process_with_certificates_never_asks_over_plain_http),
        TEST(a_revoked_certificate_is_refused_at_once_and_a_later_one_is_not),
        TEST(a_life_is_short_if_a_replica_can_renew_it_and_a_due_folder_gets_a_new_one),
        TEST(new_files_count_for_new_connections_of_servers_and_clients),
        TEST(a_key_that_others_may_read_is_refused),
        TEST(what_is_there_stays_and_nonsense_is_no_member),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
