/* report_poll: the thread passes each report through a pipe. Who ends last, owner or thread, frees
 * all. */
#include "fs/admin/terminal/report_poll.h"
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/os/text_file.h"
#include "common/os/thread.h"
#include <errno.h>
#include <fcntl.h>
#include <string.h>

#define REPORT_POLL_BYTES_MAX (64u << 20)

struct report_poll_news {
    struct vs_json *report;
    int64_t at_ns;
    int err;
};

struct report_poll {
    char *path;
    int64_t every_ns;
    int pipe[2];
    pthread_mutex_t lock;
    pthread_cond_t stopped;
    bool is_stopping; /* under `lock`, and so is `users` */
    unsigned users;
};

static void report_poll_free(struct report_poll *f)
{
    struct report_poll_news news;

    close(f->pipe[1]);
    while (read(f->pipe[0], &news, sizeof(news)) == sizeof(news))
        vs_json_free(news.report);
    close(f->pipe[0]);
    pthread_cond_destroy(&f->stopped);
    pthread_mutex_destroy(&f->lock);
    free(f->path);
    free(f);
}

static void report_poll_leave(struct report_poll *f)
{
    bool is_last;

    pthread_mutex_lock(&f->lock);
    is_last = --f->users == 0;
    pthread_mutex_unlock(&f->lock);
    if (is_last)
        report_poll_free(f);
}

static void report_poll_read(struct report_poll *f)
{
    struct report_poll_news news = { .report = NULL };
    VS_AUTO_FREE char *text = NULL;
    size_t len;

    news.err = text_file_load(f->path, REPORT_POLL_BYTES_MAX, &text, &len);
    if (news.err == 0)
        news.err = vs_json_parse_report(text, len, &news.report);
    news.at_ns = vs_now_ns(&vs_clock_system);
    if (write(f->pipe[1], &news, sizeof(news)) != sizeof(news)) /* nobody takes them: drop it */
        vs_json_free(news.report);
}

/* Wait for the time of the next report. False: the polling ends. */
static bool report_poll_rest(struct report_poll *f)
{
    int64_t until_ns = vs_now_ns(&vs_clock_system) + f->every_ns;
    VS_LOCK_SCOPE(&f->lock);

    while (!f->is_stopping && vs_cond_wait_until(&f->stopped, &f->lock, until_ns))
        ;
    return !f->is_stopping;
}

static void *report_poll_run(void *arg)
{
    struct report_poll *f = arg;

    do
        report_poll_read(f);
    while (report_poll_rest(f));
    report_poll_leave(f);
    return NULL;
}

int report_poll_start(struct report_poll **ret, const char *path, int64_t every_ns)
{
    struct report_poll *f = calloc(1, sizeof(*f));
    pthread_t thread;
    int r;

    if (f == NULL)
        return -ENOMEM;
    f->every_ns = every_ns;
    f->path = strdup(path);
    f->users = 2;
    if (f->path == NULL || pipe2(f->pipe, O_CLOEXEC | O_NONBLOCK) < 0) {
        free(f->path);
        free(f);
        return -ENOMEM;
    }
    pthread_mutex_init(&f->lock, NULL);
    vs_cond_init(&f->stopped);
    r = vs_thread_start(&thread, report_poll_run, f);
    if (r < 0) {
        report_poll_free(f);
        return r;
    }
    pthread_detach(thread);
    *ret = f;
    return 0;
}

void report_poll_stop(struct report_poll *f)
{
    if (f == NULL)
        return;
    pthread_mutex_lock(&f->lock);
    f->is_stopping = true;
    pthread_cond_signal(&f->stopped);
    pthread_mutex_unlock(&f->lock);
    report_poll_leave(f);
}

int report_poll_fd(const struct report_poll *f)
{
    return f->pipe[0];
}

int report_poll_take(struct report_poll *f, struct past *p)
{
    struct report_poll_news news;

    if (read(f->pipe[0], &news, sizeof(news)) != sizeof(news))
        return -EAGAIN;
    if (news.err == 0)
        past_add(p, news.report, news.at_ns);
    return news.err;
}
