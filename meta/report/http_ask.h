/* http_ask: requests JSON reports from several processes of a cluster at the same time, and waits
 * for all of them.
 *
 * Happy path: each process answers GET PATH with 200 and JSON. Failure: `status` has the reason.
 * Each request has a deadline, so the wait always ends. Threads: any that may block, except those
 * of the HTTP client. */
#ifndef VS_META_REPORT_HTTP_ASK_H
#define VS_META_REPORT_HTTP_ASK_H

#include "common/base/json.h"
#include "common/http/client.h"
#include "common/os/waiter.h"

#define HTTP_ASK_BODY_BYTES 24576

struct http_ask {
    /* address such as "http://127.0.0.1:7001"; with "" the status is -ENOENT */
    const char *origin;
    const char *path;     /* path of the report, such as "/health" */
    bool is_post;         /* send POST, without a body, instead of GET */
    unsigned timeout_ms;  /* time for the answer, at least 1; vs_timeout_ms() raises it */
    int status;           /* result: 0; -EBADMSG: the answer is no report; errors of http_client */
    struct vs_json *json; /* result if `status` is 0; the caller frees it */
    /* private to http_ask from here on */
    struct waiter waiter;
    struct http_host *host;
    struct http_request req;
    char body[HTTP_ASK_BODY_BYTES];
};

void http_ask_all(struct http_client *client, struct http_ask *asks, unsigned count);

#endif
