/* one_request: a question and its answer. */
#include "common/http/one_request.h"
#include "common/base/err.h"
#include "common/base/json.h"
#include <stdio.h>
#include <string.h>

int one_request_open(struct one_request *o)
{
    *o = (struct one_request){ .waiter = WAITER_INIT };
    pthread_mutex_init(&o->lock, NULL);
    return http_client_start(&o->client, NULL);
}

static void answered(struct http_request *r)
{
    struct one_request *o = vs_container_of(r, struct one_request, req);

    pthread_mutex_lock(&o->lock);
    o->is_asking = false;
    pthread_mutex_unlock(&o->lock);
    waiter_wake(&o->waiter);
}

/* Send the request unless it was cancelled, and wait. */
static int exchange(struct one_request *o, struct http_host *host)
{
    bool is_cancelled;

    pthread_mutex_lock(&o->lock);
    is_cancelled = o->is_cancelled;
    if (!is_cancelled) {
        o->is_asking = true;
        http_client_submit(host, &o->req);
    }
    pthread_mutex_unlock(&o->lock);
    if (is_cancelled)
        return -ECANCELED;
    waiter_wait(&o->waiter);
    return o->req.status < 0 ? o->req.status : (int)o->req.http_status;
}

/* Write the sentence of an answer that is not 200. */
static void explain(const struct http_request *r, int status, const char *origin, char *why)
{
    struct vs_json *j = NULL;
    const char *said = NULL;

    if (status > 0 && vs_json_parse(r->error, strlen(r->error), &j) == 0)
        said = vs_json_get_text(j, "error");
    if (status == -EINVAL && r->error[0] != '\0')
        said = r->error;
    vs_why_printf(why, "%.200s: %.300s", origin,
                  said != NULL  ? said
                  : status >= 0 ? "the server does not support this request"
                                : vs_err_text(status));
    vs_json_free(j);
}

int one_request_ask(struct one_request *o, const struct one_question *question, char *body,
                    size_t cap, char why[VS_WHY_BYTES])
{
    const struct http_host_config config = { .origin = question->origin,
                                             .member = question->member,
                                             .connections_max = 1,
                                             .queue_max = 1,
                                             .connect_timeout_ms = question->timeout_ms };
    const size_t text_bytes =
        question->text_bytes != 0 ? question->text_bytes : strlen(question->text);
    struct http_host *host = NULL;
    int r = http_host_open(&host, o->client, &config);

    o->req = (struct http_request){ .method = question->method,
                                    .path = question->path,
                                    .headers = question->header,
                                    .headers_count = question->header != NULL,
                                    .picks = question->pick,
                                    .picks_count = question->pick != NULL,
                                    .send = text_bytes > 0 ? question->text : NULL,
                                    .send_bytes = text_bytes,
                                    .body = body,
                                    .body_cap = body != NULL ? cap - 1 : 0,
                                    .timeout_ms = question->timeout_ms,
                                    .done = answered };
    if (r == 0)
        r = exchange(o, host);
    http_host_close(host);
    if (r != 200)
        explain(&o->req, r, question->origin, why);
    else if (body != NULL)
        body[o->req.body_bytes] = '\0';
    return r;
}

int one_request_once(const struct one_question *question, char *body, size_t cap,
                     char why[VS_WHY_BYTES])
{
    struct one_request o;
    int r = one_request_open(&o);

    if (r < 0)
        vs_why_printf(why, "%.200s: %s", question->origin, vs_err_text(r));
    else
        r = one_request_ask(&o, question, body, cap, why);
    one_request_close(&o);
    return r;
}

int one_request_foreign(struct one_request *o, const struct one_question *question,
                        const struct http_header *headers, unsigned header_count,
                        char text[HTTP_ERROR_BODY_BYTES])
{
    const struct http_host_config config = { .origin = question->origin,
                                             .foreign = true,
                                             .connections_max = 1,
                                             .queue_max = 1,
                                             .connect_timeout_ms = question->timeout_ms };
    struct http_host *host = NULL;
    int r = http_host_open(&host, o->client, &config);

    o->req = (struct http_request){ .method = question->method,
                                    .path = question->path,
                                    .headers = headers,
                                    .headers_count = header_count,
                                    .send = question->text[0] != '\0' ? question->text : NULL,
                                    .send_bytes = strlen(question->text),
                                    .body = text,
                                    .body_cap = HTTP_ERROR_BODY_BYTES - 1,
                                    .own_connection = true,
                                    .timeout_ms = question->timeout_ms,
                                    .done = answered };
    if (r == 0)
        r = exchange(o, host);
    http_host_close(host);
    if (o->req.http_status >= 200 && o->req.http_status < 300)
        text[o->req.body_bytes] = '\0';
    else
        memcpy(text, o->req.error, HTTP_ERROR_BODY_BYTES);
    /* The status counts even if the body is too long or has no length. */
    return o->req.http_status >= 200 ? (int)o->req.http_status : r;
}

void one_request_cancel(struct one_request *o)
{
    pthread_mutex_lock(&o->lock);
    o->is_cancelled = true;
    if (o->is_asking)
        http_client_cancel(&o->req);
    pthread_mutex_unlock(&o->lock);
}

void one_request_close(struct one_request *o)
{
    http_client_stop(o->client);
    pthread_mutex_destroy(&o->lock);
}
