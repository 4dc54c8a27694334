/* disk_space: what a replica does while the disk of its databases is full.
 *
 * Full: the reserve (meta/kv/reserve.h) is incomplete, or hardly anything else is free. Changes
 * that add to the namespace get -ENOSPC. All others are carried out, with space from the reserve.
 * Blocked: the reserve is used up, and a database waits for space with a write that it has begun.
 * A single replica then refuses every change; a member of a cluster stops voting. Reads work in
 * both states, and both end by themselves when space is freed.
 *
 * Threads: any. */
#ifndef VS_META_REPLICA_DISK_SPACE_H
#define VS_META_REPLICA_DISK_SPACE_H

#include "meta/model/ns_entry.h"
#include "meta/replica/dir.h"

struct disk_space;

/* Called when the replica becomes blocked, and when that ends. It must not wait for a disk. */
typedef void disk_space_blocked_fn(void *arg, bool is_blocked);

/* Allocate the reserve in the directory `path`, which is NULL for databases in memory. -ENOMEM, or
 * the error of opening the directory. */
int disk_space_new(struct disk_space **ret, const char *path);
/* From now on writes of these databases wait for space instead of failing. */
void disk_space_watch(struct disk_space *s, struct meta_dir *dir, disk_space_blocked_fn *fn,
                      void *arg);
/* Prepare a stop: writes that wait for space fail, and `fn` is not called any more. */
void disk_space_quit(struct disk_space *s);
/* Call this after the databases are closed. NULL is allowed, here and in disk_space_quit(). */
void disk_space_free(struct disk_space *s);

/* Say whether the disk is full now, which includes blocked. This refills the reserve if it can. */
bool disk_space_is_full(struct disk_space *s);
bool disk_space_is_blocked(const struct disk_space *s);
/* See meta/client/small_files.h. */
bool disk_space_sends_small_files_to_nodes(const struct disk_space *s);
/* Say whether this change may be put into the journal now. */
bool disk_space_admits(struct disk_space *s, const struct ns_entry *e);

#endif
