/* trash: keeps the files that `export --move` deletes from taking space in the trash.
 *
 * Happy path: the source directory has the policy "off" for the run, which also prevents a hold.
 * Files that were once renamed reach the trash all the same, so it is emptied, but only if the
 * whole library is exported and the trash has nothing else. The earlier policy and the start time
 * are recorded on the directory, so that a run can take over from one that was killed. Threads: one
 * at a time. */
#ifndef VS_FS_ADMIN_COPY_TRASH_H
#define VS_FS_ADMIN_COPY_TRASH_H

#include "fs/admin/copy/copy.h"

/* These two return the exit code. */
int copy_trash_suspend(const struct copy *c);
int copy_trash_resume(const struct copy *c);
/* False: exported files may still be in the trash. */
bool copy_trash_purge(const struct copy *c);

#endif
