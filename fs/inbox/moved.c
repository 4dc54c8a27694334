/* moved: keeps a call that has found a file in the inbox away from the film that this file has
 * become since.
 *
 * Both have the same inode number, and an open does not say by which name it came. So a lookup in
 * the inbox marks the inode, and once the file has left the inbox, a writer gets -ESTALE. The
 * kernel then looks the name up again, in the same thread. A name in the inbox leads to the alias
 * now. If that thread comes to this inode again (by the tree, or /proc/self/fd), it means this
 * file. That says nothing about other threads, so the mark stays until it is LOOKUP_TO_OPEN_NS
 * old.
 *
 * Threads outside the PID namespace of the mount cannot be told apart. They get their refusal only
 * when the mark is INBOX_UNKNOWN_WAIT_MS old, so that all opens that were on their way are refused.
 * The next lookup in the tree is taken for a second try, and ends the mark. */
#include "common/base/cleanup.h"
#include "fs/inbox/parts.h"
#include <errno.h>
#include <unistd.h>

#define LOOKUP_TO_OPEN_NS (60 * VS_NS_PER_S) /* longer than an open may follow its lookup */

void inbox_mark(struct vsfs *fs, struct inode *i)
{
    int64_t now_ns = vs_now_ns(fs->clock);

    VS_LOCK_SCOPE(&i->lock);
    i->inbox_mark = ++fs->inbox->marks;
    i->inbox_mark_ns = now_ns;
    i->inbox_refused_unknown = false;
}

void inbox_note_lookup(struct vsfs *fs, struct inode *i, uint64_t parent)
{
    int64_t now_ns;

    if (inbox_has_dir(fs->inbox, parent)) {
        inbox_mark(fs, i);
        return;
    }
    now_ns = vs_now_ns(fs->clock);
    VS_LOCK_SCOPE(&i->lock);
    /* A media scanner may find the film in the tree while the open of a writer is on its way. */
    if (now_ns - i->inbox_mark_ns >= LOOKUP_TO_OPEN_NS || i->inbox_refused_unknown)
        i->inbox_mark = 0;
}

/* True: this thread was not refused for this mark before, and is now. */
static bool refuse_thread(struct inbox *b, uint32_t thread, uint64_t mark)
{
    struct inbox_refused *r = &b->refused[thread % INBOX_REFUSED_MAX];

    VS_LOCK_SCOPE(&b->lock);
    if (r->thread == thread && r->mark == mark)
        return false;
    *r = (struct inbox_refused){ .thread = thread, .mark = mark };
    return true;
}

bool inbox_refuses(struct vsfs *fs, const struct names_caller *who, struct inode *i)
{
    int64_t now_ns = vs_now_ns(fs->clock);
    uint64_t mark;

    VS_LOCK_SCOPE(&i->lock);
    mark = i->inbox_mark;
    if (mark == 0)
        return false;
    if (now_ns - i->inbox_mark_ns >= LOOKUP_TO_OPEN_NS || (who->thread == 0 && i->unlinked))
        i->inbox_mark = 0;
    return who->thread == 0 || refuse_thread(fs->inbox, who->thread, mark);
}

void inbox_refused_unknown(struct vsfs *fs, struct inode *i)
{
    int64_t wait_ns = INBOX_UNKNOWN_WAIT_MS * VS_NS_PER_MS - vs_now_ns(fs->clock);
    uint64_t mark;

    pthread_mutex_lock(&i->lock);
    mark = i->inbox_mark;
    wait_ns += i->inbox_mark_ns;
    pthread_mutex_unlock(&i->lock);
    if (mark != 0 && wait_ns > 0)
        usleep((useconds_t)(wait_ns / 1000) + 1);
    VS_LOCK_SCOPE(&i->lock);
    if (i->inbox_mark == mark)
        i->inbox_refused_unknown = true;
}

int inbox_has_moved(struct vsfs *fs, const struct names_caller *who, struct inode *i)
{
    struct inode_state at = inode_state(i);
    struct meta_req req = {
        .op = META_LOOKUP, .ino = at.parent, .name = at.name, .name_len = at.len
    };

    if (!at.has_inbox_mark || (at.parent == 0 && !at.unlinked))
        return 0;
    /* The last known name may be outdated: a lookup can end after the publish, and other mounts
     * publish, too. */
    if (!at.unlinked && inbox_has_dir(fs->inbox, at.parent)) {
        int r = at.provisional ? 0 : meta_call(fs->meta, &req);

        if (at.provisional || (r == 0 ? req.attr.ino == i->ino : r != -ENOENT))
            return r;
    }
    return inbox_refuses(fs, who, i);
}
