/* examiner: gathers the facts about the unexamined items of the trash, has the retention rules
 * classify them (meta/retention/examine.h), and proposes the result.
 *
 * Happy path: about an hour after a change, its items are examined in one turn with all others that
 * are due. Failure: an item stays unexamined, so it is never purged, and the next turn tries again.
 *
 * Threads: any that may block. */
#ifndef VS_FS_MOUNT_TRASH_KEEPER_EXAMINER_H
#define VS_FS_MOUNT_TRASH_KEEPER_EXAMINER_H

#include "fs/mount/inode/vsfs.h"

enum examiner_occasion {
    EXAMINER_DUE,   /* Unless the last turn was a moment ago. */
    EXAMINER_SPACE, /* A write waits, so drafts and a recorder's clips cannot wait for their hour.
                     */
    EXAMINER_ALL,   /* The trash is about to be emptied, and what would be held must stay. */
};

struct examiner;

/* NULL when out of memory. */
struct examiner *examiner_new(struct vsfs *fs, const _Atomic bool *is_stopping);
void examiner_free(struct examiner *x); /* NULL is allowed. */

/* Errors are those of the metadata, and -ENOMEM. */
int examiner_run(struct examiner *x, enum examiner_occasion occasion);
/* See recorders_include(). This does not wait for a turn. */
bool examiner_knows_recorder(struct examiner *x, uint64_t dir);

#endif
