/* remove: what happens to a file whose name in the inbox is removed or replaced. For the files of
 * fs/mount/inbox. The functions block, so only ops threads may call them. */
#ifndef VS_FS_MOUNT_INBOX_REMOVE_H
#define VS_FS_MOUNT_INBOX_REMOVE_H

#include "fs/mount/inbox/state.h"

enum inbox_fate {
    INBOX_MAY_BE_DELETED,
    INBOX_HAS_LEFT,  /* It is published, or was moved by somebody else. */
    INBOX_DISCARDED, /* It is in the trash, or was a duplicate. */
};

/* The name of this stored file is about to be unlinked or replaced. Publish the file, or move it to
 * the trash. The caller holds i->names. Returns an enum inbox_fate. */
int inbox_preserve(struct vsfs *fs, struct inode *i, struct inbox_name at, bool is_unlink);
/* The same for an unlink that may be meant to delete the file. -EPERM: it stays in the inbox. */
int inbox_withdraw(struct vsfs *fs, struct inode *i, struct inbox_name at, uint32_t uid,
                   enum inbox_intent intent);
/* A writer is about to overwrite this upload, which cannot be published. Move it to the trash if it
 * is interrupted or was refused, and nobody else writes it. The caller holds i->names. Returns
 * an enum inbox_fate. */
int inbox_preserve_overwritten(struct vsfs *fs, struct inode *i, const struct ns_attr *attr);
/* A new file gets this name, and is not published yet. The caller holds no lock. */
void inbox_name_made(struct vsfs *fs, struct inbox_name at);
/* A stored file is about to be renamed. If it is "NAME.temp.EXT", and was created while NAME.EXT
 * was an alias, it is a new version of that file, which is moved to the trash. */
void inbox_rewrite_ends(struct vsfs *fs, const struct ns_attr *attr, struct inbox_name from,
                        struct inbox_name to);

#endif
