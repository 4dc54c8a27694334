/* library: what a copy needs from a V-Stack mount besides ordinary system calls: its nodes, and
 * the evidence that a file is stored.
 *
 * Failure: a check that cannot be made has failed. Threads: any, after copy_library_open(). */
#ifndef VS_FS_ADMIN_COPY_LIBRARY_H
#define VS_FS_ADMIN_COPY_LIBRARY_H

#include "fs/admin/copy/file.h"
#include "fs/admin/support/command.h"

struct copy_library {
    char mount[CLI_PATH_BYTES];
    dev_t device;
    struct vs_json *status; /* as of the start */
};

/* Find the library that holds the directory `path`. Returns the exit code. */
int copy_library_open(struct copy_library *l, const char *path);
void copy_library_close(struct copy_library *l);

/* Return the bytes that the nodes hold in this pool of free space (struct device_identity). False:
 * no node is in it. */
bool copy_library_uses(const struct copy_library *l, uint64_t pool, uint64_t *ret_bytes);
/* Return what the files of those nodes take now. */
uint64_t copy_library_allocated_bytes(const struct copy_library *l, uint64_t pool);
/* Return how much fits with the scheme of new files, once `freed` bytes are deleted from each of
 * these pools. */
uint64_t copy_library_capacity(const struct copy_library *l, const uint64_t *pools,
                               const uint64_t *freed, unsigned count);

/* Whether a file of a library and `other` are the same file, seen through two mounts. */
bool copy_library_is_same_file(int fd, int other);
/* Return the directory of one of the mount's own nodes that is in memory, or NULL. */
const char *copy_library_node_in_memory(const struct copy_library *l);
/* Check that the file has its full redundancy, as `vstackfs safe` does. With `must_survive_disk`,
 * it must also not depend on a disk that nodes share. -EROFS: it fails the check. */
int copy_library_check_redundancy(int fd, bool must_survive_disk, char why[VS_WHY_BYTES]);
/* Ask which parts of the file cannot be read (fs/mount/report/damage.h). The caller frees *ret. */
int copy_library_damage(const char *path, struct vs_json **ret);
/* Check that no other mount has the file open for writing, and refresh what fstat() returns.
 * -EBUSY: one has. -EROFS: it is unknown. -ENODATA: the file is in no library. */
int copy_library_check_writers(int fd, char why[VS_WHY_BYTES]);
/* Have the nodes read all fragments of the file from their disks, and compare its content with the
 * digests of copy_content(). -EILSEQ: it differs; -EUCLEAN: a fragment is damaged. */
int copy_library_read_back(const struct copy_library *l, int fd, const struct vs_buf *digests,
                           const atomic_bool *is_stopped, char why[VS_WHY_BYTES]);

#endif
