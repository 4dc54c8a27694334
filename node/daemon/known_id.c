/* known_id: sends a heartbeat with a random uuid, which a replica refuses with the reason. A node's
 * certificate does not allow it to list the nodes. */
#include "node/daemon/known_id.h"
#include "common/base/rand.h"
#include "common/http/one_request.h"
#include "common/os/min_timeout.h"
#include <stdio.h>

#define TIMEOUT_MS 2000

/* The responses to a heartbeat (docs/API.md). */
enum { STATUS_UNKNOWN = 404, STATUS_OTHER_STORE = 409, STATUS_REMOVED = 410 };

bool node_id_is_known(const struct node_options *o)
{
    char path[NODE_NAME_BYTES_MAX + 32], text[VS_ID_TEXT_BYTES + 16], uuid_text[VS_ID_TEXT_BYTES];
    char body[1024], why[VS_WHY_BYTES];
    struct one_question question = { .member = "meta",
                                     .method = HTTP_POST,
                                     .path = path,
                                     .text = text,
                                     .timeout_ms = vs_timeout_ms(TIMEOUT_MS) };
    struct one_request request;
    bool is_known = false;
    struct vs_id uuid;
    int status = 0;

    if (o->metas_count == 0 || one_request_open(&request) < 0)
        return false;
    vs_rand_system(&uuid, sizeof(uuid));
    vs_id_to_text(&uuid, uuid_text);
    snprintf(text, sizeof(text), "{\"uuid\":\"%s\"}", uuid_text);
    snprintf(path, sizeof(path), "/nodes/%s/heartbeat", o->id);
    for (unsigned i = 0; !is_known && status != STATUS_UNKNOWN && i < o->metas_count; i++) {
        question.origin = o->meta_urls[i];
        status = one_request_ask(&request, &question, body, sizeof(body), why);
        is_known = status == STATUS_OTHER_STORE || status == STATUS_REMOVED;
    }
    one_request_close(&request);
    return is_known;
}
