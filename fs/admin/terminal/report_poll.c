/* report_poll: a worker passes each report through a pipe. */
#include "fs/admin/terminal/report_poll.h"
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/os/worker.h"
#include "fs/mount/point/mount_ask.h"
#include <errno.h>
#include <fcntl.h>
#include <string.h>

struct report_poll_news {
    struct vs_json *report;
    int64_t at_ns;
    int err;
};

struct report_poll {
    struct vs_worker worker;
    char *path;
    int pipe[2];
    _Atomic bool is_stopping;
};

static void report_poll_read(struct vs_worker *w)
{
    struct report_poll *f = vs_container_of(w, struct report_poll, worker);
    struct report_poll_news news = { .report = NULL };
    VS_AUTO_FREE char *text = NULL;

    news.err = mount_ask_file(f->path, &f->is_stopping, &text);
    if (news.err == 0)
        news.err = vs_json_parse_report(text, strlen(text), &news.report);
    news.at_ns = vs_now_ns(&vs_clock_system);
    if (write(f->pipe[1], &news, sizeof(news)) != sizeof(news)) /* nobody takes them: drop it */
        vs_json_free(news.report);
}

int report_poll_start(struct report_poll **ret, const char *path, int64_t every_ns)
{
    struct report_poll *f = calloc(1, sizeof(*f));

    if (f == NULL)
        return -ENOMEM;
    f->path = strdup(path);
    if (f->path == NULL || pipe2(f->pipe, O_CLOEXEC | O_NONBLOCK) < 0) {
        free(f->path);
        free(f);
        return -ENOMEM;
    }
    vs_worker_start(&f->worker, "vs-poll", 0, every_ns, report_poll_read);
    *ret = f;
    return 0;
}

void report_poll_stop(struct report_poll *f)
{
    struct report_poll_news news;

    if (f == NULL)
        return;
    f->is_stopping = true;
    vs_worker_stop(&f->worker);
    close(f->pipe[1]);
    while (read(f->pipe[0], &news, sizeof(news)) == sizeof(news))
        vs_json_free(news.report);
    close(f->pipe[0]);
    free(f->path);
    free(f);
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
