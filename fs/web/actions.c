/* The routes that the helper carries out (fs/web/sandbox/helper.h):
 *
 *   POST /api/drill?seconds=30  start a drill with simulated faults; GET returns its state
 *   POST /api/check             the same for `vstackfs fsck`
 *   GET /api/disks              the mounted file systems that are empty, and this machine's names
 *   GET /api/devices            the disks that are not mounted
 *   POST /api/node?action=      `vstackfs node ACTION`, with `node`, a disk, or both
 *   GET /api/settings           the mirror and the alerts
 *   POST /api/mirror?action=    disk, hour or run
 *   POST /api/alerts?action=    address or test
 *   GET, POST /api/people       the people and their grants; a change is the JSON body
 *   GET /api/inode?path=        the number by which such a change names a folder
 *
 * Failure modes: 409 with the helper's message, or if a drill is running; 403 if the caller is
 * neither root nor the owner of the mount. */
#include "common/base/cleanup.h"
#include "common/os/conf.h"
#include "fs/web/sandbox/helper.h"
#include "fs/web/web.h"
#include <fcntl.h>
#include <stdio.h>
#include <string.h>

#define DRILL_SECONDS_MIN 3
#define DRILL_SECONDS_MAX 600
#define ADDRESS_BYTES_MAX 4096
#define PERSON_BYTES_MAX  65536
#define LAST_HOUR         23

/* Actions have the helper's rights, so they are for those who may use the control file. False: the
 * request was answered. */
static bool may_act(struct web *w, struct http_req *q)
{
    VS_AUTO_FD int control = web_open(w, ".vstack/control", O_RDWR);

    if (control == -EACCES)
        http_reply_error(q, 403, "denied", "Only root and the owner of the mount may do this.");
    else if (control < 0 && control != -EROFS)
        web_reply_error(q, control, ".vstack");
    else
        return caller_assume(&caller_server) == 0;
    return false;
}

static bool action_is(struct http_req *q, const char *name)
{
    const char *action = http_req_query(q, "action");

    return action != NULL && strcmp(action, name) == 0;
}

static void reply_fresh(struct http_req *q, struct vs_json *j)
{
    http_reply_header(q, "Cache-Control", "no-store");
    http_reply_json(q, 200, j);
}

/* NULL: the request was answered with an error. */
static struct vs_json *call_helper(struct http_req *q, const struct helper_request *request,
                                   const char *payload)
{
    struct vs_buf body = { 0 };
    struct vs_json *result = NULL;
    int r = helper_call(request, payload, &body, NULL);
    const bool is_refused = r < 0 && body.len > 0;

    if (r == 0)
        r = vs_json_parse_report((const char *)body.data, body.len, &result);
    if (is_refused)
        http_reply_error(q, 409, "refused", "%s", (const char *)body.data);
    else if (r < 0)
        http_reply_error(q, 500, "start", "Cannot run the command: %s.", vs_err_text(r));
    vs_buf_close(&body);
    return result;
}

static void call_and_reply(struct http_req *q, const struct helper_request *request,
                           const char *payload)
{
    struct vs_json *result = call_helper(q, request, payload);

    if (result != NULL)
        reply_fresh(q, result);
}

/* ---- commands that run in the background ---- */

/* The last run of a command by this process. */
struct command {
    pthread_mutex_t lock;
    const char *noun;
    enum { COMMAND_NONE, COMMAND_RUNNING, COMMAND_FINISHED } state;
    int channel; /* while it is running */
    int result;  /* these two when it has finished */
    struct vs_buf output;
};

static void command_collect_locked(struct command *c)
{
    if (c->state != COMMAND_RUNNING || !helper_has_responded(c->channel))
        return;
    vs_buf_close(&c->output);
    c->result = helper_finish(c->channel, &c->output, NULL);
    close(c->channel);
    c->state = COMMAND_FINISHED;
}

static struct vs_json *command_json_locked(const struct command *c)
{
    static const char *const states[] = { "none", "running", "finished" };
    const char *output = (const char *)c->output.data;
    struct vs_json *j = vs_json_object(), *report = NULL;

    vs_json_set_text(j, "state", states[c->state]);
    if (c->state != COMMAND_FINISHED)
        return j;
    if (c->result == 0 && vs_json_parse_report(output, c->output.len, &report) == 0)
        vs_json_set(j, "report", report);
    else if (c->result < 0 && c->output.len > 0)
        vs_json_set_text(j, "error", output);
    else
        vs_json_set_text(j, "error", "The command exited without a report.");
    return j;
}

/* Start the command if this is a POST, and reply with its state. */
static void command_reply(struct http_req *q, struct command *c,
                          const struct helper_request *request)
{
    VS_LOCK_SCOPE(&c->lock);

    command_collect_locked(c);
    if (http_req_method(q) == HTTP_POST) {
        if (c->state == COMMAND_RUNNING) {
            http_reply_error(q, 409, "running", "A %s is already running.", c->noun);
            return;
        }
        c->channel = helper_begin(request, NULL);
        if (c->channel < 0) {
            http_reply_error(q, 500, "start", "Cannot start the %s: %s.", c->noun,
                             vs_err_text(c->channel));
            return;
        }
        c->state = COMMAND_RUNNING;
    }
    reply_fresh(q, command_json_locked(c));
}

static void drill_answer(struct web *w, struct http_req *q)
{
    static struct command drill = { .lock = PTHREAD_MUTEX_INITIALIZER, .noun = "drill" };
    const char *given = http_req_query(q, "seconds"), *seconds = given != NULL ? given : "30";
    struct helper_request request = { .verb = HELPER_DRILL };

    if (vs_conf_number(seconds, DRILL_SECONDS_MIN, DRILL_SECONDS_MAX, &request.number) < 0)
        http_reply_error(q, 400, "invalid", "seconds must be a number from %d to %d.",
                         DRILL_SECONDS_MIN, DRILL_SECONDS_MAX);
    else if (may_act(w, q))
        command_reply(q, &drill, &request);
}

static void check_answer(struct web *w, struct http_req *q)
{
    static struct command check = { .lock = PTHREAD_MUTEX_INITIALIZER, .noun = "check" };

    if (may_act(w, q))
        command_reply(q, &check, &(struct helper_request){ .verb = HELPER_CHECK });
}

/* ---- disks ---- */

static void disks_answer(struct web *w, struct http_req *q)
{
    if (may_act(w, q))
        call_and_reply(q, &(struct helper_request){ .verb = HELPER_LIST_MOUNTED }, NULL);
}

static void devices_answer(struct web *w, struct http_req *q)
{
    if (may_act(w, q))
        call_and_reply(q, &(struct helper_request){ .verb = HELPER_LIST_DEVICES }, NULL);
}

static bool find_mount_id(const struct vs_json *disks, const char *path, uint64_t *ret)
{
    for (const struct vs_json *disk = vs_json_first(disks); disk != NULL; disk = vs_json_next(disk))
        if (strcmp(vs_json_get_text(disk, "path"), path) == 0)
            return vs_json_get_u64(disk, "mount_id", ret) == 0;
    return false;
}

/* Read `sequence` and `serial`, or else `disk`, a path. False: the request was answered. */
static bool get_disk(struct http_req *q, struct helper_disk *ret)
{
    const char *sequence = http_req_query(q, "sequence"), *serial = http_req_query(q, "serial");
    const char *path = http_req_query(q, "disk");
    struct vs_json *offer;
    bool is_offered;

    if (sequence != NULL && vs_conf_number(sequence, 1, INT64_MAX, &ret->sequence) == 0) {
        snprintf(ret->serial, sizeof(ret->serial), "%s", serial != NULL ? serial : "");
        return true;
    }
    offer = call_helper(q, &(struct helper_request){ .verb = HELPER_LIST_MOUNTED }, NULL);
    if (offer == NULL)
        return false;
    is_offered = path != NULL && find_mount_id(vs_json_get(offer, "disks"), path, &ret->mount_id);
    vs_json_free(offer);
    if (!is_offered)
        http_reply_error(q, 400, "disk", "Choose one of the blank or empty disks.");
    return is_offered;
}

static void node_answer(struct web *w, struct http_req *q)
{
    const char *node = http_req_query(q, "node");
    const bool has_node = node != NULL && node[0] != '-';
    struct helper_request request = { .verb = HELPER_NODE_ADD };
    bool is_ready = false;

    if (!may_act(w, q))
        return;
    snprintf(request.name, sizeof(request.name), "%s", has_node ? node : "");
    if (action_is(q, "add")) {
        is_ready = get_disk(q, &request.disk);
    } else if (has_node && action_is(q, "replace")) {
        /* The command's own check comes after the formatting. */
        request.verb = HELPER_NODE_REPLACE;
        is_ready = web_node_is_dispensable(w, q) && get_disk(q, &request.disk);
    } else if (has_node && action_is(q, "remove")) {
        request.verb = HELPER_NODE_REMOVE;
        is_ready = people_confirm(q);
    } else if (has_node && action_is(q, "acknowledge")) {
        request.verb = HELPER_NODE_ACKNOWLEDGE;
        is_ready = true;
    } else {
        http_reply_error(q, 400, "invalid",
                         "action must be add, or with a node replace, remove or acknowledge.");
    }
    if (is_ready)
        call_and_reply(q, &request, NULL);
}

/* ---- settings ---- */

static void settings_answer(struct web *w, struct http_req *q)
{
    if (may_act(w, q))
        call_and_reply(q, &(struct helper_request){ .verb = HELPER_SETTINGS }, NULL);
}

static void mirror_answer(struct web *w, struct http_req *q)
{
    const char *hour = http_req_query(q, "hour");
    struct helper_request request = { .verb = HELPER_MIRROR_RUN };
    const bool has_hour = hour != NULL && vs_conf_number(hour, 0, LAST_HOUR, &request.number) == 0;
    bool is_ready = false;

    if (!may_act(w, q))
        return;
    if (action_is(q, "run")) {
        is_ready = true;
    } else if (action_is(q, "disk")) {
        request.verb = HELPER_MIRROR_DISK;
        is_ready = people_confirm(q) && get_disk(q, &request.disk);
    } else if (has_hour && action_is(q, "hour")) {
        request.verb = HELPER_MIRROR_HOUR;
        is_ready = people_confirm(q);
    } else {
        http_reply_error(q, 400, "invalid", "action must be run, disk, or hour with hour=0 to 23.");
    }
    if (is_ready)
        call_and_reply(q, &request, NULL);
}

/* The address is in the body, because proxies log the query. */
static void alerts_answer(struct web *w, struct http_req *q)
{
    struct helper_request request = { .verb = HELPER_ALERT_TEST };
    struct vs_json *j = NULL;
    const char *url;
    size_t len;
    const void *body = http_req_body(q, &len);

    if (!may_act(w, q))
        return;
    if (len > 0)
        (void)vs_json_parse(body, len, &j); /* Without a result there is no `url`. */
    url = vs_json_get_text(j, "url");
    if (action_is(q, "test")) {
        call_and_reply(q, &request, NULL);
    } else if (!action_is(q, "address") || url == NULL) {
        http_reply_error(q, 400, "invalid", "action must be test, or address with {\"url\": URL}.");
    } else if (people_confirm(q)) {
        request.verb = HELPER_ALERT_ADDRESS;
        request.payload_bytes = (uint32_t)strlen(url);
        call_and_reply(q, &request, url);
    }
    vs_json_free(j);
}

/* ---- people ---- */

static void people_answer(struct web *w, struct http_req *q)
{
    static const char list[] = "{\"action\":\"list\"}";
    const bool changes = http_req_method(q) == HTTP_POST;
    size_t len = strlen(list);
    const char *payload = changes ? http_req_body(q, &len) : list;

    if (!may_act(w, q) || (changes && !people_confirm(q)))
        return;
    call_and_reply(
        q, &(struct helper_request){ .verb = HELPER_PEOPLE, .payload_bytes = (uint32_t)len },
        payload);
}

static void inode_answer(struct web *w, struct http_req *q)
{
    VS_AUTO_FD int fd = -1;
    char path[WEB_PATH_BYTES];
    struct vs_json *j;
    struct stat st;

    if (!web_get_path(q, path))
        return;
    fd = web_open(w, path, O_PATH | O_DIRECTORY);
    if (fd < 0 || fstat(fd, &st) < 0) {
        web_reply_error(q, fd < 0 ? fd : -errno, path);
        return;
    }
    j = vs_json_object();
    vs_json_set_u64(j, "inode", st.st_ino);
    http_reply_header(q, "Cache-Control", "no-store");
    http_reply_json(q, 200, j);
}

WEB_RUN(people)
WEB_RUN(inode)
WEB_RUN(drill)
WEB_RUN(check)
WEB_RUN(disks)
WEB_RUN(devices)
WEB_RUN(node)
WEB_RUN(settings)
WEB_RUN(mirror)
WEB_RUN(alerts)

#define MANAGED(route, verbs, name)                                                                \
    .path = (route), .methods = (verbs), .begin = people_who_manage, .run = name##_run

const struct http_route web_action_routes[] = {
    { MANAGED("/api/drill", HTTP_GET | HTTP_POST, drill) },
    { MANAGED("/api/check", HTTP_GET | HTTP_POST, check) },
    { MANAGED("/api/disks", HTTP_GET, disks) },
    { MANAGED("/api/devices", HTTP_GET, devices) },
    { MANAGED("/api/node", HTTP_POST, node) },
    { MANAGED("/api/settings", HTTP_GET, settings) },
    { MANAGED("/api/mirror", HTTP_POST, mirror) },
    { MANAGED("/api/alerts", HTTP_POST, alerts), .body_bytes_max = ADDRESS_BYTES_MAX },
    { MANAGED("/api/people", HTTP_GET, people) },
    { MANAGED("/api/people", HTTP_POST, people), .body_bytes_max = PERSON_BYTES_MAX },
    { MANAGED("/api/inode", HTTP_GET, inode) },
};
const unsigned web_action_routes_count = sizeof(web_action_routes) / sizeof(web_action_routes[0]);
