/* mount_ask: the child writes its output to a socket, and its exit status is an errno. */
#include "fs/mount/point/mount_ask.h"
#include "common/base/buf.h"
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/os/child.h"
#include "common/os/min_timeout.h"
#include "common/os/write_check.h"
#include "fs/mount/point/mount_point.h"
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <sys/statvfs.h>
#include <sys/wait.h>

/* Together they let a command answer within 5 s. */
#define REPORT_MS 4200
#define DISK_MS   250

#define STATE_MS         10000
#define STOP_CHECK_MS    100
/* The lock is checked at this interval, and not before the call: the data directory of a live mount
 * may have been replaced, or be in another mount namespace. */
#define LOCK_CHECK_MS    1000
#define BLOCK_BYTES      65536u
#define OUTPUT_BYTES_MAX (1u << 30)
#define OUTPUT_FD        0 /* the child's only descriptor */

struct request {
    /* Runs in the child, and may only make system calls. Returns 0 or a negative errno. */
    int (*call)(const char *path);
    const char *path;
    int64_t timeout_ms; /* 0: none */
    /* May be NULL. It is called after each check_ms of silence, and true ends the wait. */
    bool (*should_cancel)(const void *arg);
    const void *arg;
    int check_ms;
};

/* ---- one request ---- */

static int64_t now_ms(void)
{
    return vs_now_ns(&vs_clock_system) / VS_NS_PER_MS;
}

static int await_output(const struct request *q, int link, int64_t until_ms)
{
    struct pollfd p = { .fd = link, .events = POLLIN };

    for (;;) {
        const int64_t left_ms = until_ms - now_ms();
        const bool will_check = q->should_cancel != NULL && q->check_ms < left_ms;
        const int64_t wait_ms = will_check ? q->check_ms : left_ms;
        const int ready = poll(&p, 1, wait_ms > 0 ? (int)wait_ms : 0);

        if (ready > 0)
            return 0;
        if (ready < 0 && errno != EINTR)
            return -errno;
        if (ready == 0 && !will_check)
            return -ETIME;
        if (ready == 0 && q->should_cancel(q->arg))
            return -ECANCELED;
    }
}

/* Read until the child exits. */
static int read_output(const struct request *q, int link, struct vs_buf *output)
{
    const int64_t until_ms = q->timeout_ms > 0 ? now_ms() + q->timeout_ms : INT64_MAX;

    for (;;) {
        int r = await_output(q, link, until_ms);
        ssize_t n;

        if (r == 0)
            r = vs_buf_reserve(output, BLOCK_BYTES, OUTPUT_BYTES_MAX);
        if (r < 0)
            return r;
        n = read(link, output->data + output->len, BLOCK_BYTES);
        if (n <= 0)
            return n < 0 ? -errno : 0;
        output->len += (size_t)n;
    }
}

/* Returns 0 if the call has returned, with *ret_result. -ETIME, -ECANCELED: it has not. -EINTR: the
 * child was killed. `ret_text` may be NULL, and is set only if the result is 0. */
static int ask(const struct request *q, int *ret_result, char **ret_text)
{
    struct vs_buf output = { 0 };
    int link, status = 0, r;
    const pid_t child = vs_child_fork(SOCK_STREAM, &link);

    if (child < 0)
        return child;
    if (child == 0) {
        if (dup2(link, OUTPUT_FD) < 0)
            _exit(errno);
        closefrom(OUTPUT_FD + 1); /* A child that hangs must not keep a pipe or a lock. */
        _exit(-q->call(q->path));
    }
    r = read_output(q, link, &output);
    close(link);
    if (r < 0)
        kill(child, SIGKILL); /* It may not exit before the mount replies, so nobody waits. */
    else
        status = vs_child_wait(child);
    /* After -ECHILD, SIGCHLD is ignored, and the kernel has discarded the status. */
    if (r == 0 && status >= 0 && !WIFEXITED(status))
        r = -EINTR;
    if (r == 0)
        *ret_result = status >= 0 ? -WEXITSTATUS(status) : 0;
    if (r == 0 && *ret_result == 0 && ret_text != NULL) {
        *ret_text = strndup((const char *)output.data, output.len);
        r = *ret_text != NULL ? 0 : -ENOMEM;
    }
    vs_buf_close(&output);
    return r;
}

static bool is_set(const void *flag)
{
    return *(const _Atomic bool *)flag;
}

/* ---- reports ---- */

static int call_read(const char *path)
{
    static char block[BLOCK_BYTES];
    const int fd = open(path, O_RDONLY);
    ssize_t n = -1;

    while (fd >= 0 && (n = read(fd, block, sizeof(block))) > 0)
        if (write(OUTPUT_FD, block, (size_t)n) != n)
            return -EIO;
    return n < 0 ? -errno : 0;
}

int mount_ask_report(const char *mount, const char *name, char **ret)
{
    VS_AUTO_FREE char *path = NULL;
    /* The mount may wait for VSTACK_MIN_TIMEOUT more than once (fs/mount/report/evidence.h). */
    struct request q = { .call = call_read,
                         .timeout_ms = 4 * (int64_t)vs_timeout_ms(REPORT_MS / 4) };
    int result = 0, r;

    if (asprintf(&path, "%s/.vstack/%s", mount, name) < 0)
        return -ENOMEM;
    q.path = path;
    r = ask(&q, &result, ret);
    return r < 0 ? r : result;
}

int mount_ask_file(const char *path, const _Atomic bool *is_stopping, char **ret)
{
    const struct request q = { .call = call_read,
                               .path = path,
                               .should_cancel = is_set,
                               .arg = (const void *)is_stopping,
                               .check_ms = STOP_CHECK_MS };
    int result = 0;
    const int r = ask(&q, &result, ret);

    return r < 0 ? r : result;
}

static int call_write_check(const char *path)
{
    return write_check(path, NULL);
}

int mount_ask_disk(const char *data)
{
    const struct request q = { .call = call_write_check,
                               .path = data,
                               .timeout_ms = vs_timeout_ms(DISK_MS) };
    int result = 0;

    return ask(&q, &result, NULL) == -ETIME ? -ETIMEDOUT : result;
}

/* ---- signs of life ---- */

static int call_statvfs(const char *path)
{
    struct statvfs st;

    /* stat() could be answered from the kernel's cache. */
    return statvfs(path, &st) < 0 ? -errno : 0;
}

/* The owner of the mount chose the path, so links and devices are not trusted. */
static bool lock_is_free(const void *data)
{
    char path[MOUNT_POINT_PATH_BYTES + 8];
    VS_AUTO_FD int fd = -1;

    snprintf(path, sizeof(path), "%s/lock", (const char *)data);
    fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK | O_NOCTTY);
    return fd >= 0 && flock(fd, LOCK_SH | LOCK_NB) == 0;
}

int mount_ask_state(const char *path, const char *data)
{
    const struct request q = { .call = call_statvfs,
                               .path = path,
                               .timeout_ms = vs_timeout_ms(STATE_MS),
                               .should_cancel = lock_is_free,
                               .arg = data,
                               .check_ms = LOCK_CHECK_MS };
    int result = 0;
    const int r = ask(&q, &result, NULL);

    if (r == -ECANCELED)
        return MOUNT_ABANDONED;
    if (r == -ETIME || r == -EINTR)
        return MOUNT_SILENT;
    if (r < 0)
        return r;
    return result == -ENOTCONN || result == -ECONNABORTED ? MOUNT_DEAD : MOUNT_ALIVE;
}

bool mount_ask_response(const char *path, const _Atomic bool *is_stopping)
{
    const struct request q = { .call = call_statvfs,
                               .path = path,
                               .should_cancel = is_set,
                               .arg = (const void *)is_stopping,
                               .check_ms = STOP_CHECK_MS };
    int result;

    return ask(&q, &result, NULL) == 0;
}
