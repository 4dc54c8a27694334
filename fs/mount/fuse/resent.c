/* resent: decides whether an earlier worker has applied a request. */
#include "fs/mount/fuse/resent.h"
#include "common/base/cleanup.h"
#include "fs/mount/fuse/handles.h"
#include "fs/mount/fuse/wire.h"
#include "fs/mount/inode/announce.h"
#include <errno.h>
#include <linux/fuse.h>
#include <stdatomic.h>

#define CHANGES_MAX        1024
/* A record that so many workers have not claimed belongs to a request that has had its reply. */
#define CHANGE_WORKERS_MAX 32

static _Atomic(struct handover_record *) inherited[CHANGES_MAX];
static unsigned inherited_count;

void fuse_resent_restore(struct handover_record *change)
{
    if (inherited_count < CHANGES_MAX &&
        handover_header()->worker_number - change->uid <= CHANGE_WORKERS_MAX)
        inherited[inherited_count++] = change;
    else
        handover_free(change);
}

int fuse_resent_admit(struct vsfs *fs, uint32_t opcode, uint64_t unique, uint32_t pid)
{
    const struct handover_header *header = handover_header();

    if (header == NULL)
        return 0;
    if ((unique & FUSE_WIRE_RESENT) != 0 &&
        (opcode == FUSE_OPEN || opcode == FUSE_CREATE || opcode == FUSE_OPENDIR))
        fuse_handle_release_unanswered(fs, unique);
    /* Its calls only pretend to change something (fs/mount/fuse/announce.c). */
    if (announce_is_former_child(fs->announce, (pid_t)pid))
        return -EIO;
    if ((unique & FUSE_WIRE_RESENT) == 0 || opcode == FUSE_RELEASE || opcode == FUSE_RELEASEDIR)
        return 0;
    return header->fails_resent ? -EIO : 0;
}

void fuse_resent_count(uint64_t unique, int n)
{
    if ((unique & FUSE_WIRE_RESENT) != 0 && handover_header() != NULL)
        atomic_fetch_add(&handover_header()->resent_unanswered, (uint32_t)n);
}

/* Set c->change. 1: it is that of an earlier worker. */
static int change_begin(struct fuse_call *c, uint64_t parent)
{
    uint64_t unique = c->unique & ~FUSE_WIRE_RESENT;
    int r;

    for (unsigned n = 0; unique != c->unique && n < inherited_count; n++) {
        struct handover_record *change = inherited[n];

        if (change != NULL && change->id == unique) {
            inherited[n] = NULL;
            c->change = change;
            handover_change_begin(change);
            return 1;
        }
    }
    r = handover_new(&c->change, HANDOVER_CHANGE, unique);
    if (c->change != NULL)
        c->change->uid = handover_header()->worker_number;
    handover_set_name(c->change, parent, c->name, c->name_len);
    handover_change_begin(c->change);
    return r;
}

/* Look up a stored name. ret->ino is 0 if it does not exist. */
static int find_stored(struct vsfs *fs, uint64_t parent, const char *name, size_t len,
                       struct ns_attr *ret)
{
    struct meta_req req = { .op = META_LOOKUP, .ino = parent, .name = name, .name_len = len };
    int r = meta_call(fs->meta, &req);

    *ret = r == 0 ? req.attr : (struct ns_attr){ 0 };
    return r == -ENOENT ? 0 : r;
}

int fuse_resent_create(struct fuse_call *c, uint64_t parent)
{
    const struct ns_time *birth = &c->attr.btime;
    int r = change_begin(c, parent);

    if (r <= 0)
        return r;
    r = find_stored(c->fs, parent, c->name, c->name_len, &c->attr);
    if (r < 0)
        return r;
    return c->attr.ino != 0 && (uint64_t)(birth->s * VS_NS_PER_S + birth->ns) == c->change->count;
}

int fuse_resent_link(struct fuse_call *c, uint64_t parent, uint64_t ino)
{
    int r = (c->unique & FUSE_WIRE_RESENT) != 0
                ? find_stored(c->fs, parent, c->name, c->name_len, &c->attr)
                : 0;

    return r < 0 ? r : c->attr.ino == ino;
}

int fuse_resent_remove(struct fuse_call *c, uint64_t parent)
{
    struct ns_attr now;
    int r = change_begin(c, parent);

    if (r <= 0)
        return r;
    r = find_stored(c->fs, parent, c->name, c->name_len, &now);
    if (r < 0)
        return r;
    /* A file that has got the name since must stay. */
    if (c->change->target != 0)
        return now.ino != c->change->target;
    /* The name was provisional, or the lookup had not finished. */
    return now.ino == 0 && inbox_alias_find(c->fs, parent, c->name, c->name_len) == 0;
}

int fuse_resent_rename(struct fuse_call *c, uint64_t parent)
{
    struct meta_req moved = { .op = META_GETATTR };
    struct ns_attr from, to;
    int r = change_begin(c, parent);

    if (r <= 0 || c->change->target == 0)
        return r < 0 ? r : 0;
    moved.ino = c->change->target;
    r = find_stored(c->fs, parent, c->name, c->name_len, &from);
    if (r == 0)
        r = find_stored(c->fs, c->new_ino, c->new_name, c->new_name_len, &to);
    if (r < 0 || from.ino == moved.ino)
        return r;
    if (to.ino == moved.ino)
        return 1;
    /* A file that gets its final name in the inbox is published at once. */
    return inbox_has_dir(c->fs->inbox, c->new_ino) && meta_call(c->fs->meta, &moved) == 0 ? 1
                                                                                          : -ENOENT;
}
