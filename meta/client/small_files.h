/* small_files: when files of up to NS_INLINE_BYTES_MAX are stored on the nodes, like larger ones,
 * and not in the metadata. That keeps a camera that saves a frame a second from filling the system
 * disk. Files that are stored stay where they are.
 *
 * Pure. */
#ifndef VS_META_CLIENT_SMALL_FILES_H
#define VS_META_CLIENT_SMALL_FILES_H

#include <stdint.h>

/* Clients read the decision as this attribute, a u8. */
#define SMALL_FILES_INO   0
#define SMALL_FILES_XATTR "small-files-on-nodes"

/* The records of a chunk would take as much of the metadata as such a file itself. */
#define SMALL_FILES_TINY_BYTES      1024
#define SMALL_FILES_NAMESPACE_BYTES (UINT64_C(1) << 30)
#define SMALL_FILES_FREE_BYTES      (UINT64_C(2) << 30) /* or half of a smaller disk */

struct small_files_facts {
    uint64_t namespace_bytes;        /* of its database */
    uint64_t disk_bytes, free_bytes; /* of the disk with that database; `disk_bytes` 0: unknown */
};

static inline bool small_files_go_to_nodes(const struct small_files_facts *f)
{
    const bool is_disk_low =
        f->free_bytes < SMALL_FILES_FREE_BYTES && f->free_bytes < f->disk_bytes / 2;

    return is_disk_low || f->namespace_bytes > SMALL_FILES_NAMESPACE_BYTES;
}

#endif
