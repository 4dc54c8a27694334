/* view: a part of a claimed disk as a read-only loop device.
 *
 * Even a read-only mount replays a journal onto its device. The loop device has the disk open for
 * reading only, so the kernel refuses such a file system instead. The mount is in no mount table,
 * and both vanish with their descriptors, also after a kill.
 *
 * Failure: `why` is a clause about the disk. Threads: one for each view. */
#ifndef VS_FS_ADMIN_DISKS_VIEW_H
#define VS_FS_ADMIN_DISKS_VIEW_H

#include "fs/admin/disks/claim.h"

#define VIEW_DEVICE_BYTES 32

/* Returns a descriptor of the loop device `ret_device`, which lasts until that is closed. */
int disk_view_open(const struct disk_claim *c, uint64_t start, uint64_t bytes,
                   char ret_device[VIEW_DEVICE_BYTES], char why[VS_WHY_BYTES]);

/* Returns a descriptor of the top directory. Close it before that of the loop device. */
int disk_view_mount(const char *device, const char *fs_type, char why[VS_WHY_BYTES]);

#endif
