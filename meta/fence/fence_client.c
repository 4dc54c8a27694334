/* fence_client: reads the state of the fence, and makes its journal entries. */
#include "meta/fence/fence_client.h"

#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "meta/model/format.h"
#include "meta/model/manifest.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static int xattr_read(struct meta_client *meta, uint64_t ino, const char *name, struct vs_buf *ret)
{
    struct meta_req req = {
        .op = META_GETXATTR, .ino = ino, .name = name, .name_len = strlen(name)
    };
    const int r = meta_call(meta, &req);

    *ret = req.bytes;
    if (r == -ENOENT || r == -ENODATA)
        return -EOPNOTSUPP;
    return r;
}

int fence_client_read(struct meta_client *meta, struct fence_state *ret)
{
    struct vs_buf value;
    int r = xattr_read(meta, NS_INO_TAIL, FENCE_XATTR, &value);

    if (r == 0)
        r = fence_state_decode(value.data, value.len, ret);
    vs_buf_close(&value);
    return r;
}

/* ---- the snapshot ---- */

static int first_chunk_of(struct meta_client *meta, const struct vs_id *segment, struct vs_id *ret)
{
    VS_AUTO_FREE struct mf_chunk *chunks = calloc(MF_SEGMENT_CHUNKS, sizeof(*chunks));
    struct meta_reg reg;
    int r;

    if (chunks == NULL)
        return -ENOMEM;
    r = meta_regs_read(meta, segment, 1, &reg);
    if (r == 0 && reg.status < 0)
        r = -VS_ECORRUPT;
    if (r == 0)
        r = mf_segment_decode(reg.current.data, reg.current.len, chunks);
    meta_regs_close(&reg, 1);
    if (r < 0)
        return r;
    *ret = chunks[0].id;
    return 0;
}

int fence_client_snapshot(struct meta_client *meta, struct vs_id *ret)
{
    struct meta_req req = { .op = META_CONTENT, .ino = NS_INO_COPY };
    struct mf_head head = { 0 };
    int r = meta_call(meta, &req);

    if (r == 0 && req.bytes.len == 0)
        r = -ENOENT;
    if (r == 0)
        r = mf_head_decode(req.bytes.data, req.bytes.len, &head);
    if (r == 0 && head.segment_count == 0)
        r = -ENOENT;
    if (r == 0)
        r = first_chunk_of(meta, &head.segments[0].id, ret);
    mf_head_close(&head);
    vs_buf_close(&req.bytes);
    return r;
}

int fence_client_placement(struct meta_client *meta, const struct vs_id *chunk,
                           struct place_value *ret)
{
    struct meta_reg reg;
    int r = meta_regs_read(meta, chunk, 1, &reg);

    if (r == 0 && reg.status < 0)
        r = -VS_ECORRUPT;
    if (r == 0)
        r = place_value_decode(reg.current.data, reg.current.len, ret);
    if (r == 0 && ret->state != PLACE_LIVE)
        r = -VS_ECORRUPT;
    meta_regs_close(&reg, 1);
    return r;
}

/* ---- entries ---- */

int fence_client_has_format(struct meta_client *meta, unsigned least)
{
    struct vs_buf format;
    int r = xattr_read(meta, FORMAT_XATTR_INO, FORMAT_XATTR, &format);

    if (r == 0 && (format.len != 1 || format.data[0] < least))
        r = -EOPNOTSUPP;
    vs_buf_close(&format);
    return r;
}

int fence_client_can_record(struct meta_client *meta)
{
    return fence_client_has_format(meta, FORMAT_FENCE);
}

int fence_client_record_format(struct meta_client *meta)
{
    struct ns_entry e = { .kind = NS_E_NOP };

    return meta_change(meta, &vs_clock_system, &e, NULL);
}

int fence_client_raise(struct meta_client *meta, uint64_t target)
{
    struct ns_entry e = { .kind = NS_E_FENCE, .flags = FENCE_OP_RAISE, .count = target };

    return meta_change(meta, &vs_clock_system, &e, NULL);
}

/* Begin a deletion hold, unless there is one. Its reason is `cause`, followed by the node. */
static int hold_begin(struct meta_client *meta, const char *cause, const char *node)
{
    char reason[NS_BRAKE_BYTES_MAX + 1];
    struct ns_entry e = { .kind = NS_E_BRAKE, .value = reason };
    struct meta_req stats = { .op = META_STATS };
    const int r = meta_call(meta, &stats);

    if (r < 0 || stats.stats.brake[0] != '\0')
        return r;
    snprintf(reason, sizeof(reason), "%s %s", cause, node);
    e.value_len = strlen(reason);
    return meta_change(meta, &vs_clock_system, &e, NULL);
}

static int record_with_hold(struct meta_client *meta, struct ns_entry *e, const char *cause,
                            const char *node)
{
    int r = hold_begin(meta, cause, node);

    if (r == 0)
        r = fence_client_can_record(meta);
    if (r == 0)
        r = meta_change(meta, &vs_clock_system, e, NULL);
    return r;
}

int fence_client_defer(struct meta_client *meta, const char *node)
{
    struct ns_entry e = { .kind = NS_E_FENCE, .flags = FENCE_OP_DEFER };

    return record_with_hold(meta, &e, "a drill or newer metadata has left data on node", node);
}

int fence_client_reject(struct meta_client *meta, const char *node)
{
    struct ns_entry e = {
        .kind = NS_E_FENCE, .flags = FENCE_OP_REJECT, .value = node, .value_len = strlen(node)
    };

    return record_with_hold(meta, &e, "the metadata is older than node", node);
}
