/* lock_holders: the programs on this mount that hold file locks in a cluster.
 *
 * The locks themselves are in the metadata (meta/names/locks.h), where each belongs to a *holder*.
 * This table maps the kernel's lock owners to holders, so that a close() without locks costs no
 * request, and it outlives a worker (fs/mount/inode/handover.h).
 *
 * Happy path: what a holder has written is committed before it releases a lock, and the caches of
 * this mount are brought up to date before a lock is granted. So each holder sees the writes of the
 * previous one.
 *
 * Failure: a request without a response may be applied later. Its holder is then *in doubt*: it can
 * only release everything, which is repeated in the background until no late request can follow.
 * The kernel reuses its owners, but the number of a holder is not reused, so a late request
 * concerns no other.
 *
 * Threads: any; the functions block unless they say otherwise. */
#ifndef VS_FS_MOUNT_PEERS_LOCK_HOLDERS_H
#define VS_FS_MOUNT_PEERS_LOCK_HOLDERS_H

#include "fs/mount/inode/handover.h"
#include "fs/mount/inode/vsfs.h"
#include "meta/names/file_lock.h"

#include <sys/types.h>

/* The kernel reports the last close of a file only after close() has returned. For so long after
 * any close() of its file, a holder may be about to release. */
#define LOCK_CLOSE_GRACE_NS (100 * VS_NS_PER_MS)

struct lock_holders;

struct lock_request {
    uint64_t unique; /* the kernel's number of the request, which becomes that of a new holder */
    uint64_t node, fh, owner; /* as the kernel names them */
    uint64_t ino;             /* the file in the metadata */
    pid_t session;            /* of the caller (getsid(2)); 0 when unknown */
    struct file_lock lock;    /* without `mount` and `holder` */
};

/* A close(), which releases the fcntl locks of `owner`, or the last one of the handle `fh`, which
 * releases all locks that were taken through it. */
struct lock_close {
    uint64_t node, fh, owner;
    bool is_last;
};

struct lock_conflict {
    struct file_lock lock;
    bool is_local;     /* its holder is on this mount; the other fields are valid only then */
    bool is_releasing; /* its holder has closed the file, or may just have */
    uint64_t owner;
};

struct lock_holders_ops {
    /* Commit what a holder has written. `is_exclusive`: it has had an exclusive lock. */
    int (*commit)(struct vsfs *fs, uint64_t ino, pid_t session, bool is_exclusive);
    /* Locks on this file were released. This must not block. */
    void (*released)(uint64_t ino);
};

/* The first worker of a mount releases the locks that the previous mount of this data directory has
 * left. Errors are those of the metadata. */
int lock_holders_start(struct lock_holders **ret, struct vsfs *fs,
                       const struct lock_holders_ops *ops);
/* Take over a HANDOVER_LOCK record of the previous worker. -ENOMEM. */
int lock_holders_restore(struct lock_holders *t, struct handover_record *record);
/* Release all locks, and free the table. Call this when no request runs, and the open files are
 * committed. NULL is allowed. */
void lock_holders_stop(struct lock_holders *t);

/* Set or release a lock. -EBUSY: it conflicts; -EINPROGRESS: the mount is renewing its lease;
 * -ENOLCK: any other refusal. A release also returns the error of its commit, but takes effect. */
int lock_holders_set(struct lock_holders *t, const struct lock_request *q);
/* 1: *ret conflicts with the request; 0: nothing does; -ENOLCK. */
int lock_holders_find_conflict(struct lock_holders *t, const struct lock_request *q,
                               struct lock_conflict *ret);

/* Note a close as it arrives. True: it releases locks, so call lock_holders_close(). This never
 * blocks. */
bool lock_holders_note_close(struct lock_holders *t, const struct lock_close *c);
void lock_holders_close(struct lock_holders *t, const struct lock_close *c);

#endif
