/* A datagram to systemd. Happy path: one sendto(2). Failure modes: reported, and harmless. */
#include "common/os/sd_notify.h"

#include "common/base/cleanup.h"
#include "common/base/err.h"

#include <stddef.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sysexits.h>

int vs_sd_notify(const char *state)
{
    struct sockaddr_un to = { .sun_family = AF_UNIX };
    const char *path = getenv("NOTIFY_SOCKET");
    VS_AUTO_FD int fd = -1;
    size_t n;

    if (path == NULL)
        return 0;
    n = strlen(path);
    if ((path[0] != '/' && path[0] != '@') || n >= sizeof(to.sun_path))
        return -EINVAL;
    memcpy(to.sun_path, path, n);
    if (path[0] == '@')
        /* A socket name of the abstract name space begins with a NUL, written as '@'. */
        to.sun_path[0] = '\0';
    fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (fd < 0 || sendto(fd, state, strlen(state), MSG_NOSIGNAL, (struct sockaddr *)&to,
                         (socklen_t)(offsetof(struct sockaddr_un, sun_path) + n)) < 0)
        return -errno;
    return 1;
}

int sd_notify_refusal_status(void)
{
    return getenv("NOTIFY_SOCKET") != NULL ? EX_CONFIG : 1;
}
