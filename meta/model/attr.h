/* attr: the attributes of an inode, the limits of the namespace, and its reserved inode numbers.
 *
 * Pure. Times have seconds and nanoseconds apart, because the years 1960 and 2500 must both fit. */
#ifndef VS_META_MODEL_ATTR_H
#define VS_META_MODEL_ATTR_H

#include <stddef.h>
#include <stdint.h>

#define NS_INO_ROOT  1u
#define NS_INO_INBOX 2u
/* a file without a name: the copy of the metadata that is kept on the stores */
#define NS_INO_COPY  3u
/* number that marks the journal entries that stores keep beside that copy; no inode has it */
#define NS_INO_TAIL  4u
/* number that marks probe chunks (meta/model/manifest.h) on the stores; no inode has it */
#define NS_INO_PROBE 5u
/* number under which the trash is read (meta/model/trash.h); no inode has it */
#define NS_INO_TRASH 6u
#define NS_INO_FIRST 16u /* lowest inode number that is not reserved */

/* extended attribute of the root directory that has the key slots of an encrypted store
 * (common/crypt/keys.h) */
#define NS_KEYS_XATTR    "user.vstack.keys"
/* The attribute of the root with the progress of the repair (meta/repair/heal_state.h). */
#define NS_REPAIR_XATTR  "user.vstack.repair"
/* prefix of the attributes of the root in which mounts report their open files to each other */
#define NS_WRITERS_XATTR "user.vstack.writers"

#define NS_NAME_BYTES_MAX        255
#define NS_INLINE_BYTES_MAX      65536 /* larger content is stored in chunks */
#define NS_SYMLINK_BYTES_MAX     4095
#define NS_XATTR_NAME_BYTES_MAX  255
#define NS_XATTR_VALUE_BYTES_MAX 65536
/* names of all extended attributes of an inode, with a NUL after each */
#define NS_XATTR_LIST_BYTES_MAX  65536
/* values of all extended attributes of an inode */
#define NS_XATTR_TOTAL_BYTES_MAX (1u << 20)
#define NS_LINK_MAX              65000
#define NS_ENTRY_BYTES_MAX       (4u << 20) /* encoded journal entry */
#define NS_RELEASED_MAX          65536      /* ids that one entry may release */
#define NS_RESERVE_MAX           65536      /* inode numbers or ids that one entry may reserve */
#define NS_SESSION_RANGES_MAX    16384      /* separate ranges of ids of one upload session */
#define NS_BRAKE_BYTES_MAX       159        /* the sentence that says why collection is stopped */
#define NS_MOUNTS_MAX            1024       /* live mounts at the same time */
/* inodes whose replaced content one mount may still read */
#define NS_MOUNT_PINS_MAX        64
/* lowest directory cookie in the metadata; lower ones are for entries that a mount adds itself */
#define NS_COOKIE_FIRST          16u

struct ns_time {
    int64_t s;   /* seconds since 1970; may be negative */
    uint32_t ns; /* 0 .. 999999999 */
};

/* No run (meta/history/lineage.h) has this id, nor 0. */
#define RUN_ANY UINT64_MAX

/* Return a run id that is made from these random or hashed bits. */
static inline uint64_t run_id_make(uint64_t bits)
{
    return bits == 0 || bits == RUN_ANY ? 1 : bits;
}

/* It identifies one change. All zero: the change is older than the first run. */
struct stamp {
    uint64_t run, slot;
};

enum ns_content {
    NS_CONTENT_NONE = 0,   /* a directory, a device, or an empty file */
    NS_CONTENT_INLINE = 1, /* bytes in the metadata: a small file, or the target of a symlink */
    NS_CONTENT_CHUNKS = 2, /* a manifest (meta/model/manifest.h) */
};

enum ns_flags {
    /* for a file in the inbox: a FLUSH or RELEASE followed the last WRITE, so it can be published
     */
    NS_F_FLUSHED = 1,
    /* for a directory in the inbox: utimens() has set its times, so publishing keeps them */
    NS_F_DIR_TIMES = 2,
    /* the media description of the committed content is not made yet */
    NS_F_MEDIA_DUE = 4,
    /* the inode has extended attributes; this flag is in answers only and never stored */
    NS_F_XATTRS = 8,
    /* the inode has an access ACL, or a default ACL (meta/model/acl.h) */
    NS_F_ACL = 16,
    NS_F_DEFAULT_ACL = 32,
    /* The next two exist from cluster format 9 on. This directory was created as the counterpart
     * of a directory in the inbox, and nothing else has set its attributes since. */
    NS_F_FOLLOWS_INBOX = 64,
    /* the content has the same bytes as its previous version (NS_SWAP_REPACK) */
    NS_F_REPACKED = 128,
};
#define NS_F_ACLS ((uint32_t)(NS_F_ACL | NS_F_DEFAULT_ACL))

struct ns_attr {
    uint64_t ino;
    uint32_t generation;
    uint32_t mode; /* type and permissions, as in st_mode */
    uint32_t uid, gid;
    uint32_t nlink;
    uint32_t rdev;
    uint64_t size;         /* for a directory: the number of its names without "." and ".." */
    uint64_t data_bytes;   /* size without holes, for st_blocks */
    uint64_t stored_bytes; /* sum of all fragments; for inline content its size */
    struct ns_time atime, mtime, ctime, btime;
    /* counts the changes of the content; page caches and open files depend on it */
    uint64_t version;
    uint64_t mirror; /* for a directory in the inbox: inode of its published directory; else 0 */
    uint64_t parent; /* for a directory: the directory that contains it; else 0 */
    uint32_t flags;  /* set of enum ns_flags */
    uint8_t content; /* enum ns_content */
};

#endif
