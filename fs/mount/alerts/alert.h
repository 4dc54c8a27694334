/* alert: sends changes of the verdict, low space and the periodic report to a command and to a URL,
 * and sends a heartbeat after each check (docs/operations/MONITORING.md).
 *
 * Happy path: a thread checks the verdict at an interval. A change that a second check confirms is
 * queued for each receiver, whose own thread delivers it. Failure: a delivery is retried with
 * growing pauses until it succeeds; a full queue drops its oldest alert. No receiver delays the
 * other one, the checks, or alerts_stop().
 *
 * Threads: one starts, stops and frees; any may test. */
#ifndef VS_FS_MOUNT_ALERTS_ALERT_H
#define VS_FS_MOUNT_ALERTS_ALERT_H

#include "common/base/err.h"
#include "common/base/json.h"
#include "fs/mount/alerts/space_watch.h"
#include "meta/report/verdict.h"

#define ALERT_NODES_BYTES  1024
#define ALERT_PATH_BYTES   200 /* of a lost file */
#define ALERT_FILES_BYTES  2048
#define ALERT_SPACE_BYTES  256
#define ALERT_REPORT_BYTES 768
#define ALERT_QUEUE_MAX    16

struct alert_status {
    bool names_files; /* argument of the check: the verdict may name files and folders */
    bool wants_files; /* argument of the check: search for lost files, although that takes time */
    struct verdict verdict;
    char nodes[ALERT_NODES_BYTES]; /* names of the nodes with a fault, separated by spaces */
    char files[ALERT_FILES_BYTES]; /* paths of lost files, one per line */
    uint64_t files_named, files_lost;
    bool is_space_known;
    char space_warning[ALERT_SPACE_BYTES]; /* "" unless space is low */
    /* The periodic report. If one was delivered, the check gets its serial, and records that. */
    bool was_report_delivered;
    uint64_t report_serial;
    char report[ALERT_REPORT_BYTES]; /* "" unless one is due */
};

/* Fill in the current status; its results are zeroed. False: it is not known yet. It may block. */
typedef bool alert_check_fn(void *arg, struct alert_status *ret);

/* The texts must outlive the alerts; NULL means none. */
struct alert_config {
    const char *command; /* absolute path of a program */
    const char *url;
    const char *url_file; /* has the URL, instead of `url` */
    const char *heartbeat_url, *heartbeat_url_file;
    const char *mountpoint;
    bool names_files;       /* Receivers may see the names of files and folders. */
    unsigned space_percent; /* see struct space_watch */
    unsigned interval_ms;   /* between checks; 0: 30 s */
    unsigned retry_ms;      /* first pause after a failed delivery; 0: 1 s */
};

struct alerts;

/* The configuration need not name a receiver, and one that cannot be used is left out. -ENOMEM. */
int alerts_new(struct alerts **ret, const struct alert_config *config, char why[VS_WHY_BYTES]);
/* Return why a receiver was left out, without its URL; or NULL, also for a NULL `a`. */
const char *alerts_setup_error(const struct alerts *a);
/* Say whether a command or a URL gets the alerts. `a` may be NULL. */
bool alerts_have_receiver(const struct alerts *a);
/* These three accept NULL. alerts_stop() waits for a running check, and abandons deliveries. */
int alerts_start(struct alerts *a, alert_check_fn *check, void *arg);
void alerts_stop(struct alerts *a);
void alerts_free(struct alerts *a);

/* Report that the library cannot be mounted, once for each outage (fs/mount/alerts/outage.h). This
 * waits for one attempt at each receiver. The next alerts_start() reports the end. */
void alerts_report_not_mounted(const struct alert_config *config, const char *reason);

/* Call space_watch_update() on the watch of this mount. With a NULL `a`, space is not low. */
struct space_outlook alerts_watch_space(struct alerts *a, const struct space_facts *facts);

/* With `send`, queue a test alert, which is tried once. Never waits. Sets "receivers" of `answer`:
 * for each its "name", whether a test is "pending", and the "error" of the last one, if any. */
void alerts_test(struct alerts *a, bool send, struct vs_json *answer);

#endif
