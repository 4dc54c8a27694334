/* alert: decides when to alert, and keeps a queue for each receiver. */
#include "fs/mount/alerts/alert.h"
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "common/os/worker.h"
#include "fs/mount/alerts/alert_send.h"
#include "fs/mount/alerts/outage.h"
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>

#define INTERVAL_MS_DEFAULT 30000
#define CONFIRM_MS          5000 /* until the second check; shorter faults cause no alert */
#define RETRY_MS_DEFAULT    1000
#define RETRY_MS_MAX        300000
#define REPORT_PAUSE_S      3600 /* A report stays due if its delivery cannot be recorded. */

enum receiver_kind { RECEIVER_COMMAND, RECEIVER_URL, RECEIVER_HEARTBEAT, RECEIVER_KINDS };
enum alert_event { EVENT_CHANGE, EVENT_SPACE, EVENT_TEST, EVENT_REPORT };

struct receiver {
    struct alerts *alerts;
    enum receiver_kind kind;
    struct alert_url url; /* open unless it is a command */
    struct vs_worker worker;
    /* alerts->lock guards the rest. */
    char *current;                /* the alert that is being delivered, or NULL */
    int64_t due_ns, pause_ms;     /* of its next attempt, and before that */
    char *queue[ALERT_QUEUE_MAX]; /* JSON texts, the oldest first */
    unsigned count;
    const char *report; /* the one of these texts that is a report, or NULL */
    char *test;         /* the test alert that waits */
    bool is_testing;
    bool is_heartbeat_due, has_heartbeat_failed;
    char test_error[VS_WHY_BYTES];
};

struct alerts {
    struct alert_config config;
    struct receiver receivers[RECEIVER_KINDS];
    unsigned receiver_count;
    char setup_errors[RECEIVER_KINDS][VS_WHY_BYTES]; /* why one is not among them; otherwise "" */
    alert_check_fn *check;
    void *check_arg;
    struct vs_worker watcher;
    bool is_confirming;   /* The watcher has seen a change once. */
    pthread_mutex_t lock; /* not held during a check or a delivery */
    _Atomic bool is_stopping;
    /* Under `lock`: the last confirmed status. Its cause is NULL before the first one. */
    struct alert_status reported;
    bool is_low_space_reported; /* under `lock` */
    struct space_watch space;   /* under `lock` */
    /* Under `lock`: the last report. */
    bool was_report_delivered;
    uint64_t report_serial;
    int64_t next_report_s; /* by vs_uptime_s() */
};

static const char *const receiver_names[RECEIVER_KINDS] = { "command", "url", "heartbeat" };

static const char *name_of(const struct receiver *r)
{
    return receiver_names[r->kind];
}

static const char *state_of(const struct alert_status *s)
{
    return s->verdict.cause != NULL ? verdict_state_text(s->verdict.state) : "unknown";
}

static void add_files(const struct alert_status *s, struct vs_json *j, char *summary, size_t cap)
{
    size_t len = strlen(summary);

    vs_json_set_text(j, "files", s->files);
    snprintf(summary + len, cap - len, "\nAffected files:\n%s", s->files);
    len = strlen(summary);
    if (s->files_lost > s->files_named)
        snprintf(summary + len, cap - len, "\nand %llu more",
                 (unsigned long long)(s->files_lost - s->files_named));
}

/* Make the JSON text of an alert, or return NULL. The caller holds a->lock. */
static char *alert_print_locked(const struct alerts *a, const struct alert_status *s,
                                enum alert_event event)
{
    static const char *const events[] = { "change", "space", "test", "report" };
    const bool is_low = s->space_warning[0] != '\0';
    const char *advice = event == EVENT_SPACE ? s->space_warning : s->verdict.advice;
    const char *headline = event == EVENT_SPACE ? s->space_warning : s->verdict.summary;
    const char *blocks = s->verdict.blocks;
    const char *state = event != EVENT_SPACE ? state_of(s)
                        : is_low             ? "low on space"
                                             : "no longer low on space";
    struct vs_json *j = vs_json_object();
    time_t now = (time_t)(vs_real_ns(&vs_clock_system) / VS_NS_PER_S);
    char host[256] = "", when[32] = "", *text;
    char summary[2 * VERDICT_ADVICE_BYTES + ALERT_FILES_BYTES + ALERT_REPORT_BYTES];
    struct tm tm;

    (void)gethostname(host, sizeof(host) - 1);
    if (gmtime_r(&now, &tm) != NULL)
        strftime(when, sizeof(when), "%Y-%m-%dT%H:%M:%SZ", &tm);
    snprintf(summary, sizeof(summary), "%sV-Stack %s:%.600s is %s%s%s",
             event == EVENT_TEST ? "Test alert: " : "", host, a->config.mountpoint, state,
             headline[0] != '\0' ? ": " : "", headline);
    if (event == EVENT_REPORT)
        snprintf(summary + strlen(summary), sizeof(summary) - strlen(summary), "\n\n%s", s->report);
    if (blocks[0] != '\0') /* without the end of their last line */
        snprintf(summary + strlen(summary), sizeof(summary) - strlen(summary), "\n\n%.*s",
                 (int)strlen(blocks) - 1, blocks);
    vs_json_set_text(j, "event", events[event]);
    if (event == EVENT_SPACE)
        vs_json_set_text(j, "space", is_low ? "low" : "ok");
    else if (s->files_named > 0)
        add_files(s, j, summary, sizeof(summary));
    vs_json_set_text(j, "state", state_of(s));
    vs_json_set_text(j, "previous_state", state_of(&a->reported));
    vs_json_set_text(j, "cause", s->verdict.cause != NULL ? s->verdict.cause : "none");
    vs_json_set_text(j, "nodes", s->nodes);
    vs_json_set_text(j, "advice", advice);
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
    if (r->kind == RECEIVER_COMMAND)
        e = alert_command_run(a->config.command, json, &a->is_stopping, why);
    else
        e = r->kind == RECEIVER_URL ? alert_url_post(&r->url, json, why)
                                    : alert_url_get(&r->url, why);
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
        if (r->current == r->report) {
            r->report = NULL;
            r->alerts->was_report_delivered = true;
            vs_worker_wake(&r->alerts->watcher, 0);
        }
        free(vs_take(&r->current));
    } else if (!r->alerts->is_stopping) {
        if (r->pause_ms == 0)
            vs_warn("alert %s: %s -> retrying until it is delivered", name_of(r), why);
        r->pause_ms = r->pause_ms == 0 ? r->alerts->config.retry_ms : 2 * r->pause_ms;
        r->pause_ms = r->pause_ms < RETRY_MS_MAX ? r->pause_ms : RETRY_MS_MAX;
        r->due_ns = vs_now_ns(&vs_clock_system) + r->pause_ms * VS_NS_PER_MS;
    }
}

/* It is not retried, because the next check causes another one. */
static void deliver_heartbeat_locked(struct receiver *r)
{
    char why[VS_WHY_BYTES];
    bool has_failed;

    r->is_heartbeat_due = false;
    has_failed = deliver_locked(r, NULL, why) < 0;
    if (has_failed && !r->has_heartbeat_failed && !r->alerts->is_stopping)
        vs_warn("alert heartbeat: %s -> trying again after each check", why);
    r->has_heartbeat_failed = has_failed;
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
        } else if (r->is_heartbeat_due) {
            deliver_heartbeat_locked(r);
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
    if (a->files_named > 0 && b->files_named == 0) /* The search for them has finished. */
        return false;
    if (a->verdict.state != b->verdict.state || strcmp(a->verdict.cause, b->verdict.cause) != 0)
        return false;
    return strcmp(a->verdict.causes, b->verdict.causes) == 0 && strcmp(a->nodes, b->nodes) == 0;
}

/* False: out of memory, and nothing was queued. */
static bool enqueue_locked(struct alerts *a, const struct alert_status *s, enum alert_event event)
{
    char *json[RECEIVER_KINDS] = { alert_print_locked(a, s, event) };

    json[RECEIVER_URL] = json[0] != NULL ? strdup(json[0]) : NULL;
    if (json[RECEIVER_URL] == NULL) {
        free(json[0]);
        return false;
    }
    if (event == EVENT_SPACE)
        vs_info("alert: space: %s", s->space_warning[0] != '\0' ? s->space_warning : "ok");
    else if (event == EVENT_REPORT)
        vs_info("alert: the report is due");
    else
        vs_info("alert: %s -> %s: %s", state_of(&a->reported), state_of(s), s->verdict.advice);
    for (unsigned i = 0; i < a->receiver_count; i++) {
        struct receiver *r = &a->receivers[i];

        if (r->kind == RECEIVER_HEARTBEAT)
            continue;
        if (r->count == ALERT_QUEUE_MAX && r->queue[0] == r->report)
            r->report = NULL;
        if (r->count == ALERT_QUEUE_MAX)
            free(queue_pop_locked(r));
        if (event == EVENT_REPORT)
            r->report = json[r->kind];
        r->queue[r->count++] = vs_take(&json[r->kind]);
        vs_worker_wake(&r->worker, 0);
    }
    free(json[RECEIVER_COMMAND]);
    free(json[RECEIVER_URL]);
    return true;
}

static void request_heartbeat_locked(struct alerts *a)
{
    for (struct receiver *r = a->receivers; r < a->receivers + a->receiver_count; r++)
        if (r->kind == RECEIVER_HEARTBEAT) {
            r->is_heartbeat_due = true;
            vs_worker_wake(&r->worker, 0);
        }
}

/* An earlier report that is still queued has other figures, and no longer counts. */
static void report_if_due_locked(struct alerts *a, const struct alert_status *s)
{
    if (s->report[0] == '\0' || a->was_report_delivered || vs_uptime_s() < a->next_report_s)
        return;
    for (const struct receiver *r = a->receivers; r < a->receivers + a->receiver_count; r++)
        if (r->report != NULL && s->report_serial == a->report_serial)
            return;
    if (!enqueue_locked(a, s, EVENT_REPORT))
        return;
    a->report_serial = s->report_serial;
    a->next_report_s = vs_uptime_s() + REPORT_PAUSE_S;
}

static bool check_status(struct alerts *a, struct alert_status *ret)
{
    pthread_mutex_lock(&a->lock);
    ret->was_report_delivered = a->was_report_delivered;
    ret->report_serial = a->report_serial;
    a->was_report_delivered = false;
    pthread_mutex_unlock(&a->lock);
    return a->check(a->check_arg, ret);
}

static void watcher_run(struct vs_worker *w)
{
    struct alerts *a = vs_container_of(w, struct alerts, watcher);
    struct alert_status now = { .names_files = a->config.names_files,
                                .wants_files = a->config.names_files && a->is_confirming };
    const bool is_known = check_status(a, &now);
    const bool is_low = now.space_warning[0] != '\0';
    VS_LOCK_SCOPE(&a->lock);

    request_heartbeat_locked(a);
    if (!is_known || a->is_stopping)
        return;
    if (!a->config.names_files)
        now.files_named = 0;
    if (now.is_space_known && is_low != a->is_low_space_reported &&
        enqueue_locked(a, &now, EVENT_SPACE))
        a->is_low_space_reported = is_low;
    report_if_due_locked(a, &now);
    if (is_same(&now, &a->reported)) {
        /* Names that one check has missed are no news when the next one finds them again. */
        if (now.files_named > 0 || a->reported.files_named == 0)
            a->reported = now;
        a->is_confirming = false;
    } else if (a->is_confirming && enqueue_locked(a, &now, EVENT_CHANGE)) {
        a->reported = now;
        a->is_confirming = false;
    } else {
        a->is_confirming = true;
        vs_worker_wake(w, CONFIRM_MS * VS_NS_PER_MS);
    }
}

static void list_unusable_receivers(const struct alerts *a, struct vs_json *list)
{
    for (unsigned kind = 0; a != NULL && kind < RECEIVER_KINDS; kind++) {
        struct vs_json *j;

        if (a->setup_errors[kind][0] == '\0')
            continue;
        j = vs_json_object();
        vs_json_set_text(j, "name", receiver_names[kind]);
        vs_json_set_bool(j, "pending", false);
        vs_json_set_text(j, "error", a->setup_errors[kind]);
        vs_json_add(list, j);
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
            r->test = alert_print_locked(a, &a->reported, EVENT_TEST);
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
    list_unusable_receivers(a, list);
    vs_json_set(answer, "receivers", list);
}

struct space_outlook alerts_watch_space(struct alerts *a, const struct space_facts *facts)
{
    if (a == NULL)
        return (struct space_outlook){ .days_left = -1 };
    VS_LOCK_SCOPE(&a->lock);

    return space_watch_update(&a->space, facts);
}

/* ---- start and stop ---- */

static void add_command(struct alerts *a, const char *command)
{
    struct stat st;

    if (command == NULL)
        return;
    if (stat(command, &st) == 0 && S_ISREG(st.st_mode) && access(command, X_OK) == 0)
        a->receivers[a->receiver_count++] = (struct receiver){ .alerts = a };
    else
        vs_why_printf(a->setup_errors[RECEIVER_COMMAND],
                      "--alert-command %.300s is not an executable file; give the path of a "
                      "program or script, without arguments",
                      command);
}

static void add_url(struct alerts *a, enum receiver_kind kind, const char *url, const char *file)
{
    const char *option = kind == RECEIVER_URL ? "alert" : "heartbeat";
    struct receiver *r = &a->receivers[a->receiver_count];
    char *why = a->setup_errors[kind];

    if (file != NULL && alert_url_file_is_none(file))
        file = NULL;
    if (url == NULL && file == NULL)
        return;
    *r = (struct receiver){ .alerts = a, .kind = kind };
    if (url != NULL && file != NULL)
        vs_why_printf(why, "give either --%s-url or --%s-url-file, not both", option, option);
    else if (alert_url_open(&r->url, option, url, file, why) == 0)
        a->receiver_count++;
}

const char *alerts_setup_error(const struct alerts *a)
{
    for (unsigned kind = 0; a != NULL && kind < RECEIVER_KINDS; kind++)
        if (a->setup_errors[kind][0] != '\0')
            return a->setup_errors[kind];
    return NULL;
}

int alerts_new(struct alerts **ret, const struct alert_config *config, char why[VS_WHY_BYTES])
{
    struct alerts *a;

    *ret = NULL;
    a = calloc(1, sizeof(*a));
    if (a == NULL)
        return vs_explain(-ENOMEM, why, "out of memory");
    a->config = *config;
    a->config.interval_ms = config->interval_ms != 0 ? config->interval_ms : INTERVAL_MS_DEFAULT;
    a->config.retry_ms = config->retry_ms != 0 ? config->retry_ms : RETRY_MS_DEFAULT;
    pthread_mutex_init(&a->lock, NULL);
    a->space.percent = config->space_percent;
    add_command(a, config->command);
    add_url(a, RECEIVER_URL, config->url, config->url_file);
    add_url(a, RECEIVER_HEARTBEAT, config->heartbeat_url, config->heartbeat_url_file);
    for (unsigned kind = 0; kind < RECEIVER_KINDS; kind++)
        if (a->setup_errors[kind][0] != '\0')
            vs_error("alert %s: %s -> not used", receiver_names[kind], a->setup_errors[kind]);
    *ret = a;
    return 0;
}

bool alerts_have_receiver(const struct alerts *a)
{
    return a != NULL && a->receiver_count > 0 && a->receivers[0].kind != RECEIVER_HEARTBEAT;
}

static void describe_not_mounted(const char *reason, struct verdict *ret)
{
    ret->state = VERDICT_DOWN;
    ret->cause = "not_mounted";
    snprintf(ret->summary, sizeof(ret->summary), "the library cannot be mounted");
    snprintf(ret->advice, sizeof(ret->advice), "%s", reason);
    snprintf(ret->blocks, sizeof(ret->blocks), "%s\n", reason);
}

/* Say whether a receiver has got it. */
static bool deliver_once(struct alerts *a, const struct alert_status *s)
{
    VS_AUTO_FREE char *json = NULL;
    bool is_delivered = false;
    char why[VS_WHY_BYTES];

    VS_LOCK_SCOPE(&a->lock);
    json = alert_print_locked(a, s, EVENT_CHANGE);
    for (unsigned i = 0; json != NULL && i < a->receiver_count; i++) {
        struct receiver *r = &a->receivers[i];

        if (r->kind == RECEIVER_HEARTBEAT)
            continue;
        if (deliver_locked(r, json, why) == 0)
            is_delivered = true;
        else
            vs_warn("alert %s: %s -> not delivered", name_of(r), why);
    }
    return is_delivered;
}

void alerts_report_not_mounted(const struct alert_config *config, const char *reason)
{
    VS_AUTO_FREE struct alert_status *status = calloc(1, sizeof(*status));
    char why[VS_WHY_BYTES];
    struct alerts *a;

    if (status == NULL || outage_is_reported(config->mountpoint) || alerts_new(&a, config, why) < 0)
        return;
    describe_not_mounted(reason, &status->verdict);
    if (deliver_once(a, status))
        outage_note_reported(config->mountpoint);
    alerts_free(a);
}

int alerts_start(struct alerts *a, alert_check_fn *check, void *arg)
{
    if (a == NULL || a->receiver_count == 0)
        return 0;
    if (outage_end(a->config.mountpoint))
        describe_not_mounted("", &a->reported.verdict);
    a->check = check;
    a->check_arg = arg;
    for (unsigned i = 0; i < a->receiver_count; i++)
        vs_worker_start(&a->receivers[i].worker, "vs-alert", 0, VS_WORKER_NEVER, receiver_run);
    vs_worker_start(&a->watcher, "vs-alert-check", 0, a->config.interval_ms * VS_NS_PER_MS,
                    watcher_run);
    vs_worker_keep_pace(&a->watcher); /* A fault must last for CONFIRM_MS. */
    return 0;
}

void alerts_stop(struct alerts *a)
{
    if (a == NULL)
        return;
    a->is_stopping = true;
    for (unsigned i = 0; i < a->receiver_count; i++)
        if (a->receivers[i].kind != RECEIVER_COMMAND)
            alert_url_cancel(&a->receivers[i].url);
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
        if (a->receivers[i].kind != RECEIVER_COMMAND)
            alert_url_close(&a->receivers[i].url);
    }
    pthread_mutex_destroy(&a->lock);
    free(a);
}
