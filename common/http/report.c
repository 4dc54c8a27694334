/* Writes the metrics of an HTTP server as Prometheus text. Errors are those of vs_metrics_text. */
#include "common/http/server.h"
#include "common/os/metrics.h"

void http_server_metrics(struct http_server *http, struct vs_metrics_text *t)
{
    struct http_server_stats s;

    http_server_stats(http, &s);
    vs_metrics_one(t, "vstack_http_connections", "gauge", "Open connections.", s.connections);
    vs_metrics_one(t, "vstack_http_connections_accepted_total", "counter", "Connections accepted.",
                   s.accepted);
    vs_metrics_one(t, "vstack_http_connections_refused_total", "counter",
                   "Connections refused because there were too many.", s.refused);
    vs_metrics_one(t, "vstack_http_timeouts_total", "counter", "Connections closed by a timeout.",
                   s.timeouts);
    vs_metrics_one(t, "vstack_http_tls_handshakes_total", "counter",
                   "TLS connections of members of the cluster.", s.handshakes);
    vs_metrics_one(t, "vstack_http_strangers_total", "counter",
                   "Requests refused because the caller was not authorized.", s.strangers);
    vs_metrics_one(t, "vstack_http_requests_total", "counter",
                   "Requests whose headers have arrived.", s.requests);
    vs_metrics_one(t, "vstack_http_requests_in_flight", "gauge", "Requests in flight.",
                   s.in_flight);
    vs_metrics_one(t, "vstack_http_body_memory_bytes", "gauge", "Memory in use for request bodies.",
                   s.body_memory_bytes);
    vs_metrics_one(t, "vstack_http_body_memory_spare_bytes", "gauge",
                   "Free memory that is kept for the next request bodies.", s.body_memory_spare);
    vs_metrics_one(t, "vstack_http_body_memory_refused_total", "counter",
                   "Requests refused because other request bodies used all the memory.",
                   s.out_of_memory);
}
