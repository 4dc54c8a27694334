/* mount_lease: sends keep-alives of this mount to the cluster, and reports which unlinked files it
 * does not have open.
 *
 * An unlinked file keeps its bytes while any live mount may have it open (meta/names/rules.h,
 * meta/names/rule_mount.c). Happy path: a mount renews its lease LEASE_RENEWALS times per lease
 * time. When it learns of an unlink, it reports that it does not have the file open, at once or
 * when the last handle of the file is closed (fs/mount/write/orphan.h). Each keep-alive also names
 * the inodes of which the mount still reads a replaced version (fs/mount/read/held.h). Failure: a
 * mount without a keep-alive for a whole lease time is ended by another one, by its own clock and
 * lease time. Files that the silent mount has open may then be deleted. A failed keep-alive is
 * repeated.
 *
 * Uploads have their own keep-alives. They are sent every LEASE_UPLOADS_S while there are uploads,
 * long before the metadata would abort one (META_REAPER_IDLE_S).
 *
 * Threads: a job on fs->ops. */
#ifndef VS_FS_MOUNT_PEERS_MOUNT_LEASE_H
#define VS_FS_MOUNT_PEERS_MOUNT_LEASE_H

#include "fs/mount/inode/vsfs.h"

#define LEASE_LAPSE_S     30 /* default of the option -o lease=S */
#define LEASE_LAPSE_S_MIN 3
#define LEASE_LAPSE_S_MAX 3600
#define LEASE_RENEWALS    6 /* keep-alives per lease time */
#define LEASE_UPLOADS_S   300

struct mount_lease;

/* Send the first keep-alive and wait for its answer. Call this before any file is opened. Errors
 * are those of the metadata. */
int mount_lease_start(struct mount_lease **ret, struct vsfs *fs);
/* End the lease. Call this when no handle is open any more. NULL is allowed. */
void mount_lease_stop(struct mount_lease *l);

/* Run the job once: send a keep-alive, check the other mounts, report missed unlinks. This blocks,
 * and must not run twice at the same time. */
void mount_lease_turn(struct mount_lease *l);

#endif
