/* lease: lets one mount of a cluster at a time publish a card, or a name and its twins.
 *
 * A lease is an exclusive lock (meta/names/locks.h) on one byte of the inbox's inode, which no
 * program can take, because the kernel keeps the locks of directories to itself. It is held from
 * the first look at the library until the last entry, and ends with the lease of its mount.
 *
 * The only mount of a cluster leases all names at once, and keeps that lease for a moment, so that
 * a run of files costs two entries. A mount that starts meanwhile waits for it like for any other.
 *
 * Failure: another mount may get the lease of a mount that is frozen. An entry that depends on the
 * lease therefore names its holder, and the journal then refuses it with -ENOLCK. A release that
 * may not have been applied is repeated in the background.
 *
 * Threads: ops threads; the functions block. A card's lease is taken before that of a name. */
#ifndef VS_FS_MOUNT_INBOX_LEASE_H
#define VS_FS_MOUNT_INBOX_LEASE_H

#include "fs/mount/inbox/state.h"

struct inbox_lease {
    struct vsfs *fs; /* NULL: nothing is held */
    unsigned slot;   /* which of the inbox's mutexes keeps the other threads of this mount out */
    /* `lock_holder` of the entries that depend on the lease; 0 outside a cluster */
    uint64_t mount;
    bool shares_all_names;
};

#define INBOX_LEASE_SCOPE(name)                                                                    \
    __attribute__((cleanup(inbox_lease_close))) struct inbox_lease name = { 0 }

/* Wait for the lease of this name, its twins, and their numbered names. */
int inbox_lease_name(struct vsfs *fs, struct inbox_name at, struct inbox_lease *lease);
/* The same for the folder of a card. -EAGAIN: another mount has it, and `waits` is not set. */
int inbox_lease_card(struct vsfs *fs, struct inbox_name at, bool waits, struct inbox_lease *lease);
/* Call this after a failure, too. */
void inbox_lease_close(struct inbox_lease *lease);
/* Release the lease of all names, now or when its last user closes it. */
void inbox_lease_all_names_end(struct inbox *b);
/* Release the leases that the previous worker has left. */
void inbox_leases_release_stale(struct vsfs *fs);

#endif
