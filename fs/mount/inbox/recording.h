/* recording: the files of an HLS or DASH recording in progress. For the files of fs/mount/inbox.
 * The functions block, so only ops threads may call them. */
#ifndef VS_FS_MOUNT_INBOX_RECORDING_H
#define VS_FS_MOUNT_INBOX_RECORDING_H

#include "fs/mount/inbox/state.h"

struct content;

/* Return why this playlist must wait. */
enum inbox_why inbox_playlist_why(struct vsfs *fs, struct inbox_name at, struct content *c);
/* Say whether a playlist without an end in the same directory names this file. */
bool inbox_is_segment(struct vsfs *fs, struct inbox_name at);
/* Say whether this file is a playlist or a segment of a recording in progress. Then a new file of
 * that name replaces it before it is published. */
bool inbox_is_recording(struct vsfs *fs, uint64_t ino, struct inbox_name at);

#endif
