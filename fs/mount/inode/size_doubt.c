/* size_doubt: the states of a doubt. */
#include "fs/mount/inode/size_doubt.h"

bool size_doubt_exists(const struct size_doubt *d)
{
    return d->state != SIZE_DOUBT_NONE;
}

void size_doubt_begin(struct size_doubt *d, int64_t now_ns)
{
    *d = (struct size_doubt){ SIZE_DOUBT_INVALIDATED, now_ns + SIZE_DOUBT_MARGIN_NS };
}

void size_doubt_note_answer(struct size_doubt *d, int64_t now_ns)
{
    if (now_ns < d->until_ns)
        return;
    if (d->state == SIZE_DOUBT_INVALIDATED)
        *d = (struct size_doubt){ SIZE_DOUBT_ANSWERED, now_ns + SIZE_DOUBT_MARGIN_NS };
    else
        *d = (struct size_doubt){ SIZE_DOUBT_NONE, 0 };
}
