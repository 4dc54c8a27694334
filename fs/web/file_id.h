/* file_id: what tells one file of a library from all others, whatever its name is.
 *
 *   INODE-CREATED            the file, also after its content has changed
 *   INODE-CREATED-VERSION    the file with this content
 *
 * A restore of the metadata can give an inode number to another file, but not its creation time.
 * The version matters because cp(1) over a file keeps both. Nothing here opens a file or wakes a
 * disk.
 *
 * Threads: any that may wait for the mount. */
#ifndef VS_FS_WEB_FILE_ID_H
#define VS_FS_WEB_FILE_ID_H

#include <stdbool.h>
#include <stdint.h>

#define FILE_ID_BYTES 72

/* Get the id of a regular file, whose descriptor may have O_PATH. The thread needs read permission.
 * -EBUSY: it is being written, so it has no version; -EISDIR; -EACCES. */
int file_id_get(int fd, bool with_version, char ret[FILE_ID_BYTES]);
/* Returns 0 if the file has this id, -ENOENT if not, or an error of file_id_get(). */
int file_id_check(int fd, const char *id);
uint64_t file_id_inode(const char *id);

#endif
