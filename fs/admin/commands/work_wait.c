/* work_wait: the polling loop of --wait, and its output. */
#include "fs/admin/commands/work_wait.h"
#include "common/base/clock.h"
#include "meta/report/hold_advice.h"
#include <stdio.h>
#include <unistd.h>

#define POLL_S        1
#define LINE_EVERY_MS 60000 /* without a terminal */

struct display {
    bool is_terminal;
    unsigned tenth; /* of the last line, from 1; 0: the total was not known */
    uint64_t due_ms;
};

static void display_update(struct display *d, const struct work *w, uint64_t elapsed_ms)
{
    const unsigned tenth = w->total > 0 ? 1 + (unsigned)(w->done * 10 / w->total) : 0;
    struct lines l = { .width = d->is_terminal ? 79 : 0 };

    if (!d->is_terminal && tenth == d->tenth && elapsed_ms < d->due_ms)
        return;
    d->tenth = tenth;
    d->due_ms = elapsed_ms + LINE_EVERY_MS;
    work_view_line(&l, w);
    if (d->is_terminal && l.text.len > 0) /* The cursor is left where an error can follow. */
        fprintf(stderr, "\033[K%.*s\r", (int)l.text.len - 1, (char *)l.text.data);
    else if (l.text.len > 0)
        fwrite(l.text.data, 1, l.text.len, stderr);
    vs_buf_close(&l.text);
}

static int work_wait(const struct cli_args *a, struct work *w)
{
    const int64_t began_ns = vs_now_ns(&vs_clock_system);
    struct display d = { .is_terminal = isatty(STDERR_FILENO) == 1 };
    enum work_state state;

    fflush(stdout);
    for (;;) {
        const uint64_t elapsed_ms =
            (uint64_t)(vs_now_ns(&vs_clock_system) - began_ns) / VS_NS_PER_MS;
        CLI_AUTO_JSON struct vs_json *status = NULL;

        if (cli_read_state(a, &status) != 0)
            return cli_fail("stopped waiting; the work may be incomplete");
        state = work_step(w, status, elapsed_ms);
        display_update(&d, w, elapsed_ms);
        if (state != WORK_RUNNING)
            break;
        sleep(POLL_S);
    }
    if (d.is_terminal)
        fputc('\n', stderr);
    if (state == WORK_COMPLETE)
        return 0;
    cli_fail("the work is incomplete: %s; %s", w->obstacle,
             w->is_held ? HOLD_ADVICE : "`vstackfs status` shows its state and what to do");
    return CLI_DEGRADED;
}

void work_report_hold(const struct cli_args *a, const char *effect)
{
    CLI_AUTO_JSON struct vs_json *status = NULL;
    struct cli_args source = *a;
    char path[CLI_PATH_BYTES + sizeof("/.vstack/status")];

    if (source.cluster != NULL) {
        source.mount = NULL;
    } else {
        snprintf(path, sizeof(path), "%s/.vstack/status", source.mount);
        if (access(path, R_OK) < 0) /* The command has succeeded, so this is no error. */
            return;
    }
    if (cli_read_state(&source, &status) == 0 && work_view_has_hold(status))
        printf("a deletion hold is active, so %s; " HOLD_ADVICE "\n", effect);
}

int work_wait_node(const struct cli_args *a, enum work_kind kind, const char *node)
{
    struct work w = { .kind = kind, .node = node };
    struct cli_args source = *a;
    char option[CLI_OPTION_BYTES];
    int r;

    if (source.cluster != NULL) /* It has decided where the change went, too. */
        source.mount = NULL;
    r = work_wait(&source, &w);
    if (r == 0 && kind == WORK_DRAIN)
        printf("%s is empty; now run `vstackfs node remove %s%s`\n", node, node,
               cli_library_option(&source, option));
    return r;
}

int work_wait_recode(const struct cli_args *a, const char *path)
{
    struct work w = { .kind = WORK_RECODE };
    struct cli_args source = *a;
    char mount[CLI_PATH_BYTES];

    if (!cli_mount_of(path, mount))
        return cli_fail("%s: not in a V-Stack mount", path);
    source.mount = mount;
    source.cluster = NULL;
    return work_wait(&source, &w);
}

int work_wait_scrub(const struct cli_args *a, const struct vs_json *before,
                    const struct vs_json *asked)
{
    struct work w = { .kind = WORK_SCRUB, .before = before, .asked = asked };
    int r = work_wait(a, &w);

    if (w.damaged > 0)
        cli_fail("damaged fragments found: %llu, on %s; they are rebuilt from the other disks, and "
                 "the line \"scrub\" of `vstackfs status` says when that is done",
                 (unsigned long long)w.damaged, w.damaged_nodes);
    if (w.skipped > 0)
        cli_fail("disks not scrubbed: %llu; `vstackfs status` shows their state",
                 (unsigned long long)w.skipped);
    return r == 0 && w.damaged + w.skipped > 0 ? CLI_DEGRADED : r;
}
