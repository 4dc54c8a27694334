/* alert_format: recognises a notification service by its URL, makes the request that it expects,
 * and makes its error response fit for a log (docs/operations/MONITORING.md).
 *
 * No I/O. Threads: any. */
#ifndef VS_FS_MOUNT_ALERTS_ALERT_FORMAT_H
#define VS_FS_MOUNT_ALERTS_ALERT_FORMAT_H

#include "common/http/client.h"

#define ALERT_HEADERS_MAX  4
#define ALERT_REASON_BYTES 320

enum alert_format { ALERT_JSON, ALERT_NTFY, ALERT_GOTIFY, ALERT_DISCORD, ALERT_SLACK };

/* If *url begins with a format, as in "ntfy+https://", skip that prefix and return true. */
bool alert_format_take_prefix(const char **url, enum alert_format *ret);
/* `host` may have a port; `path` begins with '/' and may have a query. */
enum alert_format alert_format_detect(const char *host, const char *path);

struct vs_json;

/* Return a static heading for an alert. */
const char *alert_format_title(const struct vs_json *alert);

struct alert_request {
    char *body;                                    /* the caller frees it */
    struct http_header headers[ALERT_HEADERS_MAX]; /* static texts */
    unsigned header_count;
};

/* `json` is an alert. -ENOMEM. */
int alert_format_request(enum alert_format format, const char *json, struct alert_request *ret);

/* Make one line of ASCII from the body of an error response. Servers quote the request, so each
 * word that is also in `origin` or `path` becomes "***". HTML gives "", JSON its message. */
void alert_format_reason(const char *body, const char *origin, const char *path,
                         char ret[ALERT_REASON_BYTES]);

#endif
