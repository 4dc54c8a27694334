/* whole_segment: removes a manifest segment together with its chunks. */
#include "meta/gc/whole_segment.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "meta/model/manifest.h"
#include "meta/model/place_value.h"
#include <stdlib.h>

static int id_cmp(const void *a, const void *b)
{
    return vs_id_cmp(a, b);
}

/* Write the chunks of the segment to ids[MF_SEGMENT_CHUNKS], ascending, and return their number. */
static int segment_chunks(const struct vs_buf *value, struct vs_id *ids)
{
    VS_AUTO_FREE struct mf_chunk *chunks = calloc(MF_SEGMENT_CHUNKS, sizeof(*chunks));
    int count, n = 0;

    if (chunks == NULL)
        return -ENOMEM;
    count = mf_segment_decode(value->data, value->len, chunks);
    for (int i = 0; i < count; i++)
        if (!vs_id_is_zero(&chunks[i].id))
            ids[n++] = chunks[i].id;
    if (count < 0)
        return count;
    qsort(ids, (size_t)n, sizeof(*ids), id_cmp);
    return n;
}

int collect_whole(const struct collect_env *env, const struct vs_id *segment, bool *ret_gone)
{
    struct vs_id ids[MF_SEGMENT_CHUNKS];
    bool gone[MF_SEGMENT_CHUNKS];
    struct meta_reg reg;
    int n = 0, r;

    *ret_gone = false;
    r = meta_regs_read(env->meta, segment, 1, &reg);
    if (r == 0 && reg.status == 0 && reg.current.len > 0 && reg.current.data[0] == PLACE_SEGMENT)
        n = segment_chunks(&reg.current, ids);
    else if (r == 0 && reg.status < 0 && reg.status != -ENOENT)
        n = -VS_ECORRUPT;
    meta_regs_close(&reg, 1);
    if (r < 0 || n == -ENOMEM)
        return r < 0 ? r : n;
    if (n < 0)
        return 0; /* The segment stays, because only its value names its chunks. */
    r = collect_remove(env, ids, (uint32_t)n, gone);
    for (int i = 0; r == 0 && i < n; i++)
        if (!gone[i])
            return 0;
    return r < 0 ? r : collect_remove(env, segment, 1, ret_gone);
}
