/* completeness: whether a stored version of a file is all of its original, as far as its bytes and
 * holes show. The inbox and `vstackfs safe` share this test.
 *
 * Happy path: the start and the end of the file are read (ingest/cut/file_end.h). Failure: a failed
 * read gives COMPLETENESS_UNREADABLE.
 *
 * Threads: any but those of the metadata and the nodes, because it blocks. */
#ifndef VS_FS_MOUNT_READ_COMPLETENESS_H
#define VS_FS_MOUNT_READ_COMPLETENESS_H

#include "fs/mount/read/content.h"

enum completeness_state {
    COMPLETENESS_UNKNOWN, /* Nothing shows that bytes are missing, or that none are. */
    COMPLETENESS_PROVEN,
    COMPLETENESS_CUT,       /* It is shorter than its format requires. */
    COMPLETENESS_UNWRITTEN, /* It has a hole that its format does not explain. */
    COMPLETENESS_UNREADABLE,
};

struct completeness {
    enum completeness_state state;
    uint64_t whole_bytes; /* if it is cut: the least size of the complete file */
    /* It is cut only as a video: it is the initialization segment of a recording. */
    bool is_init_segment;
};

struct completeness completeness_check(struct content *c, struct chunk_reader *reader);

#endif
