/* checkpoints: the workers that commit open files when their timers expire.
 *
 * Each write state has a timer, which holds no reference: the file is found by its inode number.
 * fs/mount/write/partial.c sets the timers and handles all errors.
 *
 * Threads: any. The lock of the timers is taken last. */
#ifndef VS_FS_MOUNT_WRITE_CHECKPOINTS_H
#define VS_FS_MOUNT_WRITE_CHECKPOINTS_H

#include "fs/mount/write/wfile.h"

#define CHECKPOINT_THREADS 4 /* files that are committed at the same time */

struct checkpoints;

/* The fields are private to checkpoints.c. */
struct checkpoint_timer {
    struct checkpoints *owner;
    uint64_t ino;
    int64_t due_ns;
    struct vs_list link;
};

/* Called with WFILE_CHECKPOINT for a file whose timer has expired (files_commit() of
 * fs/mount/tree/files.h). */
typedef int checkpoint_fn(struct vsfs *fs, struct inode *i, enum wfile_flush how);

/* -ENOMEM. */
int checkpoints_start(struct checkpoints **ret, struct vsfs *fs, checkpoint_fn *commit);
/* Let every timer expire at once, wait for these commits, and stop the workers. Call this when no
 * request runs any more. NULL and a second call are allowed. */
void checkpoints_stop(struct checkpoints *c);
/* Free a stopped object after the last write state. NULL is allowed. */
void checkpoints_free(struct checkpoints *c);

/* Make a checkpoint in the calling thread. The writer gets any error. This blocks. */
void checkpoints_commit(struct checkpoints *c, struct inode *i);

/* With a NULL `owner` the timer never expires. */
void checkpoint_timer_init(struct checkpoint_timer *t, struct checkpoints *owner, uint64_t ino);
/* Let the timer expire after `delay_ns`, unless it is set to an earlier time. */
void checkpoints_schedule(struct checkpoint_timer *t, int64_t delay_ns);
void checkpoints_cancel(struct checkpoint_timer *t);

#endif
