/* mirror_bucket: see the header. */
#include "fs/admin/mirror/mirror_bucket.h"
#include "common/base/cleanup.h"
#include "common/base/hex.h"
#include "common/base/sha.h"
#include "common/os/child.h"
#include "common/os/text_file.h"
#include "fs/mount/point/mount_point.h"
#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/wait.h>

#define NAME_DIGEST_BYTES 8
#define POLL_US           20000
#define LOG_BYTES_MAX     (1u << 20)
#define WORDS_MAX         20
#define TRASH_DAYS        "days=30"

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

static int open_directory(struct mirror_bucket *b, const char *path)
{
    char mount[CLI_PATH_BYTES], hex[2 * NAME_DIGEST_BYTES + 1];
    CLI_AUTO_JSON struct vs_json *status = NULL;
    uint8_t digest[VS_SHA256_BYTES];
    const char *data;
    size_t len;

    if (!cli_mount_of(path, mount))
        return cli_fail("%s: not a directory in a V-Stack mount", path);
    status = cli_read_status(mount);
    data = vs_json_get_text(status, "data");
    if (data == NULL)
        return cli_fail("%s: the library does not respond; see vstackfs status", mount);
    vs_sha256(b->name, strlen(b->name), digest);
    vs_hex(digest, NAME_DIGEST_BYTES, hex);
    len = (size_t)snprintf(b->directory, sizeof(b->directory), "%.4000s/mirrors", data);
    if (make_directory(b->directory) != 0)
        return 1;
    snprintf(b->directory + len, sizeof(b->directory) - len, "/%s", hex);
    if (make_directory(b->directory) != 0)
        return 1;
    snprintf(b->data, sizeof(b->data), "%s/data", b->directory);
    b->lock = open(b->directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (b->lock < 0)
        return cli_fail("%s: %s", b->directory, strerror(errno));
    b->is_in_use = flock(b->lock, LOCK_EX | LOCK_NB) < 0;
    return b->is_in_use ? cli_fail("%s: another run is using it", b->name) : 0;
}

static const char *path_of(const struct mirror_bucket *b, const char *name,
                           char ret[MIRROR_BUCKET_PATH_BYTES])
{
    snprintf(ret, MIRROR_BUCKET_PATH_BYTES, "%s/%.32s", b->directory, name);
    return ret;
}

/* Another endpoint would become a second node of the same library. */
static int find_place(struct mirror_bucket *b)
{
    const struct s3_place_options *given = &b->args->bucket;
    const bool has_options =
        given->endpoint != NULL || given->keys != NULL || given->region != NULL;
    char path[MIRROR_BUCKET_PATH_BYTES];
    VS_AUTO_FREE char *known = NULL;
    size_t len;
    const int r = text_file_load(path_of(b, "place", path), S3_PLACE_BYTES - 1, &known, &len);

    if (r < 0 && r != -ENOENT)
        return cli_fail("%s: %s", path, strerror(-r));
    b->is_known = r == 0;
    if (b->is_known && !has_options) {
        memcpy(b->place, known, len + 1);
        return 0;
    }
    if (!cli_bucket(b->args, b->name, b->place))
        return 1;
    if (b->is_known && !s3_place_same(b->place, known))
        return cli_fail("%s: this library has a mirror of that name at another endpoint; choose "
                        "another prefix",
                        b->name);
    return 0;
}

static int save_place(const struct mirror_bucket *b)
{
    char path[MIRROR_BUCKET_PATH_BYTES];
    const int r = text_file_save(path_of(b, "place", path), b->place, 0600);

    return r < 0 ? cli_fail("%s: %s", path, strerror(-r)) : 0;
}

/* ---- other commands of this program ---- */

/* Its output goes to the log. It is in its own session, so that Ctrl-C lets the run end in order,
 * and gets SIGTERM when this process exits. Returns the exit code. */
static int start_command(const struct mirror_bucket *b, const char *const *words, pid_t *ret)
{
    char path[MIRROR_BUCKET_PATH_BYTES];
    VS_AUTO_FREE char *self = realpath("/proc/self/exe", NULL);
    VS_AUTO_FD int log =
        open(path_of(b, "log", path), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
    const char *argv[WORDS_MAX] = { "setpriv", "--pdeathsig", "TERM", self };
    const struct vs_spawn spawn = { .program = argv[0],
                                    .argv = argv,
                                    .env = environ,
                                    .fds = { { VS_CHILD_NULL, 0 }, { log, 1 }, { log, 2 } },
                                    .fd_count = 3,
                                    .searches_path = true,
                                    .is_detached = true };
    int r = self == NULL || log < 0 ? -errno : 0;

    for (unsigned i = 4; *words != NULL && i < WORDS_MAX - 1; i++)
        argv[i] = *words++;
    if (r == 0)
        r = vs_child_spawn(&spawn, ret);
    return r < 0 ? cli_fail("%s: cannot start its library: %s", b->name, strerror(-r)) : 0;
}

static void clear_log(const struct mirror_bucket *b)
{
    char path[MIRROR_BUCKET_PATH_BYTES];

    (void)unlink(path_of(b, "log", path));
}

static int fail_with_log(const struct mirror_bucket *b, const char *what)
{
    char path[MIRROR_BUCKET_PATH_BYTES];
    VS_AUTO_FREE char *text = NULL;
    size_t len;

    if (text_file_load(path_of(b, "log", path), LOG_BYTES_MAX, &text, &len) == 0)
        fputs(text, stderr);
    return cli_fail("%s: %s", b->name, what);
}

static bool run_command(const struct mirror_bucket *b, const char *const *words)
{
    pid_t pid;

    return start_command(b, words, &pid) == 0 && vs_child_wait(pid) == 0;
}

/* ---- the mount ---- */

/* Other commands, which look for the machine's only mount, then do not see this one. */
static int enter_namespace(const struct mirror_bucket *b)
{
    if (unshare(CLONE_NEWNS) < 0 || mount(NULL, "/", NULL, MS_REC | MS_SLAVE, NULL) < 0)
        return cli_fail("%s: cannot mount its library privately: %s", b->name, strerror(errno));
    return make_directory(MIRROR_BUCKET_MOUNT);
}

/* The mount has timeouts for the bucket, and exits if it cannot start. */
static bool await_mount(struct mirror_bucket *b)
{
    while (!mount_point_is_ours(MIRROR_BUCKET_MOUNT)) {
        if (waitpid(b->mount, NULL, WNOHANG) != 0) {
            b->mount = 0;
            return false;
        }
        usleep(POLL_US);
    }
    return true;
}

static int mount_library(struct mirror_bucket *b, bool is_new)
{
    const bool only_reads = b->args->restore || b->args->dry_run;
    const char *const words[] = { "mount",
                                  "-f",
                                  is_new ? "--encrypt" : "--existing",
                                  "-o",
                                  only_reads ? "ro" : "rw",
                                  "--key-file",
                                  b->key_file,
                                  "--data",
                                  b->data,
                                  "--disk",
                                  b->place,
                                  MIRROR_BUCKET_MOUNT,
                                  NULL };
    const char *const keep[] = {
        "trash", "config", TRASH_DAYS, "--mount", MIRROR_BUCKET_MOUNT, NULL
    };

    clear_log(b);
    if (start_command(b, words, &b->mount) != 0)
        return 1;
    if (await_mount(b))
        return is_new && !run_command(b, keep) ? fail_with_log(b, "cannot set its trash") : 0;
    if (!is_new)
        return fail_with_log(b, "cannot mount its library; nothing was changed");
    return fail_with_log(b, "cannot create a library there. If this prefix has a backup already, "
                            "restore it with --restore, or continue it with --adopt");
}

static int recover_metadata(const struct mirror_bucket *b)
{
    const char *const words[] = { "recover", "--yes",  "--key-file", b->key_file, "--data",
                                  b->data,   "--disk", b->place,     NULL };

    clear_log(b);
    return run_command(b, words) ? 0 : fail_with_log(b, "cannot read the backup in it");
}

const char *mirror_bucket_name(const char *bucket, char ret[S3_PLACE_BYTES])
{
    size_t len = strlen(bucket);

    while (len > strlen("s3://") && bucket[len - 1] == '/')
        len--;
    snprintf(ret, S3_PLACE_BYTES, "%.*s", (int)len, bucket);
    return ret;
}

int mirror_bucket_open(struct mirror_bucket *b, const struct cli_args *a, const char *bucket,
                       const char *path)
{
    const bool recovers = a->restore || a->adopt;
    bool is_new;
    int code;

    *b = (struct mirror_bucket){ .args = a, .lock = -1 };
    mirror_bucket_name(bucket, b->name);
    if (geteuid() != 0)
        return cli_fail("%s: a mirror in a bucket needs root; run this with sudo", b->name);
    if (open_directory(b, path) != 0 || find_place(b) != 0)
        return 1;
    is_new = !b->is_known && !recovers;
    if (is_new && a->dry_run)
        return cli_fail("%s: it has had no run yet, so there is nothing to compare", b->name);
    if (enter_namespace(b) != 0 || mirror_bucket_find_key(b, is_new) != 0)
        return 1;
    code = recovers ? recover_metadata(b) : 0;
    if (code == 0)
        code = mount_library(b, is_new);
    return mirror_bucket_settle_key(b, code == 0) || code != 0 || save_place(b);
}

void mirror_bucket_report(const struct mirror_bucket *b)
{
    CLI_AUTO_JSON struct vs_json *status = cli_read_status(MIRROR_BUCKET_MOUNT);
    const struct vs_json *problem = vs_json_first(vs_json_get(status, "problems"));
    char key[CLI_QUOTED_BYTES], data[CLI_QUOTED_BYTES];

    /* A deletion hold, as after a restore, is only a notice. Here it costs money. */
    if (status == NULL || (cli_state_is(status, "ok") && vs_json_get(status, "brake") == NULL))
        return;
    (void)cli_fail("warning: the library in %s reports: %s. For its status, mount it on an empty "
                   "directory: vstackfs --key-file %s --data %s DIRECTORY",
                   b->name, cli_text(problem, "title"), cli_quote(b->key_file, key),
                   cli_quote(b->data, data));
}

void mirror_bucket_close(struct mirror_bucket *b)
{
    if (b->mount != 0) {
        if (!run_command(b, (const char *const[]){ "umount", MIRROR_BUCKET_MOUNT, NULL }))
            (void)kill(b->mount, SIGTERM);
        (void)vs_child_wait(b->mount);
        b->mount = 0;
    }
    vs_cleanup_fd(&b->lock);
}
