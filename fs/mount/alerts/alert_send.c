/* alert_send: posts an alert, mails it, or runs a program with it. No shell is involved. */
#include "fs/mount/alerts/alert_send.h"
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/base/err.h"
#include "common/base/json.h"
#include "common/os/child.h"
#include "common/os/min_timeout.h"
#include "common/os/text_file.h"
#include "common/text/edited_file.h"
#include "fs/mount/alerts/alert_mail.h"
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/wait.h>

#define ATTEMPT_MS         30000
#define KILL_WAIT_MS       1000 /* A killed process may be stuck in the kernel. */
#define POLL_MS            20
#define URL_FILE_BYTES_MAX 65536
#define HOST_CHARS         "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_:[]"
/* Healthchecks sends this with status 200. */
#define UNKNOWN_CHECK_BODY "OK (not found)"

/* ---- a URL ---- */

static int mail_parse(struct alert_url *u, const char *address, char *why)
{
    if (!alert_mail_is_address(address) || strlen(address) >= sizeof(u->origin))
        return vs_explain(-EINVAL, why,
                          "an e-mail address for alerts must have the form NAME@HOST");
    if (alert_mail_find_program() == NULL)
        return vs_explain(-ENOENT, why,
                          "alerts by e-mail need sendmail; install and configure a mail program, "
                          "such as the package msmtp-mta");
    snprintf(u->origin, sizeof(u->origin), "%s", address);
    u->path[0] = '\0';
    return 0;
}

static int http_parse(struct alert_url *u, const char *kind, const char *url, char *why)
{
    const bool has_format = alert_format_take_prefix(&url, &u->format);
    const char *host = http_origin_host(url), *path;
    bool is_valid = host != NULL;

    for (const char *c = url; is_valid && *c != '\0'; c++)
        is_valid = *c > ' ' && *c <= '~';
    path = is_valid ? host + strspn(host, HOST_CHARS) : url;
    if (!is_valid || path == host || strchr("/?", *path) == NULL ||
        snprintf(u->origin, sizeof(u->origin), "%.*s", (int)(path - url), url) >=
            (int)sizeof(u->origin) ||
        snprintf(u->path, sizeof(u->path), "%s%s", *path == '/' ? "" : "/", path) >=
            (int)sizeof(u->path))
        return vs_explain(-EINVAL, why,
                          "the %s URL must have the form http[s]://HOST[:PORT]/PATH, in ASCII, "
                          "without spaces or a user name",
                          kind);
    if (!has_format)
        u->format = alert_format_detect(host, u->path);
    return 0;
}

static int url_parse(struct alert_url *u, const char *kind, const char *url, char *why)
{
    const bool has_scheme = strncmp(url, ALERT_MAIL_SCHEME, strlen(ALERT_MAIL_SCHEME)) == 0;

    u->is_cancelled = false;
    u->is_mail = strcmp(kind, "alert") == 0 && (has_scheme || alert_mail_is_address(url));
    if (!u->is_mail)
        return http_parse(u, kind, url, why);
    return mail_parse(u, has_scheme ? url + strlen(ALERT_MAIL_SCHEME) : url, why);
}

static int url_parse_file(struct alert_url *u, const char *kind, struct edited_file *f, char *why)
{
    char *entry = edited_file_next_entry(f), mistake[VS_WHY_BYTES];

    if (entry == NULL)
        return vs_explain(-EINVAL, why, "%.200s has no %s URL", f->name, kind);
    if (url_parse(u, kind, edited_file_value(entry), mistake) < 0)
        return edited_file_mistake(f, why, mistake);
    if (edited_file_next_entry(f) != NULL)
        return edited_file_mistake(f, why,
                                   "the file may have only one URL; begin other lines with #");
    return 0;
}

static int url_load(struct alert_url *u, const char *kind, const char *file, char *why)
{
    EDITED_FILE_AUTO struct edited_file f = { 0 };
    char reason[VS_WHY_BYTES];
    struct stat st;
    int r;

    if (stat(file, &st) == 0 && S_ISREG(st.st_mode) && (st.st_mode & 077) != 0)
        return vs_explain(-EACCES, why,
                          "other users can read the %s URL in %.200s; run: chmod 600 %.200s", kind,
                          file, file);
    r = edited_file_load(&f, file, URL_FILE_BYTES_MAX, reason);
    if (r < 0)
        return vs_explain(r, why, "cannot read the %s URL from %.400s", kind, reason);
    return url_parse_file(u, kind, &f, why);
}

bool alert_url_file_is_none(const char *file)
{
    EDITED_FILE_AUTO struct edited_file f = { 0 };
    char why[VS_WHY_BYTES], *entry;
    struct stat st;

    if (stat(file, &st) < 0 || !S_ISREG(st.st_mode)) /* A pipe can be read only once. */
        return false;
    if (edited_file_load(&f, file, URL_FILE_BYTES_MAX, why) < 0)
        return false;
    entry = edited_file_next_entry(&f);
    return entry != NULL && strcmp(edited_file_value(entry), ALERT_URL_NONE) == 0 &&
           edited_file_next_entry(&f) == NULL;
}

int alert_url_check(struct alert_url *u, const char *file, const char *text, char why[VS_WHY_BYTES])
{
    EDITED_FILE_AUTO struct edited_file f = { 0 };
    const int r = edited_file_init(&f, file, text, strlen(text), why);

    return r < 0 ? r : url_parse_file(u, "alert", &f, why);
}

int alert_url_open(struct alert_url *u, const char *kind, const char *url, const char *file,
                   char why[VS_WHY_BYTES])
{
    int r = url != NULL ? url_parse(u, kind, url, why) : url_load(u, kind, file, why);

    if (r < 0 || u->is_mail)
        return r;
    r = one_request_open(&u->request);
    if (r == 0)
        return 0;
    alert_url_close(u);
    return vs_explain(r, why, "cannot start the HTTP client for alerts: %s", vs_err_text(r));
}

void alert_url_cancel(struct alert_url *u)
{
    u->is_cancelled = true;
    if (!u->is_mail)
        one_request_cancel(&u->request);
}

void alert_url_close(struct alert_url *u)
{
    if (!u->is_mail)
        one_request_close(&u->request);
    explicit_bzero(u->path, sizeof(u->path));
}

static const char *describe_http_status(int status)
{
    if (status == 401 || status == 403)
        return "the service denies access";
    if (status == 404 || status == 410)
        return "the service does not know this address";
    if (status == 429)
        return "the service has got too many messages";
    if (status >= 500)
        return "the service has failed";
    return status < 400 ? "the service redirects to another address" : "the service refuses it";
}

static int url_send(struct alert_url *u, const struct alert_request *q, char *why)
{
    const struct one_question question = { .origin = u->origin,
                                           .method = q->body != NULL ? HTTP_POST : HTTP_GET,
                                           .path = u->path,
                                           .text = q->body != NULL ? q->body : "",
                                           .timeout_ms = vs_timeout_ms(ATTEMPT_MS) };
    char body[HTTP_ERROR_BODY_BYTES], reason[ALERT_REASON_BYTES];
    int r = one_request_foreign(&u->request, &question, q->headers, q->header_count, body);
    const bool is_success = r >= 200 && r < 300;

    if (is_success && strncmp(body, UNKNOWN_CHECK_BODY, strlen(UNKNOWN_CHECK_BODY)) == 0)
        return vs_explain(-ENOENT, why,
                          "the service does not know this check: " UNKNOWN_CHECK_BODY);
    if (is_success)
        return 0;
    alert_format_reason(body, u->origin, u->path, reason);
    if (r >= 0)
        return vs_explain(-EIO, why, "%s%s%s", describe_http_status(r),
                          reason[0] != '\0' ? ": " : "", reason);
    if (r == -EINVAL)
        return vs_explain(r, why, "the host or the port of its URL is not valid");
    return vs_explain(r, why, "%s",
                      r == -EKEYREJECTED ? "its certificate is not trusted; see SSL_CERT_FILE"
                                         : vs_err_text(r));
}

static int http_post(struct alert_url *u, const char *json, char *why)
{
    struct alert_request q;
    int r = alert_format_request(u->format, json, &q);

    if (r < 0)
        return vs_explain(r, why, "%s", vs_err_text(r));
    r = url_send(u, &q, why);
    free(q.body);
    return r;
}

int alert_url_get(struct alert_url *u, char why[VS_WHY_BYTES])
{
    const struct alert_request q = { .headers = { { "User-Agent", "V-Stack" } },
                                     .header_count = 1 };

    return url_send(u, &q, why);
}

/* ---- a command ---- */

/* Other variables of the mount may hold keys, or the socket of its service manager. */
static const char *const inherited[] = { "PATH",         "HOME",       "USER",      "LANG",
                                         "TZ",           "http_proxy", "no_proxy",  "https_proxy",
                                         "HTTPS_PROXY",  "NO_PROXY",   "all_proxy", "ALL_PROXY",
                                         "SSL_CERT_FILE" };
static const char *const exported[][2] = {
    { "VSTACK_EVENT", "event" },
    { "VSTACK_STATE", "state" },
    { "VSTACK_PREVIOUS_STATE", "previous_state" },
    { "VSTACK_CAUSE", "cause" },
    { "VSTACK_NODES", "nodes" },
    { "VSTACK_ADVICE", "advice" },
    { "VSTACK_HOST", "host" },
    { "VSTACK_MOUNTPOINT", "mountpoint" },
    { "VSTACK_TIME", "time" },
    { "VSTACK_TEXT", "text" },
    { "VSTACK_SPACE", "space" },
    { "VSTACK_FILES", "files" },
};
#define INHERITED (sizeof(inherited) / sizeof(inherited[0]))
#define EXPORTED  (sizeof(exported) / sizeof(exported[0]))

/* Fill a zeroed array. The caller frees its entries, also after an error. */
static int env_make(char *env[INHERITED + EXPORTED + 1], const char *json)
{
    struct vs_json *alert = NULL;
    int r = vs_json_parse(json, strlen(json), &alert);

    for (size_t i = 0, n = 0; r == 0 && i < INHERITED + EXPORTED; i++) {
        const char *name = i < INHERITED ? inherited[i] : exported[i - INHERITED][0];
        const char *value =
            i < INHERITED ? getenv(name) : vs_json_get_text(alert, exported[i - INHERITED][1]);
        char *entry;

        if (value == NULL)
            continue;
        if (asprintf(&entry, "%s=%s", name, value) < 0)
            r = -ENOMEM;
        else
            env[n++] = entry;
    }
    vs_json_free(alert);
    return r;
}

/* Standard input is a file in memory, so a program that does not read it blocks nobody. */
static int command_start(const char *const argv[], const char *text, const char *json, pid_t *ret)
{
    VS_AUTO_FD int input = memfd_create("alert", MFD_CLOEXEC);
    char *env[INHERITED + EXPORTED + 1] = { NULL };
    const struct vs_spawn spawn = {
        .program = argv[0],
        .argv = argv,
        .env = env,
        .fds = { { input, STDIN_FILENO }, { VS_CHILD_NULL, STDOUT_FILENO } },
        .fd_count = 2,
        .is_detached = true,
    };
    int r = input >= 0 ? env_make(env, json) : -errno;

    if (r == 0 && (dprintf(input, "%s\n", text) < 0 || lseek(input, 0, SEEK_SET) < 0))
        r = -errno;
    if (r == 0)
        r = vs_child_spawn(&spawn, ret);
    for (size_t i = 0; env[i] != NULL; i++)
        free(env[i]);
    return r;
}

/* False: the process still runs. `is_stopping` may be NULL. */
static bool command_wait(pid_t pid, unsigned timeout_ms, const _Atomic bool *is_stopping,
                         int *ret_status)
{
    int64_t until_ns = vs_now_ns(&vs_clock_system) + timeout_ms * VS_NS_PER_MS;

    while (waitpid(pid, ret_status, WNOHANG) == 0) {
        if ((is_stopping != NULL && *is_stopping) || vs_now_ns(&vs_clock_system) >= until_ns)
            return false;
        nanosleep(&(struct timespec){ .tv_nsec = POLL_MS * VS_NS_PER_MS }, NULL);
    }
    return true;
}

static int command_run(const char *const argv[], const char *input, const char *json,
                       const _Atomic bool *is_stopping, char *why)
{
    const char *program = argv[0];
    pid_t pid = 0;
    int status = 0, r = command_start(argv, input, json, &pid);

    if (r < 0)
        return vs_explain(r, why, "cannot run %.300s: %s", program, vs_err_text(r));
    if (!command_wait(pid, vs_timeout_ms(ATTEMPT_MS), is_stopping, &status)) {
        kill(-pid, SIGKILL);
        (void)command_wait(pid, KILL_WAIT_MS, NULL, &status);
        return vs_explain(-ETIMEDOUT, why, "%.300s did not exit and was killed", program);
    }
    if (WIFSIGNALED(status))
        return vs_explain(-EIO, why, "%.300s was terminated by signal %d", program,
                          WTERMSIG(status));
    if (WEXITSTATUS(status) != 0)
        return vs_explain(-EIO, why, "%.300s exited with status %d", program, WEXITSTATUS(status));
    return 0;
}

int alert_command_run(const char *program, const char *json, const _Atomic bool *is_stopping,
                      char why[VS_WHY_BYTES])
{
    return command_run((const char *const[]){ program, NULL }, json, json, is_stopping, why);
}

/* ---- an e-mail ---- */

static int mail_post(struct alert_url *u, const char *json, char *why)
{
    /* -i: a line with only a dot does not end the message. */
    const char *const argv[] = { alert_mail_find_program(), "-i", u->origin, NULL };
    VS_AUTO_FREE char *message = NULL;
    const int r = alert_mail_make(u->origin, json, &message);

    if (r < 0)
        return vs_explain(r, why, "%s", vs_err_text(r));
    if (argv[0] == NULL)
        return vs_explain(-ENOENT, why, "sendmail is no longer installed");
    return command_run(argv, message, json, &u->is_cancelled, why);
}

int alert_url_post(struct alert_url *u, const char *json, char why[VS_WHY_BYTES])
{
    return u->is_mail ? mail_post(u, json, why) : http_post(u, json, why);
}
