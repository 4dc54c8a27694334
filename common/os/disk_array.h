/* disk_array: a growing array in a temporary file that is mapped into memory. The kernel writes its
 * pages out when memory is short, so the array may be larger than the machine's memory.
 *
 * The file has no name, and disappears with the array or the process. Its space is allocated before
 * it is used, so a full disk is an error of disk_array_reserve().
 *
 * Threads: one at a time per array. */
#ifndef VS_COMMON_OS_DISK_ARRAY_H
#define VS_COMMON_OS_DISK_ARRAY_H

#include <stddef.h>

/* A zeroed struct is an empty array. */
struct disk_array {
    void *items; /* moves when the array grows */
    size_t bytes;
    bool has_fd;
    int fd;
};

/* Make the array at least `bytes` long. The file is created in `dir` by the first call. After an
 * error the array is unchanged. -ENOSPC, -ENOMEM, errors of the directory. */
int disk_array_reserve(struct disk_array *a, const char *dir, size_t bytes);
/* Release the file descriptor of an array that will not grow again. */
void disk_array_finish(struct disk_array *a);
void disk_array_close(struct disk_array *a); /* A zeroed or closed struct is allowed. */

#endif
