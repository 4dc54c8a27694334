/* repack: stores a file again whose bytes were written in pieces, as by a torrent client, so that
 * it is cut at keyframes and has a SHA-256, like a copy.
 *
 * Happy path: the file is read and stored by one upload, and one journal entry (NS_SWAP_REPACK)
 * exchanges its chunks. Failure: until that entry, the file is unchanged, and the new chunks belong
 * to an upload session, which is aborted, or expires after a crash.
 *
 * Earlier versions kept the small files of an encrypted library in the metadata, in plain. A repack
 * moves such a file into a chunk. Its entry is a SWAP for which the trash keeps no version.
 *
 * Writers go first. A repack ends as soon as the file is open for writing on this mount, and is not
 * committed while it is on another one. A writer on another mount that begins just before the entry
 * continues on the new chunks (repack_follow()).
 *
 * Threads: any that may block. */
#ifndef VS_FS_MOUNT_WRITE_REPACK_H
#define VS_FS_MOUNT_WRITE_REPACK_H

#include "fs/mount/write/wfile.h"

struct repack {
    /* Called after every few bytes that were read; it may pause. An error ends the repack. */
    int (*progress)(struct repack *p, uint64_t bytes);
    /* For a repair: read the bytes from a copy, in place of the file's own chunks. Otherwise NULL.
     */
    int64_t (*read)(struct repack *p, uint64_t offset, void *bytes, size_t len);
};

/* Say whether this content of `i` is complete and has no SHA-256, and was mostly written out of
 * order, has far more chunks than a copy, or is small and was appended to. This reads only the head
 * of the manifest, so repack_run() may still find that it does not pay. */
bool repack_may_pay(const struct inode *i, const struct content *c);

/* Say whether content of this kind (enum ns_content) of a regular file lacks the encryption. */
bool repack_is_plain(const struct vsfs *fs, uint8_t kind);

/* Repack this version of the file. 1: done; 0: it does not pay, or the file is incomplete. -EBUSY:
 * it is being written; -ESTALE: it has another version. A repair always pays; -EILSEQ: the copy has
 * other bytes. */
int repack_run(struct vsfs *fs, struct inode *i, uint64_t version, struct repack *p);

/* After a commit has failed with -ESTALE: if only a repack has replaced the base of the write
 * state, make the new version its base. Only the owner may call this. */
bool repack_follow(struct vsfs *fs, struct inode *i, struct wfile *w);

#endif
