/* member_ask: sends one HTTP request with a client of its own, and waits for the answer. */
#include "fs/cluster/member_ask.h"
#include "common/base/json.h"
#include "common/os/min_timeout.h"
#include "common/os/waiter.h"
#include <stdio.h>
#include <string.h>

struct sent {
    struct http_request req;
    struct waiter waiter;
};

static void sent_done(struct http_request *req)
{
    waiter_wake(&vs_container_of(req, struct sent, req)->waiter);
}

static void explain(const struct http_request *req, char *why)
{
    struct vs_json *j = NULL;
    const char *said;

    (void)vs_json_parse(req->error, strlen(req->error), &j);
    said = vs_json_get_text(j, "error");
    snprintf(why, MEMBER_ASK_WHY_BYTES, "%s",
             said != NULL
                 ? said
                 : "the server there is not a process of a V-Stack cluster; see `vstackfs nodes`");
    vs_json_free(j);
}

int member_ask(const char *origin, enum http_method method, const char *path,
               const struct http_header *header, const char *json, char why[MEMBER_ASK_WHY_BYTES])
{
    const struct http_host_config config = { .origin = origin,
                                             .connections_max = 1,
                                             .queue_max = 1,
                                             .connect_timeout_ms = vs_timeout_ms(MEMBER_ASK_MS) };
    struct http_client *client = NULL;
    struct http_host *host = NULL;
    struct sent s = { .waiter = WAITER_INIT };
    int r = http_client_start(&client, NULL);

    if (r == 0)
        r = http_host_open(&host, client, &config);
    if (r == 0) {
        s.req = (struct http_request){ .method = method,
                                       .path = path,
                                       .headers = header,
                                       .headers_count = header != NULL,
                                       .send = json,
                                       .send_bytes = strlen(json),
                                       .timeout_ms = vs_timeout_ms(MEMBER_ASK_MS),
                                       .done = sent_done };
        http_client_submit(host, &s.req);
        waiter_wait(&s.waiter);
        r = s.req.http_status != 0 ? (int)s.req.http_status : s.req.status;
        if (r > 0 && r != 200)
            explain(&s.req, why);
    }
    http_host_close(host);
    http_client_stop(client);
    return r;
}
