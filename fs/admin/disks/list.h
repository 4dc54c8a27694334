/* list: the disks of this machine, and what each of them holds.
 *
 * Listing writes nothing and mounts nothing. It only decides what is offered: format.h makes its
 * own check. Failure: a disk about which anything is unknown is DISK_REFUSED.
 *
 * For tests, $VSTACK_TEST_DISKS names the only devices that exist, separated by blanks. They may be
 * loop devices, which are otherwise left out.
 *
 * Threads: one; calls block, and need root. */
#ifndef VS_FS_ADMIN_DISKS_LIST_H
#define VS_FS_ADMIN_DISKS_LIST_H

#include "common/base/disk_condition.h"
#include "common/base/err.h"
#include "fs/admin/disks/image.h"

#define HOST_DISKS_MAX  256
#define DISK_PATH_BYTES 512
#define DISK_NOTE_BYTES 256

enum disk_content {
    DISK_REFUSED,
    DISK_BLANK,  /* zeros, or an interrupted format */
    DISK_EMPTY,  /* a file system without files that is mounted, or labelled DISK_FS_LABEL */
    DISK_FILES,  /* a mounted file system with other files */
    DISK_NODE,   /* a node of some library */
    DISK_MIRROR, /* a mirror of some library */
};

enum disk_role { DISK_UNUSED, DISK_FOR_LIBRARY, DISK_FOR_MIRROR };

/* Texts that come from a disk are printable ASCII. What is unknown is "". */
struct host_disk {
    char device[DISK_PATH_BYTES]; /* "" for a directory that is on none of the listed disks */
    uint64_t sequence, bytes;
    char model[DISK_LABEL_BYTES], serial[DISK_LABEL_BYTES], port[DISK_LABEL_BYTES];
    char name[DISK_PATH_BYTES]; /* for people: its serial number if that is unique, or its path */
    enum disk_content content;
    bool is_system;
    char note[DISK_NOTE_BYTES]; /* the content for people, or the reason for the refusal */

    /* Its only file system that can hold a node. */
    char fs_device[DISK_PATH_BYTES];
    char fs_type[DISK_LABEL_BYTES], fs_uuid[DISK_LABEL_BYTES], fs_label[DISK_LABEL_BYTES];
    char mount_point[DISK_PATH_BYTES]; /* the present one, or after planning, the future one */
    bool is_mounted;

    /* Set by choice.h and prepare.h. */
    enum disk_role role;
    char directory[DISK_PATH_BYTES]; /* that the user has named; "" stands for the mount point */
    bool needs_fstab_line;
};

struct disk_list {
    unsigned count;
    struct host_disk disks[HOST_DISKS_MAX]; /* by serial number */
};

/* The caller frees *ret. */
int disk_list_new(struct disk_list **ret, char why[VS_WHY_BYTES]);

/* Set the content and the note. */
void host_disk_describe(struct host_disk *d, enum disk_content content, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
/* Return the directory that the user has named, or else the mount point. */
const char *host_disk_directory(const struct host_disk *d);

#endif
