/* successors: describes a lost file, and finds the files that may have taken its place
 * (meta/retention/successor.h).
 *
 * Happy path: the last few directories stay listed, because losses come in runs. Failure: a file
 * that cannot be read is pending, and a directory that cannot be listed is an error.
 *
 * Threads: one at a time; the functions block. */
#ifndef VS_FS_MOUNT_TRASH_KEEPER_SUCCESSORS_H
#define VS_FS_MOUNT_TRASH_KEEPER_SUCCESSORS_H

#include "fs/mount/inode/vsfs.h"
#include "meta/model/trash.h"
#include "meta/retention/successor.h"

#define SUCCESSORS_MAX      16
#define SUCCESSORS_DIRS_MAX 32

struct successors_file {
    uint64_t ino;
    struct retention_candidate is; /* It owns the name. */
};

/* Zero it, and set `fs`. */
struct successors {
    struct vsfs *fs;
    struct successors_dir {
        uint64_t ino;
        struct successors_file *files;
        size_t count, cap;
    } dirs[SUCCESSORS_DIRS_MAX];
    unsigned next_dir;

    /* the result of the last search */
    struct retention_candidate found[SUCCESSORS_MAX];
    struct successors_file *listed[SUCCESSORS_MAX]; /* NULL for the one with the same name */
    size_t count;
};

/* Set the format of `lost`, which describes `t`, and search. */
int successors_find(struct successors *s, const struct trash_record *t,
                    struct retention_record *lost);
bool successors_has_same_name(const struct successors *s, const struct retention_candidate *c);
/* One of `found` is the successor, and so explains no other loss. */
void successors_take(struct successors *s, const struct retention_candidate *c);
/* Forget the listings. */
void successors_close(struct successors *s);

#endif
