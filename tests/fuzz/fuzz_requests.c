/* Fuzz target: requests to the servers of V-Stack, over a real connection. The first byte chooses
 * the server: a storage node, its faults on purpose, a metadata replica, a web page, or its
 * sign-in. The rest is "METHOD TARGET", header lines, an empty line and a body, which become a
 * request of valid form; with bit 7 of the first byte it is sent as it is.
 *
 * A request of valid form is answered, and an error is answered with a sentence. */
#include "common/base/assert.h"
#include "common/base/buf.h"
#include "common/base/json.h"
#include "common/base/log.h"
#include "fs/web/people.h"
#include "fs/web/web.h"
#include "meta/daemon/nodes.h"
#include "meta/daemon/self_check.h"
#include "meta/daemon/server.h"
#include "meta/replica/replica.h"
#include "node/daemon/node.h"
#include "tests/support/node_rig.h"
#include "tests/support/web_rig.h"

#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define REQUEST_BYTES_MAX  65536
#define WEB_ROUTES_MAX     32
/* With longer headers the HTTP library may answer by itself (docs/API.md). */
#define HEAD_BYTES_CHECKED 4000

enum { NODE, FAULTS, META, WEB, SIGN_IN, SERVERS };

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* ---- the servers ---- */

static struct http_server *servers[SERVERS];
static struct http_route web_routes[WEB_ROUTES_MAX], faults_routes[WEB_ROUTES_MAX];
static struct meta_server replica;
static struct node faulty;
static struct web_rig page;
static struct web door; /* a web page that nobody may sign in to */
static void *node;

static unsigned routes_add(struct http_route *to, unsigned count, const struct http_route *routes,
                           unsigned more)
{
    VS_ASSERT(count + more <= WEB_ROUTES_MAX);
    memcpy(to + count, routes, more * sizeof(*routes));
    return count + more;
}

static struct http_server *serve(const struct http_route *routes, unsigned count, void *arg)
{
    struct http_server_config config = {
        .listen = "127.0.0.1:0", .routes = routes, .route_count = count, .arg = arg, .threads = 2
    };
    char why[VS_WHY_BYTES];
    struct http_server *ret;

    VS_ASSERT(http_server_start(&ret, &config, why) == 0);
    return ret;
}

static void start_node(void)
{
    unsigned count = 0;

    VS_ASSERT(node_rig_setup_mem(&node) == 0);
    VS_ASSERT(node_rig_put(node, 1, 100000) == 201);
    servers[NODE] = ((struct node_rig *)node)->node.http;
    VS_ASSERT(inject_start(&faulty.inject, 1) == 0);
    for (unsigned i = 0; i < node_routes_count; i++)
        if (strcmp(node_routes[i].path, NODE_FAULTS_PATH) == 0)
            count = routes_add(faults_routes, count, &node_routes[i], 1);
    servers[FAULTS] = faulty.http = serve(faults_routes, count, &faulty);
}

static void start_replica(void)
{
    static const struct meta_options options;
    struct meta_replica_config local = {
        .create = true, .in_memory = true, .pid = 1, .clock = &vs_clock_system
    };

    memset(local.cluster.b, 9, VS_ID_BYTES);
    replica.id = 1;
    VS_ASSERT(meta_replica_alone(&replica.meta, &local) == 0);
    VS_ASSERT(vs_exec_start(&replica.api.exec, "api", 2) == 0);
    VS_ASSERT(vs_exec_start(&replica.verdicts.exec, "verdict", 2) == 0);
    VS_ASSERT(meta_nodes_start(&replica.nodes, replica.meta, NULL) == 0);
    replica.dir = (struct pinned_dir){ .fd = -1, .path = "/no/replica" };
    VS_ASSERT(self_check_start(&replica.check, &replica, &options) == 0);
    servers[META] = replica.http = serve(meta_routes, meta_routes_count, &replica);
}

static void start_page(void)
{
    unsigned n = routes_add(web_routes, 0, web_file_routes, web_file_routes_count);
    char why[VS_WHY_BYTES];

    n = routes_add(web_routes, n, web_list_routes, web_list_routes_count);
    web_rig_start(&page, web_routes, n);
    web_rig_write(&page, "film.mkv", "0123456789", 10);
    servers[WEB] = page.server;
    VS_ASSERT(people_start(&door.people, "/no/users", why) == 0);
    servers[SIGN_IN] = serve(web_people_routes, web_people_routes_count, &door);
}

static void stop(void)
{
    (void)node_rig_teardown(&node);
    inject_end(faulty.inject);
    http_server_stop(faulty.http, 1000);
    inject_free(faulty.inject);
    http_server_stop(replica.http, 1000);
    vs_exec_stop(replica.api.exec);
    vs_exec_stop(replica.verdicts.exec);
    self_check_stop(replica.check);
    meta_nodes_stop(replica.nodes);
    meta_client_stop(replica.meta);
    web_rig_stop(&page);
    http_server_stop(servers[SIGN_IN], 1000);
    people_stop(door.people);
}

/* ---- a request ---- */

static void add(struct vs_buf *b, const void *bytes, size_t len)
{
    VS_ASSERT(vs_buf_append(b, bytes, len, 2 * REQUEST_BYTES_MAX) == 0);
}

/* Return the next line without its end, and go on behind it. */
static size_t next_line(const uint8_t **pos, size_t *left, const uint8_t **ret)
{
    const uint8_t *end = *left > 0 ? memchr(*pos, '\n', *left) : NULL;
    size_t len = end != NULL ? (size_t)(end - *pos) : *left;

    *ret = *pos;
    *left -= end != NULL ? len + 1 : len;
    *pos += end != NULL ? len + 1 : len;
    return len;
}

/* Return whether the line is a token, this separator, and then only visible characters or `also`.
 */
static bool has_form(const uint8_t *line, size_t len, uint8_t separator, uint8_t also)
{
    size_t at = 0;

    while (at < len && (isalnum(line[at]) || line[at] == '-'))
        at++;
    if (at == 0 || at + 1 >= len || line[at] != separator)
        return false;
    while (++at < len)
        if (!isgraph(line[at]) && line[at] != also)
            return false;
    return true;
}

static bool is_plain_header(const uint8_t *line, size_t len)
{
    static const char *const lengths[] = { "Content-Length:", "Transfer-Encoding:" };

    for (size_t i = 0; i < sizeof(lengths) / sizeof(lengths[0]); i++)
        if (len >= strlen(lengths[i]) &&
            strncasecmp((const char *)line, lengths[i], strlen(lengths[i])) == 0)
            return false;
    return has_form(line, len, ':', ' ');
}

/* Returns false if the library may refuse the request itself. */
static bool compose(struct vs_buf *b, const uint8_t *data, size_t size)
{
    static const char version[] = " HTTP/1.1\r\nHost: h\r\n";
    const uint8_t *line;
    size_t len = next_line(&data, &size, &line);
    bool is_valid = has_form(line, len, ' ', '/');
    char last[96];

    add(b, line, len);
    add(b, version, strlen(version));
    while ((len = next_line(&data, &size, &line)) > 0) {
        if (line[0] == ' ' || line[0] == '\t') /* The library judges folded lines. */
            continue;
        is_valid = is_valid && is_plain_header(line, len);
        add(b, line, len);
        add(b, "\r\n", 2);
    }
    len = (size_t)snprintf(last, sizeof(last), "Connection: close\r\nContent-Length: %zu\r\n\r\n",
                           size);
    add(b, last, len);
    add(b, data, size);
    return is_valid;
}

/* Send the request and read until the server closes the connection. It may wait for the rest of
 * what is no request, but not we. */
static void exchange(uint16_t port, bool verbatim, const struct vs_buf *request,
                     struct vs_buf *answer)
{
    struct linger no_wait = { .l_onoff = 1 }; /* Many connections in a row leave no ports behind. */
    struct timeval wait = { .tv_usec = 20000 };
    int fd = raw_connect(port, 0);
    char bytes[16384];
    ssize_t n;

    (void)raw_send(fd, request->data, request->len);
    if (verbatim) {
        (void)shutdown(fd, SHUT_WR);
        VS_ASSERT(setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &wait, sizeof(wait)) == 0);
    }
    /* The fuzzer has a timer, whose signal interrupts this. */
    while ((n = recv(fd, bytes, sizeof(bytes), 0)) > 0 || (n < 0 && errno == EINTR))
        if (n > 0 && answer->len < REQUEST_BYTES_MAX)
            add(answer, bytes, (size_t)n);
    (void)setsockopt(fd, SOL_SOCKET, SO_LINGER, &no_wait, sizeof(no_wait));
    close(fd);
}

static void check_error(const struct vs_buf *answer, bool has_body)
{
    const char *body = strstr((char *)answer->data, "\r\n\r\n");
    unsigned status = 0;
    struct vs_json *j;

    VS_ASSERT(sscanf((char *)answer->data, "HTTP/1.%*c %3u", &status) == 1 && body != NULL);
    VS_ASSERT(status >= 100 && status != 500);
    if (status < 400 || !has_body)
        return;
    VS_ASSERT(vs_json_parse(body + 4, strlen(body + 4), &j) == 0);
    VS_ASSERT(vs_json_get_text(j, "error") != NULL);
    vs_json_free(j);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct vs_buf request = { 0 }, answer = { 0 };
    bool verbatim, is_valid = false;

    if (size < 2 || size > REQUEST_BYTES_MAX)
        return 0;
    if (servers[NODE] == NULL) {
        vs_log_set_level(VS_LOG_ERROR);
        start_node();
        start_replica();
        start_page();
        atexit(stop);
    }
    verbatim = (data[0] & 0x80) != 0;
    if (verbatim)
        add(&request, data + 1, size - 1);
    else
        is_valid = compose(&request, data + 1, size - 1);
    exchange(http_server_port(servers[(data[0] & 0x7f) % SERVERS]), !is_valid, &request, &answer);
    add(&answer, "", 1);
    if (is_valid && size < HEAD_BYTES_CHECKED)
        check_error(&answer, memcmp(data + 1, "HEAD", size < 5 ? size - 1 : 4) != 0);
    vs_buf_close(&request);
    vs_buf_close(&answer);
    return 0;
}
