/* Keyframes of streams and descriptions of files, from real children on real videos.
 *
 * The test program is its own child (--cutter). Videos are made with ffmpeg. */
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/os/min_timeout.h"
#include "ingest/cut/child.h"
#include "ingest/cut/cut_plan.h"
#include "ingest/cut/cutter.h"
#include "ingest/cut/impl.h"
#include "tests/support/cutter_rig.h"
#include "tests/support/made_file.h"
#include "tests/support/timing.h"
#include <fcntl.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>

#include <cmocka.h>

#define SAMPLE_SECONDS 6
#define SECONDS        20
#define KEYFRAMES      20 /* one a second */
#define SEEN_MAX       4096
#define SPACING_BYTES  (32u << 10) /* nearer keyframes are not told */

struct film {
    uint8_t *bytes;
    size_t len;
};

/* What a live cutter has told, and when it is over. */
struct seen {
    pthread_mutex_t lock;
    pthread_cond_t cond;
    struct cutter_keyframe at[SEEN_MAX];
    size_t count;
    unsigned overs, progress;
    uint64_t parsed;
};

static void on_keyframe(void *arg, uint64_t offset, uint32_t time_ms, uint64_t parsed)
{
    struct seen *s = arg;

    VS_LOCK_SCOPE(&s->lock);
    assert_true(s->overs == 0);
    if (offset == UINT64_MAX) {
        s->overs++;
        pthread_cond_signal(&s->cond);
    } else if (offset == CUT_NO_KEYFRAME) {
        assert_true(parsed >= s->parsed);
        s->parsed = parsed;
        s->progress++;
    } else if (s->count < SEEN_MAX) {
        s->at[s->count++] = (struct cutter_keyframe){ offset, time_ms };
    }
}

static void seen_wait_over(struct seen *s)
{
    struct timespec until;

    clock_gettime(CLOCK_REALTIME, &until);
    until.tv_sec += HANG_S;
    VS_LOCK_SCOPE(&s->lock);
    while (s->overs == 0)
        assert_int_equal(pthread_cond_timedwait(&s->cond, &s->lock, &until), 0);
}

static struct seen seen_new(void)
{
    return (struct seen){ .lock = PTHREAD_MUTEX_INITIALIZER, .cond = PTHREAD_COND_INITIALIZER };
}

/* A test picture with a keyframe each second. `options`: of the output. */
static struct film make_film_of(unsigned seconds, const char *name, const char *options,
                                char path[MADE_FILE_BYTES])
{
    struct film film = { NULL, 0 };
    char command[1024];
    struct stat st;
    int fd;

    snprintf(command, sizeof(command),
             "ffmpeg -nostdin -v error -f lavfi -i testsrc2=size=320x240:rate=25:duration=%u "
             "-f lavfi -i sine=frequency=440:duration=%u -g 25 -keyint_min 25 -bf 0 %s \"$1\"",
             seconds, seconds, options);
    made_file(path, name, command);
    fd = open(path, O_RDONLY);
    assert_true(fd >= 0 && fstat(fd, &st) == 0);
    film.len = (size_t)st.st_size;
    film.bytes = malloc(film.len);
    assert_non_null(film.bytes);
    assert_int_equal(read(fd, film.bytes, film.len), (ssize_t)film.len);
    close(fd);
    return film;
}

static struct film make_film(const char *name, const char *options)
{
    char path[MADE_FILE_BYTES];

    return make_film_of(SECONDS, name, options, path);
}

static void feed_all(struct cutter_live *l, const struct film *film)
{
    for (size_t at = 0; at < film->len; at += 131072) {
        size_t n = film->len - at < 131072 ? film->len - at : 131072;

        assert_int_equal(cutter_live_feed(l, film->bytes + at, n), 0);
    }
    cutter_live_end(l);
}

#define X264  "-c:v libx264 -preset ultrafast "
#define FIRST "-movflags +faststart"

static const char x264_mkv[] = X264 "-c:a aac";

/* What people really have: a file's name, and how ffmpeg makes it. */
static const struct sample {
    const char *name, *options;
} samples[] = {
    { "divx3.avi", "-c:v msmpeg4 -c:a mp3" },
    { "msmpeg4v2.avi", "-c:v msmpeg4v2 -c:a mp3" },
    { "mpeg4.avi", "-c:v mpeg4 -c:a mp3" },
    { "mpeg4-b.avi", "-c:v mpeg4 -bf 2 -c:a mp3" },
    { "xvid.avi", "-c:v libxvid -c:a mp3" },
    { "xvid-b.avi", "-c:v libxvid -bf 2 -c:a mp3" },
    { "wmv1.avi", "-c:v wmv1 -c:a mp3" },
    { "wmv2.avi", "-c:v wmv2 -c:a mp3" },
    { "flv1.avi", "-c:v flv1 -c:a mp3" },
    { "h263.avi", "-s 352x288 -c:v h263 -c:a mp3" },
    { "h263p.avi", "-c:v h263p -c:a mp3" },
    { "cinepak.avi", "-t 3 -s 160x120 -c:v cinepak -c:a mp3" },
    { "mjpeg.avi", "-c:v mjpeg -c:a pcm_s16le" },
    { "h264.avi", X264 "-bf 2 -c:a mp3" },
    { "mpeg2.avi", "-c:v mpeg2video -c:a mp3" },
    { "h264.mkv", X264 "-bf 2 -c:a aac" },
    { "divx3.mkv", "-c:v msmpeg4 -c:a mp3" },
    { "mpeg4.mkv", "-c:v mpeg4 -bf 2 -c:a mp3" },
    { "vp8.webm", "-c:v libvpx -deadline realtime -cpu-used 8" },
    { "vp9.webm", "-c:v libvpx-vp9 -deadline realtime -cpu-used 8" },
    { "h264.mp4", X264 "-bf 2 " FIRST },
    { "fragments.mp4", X264 "-movflags +frag_keyframe+empty_moov" },
    { "mpeg4.mp4", "-c:v mpeg4 " FIRST },
    { "h264.mov", X264 FIRST },
    { "mjpeg.mov", "-c:v mjpeg " FIRST },
    { "mpeg4.3gp", "-c:v mpeg4 -c:a aac -ar 44100 " FIRST },
    { "h264.ts", X264 "-bf 2 -c:a aac" },
    { "mpeg2.ts", "-c:v mpeg2video -bf 2 -c:a mp2" },
    { "h264.m2ts", X264 "-c:a ac3" },
    { "mpeg1.mpg", "-c:v mpeg1video -c:a mp2" },
    { "mpeg2.mpg", "-c:v mpeg2video -bf 2 -c:a mp2" },
    { "mpeg2.vob", "-c:v mpeg2video -bf 2 -c:a ac3" },
    { "flv1.flv", "-c:v flv1 -ar 44100 -c:a mp3" },
    { "h264.flv", X264 "-c:a aac" },
    { "theora.ogv", "-c:v libtheora -c:a libvorbis" },
    { "wmv2.wmv", "-c:v wmv2 -c:a wmav2" },
    { "divx3.asf", "-c:v msmpeg4 -c:a wmav2" },
    { "mpeg2.mxf", "-c:v mpeg2video -bf 2 -c:a pcm_s16le -ar 48000" },
    { "h264.mxf", X264 "-c:a pcm_s16le -ar 48000" },
    { "rv20.rm", "-c:v rv20 -c:a ac3" },
};

/* Keyframes as ffprobe finds them with the whole file at hand, without those that the cutter leaves
 * out because they lie too near to the one before. A packet without a position begins where the one
 * before it does. */
static size_t probe_keyframes(const struct sample *s, const char *film, uint64_t *ret)
{
    char command[1024], table[MADE_FILE_BYTES], line[128];
    /* ffprobe, too, takes every packet of H.263 for a keyframe; its decoded frames tell. */
    bool by_frames = strncmp(s->name, "h263", 4) == 0;
    uint64_t at = 0;
    size_t n = 0;
    FILE *out;

    snprintf(command, sizeof(command),
             "ffprobe -v error -select_streams v:0 -show_entries %s -of csv=p=0 '%s' >\"$1\"",
             by_frames ? "frame=pkt_pos,pict_type" : "packet=pos,flags", film);
    made_file(table, "keyframes", command);
    out = fopen(table, "r");
    assert_non_null(out);
    while (fgets(line, sizeof(line), out) != NULL) {
        if (line[0] != 'N') /* N/A */
            at = strtoull(line, NULL, 10);
        if (strpbrk(line, by_frames ? "I" : "K") == NULL)
            continue;
        assert_true(n < SEEN_MAX);
        if (n == 0 || at >= ret[n - 1] + SPACING_BYTES)
            ret[n++] = at;
    }
    fclose(out);
    return n;
}

static void keyframes_are_those_of_a_look_at_the_whole_file(void **state)
{
    const struct cutter_rig *f = *state;
    unsigned wrong = 0;

    for (size_t i = 0; i < sizeof(samples) / sizeof(samples[0]); i++) {
        char path[MADE_FILE_BYTES];
        struct film film = make_film_of(SAMPLE_SECONDS, samples[i].name, samples[i].options, path);
        static uint64_t want[SEEN_MAX];
        size_t count = probe_keyframes(&samples[i], path, want), same = 0;
        struct seen s = seen_new();
        struct cutter_live *l = NULL;

        assert_int_equal(cutter_live_open(&l, f->cutter, film.bytes, 4096, on_keyframe, &s), 0);
        feed_all(l, &film);
        seen_wait_over(&s);
        cutter_live_free(l);
        assert_int_equal(s.overs, 1);
        while (same < count && same < s.count && s.at[same].offset == want[same])
            same++;
        if (same < count || same < s.count || count < 3) {
            print_message("%s: %zu keyframes told, %zu are there, the first %zu agree\n",
                          samples[i].name, s.count, count, same);
            wrong++;
        }
        free(film.bytes);
    }
    assert_int_equal(wrong, 0);
}

static void what_is_no_film_is_not_parsed(void **state)
{
    const struct cutter_rig *f = *state;
    static const char text[4096] = "#EXTM3U\nfile:///etc/passwd\n";
    struct cutter_live *l = NULL;
    struct seen s = seen_new();

    assert_int_equal(cutter_live_open(&l, f->cutter, text, sizeof(text), on_keyframe, &s),
                     -ENOTSUP);
    assert_false(cutter_expects_keyframes(text, sizeof(text)));
}

/* Garbage behind a good magic number ends the child, not us; it is said once that nothing comes. */
static void garbage_behind_a_magic_number_ends_quietly(void **state)
{
    const struct cutter_rig *f = *state;
    struct film film = { malloc(1 << 20), 1 << 20 };
    struct cutter_live *l = NULL;
    struct seen s = seen_new();

    assert_non_null(film.bytes);
    for (size_t i = 0; i < film.len; i++)
        film.bytes[i] = (uint8_t)(i * 2654435761u >> 13);
    memcpy(film.bytes, "\x1a\x45\xdf\xa3", 4);
    assert_int_equal(cutter_live_open(&l, f->cutter, film.bytes, 4096, on_keyframe, &s), 0);
    for (size_t at = 0; at < film.len; at += 65536)
        if (cutter_live_feed(l, film.bytes + at, 65536) < 0)
            break;
    cutter_live_end(l);
    seen_wait_over(&s);
    cutter_live_free(l);
    assert_int_equal(s.overs, 1);
    free(film.bytes);
}

/* Freed in the middle: no call afterwards, nothing left behind (the sanitizers watch). */
static void a_stream_may_be_given_up_at_any_moment(void **state)
{
    const struct cutter_rig *f = *state;
    struct film film = make_film("k.mkv", x264_mkv);

    for (size_t cut = 4096; cut < film.len; cut += film.len / 5) {
        struct cutter_live *l = NULL;
        struct seen s = seen_new();

        assert_int_equal(cutter_live_open(&l, f->cutter, film.bytes, 4096, on_keyframe, &s), 0);
        assert_int_equal(cutter_live_feed(l, film.bytes, cut), 0);
        cutter_live_free(l);
    }
    free(film.bytes);
}

static int64_t film_read(void *arg, uint64_t offset, void *dst, size_t len)
{
    const struct film *film = arg;

    if (offset >= film->len)
        return 0;
    if (len > film->len - offset)
        len = film->len - offset;
    memcpy(dst, film->bytes + offset, len);
    return (int64_t)len;
}

static void a_probe_describes_a_film(void **state)
{
    const struct cutter_rig *f = *state;
    struct film film = make_film("m.mp4", x264_mkv); /* its index comes last */
    struct cutter_probe_result r;

    assert_int_equal(cutter_probe(f->cutter, film.len, film_read, &film, &r), 0);
    assert_string_equal(r.media.container, "mov");
    assert_in_range(r.media.duration_ms, 19900, 20200);
    assert_true(r.media.bitrate_bps > 0);
    assert_int_equal(r.media.stream_count, 2);
    assert_int_equal(r.media.streams[0].width, 320);
    assert_in_range(r.keyframe_count, KEYFRAMES, KEYFRAMES + 1);
    assert_true(r.media.probe_pack_count > 0);
    assert_int_equal(r.media.probe_pack[0].offset, 0);
    assert_true(r.media.index_range_count > 0); /* the moov at the end */
    cutter_probe_result_close(&r);
    free(film.bytes);
}

static void a_probe_of_text_says_no_film(void **state)
{
    const struct cutter_rig *f = *state;
    static uint8_t text[] = "1\n00:00:01,000 --> 00:00:02,000\nHello\n";
    struct film film = { text, sizeof(text) - 1 };
    struct cutter_probe_result r;

    assert_int_equal(cutter_probe(f->cutter, film.len, film_read, &film, &r), 0);
    assert_string_equal(r.media.container, "");
    assert_int_equal(r.keyframe_count, 0);
    cutter_probe_result_close(&r);
}

static int64_t film_broken(void *arg, uint64_t offset, void *dst, size_t len)
{
    (void)arg;
    (void)offset;
    (void)dst;
    (void)len;
    return -EIO;
}

static void a_file_that_cannot_be_read_fails_the_probe(void **state)
{
    const struct cutter_rig *f = *state;
    struct cutter_probe_result r;

    assert_int_equal(cutter_probe(f->cutter, 1000000, film_broken, NULL, &r), -EIO);
}

/* The head is read, and nothing after it: `arg` says whether it was. */
static int64_t film_breaks_off(void *arg, uint64_t offset, void *dst, size_t len)
{
    bool *was_read = arg;

    if (*was_read)
        return film_broken(NULL, offset, dst, len);
    *was_read = true;
    memset(dst, 0, len);
    memcpy(dst, "FLV\1", 4);
    return (int64_t)len;
}

static void a_process_that_forks_children_is_replaced_when_it_died_or_hangs(void **state)
{
    static const int signals[] = { SIGKILL, SIGSTOP, SIGKILL };
    const struct timeval brief = { .tv_usec = 10000 };
    struct cutter_rig *f = *state;
    struct cutter_probe_result r;

    for (unsigned n = 0; n < 3; n++) {
        bool was_read = false;

        assert_int_equal(cutter_probe(f->cutter, 1000000, film_breaks_off, &was_read, &r), -EIO);
        assert_true(f->cutter->host.pid > 0);
        assert_int_equal(kill(f->cutter->host.pid, signals[n]), 0);
        /* Only the wait for this process may expire; its successor gets HANG_S again. */
        assert_int_equal(
            setsockopt(f->cutter->host.fd, SOL_SOCKET, SO_RCVTIMEO, &brief, sizeof(brief)), 0);
    }
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(keyframes_are_those_of_a_look_at_the_whole_file),
        cmocka_unit_test(what_is_no_film_is_not_parsed),
        cmocka_unit_test(garbage_behind_a_magic_number_ends_quietly),
        cmocka_unit_test(a_stream_may_be_given_up_at_any_moment),
        cmocka_unit_test(a_probe_describes_a_film),
        cmocka_unit_test(a_probe_of_text_says_no_film),
        cmocka_unit_test(a_file_that_cannot_be_read_fails_the_probe),
        cmocka_unit_test(a_process_that_forks_children_is_replaced_when_it_died_or_hangs),
    };

    if (argc > 1 && strcmp(argv[1], "--cutter") == 0)
        return cutter_main();
    signal(SIGPIPE, SIG_IGN);
    vs_min_timeout_set_ms(HANG_MS);
    return cmocka_run_group_tests(tests, cutter_rig_setup, cutter_rig_teardown);
}
