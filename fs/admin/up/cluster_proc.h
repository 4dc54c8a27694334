/* cluster_proc: one process of a local cluster, a storage node or a metadata replica: its address,
 * start, readiness and end.
 *
 * Happy path: cluster_proc_address() reserves its port, the program beside this one is started,
 * prints one line with "ready", and listens. Failure: `why` is a sentence that includes the last
 * line of its log.
 *
 * Threads: one. Calls wait for the process. */
#ifndef VS_FS_ADMIN_UP_CLUSTER_PROC_H
#define VS_FS_ADMIN_UP_CLUSTER_PROC_H

#include "common/base/err.h"
#include "common/cluster/json.h"
#include <sys/types.h>

#define CLUSTER_PROC_LOG_BYTES  320
#define CLUSTER_PROC_PATH_BYTES 4096
#define CLUSTER_PROC_ARGS_MAX   24

struct cluster_proc {
    /* its entry in cluster.json, owned by the caller; the url and pid are updated */
    struct cluster_member *member;
    const char *program;              /* name of the program file, such as "vstack-node" */
    const char *kind;                 /* what error messages call it, such as "node" */
    char log[CLUSTER_PROC_LOG_BYTES]; /* path of its log file */
    pid_t started;                    /* its process number if this run started it, else 0 */
    int port_fd;                      /* socket that reserves its port, or -1 */
    int out;                          /* pipe from its standard output until it is ready, then -1 */
};

/* Sets port_fd and out to -1 without closing them. */
void cluster_proc_init(struct cluster_proc *p, struct cluster_member *member, const char *program,
                       const char *kind, const char *log);
/* Releases the port. A second call does nothing. */
void cluster_proc_close(struct cluster_proc *p);

/* Find the program file, which must be in the directory of this program, and write its name to
 * `path`. -ENOENT means that it is not there. */
int cluster_proc_program(const struct cluster_proc *p, char path[CLUSTER_PROC_PATH_BYTES],
                         char why[VS_WHY_BYTES]);
/* Say whether the process runs: 1 yes, 0 no. If it runs but does not listen, it is starting or
 * closing, and this waits for either. -EBUSY means that neither happened. */
int cluster_proc_runs(struct cluster_proc *p, char why[VS_WHY_BYTES]);
/* Choose the address of the process and reserve the port. It keeps the port it had; if that is
 * taken, it gets a new one if `may_move`, else this returns -EADDRINUSE. */
int cluster_proc_address(struct cluster_proc *p, bool may_move, char why[VS_WHY_BYTES]);
/* Return the address of the process as HOST:PORT. */
const char *cluster_proc_listen(const struct cluster_proc *p);
/* Start the process with these arguments, which end with NULL. argv[0] is filled in here. */
int cluster_proc_start(struct cluster_proc *p, const char *argv[CLUSTER_PROC_ARGS_MAX],
                       char why[VS_WHY_BYTES]);
/* Wait until the process is ready. -VS_EDOWN means that it ended, or the deadline passed. */
int cluster_proc_await(struct cluster_proc *p, int64_t deadline_ns, char why[VS_WHY_BYTES]);

/* End all these processes at the same time, by SIGTERM and, if that does not help, SIGKILL. `ours`
 * restricts this to those that this run has started. Clears their process numbers. Returns how many
 * still run. */
unsigned cluster_procs_end(struct cluster_proc *procs, unsigned count, bool ours);
/* Send a signal to the process, if it runs: 0 or a negative errno. */
int cluster_proc_signal(const struct cluster_proc *p, int sig);

#endif
