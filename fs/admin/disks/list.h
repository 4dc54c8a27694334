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
    DISK_FILES,  /* a file system with other files: mounted, or seen by look.h */
    DISK_NODE,   /* a node of some library */
    DISK_MIRROR, /* a mirror of some library */
    DISK_USED,   /* Only erase.h sets this: its owner may be asked whether to erase it. */
};

enum disk_role { DISK_UNUSED, DISK_FOR_LIBRARY, DISK_FOR_MIRROR };

/* Texts that come from a disk are printable ASCII. What is unknown is "". */
struct host_disk {
    char device[DISK_PATH_BYTES]; /* "" for a directory that is on none of the listed disks */
    uint64_t sequence, bytes;
    char model[DISK_LABEL_BYTES], serial[DISK_LABEL_BYTES], port[DISK_LABEL_BYTES];
    char name[DISK_PATH_BYTES]; /* for people: its serial number if that is unique, or its path */
    enum disk_content content;
    bool is_system, has_unique_serial;
    bool is_used;               /* It is not blank, and nothing has it open exclusively. */
    char note[DISK_NOTE_BYTES]; /* the content for people, or the reason for the refusal */

    /* Its only file system that can hold a node. */
    char fs_device[DISK_PATH_BYTES];
    char fs_type[DISK_LABEL_BYTES], fs_uuid[DISK_LABEL_BYTES], fs_label[DISK_LABEL_BYTES];
    char mount_point[DISK_PATH_BYTES]; /* the present one, or after planning, the future one */
    bool is_mounted;
    uint64_t used_bytes; /* of DISK_FILES */
    bool was_read;       /* look.h has read all of its directories. */
    bool is_parity;      /* Its owner has said so; see parity.h. */

    /* Set by choice.h and prepare.h. */
    enum disk_role role;
    char directory[DISK_PATH_BYTES]; /* that the user has named; "" stands for the mount point */
    bool needs_fstab_line;
    struct disk_erasure *erasure; /* see erase.h; NULL unless its owner has agreed to that */
};

struct disk_list {
    unsigned count;
    struct host_disk disks[HOST_DISKS_MAX]; /* by serial number */
};

/* The caller frees *ret. */
int disk_list_new(struct disk_list **ret, char why[VS_WHY_BYTES]);

/* Call `visit` for the disks that `is_due` selects, each in its own thread, because such work
 * mostly waits for seeks. If there is one, a terminal gets the `notice` first. */
void disk_list_visit(struct disk_list *list, const char *notice,
                     bool (*is_due)(const struct host_disk *d), void *(*visit)(void *disk));

/* Set the content and the note. */
void host_disk_describe(struct host_disk *d, enum disk_content content, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
void host_disk_add_note(struct host_disk *d, const char *clause);
/* Return the directory that the user has named, or else the mount point. */
const char *host_disk_directory(const struct host_disk *d);

#endif
