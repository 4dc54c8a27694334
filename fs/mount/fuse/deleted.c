/* deleted: first makes all copies, which can fail, and then redirects to them. */
#include "fs/mount/fuse/deleted.h"
#include "common/base/cleanup.h"
#include "fs/mount/fuse/handles.h"
#include "meta/model/trash_op.h"
#include <inttypes.h>
#include <stdio.h>

#define COPY_BYTES (1u << 20)

struct deleted {
    uint64_t *nodes; /* numbers of all inode objects */
    int64_t node_count;
    unsigned count;
    struct inode *originals[DELETED_FILES_MAX]; /* with references */
    struct file *copies[DELETED_FILES_MAX];
};

/* The writer of a displaced or failed file gets an error anyway. */
static bool needs_copy(struct inode *i)
{
    struct inode_state s = inode_state(i);

    return s.unlinked && s.has_wfile && !s.displaced && !s.write_failed &&
           handover_has(i->record, HANDOVER_UNCOMMITTED);
}

static int deleted_find(struct vsfs *fs, struct deleted *d)
{
    uint64_t bytes = 0;

    d->node_count = inode_list(fs->inodes, &d->nodes);
    for (int64_t n = 0; n < d->node_count; n++) {
        struct inode *i = inode_find(fs->inodes, d->nodes[n]);
        struct ns_attr attr = { .size = 0 };

        if (i == NULL || !needs_copy(i)) {
            inode_put(fs->inodes, i);
            continue;
        }
        wfile_getattr(i, &attr);
        if (d->count == DELETED_FILES_MAX || attr.size > DELETED_BYTES_MAX - bytes) {
            inode_put(fs->inodes, i);
            return -EFBIG;
        }
        bytes += attr.size;
        d->originals[d->count++] = i;
    }
    return d->node_count < 0 ? -ENOMEM : 0;
}

static void deleted_close(struct vsfs *fs, struct deleted *d)
{
    for (unsigned n = 0; n < d->count; n++) {
        if (d->copies[n] != NULL)
            inbox_release(fs, d->copies[n]);
        inode_put(fs->inodes, d->originals[n]);
    }
    free(d->nodes);
}

bool fuse_deleted_can_carry(struct vsfs *fs)
{
    struct deleted d = { .count = 0 };
    int r = deleted_find(fs, &d);

    deleted_close(fs, &d);
    return r == 0;
}

static int copy_bytes(struct vsfs *fs, struct inode *from, struct inode *to)
{
    VS_AUTO_FREE uint8_t *buf = malloc(COPY_BYTES);
    int r = buf != NULL ? 0 : -ENOMEM;

    for (uint64_t at = 0; r == 0;) {
        int64_t n = wfile_read_wait(fs, from, at, buf, COPY_BYTES);

        if (n <= 0)
            return (int)n;
        r = wfile_write_wait(fs, to, at, buf, (size_t)n);
        at += (uint64_t)n;
    }
    return r;
}

/* *ret is an open handle of the copy, also after an error. */
static int make_copy(struct vsfs *fs, struct inode *original, struct file **ret)
{
    char name[64];
    size_t len = (size_t)snprintf(name, sizeof(name), ".vstack-%" PRIu64 ".tmp", original->ino);
    struct ns_attr attr;
    struct inode *copy;
    int r = names_attr(fs, original, &attr), removed;

    if (r == 0) /* Nobody else may read it while it has a name. */
        r = names_create(fs, &(struct names_caller){ .uid = attr.uid, .gid = attr.gid },
                         NS_INO_ROOT, name, len, attr.mode & 0700, &copy);
    if (r < 0)
        return r;
    r = files_open(fs, copy, true, ret);
    if (r == 0)
        r = copy_bytes(fs, original, copy);
    if (r == 0)
        r = files_commit(fs, copy, WFILE_FSYNC);
    removed = names_unlink(fs, NS_INO_ROOT, name, len);
    inode_put(fs->inodes, copy);
    return r < 0 ? r : removed;
}

/* Make the nodes that lead to an original lead to its copy. */
static void redirect_nodes(struct vsfs *fs, const struct deleted *d)
{
    for (int64_t k = 0; d->count > 0 && k < d->node_count; k++) {
        struct inode *node = inode_find(fs->inodes, d->nodes[k]);
        struct inode *target = node != NULL ? inode_resolve(fs->inodes, node->ino) : NULL;

        for (unsigned n = 0; n < d->count; n++)
            if (target == d->originals[n])
                inode_redirect(fs->inodes, node, d->copies[n]->inode);
        inode_put(fs->inodes, target);
        inode_put(fs->inodes, node);
    }
}

static void set_unlinked(struct inode *i, bool is_unlinked)
{
    VS_LOCK_SCOPE(&i->lock);
    i->unlinked = is_unlinked;
}

/* A file in the trash may get its name back, so its node must not lead to a copy. The journal
 * accepts its content on request. */
static int commit_trashed(struct vsfs *fs)
{
    struct deleted d = { .count = 0 };
    int r = deleted_find(fs, &d);

    for (unsigned n = 0; r == 0 && n < d.count; n++) {
        struct inode *i = d.originals[n];
        const struct ns_entry e = trash_op_reopen(i->ino);

        if (inode_state(i).provisional || vsfs_change(fs, &e, NULL) < 0)
            continue;
        set_unlinked(i, false);
        (void)files_commit(fs, i, WFILE_FSYNC); /* The writer gets the error. */
        wfile_save(i);
        set_unlinked(i, true);
    }
    deleted_close(fs, &d);
    return r;
}

int fuse_deleted_carry(struct vsfs *fs)
{
    struct deleted d = { .count = 0 };
    int r = commit_trashed(fs);

    if (r == 0)
        r = deleted_find(fs, &d);
    for (unsigned n = 0; r == 0 && n < d.count; n++)
        r = make_copy(fs, d.originals[n], &d.copies[n]);
    if (r < 0) {
        deleted_close(fs, &d);
        return r;
    }
    redirect_nodes(fs, &d);
    for (unsigned n = 0; n < d.count; n++)
        fuse_handles_redirect(d.originals[n]->ino, d.copies[n]->inode->ino);
    free(d.nodes); /* The copies stay open, so that their content is kept. */
    return 0;
}
