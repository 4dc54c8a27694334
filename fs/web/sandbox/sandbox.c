/* sandbox: the walls are built in the order in which they need each other's rights. */
#include "fs/web/sandbox/sandbox.h"
#include "common/base/cleanup.h"
#include "common/base/log.h"
#include "fs/mount/point/page_mark.h"
#include "fs/mount/trash/request.h"
#include "ingest/cut/sandbox.h"
#include <fcntl.h>
#include <linux/capability.h>
#include <linux/landlock.h>
#include <linux/netlink.h>
#include <linux/sockios.h>
#include <seccomp.h>
#include <stdio.h>
#include <sys/eventfd.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>

#define OWN_DESCRIPTORS "/proc/self/fd"

/* Version 1 forbids every move to another directory. */
#define LANDLOCK_VERSION_MIN    2
#define LANDLOCK_RIGHT_REFER    (UINT64_C(1) << 13) /* Older headers lack these two. */
#define LANDLOCK_RIGHT_TRUNCATE (UINT64_C(1) << 14)
/* Moving a symbolic link needs the right to make one; seccomp refuses symlink(2) itself. */
#define LIBRARY_RIGHTS                                                                             \
    (LANDLOCK_ACCESS_FS_READ_FILE | LANDLOCK_ACCESS_FS_WRITE_FILE | LANDLOCK_ACCESS_FS_READ_DIR |  \
     LANDLOCK_ACCESS_FS_REMOVE_FILE | LANDLOCK_ACCESS_FS_REMOVE_DIR |                              \
     LANDLOCK_ACCESS_FS_MAKE_REG | LANDLOCK_ACCESS_FS_MAKE_DIR | LANDLOCK_ACCESS_FS_MAKE_SYM |     \
     LANDLOCK_ACCESS_FS_MAKE_FIFO | LANDLOCK_ACCESS_FS_MAKE_SOCK | LANDLOCK_RIGHT_REFER |          \
     LANDLOCK_RIGHT_TRUNCATE)

#define KEPT_CAPABILITIES                                                                          \
    (1u << CAP_SETUID | 1u << CAP_SETGID | 1u << CAP_DAC_OVERRIDE | 1u << CAP_FOWNER |             \
     1u << CAP_CHOWN)

static const char *descriptor_prefix = OWN_DESCRIPTORS "/";

const char *web_fd_path(int fd, char ret[WEB_FD_PATH_BYTES])
{
    snprintf(ret, WEB_FD_PATH_BYTES, "%s%d", descriptor_prefix, fd);
    return ret;
}

static bool has_landlock(void)
{
    return sandbox_landlock_version() >= LANDLOCK_VERSION_MIN;
}

const char *web_sandbox_gaps(void)
{
    if (!sandbox_has_seccomp())
        return "This kernel has no seccomp, so the web server is not confined.";
    if (has_landlock())
        return "";
    if (geteuid() == 0)
        return "This kernel has no Landlock (Linux 5.19), so only its empty root directory keeps "
               "the web server from the files outside the library.";
    return "This kernel has no Landlock (Linux 5.19), so the web server can open all files of its "
           "user, also outside the library.";
}

/* ---- system calls ---- */

/* libseccomp ignores a call that the architecture lacks. */
/* clang-format off */
static const int allowed_calls[] = {
    /* memory, threads and time */
    SCMP_SYS(brk), SCMP_SYS(madvise), SCMP_SYS(mremap), SCMP_SYS(munmap), SCMP_SYS(exit),
    SCMP_SYS(exit_group), SCMP_SYS(futex),
    SCMP_SYS(sched_getaffinity), SCMP_SYS(sched_yield), SCMP_SYS(restart_syscall),
    SCMP_SYS(rt_sigreturn),
    SCMP_SYS(rt_sigpending), SCMP_SYS(rt_sigtimedwait), SCMP_SYS(clock_gettime),
    SCMP_SYS(clock_getres), SCMP_SYS(clock_nanosleep), SCMP_SYS(nanosleep), SCMP_SYS(gettimeofday),
    SCMP_SYS(time), SCMP_SYS(getrandom), SCMP_SYS(getrusage), SCMP_SYS(sysinfo), SCMP_SYS(uname),
    /* who it is */
    SCMP_SYS(getpid), SCMP_SYS(gettid), SCMP_SYS(getuid), SCMP_SYS(geteuid), SCMP_SYS(getgid),
    SCMP_SYS(getegid), SCMP_SYS(getpriority), SCMP_SYS(getrlimit), SCMP_SYS(setfsuid),
    SCMP_SYS(setfsgid), SCMP_SYS(setgroups),
    /* open descriptors; the only pidfds are those of parsers */
    SCMP_SYS(read), SCMP_SYS(readv), SCMP_SYS(pread64), SCMP_SYS(write), SCMP_SYS(writev),
    SCMP_SYS(pwrite64), SCMP_SYS(sendfile), SCMP_SYS(lseek), SCMP_SYS(close), SCMP_SYS(dup),
    SCMP_SYS(fstat), SCMP_SYS(fstatfs), SCMP_SYS(fsync), SCMP_SYS(fdatasync), SCMP_SYS(fadvise64),
    SCMP_SYS(getdents64), SCMP_SYS(pipe2), SCMP_SYS(eventfd2), SCMP_SYS(poll), SCMP_SYS(ppoll),
    SCMP_SYS(select), SCMP_SYS(pselect6), SCMP_SYS(epoll_create1), SCMP_SYS(epoll_ctl),
    SCMP_SYS(epoll_wait), SCMP_SYS(epoll_pwait), SCMP_SYS(pidfd_send_signal), SCMP_SYS(fchown),
    /* paths */
    SCMP_SYS(openat), SCMP_SYS(openat2), SCMP_SYS(newfstatat), SCMP_SYS(statx),
    SCMP_SYS(faccessat), SCMP_SYS(faccessat2), SCMP_SYS(readlink), SCMP_SYS(readlinkat),
    SCMP_SYS(getxattr), SCMP_SYS(setxattr), SCMP_SYS(utimensat), SCMP_SYS(mkdirat),
    SCMP_SYS(renameat), SCMP_SYS(renameat2), SCMP_SYS(unlinkat),
    /* connections that others have opened */
    SCMP_SYS(accept4), SCMP_SYS(recvfrom), SCMP_SYS(recvmsg),
    SCMP_SYS(shutdown), SCMP_SYS(getsockname), SCMP_SYS(getpeername), SCMP_SYS(getsockopt),
    SCMP_SYS(setsockopt),
};
/* clang-format on */

/* A rule that cannot be added only makes the sandbox tighter. */
static void allow_if_equal(scmp_filter_ctx filter, int call, unsigned argument, uint64_t value)
{
    seccomp_rule_add(filter, SCMP_ACT_ALLOW, call, 1, SCMP_CMP(argument, SCMP_CMP_EQ, value));
}

static void allow_restricted_calls(scmp_filter_ctx filter)
{
    /* Not F_SETOWN, which would send signals. */
    static const unsigned fcntl_commands[] = { F_GETFD, F_SETFD,         F_GETFL,
                                               F_SETFL, F_DUPFD_CLOEXEC, F_SETPIPE_SZ };
    const struct scmp_arg_cmp not_executable = SCMP_A2(SCMP_CMP_MASKED_EQ, PROT_EXEC, 0);

    for (size_t i = 0; i < sizeof(fcntl_commands) / sizeof(fcntl_commands[0]); i++)
        allow_if_equal(filter, SCMP_SYS(fcntl), 1, fcntl_commands[i]);
    allow_if_equal(filter, SCMP_SYS(ioctl), 1, TRASH_IOCTL);
    allow_if_equal(filter, SCMP_SYS(ioctl), 1, SIOCOUTQ);
    allow_if_equal(filter, SCMP_SYS(prctl), 0, PR_SET_NAME);
    allow_if_equal(filter, SCMP_SYS(tgkill), 0, (uint64_t)getpid()); /* abort(3) */
    allow_if_equal(filter, SCMP_SYS(prlimit64), 2, 0);               /* The mark stays. */
    /* A datagram socket could send to any address. */
    allow_if_equal(filter, SCMP_SYS(socketpair), 1, SOCK_STREAM | SOCK_CLOEXEC);
    seccomp_rule_add(filter, SCMP_ACT_ALLOW, SCMP_SYS(setpriority), 2,
                     SCMP_A0(SCMP_CMP_EQ, PRIO_PROCESS), SCMP_A1(SCMP_CMP_EQ, 0));
    /* to identify local users (fs/web/caller.h) */
    seccomp_rule_add(filter, SCMP_ACT_ALLOW, SCMP_SYS(socket), 2, SCMP_A0(SCMP_CMP_EQ, AF_NETLINK),
                     SCMP_A2(SCMP_CMP_EQ, NETLINK_SOCK_DIAG));
    /* TCP Fast Open would connect a socket without connect(2). */
    seccomp_rule_add(filter, SCMP_ACT_ALLOW, SCMP_SYS(sendto), 1,
                     SCMP_A3(SCMP_CMP_MASKED_EQ, MSG_FASTOPEN, 0));
    seccomp_rule_add(filter, SCMP_ACT_ALLOW, SCMP_SYS(sendmsg), 1,
                     SCMP_A2(SCMP_CMP_MASKED_EQ, MSG_FASTOPEN, 0));
    seccomp_rule_add(filter, SCMP_ACT_ALLOW, SCMP_SYS(mmap), 1, not_executable);
    seccomp_rule_add(filter, SCMP_ACT_ALLOW, SCMP_SYS(mprotect), 1, not_executable);
    sandbox_allow_threads(filter);
}

static bool limit_system_calls(void)
{
    scmp_filter_ctx filter = seccomp_init(SCMP_ACT_ERRNO(EPERM));
    bool is_loaded;

    if (filter == NULL)
        return false;
    for (size_t i = 0; i < sizeof(allowed_calls) / sizeof(allowed_calls[0]); i++)
        seccomp_rule_add(filter, SCMP_ACT_ALLOW, allowed_calls[i], 0);
    allow_restricted_calls(filter);
    is_loaded = seccomp_load(filter) == 0;
    seccomp_release(filter);
    return is_loaded;
}

/* ---- the other walls ---- */

/* The descriptor of any directory would lead out of the root directory, by "..". */
static bool close_other_descriptors(int listen_fd, int helper_fd)
{
    const int highest = listen_fd > helper_fd ? listen_fd : helper_fd;
    const int placeholder = eventfd(0, EFD_NONBLOCK);

    if (dup2(placeholder, STDIN_FILENO) < 0 || dup2(placeholder, STDOUT_FILENO) < 0)
        return false;
    for (int fd = STDERR_FILENO + 1; fd < highest; fd++)
        if (fd != listen_fd && fd != helper_fd)
            close(fd);
    closefrom(highest + 1);
    return true;
}

static bool limit_files(const char *mountpoint)
{
    VS_AUTO_FD int library = open(mountpoint, O_PATH | O_DIRECTORY | O_CLOEXEC);

    if (library < 0 || chdir(OWN_DESCRIPTORS) < 0)
        return false;
    descriptor_prefix = "";
    if (geteuid() == 0 && chroot(".") < 0)
        vs_warn("web page: no right to change the root directory -> only Landlock keeps the server "
                "from the files outside the library");
    return !has_landlock() || sandbox_landlock_except(library, LIBRARY_RIGHTS);
}

static bool drop_capabilities(void)
{
    struct __user_cap_header_struct header = { .version = _LINUX_CAPABILITY_VERSION_3 };
    struct __user_cap_data_struct present[2] = { 0 }, kept[2] = { 0 };

    if (syscall(SYS_capget, &header, present) < 0)
        return false;
    kept[0].permitted = kept[0].effective = present[0].permitted & KEPT_CAPABILITIES;
    return syscall(SYS_capset, &header, kept) == 0;
}

int web_sandbox_enter(const char *mountpoint, int listen_fd, int helper_fd, char why[VS_WHY_BYTES])
{
    const char *failed = NULL;

    if (!page_mark_set() || prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) < 0)
        failed = "privileges";
    else if (!close_other_descriptors(listen_fd, helper_fd))
        failed = "descriptors";
    else if (SANDBOX_HAS_SANITIZER)
        return 0;
    else if (!limit_files(mountpoint))
        failed = "files";
    else if (!drop_capabilities())
        failed = "capabilities";
    else if (sandbox_has_seccomp() && !limit_system_calls())
        failed = "system calls";
    if (failed == NULL)
        return 0;
    return vs_explain(-EPERM, why, "cannot limit the %s of the web server: %s", failed,
                      vs_err_text(-errno));
}
