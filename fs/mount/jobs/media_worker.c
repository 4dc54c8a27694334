/* media_worker: makes media descriptions in the background. */
#include "fs/mount/jobs/media_worker.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "common/os/thread.h"
#include "fs/mount/inode/inode_table.h"
#include "fs/mount/jobs/media_map.h"
#include "fs/mount/jobs/probe_cache.h"
#include "fs/mount/jobs/probe_chunk.h"
#include "fs/mount/read/held.h"
#include "fs/mount/trash/keeper/trash_keeper.h"
#include "meta/fence/id_fence.h"
#include "meta/names/read_section.h"
#include <string.h>

/* A file that is committed again and again, as by appends, is described once in this time. */
#define REPEAT_PAUSE_NS      VS_NS_PER_S
#define REPEATS_UNPAUSED_MAX 2

struct media_item {
    uint64_t ino, version; /* `version` is 0 for the current one */
    uint32_t *start_ms;    /* owned by this struct; may be NULL */
    size_t count;
    struct vs_list link;
};

struct media_worker {
    struct vsfs *fs;
    struct probe_cache *probes; /* adds the videos that are described already; may be NULL */
    struct vs_job job;
    pthread_mutex_t lock; /* guards the fields below */
    pthread_cond_t idle;  /* signalled when `working` becomes false */
    pthread_cond_t urged; /* signalled when a pause must end */
    struct vs_list queue; /* struct media_item, linked by `link` */
    unsigned queued;
    /* whether the metadata must be scanned, because some files without a description are not in the
     * queue */
    bool must_scan;
    bool working; /* whether `job` is submitted or runs */
    bool stop;
    unsigned idle_waiters;
    /* The file that was described last, how often in a row, and when its pause ends. */
    uint64_t last_ino;
    unsigned last_repeats;
    int64_t last_pause_end_ns;
};

static void media_item_free(struct media_item *item)
{
    free(item->start_ms);
    free(item);
}

/* ---- describing one file ---- */

struct media_reader {
    struct vsfs *fs;
    struct content *content;
    int failed; /* errno of a failed read, which makes the result of the probe useless; or 0 */
};

static int64_t media_read(void *arg, uint64_t offset, void *dst, size_t len)
{
    struct media_reader *mr = arg;
    /* Each read has its own section, because probing a film can take minutes. */
    unsigned section = read_section_enter();
    int64_t n = -ESTALE;

    if (!content_is_replaced(mr->content))
        n = content_read_wait(mr->content, mr->fs->reader, offset, dst, len);
    read_section_leave(section);
    if (n < 0)
        mr->failed = (int)n;
    return n;
}

/* Make libavformat examine the file. If the child process fails, the file counts as no video. */
static int media_probe(struct vsfs *fs, struct content *c, struct cutter_probe_result *ret)
{
    struct media_reader mr = { .fs = fs, .content = c };
    struct inode *i = inode_find(fs->inodes, c->ino);
    struct inode_state at = { .len = 0 };
    int r;

    if (i != NULL)
        at = inode_state(i);
    inode_put(fs->inodes, i);
    *ret = (struct cutter_probe_result){ .keyframe_count = 0 };
    /* Only its encryption keeps such a file out of the metadata, where none is examined. */
    if (fs->cutter == NULL || (fs->key != NULL && c->size <= NS_INLINE_BYTES_MAX))
        return 0;
    r = cutter_probe(fs->cutter, c->size, media_read, &mr, ret);
    if (mr.failed < 0) {
        if (r == 0)
            cutter_probe_result_close(ret);
        return mr.failed;
    }
    if (r < 0) {
        vs_warn("%.*s: cannot be examined as a video (%s) -> kept without description", (int)at.len,
                at.name, vs_err_text(r));
        *ret = (struct cutter_probe_result){ .keyframe_count = 0 };
    }
    return 0;
}

/* Add the start time of each chunk. */
static int media_times(struct content *c, const struct media_item *item,
                       struct cutter_probe_result *result)
{
    struct mf_media *media = &result->media;
    const uint32_t *known = NULL;
    struct mf_chunk *chunks;
    size_t count;
    int r = content_chunks_wait(c, &chunks, &count);

    if (r < 0)
        return r;
    if (item->version == c->version && item->count == count)
        known = item->start_ms;
    media->chunk_start_ms = calloc(count + 1, sizeof(uint32_t));
    if (media->chunk_start_ms == NULL) {
        r = -ENOMEM;
    } else {
        media_map_build(chunks, count, known, result->keyframes, result->keyframe_count,
                        media->duration_ms, c->size, media->chunk_start_ms);
        media->chunk_start_count = (uint32_t)count;
    }
    free(chunks);
    return r;
}

static int media_store(struct vsfs *fs, const struct content *c, struct mf_media *media,
                       uint64_t session)
{
    struct ns_entry e = {
        .kind = NS_E_MEDIA, .ino = c->ino, .base_version = c->version, .session = session
    };
    struct vs_buf value = { 0 };
    int r = mf_media_encode(media, &value);

    /* The file has terabytes, and its start times do not fit into a journal entry. */
    if (r == -EMSGSIZE) {
        media->chunk_start_count = 0;
        r = mf_media_encode(media, &value);
    }
    if (r == 0) {
        e.value = value.data;
        e.value_len = value.len;
        r = vsfs_change(fs, &e, NULL);
    }
    vs_buf_close(&value);
    return r;
}

/* Store the description together with a probe chunk. False: the film needs none, or it cannot be
 * stored. */
static bool media_store_with_chunk(struct vsfs *fs, struct content *c, struct mf_media *media)
{
    struct upload_session *session = NULL;
    bool is_stored = id_fence_is_open(fs->fence) &&
                     upload_session_new(&session, fs->uploads) == 0 &&
                     probe_chunk_store(fs, c, session, media) == 1 &&
                     media_store(fs, c, media, upload_session_number(session)) == 0;

    if (is_stored)
        upload_session_committed(session);
    else
        media->probe_chunk.range_count = 0;
    upload_session_free(session);
    return is_stored;
}

static int media_describe(struct vsfs *fs, struct content *c, const struct media_item *item)
{
    struct cutter_probe_result result;
    int r = media_probe(fs, c, &result);
    bool is_video;

    if (r < 0)
        return r;
    is_video = result.media.container[0] != '\0';
    if (is_video)
        r = media_times(c, item, &result);
    if (r == 0)
        probe_cache_add(fs, c, &result.media);
    if (r == 0 && !(is_video && media_store_with_chunk(fs, c, &result.media)))
        r = media_store(fs, c, &result.media, 0);
    cutter_probe_result_close(&result);
    return r;
}

static void media_work(struct vsfs *fs, const struct media_item *item)
{
    struct content *c = NULL;
    struct ns_attr attr;
    int r = content_load_wait(fs->meta, item->ino, &c, &attr);

    if (r == 0 && c->kind == NS_CONTENT_CHUNKS &&
        ((attr.flags & NS_F_MEDIA_DUE) || item->version == MEDIA_WORKER_AGAIN))
        r = media_describe(fs, c, item);
    content_put(c);
    trash_keeper_note_replaced(fs->trash);
    if (item->version == MEDIA_WORKER_AGAIN && fs->collect != NULL)
        collect_wake(fs->collect); /* The former probe chunk was released. */
    /* -ESTALE means that the file was replaced, and the newer version is in the queue. */
    if (r < 0 && r != -ENOENT && r != -ESTALE)
        vs_warn("inode %llu: its video description could not be created (%s) -> retried at the "
                "next start",
                (unsigned long long)item->ino, vs_err_text(r));
}

/* ---- the queue of files ---- */

static void media_run(struct vs_job *job);

/* Submit the job if it does not run. The caller holds the lock. */
static void media_wake(struct media_worker *m)
{
    if (m->working || m->stop)
        return;
    m->working = true;
    m->job.fn = media_run;
    vs_exec_submit(m->fs->ops, &m->job);
}

/* Append a file to the queue, in place of an older version of it. The caller holds the lock. */
static void media_enqueue(struct media_worker *m, struct media_item *item)
{
    struct media_item *old;

    vs_list_each (old, &m->queue, link) {
        if (old->ino != item->ino)
            continue;
        vs_list_del(&old->link);
        media_item_free(old);
        m->queued--;
        break;
    }
    vs_list_add_tail(&m->queue, &item->link);
    m->queued++;
}

void media_worker_add(struct media_worker *m, uint64_t ino, uint64_t version,
                      const uint32_t *start_ms, size_t count)
{
    struct media_item *item;

    if (m == NULL)
        return;
    item = calloc(1, sizeof(*item));
    if (item != NULL && start_ms != NULL && count > 0) {
        item->start_ms = malloc(count * sizeof(*start_ms));
        if (item->start_ms != NULL) {
            memcpy(item->start_ms, start_ms, count * sizeof(*start_ms));
            item->count = count;
        }
    }
    VS_LOCK_SCOPE(&m->lock);
    if (item == NULL || m->queued == MEDIA_WORKER_QUEUE_MAX) {
        if (item != NULL)
            media_item_free(item);
        m->must_scan = true;
    } else {
        item->ino = ino;
        item->version = version;
        media_enqueue(m, item);
    }
    if (ino != m->last_ino)
        pthread_cond_signal(&m->urged);
    media_wake(m);
}

/* Queue the files that have no description, as far as there is room. */
static void media_queue_due(struct media_worker *m)
{
    VS_AUTO_FREE uint64_t *inos = calloc(META_LIST_MAX, sizeof(*inos));
    uint64_t after = 0;
    int count = inos != NULL ? META_LIST_MAX : 0;

    while (count == META_LIST_MAX) { /* After an error the next start tries again. */
        count = meta_scan_u64(m->fs->meta, META_SCAN_MEDIA_DUE, after, inos, META_LIST_MAX);
        for (int n = 0; n < count; n++) {
            after = inos[n];
            media_worker_add(m, after, 0, NULL, 0);
        }
        VS_LOCK_SCOPE(&m->lock);
        if (m->must_scan || m->stop)
            return; /* The queue is full. The remaining files follow when it is empty. */
    }
}

/* Say whether the only queued file has just been described. The caller holds the lock. */
static bool media_must_pause(struct media_worker *m)
{
    const struct media_item *item = vs_list_first(&m->queue, struct media_item, link);

    if (m->queued != 1 || m->idle_waiters > 0 || item->ino != m->last_ino)
        return false;
    return m->last_repeats > REPEATS_UNPAUSED_MAX &&
           vs_now_ns(&vs_clock_system) < m->last_pause_end_ns;
}

/* The caller holds the lock. */
static void media_note_turn(struct media_worker *m, uint64_t ino)
{
    const int64_t now_ns = vs_now_ns(&vs_clock_system);
    const bool is_repeated = ino == m->last_ino && now_ns < m->last_pause_end_ns + REPEAT_PAUSE_NS;

    if (!is_repeated)
        m->last_repeats = 0;
    m->last_repeats++;
    m->last_ino = ino;
    m->last_pause_end_ns = now_ns + REPEAT_PAUSE_NS;
}

/* Describe one file after the other, until the queue is empty. */
static void media_run(struct vs_job *job)
{
    struct media_worker *m = vs_container_of(job, struct media_worker, job);

    pthread_mutex_lock(&m->lock);
    while (!m->stop && (m->must_scan || !vs_list_empty(&m->queue))) {
        struct media_item *item = vs_list_first(&m->queue, struct media_item, link);

        if (media_must_pause(m)) {
            (void)vs_cond_wait_until(&m->urged, &m->lock, m->last_pause_end_ns);
            continue;
        }
        if (item != NULL) {
            vs_list_del(&item->link);
            m->queued--;
            media_note_turn(m, item->ino);
        } else {
            m->must_scan = false;
        }
        pthread_mutex_unlock(&m->lock);
        if (item != NULL) {
            media_work(m->fs, item);
            media_item_free(item);
        } else {
            media_queue_due(m);
        }
        pthread_mutex_lock(&m->lock);
    }
    m->working = false;
    pthread_cond_broadcast(&m->idle);
    pthread_mutex_unlock(&m->lock);
}

int media_worker_start(struct media_worker **ret, struct vsfs *fs)
{
    struct media_worker *m = calloc(1, sizeof(*m));
    int r = m != NULL ? probe_cache_start(&m->probes, fs) : -ENOMEM;

    if (r < 0) {
        free(m);
        return r;
    }
    m->fs = fs;
    m->must_scan = true;
    vs_list_init(&m->queue);
    pthread_mutex_init(&m->lock, NULL);
    vs_cond_init(&m->idle);
    vs_cond_init(&m->urged);
    *ret = m;
    VS_LOCK_SCOPE(&m->lock);
    media_wake(m);
    return 0;
}

int media_worker_idle_wait(struct vsfs *fs, int64_t timeout_ns)
{
    struct media_worker *m = fs->media;
    int64_t until_ns = vs_now_ns(&vs_clock_system) + timeout_ns;
    int r = 0;

    if (m == NULL)
        return 0;
    VS_LOCK_SCOPE(&m->lock);
    m->idle_waiters++;
    pthread_cond_signal(&m->urged);
    while (r == 0 && m->working)
        if (m->stop || !vs_cond_wait_until(&m->idle, &m->lock, until_ns))
            r = -ETIMEDOUT;
    m->idle_waiters--;
    return r;
}

void media_worker_stop(struct media_worker *m)
{
    struct media_item *item;

    if (m == NULL)
        return;
    probe_cache_stop(m->probes);
    pthread_mutex_lock(&m->lock);
    m->stop = true;
    pthread_cond_signal(&m->urged);
    while (m->working)
        pthread_cond_wait(&m->idle, &m->lock);
    pthread_mutex_unlock(&m->lock);
    vs_list_each (item, &m->queue, link) {
        media_item_free(item);
    }
    pthread_cond_destroy(&m->idle);
    pthread_cond_destroy(&m->urged);
    pthread_mutex_destroy(&m->lock);
    free(m);
}
