/* ns_entry: one change of the namespace, which is one entry of the journal, decoded.
 * meta/model/entry.c has the fields that each kind of entry uses, and their encoding.
 *
 * Pure. */
#ifndef VS_META_MODEL_NS_ENTRY_H
#define VS_META_MODEL_NS_ENTRY_H

#include "common/base/id.h"
#include "meta/model/attr.h"
#include "meta/model/kinds.h"
#include "meta/model/node.h"

/* The fields of ns_entry.attr that a SETATTR sets. In a CREATE: whether it gives times and group.
 */
enum ns_set {
    NS_SET_MODE = 1,
    NS_SET_UID = 2,
    NS_SET_GID = 4,
    NS_SET_ATIME = 8,
    NS_SET_MTIME = 16,
    NS_SET_FLAGS = 32, /* `flags_set` and `flags_clear` change ns_attr.flags */
};

enum ns_rename_flags { NS_RENAME_NOREPLACE = 1, NS_RENAME_EXCHANGE = 2 };

enum ns_create_flags {
    NS_CREATE_REPLACE = 1, /* the same entry unlinks an existing file of that name */
};

enum ns_swap_flags {
    /* the replaced version is an intermediate state, which the same writer has committed */
    NS_SWAP_CONTINUES = 1,
    /* The others need cluster format 9. ADDS: only holes and the end of the file were written. */
    NS_SWAP_ADDS = 2,
    /* the same bytes in other chunks: neither the times of the file nor the trash change */
    NS_SWAP_REPACK = 4,
    /* how much of the old data the writer has left alone, in 256ths; 0 if it is still at work */
    NS_SWAP_KEPT_MASK = 0xff00,
};
#define NS_SWAP_KEPT_SHIFT 8

/* What a PUBLISH does when the library has a file of that name already. */
enum ns_taken { NS_TAKEN_KEEP_BOTH = 0, NS_TAKEN_REPLACE = 1, NS_TAKEN_REFUSE = 2 };
/* Flags that are added to enum ns_taken. LOST: the existing file cannot be read any more, so the
 * new one is published even if its content is the same. */
#define NS_TAKEN_LOST    0x80u
/* HEAL: the existing file has the same content and may be damaged, so it gets the new chunks. */
#define NS_TAKEN_HEAL    0x40u
/* CHECKED: -EACCES unless the owner of the inbox directory may write to the target directory. */
#define NS_TAKEN_CHECKED 0x20u
#define NS_TAKEN_FLAGS   (NS_TAKEN_LOST | NS_TAKEN_HEAL | NS_TAKEN_CHECKED)

/* New content of an inode, in CREATE and SWAP. */
struct ns_new_content {
    uint8_t kind;      /* enum ns_content */
    const void *bytes; /* the content itself if INLINE, the encoded manifest head if CHUNKS */
    size_t bytes_len;
    uint64_t size, data_bytes, stored_bytes;
    /* upload session of the CHUNKS, which must be open and is closed by this entry; 0: none */
    uint64_t session;
    bool flushed; /* new value of NS_F_FLUSHED */
    /* ids of chunks and segments that the content does not use any more, or never used */
    const struct vs_id *released;
    size_t released_count;
};

/* Pointers are owned by whoever made the entry. A field without a comment that names kinds of entry
 * means the same in all of them. */
struct ns_entry {
    enum ns_entry_kind kind;
    /* 0, or the older cluster format of the release that has logged it (meta/names/old_log.h) */
    uint8_t old_format;
    struct ns_time now; /* time at the proposer */
    /* A request that is repeated with the same pair is applied once. `client` is 0 without this. */
    uint64_t client, request;
    /* the mount that makes this change while it holds an exclusive file lock; otherwise 0 */
    uint64_t lock_holder;
    /* CREATE, LINK, UNLINK, RMDIR, RENAME, PUBLISH: directory of `name`; SWAP: that of the last
     * name of the file that the writer knows, or 0 */
    uint64_t parent;
    const char *name; /* the name there; SETXATTR: name of the attribute; not NUL-terminated */
    size_t name_len;
    /* CREATE: the new inode, from a reserved range; other kinds: the inode to change. PUBLISH: the
     * file that has the name in the library, if it was compared and holds the beginning of the
     * published file, which then replaces it; otherwise 0. */
    uint64_t ino;
    uint64_t new_parent; /* RENAME: directory of `new_name` */
    const char *new_name;
    size_t new_name_len;
    /* CREATE, RENAME: enum ns_create_flags, ns_rename_flags; SETXATTR: XATTR_CREATE or
     * XATTR_REPLACE; MEMBERS: NS_MEMBERS_OPEN; SWAP: enum ns_swap_flags; TRASH: enum trash_op */
    uint32_t flags;
    uint32_t set; /* set of enum ns_set */
    /* CREATE: mode, uid, gid, rdev, and the times that `set` names; SETATTR, CLUSTER: new values */
    struct ns_attr attr;
    uint32_t flags_set, flags_clear;
    /* CREATE, SWAP: the new content; SESSION_ABORT: only `released`, ids that are released together
     * with the session */
    struct ns_new_content content;
    bool keep_times; /* SWAP: keep mtime, because a SETATTR has set it before */
    /* SWAP, MEDIA: must be the current version of the content, else -ESTALE; PUBLISH: the version
     * of `ino` that was compared */
    uint64_t base_version;
    /* SETXATTR: value of the attribute; MEDIA: encoded description; MEMBERS: encoded set of
     * replicas (common/cluster/member_set.h); MOUNT: inodes whose replaced content the mount still
     * reads, at most NS_MOUNT_PINS_MAX, each as a little-endian u64; CREATE: the ACL that the inode
     * inherits, whose permission bits are replaced by those of its mode */
    const void *value;
    size_t value_len;
    uint8_t taken; /* PUBLISH: enum ns_taken with NS_TAKEN_FLAGS */
    /* SESSION_EXTEND, SESSION_ABORT: the upload session; MEDIA: that of the probe chunk, which must
     * be open and is closed by this entry, or 0 */
    uint64_t session;
    /* RESERVE: number of inode numbers; SESSION_OPEN, SESSION_EXTEND: number of ids; PUBLISH:
     * version of the published file that was compared with `ino` */
    uint64_t count;
    uint16_t pid; /* SESSION_OPEN: owner of the ids; 0 lets the metadata client fill it in */
    uint32_t inc; /* SESSION_OPEN: incarnation of that owner */
    /* SESSION_OPEN, SESSION_TOUCH, FORGET, MOUNT, MOUNT_END: the mount concerned; CREATE, SWAP in
     * the inbox: the mount that is to publish the file; 0: none */
    uint64_t mount;
    /* SESSION_ABORT, MOUNT_END: apply only if the session or mount has sent exactly so many
     * keep-alives, so that it was silent since; 0: apply always */
    uint64_t keepalives;
    /* MOUNT: slot of the journal up to which the mount has applied all changes: it reads nothing
     * that was replaced before, except content of the inodes in `value`; 0: unknown */
    uint64_t caught_up_slot;
    struct ns_node node;           /* NODE_PUT: the storage node */
    struct vs_id cluster;          /* CLUSTER: uuid of the cluster */
    const struct vs_id *collected; /* COLLECTED: released ids that the collector has deleted */
    size_t collected_count;
};

#endif
