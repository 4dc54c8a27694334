/* alert_send: one attempt to deliver an alert, which is a JSON object of texts.
 *
 * Failure: a negative code, and `why` is a clause without any part of the URL.
 * Threads: one per receiver sends; any other may cancel. */
#ifndef VS_FS_MOUNT_ALERTS_ALERT_SEND_H
#define VS_FS_MOUNT_ALERTS_ALERT_SEND_H

#include "common/base/err.h"
#include "common/http/one_request.h"
#include "fs/mount/alerts/alert_format.h"

#define ALERT_URL_NONE "none" /* as the whole text of a file: no receiver is wanted */

struct alert_url {
    char origin[HTTP_ORIGIN_BYTES_MAX], path[HTTP_PATH_BYTES_MAX];
    enum alert_format format;
    bool is_mail; /* `origin` is the address, and `request` is unused */
    _Atomic bool is_cancelled;
    struct one_request request;
};

bool alert_url_file_is_none(const char *file);
/* Parse `text` as the content of `file`, without opening anything. */
int alert_url_check(struct alert_url *u, const char *file, const char *text,
                    char why[VS_WHY_BYTES]);

/* Open `url`, or if that is NULL, the URL in `file`. `kind` is "alert" or "heartbeat". Pair with
 * alert_url_close() only after a success. */
int alert_url_open(struct alert_url *u, const char *kind, const char *url, const char *file,
                   char why[VS_WHY_BYTES]);
/* End the delivery in progress, and all later ones. */
void alert_url_cancel(struct alert_url *u);
void alert_url_close(struct alert_url *u);
int alert_url_post(struct alert_url *u, const char *json, char why[VS_WHY_BYTES]);
/* Send a heartbeat. */
int alert_url_get(struct alert_url *u, char why[VS_WHY_BYTES]);

/* Run the program and wait for it. Its process group is killed when it takes too long, or soon
 * after *is_stopping is set. */
int alert_command_run(const char *program, const char *json, const _Atomic bool *is_stopping,
                      char why[VS_WHY_BYTES]);

#endif
