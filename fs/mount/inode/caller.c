/* caller: reads the capabilities and signals of a process from /proc (proc(5)). */
#include "fs/mount/inode/caller.h"
#include "common/base/cleanup.h"
#include "common/os/text_file.h"
#include "common/text/proc_stat.h"
#include <limits.h>
#include <linux/capability.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define STATUS_BYTES_MAX (1u << 20) /* It lists up to 65536 groups. */

#define SIGNAL_BIT(signal) (UINT64_C(1) << ((signal)-1))
/* signals whose default action does not terminate the process */
#define SIGNALS_HARMLESS                                                                           \
    (SIGNAL_BIT(SIGCHLD) | SIGNAL_BIT(SIGCONT) | SIGNAL_BIT(SIGURG) | SIGNAL_BIT(SIGWINCH) |       \
     SIGNAL_BIT(SIGSTOP) | SIGNAL_BIT(SIGTSTP) | SIGNAL_BIT(SIGTTIN) | SIGNAL_BIT(SIGTTOU))

bool caller_is_admin(uint32_t uid, pid_t pid)
{
    static const char effective[] = "\nCapEff:";
    VS_AUTO_FREE char *text = NULL;
    const char *line = NULL;
    char path[32];
    size_t len;

    if (uid != 0) /* Root of a user namespace has the capability only within that namespace. */
        return false;
    snprintf(path, sizeof(path), "/proc/%d/status", (int)pid);
    if (text_file_load(path, STATUS_BYTES_MAX, &text, &len) == 0)
        line = strstr(text, effective);
    return line == NULL || (strtoull(line + strlen(effective), NULL, 16) >> CAP_SYS_ADMIN & 1) != 0;
}

/* The kernel's NFS server has no program file, and the others rename their threads. */
bool caller_is_file_server(pid_t tid)
{
    VS_AUTO_FREE char *comm = NULL;
    char path[32], program[PATH_MAX] = "";
    size_t len;

    snprintf(path, sizeof(path), "/proc/%d/exe", (int)tid);
    if (readlink(path, program, sizeof(program) - 1) > 0) {
        char *name = basename(program);

        name[strcspn(name, " ")] = '\0'; /* " (deleted)" follows after an upgrade. */
        return strcmp(name, "smbd") == 0 || strcmp(name, "ganesha.nfsd") == 0;
    }
    snprintf(path, sizeof(path), "/proc/%d/comm", (int)tid);
    if (text_file_load(path, STATUS_BYTES_MAX, &comm, &len) < 0)
        return false;
    return strcmp(comm, "nfsd\n") == 0 || strncmp(comm, "smbd", strlen("smbd")) == 0;
}

static uint64_t status_mask(const char *status, const char *key)
{
    const char *line = strstr(status, key);

    return line != NULL ? strtoull(line + strlen(key), NULL, 16) : 0;
}

/* Say whether the thread is exiting, and its parent will not see success. */
static bool exits_with_failure(pid_t tid)
{
    VS_AUTO_FREE char *stat = NULL;
    char path[64];
    size_t len;

    snprintf(path, sizeof(path), "/proc/%d/task/%d/stat", (int)tid, (int)tid);
    if (text_file_load(path, STATUS_BYTES_MAX, &stat, &len) < 0 ||
        (proc_stat_field(stat, PROC_STAT_FLAGS) & PROC_STAT_F_EXITING) == 0)
        return false;
    /* Without ptrace access, wchan and the exit code are 0. The flag is only the second choice,
     * because exit(0) also sets it in the other threads of a process. */
    return proc_stat_field(stat, PROC_STAT_WCHAN) != 0
               ? proc_stat_field(stat, PROC_STAT_EXIT_CODE) != 0
               : (proc_stat_field(stat, PROC_STAT_FLAGS) & PROC_STAT_F_SIGNALED) != 0;
}

enum caller_state caller_state(pid_t tid)
{
    VS_AUTO_FREE char *status = NULL;
    uint64_t pending;
    char path[32];
    size_t len;

    snprintf(path, sizeof(path), "/proc/%d/status", (int)tid);
    if (tid <= 0 || text_file_load(path, STATUS_BYTES_MAX, &status, &len) < 0)
        return CALLER_UNKNOWN;
    /* Reading `stat` blocks during an execve(), which may wait for this mount. So it is read only
     * for a thread that has released its memory. */
    if (strstr(status, "\nVmSize:") == NULL)
        return exits_with_failure(tid) ? CALLER_DYING : CALLER_RUNNING;
    pending = (status_mask(status, "\nSigPnd:") | status_mask(status, "\nShdPnd:")) &
              ~(status_mask(status, "\nSigBlk:") | status_mask(status, "\nSigIgn:"));
    if ((pending & ~status_mask(status, "\nSigCgt:") & ~SIGNALS_HARMLESS) != 0)
        return CALLER_DYING;
    return (pending & (SIGNAL_BIT(SIGINT) | SIGNAL_BIT(SIGTERM))) != 0 ? CALLER_STOPPING
                                                                       : CALLER_RUNNING;
}
