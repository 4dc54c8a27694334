/* mirror_kept: the replaced and deleted files of a mirror. A plain disk has one directory of them
 * for each run, whose name begins with the time; a library has its trash. */
#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/os/free_space.h"
#include "fs/admin/copy/trash.h"
#include "fs/admin/mirror/mirror.h"
#include "fs/admin/mirror/mirror_encrypted.h"
#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#define KEPT            "kept"
#define TIME_FORMAT     "%Y-%m-%dT%H%M%SZ"
#define DESCRIPTORS_MAX 32
#define DAY_S           86400
#define RUN_NAME_BYTES  48
#define NAMED_FILES_MAX 20
#define CATCH_UPS_MAX   720 /* Each takes up to 10 s. */

/* The kept files of some runs. */
struct tally {
    uint64_t files, bytes;
};

/* What a visit of the kept runs needs. */
struct expiry {
    int64_t from_s, before_s; /* It concerns the runs of this period. */
    struct tally tally;
    uint64_t wanted_bytes; /* An expiry ends when it has freed so much. */
    unsigned names_left;   /* A count names so many files. */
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

/* A source with a trash has raised no alarm for this change, or its owner has released it. */
static int retire_to_trash(const struct mirror *m, int dir, const char *name)
{
    const bool is_judged = cli_number(vs_json_get(m->source.library.status, "trash"), "days") > 0;
    struct stat st;

    if (is_judged && fstatat(dir, name, &st, AT_SYMLINK_NOFOLLOW) == 0 && st.st_nlink == 1)
        mirror_announce_deletion(m->target.library.mount, st.st_ino);
    return unlinkat(dir, name, 0) < 0 ? -errno : 0;
}

int mirror_retire(struct mirror *m, int dir, const char *name, const char *path)
{
    VS_AUTO_FD int run = -1, to = -1;
    char run_name[RUN_NAME_BYTES];

    VS_ASSERT(m->hold == NULL && !m->is_dry_run);
    if (m->target.library.status != NULL)
        return retire_to_trash(m, dir, name);
    if (m->kept[0] == '\0') {
        (void)clock_gap_observe(&m->settings.clock, now_s());
        name_run(m, m->mark.runs, run_name);
        snprintf(m->kept, sizeof(m->kept), KEPT "/%s", run_name);
    }
    run = make_path(m->state, m->kept);
    to = run < 0 ? run : make_path(run, path);
    return to < 0 ? to : renameat(dir, name, to, name) < 0 ? -errno : 0;
}

/* Call `visit` for each name in a directory of COPY_MIRROR_DIRECTORY; for runs, oldest first. */
static void visit_all(struct mirror *m, const char *directory, visit_fn *visit, struct expiry *x)
{
    VS_AUTO_FD int dir = m->state < 0 ? m->state : copy_open_directory(m->state, directory, false);
    VS_AUTO_FREE struct dirent **names = NULL;
    const int count = dir >= 0 ? scandirat(dir, ".", &names, NULL, alphasort) : 0;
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
    m->report(m, MIRROR_FAILED, mirror_destination(m), why);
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
    visit_all(m, MIRROR_STAGED_NAME, retire_staged, NULL);
}

/* ---- expiring ---- */

/* nftw() passes no argument to its function. */
static struct run_walk {
    const struct mirror *m;
    size_t top_len; /* of the path of the run's directory, with a slash */
    bool deletes;
    unsigned names_left;
    struct tally tally;
} walk;

static bool is_frozen(const char *path)
{
    VS_AUTO_FD int fd = open(path, O_PATH | O_NOFOLLOW | O_CLOEXEC);
    char origin[MIRRORS_IDENTITY_BYTES] = "";

    (void)mirror_origin(walk.m->mark.id, fd, origin);
    return mirror_freeze_covers(&walk.m->freeze, mirror_folder(walk.m), path + walk.top_len,
                                mirror_version_parse(origin).inode);
}

static void print_name(const char *path)
{
    fputs("  ", stderr);
    for (; *path != '\0'; path++)
        fputc(iscntrl((unsigned char)*path) ? '?' : *path, stderr);
    fputc('\n', stderr);
}

static int visit_entry(const char *path, const struct stat *st, int type, struct FTW *position)
{
    if (type != FTW_NS && !S_ISDIR(st->st_mode)) {
        if (position->level > 0 && is_frozen(path))
            return 0;
        if (walk.tally.files < walk.names_left && position->level > 0)
            print_name(path + walk.top_len);
        walk.tally.files++;
        walk.tally.bytes += (uint64_t)st->st_size;
    }
    if (walk.deletes && remove(path) < 0 && errno != ENOTEMPTY)
        return -1;
    return 0;
}

/* Count or delete the files of a run that are not frozen. */
static int walk_run(const struct mirror *m, int dir, const char *name, bool deletes,
                    unsigned names_left, struct tally *ret)
{
    char path[COPY_FD_PATH_BYTES + COPY_NAME_BYTES], top[COPY_FD_PATH_BYTES];

    snprintf(path, sizeof(path), "%s/%s", copy_fd_path(dir, top), name);
    walk = (struct run_walk){
        .m = m, .top_len = strlen(path) + 1, .deletes = deletes, .names_left = names_left
    };
    if (nftw(path, visit_entry, DESCRIPTORS_MAX, FTW_DEPTH | FTW_PHYS | FTW_MOUNT) != 0)
        return -errno;
    *ret = walk.tally;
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
    const int64_t proven_s = m->settings.witness.trusted.wall_s;

    /* Whoever keeps for less than a day has not asked for a day to notice anything. */
    if (keep_s < CLOCK_WITNESS_NOTICE_S || now_s() < proven_s)
        return now_s() - keep_s;
    return proven_s - keep_s;
}

static int expire_run(struct mirror *m, int dir, const char *name, struct expiry *x)
{
    char path[2 * CLI_PATH_BYTES], text[VS_WHY_BYTES], size[CLI_SIZE_BYTES];
    struct tally tally = { 0 };
    int r;

    if (!is_run_within(name, x) || x->tally.bytes >= x->wanted_bytes)
        return 0;
    r = walk_run(m, dir, name, !m->is_dry_run, 0, &tally);
    x->tally.bytes += tally.bytes;
    if (r < 0 || tally.files == 0)
        return r;
    snprintf(path, sizeof(path), "%s/" COPY_MIRROR_DIRECTORY "/" KEPT "/%s",
             m->target.sources->path, name);
    vs_why_printf(text, "old files: %" PRIu64 ", %s", tally.files, cli_size(tally.bytes, size));
    m->expired++;
    m->report(m, MIRROR_EXPIRED, path, text);
    return 0;
}

/* What is not deleted after the last request, or when the bucket fails, waits for the next run. */
static void expire_in_encrypted(struct mirror *m)
{
    const struct trash_request q = { .verb = TRASH_CATCH_UP,
                                     .running_s = m->settings.witness.trusted.running_s };

    for (unsigned n = 0; n < CATCH_UPS_MAX && !*m->source.is_stopped; n++) {
        CLI_AUTO_JSON struct vs_json *response = copy_trash_ask(m->target.library.mount, &q);

        if (vs_json_get(response, "is_collecting") == NULL || mirror_check_lost_disk(m))
            return;
        if (mirror_encrypted_has_failing_bucket(m->encrypted))
            return;
    }
}

void mirror_expire(struct mirror *m)
{
    const int64_t keep_s = m->settings.keep_s;
    struct expiry due = { .from_s = INT64_MIN, .wanted_bytes = UINT64_MAX }, spare = { 0 };
    struct free_space space;

    VS_ASSERT(m->hold == NULL);
    if (m->encrypted != NULL && !m->is_dry_run)
        expire_in_encrypted(m);
    due.before_s = expiry_limit_s(m, mirror_longest_keep_s(keep_s));
    if (m->no_space > 0 && keep_s == 1) /* It includes the files of the last second. */
        due.before_s = INT64_MAX;
    visit_all(m, KEPT, expire_run, &due);

    space = free_space_of(m->root);
    spare.from_s = due.before_s;
    spare.before_s = expiry_limit_s(m, keep_s);
    spare.wanted_bytes =
        mirror_shortage_bytes(space.total_bytes, space.free_bytes, m->missing_bytes);
    if (m->no_space > 0 && spare.wanted_bytes == 0) /* A quota, say, has other limits. */
        spare.wanted_bytes = m->missing_bytes + 1;
    visit_all(m, KEPT, expire_run, &spare);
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

static int64_t within_range(int64_t seconds)
{
    if (seconds < 0)
        return 0;
    return seconds < CLOCK_WITNESS_S_MAX ? seconds : CLOCK_WITNESS_S_MAX;
}

/* The library's count begins anew after a restore, so the mirror adds up only its increases. */
static void observe_running_time(struct mirror *m, int64_t library_s)
{
    struct mirror_settings *s = &m->settings;
    struct clock_reading now = { .wall_s = within_range(now_s()),
                                 .running_s = s->witness.trusted.running_s };
    const int64_t last_run_s = clock_gap_proven_s(&s->clock, s->clock.seen_s, s->keep_s);
    const bool is_same_count = !m->adopts && s->library_running_s > 0;

    if (is_same_count && library_s > s->library_running_s)
        now.running_s = within_range(now.running_s + library_s - s->library_running_s);
    s->library_running_s = library_s;
    if (s->witness.pending.wall_s != 0)
        clock_witness_observe(&s->witness, now, s->keep_s);
    else if (m->mark.runs == 0)
        clock_witness_init(&s->witness, now.wall_s, now);
    else
        clock_witness_init(&s->witness, within_range(last_run_s), now);
}

void mirror_observe_clock(struct mirror *m, uint64_t running_s)
{
    struct clock_gap *clock = &m->settings.clock;
    struct expiry wrong = { .from_s = clock->end_s, .before_s = INT64_MAX };

    observe_running_time(m, within_range((int64_t)running_s));
    if (clock_gap_observe(clock, now_s()) == CLOCK_RETURNED && !m->is_dry_run)
        visit_all(m, KEPT, redate_run, &wrong);
}

/* ---- the option --keep ---- */

static int count_run(struct mirror *m, int dir, const char *name, struct expiry *x)
{
    struct tally tally = { 0 };
    const int r = is_run_within(name, x) ? walk_run(m, dir, name, false, x->names_left, &tally) : 0;

    x->names_left -= tally.files < x->names_left ? (unsigned)tally.files : x->names_left;
    x->tally.files += tally.files;
    x->tally.bytes += tally.bytes;
    return r;
}

/* It never advises a shorter --keep: after ransomware, the old files are the only good ones. */
void mirror_advise_on_space(struct mirror *m)
{
    struct expiry all = { .from_s = INT64_MIN, .before_s = INT64_MAX };
    char size[CLI_SIZE_BYTES];

    visit_all(m, KEPT, count_run, &all);
    (void)cli_fail("%s is full, and %s did not fit. %s, or mirror fewer folders to this one",
                   mirror_destination(m), cli_size(m->missing_bytes, size),
                   mirror_is_in_bucket(mirror_destination(m)) ? "Raise the bucket's quota"
                                                              : "Use a larger disk");
    if (all.tally.bytes > 0)
        (void)cli_fail(
            "it keeps %s of recently deleted and replaced files in " COPY_MIRROR_DIRECTORY "/" KEPT
            ", which may be their last copies. Their space returns when they "
            "expire",
            cli_size(all.tally.bytes, size));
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
    struct expiry x = { .from_s = expiry_limit_s(m, mirror_longest_keep_s(earlier_s)) };
    struct expiry named;
    char size[CLI_SIZE_BYTES];

    if (m->keep_s != 0)
        m->settings.keep_s = m->keep_s;
    if (m->target.library.status != NULL) {
        warn_of_short_trash(m);
        return 0;
    }
    if (m->settings.keep_s == MIRROR_KEEP_S_UNKNOWN)
        (void)cli_fail("warning: it is unknown how long this mirror was to keep old files, so none "
                       "expire until a run has --keep, such as --keep 30d");
    if (m->settings.keep_s < DAY_S)
        (void)cli_fail("warning: old files are kept for less than a day (%" PRId64
                       " s); the unit m "
                       "means minutes, and a year is --keep 365d",
                       m->settings.keep_s);
    x.before_s = expiry_limit_s(m, m->settings.keep_s);
    named = x;
    named.names_left = m->is_dry_run ? UINT_MAX : NAMED_FILES_MAX;
    if (m->settings.keep_s < earlier_s)
        visit_all(m, KEPT, count_run, &x);
    if (x.tally.files == 0)
        return 0;
    (void)cli_fail("the shorter --keep deletes old files for good: %" PRIu64 ", %s. These may be "
                   "their last copies:",
                   x.tally.files, cli_size(x.tally.bytes, size));
    visit_all(m, KEPT, count_run, &named);
    if (x.tally.files > NAMED_FILES_MAX && !m->is_dry_run)
        fputs("  and others, which --dry-run lists\n", stderr);
    if (m->is_confirmed || m->is_dry_run)
        return 0;
    if (cli_can_ask())
        return cli_require_consent(false);
    /* A nightly run must still copy the new files. */
    (void)cli_fail("warning: the earlier time still applies; to delete these files, add --yes");
    m->settings.keep_s = earlier_s;
    return 0;
}
