/* staging: keeps written bytes that cannot be streamed to the stores yet, in one nameless sparse
 * file per write state in DATA/staging. Offsets are those of the written file. In an encrypted
 * library the file is encrypted (fs/mount/write/staging_crypt.h).
 *
 * They are not durable: after a crash the file has its last committed version. All staging files
 * together have at most opt.staging_bytes_max bytes, which fs->staging_used counts; beyond that a
 * write is -ENOSPC.
 *
 * Threads: those of fs->ops, because calls block on the disk. The owner knows which bytes are
 * valid, from an extent set with its own lock. */
#ifndef VS_FS_MOUNT_WRITE_STAGING_H
#define VS_FS_MOUNT_WRITE_STAGING_H

#include "fs/mount/inode/vsfs.h"

struct staging;

/* Remove the files that a crash has left in DATA/staging, and set the limit if none was given: a
 * quarter of the free space. Call this once per start, before the first write. fs->staging_fd must
 * be open. */
int staging_clean(struct vsfs *fs);

/* Make an empty staging file with one reference. -ENOSPC, -EMFILE and other errors of open(2). */
int staging_new(struct staging **ret, struct vsfs *fs);
struct staging *staging_ref(struct staging *s);
/* Release a reference. The last one frees the space. NULL is allowed. */
void staging_put(struct staging *s);

/* Write bytes. `fresh` of them were not staged before, and are added to the count. -ENOSPC,
 * -EIO. */
int staging_write(struct staging *s, uint64_t offset, const void *bytes, size_t len,
                  uint64_t fresh);
/* Log that a writer gets ENOSPC, once until half of the space is free again. */
void staging_log_full(struct vsfs *fs);
/* Read exactly `len` bytes, all of which must be staged. -EIO. */
int staging_read(struct staging *s, uint64_t offset, void *dst, size_t len);
/* Free the space of [start, end), of which `staged` bytes were counted. */
void staging_punch(struct staging *s, uint64_t start, uint64_t end, uint64_t staged);
/* Undo the count of bytes that staging_write() has written, but that nobody will read. */
void staging_uncount(struct staging *s, uint64_t bytes);

#endif
