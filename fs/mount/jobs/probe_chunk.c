/* probe_chunk: decides whether a film gets one, reads its ranges, and uploads them. */
#include "fs/mount/jobs/probe_chunk.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "fs/mount/read/held.h"
#include "ingest/put/wait.h"
#include "meta/model/place_value.h"
#include "meta/names/read_section.h"
#include <string.h>
#include <unistd.h>

/* Say whether the store of this node is a bucket; with node 0, whether any store is. */
static bool is_bucket(struct store_set *set, uint32_t node)
{
    struct store_health health;

    for (unsigned i = 0; i < set->count; i++) {
        if ((node != 0 && set->entries[i].node != node) || store_set_is_removed(set, i))
            continue;
        store_set_health(set, i, &health);
        if (health.place == VS_PLACE_BUCKET)
            return true;
    }
    return false;
}

/* Find the form and nodes that a chunk of the film has now. The probe chunk gets the same, so that
 * no byte of a film that belongs onto disks goes into a bucket. */
static int form_of(struct vsfs *fs, const struct vs_id *chunk, struct vs_form *ret,
                   struct upload_disks *ret_disks)
{
    struct meta_reg reg = { .id = *chunk };
    struct place_value v;
    int r = meta_regs_read(fs->meta, chunk, 1, &reg);

    if (r == 0)
        r = reg.status < 0 ? reg.status : place_value_decode(reg.current.data, reg.current.len, &v);
    meta_regs_close(&reg, 1);
    if (r < 0 || v.state != PLACE_LIVE)
        return r < 0 ? r : -ESTALE;
    *ret = (struct vs_form){ .red = v.red, .place = VS_PLACE_DISK };
    for (unsigned i = 0; i < (unsigned)v.red.k + v.red.m; i++) {
        ret_disks->home[i] = v.frag[i].node;
        if (is_bucket(&fs->stores, v.frag[i].node))
            ret->place = VS_PLACE_ANY;
    }
    return 0;
}

/* Shorten the pack to at most `max` bytes, and return how many it has. */
static size_t pack_limit(struct probe_pack *pack, uint64_t max)
{
    uint64_t sum = 0;
    unsigned n;

    for (n = 0; n < pack->count && sum < max; sum += pack->at[n++].bytes)
        if (pack->at[n].bytes > max - sum)
            pack->at[n].bytes = max - sum;
    pack->count = n;
    return (size_t)sum;
}

static int pack_read(struct vsfs *fs, struct content *c, const struct probe_pack *pack,
                     uint8_t *dst)
{
    int64_t r = 0;

    for (unsigned n = 0; r >= 0 && n < pack->count; dst += pack->at[n++].bytes) {
        unsigned section = read_section_enter();

        r = content_is_replaced(c)
                ? -ESTALE
                : content_read_wait(c, fs->reader, pack->at[n].offset, dst, pack->at[n].bytes);
        read_section_leave(section);
    }
    return r < 0 ? (int)r : 0;
}

int probe_chunk_store(struct vsfs *fs, struct content *c, struct upload_session *session,
                      struct mf_media *media)
{
    struct upload_disks disks = { 0 };
    const struct upload_config config = { .disks = &disks,
                                          .session = session,
                                          .ino = NS_INO_PROBE };
    VS_AUTO_FREE struct probe_pack *pack = probe_pack_new(media, c->size, (uint32_t)getpagesize());
    uint64_t share = c->size / PROBE_CHUNK_SHARE, index, stored;
    struct mf_probe_chunk made = { .range_count = 0 };
    struct vs_buf bytes = { 0 };
    struct mf_chunk first;
    struct vs_form form;
    int r;

    if (pack == NULL || !is_bucket(&fs->stores, 0) || content_peek(c, 0, &first, &index) != 1)
        return 0;
    bytes.len = pack_limit(pack, share < PROBE_CHUNK_BYTES_MAX ? share : PROBE_CHUNK_BYTES_MAX);
    if (bytes.len == 0 || (pack->count < 2 && bytes.len <= first.bytes))
        return 0;
    bytes.data = malloc(bytes.len);
    made.ranges = calloc(pack->count, sizeof(*made.ranges));
    r = bytes.data != NULL && made.ranges != NULL ? form_of(fs, &first.id, &form, &disks) : -ENOMEM;
    if (r == 0)
        r = pack_read(fs, c, pack, bytes.data);
    if (r == 0)
        r = upload_chunk_wait(fs->uploads, config, &form, &bytes, &made.chunk, &stored);
    free(bytes.data);
    if (r < 0) {
        free(made.ranges);
        return r;
    }
    made.range_count = pack->count;
    memcpy(made.ranges, pack->at, pack->count * sizeof(*made.ranges));
    memcpy(made.root, c->head.root, sizeof(made.root));
    media->probe_chunk = made;
    return 1;
}
