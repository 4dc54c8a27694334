/* free_space: the free space of the disk that holds a database. Threads: any. */
#ifndef VS_COMMON_OS_FREE_SPACE_H
#define VS_COMMON_OS_FREE_SPACE_H

#include <stdint.h>

#define FREE_SPACE_START_MIB 4 /* needed to create the metadata */

struct free_space {
    uint64_t total_bytes; /* 0 if it is unknown or unlimited */
    /* what df(1) shows as available; 0 without a free inode; UINT64_MAX if it is unknown */
    uint64_t free_bytes;
    uint64_t usable_bytes; /* for root this includes the blocks that are reserved for it */
};

/* Return the space of the file system of an open file or directory. */
struct free_space free_space_of(int fd);

/* Check the file system of `dir`, or of its parent while `dir` does not exist. -ENOSPC: less than
 * FREE_SPACE_START_MIB is free; -EROFS: it is mounted read-only. 0 also when it cannot be read. */
int free_space_check(const char *dir);

#endif
