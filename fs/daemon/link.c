/* link: one packet per message: its type, then its data. Descriptors travel as SCM_RIGHTS. */
#include "fs/daemon/link.h"
#include <errno.h>
#include <string.h>
#include <sys/socket.h>

union control {
    struct cmsghdr header;
    char bytes[CMSG_SPACE(LINK_FDS_MAX * sizeof(int))];
};

int link_send(int link, enum link_type type, const void *data, size_t len, const int *fds,
              unsigned fd_count)
{
    uint32_t word = type;
    struct iovec iov[] = { { &word, sizeof(word) }, { (void *)data, len } };
    struct msghdr m = { .msg_iov = iov, .msg_iovlen = 2 };
    union control control = { .bytes = { 0 } };

    if (len > LINK_DATA_BYTES_MAX || fd_count > LINK_FDS_MAX)
        return -EMSGSIZE;
    if (fd_count > 0) {
        m.msg_control = &control;
        m.msg_controllen = CMSG_SPACE(fd_count * sizeof(int));
        control.header.cmsg_len = CMSG_LEN(fd_count * sizeof(int));
        control.header.cmsg_level = SOL_SOCKET;
        control.header.cmsg_type = SCM_RIGHTS;
        memcpy(control.bytes + CMSG_LEN(0), fds, fd_count * sizeof(int));
    }
    while (sendmsg(link, &m, MSG_NOSIGNAL) < 0)
        if (errno != EINTR)
            return -errno;
    return 0;
}

int link_send_text(int link, enum link_type type, const char *text)
{
    return link_send(link, type, text, strnlen(text, LINK_DATA_BYTES_MAX), NULL, 0);
}

enum link_type link_receive(int link, struct link_message *ret)
{
    uint32_t word = LINK_CLOSED;
    struct iovec iov[] = { { &word, sizeof(word) }, { ret->data, LINK_DATA_BYTES_MAX } };
    union control control = { .bytes = { 0 } };
    struct msghdr m = {
        .msg_iov = iov, .msg_iovlen = 2, .msg_control = &control, .msg_controllen = sizeof(control)
    };
    ssize_t n;

    /* ECONNRESET comes once, before the last messages of a process that has not read all of ours.
     */
    do
        n = recvmsg(link, &m, MSG_CMSG_CLOEXEC);
    while (n < 0 && (errno == EINTR || errno == ECONNRESET));
    for (unsigned i = 0; i < LINK_FDS_MAX; i++)
        ret->fds[i] = -1;
    if (control.header.cmsg_type == SCM_RIGHTS && control.header.cmsg_len > CMSG_LEN(0))
        memcpy(ret->fds, control.bytes + CMSG_LEN(0), control.header.cmsg_len - CMSG_LEN(0));
    ret->len = n >= (ssize_t)sizeof(word) ? (size_t)n - sizeof(word) : 0;
    ret->data[ret->len] = '\0';
    return n >= (ssize_t)sizeof(word) ? word : LINK_CLOSED;
}
