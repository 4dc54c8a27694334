/* inbox: publishes the files that users copy into the inbox, so that they appear in the library.
 *
 * The inbox is a real directory of the namespace. A file in it is *settled* when its last writer
 * closes it under a name that is not temporary (fs/mount/inbox/rules.h), or when it gets such a
 * name by rename or link. Then one journal entry, PUBLISH, moves it to its place in the tree, the
 * library. For a while the old name still leads to the file; a lookup finds this *alias*, a listing
 * does not. Requests by inbox paths arrive on inbox nodes (fs/mount/inode/inode_table.h), and never
 * change published bytes (fs/mount/inbox/overwrite.c).
 *
 * Some settled files are not published at once. Empty files wait INBOX_EMPTY_WAIT_S. A file that
 * lacks bytes, by its container or because it has holes, waits for them until it has not changed
 * for INBOX_UNFINISHED_WAIT_S. If the name is taken in the tree by a shorter file with the same
 * beginning, the longer file replaces it. Emptied directories are hidden, and removed after
 * INBOX_DIR_WAIT_S without any operation in the inbox. The files of a camera card or disc wait for
 * each other (fs/mount/inbox/card.h). fs/mount/inbox/route.h has the checks of spelling, privacy
 * and sync tools, and fs/mount/inbox/lease.h keeps the mounts of a cluster apart.
 *
 * Happy path: the file is flushed and from then on "expected", so that a lookup at its place in the
 * tree waits; it is released, a PUBLISH moves it, and it gets an alias and a line in the log.
 * Failure: a file that cannot be published stays in the inbox, with the reason in `inbox ls`. After
 * a crash the next start publishes the remaining files (inbox_recover).
 *
 * Threads: only ops threads may call functions marked "(waits)", because these block; any thread
 * may call the others. The inbox has its own lock, which is taken inside inode->names and
 * inode->lock, and is not held while other modules are called. */
#ifndef VS_FS_MOUNT_INBOX_INBOX_H
#define VS_FS_MOUNT_INBOX_INBOX_H

#include "fs/mount/inode/inbox_state.h"
#include "fs/mount/tree/files.h"
#include "fs/mount/tree/names.h"

#define INBOX_EMPTY_WAIT_S      60
#define INBOX_UNFINISHED_WAIT_S 3600
#define INBOX_START_WAIT_S      5
#define INBOX_INIT_WAIT_S       30 /* for the first segment and the playlist */
#define INBOX_REUSE_WAIT_S      10 /* see fs/mount/inbox/remove.c */
#define INBOX_REFUSED_WAIT_S    86400
#define INBOX_ORIGINAL_WAIT_S   86400 /* see fs/mount/inbox/original.c */
/* time for a program that has removed such an original to remove its directory, too */
#define INBOX_REMOVAL_WAIT_S    3
#define INBOX_DIR_WAIT_S        600
#define INBOX_EXPECT_WAIT_MS    1000
#define INBOX_BATCH_GAP_S       2 /* see fs/mount/inbox/sidecar.c */
#define INBOX_SIDECAR_WAIT_S    10
#define INBOX_PRIVATE_WAIT_S    60 /* see fs/mount/inbox/private.c */
#define INBOX_ALIASES_MAX       65536
#define INBOX_LIST_MAX          4096 /* number of files that inbox_list() returns */
/* `what` of a result for a file whose content the library had under that name already */
#define INBOX_SAME_TEXT         "same content was there already"

struct vs_json;

int inbox_start(struct inbox **ret, struct vsfs *fs);
/* Publish files that were flushed, but not published by this mount before its last stop or by
 * mounts whose leases have ended. Also remove emptied directories. Call this before the first reply
 * to the kernel. While the fence is closed, the files are published once it opens. (waits) */
int inbox_recover(struct vsfs *fs);
/* The same in a worker that follows another one: aliases are restored from its records, which are
 * then set to NULL, and empty directories stay, because a copy may have just made them. (waits) */
int inbox_resume(struct vsfs *fs, struct handover_record **records, size_t count);
/* Another mount has ended: publish its flushed files soon. Mounts with a valid lease publish their
 * own files. */
void inbox_recover_soon(struct vsfs *fs);
/* End all background work of the inbox. Call this when no request runs any more, and before the
 * FUSE session ends. */
void inbox_quiesce(struct inbox *b);
/* Call inbox_quiesce(), then free the inbox. NULL is allowed. */
void inbox_stop(struct inbox *b);

/* The functions below change names and files for FUSE requests. Each applies the rules of the inbox
 * and calls the tree (fs/mount/tree/names.h, fs/mount/tree/files.h), which knows neither the inbox
 * nor aliases. Outside the inbox they are equal to the functions of the tree. They all block, and
 * the caller holds no lock. */

/* ---- names: functions of fs/mount/inbox/names.c and fs/mount/inbox/rename.c ---- */

/* Look up a name like names_find(), and also find the alias of a published film. */
int inbox_find(struct vsfs *fs, uint64_t parent, const char *name, size_t len,
               struct names_found *ret);

/* These are like names_create() and the other functions of fs/mount/tree/names.h. Only a new file
 * may take the name of an alias. -ESTALE: a directory needs inbox_respell_new_dir() again. */
int inbox_create(struct vsfs *fs, const struct names_caller *who, uint64_t parent, const char *name,
                 size_t len, uint32_t mode, struct inode **ret);
int inbox_make(struct vsfs *fs, const struct names_caller *who, uint64_t parent, const char *name,
               size_t len, uint32_t mode, uint32_t rdev, const char *target, struct ns_attr *ret);
int inbox_link(struct vsfs *fs, uint64_t ino, uint64_t parent, const char *name, size_t len,
               struct ns_attr *ret);
/* Free a name for another file. This deletes neither the file of an alias nor a complete file of
 * the inbox (fs/mount/inbox/remove.c). */
int inbox_unlink(struct vsfs *fs, uint64_t parent, const char *name, size_t len);
/* unlink(2) by the process `pid`, which is 0 if unknown. Unless its program is known to need the
 * name for another file, this never succeeds while the file stays published. */
int inbox_remove(struct vsfs *fs, const struct names_caller *who, pid_t pid, uint64_t parent,
                 const char *name, size_t len);
int inbox_rmdir(struct vsfs *fs, uint64_t parent, const char *name, size_t len);
/* Rename with the flags RENAME_NOREPLACE and RENAME_EXCHANGE of rename(2). A directory cannot be
 * moved into or out of the inbox: with -EXDEV mv copies it. -EINVAL if it would be published into
 * itself. */
int inbox_rename(struct vsfs *fs, uint64_t parent, const char *name, size_t len,
                 uint64_t new_parent, const char *new_name, size_t new_len, unsigned flags);

/* ---- spellings: functions of fs/mount/inbox/twin.c. `name` has room for any name and a NUL. ----
 */

/* If this name means a directory of the inbox that is stored in another spelling, replace it by
 * that one, and return 1. */
int inbox_respell(struct vsfs *fs, uint64_t parent, char *name, size_t *len);
/* The same for a name that a directory is about to get: it takes the spelling of the library. */
int inbox_respell_new_dir(struct vsfs *fs, uint64_t parent, char *name, size_t *len);
/* Another mount has made or removed this name. It does not block. `b` may be NULL. */
void inbox_name_changed_elsewhere(struct inbox *b, uint64_t dir, const char *name, size_t len);

/* ---- files: functions of fs/mount/inbox/files.c ---- */

/* Give a handle of a new file the inbox node `node`; any other node id is ignored. */
void inbox_attach(struct vsfs *fs, const struct names_caller *who, uint64_t node, struct file *f);
/* `ino` is a node id, `flags` are those of open(2). *ret_keep_pages: the pages of the file that the
 * kernel has cached are current. */
int inbox_open(struct vsfs *fs, const struct names_caller *who, uint64_t ino, int flags,
               struct file **ret, bool *ret_keep_pages);
/* Like wfile_write_wait(). The first write of a handle with an inbox node must come here. */
int inbox_write(struct vsfs *fs, struct file *f, uint64_t offset, const void *bytes, size_t len);
int inbox_fallocate(struct vsfs *fs, struct file *f, int mode, uint64_t offset, uint64_t len);
int inbox_flush(struct vsfs *fs, struct file *f);
/* Free the handle. If it is a writer, the file is committed. */
void inbox_release(struct vsfs *fs, struct file *f);
/* Carry out chmod, chown and utimens, and truncate if `size` is not NULL, for any inode. `f` is the
 * handle, or NULL. */
int inbox_setattr(struct vsfs *fs, const struct names_caller *who, uint64_t ino, struct file *f,
                  uint32_t set, const struct ns_attr *attr, const uint64_t *size,
                  struct ns_attr *ret);
/* The attributes of `i` were changed through `node`: invalidate its other node, or its published
 * directory. This may publish files. */
void inbox_attr_changed(struct vsfs *fs, uint64_t node, const struct inode *i);

/* Say whether this node stands for a dropped duplicate, and leads to a file that the library had
 * before. The owner, mode and ACL that a copy program then sets are not meant for that file. */
bool inbox_node_is_duplicate(struct vsfs *fs, uint64_t node);

/* ---- directories that the kernel knows ---- */

/* A file in this directory is being written. */
void inbox_dir_active(struct inbox *b, uint64_t dir);
/* Say whether the directory is emptied, and therefore not listed. */
bool inbox_dir_hidden(struct inbox *b, uint64_t dir);

/* ---- lookups ---- */

/* Return, with a reference, the node by which the kernel gets to know the file `ino` under this
 * name: the inode itself, or its inbox node. NULL when out of memory. */
struct inode *inbox_node(struct vsfs *fs, uint64_t parent, const char *name, size_t len,
                         uint64_t ino);
/* Return why the file is not a complete copy of its original, or NULL. (waits) */
const char *inbox_incomplete_text(struct vsfs *fs, const struct ns_attr *attr);

/* Say whether an upload was flushed that will be published as (dir, name) of the tree. Call this
 * before the metadata is asked. Otherwise a file that is published in between would neither be
 * found nor awaited. */
bool inbox_expects(struct vsfs *fs, uint64_t dir, const char *name, size_t len);
/* For a lookup that found nothing at (dir, name) of the tree: wait for an upload that was flushed
 * and will be published there. True: `done` will run once, after the publish or after `wait_ms`.
 * False: there is no such upload. */
struct inbox_wait;
typedef void inbox_wait_fn(struct inbox_wait *w);
struct inbox_wait {
    uint64_t dir;
    const char *name; /* must stay valid until `done` */
    size_t name_len;
    int64_t wait_ms;
    inbox_wait_fn *done;
    struct inbox *inbox; /* private to the inbox from here on */
    int64_t until_ns;
    struct vs_list link;
    struct vs_job job;
};
bool inbox_wait(struct vsfs *fs, struct inbox_wait *w);

/* Return the inode number of the file that has this alias; 0 if there is none. */
uint64_t inbox_alias_find(struct vsfs *fs, uint64_t parent, const char *name, size_t len);
/* The inode `ino` of that alias has no name any more. Wait for a publish in progress, which may
 * point the alias to another file. If it still leads to `ino`, drop it and return true. */
bool inbox_alias_drop_gone(struct vsfs *fs, uint64_t parent, const char *name, size_t len,
                           uint64_t ino);
/* Remove an alias. 1: done; 0: there was none. */
int inbox_alias_drop(struct vsfs *fs, uint64_t parent, const char *name, size_t len);

/* ---- functions for commands ---- */

/* Make the output of `inbox ls`: {"files":[{name,state,size[,reason,whole_size,publish_in_s]}],
 * "results":[{name[,path,inode],what[,reason],time}]}. The caller frees it. NULL when out of
 * memory. (waits) */
struct vs_json *inbox_list(struct vsfs *fs);
/* Publish a file now, whatever its name or state. `path` is relative to the inbox. (waits) */
int inbox_publish(struct vsfs *fs, const char *path);
/* Move a file to the trash, or delete it if the trash does not keep it. (waits) */
int inbox_cancel(struct vsfs *fs, const char *path);

#endif
