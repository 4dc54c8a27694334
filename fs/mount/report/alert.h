/* alert: reports changes of the verdict to a command and to a URL (docs/ALERTS.md).
 *
 * Happy path: a thread checks the verdict at an interval. A change that a second check confirms is
 * queued for each receiver, whose own thread delivers it. Failure: a delivery is retried with
 * growing pauses until it succeeds; a full queue drops its oldest alert. No receiver delays the
 * other one, the checks, or alerts_stop().
 *
 * Threads: one starts, stops and frees; any may test. */
#ifndef VS_FS_MOUNT_REPORT_ALERT_H
#define VS_FS_MOUNT_REPORT_ALERT_H

#include "common/base/err.h"
#include "common/base/json.h"
#include "meta/report/verdict.h"

#define ALERT_NODES_BYTES 1024
#define ALERT_QUEUE_MAX   16

struct alert_status {
    struct verdict verdict;
    char nodes[ALERT_NODES_BYTES]; /* names of the nodes with a fault, separated by spaces */
};

/* Fill in the current status; `ret` is zeroed. False: it is not known yet. It may block. */
typedef bool alert_check_fn(void *arg, struct alert_status *ret);

/* The texts must outlive the alerts; NULL means none. */
struct alert_config {
    const char *command; /* absolute path of a program */
    const char *url;
    const char *url_file; /* has the URL, instead of `url` */
    const char *mountpoint;
    unsigned interval_ms; /* between checks; 0: 30 s */
    unsigned retry_ms;    /* first pause after a failed delivery; 0: 1 s */
};

struct alerts;

/* Check the configuration. *ret is NULL if it names no receiver. `why` never has the URL. */
int alerts_new(struct alerts **ret, const struct alert_config *config, char why[VS_WHY_BYTES]);
/* These three accept NULL. alerts_stop() waits for a running check, and abandons deliveries. */
int alerts_start(struct alerts *a, alert_check_fn *check, void *arg);
void alerts_stop(struct alerts *a);
void alerts_free(struct alerts *a);

/* With `send`, queue a test alert, which is tried once. Never waits. Sets "receivers" of `answer`:
 * for each its "name", whether a test is "pending", and the "error" of the last one, if any. */
void alerts_test(struct alerts *a, bool send, struct vs_json *answer);

#endif
