/* space: how much room the stores have, what takes it, and how much film still fits: the member
 * `space` of the status, which `vstackfs df` prints.
 *
 * Threads: those of fs->ops, because space_json() blocks. */
#ifndef VS_FS_MOUNT_REPORT_SPACE_H
#define VS_FS_MOUNT_REPORT_SPACE_H

#include "common/base/json.h"
#include "fs/mount/inode/vsfs.h"
#include "meta/model/form_sums.h"

/* Make the report from the sums of all chunks:
 *   file_bytes      of all files
 *   room_bytes      so much film still fits, with the redundancy of new files
 *   archive_trash_bytes  held by the policy `hold`; the rest of the trash is part of room_bytes
 *   too_few_nodes   true if room_bytes is 0 because too few nodes accept data; otherwise absent
 *   size_bytes, used_bytes, free_bytes  of all stores that are up; stores on one disk share its
 *                   size and its free bytes; `used` counts only what V-Stack has stored
 *   stores          the same three of each store, with its id and state
 *   forms           chunks, bytes, stored_bytes, and overhead of each redundancy; `overhead` is
 *                   that of all chunks
 *   schemes, layout, configured_scheme  see fs/mount/report/schemes.h
 *   removed_chunks  chunks of removed and replaced files that are still stored
 *   days_left       until no space is left, at the recent rate; missing if that is unknown
 *   warning         a sentence, if space is low (fs/mount/alerts/space_watch.h)
 *   brake           why they are not being deleted; missing if they are */
struct vs_json *space_json(struct vsfs *fs, const struct meta_stats *stats,
                           const struct form_sums *forms);

#endif
