/* mirror_check: says for `vstackfs safe` whether the mirrors of a library have some files.
 *
 * It looks at the copy under each file's path, without reading it. Failure: a mirror that is not
 * reachable gives "unknown". Threads: the caller's. */
#ifndef VS_FS_ADMIN_MIRROR_MIRROR_CHECK_H
#define VS_FS_ADMIN_MIRROR_MIRROR_CHECK_H

#include "fs/admin/support/command.h"
#include "fs/mount/report/mirrors.h"

struct mirror_check {
    char mount[CLI_PATH_BYTES];
    struct vs_json *records;
    uint64_t files, present[MIRRORS_MAX];
};

/* Find the mirrors of the library that has `path`. */
void mirror_check_open(struct mirror_check *c, const char *path);
void mirror_check_file(struct mirror_check *c, const char *path);
/* Print a line for each mirror; or, with a `report`, set its array "mirrors". */
void mirror_check_report(const struct mirror_check *c, struct vs_json *report);
void mirror_check_close(struct mirror_check *c);

#endif
