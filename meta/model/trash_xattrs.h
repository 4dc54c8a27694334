/* trash_xattrs: the extended attributes of NS_INO_TRASH, through which clients read the trash,
 * and the seal, which they read from the root.
 *
 * A record that does not exist gives -ENOENT, and an unknown name -ENODATA. Pure. */
#ifndef VS_META_MODEL_TRASH_XATTRS_H
#define VS_META_MODEL_TRASH_XATTRS_H

#include "meta/model/types.h"

#define TRASH_PAGE_BYTES (256u << 10) /* A page ends with the item that reaches this size. */

#define TRASH_READ_STATE   "state"   /* the encoded record */
#define TRASH_READ_LIBRARY "library" /* the same (meta/model/trash_subtree.h) */
#define TRASH_READ_CLOCK   "clock"   /* the same (meta/model/trash_guard.h) */
/* Followed by the decimal number of a directory: it exists if that is in the table `n`. */
#define TRASH_READ_ARCHIVE "archive."
/* The encoded records of meta/model/trash_age.h. The second is followed by a decimal inode. */
#define TRASH_READ_WITNESS "witness"
#define TRASH_READ_AGE     "age."

/* These lists take a decimal number, after which the page begins. */
#define TRASH_READ_LOG     "log."     /* encoded records, each as a blob */
#define TRASH_READ_PENDING "pending." /* inodes (u64) of the table `f` that are not judged yet */

/* "queue.Q.T.S.N" is a page with up to N records of the queue Q (enum trash_queue), from the one
 * with `since_s` T and the seq S on. */
#define TRASH_READ_QUEUE "queue."

/* "records.7+1+20" is a page of the log with only the records 7, 8 and 28, as far as they exist. */
#define TRASH_READ_RECORDS "records."

/* These two are followed by bytes, not by text, and their numbers are little-endian. A *key* is its
 * length u8 and the bytes of a struct trash_key.
 *
 * The first finds records by the index. Request: the lowest wanted seq u64; u8, 1 if only the first
 * record is wanted; the key at which to resume, or an empty one; prefixes, each as a key. Response:
 * seqs u64, and then 0; the number u8 of prefixes that are done; the key at which to resume the
 * next one, or an empty one; trash_complete_from() u64, as it was afterwards. */
#define TRASH_READ_INDEX "index."
/* The second finds the first record from a time on. Request: seconds i64; nanoseconds u32; a seq
 * u64 before which there is none. Response: its seq u64, or UINT64_MAX; u8, 1 if that is only the
 * seq for the next request. */
#define TRASH_READ_CUT   "cut."

/* The last seal (fs/mount/trash/keeper/seal.h). The log does not show when a temporary name was
 * made, but its cookie does: cookies ascend, and whatever takes over a cookie from before the seal
 * is logged. Such a name is *sealed*, and has a history like an ordinary one. */
struct trash_seal {
    uint64_t seq;    /* of its record; 0: there has never been one */
    uint64_t cookie; /* the names that existed then have lower ones */
    struct ns_time time;
    bool is_outdated; /* A temporary name has been made since, without a record. */
};

/* The attribute of the root that writers read before a commit. It begins with a time (u64). */
#define TRASH_SEAL_XATTR     NS_WRITERS_XATTR ".seal"
#define TRASH_SEAL_TAG_SHIFT 16
#define TRASH_SEAL_TAG_MASK  (UINT32_MAX << TRASH_SEAL_TAG_SHIFT)

/* Return the bits in the flags of a SWAP that say which time its writer has found there. */
static inline uint32_t trash_seal_tag(uint64_t time_ns)
{
    return (uint32_t)(1 + time_ns % UINT16_MAX) << TRASH_SEAL_TAG_SHIFT;
}

#endif
