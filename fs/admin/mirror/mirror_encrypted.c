/* mirror_encrypted: see the header. */
#include "fs/admin/mirror/mirror_encrypted.h"
#include "common/base/cleanup.h"
#include "common/base/hex.h"
#include "common/base/sha.h"
#include "common/os/child.h"
#include "common/os/dir.h"
#include "common/os/text_file.h"
#include "fs/admin/copy/file.h"
#include "fs/admin/copy/library.h"
#include "fs/mount/point/mount_point.h"
#include "node/s3/s3_store.h"
#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/wait.h>

#define POLL_US         5000
#define AUDIT_POLL_US   200000
#define QUIET_POLLS     150  /* before the wait is announced */
#define COUNT_POLLS_MAX 300  /* for the count of lost chunks, after the audit */
#define EXACT_POLLS_MAX 3000 /* for an exact one, which waits 20 times as long as the last took */
#define LOG_BYTES_MAX   (1u << 20)
#define EXIT_WAIT_MS    60000 /* for the children of a killed run */
#define WORDS_MAX       24
#define OPTIONS_BYTES   64
#define SCRIPT_BYTES    64
#define TRASH_DAYS      "days=30"
#define LOSS_PREFIX     "LOST: "

/* ---- what this machine knows of it ---- */

/* Only root may have made it, because it names the key file and the credentials. */
static int make_directory(const char *path)
{
    struct stat st;

    if ((mkdir(path, 0700) < 0 && errno != EEXIST) || lstat(path, &st) < 0)
        return cli_fail("%s: %s", path, strerror(errno));
    if (!S_ISDIR(st.st_mode) || st.st_uid != 0 || (st.st_mode & (S_IWGRP | S_IWOTH)) != 0)
        return cli_fail("%s: it must be a directory that only root can change", path);
    return 0;
}

static int open_directory(struct mirror_encrypted *e, const char *mount)
{
    CLI_AUTO_JSON struct vs_json *status = cli_read_status(mount);
    const char *data;
    size_t len;

    data = vs_json_get_text(status, "data");
    if (data == NULL)
        return cli_fail("%s: the library does not respond; see vstackfs status", mount);
    len = (size_t)snprintf(e->directory, sizeof(e->directory), "%.4000s/mirrors", data);
    if (make_directory(e->directory) != 0)
        return 1;
    snprintf(e->directory + len, sizeof(e->directory) - len, "/%s", e->id);
    if (make_directory(e->directory) != 0)
        return 1;
    snprintf(e->data, sizeof(e->data), "%s/data", e->directory);
    e->lock = open(e->directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (e->lock < 0)
        return cli_fail("%s: %s", e->directory, strerror(errno));
    e->is_in_use = flock(e->lock, LOCK_EX | LOCK_NB) < 0;
    return e->is_in_use ? cli_fail("%s: another run is using it", e->name) : 0;
}

static const char *path_of(const struct mirror_encrypted *e, const char *name,
                           char ret[MIRROR_ENCRYPTED_PATH_BYTES])
{
    snprintf(ret, MIRROR_ENCRYPTED_PATH_BYTES, "%s/%.32s", e->directory, name);
    return ret;
}

/* Another endpoint would become a second node of the same library. */
static int find_place(struct mirror_encrypted *e)
{
    const struct s3_place_options *given = &e->args->bucket;
    const bool has_options =
        given->endpoint != NULL || given->keys != NULL || given->region != NULL;
    char path[MIRROR_ENCRYPTED_PATH_BYTES];
    VS_AUTO_FREE char *known = NULL;
    size_t len;
    const int r = text_file_load(path_of(e, "place", path), sizeof(e->place) - 1, &known, &len);

    if (r < 0 && r != -ENOENT)
        return cli_fail("%s: %s", path, strerror(-r));
    e->is_known = r == 0;
    if (!mirror_is_in_bucket(e->name))
        return 0;
    if (e->is_known && !has_options) {
        memcpy(e->place, known, len + 1);
        return 0;
    }
    if (!cli_bucket(e->args, e->name, e->place))
        return 1;
    if (e->is_known && !s3_place_same(e->place, known))
        return cli_fail("%s: this library has a mirror of that name at another endpoint; choose "
                        "another prefix",
                        e->name);
    return 0;
}

static int save_place(const struct mirror_encrypted *e)
{
    char path[MIRROR_ENCRYPTED_PATH_BYTES];
    const int r = text_file_save(path_of(e, "place", path), e->place, 0600);

    return r < 0 ? cli_fail("%s: %s", path, strerror(-r)) : 0;
}

/* ---- other commands of this program ---- */

/* Its output goes to the log, on which it thus holds a lock. It is in its own session, so that
 * Ctrl-C lets the run end in order, and gets SIGTERM when this process exits. The shell covers an
 * exit before setpriv has asked for that signal. Returns the exit code. */
static int start_command(const struct mirror_encrypted *e, const char *const *words, pid_t *ret)
{
    char path[MIRROR_ENCRYPTED_PATH_BYTES], script[SCRIPT_BYTES];
    VS_AUTO_FREE char *self = realpath("/proc/self/exe", NULL);
    VS_AUTO_FD int log =
        open(path_of(e, "log", path), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
    const char *argv[WORDS_MAX] = { "setpriv", "--pdeathsig", "TERM", "/bin/sh",
                                    "-c",      script,        "sh",   self };
    const struct vs_spawn spawn = { .program = argv[0],
                                    .argv = argv,
                                    .env = environ,
                                    .fds = { { VS_CHILD_NULL, 0 }, { log, 1 }, { log, 2 } },
                                    .fd_count = 3,
                                    .searches_path = true,
                                    .is_detached = true };
    int r = self == NULL || log < 0 || flock(log, LOCK_SH) < 0 ? -errno : 0;

    snprintf(script, sizeof(script), "[ $PPID = %d ] && exec \"$@\"", (int)getpid());
    for (unsigned i = 8; *words != NULL && i < WORDS_MAX - 1; i++)
        argv[i] = *words++;
    if (r == 0)
        r = vs_child_spawn(&spawn, ret);
    return r < 0 ? cli_fail("%s: cannot start its library: %s", e->name, strerror(-r)) : 0;
}

/* The children of a killed run use its metadata until they have exited. If they take too long, the
 * next command reports that. */
static void await_former_children(const struct mirror_encrypted *e)
{
    char path[MIRROR_ENCRYPTED_PATH_BYTES];
    VS_AUTO_FD int log = open(path_of(e, "log", path), O_WRONLY | O_CLOEXEC);

    if (log >= 0)
        (void)vs_dir_lock(log, EXIT_WAIT_MS);
}

/* The file stays, because a child may hold a lock on it. */
static void clear_log(const struct mirror_encrypted *e)
{
    char path[MIRROR_ENCRYPTED_PATH_BYTES];
    const int log = open(path_of(e, "log", path), O_WRONLY | O_TRUNC | O_CLOEXEC);

    if (log >= 0)
        close(log);
}

/* The caller frees it. NULL: there is none. */
static char *load_log(const struct mirror_encrypted *e)
{
    char path[MIRROR_ENCRYPTED_PATH_BYTES], *text = NULL;
    size_t len;

    return text_file_load(path_of(e, "log", path), LOG_BYTES_MAX, &text, &len) == 0 ? text : NULL;
}

static int fail_with_log(const struct mirror_encrypted *e, const char *what)
{
    VS_AUTO_FREE char *text = load_log(e);

    if (text != NULL)
        fputs(text, stderr);
    return cli_fail("%s: %s", e->name, what);
}

static bool run_command(const struct mirror_encrypted *e, const char *const *words)
{
    pid_t pid;

    return start_command(e, words, &pid) == 0 && vs_child_wait(pid) == 0;
}

/* ---- the mount ---- */

/* Other commands, which look for the machine's only mount, then do not see this one. */
static int enter_namespace(const struct mirror_encrypted *e)
{
    if (unshare(CLONE_NEWNS) < 0 || mount(NULL, "/", NULL, MS_REC | MS_SLAVE, NULL) < 0)
        return cli_fail("%s: cannot mount its library privately: %s", e->name, strerror(errno));
    return make_directory(MIRROR_ENCRYPTED_MOUNT);
}

/* The mount has timeouts for the bucket, and exits if it cannot start. */
static bool await_mount(struct mirror_encrypted *e)
{
    while (!mount_point_is_ours(MIRROR_ENCRYPTED_MOUNT)) {
        if (waitpid(e->mount, NULL, WNOHANG) != 0) {
            e->mount = 0;
            return false;
        }
        usleep(POLL_US);
    }
    return true;
}

static int start_mount(struct mirror_encrypted *e, bool is_new)
{
    const bool only_reads = e->args->restore || e->args->dry_run;
    char options[OPTIONS_BYTES];
    const char *const words[] = { "mount",     "-f",     is_new ? "--encrypt" : "--existing",
                                  "-o",        options,  "--key-file",
                                  e->key_file, "--data", e->data,
                                  "--disk",    e->place, MIRROR_ENCRYPTED_MOUNT,
                                  NULL };

    snprintf(options, sizeof(options), "%s,backup%s", only_reads ? "ro" : "rw",
             e->has_made_key ? ",random-key" : "");
    clear_log(e);
    return start_command(e, words, &e->mount);
}

static int finish_mount(struct mirror_encrypted *e, bool is_new)
{
    const bool is_new_bucket = is_new && mirror_is_in_bucket(e->name);
    const char *const keep[] = { "trash", "config", TRASH_DAYS, "--mount", MIRROR_ENCRYPTED_MOUNT,
                                 NULL };

    if (await_mount(e))
        return is_new_bucket && !run_command(e, keep) ? fail_with_log(e, "cannot set its trash")
                                                      : 0;
    return fail_with_log(e, is_new ? "cannot create a library there"
                                   : "cannot mount its library; nothing was changed");
}

/* False: the recovery has failed for another reason. */
static bool report_accepted_losses(const struct mirror_encrypted *e)
{
    VS_AUTO_FREE char *text = load_log(e);
    const char *end = text != NULL ? strstr(text, CLI_RECOVERED_WITH_LOSSES "\n") : NULL;

    if (end == NULL || strcmp(end, CLI_RECOVERED_WITH_LOSSES "\n") != 0)
        return false;
    for (char *rest = text, *line; (line = strsep(&rest, "\n")) != NULL;) {
        line += strspn(line, " ");
        if (strncmp(line, LOSS_PREFIX, strlen(LOSS_PREFIX)) == 0)
            (void)cli_fail("warning: %s: %s", e->name, line);
    }
    return true;
}

/* A prefix without its identity is never used again, because it may be a wrong or partial view of
 * the backup. False: it has one, or cannot be asked. */
static bool report_deleted_prefix(const struct mirror_encrypted *e)
{
    struct vs_id library, node;
    char why[VS_WHY_BYTES];

    if (!e->is_known || !mirror_is_in_bucket(e->name) ||
        s3_store_identify(e->place, &library, &node, why) != -ENOENT)
        return false;
    (void)cli_fail("%s: the backup was deleted there. Find out what has deleted it, such as a "
                   "lifecycle rule. Then mirror to another prefix, and --forget this one",
                   e->name);
    return true;
}

/* `option` may be NULL. */
static int recover_metadata(const struct mirror_encrypted *e, const char *option)
{
    const char *const words[] = { "recover", "--yes",  "--key-file", e->key_file, "--data",
                                  e->data,   "--disk", e->place,     option,      NULL };

    clear_log(e);
    if (run_command(e, words) || (e->args->force && report_accepted_losses(e)))
        return 0;
    return report_deleted_prefix(e) ? 1 : fail_with_log(e, "cannot read the backup in it");
}

static const struct vs_json *only_node(const struct vs_json *status)
{
    return vs_json_first(vs_json_get(status, "nodes"));
}

static bool is_failing(const struct vs_json *node)
{
    return !cli_state_is(node, "up") || vs_json_get(node, "why") != NULL;
}

/* Its node responds, has nothing newer than this machine's metadata, but lacks the snapshot of it.
 * The library is then read-only. */
static bool has_lost_names(void)
{
    CLI_AUTO_JSON struct vs_json *status = cli_read_status(MIRROR_ENCRYPTED_MOUNT);
    const struct vs_json *problem = vs_json_first(vs_json_get(status, "problems"));

    while (problem != NULL && strcmp(cli_text(problem, "cause"), "metadata_unconfirmed") != 0)
        problem = vs_json_next(problem);
    return problem != NULL && !is_failing(only_node(status));
}

/* No other namespace has this mount, so it ends with the unmount. */
static bool unmount(void)
{
    int r = mount_point_detach(MIRROR_ENCRYPTED_MOUNT, false);

    for (unsigned tries = 0; r == -EBUSY && tries < MOUNT_POINT_BUSY_TRIES; tries++) {
        usleep(MOUNT_POINT_BUSY_PAUSE_US);
        r = mount_point_detach(MIRROR_ENCRYPTED_MOUNT, false);
    }
    return r == 0;
}

static void end_mount(struct mirror_encrypted *e)
{
    if (e->mount == 0)
        return;
    if (!unmount())
        (void)kill(e->mount, SIGTERM);
    (void)vs_child_wait(e->mount);
    e->mount = 0;
}

/* Continue with this machine's metadata. That begins a deletion hold, so nothing is lost if the
 * node has only been incomplete for a while. */
static int keep_metadata(struct mirror_encrypted *e)
{
    end_mount(e);
    return recover_metadata(e, "--keep") || start_mount(e, false) || finish_mount(e, false);
}

bool mirror_is_in_bucket(const char *destination)
{
    return strncmp(destination, "s3://", strlen("s3://")) == 0;
}

static void derive_id(const char *name, char ret[MIRROR_ID_BYTES])
{
    uint8_t digest[VS_SHA256_BYTES];

    vs_sha256(name, strlen(name), digest);
    vs_hex(digest, MIRROR_ID_BYTES / 2, ret);
}

const char *mirror_bucket_name(const char *bucket, char ret[S3_PLACE_BYTES])
{
    size_t len = strlen(bucket);

    while (len > strlen("s3://") && bucket[len - 1] == '/')
        len--;
    snprintf(ret, S3_PLACE_BYTES, "%.*s", (int)len, bucket);
    return ret;
}

static int identify(struct mirror_encrypted *e, const char *destination, const char *mount)
{
    if (!mirror_is_in_bucket(destination))
        return mirror_disk_examine(e, destination, mount);
    derive_id(mirror_bucket_name(destination, e->name), e->id);
    return 0;
}

/* A recovery sheet for a backup that cannot be made could replace the valid one. An earlier attempt
 * of this machine may have taken the prefix; that has left its metadata. */
static int check_prefix_is_free(const struct mirror_encrypted *e)
{
    struct vs_id library, node;
    char why[VS_WHY_BYTES], meta[MIRROR_ENCRYPTED_PATH_BYTES];
    const int r = s3_store_identify(e->place, &library, &node, why);

    if (r == -ENOENT || (r == 0 && access(path_of(e, "data/meta", meta), F_OK) == 0))
        return 0;
    if (r < 0)
        return cli_fail("%s", why);
    return cli_fail(
        "%s: it has a backup already, whose recovery sheet stays valid. Restore it with "
        "--restore, or continue it with --adopt",
        e->name);
}

int mirror_encrypted_open(struct mirror_encrypted *e, const struct cli_args *a,
                          const char *destination, const char *path)
{
    char mount[CLI_PATH_BYTES];
    bool recovers, is_new;
    int code;

    *e = (struct mirror_encrypted){ .args = a, .lock = -1 };
    if (geteuid() != 0)
        return cli_fail("%s: an encrypted mirror needs root; run this with sudo", destination);
    if (!cli_mount_of(path, mount))
        return cli_fail("%s: not a directory in a V-Stack mount", path);
    if (identify(e, destination, mount) != 0 || open_directory(e, mount) != 0 || find_place(e) != 0)
        return 1;
    await_former_children(e);
    /* No other machine can be using a disk that is mounted here, as it could a bucket. */
    recovers = a->restore || a->adopt || (!e->is_known && e->has_node_on_disk);
    is_new = !e->is_known && !recovers;
    if (is_new && a->dry_run)
        return cli_fail("%s: it has had no run yet, so there is nothing to compare", e->name);
    if (is_new && mirror_is_in_bucket(e->name) && check_prefix_is_free(e) != 0)
        return 1;
    if (enter_namespace(e) != 0 || mirror_encrypted_find_key(e, is_new) != 0)
        return 1;
    if (is_new && !mirror_is_in_bucket(e->name) && mirror_disk_mark(e) != 0)
        return 1;
    code = recovers ? recover_metadata(e, a->force ? "--force" : NULL) : 0;
    if (code == 0)
        code = start_mount(e, is_new);
    if (code == 0)
        code = finish_mount(e, is_new);
    if (code == 0 && a->adopt && !a->restore && !a->dry_run && has_lost_names())
        code = keep_metadata(e);
    return mirror_encrypted_settle_key(e, code == 0) || code != 0 || save_place(e);
}

bool mirror_encrypted_has_lost_disk(const struct mirror_encrypted *e)
{
    CLI_AUTO_JSON struct vs_json *status = NULL;

    if (mirror_is_in_bucket(e->name))
        return false;
    status = cli_read_status(MIRROR_ENCRYPTED_MOUNT);
    return cli_state_is(only_node(status), "down");
}

bool mirror_encrypted_has_failing_bucket(const struct mirror_encrypted *e)
{
    CLI_AUTO_JSON struct vs_json *status = NULL;

    if (!mirror_is_in_bucket(e->name))
        return false;
    status = cli_read_status(MIRROR_ENCRYPTED_MOUNT);
    return is_failing(only_node(status));
}

/* With one copy of each chunk, none can be degraded. So many are missing, and not counted yet. */
static bool has_estimate(const struct vs_json *status)
{
    return cli_number(status, "chunks_degraded") > 0;
}

static bool says_yes(const char *path, const char *attribute)
{
    VS_AUTO_FREE char *text = NULL;

    return cli_get_attr(path, attribute, &text) == 0 && strcmp(text, "yes") == 0;
}

bool mirror_encrypted_has_loss(int fd)
{
    char path[COPY_FD_PATH_BYTES];

    return says_yes(copy_fd_path(fd, path), "has_loss");
}

bool mirror_encrypted_finds_loss(int fd)
{
    char path[COPY_FD_PATH_BYTES];
    CLI_AUTO_JSON struct vs_json *damage = NULL;

    if (mirror_encrypted_has_loss(fd))
        return true;
    return copy_library_damage(copy_fd_path(fd, path), &damage) == 0 &&
           cli_state_is(damage, "lost");
}

bool mirror_encrypted_may_lack_chunks(const struct mirror_encrypted *e,
                                      const atomic_bool *is_stopped)
{
    unsigned uncounted = 0;

    for (unsigned polls = 0; !*is_stopped; polls++) {
        CLI_AUTO_JSON struct vs_json *status = cli_read_status(MIRROR_ENCRYPTED_MOUNT);
        const bool is_auditing = vs_json_get(status, "is_auditing") != NULL;

        if (is_failing(only_node(status)))
            return false;
        if (!is_auditing && vs_json_get(status, "chunks_lost") != NULL)
            return cli_number(status, "chunks_lost") > 0 || has_estimate(status) ||
                   says_yes(MIRROR_ENCRYPTED_MOUNT, "has_lost_list");
        if (!is_auditing && ++uncounted == COUNT_POLLS_MAX)
            return true;
        if (polls == QUIET_POLLS)
            (void)cli_fail("%s: checking that it has all chunks; you may interrupt this", e->name);
        usleep(AUDIT_POLL_US);
    }
    return false;
}

static struct vs_json *read_exact_status(const atomic_bool *is_stopped)
{
    struct vs_json *status = cli_read_status(MIRROR_ENCRYPTED_MOUNT);

    for (unsigned polls = 0; has_estimate(status) && polls < EXACT_POLLS_MAX; polls++) {
        if (*is_stopped || is_failing(only_node(status)))
            break;
        usleep(AUDIT_POLL_US);
        vs_json_free(status);
        status = cli_read_status(MIRROR_ENCRYPTED_MOUNT);
    }
    return status;
}

/* Metadata that was rebuilt may lack files, whose fragments then look like orphans. Three things
 * show that it lacks none that matters: the run has found or made a copy of every file of the
 * source, the library can read all that it has, and `gc --yes` refuses while the node has a file
 * that the metadata does not know. An encrypted library keeps no file in its metadata alone. */
void mirror_encrypted_end_hold(const struct mirror_encrypted *e, const atomic_bool *is_stopped)
{
    const char *const words[] = { "gc", "--yes", "--mount", MIRROR_ENCRYPTED_MOUNT, NULL };
    CLI_AUTO_JSON struct vs_json *status = read_exact_status(is_stopped);
    const bool has_counted_chunks = vs_json_get(status, "chunks") != NULL;

    if (vs_json_get(status, "brake") == NULL || vs_json_get(status, "encrypted") == NULL)
        return;
    if (!cli_state_is(status, "ok") || !has_counted_chunks)
        return;
    clear_log(e);
    if (!run_command(e, words))
        (void)fail_with_log(e, "its library keeps its deletion hold");
}

void mirror_encrypted_report(const struct mirror_encrypted *e)
{
    CLI_AUTO_JSON struct vs_json *status = cli_read_status(MIRROR_ENCRYPTED_MOUNT);
    const struct vs_json *problem = vs_json_first(vs_json_get(status, "problems"));
    char key[CLI_QUOTED_BYTES], data[CLI_QUOTED_BYTES];

    if (strcmp(cli_text(problem, "cause"), "chunks_degraded") == 0) /* See has_estimate(). */
        problem = vs_json_next(problem);
    /* A deletion hold that stays is only a notice. Here nobody would see that it takes space. */
    if (problem == NULL || (cli_state_is(problem, "ok") && vs_json_get(status, "brake") == NULL))
        return;
    /* Without its only node, the library reports all files as unreadable. They may well be intact.
     */
    if (cli_state_is(only_node(status), "down")) {
        if (report_deleted_prefix(e))
            return;
        if (mirror_is_in_bucket(e->name))
            (void)cli_fail("warning: %s: %s", e->name, cli_text(only_node(status), "why"));
        else
            (void)cli_fail("warning: %s: " MIRROR_LOST_DISK_TEXT "; connect it, and repeat the run",
                           e->name);
        return;
    }
    if (has_lost_names()) {
        (void)cli_fail("%s has lost data, including the record of its files, so no other machine "
                       "can restore it. Find out what has deleted it%s. Then repeat this run with "
                       "--adopt, which copies again what is missing",
                       e->name, mirror_is_in_bucket(e->name) ? ", such as a lifecycle rule" : "");
        return;
    }
    (void)cli_fail("warning: the library in %s reports: %s. For its status, mount it on an empty "
                   "directory: vstackfs --key-file %s --data %s DIRECTORY",
                   e->name, cli_text(problem, "title"), cli_quote(e->key_file, key),
                   cli_quote(e->data, data));
}

void mirror_encrypted_close(struct mirror_encrypted *e)
{
    end_mount(e);
    vs_cleanup_fd(&e->lock);
}
