/* mirror_record: the attributes that tie a mirror to its source, and the checks before a run.
 *
 * The library has a record of each mirror, and the destination a mark. Both count the runs, the
 * record first, so a mark that is ahead shows that the library was restored to an earlier state. */
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/base/hex.h"
#include "common/base/list.h"
#include "common/base/rand.h"
#include "fs/admin/copy/mirror.h"
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/xattr.h>

#define MARK_XATTR        "user.vstackfs.mirror" /* "ID SOURCE_IDENTITY RUNS" */
#define ORIGIN_XATTR      "user.vstackfs.origin" /* "ID IDENTITY" */
#define VALUE_BYTES       128
#define METADATA_WAIT_MS  600000
#define METADATA_POLL_US  500000
#define KEEP_S_DEFAULT    (UINT64_C(30) * 86400)
#define OVERDUE_S_DEFAULT (UINT64_C(7) * 86400)

/* ---- files ---- */

int mirror_identity(int fd, char ret[MIRRORS_IDENTITY_BYTES])
{
    const ssize_t len = fgetxattr(fd, "user.vstack.identity", ret, MIRRORS_IDENTITY_BYTES - 1);

    ret[len < 0 ? 0 : len] = '\0';
    return len < 0 ? -errno : 0;
}

bool mirror_origin(const char *id, int fd, char ret[MIRRORS_IDENTITY_BYTES])
{
    char value[VALUE_BYTES] = "";

    if (fgetxattr(fd, ORIGIN_XATTR, value, sizeof(value) - 1) < MIRROR_ID_BYTES ||
        strncmp(value, id, MIRROR_ID_BYTES - 1) != 0)
        return false;
    snprintf(ret, MIRRORS_IDENTITY_BYTES, "%.*s", MIRRORS_IDENTITY_BYTES - 1,
             value + MIRROR_ID_BYTES);
    return true;
}

int mirror_set_origin(const struct mirror *m, int fd, const char *identity)
{
    char value[VALUE_BYTES];
    const int len = snprintf(value, sizeof(value), "%s %s", m->id, identity);

    mirror_make_writable(fd);
    return fsetxattr(fd, ORIGIN_XATTR, value, (size_t)len, 0) < 0 ? -errno : 0;
}

bool mirror_looks_equal(const struct stat *source, const struct stat *copy)
{
    /* Some file systems store whole seconds, or tenths of a microsecond. */
    return (source->st_mode & S_IFMT) == (copy->st_mode & S_IFMT) &&
           source->st_rdev == copy->st_rdev &&
           (S_ISDIR(source->st_mode) || source->st_size == copy->st_size) &&
           source->st_mtime == copy->st_mtime &&
           (source->st_mtim.tv_nsec / 1000 == copy->st_mtim.tv_nsec / 1000 ||
            copy->st_mtim.tv_nsec == 0);
}

/* ---- records ---- */

static uint64_t now_s(void)
{
    return (uint64_t)(vs_real_ns(&vs_clock_system) / VS_NS_PER_S);
}

struct vs_json *mirror_records(const char *mount)
{
    VS_AUTO_FREE char *text = NULL;
    struct vs_json *j = NULL;

    return cli_get_attr(mount, "mirrors", &text) == 0 && vs_json_parse(text, strlen(text), &j) == 0
               ? j
               : NULL;
}

bool mirror_is_at(const char *id, const char *path)
{
    char mark[VALUE_BYTES] = "";

    return getxattr(path, MARK_XATTR, mark, sizeof(mark) - 1) > 0 &&
           strncmp(mark, id, MIRROR_ID_BYTES - 1) == 0;
}

/* Times have whole seconds. Of two equal ones, the disk that is connected is the newer. */
static bool is_more_outdated(const struct vs_json *a, const struct vs_json *b)
{
    const uint64_t a_s = cli_number(a, "completed_s"), b_s = cli_number(b, "completed_s");

    return a_s != b_s ? a_s < b_s : mirror_is_at(cli_text(b, "id"), cli_text(b, "destination"));
}

/* Of several records with this text, return the one whose last complete run is the oldest. */
static const struct vs_json *find_record(const struct vs_json *records, const char *key,
                                         const char *text)
{
    CLI_AUTO_JSON struct vs_json *encoded = vs_json_object();
    const struct vs_json *found = NULL;

    vs_json_set_text(encoded, key, text);
    for (const struct vs_json *r = vs_json_first(vs_json_get(records, "mirrors")); r != NULL;
         r = vs_json_next(r))
        if (strcmp(cli_text(r, key), cli_text(encoded, key)) == 0 &&
            (found == NULL || is_more_outdated(r, found)))
            found = r;
    return found;
}

/* A NULL `record` is removed. Returns the exit code. */
static int save_record(const char *mount, const char *id, const struct vs_json *record)
{
    VS_AUTO_FREE char *text = record != NULL ? vs_json_print(record, false) : strdup("");
    VS_AUTO_FD int fd = open(mount, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    char name[VALUE_BYTES];

    snprintf(name, sizeof(name), MIRRORS_XATTR_PREFIX "%.64s", id);
    if (text == NULL || fd < 0 ||
        (record ? fsetxattr(fd, name, text, strlen(text), 0) : fremovexattr(fd, name)) < 0 ||
        fsync(fd) < 0)
        return cli_fail("%s: cannot record the mirror in this directory: %s", mount,
                        strerror(errno));
    return 0;
}

static int save_mark(const struct mirror *m, const char *identity, uint64_t runs)
{
    char value[VALUE_BYTES];
    const int len = snprintf(value, sizeof(value), "%s %s %" PRIu64, m->id, identity, runs);

    mirror_make_writable(m->root);
    if (fsetxattr(m->root, MARK_XATTR, value, (size_t)len, 0) < 0 || fsync(m->root) < 0)
        return cli_fail("%s: %s; a mirror needs a writable file system with extended attributes, "
                        "such as ext4",
                        m->target.sources->path, strerror(errno));
    return 0;
}

/* `old` may be NULL. */
static int begin_run(struct mirror *m, const struct vs_json *old, const char *identity,
                     uint64_t runs)
{
    static const char *const kept[] = { "created_s", "completed_s", "verified_s", "keep_s",
                                        "overdue_s" };
    const char *below = m->named.path + strlen(m->source.library.mount);
    struct vs_json *j = m->record = vs_json_object();

    vs_json_set_text(j, "source", below + (*below == '/'));
    vs_json_set_text(j, "source_identity", identity);
    vs_json_set_text(j, "destination", m->target.sources->path);
    vs_json_set_u64(j, "runs", runs + 1);
    vs_json_set_u64(j, "created_s", now_s());
    vs_json_set_u64(j, "keep_s", KEEP_S_DEFAULT);
    vs_json_set_u64(j, "overdue_s", OVERDUE_S_DEFAULT);
    for (size_t i = 0; i < sizeof(kept) / sizeof(kept[0]); i++)
        if (vs_json_get(old, kept[i]) != NULL)
            vs_json_set_u64(j, kept[i], cli_number(old, kept[i]));
    if (m->keep_s != 0)
        vs_json_set_u64(j, "keep_s", (uint64_t)m->keep_s);
    if (m->overdue_s != 0)
        vs_json_set_u64(j, "overdue_s", m->overdue_s == MIRROR_NEVER ? 0 : (uint64_t)m->overdue_s);
    return save_record(m->source.library.mount, m->id, j) || save_mark(m, identity, runs + 1);
}

/* A library sends its metadata to its nodes in the background. Until then, the new names would be
 * lost with this machine. Returns the exit code. */
static int await_metadata_copy(const struct mirror *m)
{
    const int64_t began_ns = vs_now_ns(&vs_clock_system);
    int64_t waited_ms = 0;

    while (waited_ms < METADATA_WAIT_MS && !*m->source.is_stopped) {
        CLI_AUTO_JSON struct vs_json *status = cli_read_status(m->target.library.mount);

        if (vs_json_get(status, "files") != NULL &&
            cli_number(status, "metadata_copy_lag_ms") <= (uint64_t)waited_ms)
            return 0;
        usleep(METADATA_POLL_US);
        waited_ms = (vs_now_ns(&vs_clock_system) - began_ns) / VS_NS_PER_MS;
    }
    return cli_fail("%s: its nodes do not have the new metadata yet; see vstackfs status",
                    m->target.library.mount);
}

int mirror_complete(struct mirror *m)
{
    if (m->target.library.status != NULL && await_metadata_copy(m) != 0)
        return 1;
    vs_json_set_u64(m->record, "completed_s", now_s());
    if (m->verifies)
        vs_json_set_u64(m->record, "verified_s", now_s());
    return save_record(m->source.library.mount, m->id, m->record);
}

int mirror_forget(const char *source, const char *destination)
{
    VS_AUTO_FREE char *path = realpath(destination, NULL);
    CLI_AUTO_JSON struct vs_json *records = NULL;
    const struct vs_json *record;
    char mount[CLI_PATH_BYTES];

    if (!cli_mount_of(source, mount))
        return cli_fail("%s: not a directory in a V-Stack mount", source);
    records = mirror_records(mount);
    record = find_record(records, "destination", path != NULL ? path : destination);
    if (record == NULL)
        return cli_fail("%s: no such mirror; vstackfs status lists them", destination);
    return save_record(mount, cli_text(record, "id"), NULL);
}

/* ---- the checks ---- */

void mirror_check_hold(struct mirror *m)
{
    CLI_AUTO_JSON struct vs_json *status = cli_read_status(m->source.library.mount);
    const struct vs_json *trash = vs_json_get(status, "trash");
    char identity[MIRRORS_IDENTITY_BYTES];

    if (trash == NULL || mirror_identity(m->named.fd, identity) < 0)
        m->hold = "the library does not respond; see vstackfs status";
    else if (cli_number(trash, "held_files") > 0)
        m->hold = "the library has a trash hold; see vstackfs trash ls";
    else if (vs_json_get(status, "brake") != NULL)
        m->hold = "the library has a deletion hold; see vstackfs gc";
}

/* Give an empty destination an id. */
static int create(struct mirror *m, const struct vs_json *records, const char *identity)
{
    const char *path = m->target.sources->path;
    uint8_t random[MIRROR_ID_BYTES / 2];

    if (!m->is_new && find_record(records, "destination", path) != NULL)
        return cli_fail("%s: the mirror is not there; mount its disk, or use --new to start "
                        "another copy",
                        path);
    for (const struct copy_entry *e = m->target.first; e != NULL; e = e->next)
        if (e->parent == NULL ? e->state == COPY_FAILED : strcmp(e->path, "lost+found") != 0)
            return cli_fail("%s: it is neither a mirror nor empty; name an empty directory", path);
    vs_rand_system(random, sizeof(random));
    vs_hex(random, sizeof(random), m->id);
    return save_mark(m, identity, 0) || begin_run(m, NULL, identity, 0);
}

static int pair(struct mirror *m, const char *identity)
{
    CLI_AUTO_JSON struct vs_json *records = mirror_records(m->source.library.mount);
    const char *path = m->target.sources->path, *source = m->named.path;
    char mark[VALUE_BYTES] = "", *space;
    const ssize_t len = fgetxattr(m->root, MARK_XATTR, mark, sizeof(mark) - 1);
    const struct vs_json *record;
    uint64_t runs;

    if (len < 0 && errno != ENODATA && errno != EOPNOTSUPP)
        return cli_fail("%s: %s", path, strerror(errno));
    if (records == NULL)
        return cli_fail("%s: cannot read the list of its mirrors", source);
    snprintf(m->id, sizeof(m->id), "%.*s", MIRROR_ID_BYTES - 1, mark);
    record = find_record(records, "id", m->id);
    if (record == NULL && vs_json_count(vs_json_get(records, "mirrors")) >= MIRRORS_MAX)
        return cli_fail("%s: too many mirrors; use --forget on one", source);
    space = len > MIRROR_ID_BYTES ? strchr(mark + MIRROR_ID_BYTES, ' ') : NULL;
    if (space == NULL)
        return create(m, records, identity);
    *space = '\0';
    runs = strtoull(space + 1, NULL, 10);
    if (!m->adopts && strcmp(mark + MIRROR_ID_BYTES, identity) != 0)
        return cli_fail(
            "%s: it mirrors another library or directory than %s; to restore its files, "
            "run vstackfs import first; to replace them with these, use --adopt",
            path, source);
    if (!m->adopts && runs > cli_number(record, "runs"))
        return cli_fail("%s: it is newer than %s, which was restored or has forgotten it; copy "
                        "back what is missing, then use --adopt",
                        path, source);
    return begin_run(m, record, identity,
                     runs > cli_number(record, "runs") ? runs : cli_number(record, "runs"));
}

/* Returns a descriptor, or -1. Nobody else may own it, because trees are deleted there. */
static int open_private(int parent, const char *name)
{
    const int made = mkdirat(parent, name, 0700) == 0 || errno == EEXIST;
    VS_AUTO_FD int fd = made ? copy_open_directory(parent, name, false) : -errno;
    struct stat st;

    if (fd >= 0 && fstat(fd, &st) == 0 && st.st_uid == geteuid())
        return fcntl(fd, F_DUPFD_CLOEXEC, 0);
    errno = fd < 0 ? -fd : EPERM;
    return -1;
}

static void on_source_event(struct copy *c, enum copy_event event, const char *path,
                            const char *text)
{
    struct mirror *m = vs_container_of(c, struct mirror, source);

    (void)event;
    m->events[MIRROR_FAILED]++;
    m->report(m, MIRROR_FAILED, path, text);
}

/* What cannot be scanned in the destination counts as foreign. */
static void on_target_event(struct copy *c, enum copy_event event, const char *path,
                            const char *text)
{
    (void)c, (void)event, (void)path, (void)text;
}

static int open_target(struct mirror *m, const char *identity)
{
    struct copy *t = &m->target;
    const char *path = m->source.destinations->path;
    char theirs[MIRRORS_IDENTITY_BYTES];
    uint64_t bytes;

    t->sources[t->source_count++] = m->source.destinations[0];
    m->source.destination_count = 0;
    m->root = t->sources->fd;
    if (flock(m->root, LOCK_EX | LOCK_NB) < 0 && errno == EWOULDBLOCK)
        return cli_fail("%s: another run is using it", path);
    if (mirror_identity(m->root, theirs) == 0) {
        if (strncmp(theirs, identity, strcspn(identity, "-") + 1) == 0)
            return cli_fail("%s: it is in the same library as the source", path);
        if (copy_library_open(&t->library, path) != 0)
            return 1;
        if (copy_path_is_within(path + strlen(t->library.mount), "/inbox"))
            return cli_fail("%s: the mount manages this directory; name another one", path);
    }
    if (copy_library_uses(&m->source.library, t->sources->device, &bytes))
        (void)cli_fail("warning: %s is on a disk of the library", path);
    return copy_scan(t);
}

int mirror_open(struct mirror *m, const char *source, const char *destination)
{
    char identity[MIRRORS_IDENTITY_BYTES];
    int r;

    m->named.fd = m->state = m->stage = -1;
    m->source.is_mirror = true;
    m->source.report = on_source_event;
    m->target = (struct copy){ .is_mirror = true,
                               .report = on_target_event,
                               .is_stopped = m->source.is_stopped,
                               .lock = PTHREAD_MUTEX_INITIALIZER };
    if (copy_open_roots(&m->source, (const char *[]){ source, destination }, 2) != 0)
        return 1;
    m->named.path = strdup(m->source.sources->path);
    m->named.fd = fcntl(m->source.sources->fd, F_DUPFD_CLOEXEC, 0);
    r = m->named.path != NULL ? mirror_identity(m->named.fd, identity) : -ENOMEM;
    if (r < 0)
        return cli_fail("%s: cannot identify it: %s", source,
                        r == -ENODATA ? "the mount is too old; run vstackfs restart"
                                      : strerror(-r));
    if (open_target(m, identity) != 0 || pair(m, identity) != 0)
        return 1;
    m->state = open_private(m->root, COPY_MIRROR_DIRECTORY);
    m->stage = m->state >= 0 ? open_private(m->state, "staged") : -1;
    if (m->stage < 0)
        return cli_fail("%s/" COPY_MIRROR_DIRECTORY ": %s; only its owner can update the mirror",
                        destination, strerror(errno));
    mirror_check_hold(m);
    return mirror_open_snapshot(m, identity) || copy_scan(&m->source);
}

void mirror_close(struct mirror *m)
{
    HASH_CLEAR(hh, m->by_inode);
    free(vs_take(&m->files));
    free(vs_take(&m->names));
    vs_json_free(vs_take(&m->record));
    free(vs_take(&m->named.path));
    vs_cleanup_fd(&m->named.fd);
    vs_cleanup_fd(&m->stage);
    vs_cleanup_fd(&m->state);
    copy_close(&m->source);
    copy_close(&m->target);
}
