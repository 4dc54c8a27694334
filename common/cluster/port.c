/* port: reserves a port for a process that is about to start; the header explains how.
 *
 * Happy path: a random port can be bound. Failure: ports that are taken are skipped; after
 * DRAWS_MAX of them the kernel chooses one. */
#include "common/cluster/port.h"
#include "common/base/cleanup.h"
#include "common/base/rand.h"
#include <arpa/inet.h>
#include <errno.h>
#include <sys/socket.h>

#define DRAWS_MAX 64

/* Bind a socket to `port` without listening on it. Returns its descriptor or a negative errno.
 * `again` says that this process had the port before, so connections from then may still be in
 * TIME_WAIT. */
static int port_bind(uint16_t port, bool again, uint16_t *ret_port)
{
    struct sockaddr_in at = { .sin_family = AF_INET,
                              .sin_port = htons(port),
                              .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0), on = 1, r;
    socklen_t len = sizeof(at);

    if (fd < 0)
        return -errno;
    /* Only without SO_REUSEADDR does bind() refuse a port that is bound but not listened on. */
    if ((again && setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on)) < 0) ||
        bind(fd, (struct sockaddr *)&at, sizeof(at)) < 0 ||
        setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on)) < 0 ||
        getsockname(fd, (struct sockaddr *)&at, &len) < 0) {
        r = -errno;
        close(fd);
        return r;
    }
    *ret_port = ntohs(at.sin_port);
    return fd;
}

int cluster_port_hold(uint16_t wanted, uint16_t *ret_port)
{
    if (wanted != 0)
        return port_bind(wanted, true, ret_port);
    for (unsigned i = 0; i < DRAWS_MAX; i++) {
        uint32_t drawn;
        int fd;

        vs_rand_system(&drawn, sizeof(drawn));
        fd = port_bind(
            (uint16_t)(CLUSTER_PORT_FIRST + drawn % (CLUSTER_PORT_LAST - CLUSTER_PORT_FIRST + 1)),
            false, ret_port);
        if (fd != -EADDRINUSE)
            return fd;
    }
    return port_bind(0, false, ret_port);
}
