/* sb_build: builds a superblock store of millions of fragments in seconds, for benchmarks and tests
 * of scale.
 *
 * File headers, index and checkpoint are written by the store's own code. The records are omitted:
 * each superblock file has its real length, but is a hole after its header. The store opens as
 * after a clean stop, lists the fragments as intact, and takes puts and deletes. Reading one of the
 * fragments is -VS_ECORRUPT and marks it as damaged; the file `scrub` therefore says that a pass
 * has just ended.
 *
 * Disk space: 48 bytes per fragment and 8 KiB per superblock file. Memory until sb_build_finish():
 * about 10 bytes per fragment. Several stores may be built at the same time. */
#ifndef VS_TESTS_SB_BUILD_H
#define VS_TESTS_SB_BUILD_H

#include "node/disk/store.h"

/* Open the formatted store in `io` (see sb_store_format()), which must not be in use. It may have
 * fragments already. The result owns `io`, also on failure, and is only for the functions below. */
int sb_build_begin(struct chunk_store **ret, struct vs_io *io);

/* Add a fragment. Ascending keys are fastest. -EEXIST, -ENOMEM, I/O errors. */
int sb_build_add(struct chunk_store *b, const struct frag_key *key, uint32_t payload_bytes);

/* Write the checkpoint and free `b`, also on failure. */
int sb_build_finish(struct chunk_store *b);

#endif
