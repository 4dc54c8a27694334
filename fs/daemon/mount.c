/* mount: parses the command line, goes to the background, locks the data directory, and becomes the
 * supervisor (fs/daemon/supervisor.h), whose first worker starts the file system and mounts
 * it.
 *
 * The process forks before it starts threads. The parent waits on a socket for the result: "+" and
 * a greeting once the mount serves, or the reason why there is no mount. */
#include "fs/daemon/mount.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "common/foreign/foreign_file.h"
#include "common/os/child.h"
#include "common/os/log_file.h"
#include "common/os/log_queue.h"
#include "common/os/sd_notify.h"
#include "common/os/thread.h"
#include "fs/admin/support/command.h"
#include "fs/daemon/mount_greet.h"
#include "fs/daemon/mount_options.h"
#include "fs/daemon/renumber.h"
#include "fs/daemon/supervisor.h"
#include "fs/daemon/worker.h"
#include "fs/mount/fuse/ops.h"
#include "fs/mount/inbox/inbox.h"
#include "fs/mount/point/mount_point.h"
#include "fs/mount/point/mount_unit.h"
#include "fs/mount/start/claim.h"
#include "fs/mount/start/key.h"
#include "fs/mount/start/path.h"
#include "fs/mount/start/vsfs_start.h"
#include "fs/mount/trash/keeper/trash_keeper.h"
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/stat.h>

#define MOUNT_LOG_NAME           "vstackfs.log"
#define MOUNT_LOG_BYTES_MAX      (16u << 20)
#define MOUNT_READ_AHEAD_MS      10000
#define MOUNT_READ_AHEAD_STEP_MS 50
#define MOUNT_REASON_BYTES       512

struct mounting {
    struct mount_options options;
    struct vsfs fs;
    struct data_dir data;
    int tell_fd;                    /* link to the waiting parent; -1 in the foreground */
    char log[DATA_PATH_BYTES + 16]; /* path of the log file; "" if the log goes to the terminal */
    char why[VS_WHY_BYTES];
    struct alerts *alerts;
    bool is_attended; /* A person sees why there is no mount. */
};

/* ---- going to the background ---- */

/* Runs in the parent: wait for the result, and print it. */
static int mount_parent(int fd)
{
    VS_AUTO_FREE char *text = NULL;
    size_t cap = 0;
    FILE *f = fdopen(fd, "r");
    ssize_t len = f != NULL ? getdelim(&text, &cap, '\0', f) : -1;

    if (f != NULL)
        fclose(f);
    if (len > 0 && text[0] == '+') {
        fputs(text + 1, stdout);
        return 0;
    }
    return cli_fail(
        "%s",
        len > 0
            ? text
            : "the mount's process exited during startup; see vstackfs.log in the data directory");
}

/* Fork. Returns 0 in the child (or in the foreground), and 1 in the parent, with the exit code in
 * *ret_code. */
static int mount_background(struct mounting *m, int *ret_code)
{
    int link;
    pid_t pid;

    if (m->options.fs.foreground)
        return 0;
    pid = vs_child_fork(SOCK_STREAM, &link);
    if (pid < 0) {
        *ret_code = cli_fail("cannot start a process: %s", strerror(-pid));
        return 1;
    }
    if (pid > 0) {
        *ret_code = mount_parent(link);
        return 1;
    }
    m->tell_fd = link;
    if (chdir("/") < 0)
        return 0; /* A failure is ignored: nothing depends on it. */
    return 0;
}

/* Report the result to the waiting parent, or to the terminal. `mark` is "+" before a greeting, and
 * "" before the reason why there is no mount. */
static void mount_tell(struct mounting *m, const char *mark, const char *text)
{
    if (m->tell_fd < 0) {
        fputs(text, stdout);
        fflush(stdout);
        return;
    }
    if (dprintf(m->tell_fd, "%s%s", mark, text) < 0)
        vs_warn("mount %s: the command that started it has exited -> the result is not reported",
                m->options.fs.mountpoint);
    close(m->tell_fd);
    m->tell_fd = -1;
}

/* Print why there is no mount. Returns the exit code. */
static int mount_print_refusal(const struct mounting *m)
{
    if (!mount_unit_has_process(getpid()))
        return cli_fail("%s", m->why);
    return cli_fail("%s (the settings are in " MOUNT_UNIT_CONF
                    "; after a change, run " MOUNT_UNIT_RESTART ")",
                    m->why);
}

/* With -EBUSY another process has mounted the library, or works on it. */
static void mount_alert_refusal(const struct mounting *m, int error)
{
    if (!m->is_attended && error != -EBUSY)
        alerts_report_not_mounted(&m->options.alerts, m->why);
}

/* Report why there is no mount: to the receivers of alerts, to the user, and to the log if that is
 * a file. The user comes after the alert, because the data directory is locked meanwhile. */
static int mount_refuse(struct mounting *m, int error)
{
    mount_alert_refusal(m, error);
    if (m->tell_fd < 0)
        return mount_print_refusal(m);
    if (m->log[0] != '\0')
        vs_error("mount %s: %s -> not mounted", m->options.fs.mountpoint, m->why);
    mount_tell(m, "", m->why);
    return 1;
}

/* Send the log of a mount in the background to DATA/vstackfs.log. If the data directory cannot be
 * used, vsfs_start() reports why. */
static void mount_log_to_file(struct mounting *m)
{
    int null, r;

    if (m->tell_fd < 0) {
        log_file_find();
        return;
    }
    snprintf(m->log, sizeof(m->log), "%s/" MOUNT_LOG_NAME, m->options.fs.data_dir);
    r = m->options.fs.existing ? 0 : data_path_make(m->options.fs.data_dir);
    if (r == 0)
        r = log_file_open(m->log);
    if (r < 0)
        m->log[0] = '\0';
    null = open("/dev/null", O_RDWR | O_CLOEXEC);
    if (null < 0)
        return;
    dup2(null, 0);
    dup2(null, 1);
    if (r == -EROFS) /* The mount may start, and must not keep its caller's pipe open. */
        dup2(null, 2);
    close(null);
}

/* Rename a large log to vstackfs.log.1, which replaces the previous one. The caller holds the lock
 * of the data directory, because another mount may write to that log. */
static void mount_log_rotate(const struct mounting *m)
{
    int dir = m->data.data.fd;
    struct stat st;

    if (m->log[0] == '\0' || fstatat(dir, MOUNT_LOG_NAME, &st, 0) < 0 ||
        st.st_size <= MOUNT_LOG_BYTES_MAX)
        return;
    if (foreign_file_set_aside(dir, MOUNT_LOG_NAME ".1", own_file_is_text) < 0 ||
        renameat(dir, MOUNT_LOG_NAME, dir, MOUNT_LOG_NAME ".1") < 0)
        vs_warn("%s: cannot be renamed -> the log keeps growing", m->log);
    log_file_reopen();
}

/* ---- the FUSE session ---- */

/* The file in /sys that holds the read-ahead of a mount (bdi: backing device info). */
struct bdi {
    const char *mountpoint;
    char path[64];
};

static int mount_find_bdi(void *arg, const struct mount_line *mount)
{
    struct bdi *bdi = arg;

    if (strcmp(mount->path, bdi->mountpoint) == 0)
        snprintf(bdi->path, sizeof(bdi->path), "/sys/class/bdi/%u:%u/read_ahead_kb",
                 mount->device[0], mount->device[1]);
    return 0;
}

/* Raise the read-ahead from the kernel's 128 KiB to MOUNT_READ_AHEAD_KB.
 * The kernel resets it once, when the FUSE session begins, so the value is checked again for
 * MOUNT_READ_AHEAD_MS. Never access the mount itself here: this process would wait for its own
 * answer, and could not be killed. */
static void *mount_read_ahead_thread(void *arg)
{
    struct bdi bdi = { .mountpoint = arg };
    char want[16], text[16] = "";
    VS_AUTO_FD int fd = -1;

    mount_point_each(mount_find_bdi, &bdi);
    /* Open it only once: after an unmount, the path may belong to another file system. */
    fd = open(bdi.path, O_RDWR | O_CLOEXEC);
    snprintf(want, sizeof(want), "%d\n", MOUNT_READ_AHEAD_KB);
    for (unsigned ms = 0; ms < MOUNT_READ_AHEAD_MS; ms += MOUNT_READ_AHEAD_STEP_MS) {
        ssize_t n = fd >= 0 ? pread(fd, text, sizeof(text) - 1, 0) : -1;

        if (n > 0 && strncmp(text, want, (size_t)n) != 0)
            n = pwrite(fd, want, strlen(want), 0);
        /* The first time this means that we are not root; later, that the mount is gone. */
        if (n <= 0) {
            if (ms == 0)
                vs_info("mount: read-ahead stays at 128 KiB (raising it needs root and a writable "
                        "/sys)");
            break;
        }
        nanosleep(&(struct timespec){ .tv_nsec = MOUNT_READ_AHEAD_STEP_MS * VS_NS_PER_MS }, NULL);
    }
    return NULL;
}

/* Copy a value for libfuse's list of options to `ret`, with a backslash before each comma and
 * backslash. */
static void mount_escape(const char *value, char *ret)
{
    for (; *value != '\0'; value++) {
        if (*value == ',' || *value == '\\')
            *ret++ = '\\';
        *ret++ = *value;
    }
    *ret = '\0';
}

/* libfuse and fusermount3 print the reason why they do not mount to standard error. Redirect it to
 * a file in memory while they run. Returns a copy of the real standard error. */
static int mount_catch_stderr(int *ret_said)
{
    int real = dup(STDERR_FILENO);

    *ret_said = memfd_create("said", MFD_CLOEXEC);
    if (real >= 0 && *ret_said >= 0)
        dup2(*ret_said, STDERR_FILENO);
    return real;
}

/* Restore standard error and copy the lines of our own log to it (they begin with a date). The last
 * of the other lines is the reason. */
static void mount_release_stderr(int real, int said, char reason[MOUNT_REASON_BYTES])
{
    char text[8192], *line, *pos = text;
    ssize_t n;

    if (real >= 0)
        dup2(real, STDERR_FILENO);
    n = pread(said, text, sizeof(text) - 1, 0);
    text[n > 0 ? n : 0] = '\0';
    while ((line = strsep(&pos, "\n")) != NULL)
        if (line[0] >= '0' && line[0] <= '9')
            fprintf(stderr, "%s\n", line);
        else if (line[0] != '\0')
            snprintf(reason, MOUNT_REASON_BYTES, "%s", line);
    close(real);
    close(said);
}

/* Return the SELinux options. A kernel without SELinux refuses them, so they are dropped there, as
 * mount(8) does. */
static const char *mount_contexts(const struct mount_options *o)
{
    if (o->contexts[0] == '\0' || access("/sys/fs/selinux/enforce", F_OK) == 0)
        return o->contexts;
    vs_warn("mount %s: SELinux is not enabled -> mounted without its context options",
            o->fs.mountpoint);
    return "";
}

static int mount_session(struct mounting *m)
{
    const struct vsfs_options *o = &m->options.fs;
    VS_AUTO_FREE char *source = malloc(2 * strlen(o->data_dir) + 1);
    VS_AUTO_FREE char *opts = NULL;
    char flags[MOUNT_FLAGS_TEXT_BYTES], reason[MOUNT_REASON_BYTES] = "";
    unsigned long all = m->options.flags | (m->fs.is_viewer ? MOUNT_FLAG_RDONLY : 0);
    unsigned long more = mount_flags_text(all, getuid() == 0, flags);
    int r, real, said;

    if (source == NULL)
        return -ENOMEM;
    mount_escape(o->data_dir, source);
    if (asprintf(&opts, "fsname=%s,subtype=vstackfs,default_permissions%s%s%s", source,
                 o->allow_other ? ",allow_other" : "", flags, mount_contexts(&m->options)) < 0)
        return -ENOMEM;
    real = mount_catch_stderr(&said);
    r = fuse_ops_mount(&m->fs, opts);
    mount_release_stderr(real, said, reason);
    if (r < 0 && access("/dev/fuse", R_OK | W_OK) < 0 && errno == EACCES)
        snprintf(m->why, sizeof(m->why),
                 "cannot mount: no permission to use /dev/fuse; as root, run: chmod 666 /dev/fuse");
    else if (r < 0 && access("/dev/fuse", R_OK | W_OK) < 0)
        snprintf(m->why, sizeof(m->why),
                 "cannot mount: /dev/fuse cannot be opened (%s); load the kernel module (modprobe "
                 "fuse), or start the container with --device /dev/fuse",
                 strerror(errno));
    else if (r < 0)
        snprintf(m->why, sizeof(m->why), "cannot mount on %s: %s", o->mountpoint,
                 reason[0] != '\0' ? reason : vs_err_text(r));
    else if (more != 0 && mount_point_set_flags(o->mountpoint, all) < 0)
        vs_warn("mount %s: only root may set nosymfollow, nodiratime, strictatime and lazytime -> "
                "mounted without them",
                o->mountpoint);
    return r;
}

static int mount_serve(struct mounting *m, int link)
{
    VS_AUTO_FREE char *greeting = NULL;
    pthread_t helper;
    int r = renumber_if_requested(&m->fs, m->why);

    if (r == 0)
        r = mount_session(m);
    if (r < 0)
        return mount_refuse(m, r);
    if (m->tell_fd >= 0) { /* Only now; see on_mounted() in fs/daemon/supervisor.c. */
        setsid();
        close(m->tell_fd);
    }
    r = m->fs.is_viewer ? 0 : inbox_recover(&m->fs); /* before any request is answered */
    if (r < 0)
        vs_error(
            "inbox: cannot publish the files found at startup: %s -> retrying at the next start",
            vs_err_text(r));
    if (vs_thread_start(&helper, mount_read_ahead_thread, (void *)m->fs.opt.mountpoint) == 0)
        pthread_detach(helper);
    greeting = mount_greet(&m->fs, &m->data);
    return worker_serve(&m->fs, link, greeting != NULL ? greeting : "");
}

static int mount_first_worker(struct mounting *m, int link)
{
    int r;

    /* This starts a thread, so it must follow the fork. */
    if (alerts_new(&m->alerts, &m->options.alerts, m->why) < 0)
        return mount_refuse(m, -ENOMEM);
    m->fs.alerts = m->alerts;
    r = vsfs_start_locked(&m->fs, &m->data, m->why);
    if (r < 0) {
        const int code = mount_refuse(m, r);

        return r == -VS_EFORGOT ? sd_notify_refusal_status() : code;
    }
    trash_keeper_init_library(&m->fs);
    mount_log_rotate(m);
    (void)log_queue_start(); /* Without it lines are written directly. */
    vs_info("mount %s: serving %s%s", m->fs.opt.mountpoint, m->fs.opt.data_dir,
            m->fs.is_viewer ? ", read-only" : "");
    r = mount_serve(m, link);
    vsfs_stop(&m->fs, &m->data);
    vs_info("mount %s: stopped", m->fs.opt.mountpoint);
    return r;
}

static void mount_tell_mounted(void *arg, const char *greeting)
{
    mount_tell(arg, "+", greeting);
}

/* Returns the exit code, in the supervisor and in its first worker. */
static int mount_supervise(struct mounting *m, int argc, char **argv)
{
    const struct supervisor_config config = { .options = &m->options,
                                              .argc = argc,
                                              .argv = argv,
                                              .data = &m->data,
                                              .mounted = mount_tell_mounted,
                                              .arg = m };
    struct supervisor *supervisor;
    int r;

    m->fs.opt = m->options.fs;
    m->fs.clock = &vs_clock_system;
    worker_set_limits();
    mount_log_to_file(m);
    log_file_on_hangup();
    r = data_dir_lock(&m->data, &m->fs, m->why);
    if (r < 0)
        return mount_refuse(m, r);
    r = supervisor_fork(&supervisor, &config);
    if (r < 0) {
        snprintf(m->why, sizeof(m->why), "cannot start a process: %s", vs_err_text(r));
        return mount_refuse(m, r);
    }
    if (supervisor == NULL)
        return mount_first_worker(m, r);
    key_source_wipe(&m->options.key);
    r = supervisor_run(supervisor);
    data_dir_close(&m->data, &m->fs);
    return r;
}

/* Serve `mount -o remount`: change the flags of a running mount. Everything else needs a new
 * mount. */
static int mount_remount(const struct mount_options *o)
{
    char real[MOUNT_POINT_PATH_BYTES];
    int r;

    mount_point_resolve(o->fs.mountpoint, real);
    if (!mount_point_is_ours(real))
        return cli_fail("%s is not mounted, so it cannot be remounted; leave -o remount out", real);
    r = mount_point_set_flags(real, o->flags);
    if (r == -EBUSY)
        return cli_fail("%s cannot be made read-only: files are open for writing there; close them "
                        "first (fuser -vm shows who has them)",
                        real);
    return r < 0 ? cli_fail("cannot remount %s: %s", real, vs_err_text(r)) : 0;
}

/* Read the secret of an encrypted store here, because standard input ends at the fork. If nothing
 * says yet that there is one, vsfs_start() reads it. */
static int mount_read_key(struct mounting *m)
{
    bool is_known = data_key_is_expected(m->options.fs.data_dir);

    if (m->options.key.file == NULL && !m->options.fs.encrypt && !is_known)
        return 0;
    return key_source_read(&m->options.key, m->options.fs.encrypt && !is_known, m->why);
}

/* Returns the exit code. */
static int mount_start(struct mounting *m, int argc, char **argv)
{
    int code = 1, r = mount_point_prepare(m->options.fs.mountpoint, m->why);

    m->is_attended = isatty(STDERR_FILENO) == 1;
    m->tell_fd = -1;
    if (r >= 0)
        r = data_claim_check(&m->options.fs, m->why);
    if (r >= 0)
        r = mount_read_key(m);
    if (r < 0)
        return mount_refuse(m, r);
    if (mount_background(m, &code) == 0)
        code = mount_supervise(m, argc, argv);
    return code;
}

int mount_not_started_main(const char *reason, int argc, char **argv)
{
    VS_AUTO_FREE struct mount_options *options = calloc(1, sizeof(*options));
    char why[VS_WHY_BYTES];

    if (options == NULL)
        return cli_fail("out of memory");
    if (mount_options_parse(options, argc, argv, why) < 0)
        return cli_fail("%s", why);
    alerts_report_not_mounted(&options->alerts, reason);
    return 0;
}

int mount_main(int argc, char **argv)
{
    struct mounting *m = calloc(1, sizeof(*m));
    int code = 1;

    if (m == NULL)
        return cli_fail("out of memory");
    if (mount_options_parse(&m->options, argc, argv, m->why) < 0)
        mount_print_refusal(m);
    else if ((m->options.flags & MOUNT_FLAG_REMOUNT) != 0)
        code = mount_remount(&m->options);
    else
        code = mount_start(m, argc, argv);
    alerts_free(m->alerts);
    key_source_wipe(&m->options.key);
    free(m);
    return code;
}
