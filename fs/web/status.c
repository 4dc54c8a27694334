/* The reports of the mount, passed on as they are: GET /api/status, /api/live, /api/inbox,
 * /api/history, GET /metrics.
 *
 * Failure modes: 404 if this mount has no such report; 503 if the mount has ended; 403 for a report
 * with names, if the mount would take its reader for the server. */
#include "common/base/buf.h"
#include "common/base/cleanup.h"
#include "fs/web/web.h"
#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

static void report_reply(struct web *w, struct http_req *q, const char *path, const char *type)
{
    VS_AUTO_FD int fd = web_open(w, path, O_RDONLY);
    struct vs_buf text = { 0 };
    int r = fd < 0 ? fd : web_read_all(fd, &text);

    if (r < 0) {
        web_reply_error(q, r, path);
    } else {
        http_reply_header(q, "Cache-Control", "no-store");
        http_reply(q, 200, type, text.data, text.len);
    }
    vs_buf_close(&text);
}

static void report_with_names_reply(struct web *w, struct http_req *q, const char *path)
{
    if (caller_is_checked())
        http_reply_error(q, 403, "denied",
                         "The web server does not run as root, so it cannot limit this report to "
                         "your files. Run vstackfs status instead.");
    else
        report_reply(w, q, path, "application/json");
}

static void status_answer(struct web *w, struct http_req *q)
{
    report_with_names_reply(w, q, ".vstack/status");
}

static void live_answer(struct web *w, struct http_req *q)
{
    report_with_names_reply(w, q, ".vstack/live");
}

static void inbox_answer(struct web *w, struct http_req *q)
{
    report_with_names_reply(w, q, ".vstack/inbox");
}

static void metrics_answer(struct web *w, struct http_req *q)
{
    report_reply(w, q, ".vstack/metrics", "text/plain; version=0.0.4; charset=utf-8");
}

static void history_answer(struct web *w, struct http_req *q)
{
    report_reply(w, q, ".vstack/history", "application/json");
}

WEB_RUN(status)
WEB_RUN(live)
WEB_RUN(inbox)
WEB_RUN(metrics)
WEB_RUN(history)

const struct http_route web_status_routes[] = {
    { .path = "/api/status",
      .methods = HTTP_GET,
      .begin = people_who_administer,
      .run = status_run },
    { .path = "/api/live", .methods = HTTP_GET, .begin = people_who_administer, .run = live_run },
    { .path = "/api/inbox", .methods = HTTP_GET, .begin = people_who_administer, .run = inbox_run },
    { .path = "/api/history",
      .methods = HTTP_GET,
      .begin = people_who_administer,
      .run = history_run },
    { .path = "/metrics", .methods = HTTP_GET, .begin = people_who_administer, .run = metrics_run },
};
const unsigned web_status_routes_count = sizeof(web_status_routes) / sizeof(web_status_routes[0]);
