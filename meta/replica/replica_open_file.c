/* Answers META_OPEN: the content of a file, and the hints that let a mount go straight to the nodes
 * for the bytes that open a video.
 *
 * Happy path: the media description names the probe ranges. The manifest segments and chunk
 * placements that cover them are read from this replica's acceptor, as for a META_REG_READ with
 * `allow_stale`. Failure: a hint that is missing, invalid or beyond a limit is left out; the mount
 * requests it when it needs it.
 *
 * Threads: the reading threads of the replica. */
#include "common/base/cleanup.h"
#include "meta/client/wire.h"
#include "meta/model/manifest.h"
#include "meta/names/read.h"
#include "meta/replica/replica_impl.h"
#include <stdlib.h>

/* These limits keep the response small, because open(2) waits for it. */
#define OPEN_MEDIA_BYTES_MAX (256u << 10)
#define OPEN_SEGMENTS_MAX    4
#define OPEN_PLACES_MAX      64
/* The kernel reads whole pages, and reads ahead beyond a range (fs/mount/read/probe_pack.c). */
#define OPEN_BEFORE_BYTES    (64u << 10)
#define OPEN_AFTER_BYTES     (2u << 20)

struct hinted_segment {
    int index;
    int count; /* of `chunks`; negative: the segment could not be read */
    struct mf_chunk chunks[MF_SEGMENT_CHUNKS];
};

struct hints {
    struct meta_replica *replica;
    struct vs_wr *out;
    struct mf_head head;
    struct meta_reg reg; /* the register that was added last */
    struct hinted_segment segments[OPEN_SEGMENTS_MAX];
    struct vs_id places[OPEN_PLACES_MAX];
    unsigned segment_count, place_count;
};

static int add_register(struct hints *h, const struct vs_id *id)
{
    struct meta_req read = { .op = META_REG_READ, .regs = &h->reg, .reg_count = 1 };
    int r;

    h->reg.id = *id;
    r = replica_read_locally(h->replica, &read);
    if (r < 0 || h->reg.status < 0)
        return r < 0 ? r : h->reg.status;
    vs_wr_bytes(h->out, id->b, VS_ID_BYTES);
    vs_wr_blob(h->out, h->reg.current.data, h->reg.current.len);
    return 0;
}

static void add_place(struct hints *h, const struct vs_id *chunk)
{
    if (vs_id_is_zero(chunk) || h->place_count == OPEN_PLACES_MAX)
        return;
    for (unsigned n = 0; n < h->place_count; n++)
        if (vs_id_cmp(&h->places[n], chunk) == 0)
            return;
    h->places[h->place_count++] = *chunk;
    (void)add_register(h, chunk);
}

/* Add the segment unless it was added before. NULL: the limit is reached. */
static const struct hinted_segment *add_segment(struct hints *h, int index)
{
    struct hinted_segment *s;

    for (unsigned n = 0; n < h->segment_count; n++)
        if (h->segments[n].index == index)
            return &h->segments[n];
    if (h->segment_count == OPEN_SEGMENTS_MAX)
        return NULL;
    s = &h->segments[h->segment_count++];
    s->index = index;
    s->count = add_register(h, &h->head.segments[index].id);
    if (s->count == 0)
        s->count = mf_segment_decode(h->reg.current.data, h->reg.current.len, s->chunks);
    return s;
}

static void add_range(struct hints *h, const struct mf_range *range)
{
    uint64_t size = h->head.size, from, to;

    if (range->offset >= size)
        return;
    from = range->offset > OPEN_BEFORE_BYTES ? range->offset - OPEN_BEFORE_BYTES : 0;
    to = range->bytes < size - range->offset ? range->offset + range->bytes : size;
    to = size - to > OPEN_AFTER_BYTES ? to + OPEN_AFTER_BYTES : size;
    for (int index = mf_head_find(&h->head, from); index <= mf_head_find(&h->head, to - 1);
         index++) {
        const struct hinted_segment *s = index >= 0 ? add_segment(h, index) : NULL;

        if (s == NULL)
            return;
        for (int n = 0; n < s->count && s->chunks[n].offset < to; n++)
            if (s->chunks[n].offset + s->chunks[n].bytes > from)
                add_place(h, &s->chunks[n].id);
    }
}

static void add_registers(struct meta_replica *m, const struct vs_buf *head,
                          const struct vs_buf *description, struct vs_wr *out)
{
    VS_AUTO_FREE struct hints *h = calloc(1, sizeof(*h));
    struct mf_media media = { 0 };

    if (h == NULL || mf_head_decode(head->data, head->len, &h->head) < 0)
        return;
    h->replica = m;
    h->out = out;
    (void)mf_media_decode(description->data, description->len, &media);
    add_range(h, &(struct mf_range){ 0, 1 });
    if (media.probe_chunk.range_count > 0)
        add_place(h, &media.probe_chunk.chunk.id);
    if (media.probe_pack_count > 0) /* The index must not fall victim to the limits. */
        add_range(h, &media.probe_pack[media.probe_pack_count - 1]);
    for (uint32_t n = 0; n + 1 < media.probe_pack_count; n++)
        add_range(h, &media.probe_pack[n]);
    mf_media_close(&media);
    mf_head_close(&h->head);
    vs_buf_close(&h->reg.current);
}

int replica_open_file(struct meta_replica *m, struct meta_req *r)
{
    struct meta_req content = { .op = META_CONTENT, .ino = r->ino };
    struct meta_req media = { .op = META_MEDIA, .ino = r->ino };
    struct vs_wr out = vs_wr_init(&r->bytes, META_WIRE_BLOB_BYTES_MAX);
    int err = ns_read(m->ns, &content);
    bool has_chunks = err == 0 && content.attr.content == NS_CONTENT_CHUNKS;

    if (!has_chunks || ns_read(m->ns, &media) < 0 || media.attr.version != content.attr.version ||
        media.bytes.len > OPEN_MEDIA_BYTES_MAX)
        media.bytes.len = 0;
    r->attr = content.attr;
    r->bytes.len = 0;
    if (err == 0) {
        vs_wr_blob(&out, content.bytes.data, content.bytes.len);
        vs_wr_blob(&out, media.bytes.data, media.bytes.len);
    }
    if (has_chunks)
        add_registers(m, &content.bytes, &media.bytes, &out);
    vs_buf_close(&content.bytes);
    vs_buf_close(&media.bytes);
    return err < 0 ? err : out.err;
}
