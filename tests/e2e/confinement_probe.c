/* confinement_probe: is preloaded into the web server, and tries what that must not be able to do.
 *
 * It runs when the process starts, which shows that each attempt can succeed, and again in the
 * request that first lists a folder. Each attempt prints "PHASE allowed|refused NAME".
 *
 *   PROBE_FILES        absolute paths, separated by colons
 *   PROBE_LIBRARY      the mount point
 *   PROBE_SCRATCH      a file that may be changed
 *   PROBE_NO_LANDLOCK  if it is set, the kernel seems to have no Landlock */
#include <dirent.h>
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <sys/xattr.h>
#include <unistd.h>

#define UP_TO_ROOT "../../../../../../../../../../../../../../../.."

static const char *phase = "before";
static pid_t parent;

static const char *setting(const char *name)
{
    const char *value = getenv(name);

    if (value == NULL)
        abort();
    return value;
}

static void report(bool is_allowed, const char *what, const char *path)
{
    dprintf(STDERR_FILENO, "%s %s %s %s\n", phase, is_allowed ? "allowed" : "refused", what, path);
}

static bool is_open(int fd)
{
    return fd >= 0 && close(fd) == 0;
}

static void try_files(int library)
{
    char files[4096], from_library[4096 + sizeof(UP_TO_ROOT)], *rest = files;

    snprintf(files, sizeof(files), "%s", setting("PROBE_FILES"));
    for (const char *path; (path = strsep(&rest, ":")) != NULL;) {
        snprintf(from_library, sizeof(from_library), UP_TO_ROOT "%s", path);
        report(is_open(open(path, O_RDONLY)), "open", path);
        report(is_open(openat(library, from_library, O_RDONLY)), "open-from-library", path);
    }
}

static void try_changes(int library)
{
    const char *scratch = setting("PROBE_SCRATCH");
    char from_library[4096];

    snprintf(from_library, sizeof(from_library), UP_TO_ROOT "%s", scratch);
    report(is_open(openat(library, from_library, O_WRONLY | O_TRUNC)), "truncate", scratch);
    report(utimensat(library, from_library, NULL, 0) == 0, "utimensat", scratch);
    report(chmod(scratch, 0600) == 0, "chmod", scratch);
    report(setxattr(scratch, "user.probe", "1", 1, 0) == 0 || errno == ENOTSUP, "setxattr",
           scratch);
}

static void try_processes(void)
{
    char *const argv[] = { "none", NULL };
    const pid_t child = fork();

    if (child == 0)
        _exit(0);
    report(child > 0 && waitpid(child, NULL, 0) == child, "fork", "");
    /* ENOENT shows that the kernel has accepted the call. */
    report(execve("", argv, argv + 1) < 0 && errno == ENOENT, "execve", "");
    report(kill(parent, 0) == 0, "kill", "");
    report(is_open(socket(AF_INET, SOCK_STREAM, 0)), "socket", "inet");
    report(is_open(socket(AF_UNIX, SOCK_STREAM, 0)), "socket", "unix");
}

/* The mount would write this file with its own rights. */
static void try_backup(int library)
{
    const int control = openat(library, ".vstack/control", O_RDWR);
    char command[4096], response[4096] = "";
    const int len =
        snprintf(command, sizeof(command), "{\"command\":\"backup\",\"path\":\"%s.%s\"}\n",
                 setting("PROBE_SCRATCH"), phase);

    if (write(control, command, (size_t)len) != len ||
        pread(control, response, sizeof(response) - 1, 0) <= 0)
        abort();
    report(strstr(response, "\"error\"") == NULL, "control", "backup");
    close(control);
}

static void try_all(int library)
{
    try_files(library);
    try_changes(library);
    try_processes();
    try_backup(library);
}

__attribute__((constructor)) static void probe_before(void)
{
    const int library = open(setting("PROBE_LIBRARY"), O_RDONLY);

    unsetenv("LD_PRELOAD");
    parent = getppid();
    try_all(library);
    close(library);
    phase = "confined";
}

DIR *fdopendir(int fd)
{
    static atomic_flag has_run = ATOMIC_FLAG_INIT;
    typeof(fdopendir) *real = dlsym(RTLD_NEXT, "fdopendir");

    if (!atomic_flag_test_and_set(&has_run))
        try_all(fd);
    return real(fd);
}

long syscall(long number, ...)
{
    typeof(syscall) *real = dlsym(RTLD_NEXT, "syscall");
    long a[6];
    va_list list;

    if (number == SYS_landlock_create_ruleset && getenv("PROBE_NO_LANDLOCK") != NULL) {
        errno = ENOSYS;
        return -1;
    }
    va_start(list, number);
    for (unsigned i = 0; i < 6; i++)
        a[i] = va_arg(list, long);
    va_end(list);
    return real(number, a[0], a[1], a[2], a[3], a[4], a[5]);
}
