/* box_scan_whole: compares the size of a file with the sizes in its container. Each container is a
 * sequence of parts that begin with their length. If a part would end beyond the end of the file,
 * the file is incomplete. */
#include "ingest/cut/box_scan_whole.h"
#include "ingest/cut/box_scan.h"
#include <string.h>

/* size limit of a file; a larger size in a container is invalid */
#define BYTES_MAX      ((uint64_t)INT64_MAX)
#define MOV_TYPE_BYTES 4096 /* limit of an ftyp box; real ones are far shorter */
/* some muxers include the header of 8 bytes, or a padding byte, in the size */
#define RIFF_SLACK     9
#define ASF_PARTS_MAX  64

struct scan {
    uint64_t size;
    box_scan_read_fn *read;
    void *arg;
    unsigned reads;
    uint64_t end; /* where the container has stated that it ends; 0: it has not */
    uint8_t b[BOX_SCAN_READ_BYTES];
};

/* Read `len` bytes at `at` into s->b. False: the file has fewer, or the limit of reads is
 * reached. */
static bool scan_load(struct scan *s, uint64_t at, size_t len)
{
    if (at > s->size || len > s->size - at || s->reads == BOX_SCAN_READS_MAX)
        return false;
    s->reads++;
    return s->read(s->arg, at, s->b, len) == (int64_t)len;
}

static uint64_t get_le(const uint8_t *b, unsigned n)
{
    uint64_t v = 0;

    while (n-- > 0)
        v = v << 8 | b[n];
    return v;
}

static bool is_one_of(const uint8_t *type, const char *list)
{
    for (; *list != '\0'; list += 4) {
        if (memcmp(type, list, 4) == 0)
            return true;
    }
    return false;
}

/* ---- mp4 and mov ---- */

struct mov_box {
    uint64_t bytes; /* 0 means up to the end of the file */
    char type[4];
};

/* Read the header of a box. 1: done; 0: there is no box, or its header is incomplete. */
static int mov_box_at(struct scan *s, uint64_t at, struct mov_box *ret)
{
    if (!scan_load(s, at, 8))
        return 0;
    ret->bytes = box_scan_be(s->b, 4);
    memcpy(ret->type, s->b + 4, 4);
    if (ret->bytes == 1) {
        if (!scan_load(s, at + 8, 8))
            return 0;
        ret->bytes = box_scan_be(s->b, 8);
        return ret->bytes >= 16;
    }
    return ret->bytes == 0 || ret->bytes >= 8;
}

/* Say whether an mp4 or mov begins here. The size of the box is checked, too, because any text may
 * have one of these words at its fifth byte. */
static bool mov_begins(struct scan *s)
{
    struct mov_box box;

    if (mov_box_at(s, 0, &box) == 0)
        return false;
    if (is_one_of((uint8_t *)box.type, "ftypstyp"))
        return box.bytes >= 8 && box.bytes <= MOV_TYPE_BYTES;
    if (is_one_of((uint8_t *)box.type, "wide"))
        return box.bytes == 8;
    if (is_one_of((uint8_t *)box.type, "freeskip"))
        return box.bytes >= 8 && box.bytes <= s->size;
    return is_one_of((uint8_t *)box.type, "moovmdat");
}

/* Say whether a fragmented mp4 was written to its end: then its last box is `mfro`, with 16
 * bytes. */
static bool mov_ends_with_its_index(struct scan *s)
{
    return s->size > 16 && scan_load(s, s->size - 16, 16) && box_scan_be(s->b, 4) == 16 &&
           memcmp(s->b + 4, "mfro", 4) == 0;
}

static uint64_t mov_whole_bytes(struct scan *s)
{
    bool has_media = false, has_index = false, is_open_ended = false;
    struct mov_box box;
    uint64_t at = 0;

    if (mov_ends_with_its_index(s)) {
        s->end = s->size;
        return 0;
    }
    while (mov_box_at(s, at, &box) == 1) {
        const uint8_t *type = (const uint8_t *)box.type;
        bool is_known = is_one_of(type, "ftypstypmoovmoofmdatmetamfrasidxssixemsgprftuuidpdin");

        has_media = has_media || is_one_of(type, "mdat");
        /* Images of type HEIF have `meta` instead of `moov`. */
        has_index = has_index || is_one_of(type, "moovmoofmeta");
        is_open_ended = is_open_ended || is_one_of(type, "moof") || (is_known && box.bytes == 0);
        if (box.bytes > BYTES_MAX - at || (box.bytes > s->size - at && !is_known))
            /* These trailing bytes are no box. A missing part of such padding is harmless. */
            break;
        if (box.bytes > s->size - at)
            return at + box.bytes;
        if (box.bytes == 0)
            break;
        at += box.bytes;
    }
    if (s->reads == BOX_SCAN_READS_MAX)
        return 0;
    s->end = has_media && !is_open_ended ? at : 0;
    /* Media without an index cannot be played, nor an index without media, so more bytes must
     * follow. Some muxers write the index last, recorders write it first. */
    return has_media != has_index ? s->size + 8 : 0;
}

bool box_scan_is_init_segment(uint64_t size, box_scan_read_fn *read, void *arg)
{
    struct scan s = { .size = size, .read = read, .arg = arg };
    bool has_fragments = false;
    struct mov_box box;
    uint64_t at = 0;

    while (mov_box_at(&s, at, &box) == 1 && box.bytes > 0 && box.bytes <= size - at) {
        const uint8_t *type = (const uint8_t *)box.type;

        if (is_one_of(type, "mdatmoof"))
            return false;
        has_fragments = has_fragments || is_one_of(type, "mvex");
        at += is_one_of(type, "moov") ? 8 : box.bytes; /* Continue with its children. */
    }
    return has_fragments && at == size;
}

bool box_scan_is_padding(uint64_t size, uint64_t from, uint64_t to, box_scan_read_fn *read,
                         void *arg)
{
    struct scan s = { .size = size, .read = read, .arg = arg };
    struct mov_box box;
    uint64_t at = 0;

    if (!mov_begins(&s))
        return false;
    while (at + 8 <= from && mov_box_at(&s, at, &box) == 1 && box.bytes > 0 &&
           box.bytes <= size - at) {
        const uint8_t *type = (const uint8_t *)box.type;

        if (from >= at + box.bytes)
            at += box.bytes;
        else if (is_one_of(type, "moovudta"))
            at += 8; /* Continue with its children. */
        else         /* The size of the next box begins with up to three zeros. */
            return is_one_of(type, "freeskip") && to <= at + box.bytes + 3;
    }
    return false;
}

/* ---- Matroska and WebM ---- */

/* Return the length, 1 .. 8, of the number that begins with this byte; 0 if no number begins so. */
static unsigned ebml_length(uint8_t first)
{
    unsigned n = 1;

    while (n <= 8 && (first & (0x80u >> (n - 1))) == 0)
        n++;
    return n <= 8 ? n : 0;
}

static uint64_t ebml_whole_bytes(struct scan *s)
{
    uint64_t at = 0;

    while (scan_load(s, at, 12)) {
        unsigned id = ebml_length(s->b[0]), n = id > 0 && id <= 4 ? ebml_length(s->b[id]) : 0;
        uint64_t bytes, unknown = (UINT64_C(1) << (7 * n)) - 1;

        /* Only these elements can be at the top level: EBML, Segment, Void, CRC-32. */
        if (n == 0 || (box_scan_be(s->b, id) != 0x1a45dfa3 && box_scan_be(s->b, id) != 0x18538067 &&
                       box_scan_be(s->b, id) != 0xec && box_scan_be(s->b, id) != 0xbf))
            return 0;
        bytes = box_scan_be(s->b + id, n) & unknown;
        if (bytes == unknown || bytes > BYTES_MAX - at - id - n)
            return 0;
        at += id + n + bytes;
        if (s->end > 0 || box_scan_be(s->b, id) == 0x18538067)
            s->end = at;
        if (at > s->size)
            return at;
    }
    return 0;
}

/* ---- AVI ---- */

static uint64_t riff_whole_bytes(struct scan *s)
{
    uint64_t at = 0;

    while (scan_load(s, at, 12) && memcmp(s->b, "RIFF", 4) == 0 &&
           memcmp(s->b + 8, "AVI", 3) == 0) {
        uint64_t bytes = get_le(s->b + 4, 4);

        if (bytes == 0 || bytes == UINT32_MAX) {
            /* The size was not filled in, so the file was never finished, or it is a stream. */
            s->end = 0;
            return 0;
        }
        s->end = at + 8 + bytes;
        at += 8 + bytes + (bytes & 1);
        if (at > s->size)
            return at > s->size + RIFF_SLACK ? at : 0;
    }
    return 0;
}

/* ---- ASF ---- */

static uint64_t asf_whole_bytes(struct scan *s)
{
    static const uint8_t properties[] = { 0xa1, 0xdc, 0xab, 0x8c, 0x47, 0xa9, 0xcf, 0x11,
                                          0x8e, 0xe4, 0x00, 0xc0, 0x0c, 0x20, 0x53, 0x65 };
    uint64_t at = 30, bytes; /* after the header object's own fields */

    for (unsigned n = 0; n < ASF_PARTS_MAX && scan_load(s, at, 24); n++) {
        if (memcmp(s->b, properties, sizeof(properties)) == 0) {
            if (!scan_load(s, at + 88, 4) || (s->b[0] & 1) != 0 || !scan_load(s, at + 40, 8))
                return 0; /* A broadcast has no size. */
            bytes = get_le(s->b, 8);
            s->end = bytes <= BYTES_MAX ? bytes : 0;
            return bytes > s->size && bytes <= BYTES_MAX ? bytes : 0;
        }
        bytes = get_le(s->b + 16, 8);
        if (bytes < 24 || bytes > BYTES_MAX - at)
            return 0;
        at += bytes;
    }
    return 0;
}

/* ---- MXF ---- */

#define MXF_KEY_BYTES     16
#define MXF_KEY_PREFIX    "\x06\x0e\x2b\x34"
#define MXF_PARTITION_KEY MXF_KEY_PREFIX "\x02\x05\x01\x01\x0d\x01\x02\x01\x01"
#define MXF_HEADER_KEY    MXF_PARTITION_KEY "\x02"
#define MXF_FOOTER_KEY    MXF_PARTITION_KEY "\x04"
/* Offsets in the value of a partition pack: FooterPartition; HeaderByteCount and IndexByteCount. */
#define MXF_FOOTER_AT     24
#define MXF_COUNTS_AT     32

/* A key, a length in BER, and a value. */
struct mxf_packet {
    uint64_t value_at, end;
};

/* Read the header of a packet whose key begins with `key`. If the file ends inside that header,
 * ret->end is beyond the file, too. False: there is no such packet. */
static bool mxf_packet_at(struct scan *s, uint64_t at, const char *key, struct mxf_packet *ret)
{
    unsigned length_bytes;
    uint64_t bytes;

    if (!scan_load(s, at, strlen(key)) || memcmp(s->b, key, strlen(key)) != 0)
        return false;
    ret->value_at = ret->end = at + MXF_KEY_BYTES + 1;
    if (!scan_load(s, at + MXF_KEY_BYTES, 1))
        return ret->end > s->size;
    bytes = s->b[0];
    if (bytes >= 0x80) {
        length_bytes = s->b[0] & 0x7fu;
        if (length_bytes == 0 || length_bytes > 8)
            return false;
        ret->value_at = ret->end = ret->end + length_bytes;
        if (!scan_load(s, ret->value_at - length_bytes, length_bytes))
            return ret->end > s->size;
        bytes = box_scan_be(s->b, length_bytes);
    }
    if (bytes > BYTES_MAX - ret->end)
        return false;
    ret->end += bytes;
    return true;
}

/* Return the least end of the footer partition at `at`; 0 if there is none. */
static uint64_t mxf_footer_end(struct scan *s, uint64_t at)
{
    uint64_t metadata_bytes, index_bytes, end;
    struct mxf_packet packet;

    if (at + MXF_KEY_BYTES > s->size)
        return at + MXF_KEY_BYTES;
    if (!mxf_packet_at(s, at, MXF_FOOTER_KEY, &packet))
        return 0;
    if (packet.end > s->size)
        return packet.end;
    if (!scan_load(s, packet.value_at + MXF_COUNTS_AT, 16))
        return 0;
    metadata_bytes = box_scan_be(s->b, 8);
    index_bytes = box_scan_be(s->b + 8, 8);
    if (metadata_bytes > UINT32_MAX || index_bytes > UINT32_MAX)
        return 0;
    end = packet.end + metadata_bytes + index_bytes;
    /* The counts include neither the first filler nor the random index pack. */
    at = packet.end;
    while (mxf_packet_at(s, at, MXF_KEY_PREFIX, &packet))
        at = packet.end;
    return at > end ? at : end;
}

static uint64_t mxf_whole_bytes(struct scan *s)
{
    struct mxf_packet header;
    uint64_t footer_at, end;

    if (!mxf_packet_at(s, 0, MXF_HEADER_KEY, &header))
        return 0;
    if (header.end > s->size)
        return header.end;
    if (!scan_load(s, header.value_at + MXF_FOOTER_AT, 8))
        return 0;
    footer_at = box_scan_be(s->b, 8);
    if (footer_at == 0 || footer_at > BYTES_MAX)
        return 0; /* A writer that cannot seek leaves the position open. */
    end = mxf_footer_end(s, footer_at);
    s->end = end <= BYTES_MAX ? end : 0;
    return s->end > s->size ? s->end : 0;
}

/* ---- any container ---- */

static uint64_t scan_whole_bytes(struct scan *s)
{
    if (s->size > BYTES_MAX || !scan_load(s, 0, 12))
        return 0;
    if (memcmp(s->b, "\x1a\x45\xdf\xa3", 4) == 0)
        return ebml_whole_bytes(s);
    if (memcmp(s->b, "RIFF", 4) == 0)
        return riff_whole_bytes(s);
    if (memcmp(s->b, "\x30\x26\xb2\x75\x8e\x66\xcf\x11", 8) == 0)
        return asf_whole_bytes(s);
    if (memcmp(s->b, MXF_KEY_PREFIX, 4) == 0)
        return mxf_whole_bytes(s);
    return mov_begins(s) ? mov_whole_bytes(s) : 0;
}

uint64_t box_scan_whole_bytes(uint64_t size, box_scan_read_fn *read, void *arg)
{
    struct scan s = { .size = size, .read = read, .arg = arg };

    return scan_whole_bytes(&s);
}

uint64_t box_scan_stated_end(uint64_t size, box_scan_read_fn *read, void *arg)
{
    struct scan s = { .size = size, .read = read, .arg = arg };
    const uint64_t whole_bytes = scan_whole_bytes(&s);

    if (whole_bytes > 0)
        return whole_bytes;
    return s.end <= size ? s.end : 0; /* Within RIFF_SLACK, neither answer is certain. */
}
