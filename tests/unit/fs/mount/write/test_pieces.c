/* pieces: how often appended bytes are stored, and how many chunks they leave. */
#include "fs/mount/write/pieces.h"
#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define CHUNKS_MAX 4096

struct file {
    struct mf_chunk chunks[CHUNKS_MAX];
    size_t count, most_pieces;
    uint64_t size, stored_bytes;
};

static void add_chunk(struct file *f, uint64_t bytes, enum mf_cut cut)
{
    assert_true(f->count < CHUNKS_MAX);
    f->chunks[f->count++] =
        (struct mf_chunk){ .id = vs_id_make(1, 1, 1, VS_ID_CHUNK), .bytes = bytes, .cut = cut };
    f->stored_bytes += bytes;
}

static void append(struct file *f, uint64_t bytes)
{
    f->size += bytes;
    for (size_t merged = pieces_to_merge(f->chunks, f->count); merged > 0; merged--)
        bytes += f->chunks[--f->count].bytes;
    add_chunk(f, bytes, MF_CUT_END);
    if (pieces_count(f->chunks, f->count) > f->most_pieces)
        f->most_pieces = pieces_count(f->chunks, f->count);
}

static void equal_appends_are_stored_few_times_and_leave_long_chunks(void **state)
{
    static const uint64_t sizes[] = { 1000, 4096, 16384, 200000, 600000, 3000000 };
    static struct file f;

    (void)state;
    for (size_t n = 0; n < sizeof(sizes) / sizeof(sizes[0]); n++) {
        f = (struct file){ .count = 0 };
        while (f.size < 50 << 20)
            append(&f, sizes[n]);
        assert_true(f.stored_bytes <= 5 * f.size);
        assert_true(f.count <= f.size / PIECE_BYTES_MAX + f.most_pieces);
        assert_true(f.most_pieces <= PIECES_MAX);
    }
}

/* Each append is as short as it can be without a merge. */
static void shrinking_appends_leave_a_bounded_number_of_pieces(void **state)
{
    static struct file f;

    (void)state;
    for (uint64_t bytes = 130000; bytes > 0; bytes = bytes * 7 / 8)
        append(&f, bytes);
    for (unsigned n = 0; n < 1000; n++)
        append(&f, 1);
    assert_in_range(f.most_pieces, 50, PIECES_MAX);
}

static void holes_and_chunks_that_end_at_a_keyframe_are_not_merged(void **state)
{
    static struct file f;

    (void)state;
    for (unsigned n = 0; n < 2 * PIECES_GROWTH; n++)
        add_chunk(&f, 100000, MF_CUT_KEYFRAME);
    add_chunk(&f, 100000, MF_CUT_END);
    assert_int_equal(pieces_count(f.chunks, f.count), 1);
    assert_int_equal(pieces_to_merge(f.chunks, f.count), 0);
    f.chunks[f.count++] = (struct mf_chunk){ .bytes = 100000, .cut = MF_CUT_END };
    for (unsigned n = 0; n < PIECES_GROWTH; n++)
        add_chunk(&f, 100000, MF_CUT_END);
    assert_int_equal(pieces_to_merge(f.chunks, f.count), PIECES_GROWTH);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(equal_appends_are_stored_few_times_and_leave_long_chunks),
        cmocka_unit_test(shrinking_appends_leave_a_bounded_number_of_pieces),
        cmocka_unit_test(holes_and_chunks_that_end_at_a_keyframe_are_not_merged),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
