/* cluster_proc: starts, awaits and ends one process of a local cluster. */
#include "fs/admin/up/cluster_proc.h"
#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/base/err.h"
#include "common/cluster/port.h"
#include "common/http/identity.h"
#include "common/os/child.h"
#include "common/os/min_timeout.h"
#include "fs/admin/up/daemon.h"
#include <arpa/inet.h>
#include <dirent.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>

#define CLOSING_MS      10000u
#define LISTEN_STEP_MS  100u
#define END_MS          20000u
#define KILLED_MS       5000u
#define READY_BYTES_MAX 512
#define LOG_TAIL_BYTES  400

void cluster_proc_init(struct cluster_proc *p, struct cluster_member *member, const char *program,
                       const char *kind, const char *log)
{
    *p = (struct cluster_proc){
        .member = member, .program = program, .kind = kind, .port_fd = -1, .out = -1
    };
    snprintf(p->log, sizeof(p->log), "%s", log);
}

static void close_fd(int *fd)
{
    if (*fd >= 0)
        close(*fd);
    *fd = -1;
}

void cluster_proc_close(struct cluster_proc *p)
{
    close_fd(&p->port_fd);
    close_fd(&p->out);
}

/* ---- before the start: program, address and port ---- */

int cluster_proc_program(const struct cluster_proc *p, char path[CLUSTER_PROC_PATH_BYTES],
                         char why[VS_WHY_BYTES])
{
    size_t len = strlen(p->program) + 1;
    ssize_t n = readlink("/proc/self/exe", path, CLUSTER_PROC_PATH_BYTES - len - 1);
    char *slash;

    VS_ASSERT(n > 0);
    path[n] = '\0';
    slash = strrchr(path, '/');
    VS_ASSERT(slash != NULL);
    memcpy(slash + 1, p->program, len);
    if (access(path, X_OK) == 0)
        return 0;
    return vs_explain(-ENOENT, why, "the program %.500s is missing; install it beside vstackfs",
                      path);
}

/* Say whether a process listens at this address. Only a refused connection means no: a frozen
 * process with a full backlog does not answer at all. */
static bool listens(const struct cluster_member *m)
{
    struct sockaddr_in at = { .sin_family = AF_INET,
                              .sin_port = htons(cluster_url_port(m->url)),
                              .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
    VS_AUTO_FD int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    struct timeval patience = { .tv_sec = 1 };

    return fd >= 0 && at.sin_port != 0 &&
           setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &patience, sizeof(patience)) == 0 &&
           (connect(fd, (struct sockaddr *)&at, sizeof(at)) == 0 || errno != ECONNREFUSED);
}

static bool is_same_file(const char *a, const char *b)
{
    struct stat x, y;

    return stat(a, &x) == 0 && stat(b, &y) == 0 && x.st_dev == y.st_dev && x.st_ino == y.st_ino;
}

/* Find a running process that cluster.json does not know, because the `up` that started it was
 * interrupted. It is recognised by its standard error, which is the log file of `p`; in a
 * container, another file may have the same path. Returns 0 if there is none. */
static pid_t find_unrecorded(const struct cluster_proc *p)
{
    DIR *proc = opendir("/proc");
    size_t len = strlen(p->log);
    const struct dirent *e;
    pid_t found = 0;

    while (proc != NULL && found == 0 && (e = readdir(proc)) != NULL) {
        char path[NAME_MAX + 32], log[CLUSTER_PROC_LOG_BYTES + 1];

        snprintf(path, sizeof(path), "/proc/%s/fd/2", e->d_name);
        if (e->d_name[0] >= '1' && e->d_name[0] <= '9' &&
            readlink(path, log, sizeof(log)) == (ssize_t)len && memcmp(log, p->log, len) == 0 &&
            is_same_file(path, p->log))
            found = (pid_t)strtol(e->d_name, NULL, 10);
    }
    if (proc != NULL)
        closedir(proc);
    return found;
}

/* Open a pidfd of the process; the caller closes it. -ESRCH means that it does not run. */
static int proc_open(const struct cluster_proc *p)
{
    struct cluster_member *m = p->member;
    int fd = daemon_open(m->pid, p->program, m->data);
    pid_t pid = fd < 0 ? find_unrecorded(p) : 0;

    if (pid == 0)
        return fd;
    fd = daemon_open(pid, p->program, m->data);
    if (fd >= 0)
        m->pid = pid;
    return fd;
}

/* A process that was just killed has lost its program, but may still hold its port and locks. */
static void await_exit(pid_t pid)
{
    VS_AUTO_FD int fd = pid > 0 ? daemon_open_child(pid) : -1;

    if (fd >= 0 && daemon_has_ended(pid))
        (void)daemon_wait(fd, vs_timeout_ms(KILLED_MS)); /* If it stays, the start reports that. */
}

int cluster_proc_runs(struct cluster_proc *p, char why[VS_WHY_BYTES])
{
    VS_AUTO_FD int fd = proc_open(p);

    if (fd < 0) {
        await_exit(p->member->pid);
        return 0;
    }
    /* The process may be starting. */
    for (unsigned ms = 0; ms < CLOSING_MS; ms += LISTEN_STEP_MS) {
        if (listens(p->member))
            return 1;
        if (daemon_wait(fd, LISTEN_STEP_MS) == 0)
            return 0;
    }
    return vs_explain(-EBUSY, why,
                      "%s %s: process %d neither listens at %s nor exits; kill it (kill -9 %d) and "
                      "try again (log: %s)",
                      p->kind, p->member->id, (int)p->member->pid, p->member->url,
                      (int)p->member->pid, p->log);
}

int cluster_proc_address(struct cluster_proc *p, bool may_move, char why[VS_WHY_BYTES])
{
    struct cluster_member *m = p->member;
    uint16_t had = cluster_url_port(m->url), port;
    int fd = cluster_port_hold(had, &port);

    if (fd == -EADDRINUSE && may_move)
        fd = cluster_port_hold(0, &port);
    if (fd < 0 && had != 0) {
        vs_why_printf(
            why,
            "%s %s cannot bind its address %s (%s), which the cluster relies on; stop the "
            "process that uses it, or run vstackfs down, then up",
            p->kind, m->id, m->url, vs_err_text(fd));
        return fd;
    }
    if (fd < 0)
        return vs_explain(fd, why, "no port of 127.0.0.1 is free for %s %s (%s)", p->kind, m->id,
                          vs_err_text(fd));
    close_fd(&p->port_fd);
    p->port_fd = fd;
    snprintf(m->url, sizeof(m->url), "http%s://127.0.0.1:%u", http_identity() != NULL ? "s" : "",
             (unsigned)port);
    return 0;
}

const char *cluster_proc_listen(const struct cluster_proc *p)
{
    return http_origin_host(p->member->url);
}

/* ---- starting a process and waiting until it is ready ---- */

/* Its standard output is the pipe p->out, and its standard error is appended to p->log. */
static int proc_spawn(struct cluster_proc *p, const char *const argv[])
{
    VS_AUTO_FD int log = open(p->log, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
    struct vs_spawn spawn = {
        .program = argv[0], .argv = argv, .env = environ, .directory = "/", .is_detached = true
    };
    int out[2], r;

    if (log < 0 || pipe2(out, O_CLOEXEC) < 0)
        return -errno;
    spawn.fds[spawn.fd_count++] = (struct vs_child_fd){ VS_CHILD_NULL, STDIN_FILENO };
    spawn.fds[spawn.fd_count++] = (struct vs_child_fd){ out[1], STDOUT_FILENO };
    spawn.fds[spawn.fd_count++] = (struct vs_child_fd){ log, STDERR_FILENO };
    r = vs_child_spawn(&spawn, &p->started);
    close(out[1]);
    if (r < 0)
        close(out[0]);
    else
        p->out = out[0];
    return r;
}

int cluster_proc_start(struct cluster_proc *p, const char *argv[CLUSTER_PROC_ARGS_MAX],
                       char why[VS_WHY_BYTES])
{
    char program[CLUSTER_PROC_PATH_BYTES];
    int r = cluster_proc_program(p, program, why);

    if (r < 0)
        return r;
    argv[0] = program;
    r = proc_spawn(p, argv);
    argv[0] = NULL;
    if (r < 0)
        vs_why_printf(why, "cannot start %s %s (its log: %s): %s", p->kind, p->member->id, p->log,
                      vs_err_text(r));
    else
        p->member->pid = p->started;
    return r;
}

/* Copy the last line of the log to `tail`. */
static void log_tail(const char *path, char tail[LOG_TAIL_BYTES])
{
    VS_AUTO_FD int fd = open(path, O_RDONLY | O_CLOEXEC);
    off_t end = fd >= 0 ? lseek(fd, 0, SEEK_END) : 0;
    off_t from = end > LOG_TAIL_BYTES - 1 ? end - (LOG_TAIL_BYTES - 1) : 0;
    ssize_t n = fd >= 0 ? pread(fd, tail, LOG_TAIL_BYTES - 1, from) : 0;
    char *line;

    while (n > 0 && tail[n - 1] == '\n')
        n--;
    tail[n > 0 ? n : 0] = '\0';
    line = strrchr(tail, '\n');
    if (line != NULL)
        memmove(tail, line + 1, strlen(line + 1) + 1);
}

/* Wait for the line "PROGRAM ID ready on HOST:PORT". Returns false if the process ended or the
 * deadline passed. */
static bool read_ready(int fd, int64_t deadline_ns)
{
    char line[READY_BYTES_MAX];
    size_t len = 0;

    while (len < sizeof(line) - 1 && memchr(line, '\n', len) == NULL) {
        int64_t left_ms = (deadline_ns - vs_now_ns(&vs_clock_system)) / VS_NS_PER_MS;
        struct pollfd p = { fd, POLLIN, 0 };
        ssize_t n;

        if (left_ms <= 0 || poll(&p, 1, (int)left_ms) != 1)
            return false;
        n = read(fd, line + len, sizeof(line) - 1 - len);
        if (n <= 0)
            return false;
        len += (size_t)n;
    }
    line[len] = '\0';
    return strstr(line, " ready on ") != NULL;
}

int cluster_proc_await(struct cluster_proc *p, int64_t deadline_ns, char why[VS_WHY_BYTES])
{
    char tail[LOG_TAIL_BYTES] = "";
    bool ready = read_ready(p->out, deadline_ns);

    cluster_proc_close(p);
    if (ready)
        return 0;
    log_tail(p->log, tail);
    return vs_explain(-VS_EDOWN, why,
                      "%s %s did not start: %s (%s); to continue without it, add --degraded",
                      p->kind, p->member->id, tail, p->log);
}

/* ---- ending processes ---- */

static int end_begin(const struct cluster_proc *p, bool ours)
{
    int fd = -ESRCH;

    if (p->started > 0)
        fd = daemon_open_child(p->started); /* Its arguments may not be in /proc yet. */
    else if (!ours)
        fd = proc_open(p);
    if (fd < 0)
        return fd;
    daemon_signal(fd, SIGTERM);
    daemon_signal(fd, SIGCONT);
    return fd;
}

unsigned cluster_procs_end(struct cluster_proc *procs, unsigned count, bool ours)
{
    int fd[CLUSTER_METAS_MAX + CLUSTER_NODES_MAX];
    unsigned left = 0;

    VS_ASSERT(count <= sizeof(fd) / sizeof(fd[0]));
    for (unsigned i = 0; i < count; i++)
        fd[i] = end_begin(&procs[i], ours);
    for (unsigned i = 0; i < count; i++) {
        if (fd[i] >= 0) {
            if (daemon_wait(fd[i], END_MS) < 0)
                daemon_signal(fd[i], SIGKILL);
            left += daemon_wait(fd[i], KILLED_MS) < 0;
            close(fd[i]);
        }
        if (!ours || procs[i].started > 0)
            procs[i].member->pid = 0;
        procs[i].started = 0;
        cluster_proc_close(&procs[i]);
    }
    return left;
}

int cluster_proc_signal(const struct cluster_proc *p, int sig)
{
    VS_AUTO_FD int fd = proc_open(p);

    return fd >= 0 ? daemon_signal(fd, sig) : fd;
}
