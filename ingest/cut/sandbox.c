/* sandbox: limits, Landlock and seccomp. */
#include "ingest/cut/sandbox.h"
#include "common/base/cleanup.h"
#include "common/base/log.h"
#include "ingest/cut/proto.h"
#include <errno.h>
#include <linux/landlock.h>
#include <linux/seccomp.h>
#include <sched.h>
#include <seccomp.h>
#include <stdatomic.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

#define SANDBOX_MEMORY_BYTES (UINT64_C(1) << 30)
#define SANDBOX_CPU_S        3600

/* ---- Landlock (linux/landlock.h, whose older versions lack some of this) ---- */

#define LANDLOCK_ASK_VERSION 1u

struct landlock_rights {
    uint64_t files, network, scope; /* a kernel that does not know a field accepts 0 */
};

long sandbox_landlock_version(void)
{
    return syscall(SYS_landlock_create_ruleset, NULL, 0, LANDLOCK_ASK_VERSION);
}

bool sandbox_landlock_except(int dir_fd, uint64_t rights)
{
    static const uint8_t file_rights[] = { 13, 14, 15, 15, 16 }; /* in versions 1 to 5 */
    long version = sandbox_landlock_version();
    struct landlock_rights taken = { .network = version >= 4 ? 3 : 0,
                                     .scope = version >= 6 && dir_fd < 0 ? 3 : 0 };
    struct landlock_path_beneath_attr rule = { .parent_fd = dir_fd };
    VS_AUTO_FD int fd = -1;

    if (version < 1)
        return false;
    taken.files = (UINT64_C(1) << file_rights[version < 5 ? version - 1 : 4]) - 1;
    rule.allowed_access = rights & taken.files;
    fd = (int)syscall(SYS_landlock_create_ruleset, &taken, sizeof(taken), 0);
    if (fd < 0)
        return false;
    if (dir_fd >= 0 && syscall(SYS_landlock_add_rule, fd, LANDLOCK_RULE_PATH_BENEATH, &rule, 0) < 0)
        return false;
    return syscall(SYS_landlock_restrict_self, fd, 0) == 0;
}

bool cutter_sandbox_landlock(void)
{
    return sandbox_landlock_except(-1, 0);
}

/* ---- system calls ---- */

bool sandbox_has_seccomp(void)
{
    const uint32_t kill_process = SECCOMP_RET_KILL_PROCESS;

    return syscall(SYS_seccomp, SECCOMP_GET_ACTION_AVAIL, 0, &kill_process) == 0;
}

/* The flags of clone3(2) cannot be checked. After ENOSYS, the C library uses clone(2). */
void sandbox_allow_threads(void *filter)
{
    static const int allowed[] = { SCMP_SYS(rseq), SCMP_SYS(rt_sigaction), SCMP_SYS(rt_sigprocmask),
                                   SCMP_SYS(set_robust_list) };
    const uint64_t namespaces =
        CLONE_NEWNS | CLONE_NEWNET | CLONE_NEWUTS | CLONE_NEWIPC | CLONE_NEWCGROUP;

    for (size_t i = 0; i < sizeof(allowed) / sizeof(allowed[0]); i++)
        seccomp_rule_add(filter, SCMP_ACT_ALLOW, allowed[i], 0);
    seccomp_rule_add(filter, SCMP_ACT_ERRNO(ENOSYS), SCMP_SYS(clone3), 0);
    seccomp_rule_add(filter, SCMP_ACT_ALLOW, SCMP_SYS(clone), 1,
                     SCMP_A0(SCMP_CMP_MASKED_EQ, CLONE_THREAD | namespaces, CLONE_THREAD));
}

/* glibc blocks signals before it clones. */
static void refuse_threads(scmp_filter_ctx filter)
{
    seccomp_rule_add(filter, SCMP_ACT_ERRNO(EACCES), SCMP_SYS(rt_sigprocmask), 0);
    seccomp_rule_add(filter, SCMP_ACT_ERRNO(EACCES), SCMP_SYS(clone), 0);
    seccomp_rule_add(filter, SCMP_ACT_ERRNO(EACCES), SCMP_SYS(clone3), 0);
}

static bool limit_system_calls(bool allows_threads)
{
    static const int allowed[] = {
        SCMP_SYS(brk),
        SCMP_SYS(clock_gettime),
        SCMP_SYS(close),
        SCMP_SYS(exit),
        SCMP_SYS(exit_group),
        SCMP_SYS(futex),
        SCMP_SYS(getpid),
        SCMP_SYS(getrandom),
        SCMP_SYS(gettid),
        SCMP_SYS(gettimeofday),
        SCMP_SYS(madvise),
        SCMP_SYS(mremap),
        SCMP_SYS(munmap),
        SCMP_SYS(read),
        SCMP_SYS(restart_syscall),
        SCMP_SYS(rt_sigreturn),
        SCMP_SYS(sched_getaffinity),
        SCMP_SYS(sched_yield),
        SCMP_SYS(write),
    };
    /* Libraries look for time zones, character sets, terminals and more processors, and go on
     * without them. Every form of a call is listed: arm64 has only the *at forms, and libseccomp
     * ignores a call that the architecture lacks. */
    static const int refused[] = {
        SCMP_SYS(access),     SCMP_SYS(faccessat), SCMP_SYS(faccessat2), SCMP_SYS(fcntl),
        SCMP_SYS(fstat),      SCMP_SYS(ioctl),     SCMP_SYS(lseek),      SCMP_SYS(lstat),
        SCMP_SYS(newfstatat), SCMP_SYS(open),      SCMP_SYS(openat),     SCMP_SYS(readlink),
        SCMP_SYS(readlinkat), SCMP_SYS(stat),      SCMP_SYS(statx),      SCMP_SYS(sysinfo),
        SCMP_SYS(uname),
    };
    scmp_filter_ctx filter = seccomp_init(SCMP_ACT_KILL_PROCESS);

    if (filter == NULL)
        return false;
    /* A rule that cannot be added makes the sandbox only tighter. */
    for (size_t i = 0; i < sizeof(allowed) / sizeof(allowed[0]); i++)
        seccomp_rule_add(filter, SCMP_ACT_ALLOW, allowed[i], 0);
    for (size_t i = 0; i < sizeof(refused) / sizeof(refused[0]); i++)
        seccomp_rule_add(filter, SCMP_ACT_ERRNO(EACCES), refused[i], 0);
    if (allows_threads)
        sandbox_allow_threads(filter);
    else
        refuse_threads(filter);
    /* No new memory can be executed. */
    seccomp_rule_add(filter, SCMP_ACT_ALLOW, SCMP_SYS(mmap), 1,
                     SCMP_A2(SCMP_CMP_MASKED_EQ, PROT_EXEC, 0));
    seccomp_rule_add(filter, SCMP_ACT_ALLOW, SCMP_SYS(mprotect), 1,
                     SCMP_A2(SCMP_CMP_MASKED_EQ, PROT_EXEC, 0));
    return seccomp_load(filter) == 0;
}

/* ---- all of it ---- */

static void limit_resource(int resource, rlim_t most)
{
    const struct rlimit limit = { most, most };

    setrlimit(resource, &limit);
}

static bool enter_sandbox(bool allows_threads)
{
    prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
    close_range(CUTTER_FD_OUT + 1, ~0u, 0);
    limit_resource(RLIMIT_CORE, 0);
    limit_resource(RLIMIT_FSIZE, 0);
    limit_resource(RLIMIT_CPU, SANDBOX_CPU_S);
    if (SANDBOX_HAS_SANITIZER)
        return true;
    close_range(0, CUTTER_FD_IN - 1, 0);
    limit_resource(RLIMIT_AS, SANDBOX_MEMORY_BYTES);
    (void)cutter_sandbox_landlock(); /* cutter_sandbox_report() has said if there is none */
    limit_resource(RLIMIT_NOFILE, 0);
    return limit_system_calls(allows_threads);
}

bool cutter_sandbox_enter(void)
{
    return enter_sandbox(false);
}

bool cutter_sandbox_enter_with_threads(void)
{
    return enter_sandbox(true);
}

void cutter_sandbox_report(void)
{
    static atomic_flag is_said = ATOMIC_FLAG_INIT;

    if (atomic_flag_test_and_set(&is_said))
        return;
    if (!sandbox_has_seccomp())
        vs_warn("this kernel has no seccomp, so videos cannot be parsed safely -> they are cut by "
                "size and not described");
    else if (sandbox_landlock_version() < 1)
        vs_info("this kernel has no Landlock -> the video parser is confined by seccomp alone");
}
