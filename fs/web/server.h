/* server: the web page's server of one mount: started, and run until the mount ends.
 *
 * Threads: the main thread of a process that does nothing else. */
#ifndef VS_FS_WEB_SERVER_H
#define VS_FS_WEB_SERVER_H

#include "common/base/err.h"
#include "common/http/server.h"
#include "fs/web/users.h"

struct web_config {
    const char *mountpoint; /* absolute path without symbolic links */
    const char *listen;     /* "HOST:PORT"; port 0 chooses a free one */
    bool beyond_loopback;   /* whether it may listen where other machines can reach it */
    const char *users_file; /* who may sign in (fs/web/users.h) */
    /* folder with the certificate of the page (common/http/site_cert.h); NULL: plain HTTP */
    const char *tls;
    const char *hosts; /* further host names, separated by commas or colons; may be NULL */
    /* Demand sign-in on loopback, too. Where other machines can reach the page it is always
     * demanded. */
    bool always_sign_in;
    bool is_private; /* the mount was made for this server */
    bool manages;    /* allow destructive actions even without sign-in */
};

/* Load the certificate and the users, and return the listening socket. This starts no thread, and
 * needs no response of the mount, which may still be starting. On error `why` is a sentence; on
 * success it is one if nobody can sign in yet, or "". */
int web_server_listen(const struct web_config *config, uint16_t *ret_port, char why[VS_WHY_BYTES]);
/* Start to serve that socket. There is no stop: the process exits. */
int web_server_start(int listen_fd, char why[VS_WHY_BYTES]);

/* ---- for the helper, which is forked between those two ---- */

/* Open the mount as the caller of this thread. -ENOTCONN: something else is at its path now. */
int web_server_open_library(void);

/* Return once the mount is unmounted, or its process has ended.
 *
 * parent_fd  a pipe that ends with the process of the mount; -1: there is none, so the mount is
 * asked every two seconds whether it still answers */
void web_wait_for_end(const char *mountpoint, int parent_fd);

#endif
