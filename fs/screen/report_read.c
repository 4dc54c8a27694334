/* report_read: a child process reads the file. A thread would not do: once the mount has taken a
 * request, no signal ends the wait for its reply, and a process with such a thread cannot exit. */
#include "fs/screen/report_read.h"
#include "common/base/buf.h"
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/os/min_timeout.h"
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>

#define READ_MS     4700 /* a command answers within 5 s */
#define BLOCK_BYTES 65536u
#define BYTES_MAX   (1u << 30)

/* Copy the file to `to`, and exit with 0 or an errno. The other descriptors are closed first, so
 * that a child that hangs keeps no pipe of the command open. */
static _Noreturn void child_copy(const char *path, int to)
{
    static char block[BLOCK_BYTES];
    ssize_t n = -1;
    int fd;

    if (dup2(to, STDIN_FILENO) < 0)
        _exit(errno);
    closefrom(STDIN_FILENO + 1);
    fd = open(path, O_RDONLY);
    while (fd >= 0 && (n = read(fd, block, sizeof(block))) > 0)
        if (write(STDIN_FILENO, block, (size_t)n) != n)
            _exit(EIO);
    _exit(n < 0 ? errno : 0);
}

/* Read until the child closes the pipe. */
static int pipe_read(int fd, struct vs_buf *text)
{
    /* The mount may wait for VSTACK_MIN_TIMEOUT more than once (fs/report/evidence.h). */
    const int64_t ms = 4 * (int64_t)vs_timeout_ms(READ_MS / 4);
    const int64_t until_ns = vs_now_ns(&vs_clock_system) + ms * VS_NS_PER_MS;
    struct pollfd ready = { .fd = fd, .events = POLLIN };
    ssize_t n = 1;

    while (n > 0) {
        int64_t left_ms = (until_ns - vs_now_ns(&vs_clock_system)) / VS_NS_PER_MS;
        int r = poll(&ready, 1, left_ms > 0 ? (int)left_ms : 0);

        if (r < 0 && errno == EINTR)
            continue;
        if (r <= 0)
            return r < 0 ? -errno : -ETIME;
        r = vs_buf_reserve(text, BLOCK_BYTES, BYTES_MAX);
        if (r < 0)
            return r;
        n = read(fd, text->data + text->len, BLOCK_BYTES);
        text->len += n > 0 ? (size_t)n : 0;
    }
    return n < 0 ? -errno : 0;
}

int report_read_timed(const char *mount, const char *name, char **ret)
{
    VS_AUTO_FREE char *path = NULL;
    struct vs_buf text = { 0 };
    int ends[2], status = 0, r;
    pid_t child;

    if (asprintf(&path, "%s/.vstack/%s", mount, name) < 0)
        return -ENOMEM;
    if (pipe2(ends, O_CLOEXEC) < 0)
        return -errno;
    child = fork();
    if (child == 0)
        child_copy(path, ends[1]);
    r = child < 0 ? -errno : 0;
    close(ends[1]);
    if (r == 0)
        r = pipe_read(ends[0], &text);
    close(ends[0]);
    if (r < 0 && child > 0)
        kill(child, SIGKILL); /* It may not exit before the mount replies, so nobody waits. */
    else if (r == 0 && waitpid(child, &status, 0) == child)
        r = WIFEXITED(status) ? -WEXITSTATUS(status) : -EINTR;
    if (r == 0) {
        *ret = strndup((const char *)text.data, text.len);
        r = *ret != NULL ? 0 : -ENOMEM;
    }
    vs_buf_close(&text);
    return r;
}
