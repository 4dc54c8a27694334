/* play: films watched as players do: head, index, then as much video as the buffer takes. */
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/base/err.h"
#include "fs/admin/bench/crew.h"
#include "fs/admin/bench/film_index.h"
#include "fs/admin/bench/player.h"
#include "fs/admin/bench/run.h"
#include "fs/admin/bench/samples.h"
#include "fs/admin/bench/stop.h"
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

#define PLAY_READ_BYTES  (128u << 10)
#define INDEX_BYTES_MAX  (64u << 20) /* of an index that is read; a film may say anything */
#define ARRIVE_S_MAX     10          /* players are opened one after the other within this time */
#define ARRIVE_SHARE_MAX 10          /* and within this part of the time that they play */

struct viewer {
    struct player player;
    char path[PLACE_PATH_BYTES];
    double from;      /* where in the film the playback begins, 0 .. 1 */
    int64_t open_ns;  /* when */
    int64_t watch_ns; /* for how long; it goes on until the first picture */
    double bytes_per_s;
    int64_t longest_read_ns;
    uint64_t bytes; /* read, head and index included */
    int fd, result;
    char data[PLAY_READ_BYTES];
};

static int64_t now_ns(void)
{
    return vs_now_ns(&vs_clock_system);
}

static double to_ms(int64_t ns)
{
    return (double)ns / (double)VS_NS_PER_MS;
}

static int64_t viewer_read(void *arg, uint64_t offset, void *to, size_t len)
{
    struct viewer *v = arg;
    int64_t began_ns = now_ns(), took_ns;
    ssize_t n = pread(v->fd, to, len, (off_t)offset);

    took_ns = now_ns() - began_ns;
    v->longest_read_ns = took_ns > v->longest_read_ns ? took_ns : v->longest_read_ns;
    v->bytes += n > 0 ? (uint64_t)n : 0;
    return n < 0 ? -errno : n;
}

/* Read the head of the film and its index. */
static int viewer_open(struct viewer *v, uint64_t film_bytes)
{
    struct film_range index;
    int64_t n = viewer_read(v, 0, v->data, PLAY_READ_BYTES);

    if (n <= 0)
        return n < 0 ? (int)n : -ENODATA;
    index = film_index_find(film_bytes, viewer_read, v);
    if (index.offset < PLAY_READ_BYTES && index.offset + index.bytes <= PLAY_READ_BYTES)
        return 0; /* the head holds it */
    for (uint64_t at = 0; at < index.bytes && at < INDEX_BYTES_MAX && n > 0; at += (uint64_t)n) {
        uint64_t left = index.bytes - at;

        n = viewer_read(v, index.offset + at, v->data,
                        left < PLAY_READ_BYTES ? left : PLAY_READ_BYTES);
    }
    return n < 0 ? (int)n : 0;
}

/* Play until the time is over; behind the end of the film comes its start. */
static int viewer_watch(struct viewer *v, uint64_t film_bytes)
{
    uint64_t at = (uint64_t)((double)film_bytes * v->from) / PLAY_READ_BYTES * PLAY_READ_BYTES;
    int64_t end_ns = v->player.open_ns + v->watch_ns;

    while (v->player.start_ns < 0 || now_ns() < end_ns) {
        int64_t next_ns = player_next_read_ns(&v->player, PLAY_READ_BYTES), n;

        if (next_ns > end_ns && v->player.start_ns >= 0)
            return bench_sleep_until(end_ns) ? 0 : -EINTR;
        if (!bench_sleep_until(next_ns))
            return -EINTR;
        n = viewer_read(v, at, v->data, PLAY_READ_BYTES);
        if (n < 0 || (n == 0 && at == 0))
            return n < 0 ? (int)n : -ENODATA;
        player_receive(&v->player, (uint64_t)n, now_ns());
        at = n > 0 ? at + (uint64_t)n : 0;
    }
    return 0;
}

static void viewer_run(void *arg, unsigned i)
{
    struct viewer *v = &((struct viewer *)arg)[i];
    struct stat st;

    if (!bench_sleep_until(v->open_ns)) {
        v->result = -EINTR;
        return;
    }
    player_open(&v->player, v->bytes_per_s, now_ns());
    v->fd = open(v->path, O_RDONLY | O_CLOEXEC);
    v->result = v->fd < 0 || fstat(v->fd, &st) < 0 ? -errno : 0;
    if (v->result == 0)
        v->result = viewer_open(v, (uint64_t)st.st_size);
    if (v->result == 0)
        v->result = viewer_watch(v, (uint64_t)st.st_size);
    player_close(&v->player, now_ns());
    if (v->fd >= 0)
        close(v->fd);
}

/* ---- what they saw ---- */

static int report_starts(struct bench *b, const struct viewer *viewers, unsigned count)
{
    VS_AUTO_FREE struct samples *starts = calloc(1, sizeof(*starts));

    for (unsigned i = 0; i < count; i++)
        if (viewers[i].result < 0)
            return bench_fail(b, viewers[i].result, viewers[i].path);
    if (starts == NULL)
        return bench_fail(b, -ENOMEM, b->place.read_dir);
    for (unsigned i = 0; i < count; i++)
        samples_add(starts, viewers[i].player.start_ns);
    report_figure(&b->report, "start_median_ms", to_ms(samples_percentile(starts, 50)));
    report_figure(&b->report, "start_p99_ms", to_ms(samples_percentile(starts, 99)));
    return 0;
}

static uint64_t bytes_of_all(const struct viewer *viewers, unsigned count)
{
    uint64_t bytes = 0;

    for (unsigned i = 0; i < count; i++)
        bytes += viewers[i].bytes;
    return bytes;
}

static void report_playback(struct bench *b, const struct viewer *viewers, unsigned count)
{
    double slowest = 0, fastest = 0, buffer_s = 0;
    int64_t longest_ns = 0, rebuffer_ns = 0;
    unsigned rebuffers = 0;

    for (unsigned i = 0; i < count; i++) {
        const struct player *p = &viewers[i].player;
        double speed = (double)viewers[i].bytes / (double)(p->now_ns - p->open_ns);

        slowest = i == 0 || speed < slowest ? speed : slowest;
        fastest = speed > fastest ? speed : fastest;
        if (viewers[i].longest_read_ns > longest_ns)
            longest_ns = viewers[i].longest_read_ns;
        buffer_s += player_mean_buffer_s(p) / count;
        rebuffers += p->rebuffers;
        rebuffer_ns += p->rebuffer_ns;
    }
    report_figure(&b->report, "rebuffers", rebuffers);
    report_figure(&b->report, "rebuffer_s", (double)rebuffer_ns / (double)VS_NS_PER_S);
    report_figure(&b->report, "buffer_s", buffer_s);
    report_figure(&b->report, "longest_read_ms", to_ms(longest_ns));
    report_figure(&b->report, "slowest_to_fastest", slowest / fastest);
}

/* ---- the tests ---- */

int bench_test_first_frame(struct bench *b)
{
    VS_AUTO_FREE struct viewer *viewers = calloc(BENCH_SHORT_FILMS, sizeof(*viewers));
    uint64_t bytes = bench_short_film_bytes(b->o);
    int r = viewers != NULL ? bench_have_films(b, BENCH_SHORT_FILMS, bytes) : -ENOMEM;

    if (r < 0)
        return r;
    report_test(&b->report, "first-frame", "%u videos opened one after the other, cold",
                BENCH_SHORT_FILMS);
    report_amount(&b->report, "films", BENCH_SHORT_FILMS);
    bench_cool(b, BENCH_SHORT_FILMS * bytes);
    for (unsigned i = 0; i < BENCH_SHORT_FILMS; i++) {
        viewers[i].bytes_per_s = b->o->bitrate / 8;
        place_film_path(&b->place, i, viewers[i].path);
        viewer_run(viewers, i);
    }
    return report_starts(b, viewers, BENCH_SHORT_FILMS);
}

/* Who watches what, from where, and when: viewers of one film begin at different places of it. */
static void viewers_set(const struct bench *b, struct viewer *viewers, unsigned count)
{
    unsigned films = b->o->file_count > 0 ? b->o->file_count : count;
    unsigned per_film = (count + films - 1) / films;
    double watch_s = b->o->minutes * 60, arrive_s = watch_s / ARRIVE_SHARE_MAX;
    int64_t began_ns = now_ns();

    if (arrive_s > ARRIVE_S_MAX)
        arrive_s = ARRIVE_S_MAX;
    for (unsigned i = 0; i < count; i++) {
        struct viewer *v = &viewers[i];
        unsigned place = i / films; /* of the viewers of this film */

        if (b->o->file_count > 0)
            snprintf(v->path, sizeof(v->path), "%s", b->o->files[i % films]);
        else
            place_film_path(&b->place, i, v->path);
        v->from = (double)place / per_film;
        v->open_ns = began_ns + (int64_t)(arrive_s * i / count * (double)VS_NS_PER_S);
        v->watch_ns = (int64_t)(watch_s * (double)VS_NS_PER_S);
        v->bytes_per_s = b->o->bitrate / 8;
    }
}

int bench_play_prepare(struct bench *b)
{
    unsigned count = (unsigned)b->o->streams;
    uint64_t film_bytes = (uint64_t)(b->o->bitrate / 8 * (b->o->minutes * 60 + PLAYER_BUFFER_S));
    int r = b->o->file_count == 0 ? bench_have_films(b, count, film_bytes) : 0;

    if (r == 0)
        bench_cool(b, count * film_bytes);
    return r;
}

int bench_play(struct bench *b)
{
    unsigned count = (unsigned)b->o->streams;
    VS_AUTO_FREE struct viewer *viewers = calloc(count, sizeof(*viewers));
    struct bench_meter meter;
    int r;

    if (viewers == NULL)
        return -ENOMEM;
    report_test(&b->report, "play", "%u players at once, %.1f Mbit/s each, for %.3g min, cold",
                count, b->o->bitrate / 1e6, b->o->minutes);
    report_amount(&b->report, "streams", count);
    viewers_set(b, viewers, count);
    meter = bench_meter_start(b);
    r = crew_run(count, viewer_run, viewers);
    if (r < 0)
        return bench_fail(b, r, b->place.read_dir);
    for (unsigned i = 0; i < count; i++)
        if (viewers[i].result < 0)
            return bench_fail(b, viewers[i].result, viewers[i].path);
    bench_meter_report(b, &meter, bytes_of_all(viewers, count));
    r = report_starts(b, viewers, count);
    if (r == 0)
        report_playback(b, viewers, count);
    return r;
}

int bench_test_play(struct bench *b)
{
    int r = bench_play_prepare(b);

    return r < 0 ? r : bench_play(b);
}
