/* Rules of ingest/cut/box_scan_whole.h: a part is told from a whole by the sizes that containers
 * give. */
#include "ingest/cut/box_scan_whole.h"
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

/* A file of pieces at offsets; all other bytes are 0xaa, so that it can be of any size. */
struct piece {
    uint64_t at;
    size_t len;
    const char *bytes;
};

struct sparse {
    const struct piece *pieces;
    unsigned count, reads;
    uint64_t size;
    bool broken;
};

static int64_t sparse_read(void *arg, uint64_t offset, void *bytes, size_t len)
{
    struct sparse *f = arg;
    uint8_t *to = bytes;

    assert_true(len <= BOX_SCAN_READ_BYTES);
    assert_true(++f->reads <= BOX_SCAN_READS_MAX);
    assert_true(offset <= f->size && len <= f->size - offset);
    if (f->broken)
        return -EIO;
    memset(to, 0xaa, len);
    for (unsigned n = 0; n < f->count; n++) {
        for (size_t i = 0; i < f->pieces[n].len; i++) {
            uint64_t at = f->pieces[n].at + i;

            if (at >= offset && at < offset + len)
                to[at - offset] = (uint8_t)f->pieces[n].bytes[i];
        }
    }
    return (int64_t)len;
}

static uint64_t whole(const struct piece *pieces, unsigned count, uint64_t size)
{
    struct sparse f = { .pieces = pieces, .count = count, .size = size };

    return box_scan_whole_bytes(size, sparse_read, &f);
}

#define WHOLE(pieces, size) whole(pieces, sizeof(pieces) / sizeof((pieces)[0]), size)
#define TEXT(at, text)                                                                             \
    {                                                                                              \
        at, sizeof(text) - 1, text                                                                 \
    }

static void an_mp4_is_as_long_as_its_boxes(void **state)
{
    static const struct piece first[] = { TEXT(0, "\0\0\0\x20"
                                                  "ftypisom"),
                                          TEXT(32, "\0\0\x10\0moov"),
                                          TEXT(32 + 4096, "\0\x10\0\0mdat") };
    static const struct piece long_media[] = { TEXT(0, "\0\0\0\x20"
                                                       "ftypisom"),
                                               TEXT(32, "\0\0\0\1mdat\0\0\0\5\0\0\0\0"),
                                               TEXT(32 + (5ull << 32), "\0\0\x10\0moov") };
    const uint64_t end = 32 + 4096 + (1 << 20), long_end = 32 + (5ull << 32) + 4096;

    (void)state;
    assert_int_equal(WHOLE(first, end), 0);
    assert_int_equal(WHOLE(first, end - 1), end);
    assert_int_equal(WHOLE(first, 4200), end);
    assert_int_equal(WHOLE(first, 1000), 32 + 4096);
    assert_int_equal(WHOLE(first, end + 777), 0); /* bytes of a camera's own behind it */
    assert_int_equal(WHOLE(long_media, long_end), 0);
    assert_int_equal(WHOLE(long_media, long_end - 1), long_end);
    assert_int_equal(WHOLE(long_media, 1ull << 32), 32 + (5ull << 32));
}

static void media_whose_index_never_came_wait_for_it(void **state)
{
    static const struct piece last[] = { TEXT(0, "\0\0\0\x20"
                                                 "ftypisom"),
                                         TEXT(32, "\0\0\x10\0mdat") };
    static const struct piece unfinished[] = { TEXT(0, "\0\0\0\x20"
                                                       "ftypisom"),
                                               TEXT(32, "\0\0\0\0mdat") };
    static const struct piece stream[] = { TEXT(0, "\0\0\0\x20"
                                                   "ftypisom"),
                                           TEXT(32, "\0\0\0\x40moov"), TEXT(96, "\0\0\0\0mdat") };
    static const struct piece picture[] = { TEXT(0, "\0\0\0\x20"
                                                    "ftypheic"),
                                            TEXT(32, "\0\0\0\x40meta"),
                                            TEXT(96, "\0\0\x10\0mdat") };

    (void)state;
    assert_true(WHOLE(last, 32 + 4096) > 32 + 4096);
    assert_true(WHOLE(last, 32 + 4096 + 5) > 32 + 4096 + 5); /* the head of the next box is cut */
    assert_true(WHOLE(unfinished, 100000) > 100000);
    assert_int_equal(WHOLE(stream, 100000), 0); /* "to the end" behind an index says nothing */
    assert_int_equal(WHOLE(picture, 96 + 4096), 0);
}

/* As a recorder writes it: each fragment is a box `moof` and a box `mdat`. */
static void a_growing_fragmented_mp4_is_whole_at_the_end_of_each_fragment(void **state)
{
    static const struct piece pieces[] = {
        TEXT(0, "\0\0\0\x20"
                "ftypisom"),
        TEXT(32, "\0\0\x01\0moov"),
        TEXT(288, "\0\0\x01\0moof"),
        TEXT(544, "\0\0\x10\0mdat"),
        TEXT(4640, "\0\0\x01\0moof"),
        TEXT(4896, "\0\0\x10\0mdat"),
        TEXT(8992, "\0\0\0\x20mfra"),
        TEXT(9008, "\0\0\0\x10mfro"),
    };

    (void)state;
    assert_int_equal(WHOLE(pieces, 4640), 0);
    assert_int_equal(WHOLE(pieces, 8992), 0);
    assert_int_equal(WHOLE(pieces, 9024), 0);
    assert_int_equal(WHOLE(pieces, 5000), 8992);
    assert_int_equal(WHOLE(pieces, 9000), 9024);
}

static void a_text_is_no_film(void **state)
{
    static const struct piece texts[][1] = {
        { TEXT(0, "The free encyclopedia") }, { TEXT(0, "The wide sea and ") },
        { TEXT(0, "You skip this part") },    { TEXT(0, "Any text, or a picture") },
        { TEXT(0, "RIFF\0\0\0\1WAVE") },      { TEXT(0, "FLV\1\5\0\0\0\x9 and more") }
    };

    (void)state;
    for (unsigned n = 0; n < sizeof(texts) / sizeof(texts[0]); n++)
        assert_int_equal(WHOLE(texts[n], 5000), 0);
    for (uint64_t size = 0; size < 20; size++)
        assert_int_equal(WHOLE(texts[0], size), 0);
}

static void matroska_is_as_long_as_its_segment(void **state)
{
    static const struct piece known[] = { TEXT(0, "\x1a\x45\xdf\xa3\x83zzz"),
                                          TEXT(8, "\x18\x53\x80\x67\x01\0\0\0\0\x10\0\0") };
    static const struct piece live[] = { TEXT(0, "\x1a\x45\xdf\xa3\x83zzz"),
                                         TEXT(8, "\x18\x53\x80\x67\x01\xff\xff\xff\xff\xff\xff\xff"
                                                 "\x1f\x43\xb6\x75") };
    static const struct piece padded[] = { TEXT(0, "\x1a\x45\xdf\xa3\x83zzz"),
                                           TEXT(8, "\xec\x82zz"),
                                           TEXT(12, "\x18\x53\x80\x67\x50\0") };

    (void)state;
    assert_int_equal(WHOLE(known, 20 + (1 << 20)), 0);
    assert_int_equal(WHOLE(known, 20 + (1 << 20) - 1), 20 + (1 << 20));
    assert_int_equal(WHOLE(known, 20 + (1 << 20) + 99), 0);
    assert_int_equal(WHOLE(live, 5000), 0);
    assert_int_equal(WHOLE(padded, 18 + 4096), 0);
    assert_int_equal(WHOLE(padded, 4096), 18 + 4096);
}

static void a_long_avi_has_several_chunks(void **state)
{
    static const struct piece pieces[] = { TEXT(0, "RIFF\xf8\xff\xff\x3f"
                                                   "AVI LIST"),
                                           TEXT(1 << 30, "RIFF\xf8\xff\x0f\0AVIXLIST") };
    static const struct piece never_closed[] = { TEXT(0, "RIFF\xff\xff\xff\xff"
                                                         "AVI LIST") };
    const uint64_t end = (1u << 30) + (1u << 20);

    (void)state;
    assert_int_equal(WHOLE(pieces, end), 0);
    assert_int_equal(WHOLE(pieces, end - 100), end);
    assert_int_equal(WHOLE(pieces, 1 << 29), 1 << 30);
    assert_int_equal(WHOLE(pieces, end - 8), 0); /* some muxers count the head of the chunk, too */
    assert_int_equal(WHOLE(never_closed, 5000), 0);
}

#define ASF_GUID   "\x30\x26\xb2\x75\x8e\x66\xcf\x11\xa6\xd9\0\xaa\0\x62\xce\x6c"
#define ASF_HEADER ASF_GUID "\0\x10\0\0\0\0\0\0"
#define ASF_TYPE   "\xa1\xdc\xab\x8c\x47\xa9\xcf\x11\x8e\xe4\0\xc0\x0c\x20\x53\x65"
#define ASF_FILE   ASF_TYPE "\x68\0\0\0\0\0\0\0"

static void asf_says_how_long_it_is_unless_it_is_a_broadcast(void **state)
{
    static const struct piece file[] = { TEXT(0, ASF_HEADER), TEXT(30, ASF_FILE),
                                         TEXT(70, "\0\0\x10\0\0\0\0\0"), TEXT(118, "\2\0\0\0") };
    static const struct piece cast[] = { TEXT(0, ASF_HEADER), TEXT(30, ASF_FILE),
                                         TEXT(70, "\0\0\x10\0\0\0\0\0"), TEXT(118, "\1\0\0\0") };

    (void)state;
    assert_int_equal(WHOLE(file, 1 << 20), 0);
    assert_int_equal(WHOLE(file, 5000), 1 << 20);
    assert_int_equal(WHOLE(cast, 5000), 0);
}

static void sizes_beyond_all_files_say_nothing(void **state)
{
    static const struct piece mp4[] = { TEXT(0, "\0\0\0\x20"
                                                "ftypisom"),
                                        TEXT(32, "\0\0\x01\0moov"),
                                        TEXT(288, "\0\0\0\1mdat\xff\xff\xff\xff\xff\xff\xff\xff") };

    (void)state;
    assert_int_equal(WHOLE(mp4, 5000), 0);
    assert_int_equal(WHOLE(mp4, UINT64_MAX), 0);
}

static void what_cannot_be_read_says_nothing(void **state)
{
    struct sparse f = { .size = 5000, .broken = true };

    (void)state;
    assert_int_equal(box_scan_whole_bytes(f.size, sparse_read, &f), 0);
}

static void an_init_segment_ends_with_a_moov_that_announces_fragments(void **state)
{
    static const struct piece pieces[] = { TEXT(0, "\0\0\0\x20"
                                                   "ftypiso5"),
                                           TEXT(32, "\0\0\0\x48moov"), TEXT(40, "\0\0\0\x20mvhd"),
                                           TEXT(72, "\0\0\0\x20mvex"),
                                           TEXT(104, "\0\0\0\x20moof") };
    struct sparse f = { .pieces = pieces, .count = sizeof(pieces) / sizeof(pieces[0]) };

    (void)state;
    for (f.size = 0; f.size <= 136; f.size++)
        assert_int_equal(box_scan_is_init_segment(f.size, sparse_read, &f), f.size == 104);
}

#define MXF_PARTITION "\x06\x0e\x2b\x34\x02\x05\x01\x01\x0d\x01\x02\x01\x01"

static void mxf_ends_with_the_footer_that_its_header_names(void **state)
{
    struct piece pieces[] = { TEXT(0, MXF_PARTITION "\x02\x04\0\x83\0\0\x68"),
                              TEXT(44, "\0\0\0\0\0\0\x10\0"),
                              TEXT(4096, MXF_PARTITION "\x04\x04\0\x68"),
                              TEXT(4096 + 17 + 32, "\0\0\0\0\0\0\0\0\0\0\0\0\0\0\1\0") };
    const uint64_t end = 4096 + 17 + 0x68 + 256;
    struct sparse f = { .pieces = pieces, .count = 4, .size = end };

    (void)state;
    for (uint64_t size = 16; size < end; size++)
        assert_in_range(WHOLE(pieces, size), size + 1, end);
    assert_int_equal(WHOLE(pieces, end), 0);
    assert_int_equal(WHOLE(pieces, end + 100), 0);
    assert_int_equal(box_scan_stated_end(end, sparse_read, &f), end);
    pieces[1].bytes = "\0\0\0\0\0\0\0\0"; /* a stream */
    assert_int_equal(WHOLE(pieces, 2000), 0);
    assert_int_equal(box_scan_stated_end(end, sparse_read, &f), 0);
    pieces[1].bytes = "\x7f\xff\xff\xff\xff\xff\xff\xff";
    assert_int_equal(WHOLE(pieces, 2000), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_mp4_is_as_long_as_its_boxes),
        cmocka_unit_test(an_init_segment_ends_with_a_moov_that_announces_fragments),
        cmocka_unit_test(media_whose_index_never_came_wait_for_it),
        cmocka_unit_test(a_growing_fragmented_mp4_is_whole_at_the_end_of_each_fragment),
        cmocka_unit_test(a_text_is_no_film),
        cmocka_unit_test(matroska_is_as_long_as_its_segment),
        cmocka_unit_test(a_long_avi_has_several_chunks),
        cmocka_unit_test(asf_says_how_long_it_is_unless_it_is_a_broadcast),
        cmocka_unit_test(mxf_ends_with_the_footer_that_its_header_names),
        cmocka_unit_test(sizes_beyond_all_files_say_nothing),
        cmocka_unit_test(what_cannot_be_read_says_nothing),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
