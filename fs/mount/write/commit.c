/* commit: makes the written bytes the content of the file. All bytes become durable, a manifest is
 * written, and one journal entry is made: CREATE for a file that was never committed, SWAP for a
 * stored one.
 *
 * Happy path: the layers become chunks or inline bytes, then the manifest and the journal entry are
 * made. Then the new version is the base of an empty write state. Failure: fs/mount/write/flush.c
 * handles it. A file without a name is not committed, and its layers stay in the write state. */
#include "fs/mount/write/commit.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "fs/mount/inode/inbox_state.h"
#include "fs/mount/inode/provisional.h"
#include "fs/mount/jobs/media_worker.h"
#include "fs/mount/read/held.h"
#include "fs/mount/trash/keeper/trash_keeper.h"
#include "fs/mount/write/history.h"
#include "fs/mount/write/orphan.h"
#include "fs/mount/write/small_files.h"
#include "ingest/put/wait.h"
#include "meta/names/read_section.h"
#include <string.h>

/* ---- chunks that the file does not use any more ---- */

static int commit_release(struct commit *c, const struct vs_id *id)
{
    if (vs_id_is_zero(id))
        return 0;
    if (c->released_count == c->released_cap) {
        size_t cap = c->released_cap > 0 ? c->released_cap * 2 : 64;
        struct vs_id *ids = realloc(c->released, cap * sizeof(*ids));

        if (ids == NULL)
            return -ENOMEM;
        c->released = ids;
        c->released_cap = cap;
    }
    c->released[c->released_count++] = *id;
    return 0;
}

/* Release the chunks of `list` that the file does not use any more. Both lists are in the order of
 * the file. */
static int commit_release_chunks(struct commit *c, const struct mf_chunk *list, size_t count)
{
    size_t at = 0;

    for (size_t k = 0; k < count; k++) {
        int r = 0;

        while (at < c->chunk_count && c->chunks[at].offset < list[k].offset)
            at++;
        if (at == c->chunk_count || c->chunks[at].offset != list[k].offset ||
            vs_id_cmp(&c->chunks[at].id, &list[k].id) != 0)
            r = commit_release(c, &list[k].id);
        if (r < 0)
            return r;
    }
    return 0;
}

static int commit_release_all(struct commit *c)
{
    const struct content *base = c->w->base;
    VS_AUTO_FREE struct vs_id *given_up = NULL;
    size_t count = 0;
    int r = commit_release_chunks(c, c->w->base_chunks, c->w->base_chunk_count);

    if (r == 0 && c->tail_first < c->tail.flush.chunk_count)
        r = commit_release_chunks(c, c->tail.flush.chunks + c->tail_first,
                                  c->tail.flush.chunk_count - c->tail_first);
    if (base != NULL && base->kind == NS_CONTENT_CHUNKS && c->chunk_count == 0)
        for (uint32_t k = 0; k < base->head.segment_count && r == 0; k++)
            r = commit_release(c, &base->head.segments[k].id);
    for (size_t k = 0; k < c->manifest.dropped_count && r == 0; k++)
        r = commit_release(c, &c->manifest.dropped[k]);
    if (r == 0 && c->w->session != NULL)
        r = upload_session_given_up(c->w->session, &given_up, &count);
    for (size_t k = 0; k < count && r == 0; k++)
        r = commit_release(c, &given_up[k]);
    return r;
}

/* ---- the new content ---- */

/* Fill in the description of the file that is stored with its chunks, as far as it is known here.
 * With it the library can be rebuilt from the stores if the metadata is lost. `name` gets a
 * copy. */
static void commit_about(const struct commit *c, struct file_about *about, char *name)
{
    struct inode *i = c->inode;
    struct meta_req req = { .op = META_GETATTR, .ino = i->ino };
    bool created;

    *about = (struct file_about){ .ino = i->ino, .flushed = c->content.flushed, .name = name };
    {
        VS_LOCK_SCOPE(&i->lock);
        VS_LOCK_SCOPE(&c->w->lock);
        created = i->provisional;
        about->parent = i->parent;
        about->name_len = i->name_len;
        memcpy(name, i->name, i->name_len);
        req.attr = i->attr;
        about->mtime = c->w->mtime;
    }
    if (!created)
        about->base_version = c->w->base->version;
    if (!created && meta_call(c->fs->meta, &req) < 0)
        return;
    about->mode = req.attr.mode;
    about->uid = req.attr.uid;
    about->gid = req.attr.gid;
}

static int commit_manifest(struct commit *c)
{
    char name[NS_NAME_BYTES_MAX];
    struct file_about about;

    commit_about(c, &about, name);
    wfile_disks_find(c->fs, c->w);
    c->manifest = (struct manifest_write){ .session = c->w->session,
                                           .disks = &c->w->disks,
                                           .chunks = c->chunks,
                                           .chunk_count = c->chunk_count,
                                           .sha = c->sha,
                                           .about = &about,
                                           .is_rescue = c->is_rescue };
    if (c->w->base != NULL && c->w->base->kind == NS_CONTENT_CHUNKS) {
        c->manifest.base = &c->w->base->head;
        c->manifest.base_chunks = c->w->base_chunks;
    }
    return manifest_write_wait(c->fs->uploads, &c->manifest);
}

static int commit_make_chunks(struct commit *c)
{
    struct ns_new_content *to = &c->content;
    int r = commit_chunks(c);

    /* There was no upload, because only holes were added or chunks dropped. */
    if (r == 0 && c->w->session == NULL)
        r = upload_session_new(&c->w->session, c->fs->uploads);
    if (r == 0)
        r = commit_manifest(c);
    if (r < 0)
        return r;
    to->kind = NS_CONTENT_CHUNKS;
    to->bytes = c->manifest.encoded.data;
    to->bytes_len = c->manifest.encoded.len;
    for (size_t k = 0; k < c->chunk_count; k++) {
        const struct mf_chunk *m = &c->chunks[k];

        if (vs_id_is_zero(&m->id))
            continue;
        to->data_bytes += m->bytes;
        to->stored_bytes +=
            (uint64_t)vs_ec_fragment_bytes((size_t)m->bytes, m->red.k) * (m->red.k + m->red.m);
    }
    return 0;
}

static int commit_make_inline(struct commit *c)
{
    struct ns_new_content *to = &c->content;
    int64_t n;
    int r = wfile_load_chunks(c->w); /* commit_release_all() needs them. */

    if (r < 0)
        return r;
    c->inline_bytes = malloc(NS_INLINE_BYTES_MAX);
    if (c->inline_bytes == NULL)
        return -ENOMEM;
    n = wfile_view_read(c->fs, c->inode, c->w, 0, c->inline_bytes, c->size, false);
    if (n < 0 || (uint64_t)n != c->size)
        return n < 0 ? (int)n : -EIO;
    to->kind = n > 0 ? NS_CONTENT_INLINE : NS_CONTENT_NONE;
    to->bytes = c->inline_bytes;
    to->bytes_len = to->data_bytes = to->stored_bytes = (size_t)n;
    return 0;
}

int commit_make_content(struct commit *c)
{
    int r;

    c->content.size = c->size;
    c->content.flushed = c->how != WFILE_FSYNC && !c->is_partial && !c->w->partial.has_refused;
    small_files_note_commit(c->fs, c->size);
    r = c->size <= wfile_inline_max(c->w) ? commit_make_inline(c) : commit_make_chunks(c);
    if (r == 0)
        r = commit_release_all(c);
    if (r < 0)
        return r;
    if (c->w->session != NULL)
        c->content.session = upload_session_number(c->w->session);
    c->content.released = c->released;
    c->content.released_count =
        c->released_count < NS_RELEASED_MAX ? c->released_count : NS_RELEASED_MAX;
    return 0;
}

/* ---- the journal entry ---- */

/* Fill in a CREATE entry from the inode. The caller holds i->names and i->lock. `name` gets a
 * copy. */
static void commit_entry_create(struct commit *c, struct ns_entry *e, char *name)
{
    const struct inode *i = c->inode;

    memcpy(name, i->name, i->name_len);
    e->kind = NS_E_CREATE;
    e->parent = i->parent;
    e->name = name;
    e->name_len = i->name_len;
    e->flags = i->replace ? NS_CREATE_REPLACE : 0;
    e->attr = i->attr;
    e->value = i->acl.data;
    e->value_len = i->acl.len;
    e->attr.mtime = c->w->mtime;
    e->set = NS_SET_ATIME | NS_SET_MTIME;
    /* names_create() has given the file the group of a set-group-id directory. */
    e->set |= NS_SET_GID;
    e->now = i->attr.ctime; /* stat() has returned these times for the file and its directory. */
    if (!c->w->mtime_set &&
        (e->now.s < c->w->mtime.s || (e->now.s == c->w->mtime.s && e->now.ns < c->w->mtime.ns)))
        e->now = c->w->mtime;
}

/* Return the bytes of the base, without its holes, that the commit takes away. */
static uint64_t commit_lost_bytes(const struct wfile *w)
{
    uint64_t bytes = 0;

    if (w->partial.has_refused) /* A part of the refused write may have been placed. */
        return w->base->size;
    if (!w->changes_base)
        return 0;
    if (w->overwritten.count == 0)
        return w->base->size;
    if (w->base_chunk_count == 0)
        return w->overwritten.bytes;
    for (const struct mf_chunk *m = w->base_chunks; m < w->base_chunks + w->base_chunk_count; m++)
        if (!vs_id_is_zero(&m->id))
            bytes += extent_set_bytes_in(&w->overwritten, m->offset, m->offset + m->bytes);
    return bytes;
}

/* Return the enum ns_swap_flags, by which the trash tells a loss from an addition. */
static uint32_t commit_swap_flags(struct commit *c)
{
    const struct wfile *w = c->w;
    const bool is_own = w->own_version == w->base->version;
    const uint64_t lost = commit_lost_bytes(w), data = w->base_data_bytes;
    uint32_t flags = lost == 0 ? NS_SWAP_ADDS : 0;

    if (is_own && (lost == 0 || !w->has_only_added))
        flags |= NS_SWAP_CONTINUES;
    if (lost > 0 && lost < data && c->content.flushed)
        flags |= (uint32_t)((data - lost) / (data / 256 + 1)) << NS_SWAP_KEPT_SHIFT;
    c->has_only_added = lost == 0 && (is_own ? w->has_only_added : w->base->size > 0);
    return flags;
}

static void commit_entry_swap(struct commit *c, struct ns_entry *e, char *name)
{
    const struct inode *i = c->inode;

    e->kind = NS_E_SWAP;
    memcpy(name, i->name, i->name_len);
    e->parent = i->name_len > 0 ? i->parent : 0;
    e->name = name;
    e->name_len = i->name_len;
    e->flags = commit_swap_flags(c);
    e->base_version = c->w->base->version;
    e->keep_times = c->w->mtime_set;
    if (!c->w->mtime_set)
        e->now = c->w->mtime; /* stat() has returned this time since the last write. */
}

void commit_created(struct vsfs *fs, struct inode *i, const struct ns_attr *attr)
{
    {
        VS_LOCK_SCOPE(&i->lock);
        i->provisional = i->replace = false;
        i->attr = *attr;
    }
    if (fs->provisional != NULL)
        provisional_drop(fs->provisional, i);
}

/* A change of another inode can take the last name of this one, without holding its `names`, and
 * marks it as unlinked only afterwards. A SWAP in between is refused. That stays an error for
 * uploads, and with other mounts, which may have deleted the file. */
static bool commit_finds_unlinked(struct commit *c)
{
    struct meta_req req = { .op = META_GETATTR, .ino = c->inode->ino };
    const struct inode_state state = inode_state(c->inode);

    if (c->fs->shared || state.displaced || state.inbox_writers > 0)
        return false;
    if (meta_call(c->fs->meta, &req) < 0 || req.attr.nlink > 0)
        return false;
    VS_LOCK_SCOPE(&c->inode->lock);
    c->inode->unlinked = c->unlinked = true;
    c->entry_sent = false;
    return true;
}

static int commit_enter(struct commit *c)
{
    struct ns_entry e = { .ino = c->inode->ino, .content = c->content };
    struct inode *i = c->inode;
    char name[NS_NAME_BYTES_MAX];
    uint64_t parent;
    bool created;
    int r;

    VS_LOCK_SCOPE(&i->names);
    {
        VS_LOCK_SCOPE(&i->lock);
        VS_LOCK_SCOPE(&c->w->lock);
        parent = i->parent;
        c->unlinked = i->unlinked;
        created = i->provisional;
        if (created)
            commit_entry_create(c, &e, name);
        else
            commit_entry_swap(c, &e, name);
    }
    if (c->unlinked)
        return 0;
    if (c->fs->inbox != NULL && inbox_has_dir(c->fs->inbox, parent))
        e.mount = c->fs->mount;
    r = c->w->changes_base && c->fs->inbox != NULL ? inbox_check_overwrite(c->fs, i) : 0;
    if (r == 0)
        r = commit_send_in_history(c, &e);
    if (!c->entry_sent)
        return r;
    if (r == -ESTALE && !created && commit_finds_unlinked(c))
        return 0;
    c->applied = r == 0;
    if (r == 0 && created)
        commit_created(c->fs, i, &c->answer.attr);
    return r;
}

void commit_release_rest(struct commit *c)
{
    for (size_t at = c->content.released_count; at < c->released_count;) {
        struct ns_entry e = { .kind = NS_E_SWAP,
                              .ino = c->inode->ino,
                              .base_version = c->answer.attr.version,
                              .flags = c->repack != NULL ? NS_SWAP_REPACK : 0,
                              .keep_times = true,
                              .content = c->content };

        e.content.session = 0;
        e.content.released = c->released + at;
        e.content.released_count =
            c->released_count - at < NS_RELEASED_MAX ? c->released_count - at : NS_RELEASED_MAX;
        if (vsfs_change(c->fs, &e, &c->answer) < 0) {
            vs_warn(
                "inode %llu: %zu replaced chunks could not be released -> their space is not freed",
                (unsigned long long)c->inode->ino, c->released_count - at);
            return;
        }
        at += e.content.released_count;
    }
}

/* ---- the write state after the entry ---- */

/* Continue the write state on the committed version. */
static int commit_rebase(struct commit *c)
{
    const struct ns_attr *attr = &c->answer.attr;
    enum wfile_base kind = WFILE_BASE_WRITTEN;
    struct content *base = NULL;
    int r = content_made(&base, c->fs->meta, attr, &c->content);

    if (r < 0)
        return r;
    if (c->keeps_tail) {
        commit_continue_tail(c, base);
        return 0;
    }
    if (c->is_partial)
        kind = c->how == WFILE_CHECKPOINT ? WFILE_BASE_CHECKPOINT : WFILE_BASE_OTHER;
    wfile_rebase(c->inode, c->w, base, attr, kind);
    VS_LOCK_SCOPE(&c->w->lock);
    c->w->complete_due = !c->content.flushed;
    return 0;
}

/* Finish a commit whose entry was applied. The file is stored, even if a step here fails. */
static int commit_applied(struct commit *c)
{
    int r;

    if (c->w->session != NULL)
        upload_session_committed(c->w->session);
    {
        VS_LOCK_SCOPE(&c->inode->lock);
        if (c->inode->version < c->answer.attr.version)
            c->inode->version = c->answer.attr.version;
    }
    commit_release_rest(c);
    if (c->content.flushed || c->is_partial || c->w->partial.has_refused)
        partial_mark(c->fs, c->inode->ino, c->w, !c->content.flushed);
    {
        VS_LOCK_SCOPE(&c->w->lock);
        c->w->own_version = c->answer.attr.version;
        c->w->has_only_added = c->has_only_added;
        c->w->seal_ns = c->seal_ns;
    }
    trash_keeper_note_replaced(c->fs->trash);
    content_replaced(c->fs->meta, c->inode->ino, c->answer.attr.version);
    r = commit_rebase(c);
    orphan_lost_name(c->fs, &c->answer.replaced);
    if (c->released_count > 0 && c->fs->collect != NULL)
        collect_wake(c->fs->collect);
    /* A file that is still being written is described after its last commit, or after a crash. */
    if ((c->answer.attr.flags & NS_F_MEDIA_DUE) && c->how != WFILE_CHECKPOINT)
        media_worker_add(c->fs->media, c->inode->ino, c->answer.attr.version, c->start_ms,
                         c->chunk_count);
    return r;
}

int commit_run_all(struct commit *c)
{
    int r = commit_make_content(c);
    unsigned section;

    if (r < 0)
        return r;
    /* The section lasts until no thread of this process can learn of the old version any more. */
    section = read_section_enter();
    r = commit_enter(c);
    if (r == 0 && !c->unlinked)
        r = commit_applied(c);
    read_section_leave(section);
    return r;
}
