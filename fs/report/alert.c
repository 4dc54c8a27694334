/* alert: decides when to alert, and keeps a queue for each receiver. */
#include "fs/report/alert.h"
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "common/os/thread.h"
#include "fs/report/alert_send.h"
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
    bool is_url, is_started;
    pthread_t thread;
    /* alerts->lock guards the rest. */
    char *queue[ALERT_QUEUE_MAX]; /* JSON texts, the oldest first */
    unsigned count;
    char *test; /* the test alert that waits */
    bool is_testing;
    char test_error[ALERT_WHY_BYTES];
};

struct alerts {
    struct alert_config config;
    struct alert_url url;
    struct receiver receivers[2];
    unsigned receiver_count;
    alert_check_fn *check;
    void *check_arg;
    pthread_t watcher;
    bool is_watching, has_url;
    pthread_mutex_t lock; /* not held during a check or a delivery */
    pthread_cond_t changed;
    _Atomic bool is_stopping; /* set under `lock` */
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
static int deliver_locked(struct receiver *r, const char *json, char why[ALERT_WHY_BYTES])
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
    char why[ALERT_WHY_BYTES];

    r->test = NULL;
    (void)deliver_locked(r, json, why);
    memcpy(r->test_error, why, sizeof(why));
    r->is_testing = r->test != NULL;
}

static void *receiver_run(void *arg)
{
    struct receiver *r = arg;
    struct alerts *a = r->alerts;
    char *json = NULL, why[ALERT_WHY_BYTES];
    int64_t due_ns = 0, pause_ms = 0;
    VS_LOCK_SCOPE(&a->lock);

    while (!a->is_stopping) {
        if (json == NULL && r->count > 0) {
            json = queue_pop_locked(r);
            due_ns = pause_ms = 0;
        }
        if (r->test != NULL) {
            deliver_test_locked(r);
        } else if (json == NULL || vs_now_ns(&vs_clock_system) < due_ns) {
            (void)vs_cond_wait_until(&a->changed, &a->lock, json != NULL ? due_ns : INT64_MAX);
        } else if (deliver_locked(r, json, why) == 0) {
            vs_info("alert %s: delivered", name_of(r));
            free(json);
            json = NULL;
        } else if (!a->is_stopping) {
            if (pause_ms == 0)
                vs_warn("alert %s: %s -> retrying until it is delivered", name_of(r), why);
            pause_ms = pause_ms == 0 ? a->config.retry_ms : 2 * pause_ms;
            pause_ms = pause_ms < RETRY_MS_MAX ? pause_ms : RETRY_MS_MAX;
            due_ns = vs_now_ns(&vs_clock_system) + pause_ms * VS_NS_PER_MS;
        }
    }
    if (json != NULL)
        vs_warn("alert %s: the mount is stopping -> %u not delivered", name_of(r), r->count + 1);
    free(json);
    return NULL;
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
    }
    pthread_cond_broadcast(&a->changed);
    return true;
}

static void *watcher_run(void *arg)
{
    struct alerts *a = arg;
    bool is_confirming = false;

    while (!a->is_stopping) {
        struct alert_status now = { .nodes = "" };
        bool is_known = a->check(a->check_arg, &now);
        int64_t pause_ms = a->config.interval_ms, until_ns;
        VS_LOCK_SCOPE(&a->lock);

        if (is_known && !a->is_stopping &&
            (is_same(&now, &a->reported) || (is_confirming && enqueue_locked(a, &now)))) {
            a->reported = now;
            is_confirming = false;
        } else if (is_known) {
            is_confirming = true;
            pause_ms = pause_ms < CONFIRM_MS ? pause_ms : CONFIRM_MS;
        }
        until_ns = vs_now_ns(&vs_clock_system) + pause_ms * VS_NS_PER_MS;
        while (!a->is_stopping && vs_cond_wait_until(&a->changed, &a->lock, until_ns))
            ;
    }
    return NULL;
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
            pthread_cond_broadcast(&a->changed);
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
        return vs_explain(-EINVAL, why, ALERT_WHY_BYTES,
                          "give either --alert-url or --alert-url-file, not both");
    if (c->command != NULL &&
        (stat(c->command, &st) < 0 || !S_ISREG(st.st_mode) || access(c->command, X_OK) < 0))
        return vs_explain(-EINVAL, why, ALERT_WHY_BYTES,
                          "--alert-command %.300s is not an executable file; give the path of a "
                          "program or script, without arguments",
                          c->command);
    return 0;
}

int alerts_new(struct alerts **ret, const struct alert_config *config, char why[ALERT_WHY_BYTES])
{
    bool wants_url = config->url != NULL || config->url_file != NULL;
    int r = config_check(config, why);
    struct alerts *a;

    *ret = NULL;
    if (r < 0 || (config->command == NULL && !wants_url))
        return r;
    a = calloc(1, sizeof(*a));
    if (a == NULL)
        return vs_explain(-ENOMEM, why, ALERT_WHY_BYTES, "out of memory");
    a->config = *config;
    a->config.interval_ms = config->interval_ms != 0 ? config->interval_ms : INTERVAL_MS_DEFAULT;
    a->config.retry_ms = config->retry_ms != 0 ? config->retry_ms : RETRY_MS_DEFAULT;
    pthread_mutex_init(&a->lock, NULL);
    vs_cond_init(&a->changed);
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
    int r = 0;

    if (a == NULL)
        return 0;
    a->check = check;
    a->check_arg = arg;
    for (unsigned i = 0; r == 0 && i < a->receiver_count; i++) {
        r = vs_thread_start(&a->receivers[i].thread, receiver_run, &a->receivers[i]);
        a->receivers[i].is_started = r == 0;
    }
    if (r == 0)
        r = vs_thread_start(&a->watcher, watcher_run, a);
    a->is_watching = r == 0;
    return r;
}

void alerts_stop(struct alerts *a)
{
    if (a == NULL)
        return;
    pthread_mutex_lock(&a->lock);
    a->is_stopping = true;
    pthread_cond_broadcast(&a->changed);
    pthread_mutex_unlock(&a->lock);
    if (a->has_url)
        one_request_cancel(&a->url.request);
    for (unsigned i = 0; i < a->receiver_count; i++) {
        if (a->receivers[i].is_started)
            pthread_join(a->receivers[i].thread, NULL);
        a->receivers[i].is_started = false;
    }
    if (a->is_watching)
        pthread_join(a->watcher, NULL);
    a->is_watching = false;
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
    pthread_cond_destroy(&a->changed);
    pthread_mutex_destroy(&a->lock);
    free(a);
}
