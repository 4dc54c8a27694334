/* path: the paths of files and directories below the data directory of a mount. */
#ifndef VS_FS_MOUNT_START_PATH_H
#define VS_FS_MOUNT_START_PATH_H

#include "fs/mount/inode/vsfs.h"

#define DATA_PATH_BYTES         4096 /* the value of PATH_MAX on Linux */
/* limit for the data directory itself, and for a --disk directory */
#define DATA_PATH_DIR_BYTES_MAX 3900

/* Write the path DATA/name, for messages and records. A disk may have been mounted over DATA since
 * the start, so files are accessed through the next two functions only. */
void data_path(const struct vsfs *fs, const char *name, char path[DATA_PATH_BYTES]);
/* Write the path of `name` in the pinned data directory. */
void data_path_pinned(const struct vsfs *fs, const char *name, char path[DATA_PATH_BYTES]);
/* Return the path by which `path` is accessed: itself, or the pinned one in `buffer` if it is below
 * DATA. */
const char *data_path_reach(const struct vsfs *fs, const char *path, char buffer[DATA_PATH_BYTES]);
bool data_path_exists(const struct vsfs *fs, const char *name);
/* Open the directory DATA/name for reading and syncing; "." is DATA itself. Negative errno. */
int data_path_open_dir(const struct vsfs *fs, const char *name);
/* Remove the file DATA/name durably. Negative errno. */
int data_path_remove(const struct vsfs *fs, const char *name);
/* Say whether the paths are equal or lead to the same file, directory or bucket. */
bool data_path_same(const char *a, const char *b);
/* Make a directory and its parents like `mkdir -p`; the last one has the mode 0700. Returns 0 also
 * if it exists. */
int data_path_make(const char *path);

#endif
