/* probe_cache: keeps the byte ranges that players and media scanners read to open a video
 * (fs/mount/read/probe_pack.h) in the directory of --cache-dir, so that a scan wakes no hard disk.
 *
 * Happy path: a video is added when it has been described. After each start a thread walks the
 * metadata slowly and adds the videos that are missing; it reads nothing of the others. The ranges
 * are kept as pieces (sched/fetch/piece.h) in a disk cache of their own, so playback does not evict
 * them. Those of deleted videos go first when space is needed, because the walk does not use them.
 * Posters and subtitles (fs/mount/jobs/companion.h) are kept whole. So that recordings evict
 * nothing, a clip is added only while the cache is less than half full, and nothing is added from a
 * folder with disks=home, whose disks are awake.
 * Failure: the walk ends when the cache is full, and skips what cannot be read. Such videos are
 * opened from the nodes.
 *
 * Threads: those that may wait. */
#ifndef VS_FS_MOUNT_JOBS_PROBE_CACHE_H
#define VS_FS_MOUNT_JOBS_PROBE_CACHE_H

#include "fs/mount/inode/vsfs.h"
#include "fs/mount/read/content.h"

struct probe_cache;

/* Start the walk. *ret is NULL if the mount has no probe cache. */
int probe_cache_start(struct probe_cache **ret, struct vsfs *fs);
void probe_cache_stop(struct probe_cache *p); /* NULL is allowed. */

/* Add a file that was just stored, if there is a probe cache and the file belongs there. After an
 * error, the next start tries again. */
void probe_cache_add(struct vsfs *fs, struct content *c, const struct mf_media *media);

#endif
