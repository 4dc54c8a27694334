/* verify: asks the stores to verify the fragments of a file, and reads it as a player would, chunk
 * by chunk. The fragments of one chunk are on different stores, and are verified at the same time.
 */
#include "fs/mount/report/verify.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "fs/mount/metadata_log/meta_copy_check.h"
#include "fs/mount/read/content.h"
#include "fs/mount/report/damage.h"
#include "fs/mount/report/safe.h"
#include "fs/mount/tree/file_info.h"
#include "node/store/store_call.h"
#include <string.h>

/* A reader that finds a wrong fragment adds it to the same list, which the repair takes first. */
static bool frag_judge(struct vsfs *fs, const struct store_stat *stat, const struct place_value *v,
                       struct verify_result *ret)
{
    const struct place_frag *place = &v->frag[stat->key.fragment];
    const bool is_expected = stat->table_crc == place_frag_table_crc(place, stat->table_crc) &&
                             stat->payload_bytes == vs_ec_fragment_bytes(v->chunk_bytes, v->red.k);
    struct bad_frag bad = { stat->key, place->node, stat->status };

    if (stat->status == 0 && !is_expected)
        bad.status = -VS_ECORRUPT;
    if (bad.status == -VS_ECORRUPT || bad.status == -ENOENT) {
        ret->damaged++;
        bad_frags_add(&fs->stores.bad_frags, &bad);
    } else if (bad.status < 0) {
        ret->skipped++;
    }
    return bad.status == 0;
}

/* Returns the number of fragments that are intact. */
static unsigned fragments_verify(struct vsfs *fs, const struct vs_id *id,
                                 const struct place_value *v, struct verify_result *ret)
{
    struct store_call frag[VS_EC_N_MAX];
    unsigned count = (unsigned)v->red.k + v->red.m, intact = 0;

    for (unsigned i = 0; i < count; i++) {
        struct chunk_store *store = store_set_get(&fs->stores, v->frag[i].node);

        frag[i] = (struct store_call){ .stat = { .key = { *id, (uint8_t)i, v->frag[i].generation },
                                                 .verify = true,
                                                 .status = -VS_EDOWN } };
        if (store != NULL && place_frag_has_checksums(&v->frag[i]))
            store_call_stat(&frag[i], store);
    }
    for (unsigned i = 0; i < count; i++) {
        store_call_wait(&frag[i]);
        intact += frag_judge(fs, &frag[i].stat, v, ret);
    }
    return intact;
}

struct verification {
    struct vsfs *fs;
    struct file_info info;
    struct chunk_reader *reader;
    uint8_t *bytes; /* of one chunk */
};

/* Verify chunk `n`, and correct its state if it cannot be read. Returns 0, or an error that says
 * nothing about the chunk. */
static int chunk_verify(struct verification *w, size_t n, struct verify_result *ret)
{
    const struct mf_chunk *c = &w->info.chunks[n];
    const struct place_value *v = &w->info.places[n];
    const uint64_t skipped_before = ret->skipped;
    unsigned intact, skipped;
    size_t len;
    int r;

    if (v->state != PLACE_LIVE)
        return 0;
    intact = fragments_verify(w->fs, &c->id, v, ret);
    skipped = (unsigned)(ret->skipped - skipped_before);
    if (w->info.states[n] >= FILE_CHUNK_AWAY)
        return 0;
    /* With k intact fragments, only decryption can fail for one block and not for another. */
    len = c->encrypted || intact < v->red.k ? (size_t)c->bytes : 1;
    r = chunk_read_wait(w->reader, c, w->info.attr.ino, c->offset, w->bytes, len, false);
    if (r == 0 || r == -ENOMEM || r == -VS_EDOWN)
        return r;
    ret->unreadable++;
    w->info.states[n] = FILE_CHUNK_LOST;
    if (intact < v->red.k && intact + skipped >= v->red.k)
        w->info.states[n] = FILE_CHUNK_AWAY;
    return 0;
}

static int chunks_verify(struct verification *w, uint64_t from, struct verify_result *ret)
{
    const int64_t until_ns = vs_now_ns(w->fs->clock) + VERIFY_MS * VS_NS_PER_MS;
    int r = 0;

    for (size_t n = 0; r == 0 && n < w->info.chunk_count; n++) {
        const struct mf_chunk *c = &w->info.chunks[n];

        if (c->offset < from || ret->next != 0) {
            w->info.states[n] = FILE_CHUNK_STORED; /* Another call reports it. */
            continue;
        }
        r = chunk_verify(w, n, ret);
        if (n + 1 < w->info.chunk_count && vs_now_ns(w->fs->clock) >= until_ns)
            ret->next = c->offset + c->bytes;
    }
    return r;
}

static int segments_verify(struct vsfs *fs, uint64_t ino, struct verify_result *ret)
{
    const int r = meta_copy_check_segments(fs, ino);

    ret->damaged += r == -VS_ECORRUPT;
    ret->skipped += r == -VS_EDOWN;
    return r == -VS_ECORRUPT || r == -VS_EDOWN ? 0 : r;
}

int verify_file(struct vsfs *fs, uint64_t ino, uint64_t from, struct verify_result *ret)
{
    VS_AUTO_FREE uint8_t *bytes = malloc(MF_CHUNK_BYTES_MAX);
    struct verification w = { .fs = fs, .bytes = bytes };
    int r = bytes != NULL ? file_info_load(fs, ino, FILE_INFO_PLACES, &w.info) : -ENOMEM;

    *ret = (struct verify_result){ 0 };
    if (r < 0)
        return r;
    r = safe_reader_new(fs, &w.reader);
    if (r == 0)
        r = chunks_verify(&w, from, ret);
    if (r == 0 && from == 0 && fs->opt.is_backup)
        r = segments_verify(fs, ino, ret);
    if (r == 0 && ret->unreadable > 0 && !file_info_is_current(fs, &w.info))
        *ret = (struct verify_result){ 0 };
    if (r == 0 && ret->unreadable > 0)
        ret->damage = damage_json(&w.info);
    chunk_reader_free(w.reader);
    file_info_close(&w.info);
    return r;
}

static int scrub_node(struct vsfs *fs, unsigned i)
{
    struct store_health h;

    store_set_health(&fs->stores, i, &h);
    return !store_health_is_readable(&h)
               ? -VS_EDOWN
               : chunk_store_scrub(atomic_load(&fs->stores.entries[i].store));
}

int verify_start_scrub(struct vsfs *fs, const char *name, struct vs_json *answer,
                       char why[VS_WHY_BYTES])
{
    struct vs_json *nodes = vs_json_array();
    int result = vs_explain(-ENOENT, why, "there is no node %.64s; `vstackfs status` lists them",
                            name != NULL ? name : "");

    for (unsigned i = 0; i < fs->stores.count; i++) {
        const char *id = fs->stores.entries[i].name, *reason;
        struct vs_json *node;
        int r;

        if (store_set_is_removed(&fs->stores, i) || (name != NULL && strcmp(name, id) != 0))
            continue;
        r = scrub_node(fs, i);
        reason = r == -EOPNOTSUPP ? "it is a bucket, or its scrub is turned off"
                 : r == -VS_EDOWN ? "it is down"
                                  : vs_err_text(r);
        node = vs_json_object();
        vs_json_set_text(node, "id", id);
        if (r < 0)
            vs_json_set_text(node, "why", reason);
        vs_json_add(nodes, node);
        if (result < 0)
            result = vs_explain(r, why, "cannot scrub %s: %s", id, reason);
    }
    vs_json_set(answer, "nodes", nodes);
    return result;
}

int verify_acknowledge(struct store_set *stores, const char *name, char why[VS_WHY_BYTES])
{
    for (unsigned i = 0; i < stores->count; i++) {
        struct chunk_store *store = atomic_load(&stores->entries[i].store);
        int r;

        if (store_set_is_removed(stores, i) || strcmp(name, stores->entries[i].name) != 0)
            continue;
        r = store != NULL ? chunk_store_acknowledge(store) : -VS_EDOWN;
        if (r < 0)
            return vs_explain(r, why, "cannot acknowledge %.64s: %s", name,
                              r == -EOPNOTSUPP ? "it is a bucket"
                              : r == -VS_EDOWN ? "it is down"
                                               : vs_err_text(r));
        store_set_refresh(stores, VS_NS_PER_S); /* for the next status */
        return 0;
    }
    return vs_explain(-ENOENT, why, "there is no node %.64s; `vstackfs nodes` lists them", name);
}
