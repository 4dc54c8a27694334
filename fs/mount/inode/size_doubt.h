/* size_doubt: says whether the kernel may still have a file's size from before a change by another
 * mount.
 *
 * The kernel ignores an answer with attributes if the inode is invalidated while the request is in
 * flight, and then seeks and reads by the size that it had. It does not report that. So during a
 * doubt no attributes are cached, and none need be invalidated while a program relies on the
 * size. The doubt ends after a current answer that no invalidation came near.
 *
 * Threads: the caller holds the lock of the inode. */
#ifndef VS_FS_MOUNT_INODE_SIZE_DOUBT_H
#define VS_FS_MOUNT_INODE_SIZE_DOUBT_H

#include "common/base/clock.h"
#include <stdint.h>

/* This is longer than a request or an answer stays in the kernel, also on a busy machine. */
#define SIZE_DOUBT_MARGIN_NS (3 * VS_NS_PER_S)

/* All zeros is no doubt. */
struct size_doubt {
    enum : uint8_t {
        SIZE_DOUBT_NONE,
        SIZE_DOUBT_INVALIDATED, /* A request may be older than the invalidation. */
        SIZE_DOUBT_ANSWERED,    /* The answer with the size may still be on its way. */
    } state;
    int64_t until_ns; /* end of the margin of this state */
};

bool size_doubt_exists(const struct size_doubt *d);
/* Begin a doubt, or begin it again. The caller invalidates the attributes next. */
void size_doubt_begin(struct size_doubt *d, int64_t now_ns);
/* Note that the kernel gets the current size. This may end the doubt. */
void size_doubt_note_answer(struct size_doubt *d, int64_t now_ns);

#endif
