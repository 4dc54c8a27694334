/* scope: the names that `undo PATH` is about.
 *
 * Its *roots* are the inodes that have had PATH at any time since the cut. A directory is inside if
 * it is a root, or if its parent at the cut or its parent now is. So the scope follows a folder
 * through its renames, and includes what was moved into it or out of it.
 *
 * Failure: a directory that cannot be read is outside. Pure. Threads: one for each scope. */
#ifndef VS_FS_MOUNT_TRASH_PAST_SCOPE_H
#define VS_FS_MOUNT_TRASH_PAST_SCOPE_H

#include "fs/mount/trash/past/action.h"
#include "fs/mount/trash/past/past.h"

struct scope_root {
    uint64_t ino, dir;
};

struct scope {
    /* Set by the caller. `names` has at least the changed names of all directories, and those that
     * equal the last part of PATH. */
    struct past_live *live;
    const struct past_name *names;
    size_t name_count;
    /* Return the `name` that an event with this text has; any other number if none has it. */
    uint32_t (*number_of)(struct scope *s, const char *text, size_t len);

    struct scope_root *roots; /* none: PATH has not existed */
    size_t root_count, root_cap;
    uint32_t last_part; /* of PATH, as a number */
    bool is_whole;      /* PATH is the whole library. */
    struct scope_dir *dirs, **queue;
    size_t queue_count, queue_cap;
    int error; /* -ENOMEM */
};

/* `path` is from the root, without a leading slash. Pair it with scope_close(). */
void scope_open(struct scope *s, const char *path, size_t len);
void scope_close(struct scope *s);

bool scope_has_directory(struct scope *s, uint64_t ino);
/* Whether the name with this number is PATH, or in a directory that is inside. */
bool scope_has_name(struct scope *s, uint64_t dir, uint32_t name);
/* Returns true only at its first call for a directory, for walks. */
bool scope_visit(struct scope *s, uint64_t ino);

#endif
