/* sandbox: confines the web server to the library, its listening socket and its helper.
 *
 * It keeps uid 0 and five capabilities, to take each user's file permissions, and to keep the owner
 * of a replaced file. Four walls remain:
 *
 *   root directory  /proc/self/fd, so no path leads outside. Landlock alone would still let root
 *                   set the ACL of any file, and before Linux 6.2 truncate it.
 *   Landlock        only regular files and directories below the mount point
 *   seccomp         no program, process, connection, mount or signal; other calls fail with EPERM
 *   a mark          by which the mount refuses its dangerous commands (fs/mount/point/page_mark.h)
 *
 * Failure: a wall that the kernel lacks is reported, and the others hold. Only root can change its
 * root directory. With sanitizers, which need files and more calls, only the mark applies.
 *
 * Threads: enter it before any other thread starts. */
#ifndef VS_FS_WEB_SANDBOX_SANDBOX_H
#define VS_FS_WEB_SANDBOX_SANDBOX_H

#include "common/base/err.h"

#define WEB_FD_PATH_BYTES 32

/* Return a sentence about what this kernel cannot enforce, or "". */
const char *web_sandbox_gaps(void);

/* Only standard error and the two sockets stay open. After an error the process must exit. */
int web_sandbox_enter(const char *mountpoint, int listen_fd, int helper_fd, char why[VS_WHY_BYTES]);

/* Write the path of an open file, for the calls that refuse an O_PATH descriptor. Returns `ret`. */
const char *web_fd_path(int fd, char ret[WEB_FD_PATH_BYTES]);

#endif
