/* watchdog: a child process that uses the mount, and one byte each way per question. */
#include "fs/mount/daemon/watchdog.h"

#include "common/base/clock.h"
#include <signal.h>
#include <sys/vfs.h>
#include <unistd.h>

static bool probe(struct mount_watchdog *w)
{
    char *argv[] = { "vstackfs", WATCHDOG_CHILD_WORD, (char *)w->mountpoint, NULL };
    char byte = 0;

    if (w->child.pid == 0 && vs_child_start(&w->child, "/proc/self/exe", argv, STDIN_FILENO) < 0)
        return false;
    /* mount_watchdog_stop() may have looked for a child before this one began. */
    if (!w->is_stopping && write(w->child.to_fd, &byte, 1) == 1 &&
        read(w->child.from_fd, &byte, 1) == 1)
        return true;
    vs_child_end(&w->child);
    return false;
}

static bool ask(void *arg)
{
    struct mount_watchdog *w = arg;
    bool has_answered;

    w->asked_ns = vs_now_ns(&vs_clock_system);
    has_answered = probe(w);
    w->asked_ns = 0;
    return has_answered;
}

int mount_watchdog_start(struct mount_watchdog *w, const char *mountpoint)
{
    *w = (struct mount_watchdog){ .mountpoint = mountpoint };
    return vs_watchdog_start(&w->watchdog, ask, w);
}

void mount_watchdog_stop(struct mount_watchdog *w)
{
    pid_t pid;

    w->is_stopping = true;
    pid = w->child.pid;
    if (pid != 0)
        kill(pid, SIGKILL); /* The mount may have ended before it answered the child. */
    vs_watchdog_stop(&w->watchdog);
    vs_child_end(&w->child);
}

int watchdog_child_main(int argc, char **argv)
{
    struct statfs st;
    char byte;

    if (argc != 2)
        return 1;
    signal(SIGHUP, SIG_IGN); /* It asks the mount to open its log again. */
    while (read(STDIN_FILENO, &byte, 1) == 1) {
        (void)statfs(argv[1], &st); /* An error is an answer, too. */
        if (write(STDOUT_FILENO, &byte, 1) != 1)
            return 1;
    }
    return 0;
}
