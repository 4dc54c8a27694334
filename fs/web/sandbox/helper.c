/* helper: both ends are the same program, so structs are sent as they are in memory. */
#include "fs/web/sandbox/helper.h"
#include "common/base/cleanup.h"
#include <errno.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>

struct response_head {
    int32_t result;
    uint32_t body_bytes;
};

union control {
    struct cmsghdr header;
    char space[CMSG_SPACE(sizeof(int))];
};

static int helper_socket = -1;

/* ---- bytes, with at most one descriptor ---- */

static int send_all(int socket, const void *bytes, size_t len, int fd)
{
    union control control = { .space = { 0 } };
    struct iovec rest = { (void *)bytes, len };
    struct msghdr message = { .msg_iov = &rest, .msg_iovlen = 1 };

    if (fd >= 0) {
        control.header = (struct cmsghdr){ .cmsg_len = CMSG_LEN(sizeof(fd)),
                                           .cmsg_level = SOL_SOCKET,
                                           .cmsg_type = SCM_RIGHTS };
        memcpy(CMSG_DATA(&control.header), &fd, sizeof(fd));
        message.msg_control = &control;
        message.msg_controllen = sizeof(control);
    }
    while (rest.iov_len > 0) {
        const ssize_t sent = TEMP_FAILURE_RETRY(sendmsg(socket, &message, MSG_NOSIGNAL));

        if (sent <= 0)
            return -ENOTCONN;
        rest = (struct iovec){ (char *)rest.iov_base + sent, rest.iov_len - (size_t)sent };
        message.msg_controllen = 0;
    }
    return 0;
}

/* The kernel closes any further descriptors. `fd` may be NULL, and stays as it is without one. */
static int receive_all(int socket, void *bytes, size_t len, int *fd)
{
    struct iovec rest = { bytes, len };

    while (rest.iov_len > 0) {
        union control control;
        struct msghdr message = { .msg_iov = &rest,
                                  .msg_iovlen = 1,
                                  .msg_control = &control,
                                  .msg_controllen = fd != NULL ? CMSG_LEN(sizeof(*fd)) : 0 };
        const ssize_t got = TEMP_FAILURE_RETRY(recvmsg(socket, &message, MSG_CMSG_CLOEXEC));

        if (got <= 0)
            return -ENOTCONN;
        if (fd != NULL && message.msg_controllen >= CMSG_LEN(sizeof(*fd)))
            memcpy(fd, CMSG_DATA(&control.header), sizeof(*fd));
        rest = (struct iovec){ (char *)rest.iov_base + got, rest.iov_len - (size_t)got };
        fd = NULL;
    }
    return 0;
}

static int receive_body(int channel, size_t len, size_t len_max, struct vs_buf *ret)
{
    int r = vs_buf_reserve(ret, len + 1, len_max + 1);

    if (r == 0)
        r = receive_all(channel, ret->data, len, NULL);
    if (r < 0)
        return r;
    ret->len = len;
    ret->data[len] = '\0';
    return 0;
}

/* ---- the server ---- */

void helper_connect(int socket)
{
    helper_socket = socket;
}

bool helper_is_connected(void)
{
    return helper_socket >= 0;
}

int helper_begin(const struct helper_request *request, const void *payload)
{
    int pair[2], r;

    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair) < 0)
        return -errno;
    r = send_all(pair[0], request, sizeof(*request), -1);
    if (r == 0)
        r = send_all(helper_socket, "", 1, pair[1]);
    close(pair[1]);
    if (r == 0)
        r = send_all(pair[0], payload, request->payload_bytes, -1);
    if (r == 0)
        return pair[0];
    close(pair[0]);
    return r;
}

bool helper_has_responded(int channel)
{
    return poll(&(struct pollfd){ .fd = channel, .events = POLLIN }, 1, 0) > 0;
}

int helper_finish(int channel, struct vs_buf *ret_body, int *ret_fd)
{
    struct response_head head = { 0 };
    VS_AUTO_FD int fd = -1;
    int r = receive_all(channel, &head, sizeof(head), &fd);

    if (r == 0 && ret_body != NULL)
        r = receive_body(channel, head.body_bytes, HELPER_RESPONSE_BYTES_MAX, ret_body);
    if (r < 0)
        return r;
    if (head.result < 0 || ret_fd == NULL)
        return head.result;
    if (fd < 0)
        return -EMFILE;
    *ret_fd = fd;
    fd = -1;
    return head.result;
}

int helper_call(const struct helper_request *request, const void *payload, struct vs_buf *ret_body,
                int *ret_fd)
{
    VS_AUTO_FD int channel = helper_begin(request, payload);

    if (channel < 0)
        return channel;
    return helper_finish(channel, ret_body, ret_fd);
}

/* ---- the helper ---- */

int helper_accept(int socket)
{
    int channel = -EMFILE;
    char byte;
    const int r = receive_all(socket, &byte, 1, &channel);

    return r < 0 ? r : channel;
}

int helper_receive(int channel, struct helper_request *ret, struct vs_buf *ret_payload)
{
    const int r = receive_all(channel, ret, sizeof(*ret), NULL);

    if (r < 0)
        return r;
    ret->name[HELPER_NAME_BYTES - 1] = ret->disk.serial[HELPER_NAME_BYTES - 1] = '\0';
    return receive_body(channel, ret->payload_bytes, HELPER_PAYLOAD_BYTES_MAX, ret_payload);
}

void helper_respond(int channel, int result, const void *body, size_t len, int fd)
{
    const struct response_head head = { result, (uint32_t)len };

    if (send_all(channel, &head, sizeof(head), fd) == 0)
        (void)send_all(channel, body, len, -1); /* The server need not wait for it. */
}

void helper_await_close(int channel)
{
    char byte;

    (void)receive_all(channel, &byte, 1, NULL);
}
