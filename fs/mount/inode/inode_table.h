/* inode_table: the inodes that the kernel knows, with the state that this mount has for each of
 * them: open handles, written data, content in use.
 *
 * A FUSE node id is the inode number (root is 1 in both). An inode object lives while the kernel
 * remembers it (lookup count) or a reference is held here. Provisional files (created, not yet
 * committed) have a number from the reserved range and no metadata yet.
 *
 * Through a name in the inbox the kernel gets another node id, that of an *inbox node*, so every
 * request shows by which path it came. An inbox node forwards to the file `target` and holds a
 * reference to it. Its id is derived from the inode number, so NFS handles survive a remount.
 *
 * Threads: any. */
#ifndef VS_FS_MOUNT_INODE_INODE_TABLE_H
#define VS_FS_MOUNT_INODE_INODE_TABLE_H

#include "common/base/buf.h"
#include "common/base/table.h"
#include "fs/mount/inode/listing_cache.h"
#include "fs/mount/inode/size_doubt.h"
#include "fs/mount/inode/vsfs.h"
#include "meta/model/types.h"
#include <pthread.h>

struct content;
struct wfile;
struct file_xattrs;
struct handover_record;

/* Ids of inbox nodes are INODE_INBOX_FIRST + n * INODE_INBOX_STEP + inode number: above all inodes
 * of the metadata, below those of `.vstack` (fs/mount/report/control.h). n is 0 unless that node
 * has been redirected to another file. */
#define INODE_INBOX_FIRST (UINT64_C(1) << 62)
#define INODE_INBOX_STEP  (UINT64_C(1) << 48)

static inline bool inode_is_inbox_node(uint64_t ino)
{
    return ino >= INODE_INBOX_FIRST && ino < INODE_INBOX_FIRST << 1;
}

struct inode {
    uint64_t ino;                   /* never changes */
    struct handover_record *record; /* for the next worker; never changes; may be NULL */
    _Atomic int64_t created_ns;     /* by fs->clock; 0 unless this worker has created the file */
    _Atomic int64_t flushed_ns;     /* when a writer has closed it last, in the inbox; or 0 */
    /* bytes that were written out of order through this worker since the last repack */
    _Atomic uint64_t staged_bytes;
    struct listing_dir listing; /* of a directory; guarded by the lock of fs->listings */
    /* Held while a name of the file changes, and during its commit. Only ops threads may take
     * it. */
    pthread_mutex_t names;
    pthread_mutex_t lock; /* guards the fields below up to `replace` */
    /* data that is being written; NULL if the metadata has the current content */
    struct wfile *wfile;
    struct content *content; /* the version that was opened last, with a reference, or NULL */
    /* version whose pages the kernel may have cached; 0 when there is none */
    uint64_t cached_version;
    uint64_t version; /* newest version that this mount knows; 0 when there is none */
    unsigned opens;   /* number of open handles */
    unsigned writers; /* number of open handles that may write */
    unsigned readers; /* open handles of programs that only read */
    /* the newest two periods in which there were such handles; `until_ns` is INT64_MAX meanwhile */
    struct read_period {
        int64_t from_ns, until_ns;
    } read_periods[2];
    unsigned inbox_writers; /* writers that were opened through the inbox */
    /* The metadata does not have the file yet: only `attr`, `parent` and `name` here describe
     * it. */
    bool provisional;
    /* A publish has dropped or replaced this file, so bytes written to it would be lost. */
    bool displaced;
    /* A user has moved or linked this upload while it was open for writing. */
    bool relinked;
    bool name_cached;      /* The kernel was allowed to cache a name of this file. */
    bool name_uncached;    /* It may not do so again, because the file is moving into the inbox. */
    int64_t name_until_ns; /* by fs->clock: the kernel's cached names have expired after this */
    bool unlinked; /* The last name was removed, and the content is deleted when `opens` is 0. */
    bool write_failed; /* whether its last writer got an error, so that it is incomplete */
    /* whether the file has no security.capability, for which the kernel asks before each write */
    bool no_capability;
    bool no_xattrs; /* whether the file has no extended attributes */
    /* whether this mount has set an attribute, so that an older answer must not set `no_xattrs` */
    bool xattrs_set;
    /* those of NS_F_ACLS that it is known to lack; reset when the kernel's cache is invalidated */
    _Atomic uint32_t absent_acls;
    bool acl_changed; /* like `xattrs_set`, for `absent_acls` */
    /* access ACL of a provisional file, except for the bits in attr.mode; changes under `names` */
    struct vs_buf acl;
    /* whether the file has no suid or sgid bit that a write would have to clear */
    bool no_privs;
    unsigned losing_names; /* see fs/mount/inode/lost_name.h */
    /* attributes of a provisional file, set before its first commit; or NULL */
    struct file_xattrs *xattrs;
    /* only for a provisional file; while `wfile` exists, that has the size and times */
    struct ns_attr attr;
    struct ns_attr told; /* attributes that the kernel got last; `ino` is 0 when there are none */
    struct size_doubt size_doubt;
    /* directory of `name`: the name of a provisional file, or the last known one */
    uint64_t parent;
    char name[NS_NAME_BYTES_MAX];
    uint8_t name_len;
    bool replace;     /* A provisional file will replace the stored file of that name. */
    uint64_t nlookup; /* The table's lock guards this field and the following ones. */
    unsigned refs;
    struct inode *target; /* of an inbox node; else NULL */
    UT_hash_handle hh;
};

/* Frees the state of an inode object, which nobody else can reach any more (files_drop_state() of
 * fs/mount/tree/files.h). */
typedef void inode_drop_fn(struct inode *i);
int inode_table_new(struct inode_table **ret, struct vsfs *fs, inode_drop_fn *drop);
void inode_table_free(struct inode_table *t); /* NULL is allowed. */

/* Return the object of this number with a new reference. It is created if there is none. NULL when
 * out of memory. */
struct inode *inode_get(struct inode_table *t, uint64_t ino);
/* Return the object of this number with a new reference, or NULL if there is none. */
struct inode *inode_find(struct inode_table *t, uint64_t ino);
struct inode *inode_ref(struct inode *i, struct inode_table *t);
void inode_put(struct inode_table *t, struct inode *i);
/* inode_looked_up() counts one more lookup by the kernel; inode_forget() takes `n` of them back. */
void inode_looked_up(struct inode_table *t, struct inode *i);
void inode_forget(struct inode_table *t, uint64_t ino, uint64_t n);

/* A copy of the fields of an inode that change under its lock: its last known name, and its
 * state. */
struct inode_state {
    uint64_t parent; /* 0 when unknown */
    char name[NS_NAME_BYTES_MAX];
    size_t len;
    bool provisional, unlinked, replace, displaced, relinked;
    /* whether the metadata has the file with a name, so that it is neither provisional nor
     * unlinked */
    bool is_stored;
    bool is_file; /* whether the kernel knows the inode as a regular file */
    bool has_wfile, write_failed;
    unsigned writers, inbox_writers;
};
struct inode_state inode_state(struct inode *i);
/* Set the last known name of an inode, which inode_state() returns. */
void inode_set_name(struct inode *i, uint64_t parent, const char *name, size_t len);

/* Say whether the kernel has looked up the inode and not forgotten it. */
bool inode_is_known(struct inode_table *t, uint64_t ino);
/* Like inode_is_known(), by a name in the library or in the inbox. */
bool inode_is_reachable(struct inode_table *t, uint64_t ino);
/* Return the numbers of all inode objects, on the heap. The result is their count, or -ENOMEM. */
int64_t inode_list(struct inode_table *t, uint64_t **ret);

/* Return a new inode number. When the reserved range is used up, another one is reserved in the
 * journal, which blocks, so only ops threads may call this. */
int inode_number_new(struct inode_table *t, uint64_t *ret);

/* Return the inode behind a node id of the kernel with a new reference. For an inbox node this is
 * its target. NULL when out of memory. */
struct inode *inode_resolve(struct inode_table *t, uint64_t ino);

/* Return the inbox node of the file `ino` with a new reference. NULL when out of memory. */
struct inode *inode_inbox_node(struct inode_table *t, uint64_t ino);
/* Make an inbox node forward to another file. */
void inode_redirect(struct inode_table *t, struct inode *node, struct inode *target);

/* Copy the name and flags of an inode to its record (fs/mount/inode/handover.h). Under i->lock. */
void inode_save(struct inode *i);
/* Restore an inode from a record of the previous worker, and free that. *ret has a reference. */
int inode_restore(struct inode_table *t, struct handover_record *old, struct inode **ret);

#endif
