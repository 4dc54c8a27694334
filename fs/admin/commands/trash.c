/* vstackfs trash ... and vstackfs undo: send a request to the mount (fs/mount/trash/request.h), and
 * print its response. */
#include "fs/mount/trash/trash.h"
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/base/decimal.h"
#include "common/base/hex.h"
#include "fs/admin/commands/cli.h"
#include "fs/admin/commands/work_wait.h"
#include "fs/admin/mirror/mirror_search.h"
#include "fs/admin/support/moment.h"
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>

/* ---- the request ---- */

/* Append the names of `tail` to the path. False: one is "." or "..", or the path is too long. */
static bool path_append(struct trash_request *q, const char *tail)
{
    for (tail += strspn(tail, "/"); *tail != '\0'; tail += strspn(tail, "/")) {
        size_t len = strcspn(tail, "/"), at = strlen(q->path);

        if ((len <= 2 && strspn(tail, ".") == len) || at + len + 2 > sizeof(q->path))
            return false;
        snprintf(q->path + at, sizeof(q->path) - at, "%s%.*s", at > 0 ? "/" : "", (int)len, tail);
        tail += len;
    }
    return true;
}

/* Resolve the longest part of `path` that is a directory. *ret_tail is the rest. */
static char *resolve_existing(const char *path, const char **ret_tail)
{
    VS_AUTO_FREE char *head = strdup(path);
    struct stat st;

    while (head != NULL && head[0] != '\0' && (stat(head, &st) < 0 || !S_ISDIR(st.st_mode))) {
        char *slash = strrchr(head, '/');

        *(slash != NULL ? slash : head) = '\0';
    }
    if (head == NULL)
        return NULL;
    *ret_tail = path + strlen(head);
    return realpath(head[0] != '\0' ? head : path[0] == '/' ? "/" : ".", NULL);
}

/* Find the mount, and the path in it, which need not exist. A relative path outside every mount is
 * taken from the root of the library, as `trash ls` prints it. */
static bool find_place(const struct cli_args *a, const char *path, struct trash_request *q,
                       char mount[CLI_PATH_BYTES])
{
    const char *tail = "";
    /* An empty path may be an unset variable, and must not mean the working directory. */
    VS_AUTO_FREE char *real =
        path != NULL && path[0] != '\0' ? resolve_existing(path, &tail) : NULL;
    VS_AUTO_FREE char *named = a->mount != NULL ? realpath(a->mount, NULL) : NULL;
    bool is_inside = real != NULL && cli_mount_of(real, mount) &&
                     (a->mount == NULL || (named != NULL && strcmp(named, mount) == 0));

    if (is_inside && path_append(q, real + strlen(mount)) && path_append(q, tail))
        return true;
    if (path != NULL && (is_inside || path[0] == '/' || path[0] == '\0' || !path_append(q, path))) {
        cli_fail("%s: not a path in %s", path, a->mount != NULL ? a->mount : "a V-Stack mount");
        return false;
    }
    return cli_mount(a, mount);
}

/* Returns the exit code; on 0 the caller frees *ret. */
static int ask(const char *mount, const struct trash_request *q, struct vs_json **ret)
{
    VS_AUTO_FD int fd = cli_open_control(mount, TRASH_FILE_NAME, O_RDONLY);

    if (fd < 0)
        return 1;
    if (ioctl(fd, TRASH_IOCTL, q) < 0)
        return cli_fail("%s: %s%s", mount, strerror(errno),
                        errno == ENOTTY ? "; run this on the machine that has the V-Stack mount"
                                        : "");
    return cli_control_read(fd, mount, ret);
}

/* ---- the response ---- */

static const char *plural(unsigned long long count)
{
    return count == 1 ? "" : "s";
}

void cli_trash_print_state(const struct vs_json *trash, const char *indent)
{
    const unsigned long long days = cli_number(trash, "days"), files = cli_number(trash, "files");
    char size[CLI_SIZE_BYTES], since[CLI_SIZE_BYTES];

    if (days == 0)
        printf("%strash: off", indent);
    else
        printf("%strash: keeps %llu day%s", indent, days, plural(days));
    if (days > 0 || files > 0)
        printf("; %llu file%s, %s", files, plural(files),
               cli_size(cli_number(trash, "bytes") + cli_number(trash, "small_bytes"), size));
    if (cli_number(trash, "held_files") > 0)
        printf("; %llu held (%s) for changes since %s", cli_number(trash, "held_files"),
               cli_size(cli_number(trash, "held_bytes"), size),
               cli_date((int64_t)cli_number(trash, "held_since_s"), since));
    putchar('\n');
}

static void print_entries(const struct vs_json *j, bool with_held)
{
    char date[CLI_SIZE_BYTES], size[CLI_SIZE_BYTES];

    for (const struct vs_json *e = vs_json_first(vs_json_get(j, "entries")); e != NULL;
         e = vs_json_next(e)) {
        bool is_dir = strcmp(cli_text(e, "type"), "directory") == 0;

        if (!with_held && vs_json_get_text(e, "hold") != NULL)
            continue;
        printf("%s  %-11s %10s  ", cli_date((int64_t)cli_number(e, "time_s"), date),
               cli_text(e, "change"), is_dir ? "" : cli_size(cli_number(e, "size"), size));
        cli_print_escaped(cli_text(e, "path"));
        if (vs_json_get_text(e, "hold") != NULL)
            printf("  [held: %s]%s", cli_text(e, "hold"),
                   vs_json_get(e, "alarm") != NULL ? " probable loss" : "");
        puts(is_dir ? "/" : "");
    }
}

static void print_change_list(const struct vs_json *j)
{
    for (const struct vs_json *c = vs_json_first(vs_json_get(j, "changes")); c != NULL;
         c = vs_json_next(c)) {
        bool has_failed = vs_json_get_text(c, "error") != NULL;

        printf("%-10s ", has_failed ? "FAILED" : cli_text(c, "action"));
        if (vs_json_get_text(c, "from") != NULL) {
            cli_print_escaped(cli_text(c, "from"));
            fputs(" -> ", stdout);
        }
        cli_print_escaped(cli_text(c, "path"));
        printf("%s%s\n", has_failed ? ": " : "", has_failed ? cli_text(c, "error") : "");
    }
}

static void print_last_copies(const struct vs_json *j, bool is_dry_run)
{
    const unsigned long long files = cli_number(j, "last_copies");
    const unsigned long long days = cli_number(vs_json_get(j, "trash"), "days");
    char size[CLI_SIZE_BYTES];

    if (files > 0)
        printf("the newer content of %llu file%s (%s) %s to the trash for up to %llu day%s; it "
               "may be the last copy\n",
               files, plural(files), cli_size(cli_number(j, "last_copy_bytes"), size),
               is_dry_run ? "would go" : "went", days, plural(days));
}

static void print_changes(const struct vs_json *j, bool is_dry_run)
{
    const unsigned long long changed = cli_number(j, "changed");

    print_change_list(j);
    printf("%llu change%s %s\n", changed, plural(changed), is_dry_run ? "would be made" : "made");
    print_last_copies(j, is_dry_run);
    if (changed > 0 && !is_dry_run && vs_json_get_text(j, "began") != NULL)
        printf("to take this back, run the same command with --since %s\n", cli_text(j, "began"));
    if (cli_number(vs_json_get(j, "trash"), "alarm_files") > 0 && !is_dry_run)
        puts("the trash still holds probable losses; see `vstackfs status`");
}

static bool keeps_permissions(const struct vs_json *j)
{
    for (const struct vs_json *c = vs_json_first(vs_json_get(j, "changes")); c != NULL;
         c = vs_json_next(c))
        if (vs_json_get(c, "would_widen") != NULL)
            return true;
    return false;
}

static void print_permissions_command(const char *since, const char *mount, const char *inside)
{
    char path[CLI_PATH_BYTES + TRASH_PATH_BYTES_MAX + 1], quoted[CLI_QUOTED_BYTES];

    snprintf(path, sizeof(path), "%s/%s", mount, inside);
    printf("to restore the earlier permissions too, run: vstackfs undo --permissions --since %s ",
           since);
    puts(cli_quote(path, quoted));
}

/* The command has a fixed time, because an age would reach less far back when it is run. */
static void print_permissions_remedy(const struct vs_json *j, const char *mount,
                                     const struct trash_request *q)
{
    char since[48];

    snprintf(since, sizeof(since), "@%lld.%09u", (long long)q->since_s, q->since_ns);
    if (keeps_permissions(j))
        print_permissions_command(since, mount, q->path);
}

static void print_policy(const struct vs_json *j)
{
    printf("policy: %s", cli_text(j, "policy"));
    if (vs_json_get_text(j, "policy_set_on") != NULL) {
        fputs(", set on /", stdout);
        cli_print_escaped(cli_text(j, "policy_set_on"));
    }
    putchar('\n');
}

/* A partial result is a failure. */
static int exit_code(const struct vs_json *j)
{
    const unsigned long long failed = cli_number(j, "failed"), held = cli_number(j, "left_held");
    char date[CLI_SIZE_BYTES];

    if (vs_json_get(j, "history_begins_s") != NULL)
        cli_fail("the trash has no record of the changes before %s, so only later ones were "
                 "considered",
                 cli_date((int64_t)cli_number(j, "history_begins_s"), date));
    if (failed > 0)
        cli_fail("%llu change%s could not be made", failed, plural(failed));
    if (held > 0)
        cli_fail(
            "%llu held file%s stayed; `vstackfs trash release` with the same path ends the hold",
            held, plural(held));
    return failed + held > 0 || vs_json_get(j, "history_begins_s") != NULL;
}

static bool is_in_library(const char *mount, const char *path)
{
    VS_AUTO_FD int root = open(mount, O_PATH | O_CLOEXEC);
    struct stat st;

    return root >= 0 && fstatat(root, path, &st, AT_EMPTY_PATH | AT_SYMLINK_NOFOLLOW) == 0;
}

/* `response` is NULL if the request has failed. */
static void name_backups(const char *mount, const struct trash_request *q,
                         const struct vs_json *response)
{
    const bool is_unlisted = q->verb == TRASH_LIST && response != NULL &&
                             vs_json_count(vs_json_get(response, "entries")) == 0;
    const bool is_unrestored =
        q->verb == TRASH_RESTORE && (response == NULL || cli_number(response, "changed") == 0);

    if ((is_unlisted || is_unrestored) && !is_in_library(mount, q->path))
        mirror_search_report(mount, q->path);
}

static int run(const struct cli_args *a, const char *path, struct trash_request *q)
{
    CLI_AUTO_JSON struct vs_json *j = NULL;
    char mount[CLI_PATH_BYTES];
    int code;

    q->is_dry_run = a->dry_run;
    if (a->dry_run && q->verb >= TRASH_RELEASE && q->days >= 0)
        return cli_fail("trash %s has no --dry-run; nothing was changed", a->subcommand);
    if (!find_place(a, path, q, mount))
        return 1;
    code = ask(mount, q, &j);
    name_backups(mount, q, j);
    if (code != 0)
        return code;
    if (q->verb == TRASH_POLICY && strcmp(cli_text(j, "policy"), "hold") == 0 &&
        cli_number(vs_json_get(j, "trash"), "days") == 0)
        (void)cli_fail(
            "warning: the trash is off, so this policy holds nothing; run vstackfs trash "
            "config days=365");
    if (cli_number(j, "unprotected_directories") > 0)
        (void)cli_fail(
            "warning: without a trash, the policy hold of %llu directories holds nothing",
            cli_number(j, "unprotected_directories"));
    if (a->json)
        return cli_print_json(j) != 0 ? 1 : exit_code(j);
    if (q->verb == TRASH_RESTORE || q->verb == TRASH_UNDO) {
        print_changes(j, a->dry_run);
        print_permissions_remedy(j, mount, q);
    } else if (q->verb == TRASH_POLICY) {
        print_policy(j);
    } else {
        print_entries(j, true);
        if (q->verb == TRASH_RELEASE)
            printf("%llu file%s released\n", cli_number(j, "released"),
                   plural(cli_number(j, "released")));
        if (vs_json_get(j, "deleted") != NULL)
            printf("%llu file%s deleted for good\n", cli_number(j, "deleted"),
                   plural(cli_number(j, "deleted")));
        cli_trash_print_state(vs_json_get(j, "trash"), "");
        if (q->verb == TRASH_EMPTY)
            work_report_hold(&(struct cli_args){ .mount = mount }, "no space is freed");
    }
    fflush(stdout);
    return exit_code(j);
}

/* ---- the commands ---- */

static int run_policy(struct cli_args *a)
{
    struct trash_request q = { .verb = TRASH_POLICY, .days = -1 };

    if (a->rest_count > 1) {
        q.days = trash_policy_parse(a->rest[1], strlen(a->rest[1]));
        if (q.days < 0)
            return cli_fail("%s: expected auto, hold, no-hold, off or inherit", a->rest[1]);
    }
    return run(a, a->rest[0], &q);
}

static unsigned long long count_unheld_files(const struct vs_json *listing)
{
    unsigned long long files = 0;

    for (const struct vs_json *e = vs_json_first(vs_json_get(listing, "entries")); e != NULL;
         e = vs_json_next(e))
        files += vs_json_get(e, "class") != NULL && vs_json_get(e, "hold") == NULL;
    return files;
}

/* `trash empty --dry-run` asks only for a listing. */
static int preview_empty(const struct cli_args *a)
{
    struct trash_request q = { .verb = TRASH_LIST };
    CLI_AUTO_JSON struct vs_json *j = NULL;
    const struct vs_json *trash;
    char mount[CLI_PATH_BYTES];
    unsigned long long files;

    if (!find_place(a, a->rest[0], &q, mount) || ask(mount, &q, &j) != 0)
        return 1;
    trash = vs_json_get(j, "trash");
    files = cli_number(trash, "files") - cli_number(trash, "held_files");
    if (q.path[0] != '\0')
        files = count_unheld_files(j);
    if (a->json) {
        vs_json_set_bool(j, "dry_run", true);
        vs_json_set_u64(j, "would_delete_files", files);
        return cli_print_json(j);
    }
    print_entries(j, false);
    printf("%llu file%s would be deleted for good\n", files, plural(files));
    cli_trash_print_state(trash, "");
    return 0;
}

int cli_trash(struct cli_args *a)
{
    struct trash_request q = { .verb = strcmp(a->subcommand, "ls") == 0        ? TRASH_LIST
                                       : strcmp(a->subcommand, "restore") == 0 ? TRASH_RESTORE
                                       : strcmp(a->subcommand, "release") == 0 ? TRASH_RELEASE
                                                                               : TRASH_EMPTY };

    q.only_alarm = a->only_damaged;
    if (a->dry_run && strcmp(a->subcommand, "empty") == 0)
        return preview_empty(a);
    return strcmp(a->subcommand, "policy") == 0 ? run_policy(a) : run(a, a->rest[0], &q);
}

int cli_trash_config(struct cli_args *a)
{
    struct trash_request q = { .verb = TRASH_CONFIG, .days = -1 };

    if (a->rest_count > 0 && strcmp(a->rest[0], "clock=now") == 0) {
        q = (struct trash_request){ .verb = TRASH_CLOCK };
    } else if (a->rest_count > 0) {
        const char *pos = strncmp(a->rest[0], "days=", 5) == 0 ? a->rest[0] + 5 : "";
        uint64_t days;

        if (vs_decimal(&pos, TRASH_DAYS_MAX, &days) < 0 || *pos != '\0')
            return cli_fail("%s: expected days=N, with N from 0 (off) to %u", a->rest[0],
                            TRASH_DAYS_MAX);
        q.days = (int32_t)days;
    }
    return run(a, NULL, &q);
}

/* The alarm has ended, so each command names one file. */
static void print_permissions_remedy_of(const struct vs_json *change, const char *mount)
{
    const char *hex = vs_json_get_text(change, "path_hex");
    char path[TRASH_PATH_BYTES_MAX + 1] = "";

    if (hex == NULL)
        snprintf(path, sizeof(path), "%s", cli_text(change, "path"));
    else if (strlen(hex) / 2 >= sizeof(path) ||
             vs_hex_bytes(hex, (uint8_t *)path, strlen(hex) / 2) < 0)
        return;
    print_permissions_command(cli_text(change, "since"), mount, path);
}

/* Returns the exit code. */
static int check_is_known(const char *operand, const char *mount, const struct trash_request *undo)
{
    struct trash_request list = { .verb = TRASH_LIST };
    CLI_AUTO_JSON struct vs_json *listing = NULL;

    memcpy(list.path, undo->path, sizeof(list.path));
    if (is_in_library(mount, list.path))
        return 0;
    if (ask(mount, &list, &listing) != 0)
        return 1;
    if (vs_json_count(vs_json_get(listing, "entries")) == 0)
        return cli_fail("%s: not in the library or in its trash", operand);
    return 0;
}

static int undo_damaged(const struct cli_args *a, struct trash_request q)
{
    CLI_AUTO_JSON struct vs_json *j = NULL, *report = vs_json_object(), *undos = vs_json_array();
    char mount[CLI_PATH_BYTES];
    unsigned long long files;
    int code;

    q.verb = TRASH_UNDO_DAMAGE;
    q.is_dry_run = a->dry_run;
    if (!find_place(a, a->rest[0], &q, mount) || check_is_known(a->rest[0], mount, &q) != 0 ||
        ask(mount, &q, &j) != 0)
        return 1;
    files = cli_number(j, "damaged_files");
    if (a->json) {
        code = exit_code(j);
        if (files > 0)
            vs_json_add(undos, vs_take(&j));
        vs_json_set(report, "undos", vs_take(&undos));
        return cli_print_json(report) | code;
    }
    print_change_list(j);
    printf("damaged files: %llu%s\n", files, a->dry_run ? "; nothing was changed" : "");
    print_last_copies(j, a->dry_run);
    for (const struct vs_json *c = vs_json_first(vs_json_get(j, "changes")); c != NULL;
         c = vs_json_next(c))
        if (vs_json_get(c, "since") != NULL)
            print_permissions_remedy_of(c, mount);
    fflush(stdout);
    return exit_code(j);
}

int cli_undo(struct cli_args *a)
{
    struct trash_request q = { .verb = TRASH_UNDO,
                               .is_forced = a->force,
                               .may_widen = a->permissions };
    const int64_t now_ns = vs_real_ns(&vs_clock_system);
    const struct timespec now = { now_ns / VS_NS_PER_S, now_ns % VS_NS_PER_S };
    struct timespec since;

    if (moment_parse(a->since, now, &since) < 0)
        return cli_fail("--since %s: expected an age such as 90s, 5m, 2h or 3d, or a date such as "
                        "'2026-03-01 14:30'",
                        a->since);
    if (since.tv_sec > now.tv_sec)
        return cli_fail("--since %s: that is in the future; a date is in local time", a->since);
    q.since_s = since.tv_sec;
    q.since_ns = (uint32_t)since.tv_nsec;
    return a->only_damaged ? undo_damaged(a, q) : run(a, a->rest[0], &q);
}
