/* supervisor_state: the struct of the supervisor, for supervisor.c and supervisor_start.c. */
#ifndef VS_FS_DAEMON_SUPERVISOR_STATE_H
#define VS_FS_DAEMON_SUPERVISOR_STATE_H

#include "common/os/child.h"
#include "fs/daemon/crash_policy.h"
#include "fs/daemon/guard.h"
#include "fs/daemon/link.h"
#include "fs/daemon/restart_socket.h"
#include "fs/daemon/supervisor.h"
#include "fs/daemon/watchdog.h"
#include <limits.h>
#include <signal.h>

#define UNCOLLECTED_MAX 32

struct worker {
    pid_t pid; /* 0: there is none */
    int link;
    int64_t ready_ns;    /* when it began to serve; 0 before */
    int64_t deadline_ns; /* when it is killed, unless its next message comes; 0: never */
    bool has_timed_out;
    char failure[RESTART_RESPONSE_BYTES / 2]; /* text of its LINK_FAILED */
};

/* Unused descriptors are -1. */
struct supervisor {
    struct supervisor_config config;
    sigset_t mask_before;
    int signal_fd, handover_fd, fuse_fd, listener;
    /* Programs are held open, because an upgrade replaces the file. */
    char installed[PATH_MAX];
    int program_fd;  /* of the current worker */
    int previous_fd; /* of the worker before the last restart, as a fallback */
    int next_fd;     /* of `next` */
    struct worker current;
    struct worker next; /* started by a restart; it waits for the end of `current` */
    pid_t uncollected[UNCOLLECTED_MAX]; /* a ring; see supervisor_collect() */
    unsigned uncollected_count;
    int requester; /* connection of the `vstackfs restart` in progress */
    char restart_failure[RESTART_RESPONSE_BYTES];
    struct crypt_key *key;
    struct mount_identity identity;
    struct crash_policy crashes;
    int64_t start_ns;  /* when the next worker is started; 0: none is due */
    bool is_upgrading; /* whether program_fd is new, and has not served yet */
    bool is_mounted, is_stopping, was_signalled, is_done;
    int exit_code;
    struct mount_guard guard;
    struct mount_watchdog watchdog;
    struct vs_child page;
    uint16_t page_port;
    int64_t page_retry_ns; /* when a page that does not run is tried again; 0: never */
    struct link_message message;
};

/* ---- functions of fs/daemon/supervisor_start.c ---- */

/* Execute a program as a worker, and send it all that precedes LINK_START. Negative errno. */
int supervisor_spawn(struct supervisor *s, int program_fd, struct worker *ret);
/* Close the link of a worker that has ended or was killed, and return its wait status. */
int supervisor_reap(struct supervisor *s, struct worker *w);
/* Collect the workers that had a thread in the kernel at that time, if they have ended since. */
void supervisor_collect(struct supervisor *s);
/* Start the web page from s->program_fd, if the options ask for one. *ret_lines says where it is,
 * or why it has failed, or is NULL. The library does not depend on it: a failure is shown in the
 * status, and sets s->page_retry_ns. */
void supervisor_start_page(struct supervisor *s, char **ret_lines);
/* If the page has exited, collect it and set s->page_retry_ns. */
void supervisor_collect_page(struct supervisor *s);
void supervisor_close_fd(int *fd);

#endif
