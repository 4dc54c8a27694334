/* mirror_kept: the replaced and deleted files of a mirror. A plain disk has one directory of them
 * for each run, whose name begins with the time; a library has its trash. */
#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "fs/admin/copy/mirror.h"
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#define KEPT            "kept"
#define TIME_FORMAT     "%Y-%m-%dT%H%M%SZ"
#define DESCRIPTORS_MAX 32
#define DAY_S           86400
#define RUN_NAME_BYTES  48

/* The kept files of some runs. */
struct tally {
    uint64_t files, bytes;
};

/* What a visit of the kept runs needs. */
struct expiry {
    int64_t from_s, before_s; /* It concerns the runs of this period. */
    struct tally tally;
};

typedef int visit_fn(struct mirror *m, int dir, const char *name, struct expiry *x);

static int64_t now_s(void)
{
    return vs_real_ns(&vs_clock_system) / VS_NS_PER_S;
}

/* A clock that is behind must not make the kept files of this run look old. */
static void name_run(const struct mirror *m, uint64_t run, char ret[RUN_NAME_BYTES])
{
    const time_t time_s = (time_t)m->settings.clock.seen_s;
    char date[24] = "";
    struct tm tm;

    if (gmtime_r(&time_s, &tm) != NULL)
        strftime(date, sizeof(date), TIME_FORMAT, &tm);
    snprintf(ret, RUN_NAME_BYTES, "%s-%" PRIu64, date, run);
}

/* ---- keeping ---- */

/* Create the directories of `path` below `root`. Returns a descriptor of the last one. */
static int make_path(int root, const char *path)
{
    int fd = copy_open_directory(root, "", false);

    while (fd >= 0 && *path != '\0') {
        const size_t len = strcspn(path, "/");
        VS_AUTO_FD int parent = fd;
        char name[COPY_NAME_BYTES];

        snprintf(name, sizeof(name), "%.*s", (int)len, path);
        fd = mkdirat(parent, name, 0700) < 0 && errno != EEXIST
                 ? -errno
                 : copy_open_directory(parent, name, false);
        path += len + (path[len] == '/');
    }
    return fd;
}

int mirror_retire(struct mirror *m, int dir, const char *name, const char *path)
{
    VS_AUTO_FD int run = -1, to = -1;
    char run_name[RUN_NAME_BYTES];

    VS_ASSERT(m->hold == NULL && !m->is_dry_run);
    if (m->target.library.status != NULL)
        return unlinkat(dir, name, 0) < 0 ? -errno : 0;
    if (m->kept[0] == '\0') {
        (void)clock_gap_observe(&m->settings.clock, now_s());
        name_run(m, m->mark.runs, run_name);
        snprintf(m->kept, sizeof(m->kept), KEPT "/%s", run_name);
    }
    run = make_path(m->state, m->kept);
    to = run < 0 ? run : make_path(run, path);
    return to < 0 ? to : renameat(dir, name, to, name) < 0 ? -errno : 0;
}

/* Call `visit` for each name in a directory of COPY_MIRROR_DIRECTORY. */
static void visit_all(struct mirror *m, const char *directory, visit_fn *visit, struct expiry *x)
{
    VS_AUTO_FD int dir = m->state < 0 ? m->state : copy_open_directory(m->state, directory, false);
    VS_AUTO_FREE struct dirent **names = NULL;
    const int count = dir >= 0 ? scandirat(dir, ".", &names, NULL, NULL) : 0;
    int r = count < 0 ? -errno : dir < 0 && dir != -ENOENT ? dir : 0;
    char why[VS_WHY_BYTES];

    for (int i = 0; i < count; i++) {
        if (r == 0 && names[i]->d_name[0] != '.')
            r = visit(m, dir, names[i]->d_name, x);
        free(names[i]);
    }
    if (r == 0)
        return;
    (void)vs_explain(r, why, "cannot clean up " COPY_MIRROR_DIRECTORY "/%s: %s", directory,
                     strerror(-r));
    m->events[MIRROR_FAILED]++;
    m->report(m, MIRROR_FAILED, m->target.sources->path, why);
}

/* An interrupted run may have staged the only copy of a file that was deleted since. */
static int retire_staged(struct mirror *m, int dir, const char *name, struct expiry *x)
{
    (void)x;
    if (!mirror_may_delete(m)) /* A signal has arrived. */
        return 0;
    return mirror_retire(m, dir, name, COPY_MIRROR_DIRECTORY);
}

void mirror_retire_staged(struct mirror *m)
{
    char temporary[COPY_NAME_BYTES];

    copy_temporary_name("", "", temporary);
    (void)unlinkat(m->stage, temporary, 0);
    visit_all(m, MIRROR_STAGED_NAME, retire_staged, NULL);
}

/* ---- expiring ---- */

static struct tally walked; /* nftw() passes no argument to its function. */

static int count_entry(const char *path, const struct stat *st, int type, struct FTW *position)
{
    (void)path, (void)position;
    if (type != FTW_NS && !S_ISDIR(st->st_mode)) {
        walked.files++;
        walked.bytes += (uint64_t)st->st_size;
    }
    return 0;
}

static int remove_entry(const char *path, const struct stat *st, int type, struct FTW *position)
{
    (void)count_entry(path, st, type, position);
    return remove(path);
}

static int walk_run(int dir, const char *name, bool deletes, struct tally *ret)
{
    char path[COPY_FD_PATH_BYTES + COPY_NAME_BYTES], top[COPY_FD_PATH_BYTES];

    walked = (struct tally){ 0 };
    snprintf(path, sizeof(path), "%s/%s", copy_fd_path(dir, top), name);
    if (nftw(path, deletes ? remove_entry : count_entry, DESCRIPTORS_MAX,
             FTW_DEPTH | FTW_PHYS | FTW_MOUNT) != 0)
        return -errno;
    *ret = walked;
    return 0;
}

static bool is_run_within(const char *name, const struct expiry *x)
{
    struct tm tm = { 0 };

    return strptime(name, TIME_FORMAT "-", &tm) != NULL && timegm(&tm) >= x->from_s &&
           timegm(&tm) < x->before_s;
}

/* Return the time before which kept files are older than `keep_s`. */
static int64_t expiry_limit_s(const struct mirror *m, int64_t keep_s)
{
    return clock_gap_proven_s(&m->settings.clock, now_s(), keep_s) - keep_s;
}

static int expire_run(struct mirror *m, int dir, const char *name, struct expiry *x)
{
    char path[2 * CLI_PATH_BYTES], text[VS_WHY_BYTES], size[CLI_SIZE_BYTES];
    struct tally tally = { 0 };
    int r;

    if (!is_run_within(name, x))
        return 0;
    r = walk_run(dir, name, !m->is_dry_run, &tally);
    if (r < 0)
        return r;
    snprintf(path, sizeof(path), "%s/" COPY_MIRROR_DIRECTORY "/" KEPT "/%s",
             m->target.sources->path, name);
    vs_why_printf(text, "old files: %" PRIu64 ", %s", tally.files, cli_size(tally.bytes, size));
    m->expired++;
    m->report(m, MIRROR_EXPIRED, path, text);
    return 0;
}

void mirror_expire(struct mirror *m)
{
    struct expiry x = { .from_s = INT64_MIN };

    VS_ASSERT(m->hold == NULL);
    (void)clock_gap_observe(&m->settings.clock, now_s()); /* It may have jumped during the run. */
    x.before_s = expiry_limit_s(m, m->settings.keep_s);
    visit_all(m, KEPT, expire_run, &x);
}

/* ---- the clock ---- */

static int redate_run(struct mirror *m, int dir, const char *name, struct expiry *x)
{
    char right[RUN_NAME_BYTES];

    if (!is_run_within(name, x))
        return 0;
    name_run(m, strtoull(strrchr(name, '-') + 1, NULL, 10), right);
    return copy_rename(dir, name, right);
}

void mirror_observe_clock(struct mirror *m)
{
    struct clock_gap *clock = &m->settings.clock;
    struct expiry wrong = { .from_s = clock->end_s, .before_s = INT64_MAX };
    const enum clock_gap_event event = clock_gap_observe(clock, now_s());

    if (event == CLOCK_JUMPED && m->target.library.status == NULL)
        (void)cli_fail("warning: by this machine's clock the last run was %" PRId64 " days ago; in "
                       "case that is wrong, these days do not yet count for the kept files",
                       (clock->end_s - clock->start_s) / DAY_S);
    if (event == CLOCK_RETURNED && !m->is_dry_run)
        visit_all(m, KEPT, redate_run, &wrong);
}

/* ---- the option --keep ---- */

static int count_run(struct mirror *m, int dir, const char *name, struct expiry *x)
{
    struct tally tally = { 0 };
    const int r = is_run_within(name, x) ? walk_run(dir, name, false, &tally) : 0;

    (void)m;
    x->tally.files += tally.files;
    x->tally.bytes += tally.bytes;
    return r;
}

static void warn_of_short_trash(const struct mirror *m)
{
    const struct copy_library *l = &m->target.library;
    const int64_t days = (int64_t)cli_number(vs_json_get(l->status, "trash"), "days");
    const int64_t wanted = (m->settings.keep_s + DAY_S - 1) / DAY_S;

    if (days == 0)
        (void)cli_fail("warning: %s has no trash, so it keeps no replaced or deleted files; run "
                       "vstackfs trash config days=%" PRId64 " --mount %s",
                       l->mount, wanted, l->mount);
    else if (m->keep_s != 0 && days != wanted)
        (void)cli_fail("warning: --keep has no effect on a library, whose trash keeps %" PRId64
                       " days; run vstackfs trash config days=%" PRId64 " --mount %s",
                       days, wanted, l->mount);
}

int mirror_choose_keep(struct mirror *m)
{
    const int64_t earlier_s = m->settings.keep_s;
    struct expiry x = { .from_s = expiry_limit_s(m, earlier_s) };
    char size[CLI_SIZE_BYTES];

    if (m->keep_s != 0)
        m->settings.keep_s = m->keep_s;
    if (m->target.library.status != NULL) {
        warn_of_short_trash(m);
        return 0;
    }
    if (m->settings.keep_s < DAY_S)
        (void)cli_fail("warning: old files are kept for less than a day (%" PRId64
                       " s); the unit m "
                       "means minutes, and a year is --keep 365d",
                       m->settings.keep_s);
    x.before_s = expiry_limit_s(m, m->settings.keep_s);
    if (m->settings.keep_s < earlier_s)
        visit_all(m, KEPT, count_run, &x);
    if (x.tally.files == 0 || m->is_confirmed || m->is_dry_run)
        return 0;
    (void)cli_fail("the shorter --keep deletes old files for good: %" PRIu64 ", %s", x.tally.files,
                   cli_size(x.tally.bytes, size));
    if (cli_can_ask())
        return cli_confirm() ? 0 : cli_fail("nothing was changed");
    if (m->is_keep_in_minutes) {
        (void)cli_fail("warning: the earlier time still applies; if you meant minutes, add --yes");
        m->settings.keep_s = earlier_s;
    }
    return 0;
}
