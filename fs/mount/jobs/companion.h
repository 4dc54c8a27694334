/* companion: recognizes the files that a media server reads beside a video when it scans a library:
 * artwork, subtitles and descriptions, by the names that Jellyfin, Plex and Kodi look for.
 *
 * Threads: those that may wait for the metadata. */
#ifndef VS_FS_MOUNT_JOBS_COMPANION_H
#define VS_FS_MOUNT_JOBS_COMPANION_H

#include "meta/client/client.h"

#define COMPANION_BYTES_MAX (8u << 20)

/* An image with another name is a companion only beside a video of that name, so photos are not. */
bool companion_is(struct meta_client *meta, uint64_t dir, const char *name, size_t len);

#endif
