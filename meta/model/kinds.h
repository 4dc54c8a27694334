/* kinds: the kinds of journal entries, with their numbers in the journal. meta/model/entry.c and
 * docs/FORMAT.md list the fields of each.
 *
 * Pure. */
#ifndef VS_META_MODEL_KINDS_H
#define VS_META_MODEL_KINDS_H

enum ns_entry_kind {
    NS_E_NOP = 0,
    NS_E_CREATE = 1, /* makes an inode under a name, with its content if there is any */
    NS_E_LINK = 2,
    NS_E_UNLINK = 3,
    NS_E_RMDIR = 4,
    NS_E_RENAME = 5,
    NS_E_SETATTR = 6,
    NS_E_SETXATTR = 7,
    NS_E_REMOVEXATTR = 8,
    NS_E_SWAP = 9, /* gives an inode new content; `base_version` must be the current one */
    /* says that `mount` does not have this orphan open (0: no mount has it), and deletes the orphan
     * if no live mount has it open */
    NS_E_FORGET = 10,
    NS_E_PUBLISH = 11, /* moves a file of the inbox to its place in the library */
    NS_E_RESERVE = 12, /* reserves a range of inode numbers for a mount */
    NS_E_SESSION_OPEN = 13,
    NS_E_SESSION_EXTEND = 14,
    NS_E_SESSION_ABORT = 15,
    NS_E_MEDIA = 16, /* adds the media description of a committed version of the content */
    /* registers or changes a storage node; with number 0 the node registers itself */
    NS_E_NODE_PUT = 17,
    NS_E_COLLECTED = 18, /* says that released ids were deleted from registers and storage nodes */
    /* first entry of a cluster: its uuid, and the attributes of the root and the inbox */
    NS_E_CLUSTER = 19,
    NS_E_MEMBERS = 20, /* names the metadata replicas of the next epoch, or opens that epoch */
    /* reports how often files were watched; `value` is described in meta/model/views.h */
    NS_E_VIEWS = 21,
    NS_E_SESSION_TOUCH = 22, /* keep-alive of a mount for all its upload sessions */
    /* stops the deletion of released chunks; `value` is the reason, and "" allows it again */
    NS_E_BRAKE = 23,
    /* keep-alive of a mount; an orphan is deleted only after a FORGET of every live mount */
    NS_E_MOUNT = 24,
    NS_E_MOUNT_END = 25, /* ends a mount; with `keepalives`, only if no keep-alive came since */
    NS_E_TRASH = 26,     /* `flags` is an enum trash_op (meta/model/trash.h) */
    NS_E_FENCE = 27,     /* `flags` is an enum fence_op (meta/model/fence_state.h) */
    NS_E_RUN = 28,       /* begins the run whose id is `count` (meta/history/lineage.h) */
    NS_E_LOCK = 29,      /* sets or releases the file lock in `value` (meta/names/locks.h) */
};

#endif
