/* view: how many films may be watched at once, and what a page gets that asks wrongly or too late.
 * What is in the streams of real films: tests/e2e/cases/web_view_streams.sh.
 *
 * The test program is the child that makes the streams (--cutter). The time from which a film is
 * wanted says how it behaves. */
#include "common/base/json.h"
#include "fs/web/view.h"
#include "ingest/cut/child.h"
#include "ingest/cut/host.h"
#include "tests/support/web_rig.h"
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

enum behaviour { SENDS_FOR_EVER, ENDS, DIES };

#define PIECES      100 /* of a film that ends */
#define PIECE_BYTES 50000u

/* It is not stopped, because views that were closed may still be ending. */
static struct web_rig rig;

/* GET a target. Returns the status, and the member `want` of the answer in `text`. */
static int ask(const char *target, const char *want, char text[64])
{
    struct vs_json *j = NULL;
    struct raw_answer a;
    int status = web_rig_get(&rig, &a, target, "");

    text[0] = '\0';
    if (vs_json_parse(a.body, a.body_bytes, &j) == 0 && vs_json_get_text(j, want) != NULL)
        snprintf(text, 64, "%s", vs_json_get_text(j, want));
    vs_json_free(j);
    raw_answer_close(&a);
    return status;
}

static int next(const char *id, struct raw_answer *a)
{
    char target[128];

    snprintf(target, sizeof(target), "/view/next?id=%s", id);
    return web_rig_get(&rig, a, target, "");
}

static void end(const char *id)
{
    assert_int_equal(raw_ask(rig.port, NULL, "DELETE /view?id=%s HTTP/1.1\r\nHost: h\r\n\r\n", id),
                     204);
}

static void a_film_arrives_whole_and_in_order(void **state)
{
    struct raw_answer a;
    char id[64];
    size_t got = 0;
    int status;

    (void)state;
    assert_int_equal(ask("/view/open?path=film.mkv&from=1", "id", id), 200);
    while ((status = next(id, &a)) == 200) {
        /* The browser begins with little. */
        assert_true(a.body_bytes > 0 &&
                    a.body_bytes <=
                        (got < VIEW_BEGIN_BYTES ? VIEW_ANSWER_BYTES : VIEW_BUFFER_BYTES));
        for (size_t i = 0; i < a.body_bytes; i++, got++)
            assert_int_equal((uint8_t)a.body[i], got / PIECE_BYTES);
        raw_answer_close(&a);
    }
    raw_answer_close(&a);
    assert_int_equal(status, 204);
    assert_int_equal(got, PIECES * PIECE_BYTES);
    assert_int_equal(next(id, &a), 404);
    raw_answer_close(&a);
}

static void a_child_that_dies_is_said_after_its_last_byte(void **state)
{
    struct raw_answer a;
    char id[64];

    (void)state;
    assert_int_equal(ask("/view/open?path=film.mkv&from=2", "id", id), 200);
    assert_int_equal(next(id, &a), 200);
    assert_int_equal(a.body_bytes, PIECE_BYTES);
    raw_answer_close(&a);
    assert_int_equal(next(id, &a), 500);
    assert_non_null(strstr(a.body, "the parser process has crashed"));
    raw_answer_close(&a);
}

static void only_so_many_films_are_watched_at_once(void **state)
{
    char ids[VIEWS_MAX][64], text[64];

    (void)state;
    for (unsigned i = 0; i < VIEWS_MAX; i++)
        assert_int_equal(ask("/view/open?path=film.mkv", "id", ids[i]), 200);
    assert_int_equal(ask("/view/open?path=film.mkv", "code", text), 503);
    assert_string_equal(text, "busy");
    end(ids[3]);
    assert_int_equal(ask("/view/open?path=film.mkv", "id", ids[3]), 200);
    for (unsigned i = 0; i < VIEWS_MAX; i++)
        end(ids[i]);
}

static void a_wrong_request_is_refused(void **state)
{
    static const struct {
        const char *target;
        int status;
        const char *code;
    } cases[] = {
        { "/view/open?path=film.mkv&from=-1", 400, "invalid" },
        { "/view/open?path=film.mkv&from=1x", 400, "invalid" },
        { "/view/open?path=film.mkv&from=99999999999", 400, "invalid" },
        { "/view/open?path=film.mkv&audio=all", 400, "invalid" },
        { "/view/open?path=../film.mkv", 400, "path" },
        { "/view/open?path=missing.mkv", 404, "missing" },
        { "/view/open?path=folder", 400, "folder" },
        { "/view/next", 404, "ended" },
        { "/view/next?id=", 404, "ended" },
    };
    char code[64];

    (void)state;
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        assert_int_equal(ask(cases[i].target, "code", code), cases[i].status);
        assert_string_equal(code, cases[i].code);
    }
}

/* ---- the child ---- */

static int behave(const char *format)
{
    static uint8_t request[8 + CUTTER_REQUEST_BYTES], bytes[PIECE_BYTES];
    struct mf_stream stream = { .type = 'v', .codec = "h264" };
    struct cutter_film film = {
        .media = { .container = "matroska", .streams = &stream, .stream_count = 1 },
        .codecs = { "avc1.640028" },
        .audio = CUTTER_NO_STREAM
    };
    struct vs_buf b = { 0 };
    unsigned from_s, n = 0;
    int r = child_read(request, sizeof(request));

    (void)format;
    from_s = (request[8] | (unsigned)request[9] << 8) / 1000;
    if (r == 0)
        r = cutter_film_encode(&film, &b);
    if (r == 0)
        r = child_send(CUTTER_FILM, b.data, b.len);
    vs_buf_close(&b);
    do {
        memset(bytes, (int)n++, sizeof(bytes));
        r = r == 0 ? child_send(CUTTER_PIECE, bytes, sizeof(bytes)) : r;
    } while (r == 0 && (from_s == SENDS_FOR_EVER || (from_s == ENDS && n < PIECES)));
    return from_s == ENDS ? child_send(CUTTER_PIECE, "", 0) : 1;
}

static int set_up(void **state)
{
    (void)state;
    web_rig_start(&rig, web_view_routes, web_view_routes_count);
    web_rig_write(&rig, "film.mkv", "film", 4);
    web_rig_write(&rig, "folder/film.mkv", "film", 4);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    temp_dir_remove(rig.dir);
    return 0;
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_film_arrives_whole_and_in_order),
        cmocka_unit_test(a_child_that_dies_is_said_after_its_last_byte),
        cmocka_unit_test(only_so_many_films_are_watched_at_once),
        cmocka_unit_test(a_wrong_request_is_refused),
    };

    if (argc > 1 && strcmp(argv[1], "--cutter") == 0)
        return cutter_host_main(behave);
    signal(SIGPIPE, SIG_IGN);
    return cmocka_run_group_tests(tests, set_up, tear_down);
}
