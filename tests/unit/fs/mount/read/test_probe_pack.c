/* Which ranges the probe pack of a film has. Those of the first test cover what the kernel was seen
 * to request for ffprobe. */
#include "fs/mount/read/content.h"
#include "fs/mount/read/probe_pack.h"
#include "tests/support/probe_chunk.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>

#include <cmocka.h>

#define KIB 1024u
#define MIB (1024u * KIB)

static struct probe_pack *make(struct mf_range *ranges, uint32_t count, uint64_t file_bytes)
{
    struct mf_media media = { .probe_pack = ranges, .probe_pack_count = count };

    return probe_pack_new(&media, file_bytes, 4 * KIB);
}

static void it_has_what_the_kernel_requests(void **state)
{
    static const struct {
        uint64_t read, requested;
    } heads[] = { { 32768, 64 * KIB },
                  { 209344, 832 * KIB },
                  { 911684, 1600 * KIB },
                  { 4260766, 5568 * KIB },
                  { 5021324, 6272 * KIB } };

    (void)state;
    for (size_t n = 0; n < sizeof(heads) / sizeof(heads[0]); n++) {
        struct mf_range ranges[] = { { 0, heads[n].read }, { 44968238, 20454 } };
        struct probe_pack *p = make(ranges, 2, 44988692);

        assert_non_null(p);
        assert_int_equal(p->count, 2);
        assert_int_equal(p->at[0].bytes, heads[n].requested);
        assert_int_equal(p->head_end, heads[n].requested);
        assert_int_equal(p->index_at, 44965888); /* where a page begins */
        assert_int_equal(p->at[1].offset + p->at[1].bytes, 44988692);
        free(p);
    }
}

static void ranges_that_meet_are_one(void **state)
{
    struct mf_range ranges[] = { { 0, 100 * KIB }, { 447 * KIB, 2 * KIB }, { 500 * KIB, 10 } };
    struct probe_pack *p = make(ranges, 3, 510 * KIB);

    (void)state;
    assert_non_null(p);
    assert_int_equal(p->count, 2); /* 448 KiB are requested for the first one */
    assert_int_equal(p->at[0].bytes, 452 * KIB);
    assert_int_equal(p->at[1].bytes, 4 * KIB);
    free(p);
}

/* libavformat jumps from fragment to fragment to learn where each begins. */
static void each_of_many_fragments_is_there_with_its_pages_alone(void **state)
{
    struct mf_range ranges[MF_RANGES_MAX];
    struct probe_pack *p;

    (void)state;
    for (unsigned n = 0; n < 300; n++)
        ranges[n] = (struct mf_range){ n * 3ull * MIB + 100, 32 * KIB };
    ranges[299].bytes++; /* a second read in order: the kernel reads ahead */
    p = make(ranges, 300, UINT64_MAX / 2);
    assert_non_null(p);
    assert_int_equal(p->count, 300);
    assert_int_equal(p->at[0].bytes, 192 * KIB); /* It ends beyond the first 32 KiB. */
    for (unsigned n = 1; n < 299; n++)
        assert_int_equal(p->at[n].bytes, 36 * KIB);
    assert_int_equal(p->at[299].bytes, 96 * KIB);
    free(p);
}

/* The kernel requests whole pages, and a partly fetched page costs another round trip. */
static void a_range_is_covered_by_whole_pages_of_any_size(void **state)
{
    static const uint32_t lengths[] = { 1, 32 * KIB, 32 * KIB + 1, 100 * KIB, 3 * MIB };

    (void)state;
    for (uint32_t page = 4 * KIB; page <= 64 * KIB; page *= 4) {
        for (uint64_t offset = 0; offset < 200 * KIB; offset += 3 * KIB - 1) {
            for (size_t n = 0; n < sizeof(lengths) / sizeof(lengths[0]); n++) {
                struct mf_range read = { offset, lengths[n] };
                struct mf_media media = { .probe_pack = &read, .probe_pack_count = 1 };
                struct probe_pack *p = probe_pack_new(&media, 100 * MIB, page);

                assert_non_null(p);
                assert_int_equal(p->at[0].offset, offset - offset % page);
                assert_int_equal(p->at[0].bytes % page, 0);
                assert_true(p->at[0].offset + p->at[0].bytes >= offset + lengths[n]);
                free(p);
            }
        }
    }
}

static void a_pack_is_limited(void **state)
{
    struct mf_range ranges[32];
    struct probe_pack *p;
    uint64_t sum = 0;

    (void)state;
    for (unsigned n = 0; n < 32; n++)
        ranges[n] = (struct mf_range){ n * 8ull * MIB, 3 * MIB };
    p = make(ranges, 32, UINT64_MAX / 2);
    assert_non_null(p);
    assert_in_range(p->count, 2, 31);
    for (unsigned n = 0; n < p->count; n++)
        sum += p->at[n].bytes;
    assert_int_equal(sum, PROBE_PACK_BYTES_MAX);
    free(p);
}

static void without_records_there_is_none(void **state)
{
    struct mf_range beyond = { 5000, 10 };
    struct probe_pack *p = make(&beyond, 1, 1000);

    (void)state;
    assert_null(make(NULL, 0, 1000));
    assert_non_null(p);
    assert_int_equal(p->count, 0);
    free(p);
}

static void the_ranges_of_a_probe_chunk_lie_side_by_side(void **state)
{
    const struct mf_probe_chunk p = made_up_probe_chunk(9);
    uint32_t at;

    (void)state;
    assert_int_equal(probe_chunk_find(&p, 99, &at), 1);
    assert_int_equal(at, 99);
    assert_int_equal(probe_chunk_find(&p, 1003, &at), 7);
    assert_int_equal(at, 103);
    assert_int_equal(probe_chunk_find(&p, 100, &at), 0);
    assert_int_equal(probe_chunk_find(&p, 1010, &at), 0);
}

static void the_probe_chunk_of_another_version_is_not_used(void **state)
{
    const struct mf_media media = { .probe_chunk = made_up_probe_chunk(9) };
    struct vs_buf buf = { 0 };

    (void)state;
    assert_int_equal(mf_media_encode(&media, &buf), 0);
    for (uint8_t other = 0; other < 2; other++) {
        struct content c = { .head.root = { media.probe_chunk.root[0], other } };
        struct content_times *times;

        content_take_media(&c, buf.data, buf.len);
        times = c.times;
        assert_int_equal(times->probe_chunk.range_count, other ? 0 : 2);
        free(times->probe_chunk.ranges);
        free(times);
    }
    vs_buf_close(&buf);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(it_has_what_the_kernel_requests),
        cmocka_unit_test(ranges_that_meet_are_one),
        cmocka_unit_test(each_of_many_fragments_is_there_with_its_pages_alone),
        cmocka_unit_test(a_range_is_covered_by_whole_pages_of_any_size),
        cmocka_unit_test(a_pack_is_limited),
        cmocka_unit_test(without_records_there_is_none),
        cmocka_unit_test(the_ranges_of_a_probe_chunk_lie_side_by_side),
        cmocka_unit_test(the_probe_chunk_of_another_version_is_not_used),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
