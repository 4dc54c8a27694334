/* content: loading a version of a file, and finding its chunks. */
#include "fs/mount/read/content.h"
#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/base/codec.h"
#include "common/base/err.h"
#include "fs/mount/read/held.h"
#include "meta/model/place_value.h"
#include "sched/fetch/plain.h"
#include <stdatomic.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

struct content_segment {
    uint32_t count;
    struct mf_chunk chunks[];
};

struct content_segments {
    _Atomic(struct content_segment *) at[1]; /* one per head.segments; loaded once, never changed */
};

struct content *content_ref(struct content *c)
{
    atomic_fetch_add(&c->refs, 1);
    return c;
}

static void content_times_free(struct content_times *t)
{
    if (t == NULL)
        return;
    free(t->pack);
    free(t->probe_chunk.ranges);
    free(t);
}

void content_put(struct content *c)
{
    if (c == NULL || atomic_fetch_sub(&c->refs, 1) > 1)
        return;
    content_held_end(c);
    if (c->segments != NULL)
        for (uint32_t i = 0; i < c->head.segment_count; i++)
            free(atomic_load(&c->segments->at[i]));
    free(c->segments);
    content_times_free(atomic_load(&c->times));
    mf_head_close(&c->head);
    vs_buf_close(&c->bytes);
    free(c);
}

/* A content that is not loaded yet. NULL: out of memory. */
static struct content *content_new(struct meta_client *meta, uint64_t ino)
{
    struct content *c = calloc(1, sizeof(*c));

    if (c == NULL)
        return NULL;
    atomic_store(&c->refs, 1);
    c->meta = meta;
    c->ino = ino;
    content_held_begin(c);
    return c;
}

/* Fill in what the metadata answered; takes the bytes of `req`. */
static int content_fill(struct content *c, struct meta_req *req)
{
    int r = 0;

    c->version = req->attr.version;
    c->size = req->attr.size;
    c->kind = req->attr.content;
    c->bytes = req->bytes;
    req->bytes = (struct vs_buf){ 0 };

    if (c->kind == NS_CONTENT_INLINE) {
        c->inline_bytes = c->bytes.data;
        if (c->bytes.len != c->size)
            r = -VS_ECORRUPT;
    } else if (c->kind == NS_CONTENT_CHUNKS) {
        r = mf_head_decode(c->bytes.data, c->bytes.len, &c->head);
        if (r == 0 && c->head.size != c->size)
            r = -VS_ECORRUPT;
        if (r == 0) {
            c->segments = calloc(c->head.segment_count + 1, sizeof(c->segments->at[0]));
            if (c->segments == NULL)
                r = -ENOMEM;
        }
    } else if (S_ISREG(req->attr.mode) && c->size > 0) {
        r = -VS_ECORRUPT;
    } else {
        c->size = 0; /* the size of a directory is its number of names */
    }
    if (r == 0)
        content_held_loaded(c);
    return r;
}

int content_made(struct content **ret, struct meta_client *meta, const struct ns_attr *attr,
                 const struct ns_new_content *made)
{
    struct meta_req req = { .attr = *attr };
    struct content *c = content_new(meta, attr->ino);
    int r = c != NULL ? vs_buf_append(&req.bytes, made->bytes, made->bytes_len, made->bytes_len)
                      : -ENOMEM;

    if (r == 0)
        r = content_fill(c, &req);
    vs_buf_close(&req.bytes);
    if (r == 0)
        *ret = c;
    else
        content_put(c);
    return r;
}

bool content_has_head(const struct content *c, const struct ns_new_content *made)
{
    const bool are_manifests = c->kind == NS_CONTENT_CHUNKS && made->kind == NS_CONTENT_CHUNKS;

    return are_manifests && c->bytes.len == made->bytes_len &&
           memcmp(c->bytes.data, made->bytes, made->bytes_len) == 0;
}

static void content_loaded(struct meta_req *req)
{
    struct content_load *l = vs_container_of(req, struct content_load, req);

    l->status = req->status;
    l->attr = req->attr;
    if (l->status == 0)
        l->status = l->content != NULL ? content_fill(l->content, req) : -ENOMEM;
    vs_buf_close(&req->bytes);
    if (l->status < 0) {
        content_put(l->content);
        l->content = NULL;
    }
    l->done(l);
}

void content_load(struct meta_client *meta, struct content_load *l)
{
    l->content = content_new(meta, l->ino);
    l->req = (struct meta_req){ .op = META_CONTENT, .done = content_loaded, .ino = l->ino };
    meta_submit(meta, &l->req);
}

/* ---- finding a chunk ---- */

static struct content_segment *content_segment_decode(const struct mf_head *head, int index,
                                                      const struct meta_reg *reg, int *ret_status)
{
    struct mf_chunk *chunks = malloc(MF_SEGMENT_CHUNKS * sizeof(*chunks));
    struct content_segment *seg = NULL;
    int n;

    if (chunks == NULL) {
        *ret_status = -ENOMEM;
        return NULL;
    }
    n = reg->status;
    if (n == -ENOENT || (n >= 0 && reg->current.len > 0 && reg->current.data[0] == PLACE_TOMB))
        n = -ESTALE; /* released: a newer version took its place */
    if (n == 0)
        n = mf_segment_decode(reg->current.data, reg->current.len, chunks);
    if (n >= 0 && !mf_segment_fits(head, (uint32_t)index, chunks, (uint32_t)n))
        n = -VS_ECORRUPT;
    if (n >= 0) {
        seg = malloc(sizeof(*seg) + (size_t)n * sizeof(*chunks));
        if (seg == NULL)
            n = -ENOMEM;
    }
    if (seg != NULL) {
        seg->count = (uint32_t)n;
        memcpy(seg->chunks, chunks, (size_t)n * sizeof(*chunks));
    }
    free(chunks);
    *ret_status = n < 0 ? n : 0;
    return seg;
}

static int content_find_in(struct content_find *f, const struct content_segment *seg)
{
    int i = mf_segment_find(seg->chunks, seg->count, f->offset);

    if (i < 0)
        return -VS_ECORRUPT; /* the head says that it is in this segment */
    f->chunk = seg->chunks[i];
    return 0;
}

static struct content_segment *content_segment_keep(struct content *c, int index,
                                                    struct content_segment *seg)
{
    struct content_segment *none = NULL;

    if (atomic_compare_exchange_strong(&c->segments->at[index], &none, seg))
        return seg;
    free(seg); /* another thread was faster */
    return none;
}

static void content_segment_ask(struct content_find *f, const struct vs_id *id, bool allow_stale);

static void content_segment_read(struct meta_req *req)
{
    struct content_find *f = vs_container_of(req, struct content_find, req);
    struct content *c = f->content;
    int index = mf_head_find(&c->head, f->offset);
    struct content_segment *seg = NULL;

    VS_ASSERT(index >= 0);
    f->status = req->status;
    if (f->status == 0)
        seg = content_segment_decode(&c->head, index, &f->reg, &f->status);
    vs_buf_close(&f->reg.current);
    if (seg == NULL && req->allow_stale && f->status != -VS_EDOWN) {
        /* this replica lacks it, or has a value that was never decided: ask a majority */
        content_segment_ask(f, &c->head.segments[index].id, false);
        return;
    }
    if (seg != NULL)
        f->status = content_find_in(f, content_segment_keep(c, index, seg));
    f->done(f);
}

static void content_segment_ask(struct content_find *f, const struct vs_id *id, bool allow_stale)
{
    vs_buf_close(&f->reg.current);
    f->reg = (struct meta_reg){ .id = *id };
    f->req = (struct meta_req){
        .op = META_REG_READ,
        .done = content_segment_read,
        .allow_stale = allow_stale,
        .regs = &f->reg,
        .reg_count = 1,
    };
    meta_submit(f->content->meta, &f->req);
}

int content_find(struct content *c, struct content_find *f)
{
    int index = mf_head_find(&c->head, f->offset);
    struct content_segment *seg;

    f->content = c;
    f->reg = (struct meta_reg){ .status = 0 };
    if (index < 0) {
        f->status = index;
        return 1;
    }
    seg = atomic_load(&c->segments->at[index]);
    if (seg != NULL) {
        f->status = content_find_in(f, seg);
        return 1;
    }
    content_segment_ask(f, &c->head.segments[index].id, true);
    return 0;
}

int content_peek(const struct content *c, uint64_t offset, struct mf_chunk *ret,
                 uint64_t *ret_index)
{
    int index = mf_head_find(&c->head, offset), i;
    const struct content_segment *seg;

    if (index < 0)
        return index;
    seg = atomic_load(&c->segments->at[index]);
    if (seg == NULL)
        return 0;
    i = mf_segment_find(seg->chunks, seg->count, offset);
    if (i < 0)
        return i;
    *ret = seg->chunks[i];
    *ret_index = (uint64_t)i;
    for (int n = 0; n < index; n++)
        *ret_index += c->head.segments[n].count;
    return 1;
}

/* ---- times ---- */

void content_take_media(struct content *c, const void *bytes, size_t len)
{
    struct content_times *t, *none = NULL;
    struct mf_media media;
    uint64_t count;

    if (atomic_load(&c->times) != NULL || mf_media_decode(bytes, len, &media) < 0)
        return;
    count = media.chunk_start_count == c->head.chunk_count ? media.chunk_start_count : 0;
    t = calloc(1, sizeof(*t) + (size_t)count * sizeof(t->start_ms[0]));
    if (t != NULL) {
        t->bps = media.duration_ms > 0
                     ? (uint64_t)((double)c->size * 1000 / (double)media.duration_ms)
                     : 0;
        t->pack = probe_pack_new(&media, c->size, (uint32_t)getpagesize());
        /* The description may be that of a newer version of the file. */
        if (memcmp(media.probe_chunk.root, c->head.root, sizeof(c->head.root)) == 0) {
            t->probe_chunk = media.probe_chunk;
            media.probe_chunk.ranges = NULL;
        }
        t->count = count;
        if (count > 0)
            memcpy(t->start_ms, media.chunk_start_ms, (size_t)count * sizeof(t->start_ms[0]));
        if (!atomic_compare_exchange_strong(&c->times, &none, t))
            content_times_free(t);
    }
    mf_media_close(&media);
}

/* ---- opening with hints ---- */

static void content_hint_segment(struct content *c, const struct meta_reg *reg)
{
    for (int index = 0; index < (int)c->head.segment_count; index++) {
        struct content_segment *seg;
        int status;

        if (vs_id_cmp(&c->head.segments[index].id, &reg->id) != 0)
            continue;
        seg = content_segment_decode(&c->head, index, reg, &status);
        if (seg != NULL)
            content_segment_keep(c, index, seg);
    }
}

/* The probe chunk, or a chunk of a loaded segment. NULL: none has this id. */
static const struct mf_chunk *content_chunk_by_id(const struct content *c, const struct vs_id *id)
{
    const struct content_times *times = atomic_load(&c->times);

    if (times != NULL && vs_id_cmp(&times->probe_chunk.chunk.id, id) == 0)
        return &times->probe_chunk.chunk;
    for (uint32_t index = 0; index < c->head.segment_count; index++) {
        const struct content_segment *seg = atomic_load(&c->segments->at[index]);

        for (uint32_t n = 0; seg != NULL && n < seg->count; n++)
            if (vs_id_cmp(&seg->chunks[n].id, id) == 0)
                return &seg->chunks[n];
    }
    return NULL;
}

static void content_hint_place(const struct content *c, struct chunk_reader *reader,
                               const struct meta_reg *reg)
{
    const struct mf_chunk *chunk = content_chunk_by_id(c, &reg->id);
    struct mf_chunk stored;

    if (chunk == NULL)
        return;
    stored = plain_stored(chunk);
    chunk_fetch_hint_place(chunk_reader_env(reader), &stored, reg->current.data, reg->current.len);
}

static int read_blob_into(struct vs_rd *in, struct vs_buf *ret)
{
    size_t len;
    const uint8_t *bytes = vs_rd_blob(in, vs_rd_left(in), &len);

    ret->len = 0;
    return in->err < 0 ? in->err : vs_buf_append(ret, bytes, len, len);
}

/* A hint that is invalid is ignored: the read that needs it requests it, and reports the error. */
static void content_take_hints(struct content *c, struct chunk_reader *reader, struct vs_rd *in)
{
    struct meta_reg reg = { .status = 0 };
    size_t len;
    const uint8_t *media = vs_rd_blob(in, vs_rd_left(in), &len);

    if (len > 0)
        content_take_media(c, media, len);
    while (vs_rd_left(in) > 0) {
        vs_rd_bytes(in, reg.id.b, VS_ID_BYTES);
        if (read_blob_into(in, &reg.current) < 0)
            break;
        if (vs_id_type(&reg.id) == VS_ID_SEGMENT)
            content_hint_segment(c, &reg);
        else if (vs_id_type(&reg.id) == VS_ID_CHUNK)
            content_hint_place(c, reader, &reg);
    }
    vs_buf_close(&reg.current);
}

int content_open_wait(struct meta_client *meta, struct chunk_reader *reader, uint64_t ino,
                      struct content **ret, struct ns_attr *ret_attr)
{
    struct content *c = content_new(meta, ino);
    struct meta_req req = { .op = META_OPEN, .ino = ino };
    int r = c != NULL ? meta_call(meta, &req) : -ENOMEM;
    struct vs_buf response = req.bytes;
    struct vs_rd in = vs_rd_init(response.data, response.len);

    req.bytes = (struct vs_buf){ 0 };
    if (r == 0)
        r = read_blob_into(&in, &req.bytes);
    if (r == 0)
        r = content_fill(c, &req);
    if (r == 0 && c->kind == NS_CONTENT_CHUNKS)
        content_take_hints(c, reader, &in);
    vs_buf_close(&req.bytes);
    vs_buf_close(&response);
    if (r < 0) {
        content_put(c);
        return r;
    }
    *ret = c;
    *ret_attr = req.attr;
    return 0;
}
