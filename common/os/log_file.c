/* log_file: makes standard error a file, and reopens it under its name. dup2(2) replaces the old
 * file atomically: a line that another thread writes meanwhile goes to one of the two, whole. */
#include "common/os/log_file.h"

#include "common/foreign/foreign_file.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* The directory is held open, so that the log never moves to a disk that is mounted over it. */
static int log_dir = -1; /* -1 when standard error is no file that can be reopened */
static char log_name[NAME_MAX + 1];

static void log_file_forget(void)
{
    if (log_dir >= 0)
        close(log_dir);
    log_dir = -1;
}

static int log_file_remember(const char *path)
{
    const char *slash = strrchr(path, '/');
    char dir[PATH_MAX];

    log_file_forget();
    if (slash == NULL)
        return -EINVAL;
    snprintf(dir, sizeof(dir), "%.*s", (int)(slash - path) + 1, path);
    snprintf(log_name, sizeof(log_name), "%s", slash + 1);
    log_dir = open(dir, O_PATH | O_DIRECTORY | O_CLOEXEC);
    return log_dir < 0 ? -errno : 0;
}

/* Open the file and make it standard error. The function is async-signal-safe. */
static int log_file_take(void)
{
    int fd = openat(log_dir, log_name, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
    int r = 0;

    if (fd < 0)
        return -errno;
    if (dup2(fd, STDERR_FILENO) < 0)
        r = -errno;
    close(fd);
    return r;
}

int log_file_open(const char *path)
{
    int r = log_file_remember(path);

    if (r == 0)
        r = foreign_file_set_aside(log_dir, log_name, own_file_is_text);
    if (r >= 0)
        r = log_file_take();
    if (r < 0)
        log_file_forget();
    return r;
}

bool log_file_find(void)
{
    struct stat st, named;
    char log_path[PATH_MAX];
    ssize_t n;

    log_file_forget();
    if (fstat(STDERR_FILENO, &st) < 0 || !S_ISREG(st.st_mode))
        return false;
    n = readlink("/proc/self/fd/2", log_path, sizeof(log_path) - 1);
    log_path[n > 0 ? n : 0] = '\0';
    /* If the log was deleted, or another file has its name, it cannot be reopened. */
    return stat(log_path, &named) == 0 && named.st_dev == st.st_dev && named.st_ino == st.st_ino &&
           log_file_remember(log_path) == 0;
}

void log_file_reopen(void)
{
    if (log_dir >= 0)
        (void)log_file_take(); /* If this fails, lines still go to the old file. */
}

static void on_hangup(int sig)
{
    int saved_errno = errno;

    (void)sig;
    log_file_reopen();
    errno = saved_errno;
}

void log_file_on_hangup(void)
{
    struct sigaction action = { .sa_handler = on_hangup, .sa_flags = SA_RESTART };

    sigemptyset(&action.sa_mask);
    sigaction(SIGHUP, &action, NULL);
}
