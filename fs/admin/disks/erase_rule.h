/* erase_rule: decides whether a used disk may be erased. Zeroed facts are no evidence, and refuse.
 *
 * Pure. Threads: any. */
#ifndef VS_FS_ADMIN_DISKS_ERASE_RULE_H
#define VS_FS_ADMIN_DISKS_ERASE_RULE_H

#include "common/base/id.h"

#define ERASE_SERIAL_END_MIN 4 /* characters that the owner types */

/* A node that was found on the disk. */
struct erase_node {
    bool is_identified; /* The ids were read. */
    struct vs_id library, uuid;
    bool has_removed_mark; /* see node/store/removed_mark.h */
};

/* The library for which the disk is meant. */
struct erase_library {
    bool is_identified; /* `id` is known, and so is the uuid of each node that is down. */
    struct vs_id id;
    const struct vs_id *down_nodes;
    unsigned down_count;
};

struct erase_facts {
    bool is_owner_asked; /* on a terminal, and without --yes */
    bool has_unique_serial;
    bool is_unused;     /* It is open exclusively, and no other process has it open for writing. */
    bool is_fully_read; /* each partition, and each directory of each file system */
    bool is_in_fstab;
    bool is_listed_as_node; /* The library has a node with its serial number. */
    bool has_mirror;
    unsigned node_count, removed_node_count;
};

bool erase_node_is_removed(const struct erase_node *node, const struct erase_library *library);

/* Return the reason for a refusal, as a clause about the disk; or NULL. */
const char *erase_find_refusal(const struct erase_facts *facts);

/* Return whether `typed` is the end of the serial number, and long enough. Case is ignored. */
bool erase_serial_matches(const char *serial, const char *typed);

#endif
