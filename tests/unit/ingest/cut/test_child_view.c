/* child_view: the stream begins at the keyframe before the wanted time, and has every picture from
 * there on, at its time in the film. All containers, compared picture by picture, are in
 * tests/e2e/cases/web_view_streams.sh.
 *
 * The test program is its own child (--cutter). Videos are made with ffmpeg. */
#include "ingest/cut/view.h"
#include "tests/support/cutter_rig.h"
#include "tests/support/made_file.h"
#include <errno.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define PICTURES 150 /* six seconds with a keyframe each second */

struct watched {
    FILE *film, *stream;
    char video[MP4_CODEC_BYTES], audio[MP4_CODEC_BYTES];
    uint64_t duration_ms;
    int status;
};

static int64_t on_read(void *arg, uint64_t offset, void *dst, size_t len)
{
    struct watched *w = arg;

    assert_int_equal(fseek(w->film, (long)offset, SEEK_SET), 0);
    return (int64_t)fread(dst, 1, len, w->film);
}

static int on_film(void *arg, const struct cutter_film *film)
{
    struct watched *w = arg;
    struct cutter_film own = *film;

    w->duration_ms = film->media.duration_ms;
    if (film->video != CUTTER_NO_STREAM)
        memcpy(w->video, film->codecs[film->video], MP4_CODEC_BYTES);
    if (film->audio != CUTTER_NO_STREAM)
        memcpy(w->audio, film->codecs[film->audio], MP4_CODEC_BYTES);
    cutter_film_close(&own);
    return 0;
}

static int on_piece(void *arg, const void *bytes, size_t len)
{
    struct watched *w = arg;

    return fwrite(bytes, 1, len, w->stream) == len ? 0 : -1;
}

static void run(const struct cutter_rig *f, const char *format, char *ret, size_t ret_bytes)
{
    char command[1024];
    FILE *out;
    size_t n;

    snprintf(command, sizeof(command), format, f->dir);
    out = popen(command, "r");
    assert_non_null(out);
    n = fread(ret, 1, ret_bytes - 1, out);
    ret[n] = '\0';
    assert_int_equal(pclose(out), 0);
}

/* `film` gets its path. */
static void make_film(char film[MADE_FILE_BYTES], const char *name, const char *options)
{
    char command[1024];

    snprintf(command, sizeof(command),
             "ffmpeg -nostdin -v error -f lavfi -i testsrc2=size=320x240:rate=25:duration=6 "
             "-f lavfi -i sine=duration=6 -g 25 -keyint_min 25 -sc_threshold 0 %s \"$1\"",
             options);
    made_file(film, name, command);
}

static struct watched watch_with(const struct cutter_rig *f, const char *film, uint32_t from_ms,
                                 enum cutter_audio_mode mode)
{
    struct watched w = { .duration_ms = 0 };
    struct cutter_view v = { .from_ms = from_ms,
                             .audio = CUTTER_BEST_STREAM,
                             .audio_mode = mode,
                             .arg = &w,
                             .read = on_read,
                             .film = on_film,
                             .piece = on_piece };
    char path[TEMP_DIR_BYTES + 32];

    w.film = fopen(film, "rb");
    snprintf(path, sizeof(path), "%s/stream.mp4", f->dir);
    w.stream = fopen(path, "wb");
    assert_true(w.film != NULL && w.stream != NULL);
    fseek(w.film, 0, SEEK_END);
    v.file_bytes = (uint64_t)ftell(w.film);
    w.status = cutter_view(f->cutter, &v);
    fclose(w.film);
    fclose(w.stream);
    return w;
}

static struct watched watch(const struct cutter_rig *f, const char *film, uint32_t from_ms)
{
    struct watched w = watch_with(f, film, from_ms, CUTTER_AUDIO_COPY);

    assert_int_equal(w.status, 0);
    return w;
}

/* The number of pictures in the stream, and the time of the first one. */
static unsigned pictures(const struct cutter_rig *f, double *ret_first)
{
    char said[3 * PICTURES * 16];
    unsigned n = 0;

    run(f,
        "ffprobe -v error -select_streams v -show_entries packet=pts_time -of csv=p=0 "
        "%s/stream.mp4",
        said, sizeof(said));
    *ret_first = strtod(said, NULL);
    for (const char *at = said; (at = strchr(at, '\n')) != NULL; at++)
        n++;
    return n;
}

static void a_view_begins_at_the_keyframe_before(void **state)
{
    static const char *const films[][2] = {
        { "film.mkv", "-c:v libx264 -bf 2 -c:a aac" },
        { "film.ts", "-c:v libx264 -bf 2 -c:a aac" }, /* without an index */
        { "film.avi", "-c:v libx264 -bf 0 -c:a mp3" },
    };
    const struct cutter_rig *f = *state;
    char film[MADE_FILE_BYTES];
    unsigned count;
    double first;

    for (size_t i = 0; i < sizeof(films) / sizeof(films[0]); i++) {
        struct watched w;

        make_film(film, films[i][0], films[i][1]);
        w = watch(f, film, 0);
        assert_int_equal(strncmp(w.video, "avc1.", 5), 0);
        assert_in_range(w.duration_ms, 5900, 6200);
        assert_int_equal(pictures(f, &first), PICTURES);
        assert_true(first >= 0 && first < 0.1);
        watch(f, film, 3500);
        count = pictures(f, &first);
        /* Without an index it may be the one before. */
        assert_true(first >= (i == 1 ? 1.9 : 2.9) && first < 3.1);
        assert_int_equal(count, PICTURES - 25 * (unsigned)(first + 0.5));
        watch(f, film, 1000000);
        assert_in_range(pictures(f, &first), 25, i == 1 ? 75 : 25); /* from the last keyframe on */
    }
}

static void sound_that_browsers_know_is_preferred(void **state)
{
    const struct cutter_rig *f = *state;
    char film[MADE_FILE_BYTES];
    struct watched w;

    make_film(film, "two.mkv", "-map 0 -map 1 -map 1 -c:v libx264 -c:a:0 ac3 -c:a:1 aac");
    w = watch(f, film, 0);
    assert_string_equal(w.audio, "mp4a.40.2");
}

static void a_film_that_no_browser_knows_gives_no_stream(void **state)
{
    static const char *const films[][2] = {
        { "old.mpg", "-c:v mpeg2video -c:a mp2" },
        { "untimed.avi", "-c:v libx264 -bf 2 -c:a mp3" },
    };
    const struct cutter_rig *f = *state;
    char film[MADE_FILE_BYTES];

    for (size_t i = 0; i < sizeof(films) / sizeof(films[0]); i++) {
        struct watched w;

        make_film(film, films[i][0], films[i][1]);
        w = watch(f, film, 0);
        assert_string_equal(w.video, "");
        assert_true(w.duration_ms > 5000);
    }
}

#define SMALL_SOURCE "ffmpeg -nostdin -v error -f lavfi -i testsrc2=size=64x48:rate=25:duration=6 "
#define SMALL_CODECS "-c:v libx264 -preset ultrafast -g 25 "

static void assert_stream(const struct cutter_rig *f, const char *command, const char *expected)
{
    char said[512];

    run(f, command, said, sizeof(said));
    if (strstr(said, expected) == NULL)
        fail_msg("'%s' is not in: %s", expected, said);
}

static void what_affects_the_display_is_kept(void **state)
{
    static const char *const probe =
        "ffprobe -v error -select_streams v -of compact -show_entries "
        "stream=sample_aspect_ratio,color_transfer:stream_side_data=rotation %s/stream.mp4";
    const struct cutter_rig *f = *state;
    char film[MADE_FILE_BYTES];

    /* Copying sets these in the container alone. FFmpeg 7 has another option for the rotation. */
    made_file(film, "wide.mkv",
              SMALL_SOURCE SMALL_CODECS
              "-f matroska - | ffmpeg -v error -i - -c copy -aspect 8:3 "
              "-color_primaries bt2020 -color_trc smpte2084 -colorspace bt2020nc \"$1\"");
    watch(f, film, 0);
    assert_stream(f, probe, "sample_aspect_ratio=2:1");
    assert_stream(f, "grep -ac colrnclx %s/stream.mp4", "1");
    made_file(
        film, "upright.mp4",
        "o='-i - -metadata:s:v rotate=90'; ! ffmpeg -v error -h full | grep -q display_rotation || "
        "o='-display_rotation 90 -i -'; " SMALL_SOURCE SMALL_CODECS
        "-f matroska - | ffmpeg -v error $o -c copy \"$1\"");
    watch(f, film, 0);
    assert_stream(f, probe, "rotation=90");
}

static void joined_recordings_play_one_after_the_other(void **state)
{
    const struct cutter_rig *f = *state;
    char film[MADE_FILE_BYTES], last[32];
    double first;

    made_file(film, "joined.ts",
              "for i in 1 2; do " SMALL_SOURCE "-f lavfi -i sine=duration=6 " SMALL_CODECS
              "-c:a aac -f mpegts -; done >\"$1\"");
    watch(f, film, 0);
    assert_int_equal(pictures(f, &first), 2 * PICTURES);
    run(f,
        "ffprobe -v error -select_streams v -show_entries packet=pts_time -of default=nw=1:nk=1 "
        "%s/stream.mp4 | tail -n 1",
        last, sizeof(last));
    assert_in_range((unsigned)(1000 * strtod(last, NULL)), 11900, 12100);
}

static void audio_timestamps_need_not_increase(void **state)
{
    const struct cutter_rig *f = *state;
    char film[MADE_FILE_BYTES];
    double first;

    made_file(film, "repeated.mkv",
              SMALL_SOURCE "-f lavfi -i sine=duration=6 " SMALL_CODECS
                           "-c:a aac -bsf:a 'setts=ts=if(eq(N\\,50)\\,PREV_OUTDTS\\,TS)' \"$1\"");
    watch(f, film, 0);
    assert_int_equal(pictures(f, &first), PICTURES);
}

/* The tone is missing from second 2 to 4, and must be so in the output too, wherever it begins. */
static void converted_audio_keeps_its_times(void **state)
{
    static const char *const codecs[] = { "ac3 -ac 6", "dca -strict -2", "pcm_s16le -ar 22050",
                                          "aac" };
    const struct cutter_rig *f = *state;
    char film[MADE_FILE_BYTES], command[512], said[64], *end;

    for (size_t i = 0; i < sizeof(codecs) / sizeof(codecs[0]); i++) {
        snprintf(command, sizeof(command),
                 SMALL_SOURCE
                 "-f lavfi -i sine=duration=6 -af \"aselect='not(between(t,2,4))'\" " SMALL_CODECS
                 "-c:a %s \"$1\"",
                 codecs[i]);
        made_file(film, "gap.mkv", command);
        assert_int_equal(watch_with(f, film, 1000 * (i % 2), CUTTER_AUDIO_CONVERT).status, 0);
        assert_stream(f,
                      "ffprobe -v error -select_streams a -of csv=p=0 -show_entries "
                      "stream=codec_name,channels %s/stream.mp4",
                      "aac,2");
        run(f,
            "ffmpeg -nostdin -copyts -i %s/stream.mp4 -vn -af silencedetect=d=1 -f null - 2>&1 | "
            "sed -n 's/.*silence_\\(start\\|end\\): \\([0-9.]*\\).*/\\2/p'",
            said, sizeof(said));
        assert_in_range((unsigned)(1000 * strtod(said, &end)), 1900, 2120);
        assert_in_range((unsigned)(1000 * strtod(end, NULL)), 3900, 4120);
    }
    assert_int_equal(watch_with(f, film, 0, CUTTER_AUDIO_STRICT).status, -ENODATA);
    watch(f, film, 0);
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_view_begins_at_the_keyframe_before),
        cmocka_unit_test(sound_that_browsers_know_is_preferred),
        cmocka_unit_test(a_film_that_no_browser_knows_gives_no_stream),
        cmocka_unit_test(what_affects_the_display_is_kept),
        cmocka_unit_test(joined_recordings_play_one_after_the_other),
        cmocka_unit_test(audio_timestamps_need_not_increase),
        cmocka_unit_test(converted_audio_keeps_its_times),
    };

    if (argc > 1 && strcmp(argv[1], "--cutter") == 0)
        return cutter_main();
    signal(SIGPIPE, SIG_IGN);
    return cmocka_run_group_tests(tests, cutter_rig_setup, cutter_rig_teardown);
}
