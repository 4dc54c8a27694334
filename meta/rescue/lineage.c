/* lineage: see the header. Pure. */
#include "meta/rescue/lineage.h"
#include "common/base/assert.h"
#include "common/base/err.h"
#include "meta/model/fields.h"

#define RECORD_FORMAT    1
#define EXTENT_BYTES     (VS_ID_BYTES + 2 * sizeof(uint64_t))
#define RECORD_BYTES_MAX (1 + LINEAGE_EXTENTS_MAX * EXTENT_BYTES)

void lineage_add(struct lineage *l, const struct history_extent *extent)
{
    VS_ASSERT(l->count <= LINEAGE_EXTENTS_MAX);
    if (!vs_id_is_zero(&extent->snapshot) && l->count < LINEAGE_EXTENTS_MAX)
        l->extents[l->count++] = *extent;
}

bool lineage_covers(const struct lineage *l, const struct history_extent *extent)
{
    if (vs_id_is_zero(&extent->snapshot))
        return false;
    for (const struct history_extent *known = l->extents; known < l->extents + l->count; known++) {
        /* Nodes that have returned can make the log longer, or a commit complete. */
        const bool has_grown = extent->slot > known->slot || extent->commits > known->commits;

        if (vs_id_cmp(&known->snapshot, &extent->snapshot) == 0 && !has_grown)
            return true;
    }
    return false;
}

static void extent_fields(struct vs_fields *f, void *extent)
{
    struct history_extent *e = extent;

    field_id(f, &e->snapshot);
    vs_field_u64(f, &e->slot);
    vs_field_u64(f, &e->commits);
}

int lineage_encode(const struct lineage *l, struct vs_buf *ret)
{
    struct vs_wr w = vs_wr_init(ret, ret->len + RECORD_BYTES_MAX);

    VS_ASSERT(l->count <= LINEAGE_EXTENTS_MAX);
    vs_wr_u8(&w, RECORD_FORMAT);
    for (unsigned i = 0; i < l->count; i++)
        (void)vs_fields_write(&w, extent_fields, &l->extents[i]);
    return w.err;
}

int lineage_decode(const void *bytes, size_t len, struct lineage *ret)
{
    struct vs_rd rd = vs_rd_init(bytes, len);
    struct lineage l = { .count = 0 };
    const int r = format_read(&rd, RECORD_FORMAT);

    if (r < 0)
        return r;
    while (vs_rd_left(&rd) >= EXTENT_BYTES && l.count < LINEAGE_EXTENTS_MAX)
        (void)vs_fields_read(&rd, extent_fields, &l.extents[l.count++]);
    if (vs_rd_done(&rd) < 0)
        return -VS_ECORRUPT;
    *ret = l;
    return 0;
}
