/* usage: counts the bytes in the folders that have a limit, and refuses growth beyond it.
 *
 * Happy path: a worker walks each such folder once, and then follows the change feed
 * (fs/mount/folders/usage_follow.c). Nothing is stored, so nothing drifts. A file that is being
 * written here counts with the size that its writer has announced. A write asks only the sums in
 * memory, but waits for the worker after this mount has moved something, and before it is refused.
 * Without any limit the worker sleeps, and a write reads two flags.
 *
 * Failure: while there is no count, because the metadata is unavailable or a large folder is being
 * walked, writes are accepted. In a cluster, what other mounts write counts once it is committed.
 *
 * Threads: any; those marked "(waits)" block. All accept a NULL `struct usage`. Its lock is taken
 * after those of inodes and write states. */
#ifndef VS_FS_MOUNT_FOLDERS_USAGE_H
#define VS_FS_MOUNT_FOLDERS_USAGE_H

#include "common/base/json.h"
#include "fs/mount/inode/inode_table.h"
#include <sys/statvfs.h>

int usage_start(struct usage **ret, struct vsfs *fs);
void usage_stop(struct usage *u);
void usage_free(struct usage *u); /* after usage_stop() and the last write */

/* Another mount has changed an attribute, which may be a limit. */
void usage_note_attribute(struct usage *u);
/* This mount has changed a setting: return when it applies, and a limit has its count. (waits) */
void usage_await_count(struct usage *u);

/* False: no folder has disks=home. The worker sees every setting, so it saves each new file the
 * search. */
bool usage_may_have_home(const struct usage *u);

/* ---- writers ---- */

struct usage_file {
    uint64_t ino;
    uint64_t provisional_dir; /* its directory if it is provisional; otherwise 0 */
};

/* This takes i->lock. */
struct usage_file usage_file_of(struct usage *u, struct inode *i);
/* Count data that is added to a file of `size` bytes, and ends at `end`. False: call
 * usage_take_wait(). */
bool usage_take(struct usage *u, const struct usage_file *f, uint64_t size, uint64_t end);
/* -ENOSPC: a folder above the file would be over its limit. (waits) */
int usage_take_wait(struct usage *u, const struct usage_file *f, uint64_t size, uint64_t end);
/* The file has this size now, whatever the limits are. */
void usage_set(struct usage *u, const struct usage_file *f, uint64_t size);
/* Refuse no write to this open file, which is being restored, until it is closed. */
void usage_exempt(struct usage *u, uint64_t ino);

/* ---- reports ---- */

/* Replace the library's space by that of the nearest limit above the directory or file. (waits) */
void usage_limit_statfs(struct usage *u, uint64_t ino, struct statvfs *st);
/* Return the bytes below any directory. One that is under no limit is walked. (waits) */
int usage_of_dir(struct vsfs *fs, uint64_t dir, uint64_t *ret_bytes);

struct usage_full {
    uint64_t dir, limit_bytes, used_bytes;
};
/* List up to `max` folders that are full by the last count. Returns their number. */
unsigned usage_list_full(struct usage *u, struct usage_full *ret, unsigned max);
/* Bring the count up to date, if a folder is full by the last one. (waits) */
void usage_confirm_full(struct usage *u);

#endif
