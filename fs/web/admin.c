/* Maintenance, through the mount's control files and the command `vstackfs drill`:
 *
 *   POST /api/drain?node=n1     drain a node; with stop=1, use it again
 *   POST /api/scrub[?node=n1]   start a scrub
 *   POST /api/drill?seconds=30  start a drill with simulated faults; GET returns its state
 *   GET /api/trash              list the trash
 *   POST /api/restore?path=     restore from it
 *
 * Failure modes: 409 with the mount's own message if it refuses, or if a drill is running; 403 if
 * this process is neither root nor the owner of the mount. */
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/json.h"
#include "common/os/conf.h"
#include "fs/mount/trash/request.h"
#include "fs/web/web.h"
#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/wait.h>

#define DRILL_SECONDS_MIN 3
#define DRILL_SECONDS_MAX 600

/* ---- control commands ---- */

/* Reply with the response that the mount has left in `fd`, or with the error `err`. */
static void response_reply(struct http_req *q, int fd, int err)
{
    struct vs_buf text = { 0 };
    struct vs_json *response = NULL;
    const char *error;
    int r = err < 0 ? err : web_read_all(fd, &text);

    if (r == 0)
        r = vs_json_parse_report((const char *)text.data, text.len, &response);
    vs_buf_close(&text);
    error = vs_json_get_text(response, "error");
    if (r == -EACCES) {
        http_reply_error(q, 403, "denied", "Only root and the owner of the mount may do this.");
    } else if (r < 0) {
        web_reply_error(q, r, ".vstack");
    } else if (error != NULL) {
        http_reply_error(q, 409, "refused", "%s", error);
        vs_json_free(response);
    } else {
        http_reply_header(q, "Cache-Control", "no-store");
        http_reply_json(q, 200, response);
    }
}

/* Send `command`, which is freed, to the mount, and reply with its response. */
static void control_reply(struct web *w, struct http_req *q, struct vs_json *command)
{
    VS_AUTO_FD int fd = web_open(w, ".vstack/control", O_RDWR);
    VS_AUTO_FREE char *text = vs_json_print(command, false);
    int r = fd < 0 ? fd : text == NULL ? -ENOMEM : 0;

    vs_json_free(command);
    if (r == 0 && write(fd, text, strlen(text)) < 0)
        r = -errno;
    response_reply(q, fd, r);
}

static struct vs_json *node_command(struct http_req *q, const char *verb)
{
    struct vs_json *command = vs_json_object();

    vs_json_set_text(command, "command", verb);
    if (http_req_query(q, "node") != NULL)
        vs_json_set_text(command, "id", http_req_query(q, "node"));
    return command;
}

static void drain_answer(struct web *w, struct http_req *q)
{
    struct vs_json *command = node_command(q, "node-state");

    vs_json_set_text(command, "state", web_get_flag(q, "stop") ? "in" : "draining");
    control_reply(w, q, command);
}

static void scrub_answer(struct web *w, struct http_req *q)
{
    control_reply(w, q, node_command(q, "scrub"));
}

/* ---- the trash ---- */

static void trash_reply(struct web *w, struct http_req *q, const struct trash_request *request)
{
    VS_AUTO_FD int fd = web_open(w, ".vstack/" TRASH_FILE_NAME, O_RDONLY);

    response_reply(q, fd, fd < 0 ? fd : ioctl(fd, TRASH_IOCTL, request) < 0 ? -errno : 0);
}

static void trash_answer(struct web *w, struct http_req *q)
{
    struct trash_request request = { .verb = TRASH_LIST };

    if (web_get_flag(q, "settings"))
        request = (struct trash_request){ .verb = TRASH_CONFIG, .days = -1 };
    trash_reply(w, q, &request);
}

static void restore_answer(struct web *w, struct http_req *q)
{
    struct trash_request request = { .verb = TRASH_RESTORE };

    _Static_assert(sizeof(request.path) == WEB_PATH_BYTES, "a checked path fits");
    if (!web_get_path(q, request.path))
        return;
    if (request.path[0] == '\0')
        http_reply_error(q, 400, "path", "The path is missing: /api/restore?path=Video.mkv.");
    else
        trash_reply(w, q, &request);
}

/* ---- the drill ---- */

/* The last drill of this process. */
static struct {
    pthread_mutex_t lock;
    pid_t pid;    /* 0: it has exited */
    int out, err; /* memory files with its output; -1 before the first drill */
} drill = { PTHREAD_MUTEX_INITIALIZER, 0, -1, -1 };

static int drill_spawn_locked(const struct web *w, const char *seconds)
{
    char *argv[] = { "vstackfs",  "drill",         "--json", "--mount", (char *)w->mountpoint,
                     "--seconds", (char *)seconds, NULL };
    posix_spawn_file_actions_t files;
    posix_spawnattr_t attr;
    sigset_t none;
    int r;

    if (drill.out >= 0)
        close(drill.out);
    if (drill.err >= 0)
        close(drill.err);
    drill.out = memfd_create("drill-out", MFD_CLOEXEC);
    drill.err = memfd_create("drill-err", MFD_CLOEXEC);
    if (drill.out < 0 || drill.err < 0)
        return -errno;
    sigemptyset(&none);
    posix_spawnattr_init(&attr);
    posix_spawnattr_setsigmask(&attr, &none);
    posix_spawnattr_setflags(&attr, POSIX_SPAWN_SETSIGMASK);
    posix_spawn_file_actions_init(&files);
    r = posix_spawn_file_actions_adddup2(&files, drill.out, STDOUT_FILENO);
    if (r == 0)
        r = posix_spawn_file_actions_adddup2(&files, drill.err, STDERR_FILENO);
    if (r == 0)
        r = posix_spawn_file_actions_addclosefrom_np(&files, STDERR_FILENO + 1);
    if (r == 0)
        r = posix_spawn(&drill.pid, "/proc/self/exe", &files, &attr, argv, environ);
    posix_spawn_file_actions_destroy(&files);
    posix_spawnattr_destroy(&attr);
    return -r;
}

/* Add "report", the output of the command, or else "error". */
static void drill_result_locked(struct vs_json *j)
{
    struct vs_buf out = { 0 }, err = { 0 };
    struct vs_json *report = NULL;

    (void)lseek(drill.out, 0, SEEK_SET);
    (void)lseek(drill.err, 0, SEEK_SET);
    if (web_read_all(drill.out, &out) == 0 &&
        vs_json_parse_report((const char *)out.data, out.len, &report) == 0)
        vs_json_set(j, "report", report);
    else if (web_read_all(drill.err, &err) == 0 && err.len > 1)
        vs_json_set_bytes(j, "error", err.data, err.len - 1);
    else
        vs_json_set_text(j, "error", "The drill exited without a report.");
    vs_buf_close(&out);
    vs_buf_close(&err);
}

/* False: the request was answered with an error. */
static bool drill_start_locked(struct web *w, struct http_req *q)
{
    const char *seconds = http_req_query(q, "seconds");
    uint64_t number;
    int r;

    seconds = seconds != NULL ? seconds : "30";
    if (vs_conf_number(seconds, DRILL_SECONDS_MIN, DRILL_SECONDS_MAX, &number) < 0) {
        http_reply_error(q, 400, "invalid", "seconds must be a number from %d to %d.",
                         DRILL_SECONDS_MIN, DRILL_SECONDS_MAX);
        return false;
    }
    if (drill.pid != 0) {
        http_reply_error(q, 409, "running", "A drill is already running.");
        return false;
    }
    r = drill_spawn_locked(w, seconds);
    if (r < 0)
        http_reply_error(q, 500, "start", "Cannot start the drill: %s.", vs_err_text(r));
    return r == 0;
}

static void drill_answer(struct web *w, struct http_req *q)
{
    VS_AUTO_FD int control = web_open(w, ".vstack/control", O_RDWR);
    struct vs_json *j;
    VS_LOCK_SCOPE(&drill.lock);

    if (control == -EACCES) { /* The command would have the server's rights. */
        response_reply(q, -1, control);
        return;
    }
    if (drill.pid != 0 && waitpid(drill.pid, NULL, WNOHANG) != 0)
        drill.pid = 0;
    if (http_req_method(q) == HTTP_POST && !drill_start_locked(w, q))
        return;
    j = vs_json_object();
    vs_json_set_text(j, "state", drill.pid != 0 ? "running" : drill.out < 0 ? "none" : "finished");
    if (drill.pid == 0 && drill.out >= 0)
        drill_result_locked(j);
    http_reply_header(q, "Cache-Control", "no-store");
    http_reply_json(q, 200, j);
}

WEB_RUN(drain)
WEB_RUN(scrub)
WEB_RUN(drill)
WEB_RUN(trash)
WEB_RUN(restore)

const struct http_route web_admin_routes[] = {
    { .path = "/api/drain", .methods = HTTP_POST, .begin = people_who_manage, .run = drain_run },
    { .path = "/api/scrub", .methods = HTTP_POST, .begin = people_who_manage, .run = scrub_run },
    { .path = "/api/trash", .methods = HTTP_GET, .begin = people_who_manage, .run = trash_run },
    { .path = "/api/restore",
      .methods = HTTP_POST,
      .begin = people_who_manage,
      .run = restore_run },
    { .path = "/api/drill",
      .methods = HTTP_GET | HTTP_POST,
      .begin = people_who_manage,
      .run = drill_run },
};
const unsigned web_admin_routes_count = sizeof(web_admin_routes) / sizeof(web_admin_routes[0]);
