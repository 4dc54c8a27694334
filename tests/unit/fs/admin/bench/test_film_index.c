/* The index of films: of those that the benchmark makes, of mp4, of nonsense. */
#include "common/base/rand.h"
#include "fs/admin/bench/film.h"
#include "fs/admin/bench/film_index.h"
#include "ingest/cut/box_scan_whole.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

struct bytes {
    uint8_t *at;
    uint64_t count;
    unsigned reads;
};

static int64_t bytes_read(void *arg, uint64_t offset, void *to, size_t len)
{
    struct bytes *b = arg;
    size_t left = offset < b->count ? b->count - offset : 0;

    b->reads++;
    len = len < left ? len : left;
    memcpy(to, b->at + offset, len);
    return (int64_t)len;
}

/* A film of 3 MB and more, which plays at 8 Mbit/s. */
static void film_make(struct bytes *ret, uint64_t bytes, uint64_t seed)
{
    uint8_t *noise = calloc(1, FILM_NOISE_BYTES);
    struct vs_rand rand;
    struct film f;

    assert_non_null(noise);
    vs_rand_init(&rand, 1);
    for (size_t i = 0; i < FILM_NOISE_BYTES; i += 8) {
        uint64_t v = vs_rand_u64(&rand);

        memcpy(noise + i, &v, 8);
    }
    film_init(&f, bytes, 1e6, noise, seed);
    *ret = (struct bytes){ .at = malloc(f.bytes + film_piece_bytes_max(&f)) };
    assert_non_null(ret->at);
    for (size_t i = 0; i < f.pieces; i++)
        ret->count += film_piece(&f, i, ret->at + ret->count);
    assert_int_equal(ret->count, f.bytes);
    free(noise);
}

static void a_made_film_is_whole_and_has_its_index_at_the_end(void **state)
{
    static const uint64_t sizes[] = { 1 << 20, 3000000, 20000001 };

    (void)state;
    for (size_t i = 0; i < sizeof(sizes) / sizeof(sizes[0]); i++) {
        struct film_range index;
        struct bytes film;

        film_make(&film, sizes[i], i);
        assert_int_equal(box_scan_whole_bytes(film.count, bytes_read, &film), 0);
        assert_int_not_equal(box_scan_whole_bytes(film.count - 1, bytes_read, &film), 0);
        film.reads = 0;
        index = film_index_find(film.count, bytes_read, &film);
        assert_int_equal(index.offset + index.bytes, film.count);
        assert_in_range(index.bytes, 30, 300);
        assert_memory_equal(film.at + index.offset, "\x1c\x53\xbb\x6b", 4);
        assert_in_range(film.reads, 1, FILM_INDEX_READS_MAX);
        free(film.at);
    }
}

static void two_films_have_no_block_in_common(void **state)
{
    struct bytes a, b;

    (void)state;
    film_make(&a, 4000000, 1);
    film_make(&b, 4000000, 2);
    for (size_t i = 4096; i + 4096 < a.count; i += 4096)
        assert_memory_not_equal(a.at + i, b.at + i, 4096);
    free(a.at);
    free(b.at);
}

static void the_moov_box_of_an_mp4_is_found_wherever_it_is(void **state)
{
    static uint8_t last[] = "\0\0\0\x10"
                            "ftypisom\0\0\0\0"
                            "\0\0\0\1mdat\0\0\0\0\0\0\0\x14"
                            "film"
                            "\0\0\0\x0cmoov1234";
    static uint8_t first[] = "\0\0\0\x10"
                             "ftypisom\0\0\0\0"
                             "\0\0\0\x0cmoov1234"
                             "\0\0\0\0mdatfilm";
    struct bytes b = { .at = last, .count = sizeof(last) - 1 };
    struct film_range index = film_index_find(b.count, bytes_read, &b);

    (void)state;
    assert_int_equal(index.offset, 36);
    assert_int_equal(index.bytes, 12);
    b = (struct bytes){ .at = first, .count = sizeof(first) - 1 };
    index = film_index_find(b.count, bytes_read, &b);
    assert_int_equal(index.offset, 16);
    assert_int_equal(index.bytes, 12);
}

static void any_bytes_give_a_range_within_the_film(void **state)
{
    struct vs_rand rand;
    struct bytes film;

    (void)state;
    film_make(&film, 1 << 20, 1);
    vs_rand_init(&rand, 7);
    for (unsigned i = 0; i < 20000; i++) {
        uint8_t *byte = &film.at[vs_rand_below(&rand, i % 2 == 0 ? 120 : film.count)];
        struct film_range index;
        uint8_t was = *byte;

        *byte = (uint8_t)vs_rand_u64(&rand);
        film.reads = 0;
        index = film_index_find(film.count, bytes_read, &film);
        assert_true(index.offset <= film.count && index.bytes <= film.count - index.offset);
        assert_in_range(film.reads, 1, FILM_INDEX_READS_MAX);
        if (i % 3 != 0)
            *byte = was;
    }
    free(film.at);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_made_film_is_whole_and_has_its_index_at_the_end),
        cmocka_unit_test(two_films_have_no_block_in_common),
        cmocka_unit_test(the_moov_box_of_an_mp4_is_found_wherever_it_is),
        cmocka_unit_test(any_bytes_give_a_range_within_the_film),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
