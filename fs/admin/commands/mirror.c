/* vstackfs mirror SOURCE DEST: runs fs/admin/copy/mirror.h, and prints its result. */
#include "fs/admin/copy/mirror.h"
#include "common/base/cleanup.h"
#include "common/base/list.h"
#include "fs/admin/commands/cli.h"
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>

#define TIME_S_MAX (INT64_C(36500) * 86400)

struct command {
    struct mirror mirror;
    struct vs_json *events[MIRROR_EVENTS]; /* with --json */
    struct vs_json *restore;               /* with --json and --restore */
};

static const char *const event_words[MIRROR_EVENTS] = { "failed",  "busy",    "foreign",
                                                        "damaged", "expired", "planned" };
static atomic_bool is_stopped;

static void stop(int signal_number)
{
    (void)signal_number;
    is_stopped = true;
}

static void on_event(struct mirror *m, enum mirror_event event, const char *path, const char *text)
{
    struct vs_json *list = vs_container_of(m, struct command, mirror)->events[event];

    if (list != NULL) {
        struct vs_json *j = vs_json_object();

        vs_json_set_text(j, "path", path);
        vs_json_set_text(j, "reason", text);
        vs_json_add(list, j);
        return;
    }
    cli_print_escaped(path);
    printf(": %s: ", event_words[event]);
    cli_print_escaped(text);
    putchar('\n');
    fflush(stdout);
}

static int print_json(struct command *c, bool is_complete)
{
    CLI_AUTO_JSON struct vs_json *j = vs_json_object();
    const struct mirror *m = &c->mirror;

    vs_json_set_bool(j, "complete", is_complete && !m->is_dry_run);
    vs_json_set_bool(j, "dry_run", m->is_dry_run);
    if (c->restore != NULL)
        vs_json_set(j, "restore", vs_take(&c->restore));
    if (m->hold != NULL)
        vs_json_set_text(j, "hold", m->hold);
    else if (m->frozen > 0)
        vs_json_set_text(j, "hold", MIRROR_TRASH_HOLD_TEXT);
    vs_json_set_u64(j, "frozen", m->frozen);
    if (m->snapshot[0] != '\0')
        vs_json_set_text(j, "snapshot", m->snapshot);
    vs_json_set_u64(j, "files", m->source.files);
    vs_json_set_u64(j, "bytes", m->source.bytes);
    vs_json_set_u64(j, "copied", m->copied);
    vs_json_set_u64(j, "written_bytes", m->written_bytes);
    vs_json_set_u64(j, "renamed", m->renamed);
    vs_json_set_u64(j, "removed", m->removed);
    vs_json_set_u64(j, "verified", m->verified);
    vs_json_set_u64(j, "expired_runs", m->expired);
    for (unsigned i = 0; i < MIRROR_EVENTS; i++)
        vs_json_set(j, event_words[i], vs_take(&c->events[i]));
    return cli_print_json(j);
}

static void print_text(const struct mirror *m, bool is_complete)
{
    char size[CLI_SIZE_BYTES];

    if (m->is_dry_run)
        fputs("dry run, nothing was changed: ", stdout);
    printf("%" PRIu64 " file%s: %" PRIu64 " copied (%s), %" PRIu64 " renamed, %" PRIu64
           " removed, %" PRIu64 " verified\n",
           m->source.files, m->source.files == 1 ? "" : "s", m->copied,
           cli_size(m->written_bytes, size), m->renamed, m->removed, m->verified);
    fflush(stdout);
    if (m->frozen > 0 && mirror_may_delete(m))
        (void)cli_fail("not complete: earlier copies that stay for now: %" PRIu64
                       "; " MIRROR_TRASH_HOLD_TEXT,
                       m->frozen);
    else if (!is_complete)
        (void)cli_fail("not complete, so deleting and replacing wait for a later run: %s",
                       m->hold != NULL ? m->hold
                       : is_stopped    ? "interrupted"
                                       : "see the errors above");
}

/* False: it is invalid. */
static bool parse_time(const char *text, int64_t *ret)
{
    if (text == NULL || vs_conf_seconds(text, TIME_S_MAX, ret) == 0)
        return true;
    (void)cli_fail("%s: not a time such as 12h or 30d", text);
    return false;
}

/* Returns the exit code. */
static int update(struct command *c, const struct cli_args *a, const char *source,
                  const char *destination)
{
    const struct sigaction on_stop = { .sa_handler = stop, .sa_flags = SA_RESTART | SA_RESETHAND };
    struct mirror *m = &c->mirror;
    int code;

    sigaction(SIGINT, &on_stop, NULL);
    sigaction(SIGTERM, &on_stop, NULL);
    for (unsigned i = 0; a->json && i < MIRROR_EVENTS; i++)
        c->events[i] = vs_json_array();
    code = mirror_open(m, source, destination);
    if (code == 0) {
        code = mirror_run(m);
        if (!a->json)
            print_text(m, code == 0);
    }
    if (a->json)
        code |= print_json(c, code == 0);
    mirror_close(m);
    return code == 0 && m->events[MIRROR_DAMAGED] > 0 ? CLI_DEGRADED : code;
}

/* The mirror is only read until the library has all its files. Returns the exit code. */
static int restore(struct command *c, const struct cli_args *a)
{
    const char *mirror = a->rest[0], *library = a->rest[1];
    const int restored = cli_restore_mirror(a, a->json ? &c->restore : NULL);
    int code;

    if (a->dry_run || (restored != 0 && restored != CLI_DEGRADED)) {
        CLI_AUTO_JSON struct vs_json *j = vs_json_object();

        vs_json_set_bool(j, "complete", false);
        vs_json_set_bool(j, "dry_run", a->dry_run);
        if (c->restore != NULL)
            vs_json_set(j, "restore", vs_take(&c->restore));
        return a->json && cli_print_json(j) != 0 ? 1 : restored;
    }
    c->mirror.adopts = true;
    code = update(c, a, library, mirror);
    if (code == 1)
        return cli_fail("all files are restored, but the mirror was not updated; run vstackfs "
                        "mirror --adopt %s %s",
                        library, mirror);
    return code != 0 ? code : restored;
}

int cli_mirror(struct cli_args *a)
{
    struct command c = { .mirror = { .verifies = a->verify,
                                     .is_new = a->is_new,
                                     .adopts = a->adopt,
                                     .is_dry_run = a->dry_run,
                                     .is_confirmed = a->yes,
                                     .bytes_per_s = a->bwlimit,
                                     .report = on_event,
                                     .source.is_stopped = &is_stopped } };
    struct mirror *m = &c.mirror;

    if (a->overdue != NULL && strcmp(a->overdue, "never") == 0)
        m->overdue_s = MIRROR_NEVER;
    else if (!parse_time(a->overdue, &m->overdue_s))
        return 2;
    if (!parse_time(a->keep, &m->keep_s))
        return 2;
    m->is_keep_in_minutes = a->keep != NULL && strchr(a->keep, 'm') != NULL;
    if (a->forget && (a->dry_run || a->restore)) {
        (void)cli_fail("--forget does not go with --dry-run or --restore; nothing was changed");
        return 2;
    }
    if (a->forget)
        return mirror_forget(a->rest[0], a->rest[1]);
    return a->restore ? restore(&c, a) : update(&c, a, a->rest[0], a->rest[1]);
}
