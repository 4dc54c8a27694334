/* Maintenance, through the mount's control files and the commands of `vstackfs`:
 *
 *   POST /api/drain?node=n1     drain a node; with stop=1, use it again
 *   POST /api/scrub[?node=n1]   start a scrub
 *   POST /api/drill?seconds=30  start a drill with simulated faults; GET returns its state
 *   POST /api/check             the same for `vstackfs fsck`
 *   GET /api/disks              the mounted file systems that are empty, and this machine's names
 *   POST /api/node?action=      `vstackfs node ACTION`, with `node`, `disk` or both
 *   GET /api/trash[?path=]      list the trash
 *   POST /api/restore?path=     restore from it
 *   POST /api/undo?path=&since= return to an earlier state; with dry_run=1, only list the changes
 *   POST /api/release[?path=], /api/empty-trash
 *
 * Failure modes: 409 with the mount's own message if it refuses, or if a drill is running; 403 if
 * this process is neither root nor the owner of the mount. */
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/json.h"
#include "common/os/conf.h"
#include "common/os/dir.h"
#include "common/os/mount_table.h"
#include "fs/mount/trash/request.h"
#include "fs/web/web.h"
#include <fcntl.h>
#include <ifaddrs.h>
#include <netdb.h>
#include <signal.h>
#include <spawn.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/statvfs.h>
#include <sys/wait.h>

#define PROGRAM_PREFIX    "vstackfs: " /* of the errors of a command */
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
    if (web_get_path(q, request.path))
        trash_reply(w, q, &request);
}

static void undo_answer(struct web *w, struct http_req *q)
{
    struct trash_request request = { .verb = TRASH_UNDO, .is_dry_run = web_get_flag(q, "dry_run") };
    const char *since = http_req_query(q, "since");
    uint64_t since_s;

    if (since == NULL || vs_conf_number(since, 1, UINT32_MAX, &since_s) < 0) {
        http_reply_error(q, 400, "invalid", "since must be a time in seconds since 1970.");
        return;
    }
    request.since_s = (int64_t)since_s;
    if (web_get_path(q, request.path))
        trash_reply(w, q, &request);
}

static void release_answer(struct web *w, struct http_req *q)
{
    struct trash_request request = { .verb = TRASH_RELEASE };

    if (web_get_path(q, request.path))
        trash_reply(w, q, &request);
}

static void empty_answer(struct web *w, struct http_req *q)
{
    trash_reply(w, q, &(struct trash_request){ .verb = TRASH_EMPTY });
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

/* ---- commands ---- */

/* The last run of a command by this process. */
struct command {
    pthread_mutex_t lock;
    const char *noun;
    pid_t pid;    /* 0: it has exited */
    int out, err; /* memory files with its output; -1 before the first run */
};

/* Commands have the server's rights, so they are for those who may use the control file. False: the
 * request was answered. */
static bool may_run_commands(struct web *w, struct http_req *q)
{
    VS_AUTO_FD int control = web_open(w, ".vstack/control", O_RDWR);

    if (control < 0 && control != -EROFS) {
        response_reply(q, -1, control);
        return false;
    }
    (void)caller_assume(&caller_server);
    return true;
}

static int command_spawn_locked(struct command *c, char *const argv[])
{
    posix_spawn_file_actions_t files;
    posix_spawnattr_t attr;
    sigset_t none;
    int r;

    if (c->out >= 0)
        close(c->out);
    if (c->err >= 0)
        close(c->err);
    c->out = memfd_create("command-out", MFD_CLOEXEC);
    c->err = memfd_create("command-err", MFD_CLOEXEC);
    if (c->out < 0 || c->err < 0)
        return -errno;
    sigemptyset(&none);
    posix_spawnattr_init(&attr);
    posix_spawnattr_setsigmask(&attr, &none);
    posix_spawnattr_setflags(&attr, POSIX_SPAWN_SETSIGMASK);
    posix_spawn_file_actions_init(&files);
    r = posix_spawn_file_actions_adddup2(&files, c->out, STDOUT_FILENO);
    if (r == 0)
        r = posix_spawn_file_actions_adddup2(&files, c->err, STDERR_FILENO);
    if (r == 0)
        r = posix_spawn_file_actions_addclosefrom_np(&files, STDERR_FILENO + 1);
    if (r == 0)
        r = posix_spawn(&c->pid, "/proc/self/exe", &files, &attr, argv, environ);
    posix_spawn_file_actions_destroy(&files);
    posix_spawnattr_destroy(&attr);
    return -r;
}

/* Return how many bytes of an error message are the program's name, which the page omits. */
static size_t program_prefix_length(const void *text, size_t len)
{
    const size_t prefix = strlen(PROGRAM_PREFIX);

    return len > prefix && memcmp(text, PROGRAM_PREFIX, prefix) == 0 ? prefix : 0;
}

static void set_command_error(struct vs_json *j, const struct vs_buf *err)
{
    const size_t len = err->len - 1; /* without the newline */
    const size_t skip = program_prefix_length(err->data, len);

    vs_json_set_bytes(j, "error", err->data + skip, len - skip);
}

/* Add "report", the output of the command, or else "error". */
static void command_result_locked(const struct command *c, struct vs_json *j)
{
    struct vs_buf out = { 0 }, err = { 0 };
    struct vs_json *report = NULL;

    (void)lseek(c->out, 0, SEEK_SET);
    (void)lseek(c->err, 0, SEEK_SET);
    if (web_read_all(c->out, &out) == 0 &&
        vs_json_parse_report((const char *)out.data, out.len, &report) == 0)
        vs_json_set(j, "report", report);
    else if (web_read_all(c->err, &err) == 0 && err.len > 1)
        set_command_error(j, &err);
    else
        vs_json_set_text(j, "error", "The command exited without a report.");
    vs_buf_close(&out);
    vs_buf_close(&err);
}

/* Start the command if this is a POST, and reply with its state. */
static void command_reply(struct http_req *q, struct command *c, char *const argv[])
{
    struct vs_json *j;
    int r = 0;
    VS_LOCK_SCOPE(&c->lock);

    if (c->pid != 0 && waitpid(c->pid, NULL, WNOHANG) != 0)
        c->pid = 0;
    if (http_req_method(q) == HTTP_POST && c->pid != 0) {
        http_reply_error(q, 409, "running", "A %s is already running.", c->noun);
        return;
    }
    if (http_req_method(q) == HTTP_POST)
        r = command_spawn_locked(c, argv);
    if (r < 0) {
        http_reply_error(q, 500, "start", "Cannot start the %s: %s.", c->noun, vs_err_text(r));
        return;
    }
    j = vs_json_object();
    vs_json_set_text(j, "state", c->pid != 0 ? "running" : c->out < 0 ? "none" : "finished");
    if (c->pid == 0 && c->out >= 0)
        command_result_locked(c, j);
    http_reply_header(q, "Cache-Control", "no-store");
    http_reply_json(q, 200, j);
}

static void drill_answer(struct web *w, struct http_req *q)
{
    static struct command drill = { PTHREAD_MUTEX_INITIALIZER, "drill", 0, -1, -1 };
    const char *given = http_req_query(q, "seconds"), *seconds = given != NULL ? given : "30";
    char *argv[] = { "vstackfs",  "drill",         "--json", "--mount", (char *)w->mountpoint,
                     "--seconds", (char *)seconds, NULL };
    uint64_t number;

    if (vs_conf_number(seconds, DRILL_SECONDS_MIN, DRILL_SECONDS_MAX, &number) < 0)
        http_reply_error(q, 400, "invalid", "seconds must be a number from %d to %d.",
                         DRILL_SECONDS_MIN, DRILL_SECONDS_MAX);
    else if (may_run_commands(w, q))
        command_reply(q, &drill, argv);
}

static void check_answer(struct web *w, struct http_req *q)
{
    static struct command check = { PTHREAD_MUTEX_INITIALIZER, "check", 0, -1, -1 };
    char *argv[] = { "vstackfs", "fsck", "--json", (char *)w->mountpoint, NULL };

    if (may_run_commands(w, q))
        command_reply(q, &check, argv);
}

/* ---- disks ---- */

static int add_if_empty(void *list, const struct mount_line *m)
{
    static const char *const ignored[] = { VS_LOST_AND_FOUND, NULL };
    struct statvfs st;
    struct vs_json *j;

    if ((strncmp(m->source, "/dev/", 5) != 0 && strcmp(m->type, "zfs") != 0) ||
        strncmp(m->path, "/boot", 5) == 0 || access(m->path, W_OK) < 0 ||
        vs_dir_has_only(AT_FDCWD, m->path, ignored, NULL) != 1 || statvfs(m->path, &st) < 0)
        return 0;
    j = vs_json_object();
    vs_json_set_text(j, "path", m->path);
    vs_json_set_text(j, "device", m->source);
    vs_json_set_u64(j, "free_bytes", (uint64_t)st.f_bavail * st.f_frsize);
    vs_json_add(list, j);
    return 0;
}

static struct vs_json *empty_disks(void)
{
    struct vs_json *list = vs_json_array();

    (void)mount_table_each(MOUNT_TABLE_OWN, NULL, add_if_empty, list);
    return list;
}

static bool is_offered(const char *path)
{
    struct vs_json *list = empty_disks();
    const struct vs_json *disk = vs_json_first(list);
    bool is_found = false;

    for (; disk != NULL && !is_found; disk = vs_json_next(disk))
        is_found = vs_json_get_text(disk, "path") != NULL &&
                   strcmp(vs_json_get_text(disk, "path"), path) == 0;
    vs_json_free(list);
    return is_found;
}

/* Return the host name and the addresses of this machine, by which the page knows its nodes. */
static struct vs_json *own_hosts(void)
{
    struct vs_json *list = vs_json_array();
    struct ifaddrs *all;
    char host[NI_MAXHOST] = "";

    if (gethostname(host, sizeof(host) - 1) == 0)
        vs_json_add_text(list, host);
    if (getifaddrs(&all) < 0)
        return list;
    for (const struct ifaddrs *a = all; a != NULL; a = a->ifa_next) {
        const int family = a->ifa_addr != NULL ? a->ifa_addr->sa_family : AF_UNSPEC;
        const socklen_t len =
            family == AF_INET ? sizeof(struct sockaddr_in) : sizeof(struct sockaddr_in6);

        if ((family == AF_INET || family == AF_INET6) &&
            getnameinfo(a->ifa_addr, len, host, sizeof(host), NULL, 0, NI_NUMERICHOST) == 0)
            vs_json_add_text(list, host);
    }
    freeifaddrs(all);
    return list;
}

static void disks_answer(struct web *w, struct http_req *q)
{
    struct vs_json *j;

    if (!may_run_commands(w, q))
        return;
    j = vs_json_object();
    vs_json_set(j, "disks", empty_disks());
    vs_json_set(j, "hosts", own_hosts());
    http_reply_header(q, "Cache-Control", "no-store");
    http_reply_json(q, 200, j);
}

static void reply_refusal(struct http_req *q, const char *text, size_t len)
{
    const size_t skip = program_prefix_length(text, len);

    http_reply_error(q, 409, "refused", "%.*s", (int)(len - skip), len > 0 ? text + skip : "");
}

/* Run a command to its end, and reply with its message. */
static void run_and_reply(struct http_req *q, char *const argv[])
{
    struct command c = { .out = -1, .err = -1 };
    struct vs_buf text = { 0 };
    int status = 1, r = command_spawn_locked(&c, argv), fd;

    while (r == 0 && waitpid(c.pid, &status, 0) < 0 && errno == EINTR)
        ;
    fd = status == 0 ? c.out : c.err;
    if (r == 0)
        r = lseek(fd, 0, SEEK_SET) < 0 ? -errno : web_read_all(fd, &text);
    text.len -= text.len > 0; /* the newline */
    if (r < 0) {
        http_reply_error(q, 500, "start", "Cannot run the command: %s.", vs_err_text(r));
    } else if (status != 0) {
        reply_refusal(q, (const char *)text.data, text.len);
    } else {
        struct vs_json *j = vs_json_object();

        vs_json_set_bytes(j, "message", text.data, text.len);
        http_reply_json(q, 200, j);
    }
    vs_buf_close(&text);
    vs_cleanup_fd(&c.out);
    vs_cleanup_fd(&c.err);
}

static void node_answer(struct web *w, struct http_req *q)
{
    const char *given = http_req_query(q, "action"), *action = given != NULL ? given : "";
    const char *node = http_req_query(q, "node"), *disk = http_req_query(q, "disk");
    bool adds = strcmp(action, "add") == 0, needs_disk = adds || strcmp(action, "replace") == 0;
    char *argv[] = { "vstackfs",
                     "node",
                     (char *)action,
                     "--mount",
                     (char *)w->mountpoint,
                     (char *)(adds ? disk : node),
                     (char *)(adds || !needs_disk ? NULL : disk),
                     NULL };

    if (!may_run_commands(w, q))
        return;
    if ((!needs_disk && strcmp(action, "remove") != 0 && strcmp(action, "acknowledge") != 0) ||
        (!adds && (node == NULL || node[0] == '-')))
        http_reply_error(q, 400, "invalid",
                         "action must be add, or with a node replace, remove or acknowledge.");
    else if (needs_disk && (disk == NULL || !is_offered(disk)))
        http_reply_error(q, 400, "disk", "Choose one of the mounted, empty disks.");
    else
        run_and_reply(q, argv);
}

WEB_RUN(check)
WEB_RUN(disks)
WEB_RUN(node)
WEB_RUN(undo)
WEB_RUN(release)
WEB_RUN(empty)
WEB_RUN(drain)
WEB_RUN(scrub)
WEB_RUN(drill)
WEB_RUN(trash)
WEB_RUN(restore)

const struct http_route web_admin_routes[] = {
    { .path = "/api/drain", .methods = HTTP_POST, .begin = people_who_manage, .run = drain_run },
    { .path = "/api/scrub", .methods = HTTP_POST, .begin = people_who_manage, .run = scrub_run },
    { .path = "/api/check",
      .methods = HTTP_GET | HTTP_POST,
      .begin = people_who_manage,
      .run = check_run },
    { .path = "/api/disks", .methods = HTTP_GET, .begin = people_who_manage, .run = disks_run },
    { .path = "/api/node", .methods = HTTP_POST, .begin = people_who_manage, .run = node_run },
    { .path = "/api/undo", .methods = HTTP_POST, .begin = people_who_manage, .run = undo_run },
    { .path = "/api/release",
      .methods = HTTP_POST,
      .begin = people_who_manage,
      .run = release_run },
    { .path = "/api/empty-trash",
      .methods = HTTP_POST,
      .begin = people_who_manage,
      .run = empty_run },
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
