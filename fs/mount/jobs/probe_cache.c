/* probe_cache: reads the probe ranges of videos, and finds the videos that lack them. */
#include "fs/mount/jobs/probe_cache.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "common/os/worker.h"
#include "fs/mount/read/held.h"
#include "meta/client/tree_walk.h"
#include "meta/names/read_section.h"
#include "sched/disk/chunk_file.h"
#include "sched/fetch/piece.h"
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define PAUSE_NS (10 * VS_NS_PER_MS) /* before each file and directory of the walk */

struct probe_cache {
    struct vsfs *fs;
    struct vs_worker worker;
    /* Only the worker uses the fields from here on. */
    uint64_t videos, skipped, bytes;
};

/* ---- one video ---- */

/* Add the piece that has this offset. *ret_piece is that piece, or the hole there. */
static int piece_add(struct vsfs *fs, struct content *c, uint64_t offset, uint8_t *buffer,
                     struct mf_chunk *ret_piece)
{
    const struct chunk_fetch_env *env = chunk_reader_env(fs->reader);
    struct mf_chunk chunk;
    int64_t r = content_is_replaced(c) ? -ESTALE : content_find_wait(c, offset, &chunk);

    if (r < 0)
        return (int)r;
    *ret_piece = chunk;
    if (vs_id_is_zero(&chunk.id) || piece_find(env, &chunk, offset, ret_piece))
        return 0;
    r = content_read_wait(c, fs->reader, ret_piece->offset, buffer, ret_piece->bytes);
    return r < 0 ? (int)r : piece_keep(env, ret_piece, buffer);
}

int64_t probe_cache_add(struct vsfs *fs, struct content *c, const struct mf_media *media)
{
    VS_AUTO_FREE struct probe_pack *pack = NULL;
    VS_AUTO_FREE uint8_t *buffer = NULL;
    uint64_t at = 0, bytes = 0;

    if (chunk_reader_env(fs->reader)->probes == NULL || media->probe_pack_count == 0)
        return 0;
    pack = probe_pack_new(media, c->size, (uint32_t)getpagesize());
    buffer = malloc(PIECE_BYTES);
    if (pack == NULL || buffer == NULL)
        return -ENOMEM;
    for (unsigned n = 0; n < pack->count; n++) {
        at = at > pack->at[n].offset ? at : pack->at[n].offset;
        while (at < pack->at[n].offset + pack->at[n].bytes) {
            unsigned section = read_section_enter();
            struct mf_chunk piece;
            int r = piece_add(fs, c, at, buffer, &piece);

            read_section_leave(section);
            if (r < 0)
                return r;
            at = piece.offset + piece.bytes;
            bytes += vs_id_is_zero(&piece.id) ? 0 : CHUNK_FILE_HEAD_BYTES + piece.bytes;
        }
    }
    return (int64_t)bytes;
}

/* ---- the walk ---- */

/* -ECANCELED: the mount stops. */
static int walk_pause(struct probe_cache *p)
{
    return vs_worker_sleep(&p->worker, PAUSE_NS) ? 0 : -ECANCELED;
}

static struct disk_cache_stats walk_stats(const struct probe_cache *p)
{
    struct disk_cache_stats stats;

    disk_cache_get_stats(chunk_reader_env(p->fs->reader)->probes, &stats);
    return stats;
}

static int64_t walk_video(struct vsfs *fs, uint64_t ino)
{
    struct meta_req req = { .op = META_MEDIA, .ino = ino };
    struct mf_media media = { 0 };
    struct content *c = NULL;
    int64_t r = meta_call(fs->meta, &req);

    if (r == 0)
        r = mf_media_decode(req.bytes.data, req.bytes.len, &media);
    vs_buf_close(&req.bytes);
    if (r < 0)
        return r;
    if (media.probe_pack_count > 0)
        r = content_load_wait(fs->meta, ino, &c, NULL);
    if (c != NULL && c->kind == NS_CONTENT_CHUNKS)
        r = probe_cache_add(fs, c, &media);
    content_put(c);
    mf_media_close(&media);
    return r;
}

static int walk_name(void *arg, struct tree_walk_entry *entry)
{
    struct probe_cache *p = arg;
    const struct ns_dirent *e = entry->dirent;
    struct disk_cache_stats stats;
    int64_t r;

    if (S_ISDIR(e->attr.mode))
        return walk_pause(p);
    if (!S_ISREG(e->attr.mode) || e->attr.content != NS_CONTENT_CHUNKS)
        return 0;
    if (walk_pause(p) < 0)
        return -ECANCELED;
    /* One more video must not evict those that this walk has seen, or each walk would read all. */
    stats = walk_stats(p);
    if (stats.has_failed || p->bytes + PROBE_PACK_BYTES_MAX > stats.bytes_max)
        return stats.has_failed ? -EIO : -ENOSPC;
    r = walk_video(p->fs, e->attr.ino);
    p->videos += r > 0;
    p->bytes += r > 0 ? (uint64_t)r : 0;
    p->skipped += r < 0 && r != -ENOENT && r != -ENODATA && r != -ESTALE;
    return 0;
}

static int walk(struct probe_cache *p)
{
    const struct tree_walk library = {
        .meta = p->fs->meta, .with_attr = true, .visit = walk_name, .arg = p
    };
    int r = 0;

    while (r == 0 && !walk_stats(p).is_listed)
        r = walk_pause(p);
    return r < 0 ? r : tree_walk_run(&library, NS_INO_ROOT);
}

static void walk_run(struct vs_worker *w)
{
    struct probe_cache *p = vs_container_of(w, struct probe_cache, worker);
    const char *path = p->fs->opt.cache_dir;
    int r = walk(p);

    if (r == 0)
        vs_info("read cache %s: it has the probe data of %llu videos; %llu could not be read", path,
                (unsigned long long)p->videos, (unsigned long long)p->skipped);
    else if (r != -ECANCELED)
        vs_warn("read cache %s: %s after the probe data of %llu videos -> scans of the others wake "
                "their disks; %s",
                path, r == -ENOSPC ? "it is full" : vs_err_text(r), (unsigned long long)p->videos,
                r == -ENOSPC ? "raise --cache-size, or free some space"
                             : "the next mount continues");
}

/* ---- start and stop ---- */

int probe_cache_start(struct probe_cache **ret, struct vsfs *fs)
{
    struct probe_cache *p;

    *ret = NULL;
    if (fs->reader == NULL || chunk_reader_env(fs->reader)->probes == NULL)
        return 0;
    p = calloc(1, sizeof(*p));
    if (p == NULL)
        return -ENOMEM;
    p->fs = fs;
    vs_worker_start(&p->worker, "vs-probes", 0, VS_WORKER_NEVER, walk_run);
    *ret = p;
    return 0;
}

void probe_cache_stop(struct probe_cache *p)
{
    if (p == NULL)
        return;
    vs_worker_stop(&p->worker);
    free(p);
}
