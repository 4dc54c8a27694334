/* locks: the advisory locks of a cluster's mounts (meta/names/file_lock.h), and the entry LOCK.
 *
 * Happy path: a LOCK sets or releases one range of one holder. It is refused with -EBUSY while a
 * live mount has a conflicting lock. With inode 0 it releases all locks of a mount.
 *
 * Failure: the locks of a mount whose lease has expired stay until another mount wants them, so an
 * outage during which nobody did costs nothing. Otherwise they are lost, and their holder gets no
 * further lock (-ENOLCK) until it has released them. While a mount has a lost exclusive lock, every
 * entry that names it as `lock_holder` is refused with -ENOLCK. That includes changes of other
 * files, because a lock file protects those, and the journal decides it, because a frozen mount
 * cannot know what has happened since its own last check. A mount without a lease gets no lock
 * (-ESTALE), which another mount could take at once. */
#ifndef VS_META_NAMES_LOCKS_H
#define VS_META_NAMES_LOCKS_H

#include "meta/client/req.h"
#include "meta/names/rules.h"

/* The answer's `first` is the slot of the entry, and its `session` the number of locks that the
 * holder has on the file afterwards. */
ns_rule_fn ns_rule_lock;

/* Returns 1 if the mount has a lost exclusive lock, otherwise 0. */
int ns_locks_are_lost(struct ns_tx *tx, uint64_t mount);

/* Say whether a META_GETXATTR is for FILE_LOCKS_XATTR, and answer it. */
bool ns_locks_are_requested(const struct meta_req *r);
int ns_locks_answer(struct kv *kv, struct meta_req *r);

#endif
