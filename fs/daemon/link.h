/* link: messages between the supervisor and a worker, on a pair of Unix sockets.
 *
 *   worker                       supervisor
 *                       <- SETUP     (a later worker only) paths and descriptors
 *                       <- KEY       (the same) of an encrypted library; otherwise empty
 *   PREPARED ->                      the program runs and accepts the options
 *                       <- START     the previous worker has ended
 *   KEY ->                           (the first worker only)
 *   READY ->                         it serves; the first one sends /dev/fuse and the greeting
 *   FAILED ->                        instead of PREPARED or READY, with the reason
 *                       <- HAND_OVER exit with LINK_EXIT_HANDED_OVER, or answer:
 *   REFUSED ->                       with the reason
 *   STOPPING ->                      the mount ends
 *
 * The supervisor may be of an older release than its worker, so only append to this.
 * Threads: any. */
#ifndef VS_FS_DAEMON_LINK_H
#define VS_FS_DAEMON_LINK_H

#include <stddef.h>
#include <stdint.h>

#define LINK_WORKER_WORD      "--worker"        /* vstackfs --worker FD ARGUMENT... */
#define LINK_WORKER_NAME      "vstackfs-worker" /* in ps(1) */
#define LINK_EXIT_HANDED_OVER 75
#define LINK_DATA_BYTES_MAX   (64u << 10)

enum link_type {
    LINK_CLOSED, /* not a message: the other process has ended */
    LINK_SETUP,
    LINK_KEY,
    LINK_PREPARED,
    LINK_START,
    LINK_READY,
    LINK_FAILED,
    LINK_HAND_OVER,
    LINK_REFUSED,
    LINK_STOPPING,
};

/* The descriptors of SETUP. A read-only data directory may have no lock. */
enum { LINK_FD_FUSE, LINK_FD_HANDOVER, LINK_FD_DATA, LINK_FD_LOCK, LINK_FDS_MAX };

struct link_message {
    int fds[LINK_FDS_MAX]; /* owned by the receiver; -1 if unused */
    size_t len;
    char data[LINK_DATA_BYTES_MAX + 1]; /* followed by a NUL */
};

/* Send a message with the first `fd_count` descriptors of `fds`. Negative errno. */
int link_send(int link, enum link_type type, const void *data, size_t len, const int *fds,
              unsigned fd_count);
int link_send_text(int link, enum link_type type, const char *text);
/* Wait for a message. */
enum link_type link_receive(int link, struct link_message *ret);

#endif
