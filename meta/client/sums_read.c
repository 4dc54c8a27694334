/* sums_read: the request for the sums, and the walk that replaces them where they cannot serve. */
#include "meta/client/sums_read.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include <stdlib.h>

int meta_sums_read(struct meta_client *meta, unsigned flags, struct chunk_sums **ret)
{
    const char *name = (flags & SUMS_WITH_SETS) != 0 ? CHUNK_SUMS_ALL : CHUNK_SUMS_NODES;
    struct meta_req q = { .op = META_GETXATTR,
                          .ino = CHUNK_SUMS_INO,
                          .name = name,
                          .name_len = strlen(name),
                          .allow_stale = (flags & SUMS_LOCAL) != 0 };
    int r = meta_call(meta, &q);

    if (r == 0)
        r = chunk_sums_decode(q.bytes.data, q.bytes.len, ret);
    vs_buf_close(&q.bytes);
    return r == -EIO ? -EOPNOTSUPP : r;
}

static int each_of_page(struct meta_client *meta, const struct vs_id *ids, uint32_t count,
                        chunk_set_fn *fn, void *arg)
{
    VS_AUTO_FREE struct meta_reg *regs = calloc(count + 1, sizeof(*regs));
    struct place_value v;
    int r;

    if (regs == NULL)
        return -ENOMEM;
    r = meta_regs_read(meta, ids, count, regs);
    for (uint32_t i = 0; r == 0 && i < count; i++) {
        r = regs[i].status != -ENOENT ? regs[i].status : 0;
        if (regs[i].status == 0 &&
            place_value_decode(regs[i].current.data, regs[i].current.len, &v) == 0 &&
            v.state == PLACE_LIVE) {
            const struct chunk_set one = chunk_set_of(&v);

            fn(arg, &one);
        }
    }
    meta_regs_close(regs, count);
    return r;
}

static int each_register(struct meta_client *meta, chunk_set_fn *fn, void *arg)
{
    VS_AUTO_FREE struct vs_id *ids = calloc(META_LIST_MAX, sizeof(*ids));
    struct vs_id after = { { 0 } };
    int n = 1, r = ids != NULL ? 0 : -ENOMEM;

    while (r == 0 && n > 0) {
        uint32_t chunks = 0;

        n = meta_scan_ids(meta, META_SCAN_REGISTERS, &after, ids, META_LIST_MAX);
        for (int i = 0; i < n; i++) {
            after = ids[i];
            if (vs_id_type(&after) == VS_ID_CHUNK)
                ids[chunks++] = after;
        }
        r = n < 0 ? n : each_of_page(meta, ids, chunks, fn, arg);
    }
    return r;
}

int meta_sets_each(struct meta_client *meta, bool (*may_use)(const struct chunk_sums *s),
                   chunk_set_fn *fn, void *arg)
{
    VS_AUTO_FREE struct chunk_sums *s = NULL;
    int r = may_use != NULL ? meta_sums_read(meta, SUMS_WITH_SETS, &s) : 0;

    if (r < 0 && r != -EOPNOTSUPP)
        return r;
    if (s == NULL || !s->is_complete || !may_use(s))
        return each_register(meta, fn, arg);
    for (uint32_t i = 0; i < s->set_count; i++)
        if (s->sets[i].key.red.kind != VS_RED_NONE)
            fn(arg, &s->sets[i]);
    return 0;
}
