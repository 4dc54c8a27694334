/* wire: reads and changes requests and replies between the kernel and libfuse.
 *
 * The flags of a request are kept by the thread that runs its callback. */
#include "fs/mount/fuse/wire.h"
#include "common/base/cleanup.h"
#include "fs/mount/fuse/inflight.h"
#include "fs/mount/fuse/reply.h"
#include "fs/mount/fuse/view.h"
#include "fs/mount/inode/handover.h"
#include <errno.h>
#include <linux/fuse.h>
#include <stdatomic.h>
#include <stddef.h>
#include <string.h>
#include <sys/uio.h>
#include <unistd.h>

/* A reply to INIT has a header and a body. Replies with more parts have data, and are passed on
 * unchanged. */
#define WIRE_INIT_REPLY_PARTS 2

/* Flags that libfuse's answer to INIT does not have: it does not know the first, and omits the
 * second although it was requested. */
#define WIRE_FLAGS (FUSE_HANDLE_KILLPRIV_V2 | FUSE_PARALLEL_DIROPS)

/* An older <linux/fuse.h> does not define these. */
#define WIRE_NOTIFY_RESEND    7
#define WIRE_NOTIFY_INC_EPOCH 8

static thread_local bool wire_kills, wire_is_replaying;
static thread_local uint64_t wire_unique;
/* number of the INIT request whose answer must be completed; 0 when there is none */
static _Atomic uint64_t wire_init;
/* those of WIRE_FLAGS that the kernel offers; set before `wire_init` */
static _Atomic uint32_t wire_flags;

bool fuse_wire_kills_privs(void)
{
    return wire_kills;
}

uint64_t fuse_wire_unique(void)
{
    return wire_unique;
}

void fuse_wire_arg(const void *request, size_t len, void *ret, size_t bytes)
{
    size_t there = len - sizeof(struct fuse_in_header);

    memset(ret, 0, bytes);
    memcpy(ret, (const uint8_t *)request + sizeof(struct fuse_in_header),
           there < bytes ? there : bytes);
}

static bool wire_request_kills(uint32_t opcode, const uint8_t *request, size_t len)
{
    union {
        struct fuse_write_in write;
        struct fuse_setattr_in setattr;
        struct fuse_open_in open;
        struct fuse_create_in create;
    } in;

    switch (opcode) {
    case FUSE_WRITE:
        fuse_wire_arg(request, len, &in.write, sizeof(in.write));
        return (in.write.write_flags & FUSE_WRITE_KILL_SUIDGID) != 0;
    case FUSE_SETATTR:
        fuse_wire_arg(request, len, &in.setattr, sizeof(in.setattr));
        return (in.setattr.valid & FATTR_KILL_SUIDGID) != 0;
    case FUSE_OPEN:
        fuse_wire_arg(request, len, &in.open, sizeof(in.open));
        return (in.open.open_flags & FUSE_OPEN_KILL_SUIDGID) != 0;
    case FUSE_CREATE:
        fuse_wire_arg(request, len, &in.create, sizeof(in.create));
        return (in.create.open_flags & FUSE_OPEN_KILL_SUIDGID) != 0;
    default:
        return false;
    }
}

static void wire_look(const uint8_t *request, size_t len)
{
    struct fuse_in_header h;
    struct fuse_init_in init;

    memcpy(&h, request, sizeof(h));
    wire_kills = wire_request_kills(h.opcode, request, len);
    wire_unique = h.unique;
    if (h.opcode != FUSE_INIT || wire_is_replaying)
        return;
    fuse_wire_arg(request, len, &init, sizeof(init));
    atomic_store(&wire_flags, init.flags & WIRE_FLAGS);
    atomic_store(&wire_init, h.unique);
}

void fuse_wire_process(struct fuse_session *se, void *request, size_t len)
{
    const struct fuse_buf buf = { .mem = request, .size = len };
    int r;

    wire_look(request, len);
    r = fuse_view_translate(request, len);
    if (r == 0)
        fuse_session_process_buf(se, &buf);
    else if (fuse_inflight_finish(wire_unique))
        fuse_wire_reply(se, wire_unique, r, NULL, 0);
}

static ssize_t wire_read(int fd, void *buf, size_t len, void *userdata)
{
    ssize_t n = read(fd, buf, len);

    (void)userdata;
    /* The kernel never sends this. In tests a socket takes the place of /dev/fuse, and it was
     * closed. */
    if (n == 0) {
        errno = ENODEV;
        return -1;
    }
    return n;
}

/* Say whether this is the answer to the INIT request that was read before. */
static bool wire_is_init(const struct iovec *iov, int count)
{
    uint64_t init = atomic_load(&wire_init);
    struct fuse_out_header h;

    if (init == 0 || count != WIRE_INIT_REPLY_PARTS || iov[0].iov_len != sizeof(h))
        return false;
    memcpy(&h, iov[0].iov_base, sizeof(h));
    return h.unique == init && h.error == 0 &&
           iov[1].iov_len >= offsetof(struct fuse_init_out, max_background);
}

static ssize_t wire_writev(int fd, struct iovec *iov, int count, void *userdata)
{
    struct iovec parts[WIRE_INIT_REPLY_PARTS];
    struct fuse_init_out out = { 0 };
    struct fuse_out_header h;

    (void)userdata;
    memcpy(&h, iov[0].iov_base, sizeof(h)); /* Notifications have the number 0. */
    if (wire_is_replaying)
        return h.len;
    fuse_view_translate_reply(h.unique, h.error, count > 1 ? &iov[1] : NULL);
    if (h.unique != 0 && !fuse_inflight_finish(h.unique)) {
        errno = ENOENT; /* as from the kernel, for a request that it does not know any more */
        return -1;
    }
    if (!wire_is_init(iov, count))
        return writev(fd, iov, count);
    atomic_store(&wire_init, 0);
    memcpy(parts, iov, sizeof(parts));
    if (parts[1].iov_len <= sizeof(out)) {
        memcpy(&out, parts[1].iov_base, parts[1].iov_len);
        out.flags |= atomic_load(&wire_flags);
        out.congestion_threshold = UINT16_MAX;
        parts[1].iov_base = &out;
    }
    return writev(fd, parts, count);
}

int fuse_wire_attach(struct fuse_session *se, int fd)
{
    static const struct fuse_custom_io io = { .read = wire_read, .writev = wire_writev };
    int r = fuse_session_custom_io(se, &io, fd);

    return r < 0 ? -ENOMEM : 0;
}

int fuse_wire_init(struct fuse_session *se)
{
    struct handover_header *header = handover_header();
    VS_AUTO_FREE uint8_t *request = malloc(FUSE_OPS_BYTES_MAX);
    ssize_t n;

    if (request == NULL)
        return -ENOMEM;
    do /* INIT is always the first request. */
        n = read(fuse_session_fd(se), request, FUSE_OPS_BYTES_MAX);
    while (n < 0 && errno == EINTR);
    if (n < (ssize_t)sizeof(struct fuse_in_header) || n > HANDOVER_INIT_BYTES)
        return -EIO;
    memcpy(header->init, request, (size_t)n);
    header->init_len = (uint32_t)n;
    fuse_wire_process(se, request, (size_t)n);
    return 0;
}

void fuse_wire_replay_init(struct fuse_session *se)
{
    uint64_t request[HANDOVER_INIT_BYTES / sizeof(uint64_t)];

    memcpy(request, handover_header()->init, sizeof(request));
    wire_is_replaying = true;
    fuse_wire_process(se, request, handover_header()->init_len);
    wire_is_replaying = false;
}

int fuse_wire_resend(int fd)
{
    struct fuse_out_header h = { .len = sizeof(h), .error = WIRE_NOTIFY_RESEND };

    return write(fd, &h, sizeof(h)) == (ssize_t)sizeof(h) ? 0 : -errno;
}

int fuse_wire_forget_names(void *session)
{
    struct fuse_out_header h = { .len = sizeof(h), .error = WIRE_NOTIFY_INC_EPOCH };

    return write(fuse_session_fd(session), &h, sizeof(h)) == (ssize_t)sizeof(h) ? 0 : -errno;
}

bool fuse_wire_has_reply(uint32_t opcode)
{
    return opcode != FUSE_FORGET && opcode != FUSE_BATCH_FORGET && opcode != FUSE_INTERRUPT &&
           opcode != FUSE_NOTIFY_REPLY;
}

void fuse_wire_reply(struct fuse_session *se, uint64_t unique, int error, const void *body,
                     size_t len)
{
    struct fuse_out_header out = { (uint32_t)(sizeof(out) + len), error, unique };
    const struct iovec iov[] = { { &out, sizeof(out) }, { (void *)body, len } };

    if (writev(fuse_session_fd(se), iov, 2) < 0)
        return; /* ENOENT: the request has ended; ENODEV: the file system was unmounted. */
}

void fuse_wire_refuse(struct fuse_session *se, const void *request, size_t len)
{
    struct fuse_in_header in;

    if (len < sizeof(in))
        return;
    memcpy(&in, request, sizeof(in));
    if (fuse_wire_has_reply(in.opcode))
        fuse_wire_reply(se, in.unique, -ENOTCONN, NULL, 0);
}
