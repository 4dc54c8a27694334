/* media_worker: makes the media descriptions of stored videos (NS_E_MEDIA): container, streams,
 * duration, the byte ranges that a player reads when it opens the file, and the start time of each
 * chunk.
 *
 * One file at a time, on an ops thread, after the commit has been answered: copying a file in never
 * waits for it. Happy path: a commit adds the file; libavformat (ingest/cut/cutter.h) examines it
 * through the read path; one journal entry stores the description. If the file was replaced
 * meanwhile, nothing is stored: the newer version is in the queue, too. Failure: a file that cannot
 * be probed gets a description without a container, like a file that is no video. A description
 * that cannot be stored is made again after the next start, which begins with all files without a
 * description.
 *
 * Threads: any. */
#ifndef VS_FS_MOUNT_JOBS_MEDIA_WORKER_H
#define VS_FS_MOUNT_JOBS_MEDIA_WORKER_H

#include "fs/mount/inode/vsfs.h"

#define MEDIA_WORKER_QUEUE_MAX 4096 /* further files are found later by a scan of the metadata */
/* in place of a version: describe the file although it has a description */
#define MEDIA_WORKER_AGAIN     UINT64_MAX

struct media_worker;

int media_worker_start(struct media_worker **ret, struct vsfs *fs);
/* The version `version` of the file was committed. `start_ms` has the start time of each chunk,
 * UINT32_MAX if the live cutter does not know it; it is copied, and may be NULL. `m` may be
 * NULL. */
void media_worker_add(struct media_worker *m, uint64_t ino, uint64_t version,
                      const uint32_t *start_ms, size_t count);
/* Wait until no file is queued or being described. -ETIMEDOUT. Returns 0 if there is no worker. For
 * tests and commands. */
int media_worker_idle_wait(struct vsfs *fs, int64_t timeout_ns);
/* Finish the current file and end the worker. NULL is allowed. */
void media_worker_stop(struct media_worker *m);

#endif
