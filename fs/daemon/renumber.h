/* renumber: gives the inodes of a library the ids that setup has requested in RENUMBERING_FILE
 * (meta/client/renumbering.h): their owners, groups and ACL entries, also in the trash. If the unit
 * starts between `recover` and setup, the mount makes that request itself.
 *
 * Happy path: before the mount serves, the final state of each inode that changes is saved in a
 * plan. The plan is carried out, the library lists the renumbering, and both files are removed.
 * Interruption: the next start repeats the plan. It has final states, not differences, so ids that
 * swap do not swap back.
 *
 * Threads: that of the start; it uses others for a while. */
#ifndef VS_FS_DAEMON_RENUMBER_H
#define VS_FS_DAEMON_RENUMBER_H

#include "common/base/err.h"

struct vsfs;

/* After an error the mount must not serve: files may belong to the wrong users. */
int renumber_if_requested(struct vsfs *fs, char why[VS_WHY_BYTES]);

/* Have the trash's log read with today's ids. Each worker calls this before it serves. */
void renumber_translate_trash(struct vsfs *fs);

#endif
