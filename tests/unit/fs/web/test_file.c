/* The bytes of films, and their pictures. */
#include "common/os/thread.h"
#include "tests/support/web_rig.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#define FILM_BYTES (9u << 20)

struct film {
    struct web_rig rig;
    uint8_t *bytes;
};

static int setup(void **state)
{
    struct film *f = calloc(1, sizeof(*f));

    f->bytes = malloc(FILM_BYTES);
    for (size_t i = 0; i < FILM_BYTES; i++)
        f->bytes[i] = (uint8_t)(i ^ i >> 8 ^ i >> 16);
    web_rig_start(&f->rig, web_file_routes, web_file_routes_count);
    web_rig_write(&f->rig, "a/film.mp4", f->bytes, FILM_BYTES);
    *state = f;
    return 0;
}

static int teardown(void **state)
{
    struct film *f = *state;

    web_rig_stop(&f->rig);
    free(f->bytes);
    free(f);
    return 0;
}

static void a_request_without_range_gets_the_whole_film(void **state)
{
    struct film *f = *state;
    struct raw_answer a;

    assert_int_equal(web_rig_get(&f->rig, &a, "/file?path=a/film.mp4", ""), 200);
    assert_int_equal(a.body_bytes, FILM_BYTES);
    assert_memory_equal(a.body, f->bytes, FILM_BYTES);
    assert_string_equal(raw_header(&a, "Content-Type"), "video/mp4");
    raw_answer_close(&a);
    web_rig_write(&f->rig, "empty.xyz", "", 0);
    assert_int_equal(web_rig_get(&f->rig, &a, "/file?path=empty.xyz", ""), 200);
    assert_int_equal(a.body_bytes, 0);
    assert_string_equal(raw_header(&a, "Content-Type"), "application/octet-stream");
    raw_answer_close(&a);
}

/* A resumed download takes the end of the response for the end of the file. */
static void a_download_gets_all_of_its_range(void **state)
{
    struct film *f = *state;
    struct raw_answer a;
    char want[64];

    assert_int_equal(web_rig_get(&f->rig, &a, "/file?path=a/film.mp4", "Range: bytes=7-\r\n"), 206);
    assert_int_equal(a.body_bytes, FILM_BYTES - 7);
    assert_memory_equal(a.body, f->bytes + 7, a.body_bytes);
    snprintf(want, sizeof(want), "bytes 7-%u/%u", FILM_BYTES - 1, FILM_BYTES);
    assert_string_equal(raw_header(&a, "Content-Range"), want);
    raw_answer_close(&a);
}

/* Ask for the rest of the film again and again, as browsers do. */
static void ranges_come_in_limited_pieces_that_make_the_whole(void **state)
{
    struct film *f = *state;
    size_t pos = 0;

    for (unsigned i = 0; pos < FILM_BYTES; i++) {
        struct raw_answer a;
        char range[64], want[64];

        snprintf(range, sizeof(range), "Range: bytes=%zu-\r\n", pos);
        assert_int_equal(web_rig_get(&f->rig, &a, "/file?path=a/film.mp4&view=x", range), 206);
        assert_true(a.body_bytes > 0);
        assert_int_equal(a.body_bytes, i == 0                               ? WEB_SEEK_BYTES
                                       : FILM_BYTES - pos < WEB_RANGE_BYTES ? FILM_BYTES - pos
                                                                            : WEB_RANGE_BYTES);
        assert_memory_equal(a.body, f->bytes + pos, a.body_bytes);
        snprintf(want, sizeof(want), "bytes %zu-%zu/%u", pos, pos + a.body_bytes - 1, FILM_BYTES);
        assert_string_equal(raw_header(&a, "Content-Range"), want);
        pos += a.body_bytes;
        raw_answer_close(&a);
    }
}

static void a_range_beyond_the_end_is_refused_with_the_size(void **state)
{
    struct film *f = *state;
    struct raw_answer a;
    char want[32];

    assert_int_equal(
        web_rig_get(&f->rig, &a, "/file?path=a/film.mp4", "Range: bytes=99999999-\r\n"), 416);
    snprintf(want, sizeof(want), "bytes */%u", FILM_BYTES);
    assert_string_equal(raw_header(&a, "Content-Range"), want);
    raw_answer_close(&a);
}

static void a_replaced_film_is_sent_from_its_start(void **state)
{
    struct film *f = *state;
    struct raw_answer a;
    char headers[256];

    assert_int_equal(web_rig_get(&f->rig, &a, "/file?path=a/film.mp4", "Range: bytes=0-9\r\n"),
                     206);
    snprintf(headers, sizeof(headers), "Range: bytes=5-9\r\nIf-Range: %s\r\n",
             raw_header(&a, "ETag"));
    raw_answer_close(&a);
    assert_int_equal(web_rig_get(&f->rig, NULL, "/file?path=a/film.mp4", headers), 206);
    web_rig_write(&f->rig, "a/film.mp4", "another", 7);
    assert_int_equal(web_rig_get(&f->rig, &a, "/file?path=a/film.mp4", headers), 200);
    assert_string_equal(a.body, "another");
    raw_answer_close(&a);
}

static void what_is_no_film_is_refused(void **state)
{
    struct film *f = *state;
    char path[512];

    assert_int_equal(web_rig_get(&f->rig, NULL, "/file?path=a/other.mp4", ""), 404);
    assert_int_equal(web_rig_get(&f->rig, NULL, "/file?path=a/film.mp4/x", ""), 404);
    snprintf(path, sizeof(path), "/file?path=%0300d", 1); /* longer than any name */
    assert_int_equal(web_rig_get(&f->rig, NULL, path, ""), 404);
    assert_int_equal(web_rig_get(&f->rig, NULL, "/file?path=a", ""), 400);
    assert_int_equal(web_rig_get(&f->rig, NULL, "/file", ""), 400);
    assert_int_equal(web_rig_get(&f->rig, NULL, "/file?path=%2e%2e/x", ""), 400);
    assert_int_equal(web_rig_get(&f->rig, NULL, "/file?path=.vstack/status", ""), 403);
    snprintf(path, sizeof(path), "%s/link", f->rig.dir);
    assert_int_equal(symlink("/etc/passwd", path), 0);
    assert_int_equal(web_rig_get(&f->rig, NULL, "/file?path=link", ""), 404);
    snprintf(path, sizeof(path), "%s/pipe", f->rig.dir);
    assert_int_equal(mkfifo(path, 0600), 0);
    assert_int_equal(web_rig_get(&f->rig, NULL, "/file?path=pipe", ""), 403);
}

#define FILM_TEST(t) cmocka_unit_test_setup_teardown(t, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        FILM_TEST(a_request_without_range_gets_the_whole_film),
        FILM_TEST(a_download_gets_all_of_its_range),
        FILM_TEST(ranges_come_in_limited_pieces_that_make_the_whole),
        FILM_TEST(a_range_beyond_the_end_is_refused_with_the_size),
        FILM_TEST(a_replaced_film_is_sent_from_its_start),
        FILM_TEST(what_is_no_film_is_refused),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
