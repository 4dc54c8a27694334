/* file_end_image: the ends of JPEG (ITU-T T.81, annex B), PNG (RFC 2083, 3) and GIF (GIF89a). Pure.
 *
 * The last bytes settle most files. Only one that is cut or has an unknown trailer is read whole.
 */
#include "ingest/cut/file_end_impl.h"

/* ---- JPEG ---- */

#define JPEG_EOI  "\xff\xd9"
#define JPEG_SOS  0xda
#define JPEG_APP1 0xe1
#define JPEG_APP2 0xe2

#define JPEG_SEGMENTS_MAX 4096 /* before the image data, with fill bytes */

/* What the segments before the image data say. Thumbnails are inside them, with their own EOI. */
struct jpeg_header {
    uint64_t data_at;     /* beyond the file if that ends before */
    uint64_t images_end;  /* of further images, such as a preview or a gain map; or 0 */
    bool announces_video; /* It is a motion photo, which has an MP4 after the images. */
};

static void jpeg_note_segment(struct end_scan *s, unsigned marker, uint64_t at, uint64_t end,
                              struct jpeg_header *h)
{
    if (marker == JPEG_APP2 && END_MATCHES(s, at, "MPF\0"))
        h->images_end = end_of_mpf_images(s, at + 4);
    if (marker == JPEG_APP1 && END_MATCHES(s, at, "http://ns.adobe.com/xap/"))
        h->announces_video |= END_SEARCH(s, at, end, "MotionPhoto") != END_NOT_FOUND ||
                              END_SEARCH(s, at, end, "MicroVideo") != END_NOT_FOUND;
}

/* False: these are no segments of a JPEG. */
static bool jpeg_read_header(struct end_scan *s, struct jpeg_header *ret)
{
    const uint8_t *b;
    uint64_t at = 2;

    *ret = (struct jpeg_header){ .data_at = s->size + 1 };
    for (unsigned n = 0; (b = end_bytes(s, at, 4)) != NULL; n++) {
        const unsigned marker = b[1];
        const uint64_t end = at + 2 + box_scan_be(b + 2, 2);

        if (b[0] != 0xff || n == JPEG_SEGMENTS_MAX)
            return false;
        if (marker == 0xff) { /* a fill byte */
            at++;
            continue;
        }
        if (end < at + 4)
            return false;
        if (marker == JPEG_SOS) {
            ret->data_at = end;
            break;
        }
        jpeg_note_segment(s, marker, at + 4, end, ret);
        at = end;
    }
    return true;
}

/* Judge what follows the last image, which ends at `end`. */
static struct file_end jpeg_trailer(struct end_scan *s, const struct jpeg_header *h, uint64_t end)
{
    const uint64_t type_at = END_SEARCH(s, end + 4, end + END_PADDING_BYTES, "ftyp");

    if (type_at != END_NOT_FOUND)
        return end_of_container(s, type_at - 4);
    /* An editor may have dropped the video, and kept its announcement. */
    return h->announces_video ? end_unknown() : end_stated_at(s, end);
}

struct file_end end_of_jpeg(struct end_scan *s)
{
    struct jpeg_header h;
    uint64_t end, eoi_at;
    bool ends_with_eoi;

    if (!jpeg_read_header(s, &h))
        return end_unknown();
    if (h.data_at > s->size)
        return end_missing(s);
    end = end_padding_start(s);
    if (end_has_closing_mark(s))
        return end_stated_at(s, s->size);
    ends_with_eoi = end >= h.data_at + 2 && END_MATCHES(s, end - 2, JPEG_EOI);
    if (h.images_end > s->size) /* An editor may have dropped the images, and kept their index. */
        return ends_with_eoi ? end_unknown() : end_stated_at(s, h.images_end);
    if (ends_with_eoi && !h.announces_video)
        return end_stated_at(s, end);
    if (h.images_end > h.data_at && END_MATCHES(s, h.images_end - 2, JPEG_EOI))
        return jpeg_trailer(s, &h, h.images_end);
    /* In image data, 0xff is followed only by 0x00 or a marker. */
    eoi_at = END_SEARCH(s, h.data_at, s->size, JPEG_EOI);
    return eoi_at == END_NOT_FOUND ? end_missing(s) : jpeg_trailer(s, &h, eoi_at + 2);
}

/* ---- PNG ---- */

#define PNG_SIGNATURE_BYTES 8
#define PNG_FRAME_BYTES     12 /* of a chunk: its length, type and CRC */
#define PNG_IEND            "\0\0\0\0IEND\xae\x42\x60\x82"

struct file_end end_of_png(struct end_scan *s)
{
    uint64_t at = PNG_SIGNATURE_BYTES;

    if (s->size >= PNG_FRAME_BYTES && END_MATCHES(s, s->size - PNG_FRAME_BYTES, PNG_IEND))
        return end_stated_at(s, s->size);
    while (end_bytes(s, at, PNG_FRAME_BYTES) != NULL) {
        if (END_MATCHES(s, at, PNG_IEND))
            return end_stated_at(s, at + PNG_FRAME_BYTES);
        if (end_be(s, at + 4, 4) == 0) /* no type of a chunk */
            return end_unknown();
        at += PNG_FRAME_BYTES + end_be(s, at, 4);
    }
    return end_stated_at(s, at + PNG_FRAME_BYTES);
}

/* ---- GIF ---- */

#define GIF_HEADER_BYTES     13
#define GIF_DESCRIPTOR_BYTES 10
#define GIF_EXTENSION        0x21
#define GIF_IMAGE            0x2c
#define GIF_TRAILER          0x3b

static uint64_t gif_color_table_bytes(uint64_t flags)
{
    return (flags & 0x80) != 0 ? UINT64_C(6) << (flags & 7) : 0;
}

/* Its end mark is one byte, which is no evidence by itself, so all blocks are followed. */
struct file_end end_of_gif(struct end_scan *s)
{
    uint64_t at = GIF_HEADER_BYTES + gif_color_table_bytes(end_be(s, 10, 1));

    while (end_bytes(s, at, 1) != NULL) {
        const uint64_t kind = end_be(s, at, 1);
        uint64_t len;

        if (kind == GIF_TRAILER)
            return end_stated_at(s, at + 1);
        if (kind == GIF_IMAGE) /* The minimum code size follows the color table. */
            at += GIF_DESCRIPTOR_BYTES + gif_color_table_bytes(end_be(s, at + 9, 1)) + 1;
        else if (kind == GIF_EXTENSION)
            at += 2;
        else
            return end_unknown();
        do {
            len = end_be(s, at, 1);
            at += 1 + len;
        } while (len > 0);
    }
    return end_stated_at(s, at + 1);
}
