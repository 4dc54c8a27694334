/* view_json: the page learns whether a browser can play a film, and else why not, in words that
 * people know. */
#include "common/base/json.h"
#include "fs/web/view.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

static struct web web = { .mountpoint = "/mnt/videos" };

static struct vs_json *describe(const char *video, const char *video_name, const char *audio_name)
{
    struct mf_stream streams[] = { { .type = 'v' }, { .type = 'a', .codec = "aac" } };
    struct cutter_film film = { .media = { .container = "matroska",
                                           .duration_ms = 5000,
                                           .streams = streams,
                                           .stream_count = 2 } };
    struct view v = { .web = &web, .path = "A \"film\".mkv" };

    snprintf(streams[0].codec, sizeof(streams[0].codec), "%s", video);
    snprintf(film.codecs[0], MP4_CODEC_BYTES, "%s", video_name);
    snprintf(film.codecs[1], MP4_CODEC_BYTES, "%s", audio_name);
    film.video = video_name[0] != '\0' ? 0 : CUTTER_NO_STREAM;
    film.audio = audio_name[0] != '\0' ? 1 : CUTTER_NO_STREAM;
    return view_json(&v, &film, "0123");
}

static void a_stream_has_its_mime_type(void **state)
{
    struct vs_json *j = describe("h264", "avc1.640028", "mp4a.40.2");
    uint64_t n;

    (void)state;
    assert_string_equal(vs_json_get_text(j, "mime"), "video/mp4; codecs=\"avc1.640028,mp4a.40.2\"");
    assert_string_equal(vs_json_get_text(j, "id"), "0123");
    assert_string_equal(vs_json_get_text(j, "file"), "/mnt/videos/A \"film\".mkv");
    assert_int_equal(vs_json_get_u64(j, "duration_ms", &n), 0);
    assert_int_equal(n, 5000);
    assert_int_equal(vs_json_count(vs_json_get(j, "tracks")), 2);
    assert_null(vs_json_get(j, "trouble"));
    vs_json_free(j);
    j = describe("h264", "avc1.640028", "");
    assert_string_equal(vs_json_get_text(j, "mime"), "video/mp4; codecs=\"avc1.640028\"");
    assert_null(vs_json_get(j, "audio"));
    vs_json_free(j);
}

static void a_film_without_a_stream_says_why(void **state)
{
    static const char *const cases[][2] = {
        { "mpeg4", "Browsers cannot show MPEG-4 (DivX, Xvid) video." },
        { "wmv3", "Browsers cannot show Windows Media video." },
        { "theora", "Browsers cannot show Theora video." },
        { "h264", "The H.264 track of this file has no valid header." },
    };

    (void)state;
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct vs_json *j = describe(cases[i][0], "", "");

        assert_string_equal(vs_json_get_text(j, "trouble"), cases[i][1]);
        assert_null(vs_json_get(j, "mime"));
        assert_null(vs_json_get(j, "id"));
        vs_json_free(j);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_stream_has_its_mime_type),
        cmocka_unit_test(a_film_without_a_stream_says_why),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
