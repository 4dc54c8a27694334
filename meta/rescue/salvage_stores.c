/* The stores of a salvage: finds and scans them, and reads the copies of segments that they hold.
 *
 * Happy path: each place is searched as in meta/rescue/node_search.h. Failure: a place without a
 * store, a store that cannot be read, or one of another cluster, ends the salvage before anything
 * is made. */
#include "common/base/array.h"
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/base/err.h"
#include "common/http/identity.h"
#include "common/os/thread.h"
#include "meta/rescue/node_search.h"
#include "meta/rescue/salvage_impl.h"
#include "node/disk/ident.h"
#include "node/remote/standalone.h"
#include "node/s3/s3_store.h"
#include <libgen.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define SCAN_THREADS_MAX 64

/* ---- finding and scanning stores ---- */

/* Scan the store in a bucket. Its health is not waited for: the scan says whether it answers. */
static int bucket_scan(struct salvage_store *st, const char *scratch)
{
    struct s3_store_config config = { .place = st->given };
    struct chunk_store *store;
    int r = s3_store_identify(st->given, &config.cluster, &config.store, st->why);

    if (r == 0)
        r = s3_store_open(&store, &config, st->why);
    if (r < 0)
        return r;
    st->why[0] = '\0';
    st->scan =
        (struct sb_scan){ .cluster = config.cluster, .node = config.store, .scratch = scratch };
    return sb_scan_store(&st->scan, store, &st->progress);
}

static int remote_scan(struct salvage_store *st, const char *scratch)
{
    struct chunk_store *store;
    int r;

    st->scan = (struct sb_scan){ .scratch = scratch };
    r = store_standalone_open(&store, st->given, &st->scan.cluster, &st->scan.node);
    return r < 0 ? r : sb_scan_store(&st->scan, store, &st->progress);
}

static int store_scan(struct salvage_store *st, const char *scratch)
{
    struct vs_io *io;
    int r;

    if (s3_place_is(st->given))
        return bucket_scan(st, scratch);
    if (http_origin_host(st->given) != NULL)
        return remote_scan(st, scratch);
    r = vs_io_posix_new(&io, st->given);
    return r < 0 ? r : sb_scan_open(&st->scan, io, scratch, &st->progress);
}

/* The threads that scan the stores. */
struct scanning {
    struct salvage *s;
    _Atomic unsigned next; /* store to be scanned */
    pthread_mutex_t lock;
    pthread_cond_t has_finished;
    unsigned finished; /* number of scanned stores; under `lock` */
};

static void *stores_scan_thread(void *arg)
{
    struct scanning *w = arg;

    for (unsigned i; (i = atomic_fetch_add(&w->next, 1)) < w->s->store_count;) {
        w->s->stores[i].status = store_scan(&w->s->stores[i], w->s->scratch);
        pthread_mutex_lock(&w->lock);
        w->finished++;
        pthread_cond_signal(&w->has_finished);
        pthread_mutex_unlock(&w->lock);
    }
    return NULL;
}

/* Wait until the next progress report is due. Returns false once all stores are scanned. */
static bool scanning_wait(struct scanning *w)
{
    const int64_t until_ns = vs_now_ns(&vs_clock_system) + SALVAGE_PROGRESS_MS * VS_NS_PER_MS;
    VS_LOCK_SCOPE(&w->lock);

    while (w->finished < w->s->store_count)
        if (!vs_cond_wait_until(&w->has_finished, &w->lock, until_ns))
            return true;
    return false;
}

static void scan_progress_report(struct salvage *s)
{
    uint64_t done = 0, total = 0;
    bool is_total_known = true;

    for (unsigned i = 0; i < s->store_count; i++) {
        const struct sb_scan_progress *p = &s->stores[i].progress;

        is_total_known &= atomic_load(&p->has_total);
        done += atomic_load(&p->done_bytes);
        total += atomic_load(&p->total_bytes);
    }
    salvage_progress(s, "scanning the nodes", done, is_total_known ? total : 0);
}

/* A scan takes one seek per fragment, so the disks are scanned at the same time. */
static void stores_scan(struct salvage *s)
{
    struct scanning w = { .s = s, .lock = PTHREAD_MUTEX_INITIALIZER };
    pthread_t threads[SCAN_THREADS_MAX];
    unsigned count = 0;

    vs_cond_init(&w.has_finished);
    while (count < s->store_count && count < SCAN_THREADS_MAX &&
           vs_thread_start(&threads[count], stores_scan_thread, &w) == 0)
        count++;
    if (count == 0)
        stores_scan_thread(&w);
    do
        scan_progress_report(s);
    while (scanning_wait(&w));
    while (count > 0)
        pthread_join(threads[--count], NULL);
    pthread_cond_destroy(&w.has_finished);
}

static int store_fail(struct salvage *s, const char *path, int r, const char *why)
{
    /* A bucket's place has its options after a question mark. */
    const size_t len = s3_place_is(path) ? strcspn(path, "?") : strlen(path);

    return salvage_fail(s, r,
                        "%.*s: the node cannot be read: %s; correct that, or leave the node out if "
                        "it is lost",
                        (int)len, path, why[0] != '\0' ? why : vs_err_text(r));
}

static uint64_t highest_seq(const struct sb_scan *scan)
{
    uint64_t seq = 0;

    for (uint64_t k = 0; k < scan->count; k++)
        if (vs_id_seq(&scan->frags[k].key.chunk) > seq)
            seq = vs_id_seq(&scan->frags[k].key.chunk);
    return seq;
}

/* A disk and its clone cannot both be nodes. Put the one that was written last into `kept`. */
static void clone_choose(struct salvage *s, struct salvage_store *kept, struct salvage_store *other)
{
    if (highest_seq(&other->scan) > highest_seq(&kept->scan)) {
        struct salvage_store older;

        memcpy(&older, kept, sizeof(older));
        memcpy(kept, other, sizeof(older));
        memcpy(other, &older, sizeof(older));
    }
    salvage_say(s, SALVAGE_INFO, "%s: not used, because %s is the same node, and not older",
                other->given, kept->given);
}

static void store_describe(struct salvage *s, struct salvage_store *st)
{
    VS_AUTO_FREE char *real = realpath(st->given, NULL);

    snprintf(st->path, sizeof(st->path), "%.255s", real != NULL ? real : st->given);
    st->has_removed_mark = st->scan.io != NULL && sb_ident_is_removed(st->scan.io) > 0;
    s->result->fragments += st->scan.count;
    s->result->damaged += st->scan.damaged;
    salvage_say(s, SALVAGE_INFO, "%s: %llu fragments, %llu damaged records", st->given,
                (unsigned long long)st->scan.count, (unsigned long long)st->scan.damaged);
}

/* Check the scan of store `n`. 1: it is used; 0: it was given twice; or a negative code. */
static int store_check(struct salvage *s, unsigned n)
{
    struct salvage_store *st = &s->stores[n];

    if (st->status == -ENOSPC || st->status == -EDQUOT)
        return salvage_fail(s, st->status,
                            "%.500s is full: the salvage needs %zu bytes there for each fragment",
                            s->scratch, sizeof(struct sb_scan_frag));
    if (st->status < 0)
        return store_fail(s, st->given, st->status, st->why);
    if (n == 0)
        s->cluster = st->scan.cluster;
    if (vs_id_cmp(&s->cluster, &st->scan.cluster) != 0)
        return salvage_fail(s, -ESTALE,
                            "%s: this node belongs to another cluster than %s; give the nodes of "
                            "one cluster",
                            st->given, s->stores[0].given);
    for (unsigned i = 0; i < n; i++)
        if (vs_id_cmp(&s->stores[i].scan.node, &st->scan.node) == 0) {
            clone_choose(s, &s->stores[i], st);
            return 0;
        }
    return 1;
}

static void store_close(struct salvage_store *st)
{
    sb_scan_close(&st->scan);
    free(st->given);
}

static int stores_check(struct salvage *s)
{
    for (unsigned n = 0; n < s->store_count;) {
        int r = store_check(s, n);

        if (r < 0)
            return r;
        if (r > 0) {
            n++;
            continue;
        }
        store_close(&s->stores[n]);
        memmove(&s->stores[n], &s->stores[n + 1], (--s->store_count - n) * sizeof(s->stores[0]));
    }
    for (unsigned n = 0; n < s->store_count; n++)
        store_describe(s, &s->stores[n]);
    return 0;
}

static int store_add(struct salvage *s, const char *path)
{
    if (s->store_count == STORE_SET_MAX)
        return salvage_fail(s, -EINVAL, "more than %u nodes were given", STORE_SET_MAX);
    s->stores[s->store_count].given = strdup(path);
    return s->stores[s->store_count++].given != NULL ? 0 : -ENOMEM;
}

/* Temporary files go to the file system of the new metadata, whose parents may not exist yet. */
static void scratch_find(struct salvage *s)
{
    char path[META_REBUILD_PATH_MAX], *dir = path;

    snprintf(path, sizeof(path), "%s", s->config->into);
    do
        dir = dirname(dir);
    while (strcmp(dir, ".") != 0 && access(dir, F_OK) < 0);
    snprintf(s->scratch, sizeof(s->scratch), "%s", dir);
}

static int path_search(struct salvage *s, struct node_search *search, const char *path)
{
    const int r = node_search_path(search, path);

    if (r != 0)
        return r < 0 ? r : 0;
    if (access(path, R_OK | X_OK) < 0)
        return salvage_fail(s, -errno, "%s: no node found there: %s", path, strerror(errno));
    return salvage_fail(s, -ENOENT, "%s: no node found there or in its subdirectories", path);
}

static int stores_find(struct salvage *s)
{
    struct node_search search = { .count = 0 };
    int r = 0;

    for (unsigned i = 0; r == 0 && i < s->config->dir_count; i++)
        r = path_search(s, &search, s->config->dirs[i]);
    for (size_t i = 0; r == 0 && i < search.count; i++) {
        const struct found_node *n = &search.nodes[i];

        r = n->status < 0 ? store_fail(s, n->path, n->status, n->why) : store_add(s, n->path);
    }
    node_search_close(&search);
    return r;
}

/* ---- copies of segments on the stores ---- */

static int id_cmp(const void *a, const void *b)
{
    return vs_id_cmp(a, b);
}

static int u64_cmp(const void *a, const void *b)
{
    uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;

    return x < y ? -1 : x > y;
}

int salvage_payload_read(struct sb_scan *scan, const struct sb_scan_frag *f, struct vs_buf *ret)
{
    int r;

    ret->len = 0;
    r = vs_buf_reserve(ret, f->payload_bytes, SEGMENT_NOTE_BYTES_MAX);
    if (r == 0)
        r = sb_scan_read(scan, f, ret->data);
    if (r < 0)
        return r;
    ret->len = f->payload_bytes;
    return 0;
}

/* Read an intact copy of the segment from any store. */
static int note_read(struct salvage *s, struct salvage_note *n)
{
    for (unsigned i = 0; i < s->store_count; i++) {
        struct sb_scan *scan = &s->stores[i].scan;
        const struct sb_scan_frag *f;
        uint64_t count;

        f = sb_scan_find(scan, &n->id, &count);
        for (uint64_t k = 0; k < count; k++) {
            int r = salvage_payload_read(scan, &f[k], &n->bytes);

            if (r == 0)
                r = salvage_key_note(s, &n->id, &n->bytes);
            if (r == -ENOMEM)
                return r;
            if (r == 0)
                r = segment_note_decode(n->bytes.data, n->bytes.len, &n->note);
            if (r == 0)
                return 0;
        }
    }
    return -VS_ECORRUPT;
}

static int notes_gather(struct salvage *s, const struct vs_id *ids, size_t count)
{
    s->notes = calloc(count + 1, sizeof(*s->notes));
    if (s->notes == NULL)
        return -ENOMEM;
    for (size_t i = 0; i < count; i++) {
        struct salvage_note *n = &s->notes[s->note_count];
        int r;

        if (i > 0 && vs_id_cmp(&ids[i], &ids[i - 1]) == 0)
            continue;
        salvage_progress(s, "reading chunk lists", i, count);
        n->id = ids[i];
        r = note_read(s, n);
        if (r == -ENOMEM)
            return r;
        if (r == 0) {
            s->note_count++;
            continue;
        }
        vs_buf_close(&n->bytes);
        s->result->damaged++;
    }
    return 0;
}

/* Sort the inodes and remove duplicates. */
static void inodes_settle(struct salvage *s)
{
    size_t kept = 0;

    if (s->inode_count > 0)
        qsort(s->inodes, s->inode_count, sizeof(*s->inodes), u64_cmp);
    for (size_t i = 0; i < s->inode_count; i++)
        if (i == 0 || s->inodes[i] != s->inodes[i - 1])
            s->inodes[kept++] = s->inodes[i];
    s->inode_count = kept;
}

/* List the inodes that have chunks. In an encrypted store the numbers are made readable first. */
static int inodes_gather(struct salvage *s)
{
    size_t cap = 0;

    for (unsigned i = 0; i < s->store_count; i++) {
        for (uint64_t k = 0; k < s->stores[i].scan.count; k++) {
            struct sb_scan_frag *f = &s->stores[i].scan.frags[k];

            if (vs_id_type(&f->key.chunk) == VS_ID_SEGMENT)
                continue;
            if (s->key != NULL && f->inode != 0 &&
                crypt_number(s->key, &f->key.chunk, &f->inode) < 0)
                return -ENOMEM;
            if (s->inode_count > 0 && s->inodes[s->inode_count - 1] == f->inode)
                continue;
            if (vs_array_room(s->inodes, s->inode_count, cap) < 0)
                return -ENOMEM;
            s->inodes[s->inode_count++] = f->inode;
        }
        inodes_settle(s);
    }
    return 0;
}

static int records_gather(struct salvage *s)
{
    VS_AUTO_FREE struct vs_id *ids = NULL;
    size_t count = 0, cap = 0;
    int r;

    for (unsigned i = 0; i < s->store_count; i++)
        for (uint64_t k = 0; k < s->stores[i].scan.count; k++) {
            const struct vs_id *id = &s->stores[i].scan.frags[k].key.chunk;

            if (vs_id_type(id) != VS_ID_SEGMENT)
                continue;
            if (vs_array_room(ids, count, cap) < 0)
                return -ENOMEM;
            ids[count++] = *id;
        }
    if (count > 0)
        qsort(ids, count, sizeof(*ids), id_cmp);
    r = salvage_key_open(s, ids, count);
    if (r == 0)
        r = inodes_gather(s);
    return r < 0 ? r : notes_gather(s, ids, count);
}

int salvage_stores_open(struct salvage *s)
{
    int r = stores_find(s);

    if (r == 0 && s->store_count == 0)
        r = salvage_fail(s, -EINVAL, "no node was given");
    if (r < 0)
        return r;
    scratch_find(s);
    stores_scan(s);
    r = stores_check(s);
    s->result->stores = s->store_count;
    return r < 0 ? r : records_gather(s);
}

void salvage_stores_close(struct salvage *s)
{
    for (unsigned i = 0; i < s->store_count; i++)
        store_close(&s->stores[i]);
    for (size_t i = 0; i < s->note_count; i++)
        vs_buf_close(&s->notes[i].bytes);
    free(s->notes);
    free(s->inodes);
    crypt_key_free(s->key);
    vs_buf_close(&s->keys);
}

const struct salvage_note *salvage_note_find(const struct salvage *s, const struct vs_id *id)
{
    _Static_assert(offsetof(struct salvage_note, id) == 0, "id_cmp() compares notes, too");
    return s->note_count > 0 ? bsearch(id, s->notes, s->note_count, sizeof(*s->notes), id_cmp)
                             : NULL;
}

bool salvage_inode_seen(const struct salvage *s, uint64_t ino)
{
    return s->inode_count > 0 &&
           bsearch(&ino, s->inodes, s->inode_count, sizeof(ino), u64_cmp) != NULL;
}
