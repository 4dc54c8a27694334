/* probe_chunk: stores the byte ranges that players and media scanners read to open a film once
 * more, side by side in one chunk. An object store bills each request, and has the head and the
 * index of a film in different objects.
 *
 * Happy path: the ranges of the probe pack (fs/mount/read/probe_pack.h) are read and uploaded, and
 * the media description names the chunk. It is deleted with that description. Failure: the film
 * gets a description without such a chunk, and is opened with more requests.
 *
 * Threads: those that may wait. */
#ifndef VS_FS_MOUNT_JOBS_PROBE_CHUNK_H
#define VS_FS_MOUNT_JOBS_PROBE_CHUNK_H

#include "fs/mount/inode/vsfs.h"
#include "fs/mount/read/content.h"
#include "ingest/put/upload.h"

#define PROBE_CHUNK_BYTES_MAX (8u << 20)
#define PROBE_CHUNK_SHARE     3 /* It has at most a third of the film. */

/* Store the probe chunk of `c` and fill in media->probe_chunk. Returns 1, and the entry with the
 * description must commit `session`; 0 if no store is a bucket, or no request would be saved; or a
 * negative code. */
int probe_chunk_store(struct vsfs *fs, struct content *c, struct upload_session *session,
                      struct mf_media *media);

#endif
