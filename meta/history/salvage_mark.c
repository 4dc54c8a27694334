/* salvage_mark: see the header. Pure. */
#include "meta/history/salvage_mark.h"
#include "common/base/assert.h"
#include "meta/model/fields.h"

#define RECORD_FORMAT    1
#define RECORD_BYTES_MAX 256

void salvage_mark_add_node(struct salvage_mark *m, uint32_t node)
{
    VS_ASSERT(node <= NS_NODE_NUMBER_MAX);
    m->read_nodes[node / 8] |= (uint8_t)(1u << node % 8);
}

uint64_t salvage_mark_examined(const struct salvage_mark *m, uint32_t node)
{
    const bool was_read = node <= NS_NODE_NUMBER_MAX && (m->read_nodes[node / 8] >> node % 8 & 1);

    return was_read ? m->examined_seq : 0;
}

static void mark_fields(struct vs_fields *f, void *mark)
{
    struct salvage_mark *m = mark;

    field_bool(f, &m->has_lost_settings);
    field_bool(f, &m->is_incomplete);
    vs_field_u64(f, &m->examined_seq);
    vs_field_bytes(f, m->read_nodes, sizeof(m->read_nodes));
}

int salvage_mark_encode(const struct salvage_mark *m, struct vs_buf *ret)
{
    struct vs_wr w = vs_wr_init(ret, ret->len + RECORD_BYTES_MAX);

    vs_wr_u8(&w, RECORD_FORMAT);
    return vs_fields_write(&w, mark_fields, m);
}

int salvage_mark_decode(const void *bytes, size_t len, struct salvage_mark *ret)
{
    struct vs_rd rd = vs_rd_init(bytes, len);
    struct salvage_mark m = { .examined_seq = 0 };
    const int r = format_read(&rd, RECORD_FORMAT);

    if (r < 0)
        return r;
    (void)vs_fields_read(&rd, mark_fields, &m);
    if (vs_rd_done(&rd) < 0)
        return -VS_ECORRUPT;
    *ret = m;
    return 0;
}
