/* seal: makes the present state a snapshot that keeps the content of open files.
 *
 * The trash keeps no version for a commit that continues the work of its writer, or a run of
 * appends. A seal asks all writers to keep one at their next commit. It is an attribute of the root
 * (docs/FORMAT.md), which they read before each commit.
 *
 * Happy path: the seal is opened, so that every commit keeps a version. Commits that have begun
 * before are awaited, on all mounts. Then the cut is logged, which also gives the existing
 * temporary files a history (struct trash_seal), and the seal is closed with that cut. Failure:
 * while a commit or a mount is awaited in vain, there is no cut, because that commit could still
 * enter the snapshot. A silent mount is awaited until its lease ends; if its commit arrives later,
 * the journal keeps a version. An open seal expires.
 *
 * Threads: any that may block. */
#ifndef VS_FS_MOUNT_TRASH_KEEPER_SEAL_H
#define VS_FS_MOUNT_TRASH_KEEPER_SEAL_H

#include "common/base/list.h"
#include "fs/mount/inode/vsfs.h"

/* A zeroed seal means that there has never been one. */
struct seal {
    uint64_t time_ns; /* since 1970, when it was opened or closed; it identifies the seal */
    uint64_t cut;     /* seq of the first change that the snapshot does not have; 0: not closed */
};

/* A commit from before its seal_read() until its entry has a response. It is the caller's memory.
 */
struct seal_commit {
    struct vs_list link;
    uint64_t number;
};
void seal_commit_begin(struct seal_commit *c);
void seal_commit_end(struct seal_commit *c);

int seal_read(struct vsfs *fs, struct seal *ret);
bool seal_is_open(const struct vsfs *fs, const struct seal *s);

/* Seal the present state, and return its cut. This changes nothing if nothing has changed since
 * a recent seal whose cut is at least `oldest_cut`. -EROFS: this mount may not write; -EAGAIN:
 * other mounts kept sealing at the same time; -EHOSTUNREACH: a commit or a mount has not responded;
 * errors of the metadata. */
int seal_make(struct vsfs *fs, uint64_t oldest_cut, uint64_t *ret_cut);
/* If a seal is open, wait for the commits of this mount that may not have seen it.
 * -EHOSTUNREACH: one is still in flight; errors of the metadata. */
int seal_await_commits(struct vsfs *fs);

#endif
