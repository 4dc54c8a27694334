/* file_info: collects the facts about a file. */
#include "fs/mount/tree/file_info.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/hex.h"
#include "fs/mount/inode/inode_table.h"
#include "fs/mount/read/checksums.h"
#include "fs/mount/write/wfile.h"
#include "meta/inventory/frag_lists.h"
#include "meta/inventory/step.h"
#include "meta/model/chunk_sums.h"
#include "sched/fetch/plain.h"
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#define FILE_INFO_TRIES_MAX 4  /* number of tries if the file is rewritten meanwhile */
#define READ_CHUNKS_MAX     64 /* chunks that are read from a bucket at once */

static enum file_chunk_state file_info_judge(struct frag_lists *lists, const struct vs_id *id,
                                             const struct place_value *v)
{
    switch (frag_lists_judge(lists, id, v)) {
    case CHUNK_WHOLE:
        return FILE_CHUNK_STORED;
    case CHUNK_WEAK:
    case CHUNK_DEGRADED:
        return FILE_CHUNK_DEGRADED;
    case CHUNK_LOST:
        return frag_lists_returns(lists, id, v) ? FILE_CHUNK_AWAY : FILE_CHUNK_LOST;
    }
    return FILE_CHUNK_LOST;
}

/* A chunk has `unreadable` fragments that are listed but cannot be read. */
static void file_info_discount(struct file_info *i, struct frag_lists *lists, size_t n,
                               unsigned unreadable)
{
    const struct place_value *v = &i->places[n];

    if (unreadable > 0 && i->states[n] < FILE_CHUNK_AWAY)
        i->states[n] = frag_lists_count(lists, &i->chunks[n].id, v) < v->red.k + unreadable
                           ? FILE_CHUNK_AWAY
                           : FILE_CHUNK_DEGRADED;
}

/* Read one byte of each fragment that a bucket has of the chunks [from, from + count). A failure is
 * counted in unreadable[chunk - from]. */
static int file_info_read_bucket(const struct file_info *i, const struct frag_list *bucket,
                                 size_t from, unsigned count, uint8_t *unreadable)
{
    struct frag_key keys[READ_CHUNKS_MAX];
    struct frag_origin origins[READ_CHUNKS_MAX];
    int status[READ_CHUNKS_MAX], r;
    unsigned chunk_of[READ_CHUNKS_MAX], asked = 0;

    for (unsigned n = 0; n < count; n++) {
        const struct place_value *v = &i->places[from + n];

        for (unsigned f = 0; v->state == PLACE_LIVE && f < (unsigned)v->red.k + v->red.m; f++) {
            if (v->frag[f].node != bucket->node)
                continue;
            keys[asked] =
                (struct frag_key){ i->chunks[from + n].id, (uint8_t)f, v->frag[f].generation };
            chunk_of[asked++] = n;
            break; /* A node has one fragment of a chunk. */
        }
    }
    r = collect_stat(bucket->store, keys, asked, origins, status);
    for (unsigned k = 0; r == 0 && k < asked; k++)
        unreadable[chunk_of[k]] += status[k] < 0 && status[k] != -ENOENT;
    return r;
}

/* Correct the states of the chunks by what the buckets can read; `all`: not only failing ones. */
static int file_info_read_buckets(struct vsfs *fs, struct file_info *i, struct frag_lists *lists,
                                  bool all)
{
    int r = 0;

    for (size_t from = 0; r == 0 && from < i->chunk_count; from += READ_CHUNKS_MAX) {
        size_t left = i->chunk_count - from;
        unsigned count = left < READ_CHUNKS_MAX ? (unsigned)left : READ_CHUNKS_MAX;
        uint8_t unreadable[READ_CHUNKS_MAX] = { 0 };

        for (unsigned s = 0; r == 0 && s < lists->count; s++) {
            const struct frag_list *list = &lists->list[s];
            struct store_health h;

            store_set_health(&fs->stores, s, &h);
            if (list->is_bucket && list->store != NULL && (all || h.is_failing))
                r = file_info_read_bucket(i, list, from, count, unreadable);
        }
        for (unsigned n = 0; n < count; n++)
            file_info_discount(i, lists, from + n, unreadable[n]);
    }
    return r;
}

/* Read the registers of the chunks [from, from + count), and count the remaining fragments of
 * each. */
static int file_info_batch(struct vsfs *fs, struct file_info *i, struct frag_lists *lists,
                           struct meta_reg *regs, size_t from, uint32_t count)
{
    struct meta_req req = { .op = META_REG_READ, .regs = regs };
    int r = 0;

    for (uint32_t n = 0; n < count; n++)
        if (!vs_id_is_zero(&i->chunks[from + n].id))
            regs[req.reg_count++] = (struct meta_reg){ .id = i->chunks[from + n].id };
    if (req.reg_count > 0)
        r = meta_call(fs->meta, &req);
    frag_lists_forget(lists);
    for (uint32_t n = 0, at = 0; n < count; n++) {
        struct place_value *v = &i->places[from + n];

        if (vs_id_is_zero(&i->chunks[from + n].id))
            continue;
        if (r == 0) {
            if (regs[at].status < 0 ||
                place_value_decode(regs[at].current.data, regs[at].current.len, v) < 0 ||
                v->chunk_bytes != plain_stored(&i->chunks[from + n]).bytes)
                v->state = PLACE_TOMB;
            i->states[from + n] = (uint8_t)file_info_judge(lists, &regs[at].id, v);
        }
        vs_buf_close(&regs[at++].current);
    }
    return r;
}

static int file_info_places(struct vsfs *fs, struct file_info *i, unsigned want)
{
    VS_AUTO_FREE struct meta_reg *regs = calloc(META_REGISTER_BATCH_MAX, sizeof(*regs));
    struct frag_lists lists;
    size_t page = i->chunk_count;
    int r;

    i->places = calloc(i->chunk_count + 1, sizeof(*i->places));
    i->states = calloc(i->chunk_count + 1, sizeof(*i->states));
    if (regs == NULL || i->places == NULL || i->states == NULL)
        return -ENOMEM;
    if (page < FRAG_LISTS_PAGE_MIN)
        page = FRAG_LISTS_PAGE_MIN;
    r = frag_lists_open(&lists, &fs->stores,
                        page < FRAG_LISTS_PAGE_MAX ? (uint32_t)page : FRAG_LISTS_PAGE_MAX);
    lists.from_memory = (want & FILE_INFO_CHECKED) != FILE_INFO_CHECKED;
    for (size_t from = 0; r == 0 && from < i->chunk_count; from += META_REGISTER_BATCH_MAX) {
        size_t left = i->chunk_count - from;

        r = file_info_batch(fs, i, &lists, regs, from,
                            left < META_REGISTER_BATCH_MAX ? (uint32_t)left
                                                           : META_REGISTER_BATCH_MAX);
    }
    if (r == 0 && !lists.from_memory)
        r = file_info_read_buckets(fs, i, &lists, (want & FILE_INFO_READ) == FILE_INFO_READ);
    for (size_t n = 0; n < i->chunk_count; n++) {
        i->lost += i->states[n] >= FILE_CHUNK_AWAY;
        i->degraded += i->states[n] == FILE_CHUNK_DEGRADED;
    }
    frag_lists_close(&lists);
    return r;
}

static void file_info_stored_as(struct file_info *i)
{
    char text[24];

    i->stored_as[0] = '\0';
    for (size_t n = 0; n < i->chunk_count; n++) {
        if (vs_id_is_zero(&i->chunks[n].id))
            continue;
        vs_redundancy_to_text(i->places != NULL && i->places[n].state == PLACE_LIVE
                                  ? &i->places[n].red
                                  : &i->chunks[n].red,
                              text);
        if (i->stored_as[0] == '\0')
            snprintf(i->stored_as, sizeof(i->stored_as), "%s", text);
        else if (strcmp(i->stored_as, text) != 0)
            snprintf(i->stored_as, sizeof(i->stored_as), "mixed");
    }
    if (i->stored_as[0] == '\0')
        snprintf(i->stored_as, sizeof(i->stored_as), "metadata");
}

/* The inode has the size at the time of writing, which a change of scheme does not update. */
static void file_info_stored_bytes(struct file_info *i)
{
    uint64_t sum = 0;

    for (size_t n = 0; n < i->chunk_count; n++) {
        if (i->places[n].state == PLACE_LIVE)
            sum += chunk_set_of(&i->places[n]).stored_bytes;
        else if (!vs_id_is_zero(&i->chunks[n].id))
            return;
    }
    if (i->chunk_count > 0)
        i->attr.stored_bytes = sum;
}

static int file_info_media(struct vsfs *fs, struct file_info *i)
{
    struct meta_req req = { .op = META_MEDIA, .ino = i->attr.ino };
    int r = meta_call(fs->meta, &req);

    if (r == 0)
        i->media_there = mf_media_decode(req.bytes.data, req.bytes.len, &i->media) == 0;
    vs_buf_close(&req.bytes);
    return r == -ENODATA ? 0 : r;
}

bool file_is_uploading(struct vsfs *fs, uint64_t ino, struct ns_attr *provisional)
{
    struct inode *in = inode_find(fs->inodes, ino);
    bool uploading;

    if (in == NULL)
        return false;
    uploading = wfile_dirty(in);
    {
        VS_LOCK_SCOPE(&in->lock);
        if (in->provisional) {
            *provisional = in->attr;
            provisional->ino = ino;
            uploading = true;
        }
    }
    inode_put(fs->inodes, in);
    return uploading;
}

/* Read the stored version of a file. */
static int file_info_read(struct vsfs *fs, uint64_t ino, unsigned want, struct file_info *ret)
{
    struct content *c = NULL;
    int r = content_load_wait(fs->meta, ino, &c, &ret->attr);

    if (r == 0 && !S_ISREG(ret->attr.mode))
        r = S_ISDIR(ret->attr.mode) ? -EISDIR : -ENODATA;
    if (r == 0 && c->kind == NS_CONTENT_CHUNKS) {
        ret->head = c->head; /* The copy has no segments, because these belong to the content. */
        ret->head.segments = NULL;
        ret->head.segment_count = 0;
        r = checksum_of_file(fs->key, &c->head, ret->sha256);
        ret->has_sha = r == 1;
        if (r >= 0)
            r = want != 0 ? content_chunks_wait(c, &ret->chunks, &ret->chunk_count) : 0;
    }
    if (r == 0 && c->kind != NS_CONTENT_CHUNKS) {
        ret->has_sha = true;
        vs_sha256(c->inline_bytes, (size_t)c->size, ret->sha256);
    }
    content_put(c);
    if (r == 0 && (want & FILE_INFO_PLACES) != 0)
        r = file_info_places(fs, ret, want);
    if (r == 0 && ret->places != NULL)
        file_info_stored_bytes(ret);
    if (r == 0) {
        file_info_stored_as(ret);
        r = file_info_media(fs, ret);
    }
    return r;
}

/* Say whether the file got new content since it was read. Then its old chunks are being deleted,
 * and seem to be lost. */
static bool file_info_is_old(struct vsfs *fs, const struct file_info *i)
{
    struct meta_req req = { .op = META_GETATTR, .ino = i->attr.ino };

    return meta_call(fs->meta, &req) == 0 && req.attr.version != i->attr.version;
}

bool file_info_is_current(struct vsfs *fs, const struct file_info *i)
{
    struct meta_req req = { .op = META_GETATTR, .ino = i->attr.ino };

    return meta_call(fs->meta, &req) == 0 && req.attr.version == i->attr.version;
}

int file_info_load(struct vsfs *fs, uint64_t ino, unsigned want, struct file_info *ret)
{
    int r = 0;

    for (unsigned tries = 0; tries < FILE_INFO_TRIES_MAX; tries++) {
        *ret = (struct file_info){ .uploading = false };
        ret->uploading = file_is_uploading(fs, ino, &ret->attr);
        if (ret->attr.ino != 0) { /* The file is not committed yet, so nothing else is known. */
            snprintf(ret->stored_as, sizeof(ret->stored_as), "metadata");
            return 0;
        }
        r = file_info_read(fs, ino, want, ret);
        if (r == -EISDIR || r == -ENODATA || ret->attr.ino == 0)
            break;
        if ((r == 0 && ret->lost == 0 && ret->degraded == 0) || !file_info_is_old(fs, ret))
            break;
        if (tries + 1 < FILE_INFO_TRIES_MAX)
            file_info_close(ret);
    }
    if (r == -ESTALE && file_info_is_current(fs, ret)) /* A segment is missing. */
        r = -VS_ECORRUPT;
    if (r < 0)
        file_info_close(ret);
    return r;
}

void file_info_close(struct file_info *i)
{
    mf_media_close(&i->media);
    free(i->chunks);
    free(i->places);
    free(i->states);
    i->chunks = NULL;
    i->places = NULL;
    i->states = NULL;
    i->chunk_count = 0;
}

const char *file_info_state(const struct file_info *i)
{
    if (i->uploading)
        return "uploading";
    return i->lost > 0 ? "lost" : i->degraded > 0 ? "degraded" : "stored";
}

static struct vs_json *file_info_cuts(const struct file_info *i)
{
    struct vs_json *cuts = vs_json_object();

    vs_json_set_u64(cuts, "interior", i->head.cuts_interior);
    vs_json_set_u64(cuts, "at_keyframe", i->head.cuts_at_keyframe);
    vs_json_set_u64(cuts, "by_size", i->head.cuts_by_size);
    return cuts;
}

struct vs_json *file_info_json(struct vsfs *fs, const struct file_info *i)
{
    struct vs_json *j = vs_json_object();
    char sha[2 * VS_SHA256_BYTES + 1];

    (void)fs;
    vs_json_set_u64(j, "inode", i->attr.ino);
    vs_json_set_u64(j, "size", i->attr.size);
    vs_json_set_text(j, "state", file_info_state(i));
    vs_json_set_u64(j, "chunks", i->head.chunk_count);
    vs_json_set_u64(j, "chunks_degraded", i->degraded);
    vs_json_set_u64(j, "chunks_lost", i->lost);
    vs_json_set(j, "cuts", file_info_cuts(i));
    if (i->media_there && i->media.container[0] != '\0') { /* Otherwise the file is no video. */
        vs_json_set_text(j, "container", i->media.container);
        vs_json_set_u64(j, "duration_ms", i->media.duration_ms);
        vs_json_set_u64(j, "bitrate_bps", i->media.bitrate_bps);
        vs_json_set_u64(j, "probe_ranges", i->media.probe_pack_count);
        vs_json_set_u64(j, "probe_chunk_bytes", i->media.probe_chunk.chunk.bytes);
        vs_json_set_u64(j, "index_ranges", i->media.index_range_count);
        vs_json_set_u64(j, "streams", i->media.stream_count);
        vs_json_set_bool(j, "time_map", i->media.chunk_start_count > 0);
    } else {
        vs_json_set_null(j, "container");
    }
    if (i->has_sha) {
        vs_hex(i->sha256, VS_SHA256_BYTES, sha);
        vs_json_set_text(j, "sha256", sha);
    } else {
        vs_json_set_null(j, "sha256");
    }
    vs_json_set_text(j, "stored_as", i->stored_as);
    vs_json_set_u64(j, "stored_bytes", i->attr.stored_bytes);
    return j;
}
