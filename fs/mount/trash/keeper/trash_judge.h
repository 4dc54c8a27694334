/* trash_judge: examines the file that has replaced a video.
 *
 * Threads: any that may block. */
#ifndef VS_FS_MOUNT_TRASH_KEEPER_TRASH_JUDGE_H
#define VS_FS_MOUNT_TRASH_KEEPER_TRASH_JUDGE_H

#include "fs/mount/inode/vsfs.h"

/* Whether a writer on this mount has not finished. */
bool trash_judge_is_being_written(struct vsfs *fs, uint64_t ino);
/* Have the rules judge a file that they watch. False: it cannot be judged yet. */
bool trash_judge_pending(struct vsfs *fs, uint64_t ino);
/* Returns 1 if the file is a complete video that may replace one of `old_ms`, 0 if it is not, and
 * -EAGAIN if it cannot be judged yet. */
int trash_judge_is_sound(struct vsfs *fs, uint64_t ino, uint64_t old_ms);

#endif
