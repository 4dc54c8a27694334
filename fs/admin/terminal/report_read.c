/* report_read: a child process reads the file. A thread would not do: once the mount has taken a
 * request, no signal ends the wait for its reply, and a process with such a thread cannot exit. */
#include "fs/admin/terminal/report_read.h"
#include "common/base/buf.h"
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/os/min_timeout.h"
#include "common/os/write_check.h"
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>

/* Together they let a command answer within 5 s. */
#define READ_MS     4200
#define CHECK_MS    250
#define BLOCK_BYTES 65536u
#define BYTES_MAX   (1u << 30)

/* The work of a child, whose only descriptor is the pipe PIPE_FD. Returns 0 or a negative errno. */
typedef int child_fn(const char *path);
#define PIPE_FD 0

static int child_copy(const char *path)
{
    static char block[BLOCK_BYTES];
    int fd = open(path, O_RDONLY);
    ssize_t n = -1;

    while (fd >= 0 && (n = read(fd, block, sizeof(block))) > 0)
        if (write(PIPE_FD, block, (size_t)n) != n)
            return -EIO;
    return n < 0 ? -errno : 0;
}

static int child_check(const char *path)
{
    return write_check(path, NULL);
}

/* Read until the child closes the pipe. */
static int pipe_read(int fd, int64_t ms, struct vs_buf *text)
{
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

/* Run `fn` in a child for at most `ms`, and append its output to `text`. */
static int child_run(child_fn *fn, const char *path, int64_t ms, struct vs_buf *text)
{
    int ends[2], status = 0, r;
    pid_t child;

    if (pipe2(ends, O_CLOEXEC) < 0)
        return -errno;
    child = fork();
    if (child == 0) {
        if (dup2(ends[1], PIPE_FD) < 0)
            _exit(errno);
        closefrom(PIPE_FD + 1); /* A child that hangs must not keep the command's output open. */
        _exit(-fn(path));
    }
    r = child < 0 ? -errno : 0;
    close(ends[1]);
    if (r == 0)
        r = pipe_read(ends[0], ms, text);
    close(ends[0]);
    if (r < 0 && child > 0)
        kill(child, SIGKILL); /* It may not exit before the mount replies, so nobody waits. */
    else if (r == 0 && waitpid(child, &status, 0) == child)
        r = WIFEXITED(status) ? -WEXITSTATUS(status) : -EINTR;
    return r;
}

int report_check_disk(const char *dir)
{
    struct vs_buf text = { 0 };
    int r = child_run(child_check, dir, vs_timeout_ms(CHECK_MS), &text);

    vs_buf_close(&text);
    return r == -ETIME ? -ETIMEDOUT : r == -EROFS || r == -EIO ? r : 0;
}

int report_read_timed(const char *mount, const char *name, char **ret)
{
    VS_AUTO_FREE char *path = NULL;
    struct vs_buf text = { 0 };
    int r;

    if (asprintf(&path, "%s/.vstack/%s", mount, name) < 0)
        return -ENOMEM;
    /* The mount may wait for VSTACK_MIN_TIMEOUT more than once (fs/mount/report/evidence.h). */
    r = child_run(child_copy, path, 4 * (int64_t)vs_timeout_ms(READ_MS / 4), &text);
    if (r == 0) {
        *ret = strndup((const char *)text.data, text.len);
        r = *ret != NULL ? 0 : -ENOMEM;
    }
    vs_buf_close(&text);
    return r;
}
