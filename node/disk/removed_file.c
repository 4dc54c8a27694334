/* removed_file: creates, deletes and finds the file. Only its existence counts, so a power cut
 * cannot damage it. */
#include "node/disk/removed_file.h"

#include "common/base/err.h"

int sb_removed_file_read(struct sb_store *s)
{
    struct vs_file *f = NULL;
    const int r = vs_io_open(s->io, SB_REMOVED_NAME, VS_IO_READ, &f);

    vs_file_close(f);
    s->is_removed = r == 0 || r == -EACCES;
    return r == -ENOMEM ? r : 0; /* No other error may keep the fragments from being read. */
}

static int create_mark(struct sb_store *s)
{
    struct vs_file *f = NULL;
    struct vs_id cluster, node;
    int r = sb_store_identify(s->io, &cluster, &node);

    if (r < 0)
        return r;
    /* The directory may have been emptied, and given to the node that replaces this one. */
    if (vs_id_cmp(&node, &s->config.node) != 0)
        return -ESTALE;
    r = vs_io_open(s->io, SB_REMOVED_NAME, VS_IO_WRITE | VS_IO_CREATE, &f);
    vs_file_close(f);
    return r == -EEXIST ? 0 : r;
}

static int delete_mark(struct sb_store *s)
{
    const int r = vs_io_unlink(s->io, SB_REMOVED_NAME);

    return r == -ENOENT ? 0 : r;
}

int sb_removed_file_set(struct chunk_store *base, bool is_removed)
{
    struct sb_store *s = sb_store_of(base);
    int r;

    if (s->is_removed == is_removed)
        return 0;
    if (sb_store_is_down(s))
        return -VS_EDOWN;
    r = is_removed ? create_mark(s) : delete_mark(s);
    if (r == 0)
        r = vs_io_sync_dir(s->io);
    if (r == 0)
        s->is_removed = is_removed;
    return r;
}
