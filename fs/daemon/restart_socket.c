/* restart_socket: names the socket, and checks its peers. */
#include "fs/daemon/restart_socket.h"
#include "common/base/cleanup.h"
#include "common/base/crc.h"
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>

#define BACKLOG 8

/* The device number alone may be reused while the previous supervisor is still stopping. */
static socklen_t address_of(const struct mount_identity *id, struct sockaddr_un *ret)
{
    int len;

    *ret = (struct sockaddr_un){ .sun_family = AF_UNIX };
    len = snprintf(ret->sun_path + 1, sizeof(ret->sun_path) - 1, "vstackfs/%llu/%08x",
                   (unsigned long long)id->device,
                   (unsigned)vs_crc32c(0, id->data, strlen(id->data)));
    return (socklen_t)(offsetof(struct sockaddr_un, sun_path) + 1 + (size_t)len);
}

static bool peer_is(int fd, long user)
{
    struct ucred peer;
    socklen_t len = sizeof(peer);

    return getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &len) == 0 &&
           (peer.uid == 0 || (long)peer.uid == user);
}

static int close_with(int fd, int error)
{
    if (fd >= 0)
        close(fd);
    return error;
}

int restart_socket_listen(const struct mount_identity *id)
{
    int fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    struct sockaddr_un address;
    socklen_t len = address_of(id, &address);

    if (fd < 0 || bind(fd, (struct sockaddr *)&address, len) < 0 || listen(fd, BACKLOG) < 0)
        return close_with(fd, -errno);
    return fd;
}

int restart_socket_accept(int listener)
{
    int fd = accept4(listener, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);

    if (fd < 0 || peer_is(fd, (long)getuid()))
        return fd < 0 ? -errno : fd;
    restart_socket_respond(fd, "it was mounted by another user; run the command with sudo");
    return -EPERM;
}

int restart_socket_connect(const struct mount_identity *id)
{
    int fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0);
    struct sockaddr_un address;
    socklen_t len = address_of(id, &address);

    if (fd < 0 || connect(fd, (struct sockaddr *)&address, len) < 0)
        return close_with(fd, -errno);
    return peer_is(fd, id->user) ? fd : close_with(fd, -EPERM);
}

void restart_socket_respond(int fd, const char *reason)
{
    char text[RESTART_RESPONSE_BYTES];

    snprintf(text, sizeof(text), "%c%s", reason == NULL ? RESTART_DONE : RESTART_FAILED,
             reason == NULL ? "" : reason);
    (void)send(fd, text, strlen(text), MSG_NOSIGNAL); /* The command may have been interrupted. */
    close(fd);
}
