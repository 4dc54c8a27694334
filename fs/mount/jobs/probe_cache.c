/* probe_cache: reads the probe ranges of videos, and finds the videos that lack them. */
#include "fs/mount/jobs/probe_cache.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "common/os/worker.h"
#include "fs/mount/folders/setting.h"
#include "fs/mount/inode/inode_table.h"
#include "fs/mount/jobs/companion.h"
#include "fs/mount/read/held.h"
#include "meta/client/tree_walk.h"
#include "meta/names/read_section.h"
#include "sched/disk/chunk_file.h"
#include "sched/fetch/piece.h"
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define PAUSE_NS (10 * VS_NS_PER_MS) /* before each file and directory of the walk */
#define CLIP_MS  60000               /* A shorter video is a clip. */

struct probe_cache {
    struct vsfs *fs;
    struct vs_worker worker;
    /* Only the worker uses the fields from here on. */
    uint64_t videos, skipped, bytes;
    bool has_clips, is_adding_clips; /* They get a second walk, after all else. */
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

/* Add the missing pieces from *at up to `end`, and advance *at past the last. Returns the bytes
 * that all of them take in the cache. */
static int64_t range_add(struct vsfs *fs, struct content *c, uint64_t *at, uint64_t end)
{
    VS_AUTO_FREE uint8_t *buffer = malloc(PIECE_BYTES);
    uint64_t bytes = 0;

    if (buffer == NULL)
        return -ENOMEM;
    while (*at < end) {
        unsigned section = read_section_enter();
        struct mf_chunk piece;
        int r = piece_add(fs, c, *at, buffer, &piece);

        read_section_leave(section);
        if (r < 0)
            return r;
        *at = piece.offset + piece.bytes;
        bytes += vs_id_is_zero(&piece.id) ? 0 : CHUNK_FILE_HEAD_BYTES + piece.bytes;
    }
    return (int64_t)bytes;
}

static int64_t video_add(struct vsfs *fs, struct content *c, const struct mf_media *media)
{
    VS_AUTO_FREE struct probe_pack *pack = probe_pack_new(media, c->size, (uint32_t)getpagesize());
    uint64_t at = 0;
    int64_t bytes = 0;

    if (pack == NULL)
        return -ENOMEM;
    for (unsigned n = 0; n < pack->count; n++) {
        int64_t r;

        at = at > pack->at[n].offset ? at : pack->at[n].offset;
        r = range_add(fs, c, &at, pack->at[n].offset + pack->at[n].bytes);
        if (r < 0)
            return r;
        bytes += r;
    }
    return bytes;
}

static int64_t companion_add(struct vsfs *fs, struct content *c)
{
    uint64_t at = 0;

    return c->size <= COMPANION_BYTES_MAX ? range_add(fs, c, &at, c->size) : 0;
}

/* A duration of 0 is unknown. */
static bool is_clip(const struct mf_media *media)
{
    return media->duration_ms > 0 && media->duration_ms < CLIP_MS;
}

static struct disk_cache_stats cache_stats(const struct vsfs *fs)
{
    struct disk_cache_stats stats;

    disk_cache_get_stats(chunk_reader_env(fs->reader)->probes, &stats);
    return stats;
}

static bool has_space_for_clips(const struct vsfs *fs)
{
    const struct disk_cache_stats stats = cache_stats(fs);

    return stats.is_listed && stats.bytes + stats.queued_bytes < stats.bytes_max / 2;
}

void probe_cache_add(struct vsfs *fs, struct content *c, const struct mf_media *media)
{
    struct inode_state at = { .parent = 0 };
    struct inode *i;

    if (chunk_reader_env(fs->reader)->probes == NULL)
        return;
    i = inode_find(fs->inodes, c->ino);
    if (i != NULL)
        at = inode_state(i);
    inode_put(fs->inodes, i);
    if (folder_writes_home(fs->meta, at.parent))
        return;
    if (companion_is(fs->meta, at.parent, at.name, at.len))
        (void)companion_add(fs, c);
    else if (media->probe_pack_count > 0 && (!is_clip(media) || has_space_for_clips(fs)))
        (void)video_add(fs, c, media);
}

/* ---- the walk ---- */

/* -ECANCELED: the mount stops. */
static int walk_pause(struct probe_cache *p)
{
    return vs_worker_sleep(&p->worker, PAUSE_NS) ? 0 : -ECANCELED;
}

static int64_t walk_companion(struct vsfs *fs, uint64_t ino)
{
    struct content *c = NULL;
    int64_t r = content_load_wait(fs->meta, ino, &c, NULL);

    if (r == 0 && c->kind == NS_CONTENT_CHUNKS)
        r = companion_add(fs, c);
    content_put(c);
    return r;
}

static int64_t walk_video(struct probe_cache *p, uint64_t ino)
{
    struct vsfs *fs = p->fs;
    struct meta_req req = { .op = META_MEDIA, .ino = ino };
    struct mf_media media = { 0 };
    struct content *c = NULL;
    int64_t r = meta_call(fs->meta, &req);

    if (r == 0)
        r = mf_media_decode(req.bytes.data, req.bytes.len, &media);
    vs_buf_close(&req.bytes);
    if (r < 0)
        return r;
    p->has_clips = p->has_clips || is_clip(&media);
    if (media.probe_pack_count > 0 && is_clip(&media) == p->is_adding_clips)
        r = content_load_wait(fs->meta, ino, &c, NULL);
    if (c != NULL && c->kind == NS_CONTENT_CHUNKS)
        r = video_add(fs, c, &media);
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

    if (S_ISDIR(e->attr.mode)) {
        entry->is_pruned = folder_writes_home(p->fs->meta, e->attr.ino);
        return walk_pause(p);
    }
    if (!S_ISREG(e->attr.mode) || e->attr.content != NS_CONTENT_CHUNKS)
        return 0;
    if (walk_pause(p) < 0)
        return -ECANCELED;
    /* One more video must not evict those that this walk has seen, or each walk would read all. */
    stats = cache_stats(p->fs);
    if (p->is_adding_clips && p->bytes >= stats.bytes_max / 2)
        return 1; /* This ends the walk. */
    if (stats.has_failed || p->bytes + PROBE_PACK_BYTES_MAX > stats.bytes_max)
        return stats.has_failed ? -EIO : -ENOSPC;
    if (companion_is(p->fs->meta, entry->dir, e->name, e->name_len)) {
        r = p->is_adding_clips ? 0 : walk_companion(p->fs, e->attr.ino);
    } else {
        r = walk_video(p, e->attr.ino);
        p->videos += r > 0;
    }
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

    while (r == 0 && !cache_stats(p->fs).is_listed)
        r = walk_pause(p);
    if (r == 0)
        r = tree_walk_run(&library, NS_INO_ROOT);
    p->is_adding_clips = true;
    if (r == 0 && p->has_clips)
        r = tree_walk_run(&library, NS_INO_ROOT);
    return r < 0 ? r : 0;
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
