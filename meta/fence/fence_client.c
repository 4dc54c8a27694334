/* fence_client: reads the state of the fence, and makes its journal entries. */
#include "meta/fence/fence_client.h"

#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "meta/model/manifest.h"
#include "meta/names/runs.h"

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
    return r == -ENOENT ? -ENODATA : r;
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

/* ---- the lineage ---- */

#define NUMBERED_NAME_BYTES 32

static int numbered_read(struct meta_client *meta, const char *prefix, uint64_t number,
                         struct vs_buf *ret)
{
    char name[NUMBERED_NAME_BYTES];

    snprintf(name, sizeof(name), "%s%llu", prefix, (unsigned long long)number);
    return xattr_read(meta, NS_INO_TAIL, name, ret);
}

/* Returns the number of owners in the page. *from becomes the start of the next page. */
static int owners_page_add(const struct vs_buf *page, struct lineage *l, uint64_t *from)
{
    struct vs_rd rd = vs_rd_init(page->data, page->len);
    int count = 0;

    l->legacy_seq = vs_rd_u64(&rd);
    for (; rd.err == 0 && vs_rd_left(&rd) > 0; count++) {
        const uint64_t owner = vs_rd_u64(&rd), end = vs_rd_u64(&rd);

        if (owner < *from || owner > lineage_owner(UINT16_MAX, UINT32_MAX))
            return -VS_ECORRUPT;
        if (lineage_add_owner(l, owner, end) < 0)
            return -ENOMEM;
        *from = owner + 1;
    }
    return rd.err < 0 ? rd.err : count;
}

int fence_client_owners(struct meta_client *meta, struct lineage *l)
{
    uint64_t from = 0;
    int r;

    do {
        struct vs_buf page;

        r = numbered_read(meta, RUNS_XATTR_OWNERS, from, &page);
        if (r == 0)
            r = owners_page_add(&page, l, &from);
        vs_buf_close(&page);
    } while (r == RUNS_OWNERS_PAGE);
    return r < 0 ? r : 0;
}

int fence_client_run_at(struct meta_client *meta, uint64_t slot, uint64_t *ret)
{
    struct vs_buf value;
    int r = numbered_read(meta, RUNS_XATTR_RUN, slot, &value);

    if (r == 0 && value.len != sizeof(*ret))
        r = -VS_ECORRUPT;
    if (r == 0) {
        struct vs_rd rd = vs_rd_init(value.data, value.len);

        *ret = vs_rd_u64(&rd);
    }
    vs_buf_close(&value);
    return r;
}

int fence_client_salvage_mark(struct meta_client *meta, struct salvage_mark *ret)
{
    struct vs_buf value;
    int r = xattr_read(meta, NS_INO_TAIL, SALVAGE_MARK_XATTR, &value);

    if (r == 0) {
        r = salvage_mark_decode(value.data, value.len, ret);
    } else if (r == -ENODATA) {
        *ret = (struct salvage_mark){ .examined_seq = 0 };
        r = 0;
    }
    vs_buf_close(&value);
    return r;
}

int fence_client_is_behind(struct meta_client *meta)
{
    struct meta_req stats = { .op = META_STATS };
    struct vs_buf mark;
    int r = meta_call(meta, &stats);

    if (r < 0)
        return r;
    if (hold_cause_of(stats.stats.brake) != HOLD_PRECAUTION)
        return hold_cause_of(stats.stats.brake) != HOLD_NONE;
    r = xattr_read(meta, NS_INO_TAIL, LEGACY_MARK_XATTR, &mark);
    vs_buf_close(&mark);
    if (r == -ENODATA)
        return 0;
    return r < 0 ? r : 1;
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
        r = meta_change(meta, &vs_clock_system, e, NULL);
    return r;
}

int fence_client_defer(struct meta_client *meta, const char *node)
{
    struct ns_entry e = { .kind = NS_E_FENCE, .flags = FENCE_OP_DEFER };

    return record_with_hold(meta, &e, HOLD_REASON_DEFERRED, node);
}

int fence_client_reject(struct meta_client *meta, const char *node)
{
    struct ns_entry e = {
        .kind = NS_E_FENCE, .flags = FENCE_OP_REJECT, .value = node, .value_len = strlen(node)
    };

    return record_with_hold(meta, &e, "the metadata is older than node", node);
}

int fence_client_note_behind(struct meta_client *meta, const char *node)
{
    struct ns_entry e = {
        .kind = NS_E_FENCE, .flags = FENCE_OP_BEHIND, .value = node, .value_len = strlen(node)
    };

    return meta_change(meta, &vs_clock_system, &e, NULL);
}
