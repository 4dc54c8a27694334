/* restart_socket: how `vstackfs restart` reaches the supervisor of a mount, without a request to
 * the mount itself.
 *
 * It is an abstract Unix socket that is named after the mount. Connecting is the request. The
 * response is one packet: RESTART_DONE, or RESTART_FAILED and the reason. Each side accepts only
 * root and the owner of the mount as its peer. Threads: any. */
#ifndef VS_FS_DAEMON_RESTART_SOCKET_H
#define VS_FS_DAEMON_RESTART_SOCKET_H

#include "fs/mount/point/mount_copy.h"

#define RESTART_DONE           '+'
#define RESTART_FAILED         '-'
#define RESTART_RESPONSE_BYTES 2048

/* These return a descriptor or a negative errno. */
int restart_socket_listen(const struct mount_identity *id);
int restart_socket_accept(int listener); /* -EPERM: another user, who got that as the response */
/* -ECONNREFUSED: the mount has no supervisor; -EPERM: the socket belongs to another user. */
int restart_socket_connect(const struct mount_identity *id);

/* Send the response, and close the connection. `reason` is NULL after a success. */
void restart_socket_respond(int fd, const char *reason);

#endif
