/* mirror_freeze: the files that an alarm of the library's trash concerns. A mirror neither deletes,
 * replaces nor expires its copies of them.
 *
 * Failure: the caller must take everything as frozen. Threads: one. */
#ifndef VS_FS_ADMIN_COPY_MIRROR_FREEZE_H
#define VS_FS_ADMIN_COPY_MIRROR_FREEZE_H

#include <stdint.h>

/* Zeroed, it is empty. These are tsearch(3) trees of texts. */
struct mirror_freeze {
    void *paths;    /* from the root of the library */
    void *subtrees; /* top-level directories with a mass change; "" for the files in the root */
    void *inodes;   /* in decimal; the damage may have followed a rename */
};

/* Add the present alarm of the library at `mount`. Returns 0 or a negative errno. */
int mirror_freeze_add(struct mirror_freeze *f, const char *mount);
void mirror_freeze_close(struct mirror_freeze *f);
/* `path` is below `folder` of the library. `inode` is that of the source, or 0. */
bool mirror_freeze_covers(const struct mirror_freeze *f, const char *folder, const char *path,
                          uint64_t inode);
/* The same for only the files that were lost, without the others in their subtrees. */
bool mirror_freeze_names(const struct mirror_freeze *f, const char *folder, const char *path,
                         uint64_t inode);

/* Tell a second library that its source has judged the loss of this file. If that fails, it may
 * raise an alarm of its own. */
void mirror_announce_deletion(const char *mount, uint64_t inode);

#endif
