/* names: lists a directory for the scan. For a mirror it also describes its regular files and
 * directories (fs/mount/report/listing_record.h): a library does that in one request, and a disk
 * file by file.
 *
 * Failure: a file that cannot be described is listed without. Threads: one. */
#ifndef VS_FS_ADMIN_COPY_NAMES_H
#define VS_FS_ADMIN_COPY_NAMES_H

#include "fs/admin/copy/library.h"
#include "fs/mount/report/listing_record.h"

enum copy_description {
    COPY_NAMES_ONLY,
    COPY_WITH_IDENTITIES, /* the source of a mirror */
    COPY_WITH_ORIGINS,    /* its destination */
};

struct copy_names {
    const struct listing_record **sorted; /* by name */
    size_t count, cap;
    struct vs_buf records;
};

/* `library` has the directory `fd`, unless its `status` is NULL. `ret` is zeroed; close it also
 * after a failure. Returns 0 or a negative errno. */
int copy_names_read(const struct copy_library *library, int fd, enum copy_description description,
                    struct copy_names *ret);
/* Fill `sorted` from `records`, for names that were not read. */
int copy_names_sort(struct copy_names *n);
void copy_names_close(struct copy_names *n);
/* Return the status of a described file, as far as a mirror compares it. */
struct stat copy_names_stat(const struct listing_record *file);

#endif
