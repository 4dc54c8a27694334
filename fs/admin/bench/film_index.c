/* film_index: follows the elements at the top level of a film to its index. */
#include "fs/admin/bench/film_index.h"
#include "ingest/cut/box_scan.h"
#include <string.h>

#define EBML_ID       0x1a45dfa3
#define SEGMENT_ID    0x18538067
#define SEEK_HEAD_ID  0x114d9b74
#define SEEK_ID       0x4dbb
#define SEEK_ID_ID    0x53ab
#define SEEK_POS_ID   0x53ac
#define CUES_ID       0x1c53bb6b
#define HEAD_BYTES    16 /* of a box or element: type or id, and size */
#define EBML_ID_BYTES 4

struct finder {
    film_read_fn *read;
    void *arg;
    uint64_t film_bytes;
    unsigned reads;
};

struct element {
    uint32_t id;
    uint64_t data, end; /* offsets; the end is at most that of the film */
};

static bool finder_load(struct finder *f, uint64_t at, uint8_t bytes[HEAD_BYTES])
{
    memset(bytes, 0, HEAD_BYTES);
    return at < f->film_bytes && f->reads++ < FILM_INDEX_READS_MAX &&
           f->read(f->arg, at, bytes, HEAD_BYTES) > 0;
}

static void element_set(const struct finder *f, struct element *e, uint64_t data, uint64_t size)
{
    e->data = data < f->film_bytes ? data : f->film_bytes;
    e->end = size < f->film_bytes - e->data ? e->data + size : f->film_bytes;
}

/* The length of a number whose first byte is this one: its leading zero bits, and one. */
static unsigned ebml_length(uint8_t first)
{
    return first == 0 ? 9 : (unsigned)__builtin_clz(first) - 23;
}

static bool ebml_at(struct finder *f, uint64_t at, struct element *e)
{
    uint8_t b[HEAD_BYTES];
    unsigned id_len, size_len;
    uint64_t size;

    if (!finder_load(f, at, b))
        return false;
    id_len = ebml_length(b[0]);
    if (id_len > EBML_ID_BYTES)
        return false;
    size_len = ebml_length(b[id_len]);
    if (size_len > 8)
        return false;
    e->id = (uint32_t)box_scan_be(b, id_len);
    size = box_scan_be(b + id_len, size_len) & ((UINT64_C(1) << (7 * size_len)) - 1);
    element_set(f, e, at + id_len + size_len, size); /* an unknown size is all bits 1 */
    return true;
}

/* The position of the Cues, by one entry of the SeekHead; 0: it names something else. */
static uint64_t seek_entry_cues(struct finder *f, const struct element *entry)
{
    uint64_t position = 0;
    bool is_cues = false;
    struct element e;

    for (uint64_t at = entry->data; at < entry->end && ebml_at(f, at, &e); at = e.end) {
        uint8_t b[HEAD_BYTES];
        uint64_t len = e.end - e.data;

        if (len == 0 || len > 8 || !finder_load(f, e.data, b))
            return 0;
        if (e.id == SEEK_ID_ID)
            is_cues = box_scan_be(b, (unsigned)len) == CUES_ID;
        else if (e.id == SEEK_POS_ID)
            position = box_scan_be(b, (unsigned)len);
    }
    return is_cues ? position : 0;
}

static struct film_range matroska_index(struct finder *f, uint64_t at)
{
    const struct film_range none = { 0, 0 };
    struct element segment, e, entry, cues;

    if (!ebml_at(f, at, &segment) || segment.id != SEGMENT_ID)
        return none;
    for (at = segment.data; ebml_at(f, at, &e) && e.id != SEEK_HEAD_ID; at = e.end)
        if (e.end == f->film_bytes)
            return none;
    for (at = e.data; at < e.end && ebml_at(f, at, &entry); at = entry.end) {
        uint64_t position = entry.id == SEEK_ID ? seek_entry_cues(f, &entry) : 0;

        if (position > 0 && position < f->film_bytes &&
            ebml_at(f, segment.data + position, &cues) && cues.id == CUES_ID)
            return (struct film_range){ segment.data + position,
                                        cues.end - segment.data - position };
    }
    return none;
}

static struct film_range mp4_index(struct finder *f)
{
    uint8_t b[HEAD_BYTES];
    uint64_t size = 0;

    for (uint64_t at = 0; finder_load(f, at, b); at += size) {
        size = box_scan_be(b, 4);
        if (size == 1)
            size = box_scan_be(b + 8, 8);
        if (size == 0 || size > f->film_bytes - at) /* 0: to the end */
            size = f->film_bytes - at;
        if (memcmp(b + 4, "moov", 4) == 0)
            return (struct film_range){ at, size };
        if (size < 8)
            break;
    }
    return (struct film_range){ 0, 0 };
}

struct film_range film_index_find(uint64_t film_bytes, film_read_fn *read, void *arg)
{
    struct finder f = { .read = read, .arg = arg, .film_bytes = film_bytes };
    struct element e;
    uint8_t b[HEAD_BYTES];

    if (!finder_load(&f, 0, b))
        return (struct film_range){ 0, 0 };
    if (memcmp(b + 4, "ftyp", 4) == 0)
        return mp4_index(&f);
    if (ebml_at(&f, 0, &e) && e.id == EBML_ID)
        return matroska_index(&f, e.end);
    return (struct film_range){ 0, 0 };
}
