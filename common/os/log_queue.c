/* log_queue: a buffer of log lines, and the thread that writes them. */
#include "common/os/log_queue.h"

#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/base/log.h"
#include "common/os/min_timeout.h"
#include "common/os/thread.h"

#include <string.h>
#include <unistd.h>

static struct {
    pthread_mutex_t lock;
    pthread_cond_t changed;
    pid_t pid;
    int64_t wait_ns;
    /* `lock` guards the fields from here on. */
    uint64_t queued, written, dropped; /* numbers of lines */
    bool is_stalled;                   /* whether a wait has timed out since the queue was empty */
    size_t head, tail;                 /* the lines that are not written are text[head .. tail) */
    char text[LOG_QUEUE_BYTES];
} queue;

static thread_local bool is_writer;

static bool queue_line(const char *line, size_t len)
{
    int64_t until_ns = vs_now_ns(&vs_clock_system) + queue.wait_ns;
    uint64_t number;

    if (is_writer || getpid() != queue.pid)
        return false;
    VS_LOCK_SCOPE(&queue.lock);
    while (len > sizeof(queue.text) - queue.tail && !queue.is_stalled)
        if (!vs_cond_wait_until(&queue.changed, &queue.lock, until_ns))
            queue.is_stalled = true;
    if (len > sizeof(queue.text) - queue.tail) {
        queue.dropped++;
        return true;
    }
    memcpy(queue.text + queue.tail, line, len);
    queue.tail += len;
    number = ++queue.queued;
    pthread_cond_broadcast(&queue.changed);
    while (queue.written < number && !queue.is_stalled)
        if (!vs_cond_wait_until(&queue.changed, &queue.lock, until_ns))
            queue.is_stalled = queue.written < number;
    return true;
}

/* Wait for a line and write it. Returns the number of dropped lines that are to be reported. */
static uint64_t write_next_line(void)
{
    const char *line, *end;
    uint64_t dropped = 0;

    VS_LOCK_SCOPE(&queue.lock);
    while (queue.head == queue.tail)
        pthread_cond_wait(&queue.changed, &queue.lock);
    line = queue.text + queue.head;
    end = (const char *)rawmemchr(line, '\n') + 1; /* Every line ends with one. */
    pthread_mutex_unlock(&queue.lock);
    vs_log_write(line, (size_t)(end - line));
    pthread_mutex_lock(&queue.lock);
    queue.head += (size_t)(end - line);
    queue.written++;
    if (queue.head == queue.tail) {
        dropped = queue.dropped;
        queue.head = queue.tail = queue.dropped = 0;
        queue.is_stalled = false;
    }
    pthread_cond_broadcast(&queue.changed);
    return dropped;
}

static void *writer_main(void *arg)
{
    (void)arg;
    is_writer = true;
    pthread_setname_np(pthread_self(), "log");
    for (;;) {
        uint64_t dropped = write_next_line();

        if (dropped > 0)
            vs_warn("log: writes to it were blocked -> %llu lines were dropped",
                    (unsigned long long)dropped);
    }
    return NULL;
}

int log_queue_start(void)
{
    pthread_t writer;
    int r;

    pthread_mutex_init(&queue.lock, NULL);
    vs_cond_init(&queue.changed);
    queue.pid = getpid();
    queue.wait_ns = vs_timeout_ms(LOG_QUEUE_WAIT_MS) * VS_NS_PER_MS;
    r = vs_thread_start(&writer, writer_main, NULL);
    if (r < 0)
        return r;
    pthread_detach(writer);
    vs_log_set_queue(queue_line);
    return 0;
}
