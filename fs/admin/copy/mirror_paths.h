/* mirror_paths: the list, kept in the mirror itself, of the paths at which it has made copies. An
 * attribute cannot say that, because `cp -a` and `mv` take it along. docs/FORMAT.md has the bytes.
 *
 * Happy path: a run saves the list before it creates a name, and again at its end. Failure: a name
 * that is missing from the list is never deleted. Results are 0 or a negative errno.
 * Threads: one. */
#ifndef VS_FS_ADMIN_COPY_MIRROR_PATHS_H
#define VS_FS_ADMIN_COPY_MIRROR_PATHS_H

#include "common/base/buf.h"
#include <stdint.h>
#include <sys/stat.h>

#define MIRROR_PATHS_NAME "paths"

enum mirror_path_flags {
    MIRROR_PATH_OWN = 1,    /* The mirror has made, or is about to make, this name. */
    MIRROR_PATH_WANTED = 2, /* The source had this name in the last run. */
    MIRROR_PATH_FORMER = 4, /* The source had it earlier, and the copy is still staged. */
    /* The source's file has replaced this copy's, and the library has raised an alarm for that. */
    MIRROR_PATH_DAMAGED = 8,
};

struct mirror_path {
    const char *path; /* not owned */
    uint64_t inode;   /* in the source; 0: unknown */
    char type;        /* see mirror_path_type() */
    uint8_t flags;
};

struct mirror_paths {
    struct mirror_path *entries; /* sorted after a load or save */
    size_t count, cap;
    struct vs_buf text; /* of the file, to which the paths point */
    bool exists;        /* False: version 1.0 made the mirror, or somebody has deleted the list. */
};

/* Return 'f' for a regular file, 'd' for a directory, and 's' for anything else. */
char mirror_path_type(mode_t mode);

/* Read the list from COPY_MIRROR_DIRECTORY, which is `state`, or -ENOENT if there is none. `ret` is
 * zeroed; pair it with mirror_paths_close(), also after a failure. -EBADMSG: it is damaged. */
int mirror_paths_load(int state, struct mirror_paths *ret);
void mirror_paths_close(struct mirror_paths *p);

int mirror_paths_add(struct mirror_paths *p, struct mirror_path entry);
/* Replace the file durably, unless it already has these entries. */
int mirror_paths_save(struct mirror_paths *p, int state);

/* Whether the list has this name with MIRROR_PATH_OWN. The `inode` 0 matches any. */
bool mirror_paths_own(const struct mirror_paths *p, const char *path, char type, uint64_t inode);
/* Whether the list has this name with MIRROR_PATH_DAMAGED. */
bool mirror_paths_damaged(const struct mirror_paths *p, const char *path, char type,
                          uint64_t inode);
/* Return the inode of the directory that the source had at this path in the last run, or 0. */
uint64_t mirror_paths_directory_inode(const struct mirror_paths *p, const char *path);

#endif
