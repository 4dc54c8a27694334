/* meta_copy_check: compares the registers with the health of the nodes. */
#include "fs/mount/metadata_log/meta_copy_check.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "fs/mount/read/content.h"
#include "ingest/put/segment_copy.h"
#include "meta/client/sums_read.h"
#include "meta/inventory/census_keeper.h"
#include "meta/inventory/store_domains.h"
#include "node/store/store_call.h"

/* ---- lost chunks ---- */

/* Say whether the nodes that are up seem to hold every fragment that the registers name. */
static bool has_all_fragments(struct store_set *stores, const struct chunk_sums *sums)
{
    uint64_t held[NODES_MAX + 1] = { 0 };

    for (unsigned i = 0; i < stores->count; i++) {
        const uint32_t node = stores->entries[i].node;
        struct store_health health;

        store_set_health(stores, i, &health);
        if (node > NODES_MAX || !store_health_is_readable(&health) ||
            store_set_is_removed(stores, i))
            continue;
        if (health.is_unlisted || health.held.run == 0)
            held[node] = UINT64_MAX; /* It does not report what it holds. */
        else if (health.held.damaged == 0)
            held[node] = health.held.sum.count;
    }
    for (unsigned node = 0; node <= NODES_MAX; node++)
        if (held[node] < sums->node[node].named.count)
            return false;
    return sums->is_complete;
}

bool meta_copy_may_lack_fragments(struct vsfs *fs)
{
    VS_AUTO_FREE struct chunk_sums *sums = NULL;

    return meta_sums_read(fs->meta, 0, &sums) < 0 || !has_all_fragments(&fs->stores, sums);
}

int meta_copy_count_lost(struct vsfs *fs, uint64_t *ret)
{
    struct census_report report;
    int r;

    /* A census may start a survey of all chunks, which a sound library should not pay for. */
    if (!meta_copy_may_lack_fragments(fs)) {
        *ret = 0;
        return 0;
    }
    r = census_keeper_get(fs->census, CENSUS_NO_WAIT, &report);
    if (r == 0 && report.result != CENSUS_COUNTED)
        r = -EAGAIN;
    if (r == 0)
        *ret = report.census.lost;
    census_report_close(&report);
    return r;
}

/* ---- a snapshot in a bucket ---- */

struct node_places {
    bool is_bucket[NODES_MAX + 1]; /* by node number */
    bool has_bucket;
    unsigned disks; /* failure domains of disks; 0 if no disk accepts data */
};

static void places_find(struct store_set *stores, struct node_places *ret)
{
    const struct store_domains domains = store_domains(stores);

    *ret = (struct node_places){ .has_bucket = false };
    for (unsigned i = 0; i < stores->count; i++) {
        const struct store_set_entry *entry = &stores->entries[i];
        struct store_health health;

        store_set_health(stores, i, &health);
        if (health.place == VS_PLACE_BUCKET && entry->node <= NODES_MAX)
            ret->has_bucket = ret->is_bucket[entry->node] = true;
        else if (health.state == STORE_UP && atomic_load(&entry->takes) == STORE_TAKES_ALL)
            ret->disks = domains.known.of[VS_PLACE_DISK];
    }
}

static int chunk_is_misplaced(struct vsfs *fs, const struct node_places *places,
                              const struct vs_id *id)
{
    struct meta_reg reg = { .id = *id };
    unsigned width, on_disks = 0;
    struct place_value value;
    int r = meta_regs_read(fs->meta, id, 1, &reg);

    if (r == 0)
        r = reg.status;
    if (r == 0)
        r = place_value_decode(reg.current.data, reg.current.len, &value);
    meta_regs_close(&reg, 1);
    if (r < 0)
        return r;
    width = (unsigned)value.red.k + value.red.m;
    for (unsigned i = 0; i < width; i++)
        on_disks += value.frag[i].node > NODES_MAX || !places->is_bucket[value.frag[i].node];
    return on_disks < width && on_disks < places->disks;
}

int meta_copy_is_misplaced(struct vsfs *fs)
{
    VS_AUTO_FREE struct mf_chunk *chunks = NULL;
    struct content *content = NULL;
    struct node_places places;
    size_t count = 0;
    int r;

    places_find(&fs->stores, &places);
    if (!places.has_bucket || places.disks == 0)
        return -EAGAIN; /* A node may not have reported yet. */
    r = content_load_wait(fs->meta, NS_INO_COPY, &content, NULL);
    if (r == 0)
        r = content_chunks_wait(content, &chunks, &count);
    content_put(content);
    for (size_t i = 0; r == 0 && i < count; i++)
        r = chunk_is_misplaced(fs, &places, &chunks[i].id);
    return r;
}

/* ---- segment copies ---- */

static int copy_verify(struct chunk_store *store, struct frag_key key)
{
    struct store_call s = { .stat = { .key = key, .verify = true } };

    if (store == NULL)
        return -VS_EDOWN;
    store_call_stat(&s, store);
    store_call_wait(&s);
    return s.stat.status;
}

static int segment_check(struct store_set *stores, const struct vs_id *id)
{
    bool may_exist = false;

    for (uint8_t copy = 0; copy < SEGMENT_COPY_STORES; copy++) {
        for (unsigned i = 0; i < stores->count; i++) {
            const struct frag_key key = { *id, copy, 1 };
            const int r = copy_verify(atomic_load(&stores->entries[i].store), key);

            if (r == 0)
                return 0;
            may_exist |= r != -ENOENT && r != -VS_ECORRUPT;
        }
    }
    return may_exist ? -VS_EDOWN : -VS_ECORRUPT;
}

int meta_copy_check_segments(struct vsfs *fs, uint64_t ino)
{
    struct content *content = NULL;
    int r = content_load_wait(fs->meta, ino, &content, NULL);

    for (uint32_t n = 0; r == 0 && n < content->head.segment_count; n++)
        r = segment_check(&fs->stores, &content->head.segments[n].id);
    content_put(content);
    return r;
}
