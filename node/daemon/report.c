/* report: the reports of a node about itself: /ping, /health, /metrics. They come from memory, so
 * the quick threads of the server answer them.
 *
 * Happy path: known numbers are written as text. Failure modes: none of its own. If the store is
 * down, the node is still up, and reports it with the reason. */
#include "node/daemon/node.h"

#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/base/json.h"
#include "common/base/mix.h"
#include "common/base/version.h"
#include "common/os/device.h"
#include "node/disk/store.h"
#include "node/store/health_json.h"

#include <fcntl.h>
#include <inttypes.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>

void node_ping_run(struct http_req *q)
{
    http_reply(q, 200, "text/plain", "ok\n", 3);
}

/* ---- the health report ---- */

static struct vs_json *scrub_json(const struct node *node, const struct store_health *h)
{
    struct sb_scrub_progress p;
    struct vs_json *j = vs_json_object();

    sb_store_scrub_progress(node->store, &p);
    vs_json_set_u64(j, "pass", p.pass);
    vs_json_set_bool(j, "running", p.running);
    vs_json_set_u64(j, "done_bytes", p.done_bytes);
    vs_json_set_u64(j, "total_bytes", p.total_bytes);
    vs_json_set_u64(j, "began_s", p.began_ns / VS_NS_PER_S);
    vs_json_set_u64(j, "ended_s", p.ended_ns / VS_NS_PER_S);
    vs_json_set_u64(j, "found", p.found);
    vs_json_set_u64(j, "pass_found", h->scrub_found);
    if (h->scrub_left_s > 0)
        vs_json_set_u64(j, "left_s", h->scrub_left_s);
    if (p.paused)
        vs_json_set_bool(j, "paused", true);
    if (h->scrub_needs_s > 0) {
        vs_json_set_u64(j, "needs_s", h->scrub_needs_s);
        vs_json_set_u64(j, "period_s", h->scrub_period_s);
    }
    return j;
}

/* names this machine until its next boot; "" if that is not known */
static char host_text[64];

static void host_read(void)
{
    VS_AUTO_FD int fd = open("/proc/sys/kernel/random/boot_id", O_RDONLY | O_CLOEXEC);

    if (fd < 0 || read(fd, host_text, sizeof(host_text) - 1) < 0)
        host_text[0] = '\0';
}

uint64_t node_device(const char *host, uint64_t device)
{
    uint64_t h = vs_mix64(~device);

    for (; *host != '\0'; host++)
        h = vs_mix64(h ^ (uint8_t)*host);
    return h;
}

static uint64_t node_device_here(uint64_t device)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;

    pthread_once(&once, host_read);
    return node_device(host_text, device);
}

struct vs_json *node_report_new(const struct node *node, struct store_health *ret_health)
{
    struct vs_json *j = vs_json_object();
    struct store_health h;

    chunk_store_health(node->store, &h);
    h.disks = store_health_disks(&h); /* before `device` changes its meaning */
    h.device = node_device_here(h.device);
    h.machine = device_machine();
    vs_version_copy(h.version, vs_version());
    if (node->superblocks)
        snprintf(h.dir, sizeof(h.dir), "%s", node->data);
    vs_json_set_id(j, "uuid", &node->uuid);
    store_health_to_message(&h, j);
    if (node->superblocks)
        vs_json_set(j, "scrub", scrub_json(node, &h));
    *ret_health = h;
    return j;
}

void node_health_run(struct http_req *q)
{
    struct node *node = http_req_arg(q);
    struct store_health h;
    struct vs_json *j = node_report_new(node, &h);
    struct http_server_stats http;

    http_server_stats(node->http, &http);
    vs_json_set_text(j, "id", node->name);
    vs_json_set_id(j, "cluster", &node->cluster);
    vs_json_set_text(j, "domain", node->domain);
    if (node->superblocks)
        vs_json_set_bool(j, "crc64", true);
    vs_json_set_u64(j, "reserve_percent", node->reserve_percent);
    vs_json_set_u64(j, "uptime_s",
                    (uint64_t)((vs_now_ns(&vs_clock_system) - node->started_ns) / VS_NS_PER_S));
    vs_json_set_u64(j, "connections", http.connections);
    vs_json_set_u64(j, "requests_in_flight", http.in_flight);
    if (node->inject != NULL)
        vs_json_set_text(j, "faults", inject_profile(node->inject));
    http_reply_json(q, 200, j);
}

/* ---- metrics ---- */

static const char *const op_labels[NODE_OPS] = {
    [NODE_OP_PUT] = "op=\"put\"",   [NODE_OP_GET] = "op=\"get\"",
    [NODE_OP_HEAD] = "op=\"head\"", [NODE_OP_DELETE] = "op=\"delete\"",
    [NODE_OP_LIST] = "op=\"list\"",
};

static void ops_text(struct vs_metrics_text *t, struct node_metrics *m)
{
    vs_metrics_family(
        t, "vstack_node_op_seconds", "histogram",
        "Latency of successful requests, from the request headers to the last byte of the "
        "response.");
    for (unsigned i = 0; i < NODE_OPS; i++)
        vs_metrics_histogram(t, "vstack_node_op_seconds", op_labels[i], &m->op[i].latency);
    vs_metrics_family(t, "vstack_node_op_failed_total", "counter",
                      "Requests that returned 4xx or 5xx.");
    for (unsigned i = 0; i < NODE_OPS; i++)
        vs_metrics_u64(t, "vstack_node_op_failed_total", op_labels[i],
                       vs_counter_get(&m->op[i].failed));
    vs_metrics_family(
        t, "vstack_node_op_lost_total", "counter",
        "Requests whose client disconnected or timed out before the response was complete.");
    for (unsigned i = 0; i < NODE_OPS; i++)
        vs_metrics_u64(t, "vstack_node_op_lost_total", op_labels[i],
                       vs_counter_get(&m->op[i].lost));
    vs_metrics_one(t, "vstack_node_put_bytes_total", "counter",
                   "Bytes of fragments received and stored.", vs_counter_get(&m->put_bytes));
    vs_metrics_one(t, "vstack_node_get_bytes_total", "counter", "Bytes of fragments sent.",
                   vs_counter_get(&m->get_bytes));
    vs_metrics_one(t, "vstack_node_tickets_refused_total", "counter",
                   "Write and delete requests that the metadata did not authorize.",
                   vs_counter_get(&m->tickets_refused));
}

static void store_text(struct vs_metrics_text *t, struct node *node)
{
    struct store_health h;

    chunk_store_health(node->store, &h);
    vs_metrics_one(t, "vstack_node_up", "gauge",
                   "1 if the node accepts and serves fragments, 0 if it is read-only or down.",
                   h.state == STORE_UP);
    vs_metrics_one(t, "vstack_node_fragments", "gauge", "Fragments stored.", h.fragments);
    vs_metrics_one(t, "vstack_node_payload_bytes", "gauge", "Bytes of the stored fragments.",
                   h.payload_bytes);
    vs_metrics_one(t, "vstack_node_disk_bytes", "gauge", "Size of the file system.", h.total_bytes);
    vs_metrics_one(t, "vstack_node_free_bytes", "gauge",
                   "Bytes available for new fragments, excluding the reserve.", h.free_bytes);
    vs_metrics_one(t, "vstack_node_corrupt_records_total", "counter",
                   "Damaged records found since the start.", h.corrupt_records);
}

static void scrub_text(struct vs_metrics_text *t, struct node *node)
{
    struct sb_scrub_progress p;

    sb_store_scrub_progress(node->store, &p);
    vs_metrics_one(t, "vstack_node_scrub_passes_total", "counter",
                   "Scrub passes started since the node was created.", p.pass);
    vs_metrics_one(t, "vstack_node_scrub_pass_done_bytes", "gauge",
                   "Bytes that this scrub pass has read.", p.done_bytes);
    vs_metrics_one(t, "vstack_node_scrub_pass_bytes", "gauge",
                   "Bytes that this scrub pass has to read.", p.total_bytes);
    vs_metrics_one(t, "vstack_node_scrub_read_bytes_total", "counter",
                   "Bytes that scrub has read since the start.", p.read_bytes);
    vs_metrics_one(t, "vstack_node_scrub_found_total", "counter",
                   "Damaged records that scrub has found since the start.", p.found);
}

void node_metrics_run(struct http_req *q)
{
    struct node *node = http_req_arg(q);
    struct vs_buf buf = { 0 };
    struct vs_metrics_text t = { .buf = &buf };

    ops_text(&t, &node->metrics);
    store_text(&t, node);
    if (node->superblocks)
        scrub_text(&t, node);
    http_server_metrics(node->http, &t);
    if (t.err < 0)
        node_reply_error(q, t.err, "Node %s is out of memory for its metrics.", node->name);
    else
        http_reply(q, 200, "text/plain; version=0.0.4", buf.data, buf.len);
    vs_buf_close(&buf);
}
