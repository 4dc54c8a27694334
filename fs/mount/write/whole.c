/* whole: how large a file will be that is being written, by the sizes in its container.
 *
 * Happy path: a few headers are read, mostly at the start of the file. The answer holds until the
 * file is longer. Failure: what cannot be found with LOOK_READS_MAX reads counts as unknown, and is
 * looked for again when the file is twice as long. */
#include "fs/mount/write/parts.h"
#include "ingest/cut/box_scan_whole.h"
#include <errno.h>

#define LOOK_READS_MAX 16 /* mp4 files in fragments have thousands of headers */

struct whole_look {
    struct vsfs *fs;
    struct inode *inode;
    struct wfile *w;
    unsigned reads;
};

static int64_t whole_read(void *arg, uint64_t offset, void *bytes, size_t len)
{
    struct whole_look *l = arg;

    if (l->reads++ == LOOK_READS_MAX)
        return -ENOBUFS;
    return wfile_view_read(l->fs, l->inode, l->w, offset, bytes, len, false);
}

uint64_t wfile_whole_bytes(struct vsfs *fs, struct inode *i)
{
    struct whole_look l = { .fs = fs, .inode = i, .w = wfile_get(i) };
    uint64_t size, whole;
    bool is_due;

    if (l.w == NULL)
        return 0;
    {
        VS_LOCK_SCOPE(&l.w->lock);
        size = l.w->size;
        whole = l.w->whole_bytes;
        is_due = size >= l.w->whole_due_bytes;
        if (is_due)
            l.w->whole_due_bytes = 2 * size;
    }
    if (is_due) {
        whole = box_scan_whole_bytes(size, whole_read, &l);
        if (whole <= size + 8) /* Only that more must follow is known. */
            whole = 0;
        VS_LOCK_SCOPE(&l.w->lock);
        l.w->whole_bytes = whole;
        if (whole > 0)
            l.w->whole_due_bytes = whole;
    }
    wfile_put(l.w);
    return whole > size ? whole : 0;
}
