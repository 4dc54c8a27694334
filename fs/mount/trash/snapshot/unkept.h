/* unkept: finds out whether a file has changed since a cut without leaving a version, as in a run
 * of appends or while it stays open (docs/reference/TRASH_RULES.md, "What is not kept").
 *
 * Such a commit has no record, but each record has the size and modification time before its own
 * change. So the commit shows as a difference between two states that no record explains, or as a
 * first state that is newer than the cut.
 *
 * Threads: any that may block. */
#ifndef VS_FS_MOUNT_TRASH_SNAPSHOT_UNKEPT_H
#define VS_FS_MOUNT_TRASH_SNAPSHOT_UNKEPT_H

#include "fs/mount/trash/snapshot/snapshot.h"

struct unkept_query {
    uint64_t ino, cut;
    struct ns_time time;              /* of the cut; INT64_MAX seconds: compare no times with it */
    const struct ns_attr *live;       /* read before the events; its `ino` is 0 if it is gone */
    const struct trash_event *events; /* of the inode, from the cut on */
    size_t event_count;
};

/* 1: the content of the regular file at the cut was not kept; 0: it is the present content, or the
 * version of the first rewrite. Errors are those of the metadata and of the index. */
int unkept_find(const struct snapshot_env *s, const struct unkept_query *q);

#endif
