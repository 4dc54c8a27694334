/* vstack-node: one storage node.
 *
 * Happy path: parse the command line, open the store, serve, print that the node is ready, wait for
 * SIGTERM or SIGINT, answer the requests that are being worked on, close the store cleanly. SIGHUP
 * reopens the log, where standard error is a file.
 * Failure modes: a start that fails prints one sentence and exits 1. A disk that goes down while
 * it serves (a failed write or sync) ends the process with 1 after a sentence in the log, so that
 * what supervises it starts it again: only a reopened store knows what is on its disk. When
 * a read-only disk becomes writable, the process executes itself again. */
#include "common/base/clock.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "common/cluster/identity_update.h"
#include "common/http/watchdog.h"
#include "common/os/device.h"
#include "common/os/log_file.h"
#include "common/os/sd_notify.h"
#include "common/os/service.h"
#include "common/os/usage.h"
#include "node/daemon/open.h"
#include "node/daemon/options.h"
#include "node/daemon/tickets.h"

#include <signal.h>
#include <stdio.h>
#include <unistd.h>

#define WATCH_MS 500  /* time between two checks of the store's health */
#define RESTART  (-1) /* in place of an exit code: execute the program again */

/* With --allow-faults, prepare to make faults on purpose. */
static int faults_start(struct node *node, const struct node_options *o)
{
    int r = o->allow_faults ? inject_start(&node->inject, INJECT_WAITING_MAX) : 0;

    if (r < 0)
        fprintf(stderr, "vstack-node: cannot enable --allow-faults: %s\n", vs_err_text(r));
    else if (o->allow_faults)
        vs_warn("node %s: --allow-faults -> any client can inject delays, failures and corruption",
                node->name);
    return r;
}

/* Want tickets of clients. A node without --metas belongs to a cluster whose only mount has the
 * metadata, and nobody can sign there. */
static int tickets_start(struct node *node, const struct node_options *o)
{
    int r = o->tls != NULL && o->metas_count > 0 ? node_tickets_new(&node->tickets) : 0;

    if (r < 0)
        fprintf(stderr, "vstack-node: cannot check tickets: %s\n", vs_err_text(r));
    return r;
}

static int http_start(struct node *node, const struct node_options *o, char why[VS_WHY_BYTES])
{
    struct http_server_config config = {
        .listen = o->listen,
        .beyond_loopback = o->insecure_lan || o->tls != NULL,
        .identity = http_identity(),
        .routes = node_routes,
        .route_count = node_routes_count,
        .arg = node,
        .connections_max = (unsigned)o->connections_max,
        .head_ms = (unsigned)o->timeout_s * 1000,
        .grace_ms = (unsigned)o->timeout_s * 1000,
        .body_memory_bytes_max = o->body_memory_bytes,
    };

    return http_server_start(&node->http, &config, why);
}

/* Start to register with the metadata. Call this after http_start(), which chooses the port for
 * --listen HOST:0. */
static int metas_start(struct node_metas **ret, struct node *node, struct node_options *o)
{
    char url[NODE_METAS_URL_BYTES];
    int r = 0;

    if (o->metas_count == 0)
        return 0;
    if (o->url[0] != '\0')
        snprintf(url, sizeof(url), "%s", o->url);
    else
        r = node_metas_own_url(o->listen, http_server_port(node->http), url);
    if (r == 0)
        r = node_metas_start(ret, node, o->meta_urls, o->metas_count, url,
                             &node_metas_default_times);
    if (r < 0)
        fprintf(stderr, "vstack-node: cannot register with the metadata: %s\n", vs_err_text(r));
    return r;
}

/* Keep the certificates of the node up to date, with the help of the metadata. */
static struct identity_update *update_start(const struct node *node, const struct node_options *o)
{
    struct identity_update_config config = { .dir = node_dir(node) };
    struct identity_update *update;

    for (unsigned i = 0; i < o->metas_count; i++)
        identity_update_add(&config, o->meta_urls[i]);
    if (identity_update_start(&update, &config) < 0)
        vs_warn("node %s: out of memory -> new certificates take effect at its next start",
                node->name);
    return update;
}

static void say_ready(const struct node *node, const struct node_options *o)
{
    char who[300];

    snprintf(who, sizeof(who), "vstack-node %s", node->name);
    vs_service_ready(who, o->listen, http_server_port(node->http), node->data);
}

/* Wait for a signal, or until the store is down. Returns the exit code, 0 or 1, or RESTART. */
static int wait_for_end(struct node *node, const sigset_t *waited)
{
    struct timespec step = { 0, WATCH_MS * VS_NS_PER_MS };

    for (;;) {
        struct store_health h;
        int sig = sigtimedwait(waited, NULL, &step);

        if (sig == SIGTERM || sig == SIGINT) {
            vs_info("node %s: %s -> stopping", node->name, sig == SIGTERM ? "SIGTERM" : "SIGINT");
            return 0;
        }
        if (sig == SIGHUP)
            log_file_reopen();
        chunk_store_health(node->store, &h);
        /* A bucket comes back without a new start. */
        if (h.state == STORE_DOWN && h.place != VS_PLACE_BUCKET) {
            vs_error("node %s: %s -> exiting, to be restarted", node->name, h.why);
            return 1;
        }
        if (h.should_reopen) {
            vs_info("node %s: its disk is writable again -> restarting", node->name);
            return RESTART;
        }
    }
}

static int serve(struct node *node, struct node_options *o, const sigset_t *waited)
{
    struct identity_update *update = NULL;
    struct node_metas *metas = NULL;
    struct http_watchdog *watchdog = NULL;
    char why[VS_WHY_BYTES];
    int code;

    if (http_start(node, o, why) < 0) {
        fprintf(stderr, "vstack-node: %s\n", why);
        return 1;
    }
    code = metas_start(&metas, node, o) < 0;
    if (code == 0) {
        update = update_start(node, o);
        say_ready(node, o);
        if (http_watchdog_start(&watchdog, o->listen, http_server_port(node->http),
                                NODE_LIST_PATH "?max=1") < 0)
            vs_warn("node %s: out of memory for its watchdog -> systemd may restart it",
                    node->name);
        code = wait_for_end(node, waited);
    }
    if (code != RESTART)
        (void)vs_sd_notify("STOPPING=1");
    http_watchdog_stop(watchdog);
    identity_update_stop(update);
    node_metas_stop(metas);
    /* The server waits for the requests that a fault holds up, so let them go on first. */
    inject_end(node->inject);
    chunk_store_hurry(node->store);
    http_server_stop(node->http, (unsigned)o->drain_s * 1000);
    return code;
}

int main(int argc, char **argv)
{
    struct node_options o;
    char why[VS_WHY_BYTES], name[HTTP_MEMBER_BYTES];
    struct node node;
    sigset_t waited;
    int lock_fd, code;

    if (vs_usage_answer(&node_command, argc - 1, argv + 1))
        return 0;
    if (node_options_parse(&o, argc - 1, argv + 1, why) < 0) {
        fprintf(stderr, "vstack-node: %s\n", why);
        return 1;
    }
    if (o.machine != NULL && o.machine[0] != '\0')
        device_machine_set(o.machine);
    vs_service_begin(&waited);
    snprintf(name, sizeof(name), "node/%s", o.id);
    if ((o.tls != NULL && http_identity_load(o.tls, name, why) < 0) ||
        node_open(&node, &o, &lock_fd, why) < 0) {
        fprintf(stderr, "vstack-node: %s\n", why);
        return 1;
    }
    node.started_ns = vs_now_ns(&vs_clock_system);
    code =
        tickets_start(&node, &o) < 0 || faults_start(&node, &o) < 0 ? 1 : serve(&node, &o, &waited);
    inject_free(node.inject);
    node_tickets_free(node.tickets);
    chunk_store_stop(node.store);
    close(lock_fd);
    if (code != RESTART)
        return code;
    execv("/proc/self/exe", argv);
    fprintf(stderr, "vstack-node: cannot restart: %s\n", vs_err_text(-errno));
    return 1;
}
