/* choice: shows the disks, and turns what the user types into their roles.
 *
 * `offer` is a set of DISK_OFFER() bits: the contents that the command can use. Those disks are
 * numbered from 1, in the order of the list.
 *
 * Failure: -EINVAL, no role has changed, and `why` is a sentence. Threads: one. */
#ifndef VS_FS_ADMIN_DISKS_CHOICE_H
#define VS_FS_ADMIN_DISKS_CHOICE_H

#include "fs/admin/disks/list.h"

#define DISK_OFFER(content) (1u << (content))
#define DISK_OFFER_NEW      (DISK_OFFER(DISK_BLANK) | DISK_OFFER(DISK_EMPTY))
#define DISK_CHOICE_BYTES   1024
#define DISK_CHOICE_NONE    "none"
#define DISK_REUSE_ADVICE                                                                          \
    "A used disk is erased only if you type its serial number; see man vstackfs-setup."

void disk_choice_print(const struct disk_list *list, unsigned offer);
/* Say how to attach each node whose disk is not mounted, such as one that a recovery has lacked. */
void disk_choice_print_unmounted_nodes(const struct disk_list *list);

/* Count the disks that have this role, and one of these contents. */
unsigned disk_choice_count(const struct disk_list *list, enum disk_role role, unsigned contents);

/* Write the numbers of the unused disks that have one of `contents`: "1-3 5", or "none". A new USB
 * disk is left out for the library, because it is probably meant for the backup. */
void disk_choice_suggest(const struct disk_list *list, unsigned offer, enum disk_role role,
                         unsigned contents, char ret[DISK_CHOICE_BYTES]);

struct disk_wish {
    enum disk_role role;
    unsigned contents;  /* that suit the role */
    unsigned count_max; /* of one answer */
};

/* Assign the role to the disks of an answer such as "1-3, 5" or "none". Returns their number. */
int disk_choice_by_numbers(struct disk_list *list, unsigned offer, const char *answer,
                           const struct disk_wish *wish, char why[VS_WHY_BYTES]);

/* Return whether a user means a device by this path, even if it does not exist. */
bool disk_choice_is_device(const char *path);

/* Assign the role to a device or a directory. Returns its index in the list, to which a directory
 * on another kind of storage is appended. */
int disk_choice_by_path(struct disk_list *list, const char *path, const struct disk_wish *wish,
                        char why[VS_WHY_BYTES]);

#endif
