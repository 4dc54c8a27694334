/* provisional: the names of files that are created and not committed yet. It maps (directory, name)
 * to the inode.
 *
 * A create makes no journal entry; until the first commit only this map knows the name. It is
 * searched before the metadata. A provisional file that was renamed over a stored one hides that
 * file (inode->replace), and its commit replaces it. The map holds a reference on each inode.
 *
 * Happy path: a create calls provisional_put(), the commit or unlink provisional_drop(). Failure:
 * -EEXIST if the name is in the map; -ENFILE above PROVISIONAL_MAX files.
 *
 * Threads: any. inode->parent and inode->name are part of the key: only this file changes them,
 * under inode->names. */
#ifndef VS_FS_MOUNT_INODE_PROVISIONAL_H
#define VS_FS_MOUNT_INODE_PROVISIONAL_H

#include "fs/mount/inode/inode_table.h"

#define PROVISIONAL_MAX (1u << 20)

struct provisional;

/* One name of a directory, for listings. */
struct provisional_name {
    uint64_t ino;
    uint32_t mode;
    uint8_t name_len;
    char name[NS_NAME_BYTES_MAX];
};

int provisional_new(struct provisional **ret, struct inode_table *table);
void provisional_free(struct provisional *p); /* NULL is allowed. */

/* Return the file of that name with a new reference, or NULL. */
struct inode *provisional_find(struct provisional *p, uint64_t parent, const char *name,
                               size_t len);
/* Add `i` with the name i->name in the directory i->parent. */
int provisional_put(struct provisional *p, struct inode *i);
/* Give the file another name, which must be free; provisional_drop() removes an existing one. `now`
 * becomes the ctime of the file, and the time at which its new directory changed. */
int provisional_move(struct provisional *p, struct inode *i, uint64_t parent, const char *name,
                     size_t len, struct ns_time now);
/* Remove the name, because it was committed or unlinked. 1: done; 0: the map did not have it. */
int provisional_drop(struct provisional *p, struct inode *i);

/* Say whether this directory has a provisional file. */
bool provisional_any(struct provisional *p, uint64_t dir);
/* Say whether this directory has a provisional file, and return the time at which the newest name
 * was made. */
bool provisional_newest(struct provisional *p, uint64_t dir, struct ns_time *ret);
/* List all provisional names of a directory, on the heap; NULL and 0 when there is none. The only
 * error is -ENOMEM. */
int provisional_list(struct provisional *p, uint64_t dir, struct provisional_name **ret,
                     size_t *ret_count);

#endif
