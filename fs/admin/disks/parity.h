/* parity: finds the disks of which one is the XOR of the others, as in an array of Unraid.
 *
 * The XOR of an odd number of file systems has their magic numbers and, because a CRC is affine,
 * valid checksums. It may even mount, and list files of garbage. Its UUID is the XOR of theirs,
 * also after they have changed. But that holds for each disk of the group, so it does not show
 * which one is the parity. The parity of a single disk is a copy, which list.h refuses.
 *
 * Threads: any; it does no I/O. */
#ifndef VS_FS_ADMIN_DISKS_PARITY_H
#define VS_FS_ADMIN_DISKS_PARITY_H

#include "fs/admin/disks/list.h"

/* Unraid's limit. Over 122 random UUIDs have such a relation by chance, but among about half. */
#define PARITY_GROUP_MAX 30

struct parity_group {
    unsigned count;                     /* 0: there is none */
    unsigned members[PARITY_GROUP_MAX]; /* indexes into the list, ascending */
};

/* Return the group that has this disk of the list. */
struct parity_group parity_find_group(const struct disk_list *list, const struct host_disk *d);

/* Return the only member that is not known to be a readable data disk, or NULL. A parity is
 * readable only if all but one of the others have the same layout, as empty disks do. */
const struct host_disk *parity_find_suspect(const struct disk_list *list,
                                            const struct parity_group *group);

#endif
