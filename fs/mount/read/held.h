/* held: the replaced versions of files that are still in use on this mount, by reads in flight and
 * by writers that began before.
 *
 * Their chunks must not be deleted meanwhile: the mount names their inodes in its keep-alives
 * (fs/mount/peers/mount_lease.h), and the chunks stay (meta/names/hold.h). Happy path: every
 * content is listed here from before it is requested until its last reference is put; whoever hears
 * of a new version marks the older ones.
 *
 * Threads: any. */
#ifndef VS_FS_MOUNT_READ_HELD_H
#define VS_FS_MOUNT_READ_HELD_H

#include "fs/mount/read/content.h"

/* Mark the contents of `ino` (0: of every inode) that are older than `version` as replaced, also
 * those that are still being loaded. UINT64_MAX: the current version is not known, so mark all. */
void content_replaced(struct meta_client *meta, uint64_t ino, uint64_t version);

static inline bool content_is_replaced(const struct content *c)
{
    return c->version < c->newest;
}

/* List the inodes of which a replaced content with chunks is in use, or may be once it is loaded;
 * each once. Returns how many there are, or max + 1 if they are more than `max`. */
unsigned content_held(struct meta_client *meta, uint64_t *inos, unsigned max);

/* For content.c: a content is about to be loaded; its version and kind are known now; its last
 * reference is put. */
void content_held_begin(struct content *c);
void content_held_loaded(struct content *c);
void content_held_end(struct content *c);

#endif
