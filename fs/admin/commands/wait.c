/* vstackfs wait FILE [--progress]: waits until the file is stored durably. The exit code is 0 only
 * then. The progress goes to standard error: in a terminal one line that changes, elsewhere a line
 * for each tenth of the file. */
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "fs/admin/commands/cli.h"
#include "fs/admin/terminal/inbox_view.h"
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#define WAIT_POLL_US     50000
#define WAIT_PROGRESS_NS (VS_NS_PER_S / 2)

struct progress {
    char mount[CLI_PATH_BYTES];
    uint64_t ino;
    struct past past;
    int64_t due_ns;
    unsigned tenths; /* that were told; only where no terminal is */
    bool has_line;   /* the cursor is in a line of ours */
};

static const struct vs_json *find_upload(const struct vs_json *live, uint64_t ino)
{
    const struct vs_json *e = vs_json_first(vs_json_get(live, "uploads"));

    while (e != NULL && past_number(e, "inode") != ino)
        e = vs_json_next(e);
    return e;
}

static void progress_print(struct progress *p, const struct vs_json *e)
{
    uint64_t size = past_number(e, "size"), whole = past_number(e, "whole_size");
    unsigned tenths = 1 + (whole > 0 ? (unsigned)((double)size / (double)whole * 10) : 0);
    bool is_terminal = isatty(STDERR_FILENO) == 1;
    struct lines l = { .width = is_terminal ? 79 : 0 };

    if (!is_terminal && tenths <= p->tenths)
        return;
    p->tenths = tenths;
    inbox_view_upload(&l, &p->past, "uploads", "path", e);
    if (is_terminal && l.text.len > 0)
        fprintf(stderr, "\r\033[K%.*s", (int)l.text.len - 1, (char *)l.text.data);
    else if (l.text.len > 0)
        fwrite(l.text.data, 1, l.text.len, stderr);
    p->has_line = is_terminal;
    vs_buf_close(&l.text);
}

static void progress_step(struct progress *p, const char *file)
{
    int64_t now_ns = vs_now_ns(&vs_clock_system);
    const struct vs_json *e;
    struct vs_json *j;
    struct stat s;

    if (now_ns < p->due_ns)
        return;
    p->due_ns = now_ns + WAIT_PROGRESS_NS;
    if (p->mount[0] == '\0' && (stat(file, &s) < 0 || !cli_mount_of(file, p->mount)))
        return;
    if (p->ino == 0)
        p->ino = s.st_ino;
    j = cli_read_report(p->mount, "live");
    if (j == NULL)
        return;
    past_add(&p->past, j, now_ns);
    e = find_upload(j, p->ino);
    if (e != NULL)
        progress_print(p, e);
}

static void progress_end(struct progress *p)
{
    if (p->has_line)
        fputc('\n', stderr);
    past_close(&p->past);
}

static bool is_one_of(const char *state, const char *const states[])
{
    while (*states != NULL && strcmp(*states, state) != 0)
        states++;
    return *states != NULL;
}

int cli_wait(struct cli_args *a)
{
    static const char *const unfinished[] = { "uploading", "staged", NULL };
    static const char *const durable[] = { "stored", "degraded", "migrating", NULL };
    struct progress p = { .ino = 0 };

    for (;;) {
        VS_AUTO_FREE char *state = cli_read_attr(a->rest[0], "state");

        if (state != NULL && is_one_of(state, unfinished)) {
            if (a->progress)
                progress_step(&p, a->rest[0]);
            usleep(WAIT_POLL_US);
            continue;
        }
        progress_end(&p);
        if (state == NULL)
            return 1;
        return is_one_of(state, durable)
                   ? 0
                   : cli_fail("%s: %s; see vstackfs status", a->rest[0], state);
    }
}
