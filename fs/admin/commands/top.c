/* vstackfs top [MOUNT] [--once] [--json]: shows films that play, uploads, stores and repairs, drawn
 * anew each second. */
#include "common/base/clock.h"
#include "fs/admin/commands/cli.h"
#include "fs/admin/terminal/report_poll.h"
#include "fs/admin/terminal/terminal.h"
#include "fs/admin/terminal/top_view.h"
#include <stdio.h>

#define TOP_SILENT_NS (3 * VS_NS_PER_S) /* A longer silence of the mount is shown. */

static int top_once(const char *mount, bool json)
{
    struct vs_json *j = cli_read_report(mount, "live");
    struct past p = { .count = 0 };
    struct lines l = { .count = 0 };

    if (j == NULL)
        return 1;
    past_add(&p, j, 0);
    if (json) {
        cli_print_json(j);
    } else {
        top_view(&l, &p, 0);
        if (l.text.len > 0)
            fwrite(l.text.data, 1, l.text.len, stdout);
    }
    vs_buf_close(&l.text);
    past_close(&p);
    return 0;
}

static void top_draw(const struct past *p, int64_t since_ns)
{
    int64_t silent_ns = vs_now_ns(&vs_clock_system) - since_ns;
    struct lines l = { .count = 0 };
    unsigned rows;

    terminal_size(&l.width, &rows);
    if (silent_ns > TOP_SILENT_NS)
        lines_add(&l, "The mount has not responded for %lld s. q: quit",
                  (long long)(silent_ns / VS_NS_PER_S));
    if (p->count > 0)
        top_view(&l, p, rows - l.count);
    terminal_draw(&l);
    vs_buf_close(&l.text);
}

int cli_top(struct cli_args *a)
{
    char path[CLI_PATH_BYTES + 16];
    struct past p = { .count = 0 };
    struct terminal t;
    struct report_poll *f = NULL;
    int64_t since_ns = vs_now_ns(&vs_clock_system); /* the last answer */
    int r;

    if (a->once || a->json)
        return top_once(a->mount, a->json);
    snprintf(path, sizeof(path), "%s/.vstack/live", a->mount);
    if (terminal_open(&t) < 0)
        return cli_fail("not a terminal; use vstackfs top --once");
    r = report_poll_start(&f, path, VS_NS_PER_S);
    while (r == 0) {
        enum terminal_news news;

        top_draw(&p, since_ns);
        news = terminal_wait(&t, report_poll_fd(f), vs_now_ns(&vs_clock_system) + VS_NS_PER_S);
        if (news == TERMINAL_END)
            break;
        if (news != TERMINAL_READABLE)
            continue;
        r = report_poll_take(f, &p);
        since_ns = vs_now_ns(&vs_clock_system);
    }
    terminal_close(&t);
    report_poll_stop(f);
    past_close(&p);
    return r < 0 ? top_once(a->mount, false) : 0; /* which says what is wrong */
}
