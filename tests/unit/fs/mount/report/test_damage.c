/* user.vstack.damage: neighbouring chunks in the same state are one part, with its times. */
#include "common/base/cleanup.h"
#include "fs/mount/report/damage.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define CHUNKS 6

/* A film of six chunks of 100 bytes, each of which plays for 10 s. */
struct film {
    struct file_info info;
    struct mf_chunk chunks[CHUNKS];
    uint8_t states[CHUNKS];
    uint32_t start_ms[CHUNKS];
};

static void film_init(struct film *f, const uint8_t states[CHUNKS])
{
    *f = (struct film){ .info = { .media_there = true, .chunk_count = CHUNKS } };
    memcpy(f->states, states, CHUNKS);
    for (unsigned i = 0; i < CHUNKS; i++) {
        f->chunks[i] = (struct mf_chunk){ .offset = i * 100, .bytes = 100 };
        f->start_ms[i] = i * 10000;
    }
    f->info.chunks = f->chunks;
    f->info.states = f->states;
    f->info.media.duration_ms = 60500;
    f->info.media.chunk_start_ms = f->start_ms;
    f->info.media.chunk_start_count = CHUNKS;
}

static void check(const struct film *f, const char *want)
{
    struct vs_json *j = damage_json(&f->info);
    VS_AUTO_FREE char *text = vs_json_print(j, false);

    assert_string_equal(text, want);
    vs_json_free(j);
}

static void parts_have_the_times_of_their_chunks(void **state)
{
    const uint8_t states[CHUNKS] = { FILE_CHUNK_STORED, FILE_CHUNK_LOST,     FILE_CHUNK_LOST,
                                     FILE_CHUNK_AWAY,   FILE_CHUNK_DEGRADED, FILE_CHUNK_DEGRADED };
    struct film f;

    (void)state;
    film_init(&f, states);
    check(&f, "{\"state\":\"lost\",\"ranges\":["
              "{\"state\":\"lost\",\"offset\":100,\"bytes\":200,\"from_ms\":10000,\"to_ms\":30000},"
              "{\"state\":\"away\",\"offset\":300,\"bytes\":100,\"from_ms\":30000,\"to_ms\":40000},"
              "{\"state\":\"degraded\",\"offset\":400,\"bytes\":200,\"from_ms\":40000,"
              "\"to_ms\":60500}],\"ranges_complete\":true}");
}

static void chunks_at_risk_are_one_part_up_to_the_next_lost_one(void **state)
{
    const uint8_t states[CHUNKS] = { [0] = FILE_CHUNK_DEGRADED,
                                     [2] = FILE_CHUNK_DEGRADED,
                                     [4] = FILE_CHUNK_LOST,
                                     [5] = FILE_CHUNK_DEGRADED };
    struct film f;

    (void)state;
    film_init(&f, states);
    f.info.media_there = false;
    check(&f, "{\"state\":\"lost\",\"ranges\":["
              "{\"state\":\"degraded\",\"offset\":0,\"bytes\":300},"
              "{\"state\":\"lost\",\"offset\":400,\"bytes\":100},"
              "{\"state\":\"degraded\",\"offset\":500,\"bytes\":100}],\"ranges_complete\":true}");
}

static void a_whole_file_has_no_parts(void **state)
{
    const uint8_t states[CHUNKS] = { 0 };
    struct film f;

    (void)state;
    film_init(&f, states);
    check(&f, "{\"state\":\"stored\",\"ranges\":[],\"ranges_complete\":true}");
    f.info.chunk_count = 0; /* a small file is in the metadata */
    check(&f, "{\"state\":\"stored\",\"ranges\":[],\"ranges_complete\":true}");
}

static void unknown_times_are_left_out(void **state)
{
    const uint8_t states[CHUNKS] = { [1] = FILE_CHUNK_DEGRADED };
    static const char no_times[] = "{\"state\":\"degraded\",\"ranges\":[{\"state\":\"degraded\","
                                   "\"offset\":100,\"bytes\":100}],"
                                   "\"ranges_complete\":true}";
    struct film f;

    (void)state;
    film_init(&f, states);
    f.start_ms[1] = UINT32_MAX;
    check(&f, no_times);
    film_init(&f, states);
    f.info.media.chunk_start_count = 0;
    check(&f, no_times);
    film_init(&f, states);
    f.info.media_there = false;
    check(&f, no_times);
}

static void a_list_that_is_too_long_says_so(void **state)
{
    const size_t count = 2 * DAMAGE_RANGES_MAX + 1;
    struct mf_chunk *chunks = calloc(count, sizeof(*chunks));
    uint8_t *states = calloc(count, 1);
    struct file_info info = { .chunks = chunks, .states = states, .chunk_count = count };
    struct vs_json *j;
    bool complete = true;

    (void)state;
    for (size_t i = 0; i < count; i += 2)
        states[i] = FILE_CHUNK_AWAY;
    states[count - 1] = FILE_CHUNK_LOST;
    j = damage_json(&info);
    assert_string_equal(vs_json_get_text(j, "state"), "lost"); /* also of what is left out */
    assert_int_equal(vs_json_count(vs_json_get(j, "ranges")), DAMAGE_RANGES_MAX);
    assert_int_equal(vs_json_get_bool(j, "ranges_complete", &complete), 0);
    assert_false(complete);
    vs_json_free(j);
    free(chunks);
    free(states);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(parts_have_the_times_of_their_chunks),
        cmocka_unit_test(chunks_at_risk_are_one_part_up_to_the_next_lost_one),
        cmocka_unit_test(a_whole_file_has_no_parts),
        cmocka_unit_test(unknown_times_are_left_out),
        cmocka_unit_test(a_list_that_is_too_long_says_so),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
