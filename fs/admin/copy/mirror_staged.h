/* mirror_staged: the copies that wait in a mirror's staging directory, with the paths that they
 * wait for. After a hold or an interrupted run they are the newest that the mirror has.
 *
 * A copy out of the mirror includes them, and `--adopt` moves them into the tree under the same
 * names. Results are 0 or a negative errno. Threads: one. */
#ifndef VS_FS_ADMIN_COPY_MIRROR_STAGED_H
#define VS_FS_ADMIN_COPY_MIRROR_STAGED_H

#include "fs/admin/copy/mirror_mark.h"

#define COPY_MIRROR_DIRECTORY ".vstackfs-mirror" /* at the top of a mirror */
#define MIRROR_STAGED_NAME    "staged"
#define MIRROR_STAGED_PATH    COPY_MIRROR_DIRECTORY "/" MIRROR_STAGED_NAME

/* One path of a staged file. */
struct mirror_staged {
    char name[MIRRORS_IDENTITY_BYTES];
    char *path;     /* Its directory exists in the mirror. */
    bool is_wanted; /* The source had this file at this path in the last run. */
    bool is_damage; /* The library has raised an alarm because it replaced the copy at this path. */
    /* It is newer than that copy and no damage, so the copy gets a numbered name. */
    bool displaces;
};

/* Sorted by path, and then with the newest first. */
struct mirror_staged_list {
    struct mirror_staged *entries;
    size_t count, cap;
};

/* `root` is the top of the mirror `id`. `ret` is zeroed; close it also after a failure. */
int mirror_staged_load(int root, const char *id, struct mirror_staged_list *ret);
void mirror_staged_close(struct mirror_staged_list *list);
/* Return the entry that displaces the copy at `path`, or NULL. */
const struct mirror_staged *mirror_staged_displacing(const struct mirror_staged_list *list,
                                                     const char *path);

/* Move all staged files into the tree. Nothing is replaced. */
int mirror_staged_release(int root, const char *id);

#endif
