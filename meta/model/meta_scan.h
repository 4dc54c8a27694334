/* meta_scan: the lists of a META_SCAN request, and their items that hold a pair of numbers.
 *
 * Pure. */
#ifndef VS_META_MODEL_META_SCAN_H
#define VS_META_MODEL_META_SCAN_H

#include "common/base/id.h"
#include <endian.h>
#include <string.h>

/* Lists that a starting mount and the garbage collector need, in pages of at most META_LIST_MAX. */
enum meta_scan {
    META_SCAN_SESSIONS, /* numbers (u64) of the open upload sessions */
    META_SCAN_ORPHANS,  /* inodes (u64) that are unlinked and not deleted yet */
    /* released ids that are not deleted yet; each is deleted alone, also a segment without its
     * chunks */
    META_SCAN_RELEASED,
    META_SCAN_MEDIA_DUE, /* inodes (u64) whose media description must be made */
    META_SCAN_REGISTERS, /* ids of all registers after `scan_after_id`, ascending */
    /* released ids of segments of removed files: the chunks of the segment are deleted first, then
     * the segment */
    META_SCAN_RELEASED_WHOLE,
    META_SCAN_SESSION_MOUNTS, /* pairs of an open upload session and the mount that opened it */
    /* pairs of an open upload session and the number of its keep-alives */
    META_SCAN_SESSION_KEEPALIVES,
    META_SCAN_MOUNTS,   /* pairs of a live mount and the number of its keep-alives */
    META_SCAN_WRITERS,  /* pairs of a file in the inbox and the mount that is to publish it */
    META_SCAN_WATCHED,  /* inodes (u64) that were watched */
    META_SCAN_FORMS,    /* inodes (u64) for which a redundancy is set (REDUNDANCY_XATTR) */
    META_SCAN_CONTENTS, /* inodes (u64) that have content, also those without a name */
    META_SCAN_SETTINGS, /* inodes (u64) with an attribute that begins with META_SETTING_PREFIX */
};
#define META_SCANS          (META_SCAN_SETTINGS + 1)
#define META_SETTING_PREFIX "user.vstack."

/* Make an item of an id list from two numbers. Items are ordered by the first one. */
static inline struct vs_id meta_pair(uint64_t a, uint64_t b)
{
    const uint64_t be[2] = { htobe64(a), htobe64(b) };
    struct vs_id id;

    memcpy(id.b, be, sizeof(id.b));
    return id;
}

static inline void meta_pair_get(const struct vs_id *id, uint64_t *ret_a, uint64_t *ret_b)
{
    uint64_t be[2];

    memcpy(be, id->b, sizeof(be));
    *ret_a = be64toh(be[0]);
    *ret_b = be64toh(be[1]);
}

#endif
