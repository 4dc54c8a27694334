/* linked_file: what the holder of a link sees of the library: one file and its sidecars, under the
 * name that it had when the link was made. So the page of a link works after a rename, and its
 * holder learns no new name.
 *
 * Happy path: the file is still at that path. Otherwise the catalog has its inode number.
 * Failure modes: -ENOENT if the file is deleted, changed, hidden from the catalog, or unreadable
 * for the link's maker, and for any other path.
 *
 * Threads: any that may wait for the mount, as the link's maker (fs/web/caller.h). */
#ifndef VS_FS_WEB_LINKED_FILE_H
#define VS_FS_WEB_LINKED_FILE_H

#include "fs/web/catalog.h"
#include "fs/web/web_path.h"

/* An id tells one file of a library from all others, whatever its name is:
 *
 *   INODE-CREATED            the file, also after its content has changed
 *   INODE-CREATED-VERSION    the file with this content
 *
 * A restore of the metadata can give an inode number to another file, but not its creation time.
 * The version matters because cp(1) over a file keeps both. */
#define FILE_ID_BYTES 72

/* Get the id of a regular file, whose descriptor may have O_PATH. The thread needs read permission.
 * -EBUSY: it is being written, so it has no version; -EISDIR; -EACCES. */
int file_id_get(int fd, bool with_version, char ret[FILE_ID_BYTES]);

struct linked_file {
    char id[FILE_ID_BYTES];            /* "": there is no link */
    char linked_path[WEB_PATH_BYTES];  /* as in the link */
    char present_path[WEB_PATH_BYTES]; /* set by linked_file_find() */
};

/* `folder` is from web_open_folder(). */
int linked_file_find(struct linked_file *f, struct catalog *c, int folder);
/* Open the file or a sidecar by the path that the holder knows, with flags of open(2). */
int linked_file_open(const struct linked_file *f, int folder, const char *path, int flags);

#endif
