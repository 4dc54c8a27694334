/* mirror_open: checks that a source and a destination belong together, and begins a run.
 *
 * The library has a record of each mirror, and the destination a mark. Both count the runs, the
 * record first, so a mark that is ahead shows that the library was restored to an earlier state. */
#include "common/base/cleanup.h"
#include "common/base/hex.h"
#include "common/base/list.h"
#include "common/base/rand.h"
#include "common/os/thread.h"
#include "fs/admin/copy/mirror_owners.h"
#include "fs/admin/copy/probe.h"
#include "fs/admin/copy/trash.h"
#include "fs/admin/mirror/mirror.h"
#include "fs/admin/mirror/mirror_encrypted.h"
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>

const char *mirror_folder(const struct mirror *m)
{
    const char *below = m->named.path + strlen(m->source.library.mount);

    return below + (*below == '/');
}

const char *mirror_destination(const struct mirror *m)
{
    return m->encrypted != NULL ? m->encrypted->name : m->target.sources->path;
}

void mirror_check_hold(struct mirror *m)
{
    CLI_AUTO_JSON struct vs_json *status = cli_read_status(m->source.library.mount);
    const struct vs_json *trash = vs_json_get(status, "trash");
    char identity[MIRRORS_IDENTITY_BYTES];

    if (trash == NULL || mirror_identity(m->named.fd, identity) < 0)
        m->hold = "the library does not respond; see vstackfs status";
    else if (cli_number(trash, "held_files") > 0 &&
             mirror_freeze_add(&m->freeze, m->source.library.mount) < 0)
        m->hold = MIRROR_TRASH_HOLD_TEXT;
    else if (vs_json_get(status, "brake") != NULL)
        m->hold = "the library has a deletion hold; see vstackfs gc";
}

/* ---- the pair ---- */

int mirror_fail_absent(const char *path)
{
    return cli_fail(
        "%s: the mirror is not there; mount its disk, or use --new to start another copy", path);
}

/* Give an empty destination an id. */
static int pair_new(struct mirror *m, const struct vs_json *records)
{
    const char *path = mirror_destination(m);
    uint8_t random[MIRROR_ID_BYTES / 2];

    if (!m->is_new && mirror_record_find(records, "destination", path) != NULL)
        return mirror_fail_absent(path);
    if (copy_scan(&m->target) != 0)
        return 1;
    for (const struct copy_entry *e = m->target.first; e != NULL; e = e->next)
        if (e->parent == NULL ? e->state == COPY_FAILED : strcmp(e->path, "lost+found") != 0)
            return cli_fail("%s: it is neither a mirror nor empty; name an empty directory", path);
    vs_rand_system(random, sizeof(random));
    vs_hex(random, sizeof(random), m->mark.id);
    /* A first run deletes nothing, so a script needs no --yes. */
    return copy_confirm_system_disk(m->target.sources,
                                    m->is_confirmed || m->is_dry_run || !cli_can_ask());
}

/* The disk changes hands only if its former library has not used it since the restore. */
static bool was_restored_here(const struct mirror *m, const struct vs_json *record,
                              const char *identity)
{
    uint64_t runs;

    return vs_json_get_u64(record, "restored_runs", &runs) == 0 && runs == m->mark.runs &&
           strcmp(cli_text(record, "source_identity"), identity) == 0;
}

static int pair_existing(const struct mirror *m, const struct vs_json *record, const char *identity)
{
    const char *path = mirror_destination(m), *source = m->named.path;

    if (!m->adopts && strcmp(m->mark.source, identity) != 0)
        return cli_fail("%s: it mirrors another library or directory than %s; to bring its files "
                        "back, run vstackfs mirror --restore %s %s; to continue without them, use "
                        "--adopt",
                        path, source, path, source);
    if (m->adopts || m->mark.runs <= cli_number(record, "runs"))
        return 0;
    if (record != NULL)
        return cli_fail("%s: it is newer than %s, which was restored to an earlier state; to bring "
                        "back what is missing, run vstackfs mirror --restore %s %s; otherwise use "
                        "--adopt",
                        path, source, path, source);
    if (m->mark.runs <= mirror_forgotten_runs(m->source.library.mount, m->mark.id))
        return 0;
    return cli_fail("%s: %s has no record of its last run. To continue it, use --adopt, which "
                    "deletes nothing. Only if the library has lost files, run vstackfs mirror "
                    "--restore %s %s, which also brings back those that you have deleted",
                    path, source, path, source);
}

static bool is_encrypted(const struct copy_library *l)
{
    return vs_json_get(l->status, "encrypted") != NULL;
}

/* A mirror that has had a run from this directory has the consent already. */
static int confirm_plain_copies(const struct mirror *m, const char *identity)
{
    const bool decrypts = is_encrypted(&m->source.library) && !is_encrypted(&m->target.library);
    const char *path = mirror_destination(m);

    if (!decrypts || m->may_decrypt || strcmp(m->mark.source, identity) == 0)
        return 0;
    (void)cli_fail(
        "%s is encrypted, but its copies in %s would not be: whoever has that disk could "
        "read them. Add --encrypt; or to accept that, add --plain",
        m->source.library.mount, path);
    return m->is_dry_run ? 0 : cli_require_consent(m->is_confirmed);
}

/* The copies have the owners and modes of their sources, so only this keeps users from changing
 * them. The mode also masks an ACL. */
static void make_private(const struct mirror *m)
{
    struct stat st;

    if (fstat(m->root, &st) == 0 && st.st_uid == geteuid() && (st.st_mode & ALLPERMS) == S_IRWXU)
        return;
    if (fchown(m->root, geteuid(), getegid()) < 0 || fchmod(m->root, S_IRWXU) < 0)
        (void)cli_fail("warning: cannot make %s private, so other users may change the copies: %s",
                       mirror_destination(m), strerror(errno));
}

/* Version 1.0 has the settings only in the library's record. */
static int load_settings(struct mirror *m, const struct vs_json *record)
{
    const int r = mirror_settings_read(m->root, &m->settings);

    if (r < 0 && r != -ENODATA)
        return cli_fail("%s: cannot read its settings: %s", mirror_destination(m), strerror(-r));
    if (r == -ENODATA && vs_json_get(record, "keep_s") != NULL)
        m->settings = (struct mirror_settings){
            .keep_s = (int64_t)cli_number(record, "keep_s"),
            .overdue_s = (int64_t)cli_number(record, "overdue_s"),
            .clock.seen_s = (int64_t)cli_number(record, "completed_s"),
        };
    else if (r == -ENODATA)
        m->settings = (struct mirror_settings){ .keep_s = m->mark.runs == 0 ? MIRROR_KEEP_S_DEFAULT
                                                                            : MIRROR_KEEP_S_UNKNOWN,
                                                .overdue_s = MIRROR_OVERDUE_S_DEFAULT };
    /* A restore leaves its options to the next run. */
    if (m->keep_s == 0)
        m->keep_s = (int64_t)cli_number(record, "next_keep_s");
    if (vs_json_get(record, "next_overdue_s") != NULL)
        m->settings.overdue_s = (int64_t)cli_number(record, "next_overdue_s");
    if (m->overdue_s != 0)
        m->settings.overdue_s = m->overdue_s == MIRROR_NEVER ? 0 : m->overdue_s;
    return 0;
}

/* Returns a descriptor. Nobody else may own it, because trees are deleted there. */
static int open_private(const struct mirror *m, int parent, const char *name)
{
    VS_AUTO_FD int fd = -1;
    struct stat st;

    if (parent < 0)
        return parent;
    if (!m->is_dry_run && mkdirat(parent, name, 0700) < 0 && errno != EEXIST)
        return -errno;
    fd = copy_open_directory(parent, name, false);
    if (fd < 0)
        return fd;
    if (fstat(fd, &st) < 0 || st.st_uid != geteuid())
        return -EPERM;
    return fcntl(fd, F_DUPFD_CLOEXEC, 0);
}

/* An encrypted library may have lost a chunk of one of the mirror's own records, which the run
 * writes again. Returns whether that is so. */
static bool discard_lost_record(struct mirror *m, const char *name)
{
    char path[sizeof(COPY_MIRROR_DIRECTORY "/") + COPY_NAME_BYTES], shown[2 * CLI_PATH_BYTES];
    struct stat st;
    VS_AUTO_FD int fd = copy_open(m->state, name, &st);

    if (m->encrypted == NULL || fd < 0 || !mirror_encrypted_finds_loss(fd))
        return false;
    snprintf(path, sizeof(path), COPY_MIRROR_DIRECTORY "/%s", name);
    snprintf(shown, sizeof(shown), "%s/%s", mirror_destination(m), path);
    m->events[MIRROR_DAMAGED]++;
    m->report(m, MIRROR_DAMAGED, shown, "the backup has lost a part of this record");
    if (!m->is_dry_run)
        (void)copy_trash_bypass(&m->target, m->state, path, st.st_ino);
    return true;
}

/* Without its list, a mirror deletes only the copies that the source explains. */
static int load_records(struct mirror *m)
{
    CLI_AUTO_JSON struct vs_json *owners = NULL;
    const int r = mirror_paths_load(m->state, &m->paths);
    const bool is_lost =
        (r == -EIO || m->seeks_losses) && discard_lost_record(m, MIRROR_PATHS_NAME);

    if (m->seeks_losses || (m->encrypted != NULL && mirror_owners_load(m->root, &owners) == -EIO))
        (void)discard_lost_record(m, MIRROR_OWNERS_NAME);
    if (!m->adopts && (r == 0 || !is_lost))
        return r;
    mirror_paths_close(&m->paths);
    m->paths.exists = m->adopts;
    return 0;
}

static int open_state(struct mirror *m)
{
    const char *path = mirror_destination(m);
    int r;

    if (!m->is_dry_run)
        mirror_make_writable(m->root);
    m->state = open_private(m, m->root, COPY_MIRROR_DIRECTORY);
    m->stage = open_private(m, m->state, MIRROR_STAGED_NAME);
    if (m->stage < 0 && !(m->is_dry_run && m->stage == -ENOENT))
        return cli_fail("%s/" COPY_MIRROR_DIRECTORY ": %s; the mirror must be writable, and only "
                        "its owner can update it",
                        path, strerror(-m->stage));
    r = load_records(m);
    if (r == -EIO && m->encrypted != NULL) /* mirror_encrypted_report() gives the cause. */
        return cli_fail("%s: cannot read it: %s", path, strerror(-r));
    if (r < 0)
        return cli_fail("%s/" COPY_MIRROR_DIRECTORY "/paths: %s; --adopt rebuilds it, and deletes "
                        "nothing",
                        path, strerror(-r));
    return 0;
}

/* The copies were made from another source, so none of them may count as deleted in this one. */
static int give_up_claims(struct mirror *m)
{
    struct mirror_paths none = { 0 };
    int r = mirror_staged_release(m->root, m->mark.id);

    if (r == 0)
        r = mirror_paths_save(&none, m->state);
    if (r < 0)
        return cli_fail("%s: cannot adopt it: %s", mirror_destination(m), strerror(-r));
    return 0;
}

static int save_mark(const struct mirror *m)
{
    int r = mirror_mark_write(m->root, &m->mark);

    if (r == 0)
        r = mirror_settings_write(m->root, &m->settings);
    if (r < 0 && m->encrypted != NULL) /* mirror_encrypted_report() gives the cause. */
        return cli_fail("%s: cannot write to it: %s", mirror_destination(m), strerror(-r));
    if (r < 0)
        return cli_fail("%s: %s; a mirror needs a writable file system with extended attributes, "
                        "such as ext4",
                        mirror_destination(m), strerror(-r));
    return 0;
}

static int begin_run(struct mirror *m, const struct vs_json *record, const char *identity,
                     bool is_first)
{
    make_private(m);
    if (m->adopts && !is_first && give_up_claims(m) != 0)
        return 1;
    memcpy(m->mark.source, identity, sizeof(m->mark.source));
    if (is_first && save_mark(m) != 0) /* No record may name a mirror that has no mark. */
        return 1;
    if (m->mark.runs < cli_number(record, "runs"))
        m->mark.runs = cli_number(record, "runs");
    m->mark.runs++;
    return mirror_record_begin(m, record) || save_mark(m);
}

static int pair(struct mirror *m, const char *identity)
{
    CLI_AUTO_JSON struct vs_json *records = mirror_records(m->source.library.mount);
    const int r = mirror_mark_read(m->root, &m->mark);
    const bool is_first = r == -ENODATA;
    const struct vs_json *record;

    if (r < 0 && !is_first)
        return cli_fail("%s: %s", mirror_destination(m), strerror(-r));
    if (records == NULL)
        return cli_fail("%s: cannot read the list of its mirrors", m->named.path);
    record = mirror_record_find(records, "id", m->mark.id);
    if (record == NULL && vs_json_count(vs_json_get(records, "mirrors")) >= MIRRORS_MAX)
        return cli_fail("%s: too many mirrors; use --forget on one", m->named.path);
    if (was_restored_here(m, record, identity))
        m->adopts = true;
    if ((is_first ? pair_new(m, records) : pair_existing(m, record, identity)) != 0)
        return 1;
    if (confirm_plain_copies(m, identity) != 0)
        return 1;
    if (load_settings(m, record) != 0 || open_state(m) != 0)
        return 1;
    mirror_observe_clock(m, cli_number(records, "running_s"));
    m->is_called_off = mirror_choose_keep(m) != 0;
    if (m->is_called_off)
        return 1;
    if (!m->is_dry_run && begin_run(m, record, identity, is_first) != 0)
        return 1;
    return 0;
}

/* ---- the two sides ---- */

static void on_source_event(struct copy *c, enum copy_event event, const char *path,
                            const char *text)
{
    struct mirror *m = vs_container_of(c, struct mirror, source);

    (void)event;
    m->has_failed = true; /* What seems deleted may be in the part that could not be listed. */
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
    m->is_called_off = flock(m->root, LOCK_EX | LOCK_NB) < 0 && errno == EWOULDBLOCK;
    if (m->is_called_off)
        return cli_fail("%s: another run is using it", path);
    if (copy_probe_check_mirror(t->sources) != 0)
        return 1;
    if (mirror_identity(m->root, theirs) == 0) {
        if (strncmp(theirs, identity, strcspn(identity, "-") + 1) == 0)
            return cli_fail("%s: it is in the same library as the source", path);
        if (copy_library_open(&t->library, path) != 0)
            return 1;
        if (copy_path_is_within(path + strlen(t->library.mount), "/inbox"))
            return cli_fail("%s: the mount manages this directory; name another one", path);
    }
    if (copy_library_uses(&m->source.library, t->sources->pool, &bytes))
        (void)cli_fail("warning: %s is on a disk of the library", path);
    return 0;
}

struct target_scan {
    struct copy *target;
    int code;
};

static void *scan_target(void *arg)
{
    struct target_scan *scan = arg;

    if (scan->target->first == NULL) /* A new mirror has been scanned. */
        scan->code = copy_scan(scan->target);
    return NULL;
}

/* The two sides are on different disks, so they are scanned at the same time. Nothing may read a
 * status meanwhile, because that forks. */
static int scan_both(struct mirror *m)
{
    struct target_scan scan = { .target = &m->target };
    pthread_t thread;
    int code;

    if (vs_thread_start(&thread, scan_target, &scan) < 0)
        return cli_fail("cannot start a thread");
    code = copy_scan(&m->source);
    pthread_join(thread, NULL);
    return code || scan.code;
}

int mirror_open_source(struct mirror *m)
{
    const char *source = m->sources->top;
    int r;

    m->named.fd = m->state = m->stage = -1;
    m->source.is_mirror = true;
    m->source.description = COPY_WITH_IDENTITIES;
    m->source.report = on_source_event;
    m->source.selects = mirror_selects;
    m->target = (struct copy){ .is_mirror = true,
                               .report = on_target_event,
                               .is_stopped = m->source.is_stopped,
                               .lock = PTHREAD_MUTEX_INITIALIZER };
    if (copy_open_roots(&m->source, &source, 1) != 0)
        return 1;
    m->named.path = strdup(m->source.sources->path);
    m->named.fd = fcntl(m->source.sources->fd, F_DUPFD_CLOEXEC, 0);
    r = m->named.path != NULL ? mirror_identity(m->named.fd, m->identity) : -ENOMEM;
    return r < 0 ? cli_fail("%s: cannot identify it: %s", source, strerror(-r)) : 0;
}

int mirror_open_destination(struct mirror *m, const char *path)
{
    if (copy_open_destination(&m->source, path) != 0)
        return 1;
    if (open_target(m, m->identity) != 0 || pair(m, m->identity) != 0)
        return 1;
    mirror_check_hold(m);
    if (mirror_open_snapshot(m) != 0)
        return 1;
    m->target.description = COPY_WITH_ORIGINS;
    return scan_both(m);
}

void mirror_close(struct mirror *m)
{
    mirror_forget_claims(m);
    vs_json_free(vs_take(&m->record));
    mirror_freeze_close(&m->freeze);
    free(vs_take(&m->named.path));
    vs_cleanup_fd(&m->named.fd);
    vs_cleanup_fd(&m->stage);
    vs_cleanup_fd(&m->state);
    copy_close(&m->source);
    copy_close(&m->target);
}
