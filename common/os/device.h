/* device: finds the physical disks behind a directory, and the pool of free space that it uses.
 *
 * Partitions, device-mapper volumes (LVM, LUKS) and MD arrays are resolved in sysfs, and a btrfs
 * subvolume to the devices of its file system. A ZFS pool, an NFS or SMB server and a loop device
 * each count as one disk. Failure: what cannot be resolved counts as a disk of its own.
 *
 * Identities of disks are hashes. They differ between machines, and are valid until the next boot.
 * Threads: any. Only sysfs, procfs and attributes of the directory are read. */
#ifndef VS_COMMON_OS_DEVICE_H
#define VS_COMMON_OS_DEVICE_H

#include "common/base/disk_set.h"
#include <sys/types.h>

#define DEVICE_SYSFS_BYTES 96

struct device_identity {
    uint64_t pool; /* equal for directories of this machine that share their free space */
    struct disk_set disks;
    char names[DISK_NAMES_BYTES]; /* of those that are block devices */
    enum disk_type type;          /* DISK_HDD if any of the disks is one; DISK_SSD if all are */
    unsigned standby_s; /* a hard disk may spin down after this time without I/O; 0: never */
    dev_t dev;
    /* Its block device below the root, or the directory with those of a btrfs; "" if unknown. */
    char sysfs[DEVICE_SYSFS_BYTES];
};

/* Attributes of a directory by which users override `type` ("hdd", "ssd") and `standby_s`. */
#define DEVICE_TYPE_XATTR        "user.vstack.disk"
#define DEVICE_STANDBY_XATTR     "user.vstack.standby"
#define DEVICE_STANDBY_S_DEFAULT 5 /* the shortest timeout of hdparm -S */

/* Identify the file system of an open directory. */
void device_identify(int dir_fd, struct device_identity *ret);
/* Ask the kernel about the block devices of a file system, without any I/O to them. *ret_sectors is
 * the number of sectors that they have read and written, or 0 if it is unknown. `root` is as below.
 * -ENODEV: each of them was removed, is offline, or has no capacity any more. */
int device_poll(const char *root, const struct device_identity *device, uint64_t *ret_sectors);

/* device_identify() from the directory's st_dev, with sys/ and proc/ below `root`, which is ""
 * except in tests. `btrfs_uuid` is NULL for other file systems. */
void device_identify_in(const char *root, dev_t dev, const char *btrfs_uuid,
                        struct device_identity *ret);

/* Identify this machine; never 0. That is the name in $VSTACK_MACHINE, or else the boot id together
 * with /etc/machine-id: clones of a system differ in the first, and containers in the second. */
uint64_t device_machine(void);
/* Name this machine. Call it before any thread starts. */
void device_machine_set(const char *name);
/* The identity for this name, or, if it is NULL or empty, for the files below `root`. */
uint64_t device_machine_in(const char *root, const char *name);

#endif
