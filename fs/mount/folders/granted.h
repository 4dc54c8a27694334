/* granted: the folders that have grants (fs/mount/inode/grant.h).
 *
 * Grants are read from the metadata each time, so a revoked one ends at once. Only the list of
 * folders that may have any is cached; a new grant by another mount of a cluster can be a few
 * seconds late.
 *
 * Errors are those of the metadata. One mount per process. Threads: any that may block. */
#ifndef VS_FS_MOUNT_FOLDERS_GRANTED_H
#define VS_FS_MOUNT_FOLDERS_GRANTED_H

#include "fs/mount/folders/setting.h"
#include "fs/mount/inode/grant.h"
#include "fs/mount/inode/vsfs.h"

#define GRANTED_TOP_NAME "Library" /* of the top folder, which has none of its own */

struct granted_folder {
    uint64_t ino;
    enum grant_access access;
    char name[NS_NAME_BYTES_MAX + 1]; /* its own, with a number if the person has that twice */
};

struct granted_folders {
    struct granted_folder *v; /* ascending by inode; the caller frees it, also after an error */
    size_t count, cap;
};

/* A grant may have been added. This does not block. */
void granted_note_change(void);

/* Get the attributes of a folder. -ENOENT: it is deleted, or has no grant. */
int granted_attr(struct vsfs *fs, uint64_t folder, struct ns_attr *ret);
/* Append an access ACL that lets the owner and the people of a folder list and enter. */
int granted_acl(struct vsfs *fs, uint64_t folder, struct vs_buf *ret);
/* Remove the grants of a directory, which may be deleted. */
int granted_revoke_all(struct vsfs *fs, uint64_t folder);

int granted_list(struct vsfs *fs, uint32_t uid, struct granted_folders *ret);
/* Find one of that list by its name. -ENOENT. */
int granted_find(struct vsfs *fs, uint32_t uid, const char *name, struct granted_folder *ret);
/* -EACCES: a grant of this uid is for another name. */
int granted_check_name(struct vsfs *fs, uint32_t uid, const char *name);

/* Write the present name of any directory. -ENOENT: it is deleted. */
int granted_name_of(struct vsfs *fs, uint64_t dir, char ret[NS_NAME_BYTES_MAX + 1]);

#endif
