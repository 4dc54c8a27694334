/* host: starts the process that has libavformat loaded, and sends requests to it. A request has the
 * name of a format and two descriptors; the answer is 0 and a pidfd, or a negative code. */
#include "ingest/cut/host.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "common/os/child.h"
#include "common/os/min_timeout.h"
#include "ingest/cut/libav.h"
#include "ingest/cut/proto.h"
#include "ingest/cut/sandbox.h"
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/pidfd.h>
#include <sys/socket.h>
#include <sys/wait.h>

#define HOST_FD         CUTTER_FD_IN /* the host's end of the socket */
/* seconds to wait for an answer; an unmount may have to wait as long */
#define HOST_PATIENCE_S 4

union control {
    struct cmsghdr header;
    char room[CMSG_SPACE(2 * sizeof(int))];
};

static int host_send(int fd, const void *bytes, size_t len, const int *fds, size_t fd_count)
{
    union control control = { .room = { 0 } };
    struct iovec iov = { (void *)bytes, len };
    struct msghdr m = { .msg_iov = &iov, .msg_iovlen = 1 };

    if (fd_count > 0) {
        m.msg_control = &control;
        m.msg_controllen = CMSG_SPACE(fd_count * sizeof(int));
        control.header.cmsg_level = SOL_SOCKET;
        control.header.cmsg_type = SCM_RIGHTS;
        control.header.cmsg_len = CMSG_LEN(fd_count * sizeof(int));
        memcpy(CMSG_DATA(&control.header), fds, fd_count * sizeof(int));
    }
    return sendmsg(fd, &m, MSG_NOSIGNAL) < 0 ? -errno : 0;
}

/* Receive exactly `len` bytes and all descriptors. -EPIPE: the other process has ended; or another
 * negative code. */
static int host_receive(int fd, void *bytes, size_t len, int *fds, size_t fd_count)
{
    union control control;
    struct iovec iov = { bytes, len };
    struct msghdr m = {
        .msg_iov = &iov, .msg_iovlen = 1, .msg_control = &control, .msg_controllen = sizeof(control)
    };
    ssize_t n = recvmsg(fd, &m, MSG_CMSG_CLOEXEC);

    if (n <= 0)
        return n < 0 ? -errno : -EPIPE;
    if ((size_t)n != len)
        return -EPROTO;
    if (m.msg_controllen < CMSG_LEN(fd_count * sizeof(int)))
        return -ENOENT;
    memcpy(fds, CMSG_DATA(&control.header), fd_count * sizeof(int));
    return 0;
}

/* ---- functions that run in the mount ---- */

static cutter_host_start_fn *delegate;

void cutter_host_delegate(cutter_host_start_fn *start)
{
    delegate = start;
}

void cutter_host_init(struct cutter_host *h, const char *program)
{
    *h = (struct cutter_host){ .patience_s = (int)(vs_timeout_ms(HOST_PATIENCE_S * 1000) / 1000) };
    snprintf(h->program, sizeof(h->program), "%s", program);
    pthread_mutex_init(&h->lock, NULL);
}

static void host_end(struct cutter_host *h, int sig)
{
    int status;

    if (h->pid == 0)
        return;
    close(h->fd); /* The host ends when it notices the closed socket. */
    if (h->pid < 0) {
        close(h->lifeline);
        h->pid = 0;
        return;
    }
    if (sig != 0)
        kill(h->pid, sig);
    status = vs_child_wait(h->pid);
    if (status >= 0 && WIFEXITED(status) && WEXITSTATUS(status) == CUTTER_NO_LIBRARY)
        vs_error("%s is missing -> videos are cut by size and not described; install the package "
                 "that provides it",
                 LIBAV_FORMAT_FILE);
    h->pid = 0;
}

void cutter_host_stop(struct cutter_host *h)
{
    host_end(h, SIGKILL); /* The host has no state, and it may be stopped by a signal. */
    pthread_mutex_destroy(&h->lock);
}

static int host_start(struct cutter_host *h)
{
    const char *const argv[] = { "vstackfs", "--cutter", NULL };
    struct vs_spawn spawn = { .program = h->program, .argv = argv };
    struct timeval patience = { .tv_sec = h->patience_s };
    int pair[2], r;

    if (delegate != NULL) {
        h->lifeline = delegate(&h->fd);
        if (h->lifeline < 0)
            return h->lifeline;
        h->pid = -1;
        return 0;
    }
    cutter_sandbox_report();
    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, pair) < 0)
        return -errno;
    setsockopt(pair[0], SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof(patience));
    spawn.fds[spawn.fd_count++] = (struct vs_child_fd){ pair[1], HOST_FD };
    r = vs_child_spawn(&spawn, &h->pid);
    close(pair[1]);
    if (r < 0)
        close(pair[0]);
    h->fd = pair[0];
    return r;
}

static int host_ask(struct cutter_host *h, const char *request, const int fds[2])
{
    int r = h->pid == 0 ? host_start(h) : 0, code, pidfd;

    if (r == 0)
        r = host_send(h->fd, request, CUTTER_FORMAT_BYTES, fds, 2);
    if (r == 0) {
        do /* With a receive timeout, even a stop or a suspend of this process causes -EINTR. */
            r = host_receive(h->fd, &code, sizeof(code), &pidfd, 1);
        while (r == -EINTR);
    }
    if (r == -ENOENT)
        return code; /* The host has reported why it has no child. */
    if (r < 0)
        host_end(h, r == -EPIPE ? 0 : SIGKILL);
    return r < 0 ? r : pidfd;
}

int cutter_host_prepare(struct cutter_host *h)
{
    VS_LOCK_SCOPE(&h->lock);
    return h->pid == 0 ? host_start(h) : 0;
}

int cutter_host_fork(struct cutter_host *h, const char *format, int in, int out)
{
    char request[CUTTER_FORMAT_BYTES] = "";
    bool was_there;
    int r;
    VS_LOCK_SCOPE(&h->lock);

    snprintf(request, sizeof(request), "%s", format);
    was_there = h->pid != 0;
    r = host_ask(h, request, (int[]){ in, out });
    return r < 0 && h->pid == 0 && was_there ? host_ask(h, request, (int[]){ in, out }) : r;
}

/* ---- functions that run in the host ---- */

/* This handler only interrupts the wait for the next request, so that the child is reaped. */
static void child_ended(int sig)
{
    (void)sig;
}

static int host_serve(int (*run)(const char *format), const char *format, const int fds[2])
{
    const pid_t pid = vs_child_fork(0, NULL);
    int code, pidfd;

    if (pid == 0) {
        signal(SIGCHLD, SIG_DFL);
        _exit(dup2(fds[0], CUTTER_FD_IN) < 0 || dup2(fds[1], CUTTER_FD_OUT) < 0 ? 1 : run(format));
    }
    /* The child was not reaped yet, so `pid` still belongs to it. */
    pidfd = pid > 0 ? pidfd_open(pid, 0) : -1;
    code = pidfd < 0 ? -errno : 0;
    if (pid < 0)
        code = pid;
    close(fds[0]);
    close(fds[1]);
    code = host_send(HOST_FD, &code, sizeof(code), &pidfd, pidfd < 0 ? 0 : 1);
    if (pidfd >= 0)
        close(pidfd);
    return code;
}

int cutter_host_main(int (*run)(const char *format))
{
    /* without SA_RESTART, so that the wait is interrupted */
    const struct sigaction on_end = { .sa_handler = child_ended };
    char format[CUTTER_FORMAT_BYTES];
    int fds[2], r;

    /* With these closed, received descriptors get numbers above those of the child. */
    close_range(HOST_FD + 1, ~0u, 0);
    sigaction(SIGCHLD, &on_end, NULL);
    do {
        while (waitpid(-1, NULL, WNOHANG) > 0)
            ;
        r = host_receive(HOST_FD, format, sizeof(format), fds, 2);
        format[sizeof(format) - 1] = '\0';
        if (r == 0)
            r = host_serve(run, format, fds);
    } while (r == 0 || r == -EINTR);
    return r == -EPIPE ? 0 : 1; /* The mount has ended. */
}
