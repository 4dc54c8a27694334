/* look: finds the volumes of a disk that is not mounted, and counts the files of each file system.
 * It reads through fs/admin/disks/view.h, so it cannot write.
 *
 * Failure: anything that cannot be read fails the whole look, and `why` is a clause about the disk.
 * Threads: one for each look; calls block. */
#ifndef VS_FS_ADMIN_DISKS_LOOK_H
#define VS_FS_ADMIN_DISKS_LOOK_H

#include "fs/admin/disks/claim.h"
#include "fs/admin/disks/erase_rule.h"
#include "fs/admin/disks/list.h"

#define LOOK_VOLUMES_MAX 129 /* the disk, and the partitions of a usual GPT */
#define LOOK_NODES_MAX   64
#define LOOK_NAMES_BYTES 48

/* Texts are printable ASCII. What is unknown is "". */
struct look_volume {
    uint64_t start, bytes;
    char kind[DISK_LABEL_BYTES]; /* its signatures, such as "xfs", apart from partition tables */
    char label[DISK_LABEL_BYTES], uuid[DISK_LABEL_BYTES];
    bool has_partition_table;
    const char *obstacle; /* why its files are not counted; NULL if they are */
    /* Of a file system: */
    uint64_t files, file_bytes, used_bytes;
    uint64_t files_in_library;        /* with the same path and size */
    char top_names[LOOK_NAMES_BYTES]; /* the first few; "" if it is empty */
};

struct disk_look {
    struct look_volume volumes[LOOK_VOLUMES_MAX]; /* The first is the whole disk. */
    unsigned volume_count;
    struct erase_node nodes[LOOK_NODES_MAX]; /* at any depth */
    unsigned node_count;
    bool has_mirror;
};

struct look_request {
    const char *library;     /* the mount point to compare the files with, or NULL */
    const char *parity_uuid; /* of a volume that only seems to be a file system, or NULL */
};

/* -EUCLEAN: a file system cannot be mounted, or one of its directories cannot be read. */
int disk_look_into(struct disk_claim *c, const struct look_request *request, struct disk_look *ret,
                   char why[VS_WHY_BYTES]);

/* Return the volume with this UUID, or NULL. */
const struct look_volume *disk_look_find(const struct disk_look *look, const char *uuid);
/* Write, for example: xfs, "disk1": 12 files, 3.0 GiB (Movies, Shows) */
const char *look_volume_describe(const struct look_volume *v, char ret[DISK_NOTE_BYTES]);

/* Make each used disk of the list DISK_FILES, if its file system has files and can hold a node. */
void disk_look_for_files(struct disk_list *list);

#endif
