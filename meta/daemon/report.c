/* The reports of a metadata replica: /ping, /health, /metrics. They are made from memory on the
 * quick threads, so they are answered while all other requests wait for a disk.
 *
 * Failure modes: none. */
#include "meta/daemon/server.h"

#include "common/base/clock.h"
#include "common/base/err.h"
#include "common/os/device.h"
#include "meta/acceptor/incarnation.h"
#include "meta/client/wire.h"
#include "meta/daemon/care.h"
#include "meta/daemon/history_admit.h"
#include "meta/daemon/maintenance_watch.h"
#include "meta/daemon/self_check.h"
#include "meta/report/ending.h"

#include <stdio.h>

void meta_ping_run(struct http_req *q)
{
    http_reply(q, 200, "text/plain", "ok\n", 3);
}

struct vs_json *meta_health_json(struct meta_server *m)
{
    struct vs_json *j = vs_json_object();
    struct http_server_stats http;
    struct repair_report repair;
    struct maintenance maintenance;
    struct ending ending;
    char cluster[VS_ID_TEXT_BYTES], machine[17];

    http_server_stats(m->http, &http);
    vs_id_to_text(&m->meta->cluster, cluster);
    vs_json_set_u64(j, "id", m->id);
    vs_json_set_text(j, "cluster", cluster);
    snprintf(machine, sizeof(machine), "%016llx", (unsigned long long)device_machine());
    vs_json_set_text(j, "machine", machine);
    vs_json_set_u64(j, "incarnation", m->meta->inc);
    vs_json_set_u64(j, "replicas", meta_peers_count(&m->peers));
    vs_json_set_text(j, "state", meta_peers_report(&m->peers, j) ? "up" : "no-majority");
    if (meta_client_is_full(m->meta))
        vs_json_set_bool(j, "full", true);
    vs_json_set_u64(j, "uptime_s",
                    (uint64_t)((vs_now_ns(&vs_clock_system) - m->started_ns) / VS_NS_PER_S));
    vs_json_set_u64(j, "connections", http.connections);
    vs_json_set_u64(j, "requests_in_flight", http.in_flight);
    if (atomic_load(&m->web_port) > 0)
        vs_json_set_u64(j, "web_port", atomic_load(&m->web_port));
    meta_care_report(m->care, &repair);
    if (repair.is_known)
        vs_json_set(j, "repair", repair_report_json(&repair));
    ending.count = http_server_ending(
        m->http, vs_real_ns(&vs_clock_system) / VS_NS_PER_S + ENDING_S, ending.member, ENDING_MAX);
    if (ending.count > 0)
        ending_to_json(&ending, j);
    if (maintenance_watch_get(m->maintenance, &maintenance))
        vs_json_set(j, "maintenance", maintenance_to_json(&maintenance));
    self_check_report(m->check, j);
    meta_history_report(m, j);
    return j;
}

void meta_health_run(struct http_req *q)
{
    http_reply_json(q, 200, meta_health_json(http_req_arg(q)));
}

static void ops_text(struct vs_metrics_text *t, struct meta_server *m)
{
    vs_metrics_family(
        t, "vstack_meta_op_seconds", "histogram",
        "Latency of client requests, from the request headers to the last byte of the response.");
    for (unsigned i = 0; i < META_OPS; i++)
        vs_metrics_histogram(t, "vstack_meta_op_seconds", meta_wire_ops[i].label,
                             &m->op[i].latency);
    vs_metrics_family(t, "vstack_meta_op_failed_total", "counter",
                      "Client requests that returned an error, such as a missing file.");
    for (unsigned i = 0; i < META_OPS; i++)
        vs_metrics_u64(t, "vstack_meta_op_failed_total", meta_wire_ops[i].label,
                       vs_counter_get(&m->op[i].failed));
    vs_metrics_one(t, "vstack_meta_refused_total", "counter",
                   "Refused client requests: malformed, of a newer version, for another cluster, "
                   "or too many at once.",
                   vs_counter_get(&m->refused));
    vs_metrics_one(t, "vstack_meta_in_flight", "gauge", "Client requests in flight.",
                   atomic_load(&m->in_flight));
    vs_metrics_one(t, "vstack_meta_incarnation", "gauge",
                   "Number of times this replica was started.",
                   incarnation_start_count(m->meta->inc));
}

void meta_metrics_run(struct http_req *q)
{
    struct meta_server *m = http_req_arg(q);
    struct vs_buf buf = { 0 };
    struct vs_metrics_text t = { .buf = &buf };

    ops_text(&t, m);
    vs_metrics_one(&t, "vstack_meta_disk_full", "gauge",
                   "1 while the disk of this replica is full.", meta_client_is_full(m->meta));
    meta_peers_metrics(&m->peers, &t);
    http_server_metrics(m->http, &t);
    if (t.err < 0)
        http_reply_error(q, 503, "busy", "Out of memory for the metrics: %s.", vs_err_text(t.err));
    else
        http_reply(q, 200, "text/plain; version=0.0.4", buf.data, buf.len);
    vs_buf_close(&buf);
}
