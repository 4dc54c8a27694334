/* cutter: starts and ends child processes with libavformat, and exchanges messages with them. */
#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/base/err.h"
#include "common/os/thread.h"
#include "ingest/cut/box_scan.h"
#include "ingest/cut/impl.h"
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/eventfd.h>
#include <sys/pidfd.h>

#define CUTTER_PIPE_BYTES (1 << 20)

int cutter_start(struct cutter **ret, const char *program)
{
    struct cutter *c = calloc(1, sizeof(*c));
    int r;

    if (c == NULL)
        return -ENOMEM;
    cutter_host_init(&c->host, program);
    pthread_mutex_init(&c->lock, NULL);
    vs_list_init(&c->lives);
    c->wake_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    r = c->wake_fd < 0 ? -errno : vs_thread_start(&c->thread, cutter_live_thread, c);
    c->started = r == 0;
    if (r < 0) {
        cutter_stop(c);
        return r;
    }
    *ret = c;
    return 0;
}

void cutter_wake(struct cutter *c)
{
    uint64_t one = 1;

    if (write(c->wake_fd, &one, sizeof(one)) < 0)
        /* The counter of the eventfd is full, so the thread will wake already. */
        VS_ASSERT(errno == EAGAIN);
}

void cutter_stop(struct cutter *c)
{
    if (c == NULL)
        return;
    if (c->started) {
        {
            VS_LOCK_SCOPE(&c->lock);
            c->stopping = true;
        }
        cutter_wake(c);
        pthread_join(c->thread, NULL);
    }
    VS_ASSERT(vs_list_empty(&c->lives));
    if (c->wake_fd >= 0)
        close(c->wake_fd);
    cutter_host_stop(&c->host);
    pthread_mutex_destroy(&c->lock);
    free(c);
}

bool cutter_expects_keyframes(const void *head, size_t head_len)
{
    return box_scan_live_format(head, head_len) != NULL;
}

int cutter_child_spawn(struct cutter *c, const char *format, struct cutter_child *ret)
{
    int in[2], out[2], r;

    if (pipe2(in, O_CLOEXEC) < 0)
        return -errno;
    if (pipe2(out, O_CLOEXEC) < 0) {
        r = -errno;
        close(in[0]);
        close(in[1]);
        return r;
    }
    r = cutter_host_fork(&c->host, format != NULL ? format : "", in[0], out[1]);
    close(in[0]);
    close(out[1]);
    if (r < 0) {
        close(in[1]);
        close(out[0]);
        return r;
    }
    /* This may fail, because a smaller pipe works, too. */
    fcntl(in[1], F_SETPIPE_SZ, CUTTER_PIPE_BYTES);
    fcntl(out[0], F_SETPIPE_SZ, CUTTER_PIPE_BYTES);
    *ret = (struct cutter_child){ .pidfd = r, .to_fd = in[1], .from_fd = out[0] };
    return 0;
}

void cutter_child_end(struct cutter_child *child)
{
    struct pollfd ended = { child->pidfd, POLLIN, 0 };

    if (child->pidfd == 0)
        return;
    if (child->to_fd >= 0)
        close(child->to_fd);
    close(child->from_fd);
    pidfd_send_signal(child->pidfd, SIGKILL, NULL, 0);
    while (poll(&ended, 1, -1) < 0 && errno == EINTR)
        ;
    close(child->pidfd);
    *child = (struct cutter_child){ .pidfd = 0 };
}

/* Wait until a read or write of `fd` will not block. Returns 0 or a negative code. */
static int child_wait(int fd, short events, int64_t deadline_ns)
{
    struct pollfd pfd = { .fd = fd, .events = events };
    int n;

    do {
        int64_t left = deadline_ns - vs_now_ns(&vs_clock_system);

        n = left > 0 ? poll(&pfd, 1, (int)(left / VS_NS_PER_MS) + 1) : 0;
    } while (n < 0 && errno == EINTR);
    if (n < 0)
        return -errno;
    return n == 0 ? -ETIMEDOUT : 0;
}

static int child_read_all(const struct cutter_child *child, void *dst, size_t len,
                          int64_t deadline_ns)
{
    uint8_t *to = dst;

    while (len > 0) {
        int r = child_wait(child->from_fd, POLLIN, deadline_ns);
        ssize_t n;

        if (r < 0)
            return r;
        n = read(child->from_fd, to, len);
        if (n < 0 && errno == EINTR)
            continue;
        if (n <= 0)
            return -EPIPE;
        to += n;
        len -= (size_t)n;
    }
    return 0;
}

int cutter_child_send(const struct cutter_child *child, const void *src, size_t len,
                      int64_t deadline_ns)
{
    const uint8_t *from = src;

    while (len > 0) {
        int r = child_wait(child->to_fd, POLLOUT, deadline_ns);
        /* A writable pipe has room for so many bytes, so this never blocks. */
        size_t part = len < 4096 ? len : 4096;
        ssize_t n;

        if (r < 0)
            return r;
        n = write(child->to_fd, from, part);
        if (n < 0 && errno == EINTR)
            continue;
        if (n <= 0)
            return -EPIPE;
        from += n;
        len -= (size_t)n;
    }
    return 0;
}

int cutter_child_receive(const struct cutter_child *child, struct cutter_header *ret,
                         uint8_t **ret_bytes, int64_t deadline_ns)
{
    uint8_t header[CUTTER_HEADER_BYTES];
    int r = child_read_all(child, header, sizeof(header), deadline_ns);

    if (r == 0)
        r = cutter_header_decode(header, ret);
    if (r < 0)
        return r;
    *ret_bytes = malloc(ret->bytes + 1u);
    if (*ret_bytes == NULL)
        return -ENOMEM;
    r = child_read_all(child, *ret_bytes, ret->bytes, deadline_ns);
    if (r < 0) {
        free(*ret_bytes);
        *ret_bytes = NULL;
    }
    return r;
}
