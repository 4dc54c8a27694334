/* The stores of a salvage: finds and scans them.
 *
 * Happy path: each place is searched as in meta/rescue/node_search.h. Failure: a place without a
 * store, a store that cannot be read, or one of another cluster, ends the salvage before anything
 * is made. */
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/http/identity.h"
#include "meta/rescue/node_search.h"
#include "meta/rescue/salvage_impl.h"
#include "node/disk/ident.h"
#include "node/disk/store.h"
#include "node/remote/standalone.h"
#include "node/s3/s3_store.h"
#include <libgen.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* ---- finding and scanning stores ---- */

/* Scan the store in a bucket. Its health is not waited for: the scan says whether it answers. */
static int bucket_scan(struct salvage_store *st, const char *scratch, bool is_full)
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
    return sb_scan_store(&st->scan, store, is_full, &st->progress);
}

static int remote_scan(struct salvage_store *st, const char *scratch, bool is_full)
{
    struct chunk_store *store;
    int r;

    st->scan = (struct sb_scan){ .scratch = scratch };
    r = store_standalone_open(&store, st->given, &st->scan.cluster, &st->scan.node);
    return r < 0 ? r : sb_scan_store(&st->scan, store, is_full, &st->progress);
}

/* List a directory by its index, as a start of the node would find it. */
static int index_scan(struct salvage_store *st, struct vs_io *io, const char *scratch)
{
    struct sb_store_config config = { .io = io, .is_read_only = true };
    struct sb_recovery recovery;
    struct chunk_store *store;
    int r = sb_store_identify(io, &config.cluster, &config.node);

    if (r < 0) {
        vs_io_free(io);
        return r;
    }
    r = sb_store_open(&store, &config, &recovery);
    if (r < 0)
        return r;
    st->scan = (struct sb_scan){ .cluster = config.cluster,
                                 .node = config.node,
                                 .scratch = scratch,
                                 .damaged = recovery.corrupt };
    return sb_scan_store(&st->scan, store, false, &st->progress);
}

static int store_scan(struct salvage_store *st, const char *scratch, bool is_full)
{
    struct vs_io *io;
    int r;

    if (s3_place_is(st->given))
        return bucket_scan(st, scratch, is_full);
    if (http_origin_host(st->given) != NULL)
        return remote_scan(st, scratch, is_full);
    r = vs_io_posix_new(&io, st->given);
    if (r < 0)
        return r;
    st->has_removed_mark = sb_ident_is_removed(io) > 0;
    return is_full ? sb_scan_open(&st->scan, io, scratch, &st->progress)
                   : index_scan(st, io, scratch);
}

/* The errors of all stores are checked afterwards, in their order. */
static int store_scan_one(struct salvage *s, void *arg, uint64_t index)
{
    (void)arg;
    s->stores[index].status = store_scan(&s->stores[index], s->scratch, s->config->is_full);
    return 0;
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

static int store_fail(struct salvage *s, const char *path, int r, const char *why)
{
    /* A bucket's place has its options after a question mark. */
    const size_t len = s3_place_is(path) ? strcspn(path, "?") : strlen(path);

    return salvage_fail(s, r,
                        "%.*s: the node cannot be read: %s; correct that, or leave the node out if "
                        "it is lost",
                        (int)len, path, why[0] != '\0' ? why : vs_err_text(r));
}

int salvage_store_fail(struct salvage *s, unsigned index, int r)
{
    return store_fail(s, s->stores[index].given, r, "");
}

static int scratch_fail(struct salvage *s, int r)
{
    return salvage_fail(
        s, r, "%.500s is full: the salvage needs %zu bytes there for each fragment", s->scratch,
        sizeof(struct sb_scan_frag) + (s->config->is_full ? sizeof(struct sb_scan_header) : 0));
}

int salvage_scratch_reserve(struct salvage *s, struct disk_array *a, uint64_t count,
                            size_t item_bytes)
{
    const int r = count > 0 ? disk_array_reserve(a, s->scratch, count * item_bytes) : 0;

    return r == -ENOSPC || r == -EDQUOT ? scratch_fail(s, r) : r;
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
    if (st->scan.headers.items != NULL) /* The scan has read them all. */
        s->records_read += st->scan.count;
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
        return scratch_fail(s, st->status);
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

int salvage_stores_open(struct salvage *s)
{
    int r = stores_find(s);

    if (r == 0 && s->store_count == 0)
        r = salvage_fail(s, -EINVAL, "no node was given");
    if (r < 0)
        return r;
    scratch_find(s);
    (void)salvage_parallel(s, &(struct salvage_work){ .count = s->store_count,
                                                      .run = store_scan_one,
                                                      .report = scan_progress_report });
    r = stores_check(s);
    s->result->stores = s->store_count;
    return r;
}

void salvage_stores_close(struct salvage *s)
{
    for (unsigned i = 0; i < s->store_count; i++)
        store_close(&s->stores[i]);
    for (size_t i = 0; i < s->note_count; i++)
        vs_buf_close(&s->notes[i].bytes);
    free(s->notes);
    disk_array_close(&s->note_headers);
    disk_array_close(&s->sample_headers);
    disk_array_close(&s->other_headers);
    free(s->inodes);
    crypt_key_free(s->key);
    vs_buf_close(&s->keys);
}
