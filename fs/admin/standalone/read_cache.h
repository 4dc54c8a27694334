/* read_cache: decides whether setup gives the mount a read cache, and how large it is.
 *
 * Threads: that of the command. */
#ifndef VS_FS_ADMIN_STANDALONE_READ_CACHE_H
#define VS_FS_ADMIN_STANDALONE_READ_CACHE_H

#include "fs/admin/standalone/impl.h"

#define READ_CACHE_NAME "read-cache" /* in the data directory */

/* Return a fifth of the free space, at most 64 GiB, and no more than leaves a fifth of the disk
 * free. Pure. */
unsigned read_cache_gib(uint64_t total_bytes, uint64_t free_bytes);
/* The same for the disk of the data directory. 0 unless that is an SSD, and the library has a hard
 * disk that is mounted. */
unsigned read_cache_choose_gib(const struct standalone *s);

#endif
