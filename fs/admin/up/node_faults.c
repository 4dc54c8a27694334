/* node_faults: one request to the route for faults. */
#include "fs/admin/up/node_faults.h"
#include "common/os/min_timeout.h"
#include "node/remote/wire.h"

#define TIMEOUT_MS 10000

int node_faults_request(const struct cluster_member *node, const char *plan, char why[VS_WHY_BYTES])
{
    const struct http_header name = { NODE_HEADER_NODE, node->id };
    const struct one_question question = { .origin = node->url,
                                           .method = plan != NULL ? HTTP_PUT : HTTP_GET,
                                           .path = NODE_FAULTS_PATH,
                                           .text = plan != NULL ? plan : "",
                                           .timeout_ms = vs_timeout_ms(TIMEOUT_MS),
                                           .header = &name };

    return one_request_once(&question, NULL, 0, why);
}
