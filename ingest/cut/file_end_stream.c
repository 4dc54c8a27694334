/* file_end_stream: the ends of sound files and of streams. Pure.
 *
 * A stream is a sequence of packets. One that ends inside a packet is cut. One that ends between
 * two packets is complete only if it has an end mark or a stated size, which are optional. */
#include "ingest/cut/file_end_impl.h"
#include <string.h>

/* ---- WAV, WebP and AIFF; RF64 (EBU Tech 3306) ---- */

#define CHUNK_HEADER_BYTES 8

/* A program that writes to a pipe states no size, or about 2 GiB or 4 GiB. */
static bool is_placeholder_size(uint64_t bytes)
{
    const bool is_about_2_gib = bytes >= 0x7f000000 && bytes <= 0x80001000;

    return bytes == 0 || is_about_2_gib || bytes >= 0xffff0000;
}

static struct file_end end_of_chunk(struct end_scan *s, uint64_t bytes)
{
    const uint64_t end = CHUNK_HEADER_BYTES + bytes;

    /* Some writers count the header, too. */
    if (end > s->size && (is_placeholder_size(bytes) || bytes == s->size))
        return end_unknown();
    return bytes == 0 ? end_unknown() : end_stated_at(s, end);
}

struct file_end end_of_riff(struct end_scan *s)
{
    if (END_MATCHES(s, 8, "WAVE") || END_MATCHES(s, 8, "WEBP"))
        return end_of_chunk(s, end_le(s, 4, 4));
    return end_of_container(s, 0);
}

struct file_end end_of_aiff(struct end_scan *s)
{
    if (END_MATCHES(s, 8, "AIFF") || END_MATCHES(s, 8, "AIFC"))
        return end_of_chunk(s, end_be(s, 4, 4));
    return end_unknown();
}

struct file_end end_of_rf64(struct end_scan *s)
{
    const uint64_t bytes = END_MATCHES(s, 8, "WAVEds64") ? end_le(s, 20, 8) : 0;

    if (bytes == 0 || bytes > INT64_MAX - CHUNK_HEADER_BYTES)
        return end_unknown();
    return end_stated_at(s, CHUNK_HEADER_BYTES + bytes);
}

/* ---- FLV (Adobe Flash Video File Format Specification 10.1, annex E) ---- */

#define FLV_FIRST_TAG_AT     13
#define FLV_TAG_HEADER_BYTES 11
#define FLV_SCRIPT_TAG       18
#define FLV_FILESIZE         "\0\10filesize\0" /* the name, and the type of a double */

/* Each tag is followed by its size. */
static bool flv_tag_ends_at(struct end_scan *s, uint64_t end)
{
    const uint64_t bytes = end >= 4 ? end_be(s, end - 4, 4) : 0;

    if (bytes < FLV_TAG_HEADER_BYTES || bytes + 4 > end)
        return false;
    return end_be(s, end - 4 - bytes + 1, 3) == bytes - FLV_TAG_HEADER_BYTES;
}

/* Return the size in onMetaData; 0 if there is none. */
static uint64_t flv_stated_size(struct end_scan *s)
{
    const uint64_t data_at = FLV_FIRST_TAG_AT + FLV_TAG_HEADER_BYTES;
    uint64_t at, bits;
    double size;

    if (end_be(s, FLV_FIRST_TAG_AT, 1) != FLV_SCRIPT_TAG)
        return 0;
    at = END_SEARCH(s, data_at, data_at + end_be(s, FLV_FIRST_TAG_AT + 1, 3), FLV_FILESIZE);
    if (at == END_NOT_FOUND)
        return 0;
    bits = end_be(s, at + sizeof(FLV_FILESIZE) - 1, 8);
    memcpy(&size, &bits, sizeof(size));
    return size > 0 && size < 0x1p62 ? (uint64_t)size : 0;
}

struct file_end end_of_flv(struct end_scan *s)
{
    const uint64_t stated = flv_stated_size(s);

    if (stated <= s->size && flv_tag_ends_at(s, stated))
        return end_stated_at(s, stated);
    if (flv_tag_ends_at(s, s->size)) /* A recording of a stream may have the size of its source. */
        return end_unknown();
    return stated > s->size ? end_stated_at(s, stated) : end_missing(s);
}

/* ---- Ogg (RFC 3533, 6) ---- */

#define OGG_HEADER_BYTES   27
#define OGG_PAGE_BYTES_MAX (OGG_HEADER_BYTES + 255 + 255 * 255)
#define OGG_LAST_PAGE      4 /* a flag */

struct file_end end_of_ogg(struct end_scan *s)
{
    const uint64_t at = END_SEARCH_TAIL(s, OGG_PAGE_BYTES_MAX + 4, "OggS\0");
    uint64_t segments, end;

    if (at == END_NOT_FOUND)
        return end_unknown();
    segments = end_be(s, at + OGG_HEADER_BYTES - 1, 1);
    end = at + OGG_HEADER_BYTES + segments;
    for (uint64_t n = 0; n < segments; n++)
        end += end_be(s, at + OGG_HEADER_BYTES + n, 1);
    if (end <= s->size && (end_be(s, at + 5, 1) & OGG_LAST_PAGE) == 0)
        return end_unknown();
    return end_stated_at(s, end);
}

/* ---- MPEG program streams (ISO/IEC 13818-1, 2.5.3; ISO/IEC 11172-1) ---- */

#define PS_TAIL_BYTES                                                                              \
    (128u << 10) /* Packs usually have 2 KiB, and a packet has at most 64 KiB.                     \
                  */
#define PS_END_CODE 0xb9
#define PS_PACK     0xba

static uint64_t ps_pack_header_bytes(struct end_scan *s, uint64_t at)
{
    const bool is_mpeg2 = (end_be(s, at + 4, 1) & 0xc0) == 0x40;

    return is_mpeg2 ? 14 + (end_be(s, at + 13, 1) & 7) : 12;
}

struct file_end end_of_program_stream(struct end_scan *s)
{
    uint64_t at = END_SEARCH_TAIL(s, PS_TAIL_BYTES, "\0\0\1\xba");

    if (at == END_NOT_FOUND)
        return end_unknown();
    at += ps_pack_header_bytes(s, at);
    while (END_MATCHES(s, at, "\0\0\1")) {
        const uint64_t code = end_be(s, at + 3, 1);

        if (code == PS_END_CODE)
            return end_stated_at(s, at + 4);
        if (code <= PS_PACK && at + 4 <= s->size)
            return end_unknown();
        at += 6 + end_be(s, at + 4, 2);
    }
    return at > s->size ? end_stated_at(s, at) : end_unknown();
}

/* ---- MPEG transport streams (ISO/IEC 13818-1, 2.4.3), which have no end mark ---- */

#define TS_SYNC  0x47
#define TS_SYNCS 5 /* packets that identify a transport stream */

static const struct ts_layout {
    unsigned packet_bytes, sync_at;
} ts_layouts[] = {
    { 188, 0 },
    { 192, 4 }, /* AVCHD and Blu-ray put a time before each packet. */
    { 204, 0 }, /* DVB may put parity after it. */
};

static bool ts_has_sync(struct end_scan *s, const struct ts_layout *l, uint64_t packet)
{
    return end_be(s, packet * l->packet_bytes + l->sync_at, 1) == TS_SYNC;
}

static struct file_end ts_check_last_packet(struct end_scan *s, const struct ts_layout *l)
{
    const uint64_t whole_packets = s->size / l->packet_bytes, rest = s->size % l->packet_bytes;

    /* Without sync bytes, the rest is a trailer. */
    if (rest == 0 || !ts_has_sync(s, l, whole_packets - 1))
        return end_unknown();
    if (rest > l->sync_at && !ts_has_sync(s, l, whole_packets))
        return end_unknown();
    return end_stated_at(s, (whole_packets + 1) * l->packet_bytes);
}

struct file_end end_of_transport_stream(struct end_scan *s)
{
    for (size_t n = 0; n < sizeof(ts_layouts) / sizeof(ts_layouts[0]); n++) {
        unsigned syncs = 0;

        while (syncs < TS_SYNCS && ts_has_sync(s, &ts_layouts[n], syncs))
            syncs++;
        if (syncs == TS_SYNCS)
            return ts_check_last_packet(s, &ts_layouts[n]);
    }
    return end_unknown();
}
