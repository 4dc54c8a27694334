/* announce_child: the process that causes inotify events by system calls.
 *
 * The child uses a private copy of the mount (open_tree), which does not prevent an unmount.
 * Without the privilege for that copy, the mount is busy during each call. */
#include "fs/inode/announce_child.h"
#include "common/base/cleanup.h"
#include "common/os/thread.h"
#include "fs/mounts/connection.h"
#include <fcntl.h>
#include <linux/openat2.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/vfs.h>
#include <unistd.h>

#define GUARD_SIGNAL      SIGUSR1
#define GUARD_PATIENCE_MS 500
#define GUARD_STEP_MS     20

/* fields of /proc/PID/stat */
#define STAT_FIELD_PARENT  4
#define STAT_FIELD_THREADS 20

#define FUSE_MAGIC 0x65735546 /* value of FUSE_SUPER_MAGIC */

static bool read_order(struct announce_order *ret)
{
    size_t got = 0;

    while (got < sizeof(*ret)) {
        ssize_t n = read(ANNOUNCE_FD_IN, (char *)ret + got, sizeof(*ret) - got);

        if (n <= 0)
            return false;
        got += (size_t)n;
    }
    ret->dir[sizeof(ret->dir) - 1] = ret->name[sizeof(ret->name) - 1] = '\0';
    return true;
}

/* Open the directory of an order. This fails if the path leaves the mount, or enters another file
 * system that is mounted inside it. */
static int open_dir(const char *mountpoint, const char *dir)
{
    struct open_how how = { .flags = O_PATH | O_DIRECTORY | O_CLOEXEC,
                            .resolve = RESOLVE_BENEATH | RESOLVE_NO_XDEV | RESOLVE_NO_SYMLINKS };
    VS_AUTO_FD int root = open_tree(AT_FDCWD, mountpoint, OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC);
    struct statfs st;

    if (root < 0)
        root = open(mountpoint, O_PATH | O_DIRECTORY | O_CLOEXEC);
    if (root < 0 || fstatfs(root, &st) < 0 || st.f_type != FUSE_MAGIC)
        return -1;
    return (int)syscall(SYS_openat2, root, dir[0] != '\0' ? dir : ".", &how, sizeof(how));
}

static void announce_content(int dir, const char *name)
{
    const struct timespec times[] = { { 0, UTIME_OMIT }, { 0, 0 } };
    VS_AUTO_FD int fd = openat(dir, name, O_WRONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);

    if (fd >= 0)
        /* Changing mtime alone causes IN_MODIFY, and the close IN_CLOSE_WRITE. */
        (void)futimens(fd, times);
}

static void carry_out(const char *mountpoint, const struct announce_order *o)
{
    const struct timespec times[] = { { 0, 0 }, { 0, 0 } };
    VS_AUTO_FD int dir = open_dir(mountpoint, o->dir);
    int fd, r = 0;

    if (dir < 0)
        return;
    switch (o->kind) {
    case ANNOUNCE_FILE:
        fd = openat(dir, o->name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
        if (fd >= 0)
            close(fd);
        break;
    case ANNOUNCE_DIR:
        r = mkdirat(dir, o->name, 0700);
        break;
    case ANNOUNCE_LINK:
        r = symlinkat("-", dir, o->name);
        break;
    case ANNOUNCE_GONE:
        r = unlinkat(dir, o->name, 0);
        break;
    case ANNOUNCE_CONTENT:
        announce_content(dir, o->name);
        break;
    case ANNOUNCE_ATTR:
        r = utimensat(dir, o->name, times, AT_SYMLINK_NOFOLLOW);
        break;
    }
    (void)r; /* After a failure the name has changed again, and that change has its own event. */
}

/* ---- watching for the death of the mount ---- */

struct process {
    char state; /* as in proc(5): 'Z' once its first thread has ended; 0 if it does not exist */
    pid_t parent;
    long threads;
};

static struct process process_of(pid_t pid)
{
    char path[32], text[512], *at;
    struct process p = { 0 };
    VS_AUTO_FD int fd = -1;
    ssize_t n;

    snprintf(path, sizeof(path), "/proc/%d/stat", (int)pid);
    fd = open(path, O_RDONLY | O_CLOEXEC);
    n = fd >= 0 ? read(fd, text, sizeof(text) - 1) : 0;
    text[n > 0 ? n : 0] = '\0';
    at = strrchr(text, ')'); /* The state follows the name of the process. */
    if (at == NULL || strlen(at) < 3)
        return p;
    p.state = at[2];
    p.parent = (pid_t)strtol(at + 3, &at, 10);
    for (unsigned field = STAT_FIELD_PARENT; field < STAT_FIELD_THREADS; field++)
        p.threads = strtol(at, &at, 10);
    return p;
}

struct guard {
    const char *mountpoint;
    pid_t mount, supervisor;
};

/* Abort the FUSE connection of a killed mount, which may otherwise hang for ever: its thread that
 * invalidates a directory entry in the kernel waits for the directory's lock, and the owner of that
 * lock waits for an answer of the mount. While the supervisor lives, the next worker answers. */
static void guard_dying_worker(const struct guard *g)
{
    unsigned orphaned_ms = 0;
    struct process p;

    while ((p = process_of(g->mount)).threads > 1) {
        if (orphaned_ms >= GUARD_PATIENCE_MS) { /* Most workers have ended by then. */
            if (p.state == 'Z')
                connection_cut(g->mountpoint, false);
            return;
        }
        usleep(GUARD_STEP_MS * 1000);
        orphaned_ms += p.parent != g->supervisor ? GUARD_STEP_MS : 0;
    }
}

static void *guard_main(void *arg)
{
    const struct guard *g = arg;
    sigset_t death;
    int signal;

    sigemptyset(&death);
    sigaddset(&death, GUARD_SIGNAL);
    while (sigwait(&death, &signal) == 0)
        guard_dying_worker(g);
    return NULL;
}

/* The kernel sends GUARD_SIGNAL when the thread that started this process ends. */
static void guard_start(struct guard *g)
{
    pthread_t thread;
    sigset_t death;

    sigemptyset(&death);
    sigaddset(&death, GUARD_SIGNAL);
    pthread_sigmask(SIG_BLOCK, &death, NULL);
    if (prctl(PR_SET_PDEATHSIG, GUARD_SIGNAL) == 0 && vs_thread_start(&thread, guard_main, g) == 0)
        pthread_detach(thread);
    if (getppid() != g->mount) /* The mount has ended before prctl() was called. */
        _exit(0);
}

int announce_child_main(int argc, char **argv)
{
    struct guard guard = { .mount = getppid() };
    struct announce_order o;

    if (argc != 2)
        return 1;
    guard.mountpoint = argv[1];
    guard.supervisor = process_of(guard.mount).parent;
    /* Ctrl-C in the terminal reaches this process, too, but the mount decides when it ends. */
    signal(SIGINT, SIG_IGN);
    signal(SIGPIPE, SIG_IGN);
    guard_start(&guard);
    while (read_order(&o)) {
        carry_out(argv[1], &o);
        if (write(ANNOUNCE_FD_OUT, "", 1) != 1)
            break;
    }
    if (process_of(guard.mount).state == 'Z')
        guard_dying_worker(&guard);
    return 0;
}
