/* trash: keeps the files that `export --move` deletes from taking space in the trash, without
 * changing a setting of the library.
 *
 * Failure: the file goes to the trash like any other. Threads: any. */
#ifndef VS_FS_ADMIN_COPY_TRASH_H
#define VS_FS_ADMIN_COPY_TRASH_H

#include "fs/admin/copy/copy.h"
#include "fs/mount/trash/request.h"

/* Delete `path` of the source, whose last name is in `dir` and leads to `inode`. Returns 0 or a
 * negative errno. */
int copy_trash_bypass(struct copy *c, int dir, const char *path, uint64_t inode);
/* Warn of the exported files that the trash keeps all the same. */
void copy_trash_report(const struct copy *c);
/* Version 1.0 turned the trash of its source off, and left it so when it was killed. Turn it on
 * again. Returns the exit code. */
int copy_trash_resume(const struct copy *c);

/* Send any request. Returns the response, for the caller to free, or NULL after a message. */
struct vs_json *copy_trash_ask(const char *mount, const struct trash_request *q);

#endif
