/* vstack-meta: one replica of the metadata of a cluster.
 *
 * Happy path: parse the options, open the metadata, serve, report that it is ready, wait for
 * SIGTERM or SIGINT, finish the requests in flight, close cleanly. SIGHUP reopens the log if
 * standard error is a file.
 * Failure modes: a start that fails prints one sentence and exits 1. A write or sync of acceptor/
 * that fails while it serves aborts the process, because it could otherwise break a promise. */
#include "common/base/clock.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "common/cluster/identity_update.h"
#include "common/http/watchdog.h"
#include "common/os/sd_notify.h"
#include "common/os/service.h"
#include "common/os/usage.h"
#include "meta/daemon/announce.h"
#include "meta/daemon/care.h"
#include "meta/daemon/end.h"
#include "meta/daemon/history_admit.h"
#include "meta/daemon/maintenance_watch.h"
#include "meta/daemon/nodes.h"
#include "meta/daemon/open.h"
#include "meta/daemon/options.h"
#include "meta/daemon/reaper.h"
#include "meta/daemon/self_check.h"
#include "meta/daemon/server.h"
#include "meta/daemon/web.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

static int http_start(struct meta_server *m, const struct meta_options *o, char why[VS_WHY_BYTES])
{
    struct http_server_config config = {
        .serves_browsers = true,
        .listen = o->listen,
        .beyond_loopback = o->insecure_lan || o->tls != NULL,
        .identity = http_identity(),
        .routes = meta_routes,
        .route_count = meta_routes_count,
        .arg = m,
        .admit = meta_page_admit,
        .connections_max = (unsigned)o->connections_max,
        .head_ms = (unsigned)o->timeout_s * 1000,
        .grace_ms = (unsigned)o->timeout_s * 1000,
    };

    const char *host = m->peers.url[0] != '\0' ? strstr(m->peers.url, "//") + 2 : o->listen;

    snprintf(m->own_name, sizeof(m->own_name), "%.*s", (int)strcspn(host, ":"), host);
    return http_server_start(&m->http, &config, why);
}

/* Keep the certificates of the replica up to date, with the help of all replicas. */
static struct identity_update *update_start(const struct meta_server *m,
                                            const struct meta_options *o)
{
    struct identity_update_config config = { .dir = NULL };
    struct identity_update *update;
    char own_url[HTTP_ORIGIN_BYTES_MAX];

    snprintf(own_url, sizeof(own_url), "https://%.*s:%u",
             (int)(strrchr(o->listen, ':') - o->listen), o->listen, http_server_port(m->http));
    identity_update_add(&config, own_url);
    for (unsigned i = 0; i < o->peer_count; i++)
        identity_update_add(&config, o->peer[i].url);
    if (identity_update_start(&update, &config) < 0)
        vs_warn("replica %u: out of memory -> new certificates take effect at its next start",
                m->id);
    return update;
}

static void say_ready(const struct meta_server *m, const struct meta_options *o)
{
    char who[32];

    snprintf(who, sizeof(who), "vstack-meta %u", m->id);
    vs_service_ready(who, o->listen, http_server_port(m->http), m->data);
}

static bool leads(void *arg)
{
    struct meta_server *m = arg;

    return meta_peers_leads(&m->peers);
}

static int reaper_start(struct meta_reaper **ret, struct meta_server *m,
                        const struct meta_options *o)
{
    const struct meta_reaper_config config = { .meta = m->meta,
                                               .clock = &vs_clock_system,
                                               .idle_s = o->session_idle_s,
                                               .leads = leads,
                                               .arg = m };

    return meta_reaper_start(ret, &config, true);
}

static int care_start(struct meta_server *m, const struct meta_options *o)
{
    const struct meta_care_config config = { .meta = m->meta,
                                             .repair_after_ns =
                                                 (int64_t)o->repair_after_s * VS_NS_PER_S,
                                             .leads = leads,
                                             .arg = m };

    return meta_care_start(&m->care, &config);
}

/* Serve until the end and return the exit code. *ret_again: the process must start again
 * instead. */
static int serve(struct meta_server *m, const struct meta_options *o, const sigset_t *waited,
                 bool *ret_again)
{
    struct identity_update *update;
    struct http_watchdog *watchdog;
    char why[VS_WHY_BYTES];
    struct meta_web *web;
    int r;

    if (vs_exec_start(&m->api.exec, "vs-meta-api", META_SERVER_API_THREADS) < 0 ||
        vs_exec_start(&m->verdicts.exec, "vs-meta-verdict", META_SERVER_API_THREADS) < 0 ||
        (http_identity() != NULL && vs_exec_start(&m->signer, "vs-meta-sign", 1) < 0) ||
        self_check_start(&m->check, m, o) < 0 || meta_nodes_start(&m->nodes, m->meta, NULL) < 0 ||
        maintenance_watch_start(&m->maintenance, m) < 0) {
        fprintf(stderr, "vstack-meta: out of memory for threads\n");
        return 1;
    }
    if (http_start(m, o, why) < 0) {
        fprintf(stderr, "vstack-meta: %s\n", why);
        return 1;
    }
    meta_history_greet(m);
    r = meta_web_start(&web, m, o);
    if (r < 0)
        vs_warn("replica %u: no web page: %s -> serving metadata only", m->id, vs_err_text(r));
    update = update_start(m, o);
    say_ready(m, o);
    if (http_watchdog_start(&watchdog, o->listen, http_server_port(m->http), "/videos?limit=1") < 0)
        vs_warn("replica %u: out of memory for its watchdog -> systemd may restart it", m->id);
    *ret_again = meta_wait_for_end(m, waited);
    meta_web_stop(web);
    identity_update_stop(update);
    if (!*ret_again)
        (void)vs_sd_notify("STOPPING=1");
    http_watchdog_stop(watchdog);
    atomic_store(&m->is_ending, true);
    if (m->peers.replica != NULL)
        meta_replica_resign(m->peers.replica);
    http_server_stop(m->http, (unsigned)o->drain_s * 1000);
    return 0;
}

/* Execute the program again in the same process, with the same command line, so that its supervisor
 * sees no end. Returns only on an error. */
static int begin_again(char **argv)
{
    execv("/proc/self/exe", argv);
    fprintf(stderr, "vstack-meta: cannot restart: %s\n", vs_err_text(-errno));
    return 1;
}

/* Returns the exit code. */
static int refuse_start(int err, const char *why)
{
    const bool needs_recovery = err == -VS_EFORGOT || err == -VS_ECORRUPT;

    fprintf(stderr, "vstack-meta: %s\n", why);
    return needs_recovery ? sd_notify_refusal_status() : 1;
}

/* An upgrade cannot be undone, so it must not happen against this setting of earlier releases. */
static bool keeps_older_format(void)
{
    const char *limit = getenv("VSTACK_MAX_FORMAT");

    return limit != NULL && limit[0] != '\0';
}

int main(int argc, char **argv)
{
    struct meta_options o;
    struct meta_reaper *reaper = NULL;
    struct meta_announce *announce;
    struct meta_server m;
    char why[VS_WHY_BYTES], name[32];
    sigset_t waited;
    bool again = false;
    int code;

    if (vs_usage_answer(&meta_command, argc - 1, argv + 1))
        return 0;
    if (meta_options_parse(&o, argc - 1, argv + 1, why) < 0) {
        fprintf(stderr, "vstack-meta: %s\n", why);
        return 1;
    }
    if (keeps_older_format()) {
        fprintf(stderr, "vstack-meta: VSTACK_MAX_FORMAT keeps the way back to an earlier release, "
                        "which this one cannot do; remove the variable to upgrade for good\n");
        return 1;
    }
    vs_service_begin(&waited);
    if (o.web == NULL)
        /* Only the mount of a web page needs a set-user-ID program (fusermount3). */
        (void)prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
    snprintf(name, sizeof(name), "meta/%u", (unsigned)o.id);
    code = o.tls != NULL ? http_identity_load(o.tls, name, why) : 0;
    if (code >= 0)
        code = meta_open(&m, &o, why);
    if (code < 0)
        return refuse_start(code, why);
    m.started_ns = vs_now_ns(&vs_clock_system);
    if (reaper_start(&reaper, &m, &o) < 0)
        vs_warn("replica %u: out of memory -> abandoned uploads keep their space", m.id);
    if (care_start(&m, &o) < 0)
        vs_warn("replica %u: out of memory -> repair is disabled", m.id);
    if (meta_announce_start(&announce, &m) < 0)
        vs_warn("replica %u: out of memory -> it does not announce new addresses to nodes", m.id);
    code = serve(&m, &o, &waited, &again);
    meta_announce_stop(announce);
    meta_reaper_stop(reaper);
    maintenance_watch_stop(m.maintenance);
    meta_care_stop(m.care);
    vs_exec_stop(m.api.exec);
    vs_exec_stop(m.verdicts.exec);
    vs_exec_stop(m.signer);
    self_check_stop(m.check);
    meta_nodes_stop(m.nodes);
    meta_close(&m);
    return again ? begin_again(argv) : code;
}
