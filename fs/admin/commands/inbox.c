/* vstackfs inbox ls|watch|publish|cancel: lists the files in the inbox and why they are there,
 * shows them until told otherwise, publishes one now, or removes one.
 *
 * In a terminal `watch` draws a bar for each upload; elsewhere it prints a line for each change. */
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "fs/admin/commands/cli.h"
#include "fs/admin/terminal/inbox_view.h"
#include "fs/admin/terminal/report_poll.h"
#include "fs/admin/terminal/terminal.h"
#include <stdio.h>
#include <string.h>

#define WATCH_PAUSE_MS 500

/* Print the lines and free them. */
static void print_lines(struct lines *l)
{
    if (l->text.len > 0) /* Without text there is no memory, and fwrite() takes no NULL. */
        fwrite(l->text.data, 1, l->text.len, stdout);
    vs_buf_close(&l->text);
}

static void inbox_print(const struct vs_json *list, const char *key)
{
    struct lines l = { .count = 0 };

    for (const struct vs_json *e = vs_json_first(vs_json_get(list, key)); e != NULL;
         e = vs_json_next(e))
        inbox_view_entry(&l, e);
    print_lines(&l);
}

int cli_inbox_ls(struct cli_args *a)
{
    VS_AUTO_FREE char *text = a->json ? cli_read_control(a->mount, "inbox") : NULL;
    CLI_AUTO_JSON struct vs_json *j = a->json ? NULL : cli_read_report(a->mount, "inbox");

    if (text == NULL && j == NULL)
        return 1;
    fputs(text != NULL ? text : "", stdout);
    inbox_print(j, "files");
    inbox_print(j, "results");
    return 0;
}

/* ---- watch ---- */

/* Print changes until the inbox is empty, or for ever. Returns the exit code. */
static int watch_lines(const char *mount, bool until_empty)
{
    struct vs_json *before = NULL, *now;

    while ((now = cli_read_report(mount, "inbox")) != NULL) {
        struct lines l = { .count = 0 };
        bool ends = until_empty && inbox_view_is_empty(now);

        inbox_view_changes(&l, before, now);
        print_lines(&l);
        fflush(stdout); /* who reads a pipe hears of it now */
        vs_json_free(before);
        before = now;
        if (ends)
            break;
        usleep(WATCH_PAUSE_MS * 1000);
    }
    vs_json_free(before);
    return now != NULL ? 0 : 1;
}

static void watch_draw(const struct past *p)
{
    struct lines l = { .count = 0 };
    unsigned rows;

    terminal_size(&l.width, &rows);
    if (p->count > 0)
        inbox_view(&l, p, rows);
    else
        lines_add(&l, "The mount has not responded yet. q: quit");
    terminal_draw(&l);
    vs_buf_close(&l.text);
}

/* Draw until a key is pressed or the inbox is empty. Returns 0, or the error of the last report. */
static int watch_window(struct terminal *t, struct report_poll *f, struct past *p, bool until_empty)
{
    int r = 0;

    while (r == 0 && !(until_empty && p->count > 0 && inbox_view_is_empty(past_now(p)))) {
        enum terminal_news news;

        watch_draw(p);
        news = terminal_wait(t, report_poll_fd(f), INT64_MAX);
        if (news == TERMINAL_END)
            break;
        if (news == TERMINAL_READABLE)
            r = report_poll_take(f, p);
    }
    return r;
}

int cli_inbox_watch(struct cli_args *a)
{
    char path[CLI_PATH_BYTES + 16];
    struct past p = { .count = 0 };
    struct lines l = { .count = 0 };
    struct report_poll *f = NULL;
    struct terminal t;
    int r;

    if (terminal_open(&t) < 0)
        return watch_lines(a->mount, a->until_empty);
    snprintf(path, sizeof(path), "%s/.vstack/inbox", a->mount);
    r = report_poll_start(&f, path, WATCH_PAUSE_MS * VS_NS_PER_MS);
    if (r == 0)
        r = watch_window(&t, f, &p, a->until_empty);
    terminal_close(&t);
    report_poll_stop(f);
    if (p.count > 0) { /* What was seen last stays in the window. */
        terminal_size(&l.width, &(unsigned){ 0 });
        inbox_view(&l, &p, 10);
        print_lines(&l);
    }
    past_close(&p);
    if (r < 0) /* Say what is wrong. */
        vs_json_free(cli_read_report(a->mount, "inbox"));
    return r < 0 ? 1 : 0;
}

int cli_inbox_change(struct cli_args *a)
{
    const char *command = strcmp(a->subcommand, "publish") == 0 ? "inbox-publish" : "inbox-cancel";
    CLI_AUTO_JSON struct vs_json *cmd = cli_request(command, "name", a->rest[0], NULL);

    return cli_command_ask(a->mount, cmd, NULL);
}
