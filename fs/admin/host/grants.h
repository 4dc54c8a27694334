/* grants: lists and changes the grants of a mounted library, through `.vstack/control`. So it is
 * for root and the owner of the mount.
 *
 * On failure `why` is a sentence. Threads: any; the caller keeps two changes of one folder apart.
 */
#ifndef VS_FS_ADMIN_HOST_GRANTS_H
#define VS_FS_ADMIN_HOST_GRANTS_H

#include "common/base/err.h"
#include "fs/mount/inode/grant.h"
#include <limits.h>
#include <stddef.h>

struct folder_grant {
    uint64_t folder; /* its inode */
    char *path;      /* the present one; "." for the top */
    struct grant grant;
};

struct folder_grants {
    struct folder_grant *v;
    size_t count, cap;
};

/* Close *ret also after an error. */
int grants_list(const char *mountpoint, struct folder_grants *ret, char why[VS_WHY_BYTES]);
void grants_close(struct folder_grants *all);

/* Add or replace the grant of g->name, with its ids; GRANT_NONE removes it. */
int grants_set(const char *mountpoint, uint64_t folder, const struct grant *g,
               char why[VS_WHY_BYTES]);

/* Write the present path of any directory outside the inbox; "." for the top. */
int grants_folder_path(const char *mountpoint, uint64_t folder, char ret[PATH_MAX],
                       char why[VS_WHY_BYTES]);

#endif
