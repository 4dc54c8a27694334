/* inode_table: the inodes that the kernel knows, with the state that this mount has for each of
 * them: open handles, written data, content in use.
 *
 * A FUSE node id is the inode number (root is 1 in both). An inode object lives while the kernel
 * remembers it (lookup count) or a reference is held here. Provisional files (created, not yet
 * committed) have a number from the reserved range and no metadata yet. An alias is the name in the
 * inbox of a file that was published. It has its own number, which the metadata never uses, and
 * stands for the inode `alias_of`.
 *
 * Threads: any. */
#ifndef VS_FS_INODE_INODE_TABLE_H
#define VS_FS_INODE_INODE_TABLE_H

#include "common/base/table.h"
#include "fs/inode/vsfs.h"
#include "meta/model/types.h"
#include <pthread.h>

struct content;
struct wfile;
struct file_xattrs;

/* lowest number of an alias: above all inodes of the metadata, below those of `.vstack`
 * (fs/report/control.h) */
#define INODE_ALIAS_FIRST (UINT64_C(1) << 62)

static inline bool inode_is_alias(uint64_t ino)
{
    return ino >= INODE_ALIAS_FIRST && ino < INODE_ALIAS_FIRST << 1;
}

struct inode {
    uint64_t ino;              /* never changes */
    _Atomic uint64_t alias_of; /* the inode that an alias stands for; 0 if this is no alias */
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
    /* The metadata does not have the file yet: only `attr`, `parent` and `name` here describe
     * it. */
    bool provisional;
    /* Not 0: the name by which the kernel found this file may have been removed without notice to
     * the kernel, because it was in the inbox or was replaced by a publish (fs/inbox/moved.c). */
    uint64_t inbox_mark;
    int64_t inbox_mark_ns;      /* time at which the mark was set */
    bool inbox_refused_unknown; /* whether a thread without a number was refused for this mark */
    bool unlinked; /* The last name was removed, and the content is deleted when `opens` is 0. */
    bool write_failed; /* whether its last writer got an error, so that it is incomplete */
    /* whether the file has no security.capability, for which the kernel asks before each write */
    bool no_capability;
    bool no_xattrs; /* whether the file has no extended attributes */
    /* whether this mount has set an attribute, so that an older answer must not set `no_xattrs` */
    bool xattrs_set;
    /* whether the file has no suid or sgid bit that a write would have to clear */
    bool no_privs;
    unsigned losing_names; /* see fs/inode/lost_name.h */
    /* attributes of a provisional file, set before its first commit; or NULL */
    struct file_xattrs *xattrs;
    /* only for a provisional file; while `wfile` exists, that has the size and times */
    struct ns_attr attr;
    struct ns_attr told; /* attributes that the kernel got last; `ino` is 0 when there are none */
    /* directory of `name`: the name of a provisional file, or the last known one */
    uint64_t parent;
    char name[NS_NAME_BYTES_MAX];
    uint8_t name_len;
    /* For a provisional file: it will replace the stored file of that name. For an alias: it stands
     * for a new upload and not for the published film. */
    bool replace;
    uint64_t nlookup; /* The table's lock guards this field and the following ones. */
    unsigned refs;
    UT_hash_handle hh;
};

/* Frees the state of an inode object, which nobody else can reach any more (files_drop_state() of
 * fs/tree/files.h). */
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
    bool provisional, unlinked, replace, has_inbox_mark;
    /* whether the metadata has the file with a name, so that it is neither provisional nor
     * unlinked */
    bool is_stored;
    bool is_file; /* whether the kernel knows the inode as a regular file */
    bool has_wfile, write_failed;
    unsigned writers;
};
struct inode_state inode_state(struct inode *i);

/* Say whether the kernel has looked up the inode and not forgotten it. */
bool inode_is_known(struct inode_table *t, uint64_t ino);
/* Return the numbers of all inode objects, on the heap. The result is their count, or -ENOMEM. */
int64_t inode_list(struct inode_table *t, uint64_t **ret);

/* Return a new inode number. When the reserved range is used up, another one is reserved in the
 * journal, which blocks, so only ops threads may call this. */
int inode_number_new(struct inode_table *t, uint64_t *ret);

/* Return the inode behind a node id of the kernel with a new reference. For an alias this is the
 * file that it stands for. NULL when out of memory. */
struct inode *inode_resolve(struct inode_table *t, uint64_t ino);

/* Make an alias of `ino`, and return it with a reference. */
struct inode *inode_alias_new(struct inode_table *t, uint64_t ino);

#endif
