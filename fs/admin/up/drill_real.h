/* drill_real: the faults of a drill, made for real on the processes of a local cluster: dead is
 * SIGKILL, frozen is SIGSTOP, slow and wrong are faults of a storage node itself
 * (docs/API.md), which a replica of the metadata does not have.
 *
 * Happy path: a child process makes the faults, and ends them when it is told to, when their time
 * is over, or when this process has ended, even by SIGKILL: then all of them run again. Failure:
 * one sentence on stderr.
 *
 * Threads: one. Start it before this process has others. */
#ifndef VS_FS_ADMIN_UP_DRILL_REAL_H
#define VS_FS_ADMIN_UP_DRILL_REAL_H

#include <stdint.h>
#include <sys/types.h>

struct drill_real {
    const char *cluster; /* path of cluster.json */
    /* one for each node or replica, such as "n1=dead"; the words are those of drill_fault_names */
    const char *faults[32];
    unsigned count;
    uint64_t after_ms, last_ms; /* when the faults begin, and for how long they last */
    pid_t pid;                  /* private from here on */
    int fd;
};

/* Check the faults, and let them begin after_ms later. Returns the exit code. */
int drill_real_start(struct drill_real *d);
/* End the faults, and wait until all serve again. Returns the exit code. */
int drill_real_end(struct drill_real *d);

#endif
