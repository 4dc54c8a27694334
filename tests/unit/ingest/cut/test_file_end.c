/* Rules of ingest/cut/file_end.h, on files with the layouts of cameras and phones. The files of
 * real encoders are in tests/e2e/cases/safe_formats.sh. */
#include "ingest/cut/file_end.h"
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

static uint8_t file[3 * FILE_END_READ_BYTES];
static size_t file_len, readable_len;

static int setup(void **state)
{
    (void)state;
    file_len = 0;
    readable_len = sizeof(file);
    return 0;
}

/* Each of these appends to the file, and returns its new length. */
static size_t fill(int byte, size_t len)
{
    assert_true(len <= sizeof(file) - file_len);
    memset(file + file_len, byte, len);
    return file_len += len;
}

static size_t add(const char *bytes, size_t len)
{
    memcpy(file + fill(0, len) - len, bytes, len);
    return file_len;
}
#define ADD(text) add(text, sizeof(text) - 1)

static void set_be(size_t at, uint64_t value, unsigned len)
{
    for (; len > 0; value >>= 8)
        file[at + --len] = (uint8_t)value;
}

static size_t add_be(uint64_t value, unsigned len)
{
    set_be(fill(0, len) - len, value, len);
    return file_len;
}

static size_t add_le(uint64_t value, unsigned len)
{
    for (; len > 0; len--, value >>= 8)
        fill((uint8_t)value, 1);
    return file_len;
}

static size_t add_box(const char *type, int byte, size_t len)
{
    add_be(8 + len, 4);
    add(type, 4);
    return fill(byte, len);
}

static int64_t file_read(void *arg, uint64_t offset, void *bytes, size_t len)
{
    assert_true(len <= FILE_END_READ_BYTES && offset + len <= *(uint64_t *)arg);
    if (offset + len > readable_len)
        return -EIO;
    memcpy(bytes, file + offset, len);
    return (int64_t)len;
}

static enum file_end_state state_at(uint64_t size)
{
    return file_end_find(size, file_read, &size).state;
}

/* The file has this state if it ends anywhere in [from, to). */
static void expect(size_t from, size_t to, enum file_end_state wanted)
{
    assert_true(from < to);
    for (size_t size = from; size < to; size++)
        if (state_at(size) != wanted)
            fail_msg("%zu of %zu bytes: %d, not %d", size, file_len, state_at(size), wanted);
}

static void expect_now(enum file_end_state wanted)
{
    expect(file_len, file_len + 1, wanted);
}

static void expect_complete_only_at_end(void)
{
    for (size_t size = 0; size < file_len; size++)
        if (state_at(size) == FILE_END_COMPLETE)
            fail_msg("%zu of %zu bytes are complete", size, file_len);
    expect_now(FILE_END_COMPLETE);
}

/* ---- JPEG ---- */

static void jpeg_begin_with_thumbnail(void)
{
    ADD("\xff\xd8\xff\xe1\0\x18"
        "Exif\0\0\xff\xd8\xff\xda\0\2thumb.xx\xff\xd9");
}

static size_t jpeg_add_image_data(size_t len)
{
    ADD("\xff\xff\xda\0\4ab"); /* with a fill byte */
    fill('x', len);
    return ADD("\xff\0\xff\xd0x\xff\xd9");
}

static void a_thumbnail_does_not_end_a_jpeg(void **state)
{
    (void)state;
    jpeg_begin_with_thumbnail();
    expect(3, jpeg_add_image_data(300), FILE_END_CUT);
    expect_now(FILE_END_COMPLETE);
}

static void a_jpeg_may_have_padding_or_a_known_trailer(void **state)
{
    size_t end;

    (void)state;
    jpeg_begin_with_thumbnail();
    end = jpeg_add_image_data(300);
    fill(0xff, 5000);
    expect_now(FILE_END_COMPLETE);
    file_len = end;
    expect(end + 1, ADD("Image_UTC_Data1700000000000SEFHk\1\2\3SEFT"), FILE_END_UNKNOWN);
    expect_now(FILE_END_COMPLETE);
}

static void the_end_of_a_jpeg_is_found_across_two_reads(void **state)
{
    for (size_t len = FILE_END_READ_BYTES - 60; len < FILE_END_READ_BYTES + 10; len++) {
        setup(state);
        jpeg_begin_with_thumbnail();
        jpeg_add_image_data(len);
        ADD("an unknown trailer");
        expect_now(FILE_END_UNKNOWN);
    }
}

static void a_jpeg_needs_the_images_of_its_index(void **state)
{
    size_t index, second_entry, first_end;

    (void)state;
    jpeg_begin_with_thumbnail();
    index = ADD("\xff\xe2\0\x40MPF\0");
    ADD("MM\0*\0\0\0\x08\0\1\xb0\2\0\7\0\0\0\x20\0\0\0\x1a\0\0\0\0");
    second_entry = fill(0, 16);
    fill(0, 16);
    first_end = jpeg_add_image_data(300);
    ADD("\xff\xd8");
    set_be(second_entry + 4, jpeg_add_image_data(100) - first_end, 4);
    set_be(second_entry + 8, first_end - index, 4);

    expect_complete_only_at_end();
    expect(first_end, first_end + 1, FILE_END_UNKNOWN); /* as an editor leaves it */
    expect(first_end + 2, file_len, FILE_END_CUT);
}

static size_t add_mp4(void)
{
    add_box("ftyp", 'x', 16);
    add_box("mdat", 'x', 200);
    return add_box("moov", 'x', 100);
}

static void a_motion_photo_needs_its_video(void **state)
{
    size_t video;

    (void)state;
    jpeg_begin_with_thumbnail();
    ADD("\xff\xe1\0\x32http://ns.adobe.com/xap/1.0/\0GCamera:MotionPhoto");
    video = jpeg_add_image_data(300);
    expect(video + 32, add_mp4(), FILE_END_CUT);
    expect_complete_only_at_end();
}

/* ---- other images ---- */

static void png_and_gif_need_their_last_block(void **state)
{
    ADD("\x89PNG\r\n\x1a\n\0\0\0\x64IDAT");
    fill('x', 104);
    expect(8, ADD("\0\0\0\0IEND\xae\x42\x60\x82"), FILE_END_CUT);
    expect_now(FILE_END_COMPLETE);
    ADD("trailer");
    expect_now(FILE_END_UNKNOWN);

    setup(state);
    ADD("GIF89a\1\0\1\0\x80\0\0;;;;;;!\xf9\4;;;;\0,\0\0\0\0\1\0\1\0\x80;;;;;;\2\4\0;\0;\0");
    expect(6, ADD(";"), FILE_END_CUT);
    expect_now(FILE_END_COMPLETE);
}

static void tiff_add_entry(unsigned tag, uint32_t count, uint32_t value)
{
    add_be(tag, 2);
    add_be(4, 2);
    add_be(count, 4);
    add_be(value, 4);
}

/* The first directory has only a preview, as in NEF and DNG. */
static void a_raw_photo_needs_the_tiles_of_its_subdirectory(void **state)
{
    (void)state;
    ADD("MM\0*\0\0\0\x08\0\3");
    tiff_add_entry(273, 1, 96);
    tiff_add_entry(279, 1, 4);
    tiff_add_entry(330, 1, 50);
    assert_int_equal(ADD("\0\0\0\0\0\2"), 52);
    tiff_add_entry(324, 2, 80);
    tiff_add_entry(325, 2, 88);
    add_be(0, 4);
    add_be(UINT64_C(300) << 32 | 100, 8);
    add_be(UINT64_C(150) << 32 | 200, 8);
    expect(8, fill('x', 354), FILE_END_CUT);
    expect_complete_only_at_end();
    set_be(76, 8, 4); /* a loop of directories */
    expect_now(FILE_END_UNKNOWN);
}

/* ---- sound and streams ---- */

static void a_wav_is_as_long_as_it_states_unless_it_was_piped(void **state)
{
    ADD("RIFF\x68\0\0\0WAVE");
    expect(12, fill(0, 100) - 8, FILE_END_CUT);
    expect_complete_only_at_end();
    set_be(4, 0x24000080, 4); /* arecord */
    expect_now(FILE_END_UNKNOWN);

    setup(state);
    ADD("RF64\xff\xff\xff\xffWAVEds64\x1c\0\0\0");
    add_le(120, 8);
    expect(28, fill('x', 100), FILE_END_CUT);
    expect_complete_only_at_end();
}

static size_t flv_add_tag(void)
{
    ADD("\x09\0\0\x20");
    fill('x', 7 + 0x20);
    return add_be(11 + 0x20, 4);
}

static void an_flv_is_complete_only_if_it_states_its_size(void **state)
{
    size_t size_at, tag_end;

    (void)state;
    size_at = ADD("FLV\1\1\0\0\0\x09\0\0\0\0\x12\0\0\x13\0\0\0\0\0\0\0\0\10filesize\0");
    add_be(0, 8);
    add_be(11 + 0x13, 4);
    tag_end = flv_add_tag();
    expect(tag_end + 1, flv_add_tag(), FILE_END_CUT);
    expect_now(FILE_END_UNKNOWN);
    assert_int_equal(file_len, 141);
    set_be(size_at, 0x4061a00000000000, 8); /* 141.0 */
    expect_complete_only_at_end();
}

static size_t ogg_add_page(int flags)
{
    ADD("OggS\0");
    fill(flags, 1);
    fill(1, 20);
    ADD("\2\xff\x10");
    return fill('x', 255 + 16);
}

static void an_ogg_needs_its_last_page(void **state)
{
    const size_t page_end = ogg_add_page(2);

    (void)state;
    expect_now(FILE_END_UNKNOWN);
    expect(page_end + 5, ogg_add_page(4), FILE_END_CUT);
    expect_complete_only_at_end();
}

static void a_program_stream_is_complete_only_with_its_end_code(void **state)
{
    (void)state;
    ADD("\0\0\1\xba\x44xxxxxxxx\xf9\xff\0\0\1\xe0\0\x40");
    expect(18, ADD("\0\0\1\xb9"), FILE_END_CUT); /* That is payload. */
    expect(25, fill('x', 60), FILE_END_CUT);
    expect_now(FILE_END_UNKNOWN);
    ADD("\0\0\1\xb9");
    expect_complete_only_at_end();
}

static void a_transport_stream_is_cut_or_unknown(void **state)
{
    for (size_t prefix = 0; prefix <= 4; prefix += 4) {
        setup(state);
        for (unsigned n = 0; n < 6; n++) {
            fill('x', prefix);
            fill(0x47, 1);
            fill('x', 187);
        }
        expect(file_len - 187 - prefix, file_len, FILE_END_CUT);
        expect_now(FILE_END_UNKNOWN);
        ADD("a trailer");
        expect_now(FILE_END_UNKNOWN);
    }
}

/* ---- documents ---- */

static size_t zip_add_end_record(size_t directory_at)
{
    ADD("PK\5\6\0\0\0\0\1\0\1\0");
    add_le(10, 4);
    add_le(directory_at, 4);
    return add_le(0, 2);
}

static void a_zip_does_not_end_with_one_that_it_contains(void **state)
{
    (void)state;
    ADD("PK\3\4 outer PK\3\4 inner directory.");
    zip_add_end_record(11);
    zip_add_end_record(ADD("directory.") - 10);
    expect(4, 50, FILE_END_CUT);
    expect_complete_only_at_end();
}

static void a_pdf_ends_with_its_mark(void **state)
{
    (void)state;
    expect(5, ADD("%PDF-1.7\n1 0 obj\nstartxref\n9\n%%EOF"), FILE_END_CUT);
    ADD("\r\n");
    expect_now(FILE_END_COMPLETE);
    ADD("2 0 obj"); /* a part of a later revision */
    expect_now(FILE_END_UNKNOWN);
}

/* ---- containers and holes ---- */

static void an_unknown_trailer_of_a_video_may_be_cut(void **state)
{
    const size_t end = add_mp4();

    (void)state;
    expect_complete_only_at_end();
    expect(end + 1, ADD("motion data 8db42d694ccc418790edff439fe026bf"), FILE_END_UNKNOWN);
    expect_now(FILE_END_COMPLETE);
}

static bool explains_hole(uint64_t from, uint64_t to)
{
    uint64_t size = file_len;

    return file_end_explains_hole(file_end_find(size, file_read, &size), size, from, to, file_read,
                                  &size);
}

static void only_padding_and_last_fields_explain_a_hole(void **state)
{
    const size_t free_at = add_box("ftyp", 'x', 16), media_at = add_box("free", 0, 480);

    (void)state;
    add_box("moov", 'x', 0);
    assert_false(explains_hole(free_at + 8, media_at)); /* It is cut. */
    assert_int_equal(add_box("mdat", 'x', 506), 1024 + 10);
    assert_true(explains_hole(free_at + 8, media_at + 3));
    assert_false(explains_hole(free_at + 8, media_at + 4));
    assert_false(explains_hole(free_at + 7, media_at));
    assert_false(explains_hole(600, 700));
    assert_false(explains_hole(900, file_len));
    assert_false(explains_hole(1024, file_len));
    assert_true(explains_hole(1025, file_len));
    assert_true(explains_hole(1034, fill(0, 1000)));
}

static void a_failed_read_is_no_evidence(void **state)
{
    (void)state;
    jpeg_begin_with_thumbnail();
    jpeg_add_image_data(FILE_END_READ_BYTES);
    readable_len = FILE_END_READ_BYTES;
    expect(file_len - 1, file_len + 1, FILE_END_UNKNOWN);
}

#define TEST(name) cmocka_unit_test_setup(name, setup)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_thumbnail_does_not_end_a_jpeg),
        TEST(a_jpeg_may_have_padding_or_a_known_trailer),
        TEST(the_end_of_a_jpeg_is_found_across_two_reads),
        TEST(a_jpeg_needs_the_images_of_its_index),
        TEST(a_motion_photo_needs_its_video),
        TEST(png_and_gif_need_their_last_block),
        TEST(a_raw_photo_needs_the_tiles_of_its_subdirectory),
        TEST(a_wav_is_as_long_as_it_states_unless_it_was_piped),
        TEST(an_flv_is_complete_only_if_it_states_its_size),
        TEST(an_ogg_needs_its_last_page),
        TEST(a_program_stream_is_complete_only_with_its_end_code),
        TEST(a_transport_stream_is_cut_or_unknown),
        TEST(a_zip_does_not_end_with_one_that_it_contains),
        TEST(a_pdf_ends_with_its_mark),
        TEST(an_unknown_trailer_of_a_video_may_be_cut),
        TEST(only_padding_and_last_fields_explain_a_hole),
        TEST(a_failed_read_is_no_evidence),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
