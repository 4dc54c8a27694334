/* view: a child that dies, lies or hangs ends one view. What a good one sends: test_child_view.c.
 *
 * The test program is its own child (--cutter). The time from which the film is wanted tells it
 * what to do. */
#include "common/base/err.h"
#include "ingest/cut/child.h"
#include "ingest/cut/host.h"
#include "ingest/cut/view.h"
#include "tests/support/cutter_rig.h"
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

enum behaviour {
    DIES,
    DIES_AFTER_A_PIECE,
    SENDS_A_PIECE_FIRST,
    SENDS_TWO_FILMS,
    SENDS_A_LONG_PIECE,
    SENDS_A_KEYFRAME,
    ASKS_FOR_TOO_MUCH,
    NAMES_A_CODEC_WITH_QUOTES,
    NAMES_A_MISSING_STREAM,
    SENDS_A_CUE,
    FAILS,
    FAILS_AT_LENGTH,
    ENDS_WELL,
    SENDS_NO_VIDEO,
    READS_BEYOND_THE_END,
};

struct seen {
    unsigned films, pieces, reads;
    int answer; /* of each callback */
};

static int64_t on_read(void *arg, uint64_t offset, void *dst, size_t len)
{
    struct seen *s = arg;

    (void)offset;
    memset(dst, 0, len);
    s->reads++;
    return s->answer < 0 ? s->answer : (int64_t)len;
}

static int on_film(void *arg, const struct cutter_film *film)
{
    struct seen *s = arg;
    struct cutter_film own = *film;

    s->films++;
    cutter_film_close(&own);
    return s->answer;
}

static int on_piece(void *arg, const void *bytes, size_t len)
{
    struct seen *s = arg;

    (void)bytes;
    assert_in_range(len, 1, CUTTER_PIECE_BYTES);
    s->pieces++;
    return s->answer;
}

static int view(struct cutter *c, enum behaviour b, struct seen *s)
{
    char cause[CUTTER_CAUSE_BYTES];
    const struct cutter_view v = { .file_bytes = 1000,
                                   .cause = cause,
                                   .from_ms = b,
                                   .audio = CUTTER_BEST_STREAM,
                                   .arg = s,
                                   .read = on_read,
                                   .film = on_film,
                                   .piece = on_piece };

    return cutter_view(c, &v);
}

static void a_bad_child_ends_its_view(void **state)
{
    static const struct {
        enum behaviour b;
        int status;
        unsigned films, pieces;
    } cases[] = {
        { DIES, -EPIPE, 0, 0 },
        { DIES_AFTER_A_PIECE, -EPIPE, 1, 1 },
        { SENDS_A_PIECE_FIRST, -VS_ECORRUPT, 0, 0 },
        { SENDS_TWO_FILMS, -VS_ECORRUPT, 1, 0 },
        { SENDS_A_LONG_PIECE, -VS_ECORRUPT, 1, 0 },
        { SENDS_A_KEYFRAME, -VS_ECORRUPT, 1, 0 },
        { ASKS_FOR_TOO_MUCH, -VS_ECORRUPT, 1, 0 },
        { NAMES_A_CODEC_WITH_QUOTES, -VS_ECORRUPT, 0, 0 },
        { NAMES_A_MISSING_STREAM, -VS_ECORRUPT, 0, 0 },
        { SENDS_A_CUE, -VS_ECORRUPT, 1, 0 },
        { FAILS, -EMEDIUMTYPE, 1, 0 },
        { FAILS_AT_LENGTH, -VS_ECORRUPT, 1, 0 },
        { ENDS_WELL, 0, 1, 1 },
        { SENDS_NO_VIDEO, 0, 1, 0 },
        { READS_BEYOND_THE_END, 0, 1, 0 },
    };
    struct cutter *c = *state;

    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct seen s = { 0 };

        assert_int_equal(view(c, cases[i].b, &s), cases[i].status);
        assert_int_equal(s.films, cases[i].films);
        assert_int_equal(s.pieces, cases[i].pieces);
        assert_int_equal(s.reads, 0);
    }
}

static void a_callback_can_end_the_view(void **state)
{
    struct seen s = { .answer = -ECANCELED };

    assert_int_equal(view(*state, ENDS_WELL, &s), -ECANCELED);
    assert_int_equal(s.films, 1);
    assert_int_equal(s.pieces, 0);
}

/* ---- the child ---- */

static void send_film(const char *codec, uint32_t video)
{
    struct mf_stream stream = { .type = 'v', .codec = "h264" };
    struct cutter_film film = {
        .media = { .container = "matroska", .streams = &stream, .stream_count = 1 },
        .video = video,
        .audio = CUTTER_NO_STREAM
    };
    struct vs_buf b = { 0 };

    snprintf(film.codecs[0], MP4_CODEC_BYTES, "%s", codec);
    if (cutter_film_encode(&film, &b) == 0)
        child_send(CUTTER_FILM, b.data, b.len);
    vs_buf_close(&b);
}

static void send_read(uint64_t offset, uint32_t len)
{
    uint8_t ask[12] = { (uint8_t)offset, (uint8_t)(offset >> 8) };
    uint8_t answer[CUTTER_HEADER_BYTES];

    for (unsigned i = 0; i < 4; i++)
        ask[8 + i] = (uint8_t)(len >> (8 * i));
    child_send(CUTTER_READ, ask, sizeof(ask));
    if (child_read(answer, sizeof(answer)) == 0 && answer[1] == 0)
        child_send(CUTTER_PIECE, "", 0);
}

static int behave(const char *format)
{
    static uint8_t request[8 + CUTTER_REQUEST_BYTES], bytes[CUTTER_PIECE_BYTES + 1];
    enum behaviour b = child_read(request, sizeof(request)) == 0 ? request[8] : DIES;

    if (strcmp(format, CUTTER_VIEW_FORMAT) != 0 || b == DIES)
        return 1;
    if (b == NAMES_A_CODEC_WITH_QUOTES)
        send_film("avc1\"", 0);
    else if (b == NAMES_A_MISSING_STREAM)
        send_film("avc1.640028", 1);
    else if (b != SENDS_A_PIECE_FIRST)
        send_film("avc1.640028", b == SENDS_NO_VIDEO ? CUTTER_NO_STREAM : 0);
    if (b == SENDS_TWO_FILMS)
        send_film("avc1.640028", 0);
    else if (b == SENDS_A_KEYFRAME)
        child_send(CUTTER_KEYFRAME, bytes, 20);
    else if (b == SENDS_A_CUE)
        child_send(CUTTER_CUE, bytes, 20);
    else if (b == FAILS || b == FAILS_AT_LENGTH)
        child_send(CUTTER_FAILED, bytes, b == FAILS ? CUTTER_CAUSE_BYTES : CUTTER_CAUSE_BYTES + 1);
    else if (b == ASKS_FOR_TOO_MUCH)
        send_read(0, CUTTER_READ_BYTES_MAX + 1);
    else if (b == READS_BEYOND_THE_END)
        send_read(1000, 10);
    else if (b != SENDS_NO_VIDEO)
        child_send(CUTTER_PIECE, bytes, b == SENDS_A_LONG_PIECE ? sizeof(bytes) : 100);
    if (b == ENDS_WELL)
        child_send(CUTTER_PIECE, "", 0);
    return 0;
}

static int set_up(void **state)
{
    return cutter_rig_start((struct cutter **)state, "/proc/self/exe");
}

static int tear_down(void **state)
{
    cutter_stop(*state);
    return 0;
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_bad_child_ends_its_view),
        cmocka_unit_test(a_callback_can_end_the_view),
    };

    if (argc > 1 && strcmp(argv[1], "--cutter") == 0)
        return cutter_host_main(behave);
    signal(SIGPIPE, SIG_IGN);
    return cmocka_run_group_tests(tests, set_up, tear_down);
}
