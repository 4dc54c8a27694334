/* trash_judge: examines lost files, and those that have replaced them.
 *
 * Threads: any that may block. */
#ifndef VS_FS_MOUNT_TRASH_KEEPER_TRASH_JUDGE_H
#define VS_FS_MOUNT_TRASH_KEEPER_TRASH_JUDGE_H

#include "fs/mount/inode/vsfs.h"
#include "meta/retention/record.h"

/* Whether a writer on this mount has not finished. */
bool trash_judge_is_being_written(struct vsfs *fs, uint64_t ino);
/* Have the rules judge a file that they watch. False: it cannot be judged yet. */
bool trash_judge_pending(struct vsfs *fs, uint64_t ino);
/* Returns 1 if the file is a complete video that may replace one of `old_ms`, 0 if it is not, and
 * -EAGAIN if it cannot be judged yet. */
int trash_judge_is_sound(struct vsfs *fs, uint64_t ino, uint64_t old_ms);
/* Set the format and duration of `f` from the description of a file. With `checks_end` this reads
 * it: one that is cut off is opaque, and one that is not finished is pending. */
void trash_judge_media(struct vsfs *fs, uint64_t ino, bool checks_end, struct retention_file *f);
/* Tell a photo from an opaque file by its first bytes. */
enum retention_format trash_judge_photo(struct vsfs *fs, uint64_t ino);

#endif
