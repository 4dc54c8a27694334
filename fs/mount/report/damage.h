/* damage: lists the parts of a file that cannot be read, or would not survive as many losses as
 * they should, with their times in the film: the attribute `user.vstack.damage`, which
 * `vstackfs fsck` reads of each file.
 *
 * Threads: any. */
#ifndef VS_FS_MOUNT_REPORT_DAMAGE_H
#define VS_FS_MOUNT_REPORT_DAMAGE_H

#include "fs/mount/tree/file_info.h"

#define DAMAGE_RANGES_MAX 256 /* so many fit into an extended attribute */

/* Make the list; `i` was loaded with FILE_INFO_PLACES.
 *   state            the worst state of any part: "stored"; "degraded": it can be read, with less
 *                    redundancy than it should have; "away": it can be read when the stores that
 *                    are down are back; "lost": it is on no store any more
 *   ranges           in the order of the file: state, offset, bytes; and from_ms and to_ms if the
 *                    times are known; a "degraded" one may have stored chunks in it
 *   ranges_complete  false: there are more than DAMAGE_RANGES_MAX */
struct vs_json *damage_json(const struct file_info *i);

#endif
