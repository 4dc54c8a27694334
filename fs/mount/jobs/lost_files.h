/* lost_files: counts the files with lost chunks, and lists the first of them.
 *
 * Unless the trash accounts for all of them, it walks the tree, the inbox included, for at most
 * LOST_FILES_MS, and reports whether it has read all of it. A film that has lost only its probe
 * chunk (fs/mount/jobs/probe_chunk.h) gets a new one.
 *
 * Threads: those of fs->ops, because the walk blocks on the metadata. */
#ifndef VS_FS_MOUNT_JOBS_LOST_FILES_H
#define VS_FS_MOUNT_JOBS_LOST_FILES_H

#include "common/base/json.h"
#include "fs/mount/inode/vsfs.h"

struct census_report;

#define LOST_FILES_NAMED 10
#define LOST_FILES_MS    700 /* must fit between two deadlines of fs/mount/report/evidence.h */

/* `lost` has the ids of lost chunks, ascending. These members are added to `status`:
 *   lost_files           up to LOST_FILES_NAMED paths, from the mount point on
 *   lost_files_count     their number (a file with two names counts twice)
 *   lost_files_complete  false: there may be more than were counted
 *   lost_files_mirror    the id of the mirror that has most of them, if any has one
 *   lost_files_mirrored  how many that has
 * If only the trash has such files:
 *   lost_in_trash        up to LOST_FILES_NAMED paths of deleted files and earlier versions
 *   lost_in_trash_count  their number
 *   lost_and_held        the same paths for those that are held
 * Returns the number of files in the library. */
int64_t lost_files_add(struct vsfs *fs, const struct vs_id *lost, size_t count,
                       struct vs_json *status);

/* Make the census keeper of a mount. After a survey it does the same without a time limit, and its
 * reports have the result. -ENOMEM. */
int lost_files_keeper_new(struct vsfs *fs, struct census_keeper **ret);
/* Add the same members for a report of that keeper, if it has identified its lost chunks. The files
 * are searched again if the report has the ids, and the last search was quick. */
int64_t lost_files_add_counted(struct vsfs *fs, const struct census_report *count,
                               struct vs_json *status);

#endif
