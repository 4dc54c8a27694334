/* read_only: lets `-o ro` mount a library whose data directory is on a read-only file system.
 *
 * Opening the metadata writes: it raises the incarnation, and after a crash it replays the logs and
 * the journal. So the mount works in a shadow of the data directory, a private temporary directory
 * with copies of the small mutable files of meta/, and symbolic links to the immutable table files
 * and to everything else. The shadow is removed at the end, so the metadata client refuses every
 * change.
 *
 * Threads: the one that starts and stops the mount; the client from any. */
#ifndef VS_FS_MOUNT_START_READ_ONLY_H
#define VS_FS_MOUNT_START_READ_ONLY_H

#include "fs/mount/start/path.h"

#define SHADOW_PATH_BYTES 256

/* Create the shadow of the directory `data` in $TMPDIR, /tmp or /dev/shm. `data` must stay valid as
 * a path until the shadow is removed. Negative errno; then `ret` is "". */
int shadow_create(const char *data, char ret[SHADOW_PATH_BYTES]);
/* The same for a metadata directory alone, which the shadow then stands for. */
int shadow_create_meta(const char *meta, char ret[SHADOW_PATH_BYTES]);
/* Remove the shadow, and set `shadow` to "". "" is allowed. */
void shadow_remove(char shadow[SHADOW_PATH_BYTES]);

/* Replace *meta by a client that owns it, and that answers changes with -EROFS. After an error
 * *meta is unchanged. */
int read_only_wrap_meta(struct meta_client **meta);

#endif
