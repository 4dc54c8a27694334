/* wire: features of the kernel's FUSE protocol (<linux/fuse.h>) that libfuse 3.14 does not support.
 *
 * FUSE_HANDLE_KILLPRIV_V2: without it the kernel asks for security.capability before every write,
 * which costs a second round trip. With it each request says whether suid and sgid must be cleared,
 * and the file system clears them. FUSE_PARALLEL_DIROPS: without it lookups in one directory wait
 * for each other. libfuse announces neither of them to the kernel, and does not pass such flags of
 * requests on. So this module stands between the two, reads the requests, and completes the answer
 * to INIT.
 *
 * That answer also disables the congestion threshold, which libfuse keeps within max_background.
 * Above it the kernel drops read-ahead, and requests the pages one at a time.
 *
 * Happy path: the kernel's INIT offers the flags, the answer accepts them, and from then on
 * fuse_wire_kills_privs() is true in callbacks of requests with that flag. Failure: a kernel that
 * does not offer a flag works without it.
 *
 * One session per process. Threads: any; the flag is that of the calling thread's request. */
#ifndef VS_FS_MOUNT_FUSE_WIRE_H
#define VS_FS_MOUNT_FUSE_WIRE_H

#include <stddef.h>
#include <stdint.h>

/* FUSE_UNIQUE_RESEND: set in the number of a request that an earlier worker has read. */
#define FUSE_WIRE_RESENT (UINT64_C(1) << 63)

struct fuse_session;

/* Serve the session on the descriptor `fd`. Call this before the loop. The only error is
 * -ENOMEM. */
int fuse_wire_attach(struct fuse_session *se, int fd);
/* Answer the INIT request of a new mount, and keep it for later workers. -EIO: there is none. */
int fuse_wire_init(struct fuse_session *se);
/* Repeat that request to libfuse, in a later worker. The kernel gets no reply. */
void fuse_wire_replay_init(struct fuse_session *se);
/* Make the kernel deliver all unanswered requests again (FUSE_NOTIFY_RESEND, since Linux 6.9).
 * -EINVAL: the kernel does not support that. */
int fuse_wire_resend(int fd);

/* Make the kernel look up every name again before it is used (FUSE_NOTIFY_INC_EPOCH, since Linux
 * 6.16). -EINVAL: the kernel does not support that. */
int fuse_wire_forget_names(void *session);

/* Run the callback of a request on this thread. */
void fuse_wire_process(struct fuse_session *se, void *request, size_t len);
/* Copy the fixed part of a request's argument. Fields that an older kernel does not send are
 * zero. */
void fuse_wire_arg(const void *request, size_t len, void *ret, size_t bytes);
bool fuse_wire_has_reply(uint32_t opcode);
/* Send a reply without libfuse. `error` is 0 or a negative errno. */
void fuse_wire_reply(struct fuse_session *se, uint64_t unique, int error, const void *body,
                     size_t len);

/* Answer a request that was read from `se` with -ENOTCONN and without a callback, because the mount
 * is stopping. */
void fuse_wire_refuse(struct fuse_session *se, const void *request, size_t len);

/* Say whether this write, truncate or chown must clear suid and sgid, because the caller may not
 * keep them. This is valid only within a callback, on its thread. */
bool fuse_wire_kills_privs(void);
/* Return the number of this request. This is valid only within a callback, on its thread. */
uint64_t fuse_wire_unique(void);

#endif
