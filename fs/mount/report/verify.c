/* verify: asks the stores to verify the fragments of a file, chunk by chunk. The fragments of one
 * chunk are on different stores, and are verified at the same time. */
#include "fs/mount/report/verify.h"
#include "common/base/err.h"
#include "common/os/waiter.h"
#include "fs/mount/tree/file_info.h"
#include <string.h>

struct verify_frag {
    struct store_stat stat;
    struct waiter waiter;
};

static void frag_done(struct store_stat *s)
{
    waiter_wake(&vs_container_of(s, struct verify_frag, stat)->waiter);
}

/* A reader that finds a wrong fragment adds it to the same list, which the repair takes first. */
static void frag_judge(struct vsfs *fs, const struct verify_frag *f, const struct place_frag *place,
                       struct verify_result *ret)
{
    struct bad_frag bad = { f->stat.key, place->node, f->stat.status };

    if (f->stat.status == 0 && f->stat.table_crc != place->table_crc)
        bad.status = -VS_ECORRUPT;
    if (bad.status == 0)
        return;
    if (bad.status != -VS_ECORRUPT && bad.status != -ENOENT) {
        ret->skipped++;
        return;
    }
    ret->damaged++;
    bad_frags_add(&fs->stores.bad_frags, &bad);
}

static void verify_chunk(struct vsfs *fs, const struct vs_id *id, const struct place_value *v,
                         struct verify_result *ret)
{
    struct verify_frag frag[VS_EC_N_MAX];
    unsigned count = v->state == PLACE_LIVE ? (unsigned)v->red.k + v->red.m : 0;

    for (unsigned i = 0; i < count; i++) {
        struct chunk_store *store = store_set_get(&fs->stores, v->frag[i].node);

        frag[i].waiter = (struct waiter)WAITER_INIT;
        frag[i].stat = (struct store_stat){ .key = { *id, (uint8_t)i, v->frag[i].generation },
                                            .verify = true,
                                            .done = frag_done,
                                            .status = -VS_EDOWN };
        if (store != NULL)
            chunk_store_stat(store, &frag[i].stat);
        else
            waiter_wake(&frag[i].waiter);
    }
    for (unsigned i = 0; i < count; i++) {
        waiter_wait(&frag[i].waiter);
        frag_judge(fs, &frag[i], &v->frag[i], ret);
    }
}

int verify_file(struct vsfs *fs, uint64_t ino, uint64_t from, struct verify_result *ret)
{
    int64_t until_ns = vs_now_ns(fs->clock) + VERIFY_MS * VS_NS_PER_MS;
    struct file_info info;
    int r = file_info_load(fs, ino, FILE_INFO_PLACES, &info);

    *ret = (struct verify_result){ 0 };
    if (r < 0)
        return r;
    for (size_t i = 0; i < info.chunk_count && ret->next == 0; i++) {
        const struct mf_chunk *c = &info.chunks[i];

        if (c->offset < from || vs_id_is_zero(&c->id))
            continue;
        verify_chunk(fs, &c->id, &info.places[i], ret);
        if (i + 1 < info.chunk_count && vs_now_ns(fs->clock) >= until_ns)
            ret->next = c->offset + c->bytes;
    }
    file_info_close(&info);
    return 0;
}

static int scrub_node(struct vsfs *fs, unsigned i)
{
    struct store_health h;

    store_set_health(&fs->stores, i, &h);
    return h.state == STORE_DOWN ? -VS_EDOWN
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
        reason = r == -EOPNOTSUPP ? "it is a bucket, its scrub is turned off, or it is too old"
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
                              r == -EOPNOTSUPP ? "it is a bucket, or it is too old"
                              : r == -VS_EDOWN ? "it is down"
                                               : vs_err_text(r));
        store_set_refresh(stores, VS_NS_PER_S); /* for the next status */
        return 0;
    }
    return vs_explain(-ENOENT, why, "there is no node %.64s; `vstackfs nodes` lists them", name);
}
