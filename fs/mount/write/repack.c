/* repack: a commit of a write state of its own, in which the whole file is one run. */
#include "fs/mount/write/repack.h"
#include "common/base/assert.h"
#include "common/base/err.h"
#include "fs/mount/jobs/media_worker.h"
#include "fs/mount/read/checksums.h"
#include "fs/mount/read/held.h"
#include "fs/mount/trash/keeper/fingerprint.h"
#include "fs/mount/trash/keeper/open_writers.h"
#include "fs/mount/write/commit.h"
#include "fs/mount/write/pieces.h"
#include "ingest/cut/cut_plan.h"
#include "meta/names/read_section.h"

#define CHUNKS_TOLERATED 4 /* more than twice those of a copy; a few cost nothing */

static bool is_fragmented(const struct inode *i, const struct content *c, uint64_t chunk_count)
{
    return i->staged_bytes > c->size / 2 ||
           chunk_count > 2 * (c->size / CUT_TARGET_BYTES) + CHUNKS_TOLERATED;
}

/* A file that grows now and then must not be stored again for each few pieces, unless it is
 * small. One piece is the usual end of a file. */
static bool pays_for_pieces(const struct content *c, uint64_t pieces)
{
    return pieces > 1 && c->size <= (pieces - 1) * PIECE_BYTES_MAX;
}

bool repack_may_pay(const struct inode *i, const struct content *c)
{
    if (c->kind != NS_CONTENT_CHUNKS || c->head.has_sha || c->head.hole_count > 0)
        return false;
    return is_fragmented(i, c, c->head.chunk_count) ||
           pays_for_pieces(c, c->head.chunk_count - c->head.cuts_interior);
}

static bool repack_pays(const struct inode *i, struct wfile *w)
{
    size_t pieces;

    if (!repack_may_pay(i, w->base) || wfile_load_chunks(w) < 0)
        return false;
    pieces = pieces_count(w->base_chunks, w->base_chunk_count);
    return pays_for_pieces(w->base, pieces) ||
           is_fragmented(i, w->base, w->base_chunk_count - pieces);
}

bool repack_is_plain(const struct vsfs *fs, uint8_t kind)
{
    return fs->key != NULL && kind == NS_CONTENT_INLINE;
}

static bool inline_has_sha(const struct content *c, const uint8_t sha[VS_SHA256_BYTES])
{
    uint8_t own[VS_SHA256_BYTES];

    vs_sha256(c->inline_bytes, (size_t)c->size, own);
    return memcmp(own, sha, sizeof(own)) == 0;
}

/* Return the least number of fragments that one of these chunks may lose. */
static unsigned least_parity(const struct mf_chunk *chunks, size_t count)
{
    unsigned least = UINT8_MAX;

    for (size_t k = 0; k < count; k++)
        least = chunks[k].red.m < least ? chunks[k].red.m : least;
    return least;
}

static bool has_less_parity(const struct commit *c)
{
    const struct wfile *w = c->w;

    return w->base->kind == NS_CONTENT_CHUNKS &&
           least_parity(c->chunks, c->chunk_count) <
               least_parity(w->base_chunks, w->base_chunk_count);
}

static bool has_same_bytes(const struct commit *c)
{
    const struct wfile *w = c->w;
    const struct crypt_key *key = c->fs->key;
    uint8_t old_sha[VS_SHA256_BYTES];
    uint32_t old_crc, new_crc;
    const int r = checksum_of_file(key, &w->base->head, old_sha);

    if (r < 0)
        return false;
    if (r == 1 && c->sha != NULL)
        return memcmp(old_sha, c->sha, VS_SHA256_BYTES) == 0;
    return checksum_of_chunks(key, c->chunks, c->chunk_count, &new_crc) == 0 &&
           checksum_of_chunks(key, w->base_chunks, w->base_chunk_count, &old_crc) == 0 &&
           new_crc == old_crc;
}

/* The old chunks are deleted, so the new ones must be at least as safe, unless the old ones cannot
 * be read. */
static int repack_check(const struct commit *c)
{
    const bool is_repair = c->repack->read != NULL;
    const struct wfile *w = c->w;
    int r;

    VS_ASSERT(c->content.size == w->base->size);
    VS_ASSERT(is_repair || c->content.data_bytes == w->base->size);
    if (is_repair && !has_same_bytes(c))
        return -EILSEQ;
    if (!is_repair && (c->sha == NULL || has_less_parity(c)))
        return -EAGAIN;
    VS_ASSERT(w->base->kind != NS_CONTENT_INLINE || inline_has_sha(w->base, c->sha));
    r = open_writers_elsewhere(c->fs, c->inode->ino);
    return r > 0 ? -EBUSY : r;
}

static int repack_enter(struct commit *c)
{
    struct inode *i = c->inode;
    struct ns_entry e = { .kind = NS_E_SWAP,
                          .ino = i->ino,
                          .flags = NS_SWAP_REPACK,
                          .base_version = c->w->base->version,
                          .keep_times = true,
                          .content = c->content };
    int r;

    if (c->w->base->kind == NS_CONTENT_INLINE) { /* NS_SWAP_REPACK only exchanges chunks. */
        e.flags = NS_SWAP_CONTINUES;
        e.content.flushed = c->w->marked_complete;
    }
    VS_LOCK_SCOPE(&i->names); /* A new writer loads its base after the entry. */
    if (inode_state(i).has_wfile)
        return -EBUSY;
    r = vsfs_change(c->fs, &e, &c->answer);
    if (r < 0)
        return r;
    c->applied = true;
    i->staged_bytes = 0;
    upload_session_committed(c->w->session);
    {
        VS_LOCK_SCOPE(&i->lock);
        if (i->version < c->answer.attr.version)
            i->version = c->answer.attr.version;
    }
    commit_release_rest(c);
    content_replaced(c->fs->meta, i->ino, c->answer.attr.version);
    return 0;
}

static int repack_commit(struct vsfs *fs, struct inode *i, struct wfile *w, struct repack *p)
{
    struct commit c = {
        .fs = fs, .inode = i, .w = w, .how = WFILE_RELEASE, .size = w->size, .repack = p
    };
    int r = commit_make_content(&c);

    if (r == 0)
        r = repack_check(&c);
    if (r == 0) {
        const unsigned section = read_section_enter();

        r = repack_enter(&c);
        read_section_leave(section);
    }
    if (r == 0)
        media_worker_add(fs->media, i->ino, c.answer.attr.version, c.start_ms, c.chunk_count);
    commit_close(&c);
    return r < 0 ? r : 1;
}

static bool is_due(struct vsfs *fs, struct inode *i, struct wfile *w, const struct repack *p)
{
    if (p->read != NULL)
        return w->base->kind == NS_CONTENT_CHUNKS;
    if (repack_is_plain(fs, w->base->kind))
        return true;
    return repack_pays(i, w) && partial_is_marked(fs, i->ino) == 0;
}

int repack_run(struct vsfs *fs, struct inode *i, uint64_t version, struct repack *p)
{
    const struct inode_state at = inode_state(i);
    struct ns_attr attr;
    struct wfile *w;
    int r = at.has_wfile ? -EBUSY : wfile_new_private(fs, i, &w, &attr);

    if (r < 0)
        return r;
    w->marked_complete = attr.flags & NS_F_FLUSHED;
    w->name_len = (uint8_t)at.len;
    memcpy(w->name, at.name, at.len);
    if (attr.version != version)
        r = -ESTALE;
    else if (attr.nlink > 0 && is_due(fs, i, w, p))
        r = repack_commit(fs, i, w, p);
    wfile_put(w);
    if (r == 1 && fs->collect != NULL)
        collect_wake(fs->collect);
    return r;
}

static bool is_repack_of(const struct crypt_key *key, const struct content *old,
                         const struct content *c, uint32_t flags)
{
    uint8_t sha[VS_SHA256_BYTES];

    if (c->version != old->version + 1)
        return false;
    if (old->kind != NS_CONTENT_INLINE)
        return (flags & NS_F_REPACKED) != 0;
    return c->kind == NS_CONTENT_CHUNKS && checksum_of_file(key, &c->head, sha) == 1 &&
           inline_has_sha(old, sha);
}

/* The layers refer to the base only by offsets, and its bytes are the same. */
bool repack_follow(struct vsfs *fs, struct inode *i, struct wfile *w)
{
    struct content *base, *old_base = w->base, *before;
    struct ns_attr attr;

    if (old_base == NULL || content_load_wait(fs->meta, i->ino, &base, &attr) < 0)
        return false;
    if (!is_repack_of(fs->key, old_base, base, attr.flags)) {
        content_put(base);
        return false;
    }
    VS_ASSERT(base->size == old_base->size);
    free(vs_take(&w->base_chunks));
    w->base_chunk_count = 0;
    {
        VS_LOCK_SCOPE(&i->lock);
        before = wfile_inode_content(i, base, false);
        VS_LOCK_SCOPE(&w->lock);
        w->base = base;
        w->partial.copied_end = 0;
        w->partial.tail_hashes_base = false;
        w->epoch++;
    }
    content_put(old_base);
    content_put(before);
    return true;
}
