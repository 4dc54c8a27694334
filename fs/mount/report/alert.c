/* alert: decides when to alert, and keeps a queue for each receiver. */
#include "fs/mount/report/alert.h"
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "common/os/worker.h"
#include "fs/mount/report/alert_send.h"
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>

#define INTERVAL_MS_DEFAULT 30000
#define CONFIRM_MS          5000 /* until the second check; shorter faults cause no alert */
#define RETRY_MS_DEFAULT    1000
#define RETRY_MS_MAX        300000

struct receiver {
    struct alerts *alerts;
    bool is_url;
    struct vs_worker worker;
    /* alerts->lock guards the rest. */
    char *current;                /* the alert that is being delivered, or NULL */
    int64_t due_ns, pause_ms;     /* of its next attempt, and before that */
    char *queue[ALERT_QUEUE_MAX]; /* JSON texts, the oldest first */
    unsigned count;
    char *test; /* the test alert that waits */
    bool is_testing;
    char test_error[VS_WHY_BYTES];
};

struct alerts {
    struct alert_config config;
    struct alert_url url;
    struct receiver receivers[2];
    unsigned receiver_count;
    alert_check_fn *check;
    void *check_arg;
    struct vs_worker watcher;
    bool is_confirming; /* The watcher has seen a change once. */
    bool has_url;
    pthread_mutex_t lock; /* not held during a check or a delivery */
    _Atomic bool is_stopping;
    /* Under `lock`: the last confirmed status. Its cause is NULL before the first one. */
    struct alert_status reported;
};

static const char *name_of(const struct receiver *r)
{
    return r->is_url ? "url" : "command";
}

static const char *state_of(const struct alert_status *s)
{
    return s->verdict.cause != NULL ? verdict_state_text(s->verdict.state) : "unknown";
}

/* Make the JSON text of an alert, or return NULL. The caller holds a->lock. */
static char *alert_print_locked(const struct alerts *a, const struct alert_status *s, bool is_test)
{
    struct vs_json *j = vs_json_object();
    time_t now = (time_t)(vs_real_ns(&vs_clock_system) / VS_NS_PER_S);
    char host[256] = "", when[32] = "", summary[2 * VERDICT_ADVICE_BYTES], *text;
    struct tm tm;

    (void)gethostname(host, sizeof(host) - 1);
    if (gmtime_r(&now, &tm) != NULL)
        strftime(when, sizeof(when), "%Y-%m-%dT%H:%M:%SZ", &tm);
    snprintf(summary, sizeof(summary), "%sV-Stack %s:%.600s is %s%s%s",
             is_test ? "Test alert: " : "", host, a->config.mountpoint, state_of(s),
             s->verdict.advice[0] != '\0' ? ": " : "", s->verdict.advice);
    vs_json_set_text(j, "event", is_test ? "test" : "change");
    vs_json_set_text(j, "state", state_of(s));
    vs_json_set_text(j, "previous_state", state_of(&a->reported));
    vs_json_set_text(j, "cause", s->verdict.cause != NULL ? s->verdict.cause : "none");
    vs_json_set_text(j, "nodes", s->nodes);
    vs_json_set_text(j, "advice", s->verdict.advice);
    vs_json_set_text(j, "host", host);
    vs_json_set_text(j, "mountpoint", a->config.mountpoint);
    vs_json_set_text(j, "time", when);
    vs_json_set_text(j, "text", summary);
    text = vs_json_print(j, false);
    vs_json_free(j);
    return text;
}

/* ---- delivery ---- */

static char *queue_pop_locked(struct receiver *r)
{
    char *oldest = r->queue[0];

    memmove((void *)r->queue, (void *)(r->queue + 1), --r->count * sizeof(r->queue[0]));
    return oldest;
}

/* The caller holds alerts->lock, which is released meanwhile. */
static int deliver_locked(struct receiver *r, const char *json, char why[VS_WHY_BYTES])
{
    struct alerts *a = r->alerts;
    int e;

    why[0] = '\0';
    pthread_mutex_unlock(&a->lock);
    e = r->is_url ? alert_url_post(&a->url, json, why)
                  : alert_command_run(a->config.command, json, &a->is_stopping, why);
    pthread_mutex_lock(&a->lock);
    return e;
}

static void deliver_test_locked(struct receiver *r)
{
    VS_AUTO_FREE char *json = r->test;
    char why[VS_WHY_BYTES];

    r->test = NULL;
    (void)deliver_locked(r, json, why);
    memcpy(r->test_error, why, sizeof(why));
    r->is_testing = r->test != NULL;
}

static void deliver_current_locked(struct receiver *r)
{
    char why[VS_WHY_BYTES];

    if (deliver_locked(r, r->current, why) == 0) {
        vs_info("alert %s: delivered", name_of(r));
        free(vs_take(&r->current));
    } else if (!r->alerts->is_stopping) {
        if (r->pause_ms == 0)
            vs_warn("alert %s: %s -> retrying until it is delivered", name_of(r), why);
        r->pause_ms = r->pause_ms == 0 ? r->alerts->config.retry_ms : 2 * r->pause_ms;
        r->pause_ms = r->pause_ms < RETRY_MS_MAX ? r->pause_ms : RETRY_MS_MAX;
        r->due_ns = vs_now_ns(&vs_clock_system) + r->pause_ms * VS_NS_PER_MS;
    }
}

static void receiver_run(struct vs_worker *w)
{
    struct receiver *r = vs_container_of(w, struct receiver, worker);
    VS_LOCK_SCOPE(&r->alerts->lock);

    while (!r->alerts->is_stopping) {
        const int64_t now_ns = vs_now_ns(&vs_clock_system);

        if (r->current == NULL && r->count > 0) {
            r->current = queue_pop_locked(r);
            r->due_ns = r->pause_ms = 0;
        }
        if (r->test != NULL) {
            deliver_test_locked(r);
        } else if (r->current != NULL && now_ns >= r->due_ns) {
            deliver_current_locked(r);
        } else {
            vs_worker_wake(w, r->current != NULL ? r->due_ns - now_ns : VS_WORKER_NEVER);
            return;
        }
    }
}

/* ---- the checks ---- */

/* The advice does not count, because it has numbers that change during a repair. */
static bool is_same(const struct alert_status *a, const struct alert_status *b)
{
    if (b->verdict.cause == NULL) /* A mount that starts healthy is no news. */
        return a->verdict.state == VERDICT_OK;
    return a->verdict.state == b->verdict.state &&
           a->verdict.has_trash_hold == b->verdict.has_trash_hold &&
           strcmp(a->verdict.cause, b->verdict.cause) == 0 && strcmp(a->nodes, b->nodes) == 0;
}

/* False: out of memory, and nothing was queued. */
static bool enqueue_locked(struct alerts *a, const struct alert_status *s)
{
    char *json[2] = { alert_print_locked(a, s, false), NULL };

    if (json[0] != NULL && a->receiver_count > 1)
        json[1] = strdup(json[0]);
    if (json[a->receiver_count - 1] == NULL) {
        free(json[0]);
        return false;
    }
    vs_info("alert: %s -> %s: %s", state_of(&a->reported), state_of(s), s->verdict.advice);
    for (unsigned i = 0; i < a->receiver_count; i++) {
        struct receiver *r = &a->receivers[i];

        if (r->count == ALERT_QUEUE_MAX)
            free(queue_pop_locked(r));
        r->queue[r->count++] = json[i];
        vs_worker_wake(&r->worker, 0);
    }
    return true;
}

static void watcher_run(struct vs_worker *w)
{
    struct alerts *a = vs_container_of(w, struct alerts, watcher);
    struct alert_status now = { .nodes = "" };
    const bool is_known = a->check(a->check_arg, &now);
    VS_LOCK_SCOPE(&a->lock);

    if (!is_known || a->is_stopping)
        return;
    if (is_same(&now, &a->reported) || (a->is_confirming && enqueue_locked(a, &now))) {
        a->reported = now;
        a->is_confirming = false;
    } else {
        a->is_confirming = true;
        vs_worker_wake(w, CONFIRM_MS * VS_NS_PER_MS);
    }
}

void alerts_test(struct alerts *a, bool send, struct vs_json *answer)
{
    struct vs_json *list = vs_json_array();

    for (unsigned i = 0; a != NULL && i < a->receiver_count; i++) {
        struct receiver *r = &a->receivers[i];
        struct vs_json *j = vs_json_object();
        VS_LOCK_SCOPE(&a->lock);

        if (send && r->test == NULL) {
            r->test = alert_print_locked(a, &a->reported, true);
            r->is_testing = r->test != NULL;
            snprintf(r->test_error, sizeof(r->test_error), "%s",
                     r->is_testing ? "" : "out of memory");
            vs_worker_wake(&r->worker, 0);
        }
        vs_json_set_text(j, "name", name_of(r));
        vs_json_set_bool(j, "pending", r->is_testing);
        if (!r->is_testing && r->test_error[0] != '\0')
            vs_json_set_text(j, "error", r->test_error);
        vs_json_add(list, j);
    }
    vs_json_set(answer, "receivers", list);
}

/* ---- start and stop ---- */

static int config_check(const struct alert_config *c, char *why)
{
    struct stat st;

    if (c->url != NULL && c->url_file != NULL)
        return vs_explain(-EINVAL, why, "give either --alert-url or --alert-url-file, not both");
    if (c->command != NULL &&
        (stat(c->command, &st) < 0 || !S_ISREG(st.st_mode) || access(c->command, X_OK) < 0))
        return vs_explain(-EINVAL, why,
                          "--alert-command %.300s is not an executable file; give the path of a "
                          "program or script, without arguments",
                          c->command);
    return 0;
}

int alerts_new(struct alerts **ret, const struct alert_config *config, char why[VS_WHY_BYTES])
{
    bool wants_url = config->url != NULL || config->url_file != NULL;
    int r = config_check(config, why);
    struct alerts *a;

    *ret = NULL;
    if (r < 0 || (config->command == NULL && !wants_url))
        return r;
    a = calloc(1, sizeof(*a));
    if (a == NULL)
        return vs_explain(-ENOMEM, why, "out of memory");
    a->config = *config;
    a->config.interval_ms = config->interval_ms != 0 ? config->interval_ms : INTERVAL_MS_DEFAULT;
    a->config.retry_ms = config->retry_ms != 0 ? config->retry_ms : RETRY_MS_DEFAULT;
    pthread_mutex_init(&a->lock, NULL);
    r = wants_url ? alert_url_open(&a->url, config, why) : 0;
    if (r < 0) {
        alerts_free(a);
        return r;
    }
    a->has_url = wants_url;
    if (config->command != NULL)
        a->receivers[a->receiver_count++] = (struct receiver){ .alerts = a };
    if (wants_url)
        a->receivers[a->receiver_count++] = (struct receiver){ .alerts = a, .is_url = true };
    *ret = a;
    return 0;
}

int alerts_start(struct alerts *a, alert_check_fn *check, void *arg)
{
    if (a == NULL)
        return 0;
    a->check = check;
    a->check_arg = arg;
    for (unsigned i = 0; i < a->receiver_count; i++)
        vs_worker_start(&a->receivers[i].worker, "vs-alert", 0, VS_WORKER_NEVER, receiver_run);
    vs_worker_start(&a->watcher, "vs-alert-check", 0, a->config.interval_ms * VS_NS_PER_MS,
                    watcher_run);
    return 0;
}

void alerts_stop(struct alerts *a)
{
    if (a == NULL)
        return;
    a->is_stopping = true;
    if (a->has_url)
        one_request_cancel(&a->url.request);
    vs_worker_stop(&a->watcher);
    for (unsigned i = 0; i < a->receiver_count; i++) {
        struct receiver *r = &a->receivers[i];

        vs_worker_stop(&r->worker);
        if (r->current != NULL)
            vs_warn("alert %s: the mount is stopping -> %u not delivered", name_of(r),
                    r->count + 1);
        free(vs_take(&r->current));
    }
}

void alerts_free(struct alerts *a)
{
    if (a == NULL)
        return;
    alerts_stop(a);
    for (unsigned i = 0; i < a->receiver_count; i++) {
        while (a->receivers[i].count > 0)
            free(queue_pop_locked(&a->receivers[i]));
        free(a->receivers[i].test);
    }
    if (a->has_url)
        alert_url_close(&a->url);
    pthread_mutex_destroy(&a->lock);
    free(a);
}
