/* tail_resume: lets a mount continue the metadata log (fs/mount/metadata_log/meta_tail.h) of an
 * earlier one, so that a start needs no new snapshot.
 *
 * Happy path: now and then the owner of the log stores a resume point in an attribute of inode
 * NS_INO_COPY. The next owner reads the journal from that point on; replicas keep their last
 * entries over a restart. Failure: there is no valid point, or the journal no longer has its
 * entries. Then a new snapshot is written. The same happens if a node is down or was added,
 * replaced or removed, because the old snapshot may have lost fragments.
 *
 * All functions block on the metadata. Threads: any. */
#ifndef VS_FS_MOUNT_METADATA_LOG_TAIL_RESUME_H
#define VS_FS_MOUNT_METADATA_LOG_TAIL_RESUME_H

#include "fs/mount/inode/vsfs.h"

/* A new point is stored when the log has advanced by so many slots; far less than replicas keep. */
#define TAIL_RESUME_SLOTS 256

struct tail_resume {
    uint64_t session; /* the newest session of the log */
    uint64_t slot;    /* snapshot and log have all entries up to this one */
    uint64_t stored;  /* size of the log in bytes */
    uint64_t nodes;   /* tail_resume_nodes() when the snapshot was written */
    bool has_effects; /* whether all records since then have them */
};

/* Return a digest of the nodes of the library; 0 if the metadata does not respond. */
uint64_t tail_resume_nodes(struct vsfs *fs);

int tail_resume_store(struct vsfs *fs, const struct tail_resume *point);
/* Read the stored point, even if the log cannot continue there. -ENODATA, -ENOENT: there is none.
 */
int tail_resume_read(struct vsfs *fs, struct tail_resume *ret);
/* Read the point. -ENODATA: there is none at which the log may continue. */
int tail_resume_load(struct vsfs *fs, struct tail_resume *ret);

#endif
