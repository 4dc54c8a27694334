/* vstackfs fsck [PATH] [--verify] [--resume] [--progress] [--json]: names the files that cannot be
 * read whole or are at risk, the parts of them, and what to do.
 *
 * Happy path: the files are listed through the mount, and then each is asked for its damage
 * (fs/mount/report/damage.h). The mount keeps nothing, so an interrupt ends the run at once, and
 * fs/admin/commands/fsck_resume.h lets the next one continue. Failure: what cannot be checked is
 * counted, and the exit code is not 0. */
#include "common/base/array.h"
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "fs/admin/commands/cli.h"
#include "fs/admin/commands/fsck_resume.h"
#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define PROGRESS_TERMINAL_NS VS_NS_PER_S
#define PROGRESS_LOG_NS      (10 * VS_NS_PER_S)

struct paths {
    char **at;
    size_t count, cap;
};

struct fsck {
    bool json, verify;
    bool is_down;               /* The metadata cannot be reached, so no file can be checked. */
    char mount[CLI_PATH_BYTES]; /* only with `verify` */
    struct paths folders;       /* not read yet */
    struct paths todo;          /* all files */
    struct fsck_resume resume;
    unsigned long long resumed; /* files that an earlier run has found intact */
    bool is_terminal, shows_progress, has_progress_line;
    int64_t progress_ns; /* time of the last progress line */
    /* numbers of files; each damaged file counts once, by its worst part */
    unsigned long long files, lost, away, degraded, unchecked;
    unsigned long long healing; /* files of which damaged fragments were found just now */
};

/* ---- progress, on standard error ---- */

static void progress_clear(struct fsck *f)
{
    if (f->has_progress_line)
        fputs("\r\033[K", stderr);
    f->has_progress_line = false;
}

static void progress_show(struct fsck *f, size_t done)
{
    int64_t now_ns = vs_now_ns(&vs_clock_system);

    if (!f->shows_progress ||
        now_ns - f->progress_ns < (f->is_terminal ? PROGRESS_TERMINAL_NS : PROGRESS_LOG_NS))
        return;
    f->progress_ns = now_ns;
    progress_clear(f);
    fprintf(stderr, "%zu of %zu files (%zu %%)%s%s", done, f->todo.count,
            100 * done / f->todo.count,
            f->resume.fd >= 0 ? "; after an interrupt, --resume continues" : "",
            f->is_terminal ? "" : "\n");
    f->has_progress_line = f->is_terminal;
}

/* ---- one file ---- */

static void print_time(unsigned long long ms, bool round_up)
{
    unsigned long long s = (ms + (round_up ? 999 : 0)) / 1000;

    printf("%02llu:%02llu:%02llu", s / 3600, s / 60 % 60, s % 60);
}

/* Print one damaged part: its times in the film, or else its bytes. */
static void print_range(const char *path, const struct vs_json *range)
{
    unsigned long long offset = cli_number(range, "offset");
    const char *state = cli_text(range, "state");

    cli_print_escaped(path);
    putchar(' ');
    if (vs_json_get(range, "to_ms") != NULL) {
        print_time(cli_number(range, "from_ms"), false);
        putchar('-');
        print_time(cli_number(range, "to_ms"), true);
    } else {
        printf("bytes %llu-%llu", offset, offset + cli_number(range, "bytes") - 1);
    }
    puts(strcmp(state, "degraded") == 0 ? "  at risk"
         : strcmp(state, "away") == 0   ? "  cannot be read until the missing nodes are back"
                                        : "  is lost");
}

static void print_file(const struct fsck *f, const char *path, struct vs_json *damage,
                       unsigned long long found)
{
    const struct vs_json *range = vs_json_first(vs_json_get(damage, "ranges"));
    bool complete = true;

    if (f->json) {
        VS_AUTO_FREE char *text = NULL;

        vs_json_set_text(damage, "path", path);
        if (f->verify)
            vs_json_set_u64(damage, "damaged_fragments", found);
        text = vs_json_print(damage, false);
        printf("%s\n%s", f->lost + f->away + f->degraded + f->healing > 1 ? "," : "",
               text != NULL ? text : "null");
        return;
    }
    for (; range != NULL; range = vs_json_next(range))
        print_range(path, range);
    (void)vs_json_get_bool(damage, "ranges_complete", &complete);
    if (!complete) {
        cli_print_escaped(path);
        puts(" has more damaged parts");
    }
    if (found > 0) {
        cli_print_escaped(path);
        printf(" has %llu damaged fragments, which will be rebuilt if enough others are intact\n",
               found);
    }
}

/* What --verify has found in one file. */
struct findings {
    unsigned long long damaged, skipped; /* fragments */
    struct vs_json *ranges; /* as in damage.h, if a reader has refused a chunk; otherwise NULL */
    bool is_lost, has_more_ranges;
};

static void findings_add_damage(struct findings *found, const struct vs_json *damage)
{
    const struct vs_json *range = vs_json_first(vs_json_get(damage, "ranges"));
    bool is_complete = true;

    if (found->ranges == NULL)
        found->ranges = vs_json_array();
    for (; range != NULL; range = vs_json_next(range)) {
        VS_AUTO_FREE char *text = vs_json_print(range, false);
        struct vs_json *copy;

        if (text != NULL && vs_json_parse(text, strlen(text), &copy) == 0)
            vs_json_add(found->ranges, copy);
    }
    (void)vs_json_get_bool(damage, "ranges_complete", &is_complete);
    found->has_more_ranges |= !is_complete;
    found->is_lost |= cli_state_is(damage, "lost");
}

/* Have the mount check all bytes of a file. Returns the exit code. */
static int verify(const struct fsck *f, uint64_t inode, struct findings *found)
{
    uint64_t from = 0;
    int r;

    do {
        CLI_AUTO_JSON struct vs_json *command = cli_request("verify", NULL), *answer = NULL;

        vs_json_set_u64(command, "inode", inode);
        vs_json_set_u64(command, "from", from);
        r = cli_command_ask(f->mount, command, &answer);
        from = 0;
        if (r == 0) {
            found->damaged += cli_number(answer, "damaged");
            found->skipped += cli_number(answer, "skipped");
            if (vs_json_get(answer, "damage") != NULL)
                findings_add_damage(found, vs_json_get(answer, "damage"));
            (void)vs_json_get_u64(answer, "next", &from);
        }
    } while (r == 0 && from > 0);
    return r;
}

static void count_state(struct fsck *f, const struct vs_json *damage, bool was_healed)
{
    if (cli_state_is(damage, "lost"))
        f->lost++;
    else if (cli_state_is(damage, "away"))
        f->away++;
    else if (cli_state_is(damage, "degraded"))
        f->degraded++;
    else if (was_healed)
        f->healing++;
}

/* Returns 0, or the exit code after an error. *ret stays NULL if the file was removed meanwhile, or
 * is none that is stored. */
static int read_damage(struct fsck *f, const char *path, struct vs_json **ret)
{
    static const char no_chunks[] = "{\"state\":\"lost\",\"ranges\":[]}";
    VS_AUTO_FREE char *text = NULL;
    int r = cli_get_attr(path, "damage", &text);

    vs_json_free(*ret);
    *ret = NULL;
    if (r == -ENOENT || r == -ENODATA)
        return 0;
    f->is_down = r == -EHOSTDOWN;
    if (r < 0)
        progress_clear(f);
    if (r == -EIO) {
        cli_fail("%s: the whole file is lost: the metadata of its chunks cannot be read", path);
        return vs_json_parse(no_chunks, strlen(no_chunks), ret) < 0;
    }
    if (r < 0)
        return cli_fail("%s: %s", path, strerror(-r));
    if (vs_json_parse(text, strlen(text), ret) < 0)
        return cli_fail_answer(path);
    return 0;
}

static bool is_unreadable(const struct vs_json *damage)
{
    return cli_state_is(damage, "lost") || cli_state_is(damage, "away");
}

/* Verify a file, and update *damage by the result. Returns the exit code. */
static int verify_update(struct fsck *f, const char *path, uint64_t inode, struct vs_json **damage,
                         unsigned long long *ret_damaged)
{
    struct findings found = { .ranges = NULL };
    int r = verify(f, inode, &found);

    *ret_damaged = found.damaged;
    if (r == 0 && found.damaged + found.skipped > 0)
        r = read_damage(f, path, damage);
    if (*damage != NULL && found.ranges != NULL && !is_unreadable(*damage)) {
        vs_json_set_text(*damage, "state", found.is_lost ? "lost" : "away");
        vs_json_set(*damage, "ranges", vs_take(&found.ranges));
        vs_json_set_bool(*damage, "ranges_complete", !found.has_more_ranges);
    }
    vs_json_free(found.ranges);
    if (r != 0 || found.skipped == 0 || !cli_state_is(*damage, "stored"))
        return r;
    progress_clear(f);
    return cli_fail("%s: its nodes could not verify %llu fragments; see vstackfs status", path,
                    found.skipped);
}

static void check_file(struct fsck *f, const char *path)
{
    struct vs_json *damage = NULL;
    unsigned long long found = 0;
    struct stat st;
    const int stat_error = stat(path, &st) < 0 ? errno : 0;
    int r;

    if (stat_error == 0 && fsck_resume_has(&f->resume, &st)) {
        f->files++;
        f->resumed++;
        return;
    }
    r = read_damage(f, path, &damage);
    if (r == 0 && damage == NULL)
        return;
    if (r == 0 && stat_error != 0)
        r = cli_fail("%s: %s", path, strerror(stat_error));
    if (r == 0 && f->verify)
        r = verify_update(f, path, st.st_ino, &damage, &found);
    f->files++;
    f->unchecked += r != 0;
    if (damage != NULL && (!cli_state_is(damage, "stored") || found > 0)) {
        count_state(f, damage, found > 0);
        progress_clear(f);
        print_file(f, path, damage, found);
        fflush(stdout);
    } else if (r == 0) {
        fsck_resume_add(&f->resume, &st);
    }
    vs_json_free(damage);
}

/* ---- all files ---- */

static void push(struct fsck *f, struct paths *p, const char *path)
{
    char *copy = strdup(path);

    if (copy == NULL || vs_array_room(p->at, p->count, p->cap) < 0) {
        free(copy);
        f->unchecked++;
        return;
    }
    p->at[p->count++] = copy;
}

static void list_folder(struct fsck *f, const char *folder)
{
    const struct dirent *e;
    DIR *dir = opendir(folder);

    if (dir == NULL) {
        f->is_down = errno == EHOSTDOWN;
        if (errno != ENOENT) {
            cli_fail("%s: %s", folder, strerror(errno));
            f->unchecked++;
        }
        return;
    }
    for (errno = 0; (e = readdir(dir)) != NULL; errno = 0) {
        VS_AUTO_FREE char *path = NULL;

        if (strcmp(e->d_name, ".") == 0 || strcmp(e->d_name, "..") == 0)
            continue;
        if (asprintf(&path, "%s/%s", folder, e->d_name) < 0)
            f->unchecked++;
        else if (e->d_type == DT_DIR || e->d_type == DT_REG)
            push(f, e->d_type == DT_DIR ? &f->folders : &f->todo, path);
    }
    if (errno != 0) {
        cli_fail("%s: %s", folder, strerror(errno));
        f->unchecked++;
    }
    closedir(dir);
}

static void check_all(struct fsck *f, const char *path, const struct stat *st)
{
    push(f, S_ISDIR(st->st_mode) ? &f->folders : &f->todo, path);
    while (f->folders.count > 0) {
        VS_AUTO_FREE char *folder = f->folders.at[--f->folders.count];

        if (!f->is_down)
            list_folder(f, folder);
    }
    for (size_t i = 0; i < f->todo.count; i++) {
        if (!f->is_down) {
            progress_show(f, i);
            check_file(f, f->todo.at[i]);
        }
        free(f->todo.at[i]);
    }
    progress_clear(f);
    free(f->folders.at);
    free(f->todo.at);
}

/* ---- the end ---- */

static int fsck_code(const struct fsck *f)
{
    if (f->lost + f->away > 0)
        return CLI_LOST;
    if (f->unchecked > 0)
        return 1;
    return f->degraded + f->healing > 0 ? CLI_DEGRADED : 0;
}

static void print_count(unsigned long long count, const char *one, const char *many)
{
    if (count > 0)
        printf(", %llu %s", count, count == 1 ? one : many);
}

static void print_sum(const struct fsck *f)
{
    unsigned long long unread = f->lost + f->away, risk = f->degraded + f->healing;

    printf("%llu file%s checked", f->files, f->files == 1 ? "" : "s");
    if (f->resumed > 0)
        printf(" (%llu before the interruption)", f->resumed);
    print_count(unread, "cannot be read whole", "cannot be read whole");
    print_count(risk, "is at risk", "are at risk");
    print_count(f->unchecked, "could not be checked", "could not be checked");
    puts(unread + risk + f->unchecked == 0 ? ": no problems found" : "");
    if (f->lost > 0)
        puts("the lost data is on no node: to restore these files, copy them in again, over the "
             "old ones or through the inbox");
    if (f->away > 0)
        puts("bring the missing nodes back; vstackfs status lists them");
    if (risk > 0)
        puts("files at risk are still readable; vstackfs status shows whether they are being "
             "repaired, and what to do");
}

static void print_sum_json(const struct fsck *f)
{
    printf(
        "],\n\"checked\":%llu,\"lost\":%llu,\"away\":%llu,\"at_risk\":%llu,\"unchecked\":%llu}\n",
        f->files, f->lost, f->away, f->degraded + f->healing, f->unchecked);
}

int cli_fsck(struct cli_args *a)
{
    char path[CLI_PATH_BYTES];
    struct fsck f = { .json = a->json, .verify = a->verify };
    struct stat st;

    snprintf(path, sizeof(path), "%s", a->mount);
    for (size_t len = strlen(path); len > 1 && path[len - 1] == '/'; len--)
        path[len - 1] = '\0';
    if (stat(path, &st) < 0)
        return cli_fail("%s: %s", path, strerror(errno));
    if (!cli_mount_of(path, f.mount))
        return cli_fail("%s: not in a V-Stack mount", path);
    if (f.json)
        fputs("{\"files\":[", stdout);
    f.is_terminal = isatty(STDERR_FILENO);
    f.shows_progress = f.is_terminal || a->progress;
    /* In a terminal, a short run shows no progress. */
    f.progress_ns = vs_now_ns(&vs_clock_system) - (f.is_terminal ? 0 : PROGRESS_LOG_NS);
    fsck_resume_open(&f.resume, path, f.verify, a->resume);
    check_all(&f, path, &st);
    fsck_resume_close(&f.resume, f.unchecked == 0);
    if (f.json)
        print_sum_json(&f);
    else
        print_sum(&f);
    return fsck_code(&f);
}
