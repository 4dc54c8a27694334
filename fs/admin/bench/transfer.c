/* transfer: films written and read as fast as it goes. */
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/base/err.h"
#include "common/base/rand.h"
#include "fs/admin/bench/crew.h"
#include "fs/admin/bench/run.h"
#include "fs/admin/bench/samples.h"
#include "fs/admin/bench/stop.h"
#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>

#define READ_BYTES       (1u << 20)
#define RANDOM_BYTES     (128u << 10)
#define RANDOM_READS_MAX 4000
#define SEEKS_MAX        200
#define RANDOM_S_MAX     10
#define READERS_MAX      100

static int64_t now_ns(void)
{
    return vs_now_ns(&vs_clock_system);
}

static double to_ms(int64_t ns)
{
    return (double)ns / (double)VS_NS_PER_MS;
}

int bench_test_write(struct bench *b)
{
    uint64_t bytes = 0;
    struct bench_meter meter;
    int r = place_begin_films(&b->place, 1, b->o->size, b->why);

    if (r < 0)
        return r;
    report_test(&b->report, "write", "one video of %.0f MB, until it is durable",
                (double)b->o->size / 1e6);
    machine_warm_memory(2 * b->o->size);
    meter = bench_meter_start(b);
    r = bench_write_films(b, 1, b->o->size, &bytes);
    if (r == 0)
        bench_meter_report(b, &meter, bytes);
    return r;
}

/* ---- readers, each of a part of one film ---- */

struct reader {
    int64_t ns, longest_ns;
    uint64_t bytes;
    int result;
};

struct readers {
    char path[PLACE_PATH_BYTES];
    uint64_t part_bytes;
    struct reader of[READERS_MAX];
};

static int reader_read(struct reader *x, int fd, uint64_t from, uint64_t bytes)
{
    VS_AUTO_FREE char *to = malloc(READ_BYTES);

    if (to == NULL)
        return -ENOMEM;
    while (x->bytes < bytes) {
        uint64_t left = bytes - x->bytes;
        int64_t began_ns = now_ns(), took_ns;
        ssize_t n = pread(fd, to, left < READ_BYTES ? left : READ_BYTES, (off_t)(from + x->bytes));

        took_ns = now_ns() - began_ns;
        if (n <= 0 || bench_is_stopped())
            return bench_is_stopped() ? -EINTR : n < 0 ? -errno : 0;
        x->bytes += (uint64_t)n;
        x->longest_ns = took_ns > x->longest_ns ? took_ns : x->longest_ns;
    }
    return 0;
}

static void reader_run(void *arg, unsigned i)
{
    struct readers *all = arg;
    struct reader *x = &all->of[i];
    int64_t began_ns = now_ns();
    VS_AUTO_FD int fd = open(all->path, O_RDONLY | O_CLOEXEC);

    x->result = fd < 0 ? -errno : reader_read(x, fd, i * all->part_bytes, all->part_bytes);
    x->ns = now_ns() - began_ns;
}

/* Read the film by `count` readers, and report. */
static int read_film(struct bench *b, unsigned count)
{
    VS_AUTO_FREE struct readers *all = calloc(1, sizeof(*all));
    double slowest = 0, fastest = 0;
    struct bench_meter meter;
    int64_t longest_ns = 0;
    uint64_t bytes = 0;
    struct stat st;
    int r = all != NULL ? 0 : -ENOMEM;

    if (r == 0) {
        place_film_path(&b->place, 0, all->path);
        r = stat(all->path, &st) < 0 ? -errno : 0;
    }
    if (r == 0) {
        all->part_bytes = (uint64_t)st.st_size / count;
        bench_cool(b, b->o->size);
        meter = bench_meter_start(b);
        r = crew_run(count, reader_run, all);
    }
    for (unsigned i = 0; i < count && r == 0; i++) {
        const struct reader *x = &all->of[i];
        double speed = (double)x->bytes / (double)x->ns;

        r = x->result;
        bytes += x->bytes;
        longest_ns = x->longest_ns > longest_ns ? x->longest_ns : longest_ns;
        slowest = i == 0 || speed < slowest ? speed : slowest;
        fastest = speed > fastest ? speed : fastest;
    }
    if (r < 0)
        return bench_fail(b, r, b->place.read_dir);
    bench_meter_report(b, &meter, bytes);
    report_figure(&b->report, "longest_read_ms", to_ms(longest_ns));
    if (count > 1)
        report_figure(&b->report, "slowest_to_fastest", slowest / fastest);
    return 0;
}

int bench_test_read(struct bench *b)
{
    int r = bench_have_films(b, 1, b->o->size);

    if (r < 0)
        return r;
    report_test(&b->report, "read", "sequential read of the video, cold");
    return read_film(b, 1);
}

int bench_test_readers(struct bench *b)
{
    uint64_t parts = b->o->size / READ_BYTES;
    unsigned count = parts < READERS_MAX ? (unsigned)parts : READERS_MAX;
    int r = bench_have_films(b, 1, b->o->size);

    if (r < 0)
        return r;
    report_test(&b->report, "readers", "%u readers, each in another part of the video, cold",
                count);
    report_amount(&b->report, "readers", count);
    return read_film(b, count);
}

/* ---- reads at random places ---- */

/* Read blocks in random order, none of them twice, so that each is cold. */
static int read_blocks(int fd, uint64_t film_bytes, size_t block_bytes, size_t reads_max,
                       struct samples *took)
{
    size_t blocks = film_bytes / block_bytes,
           reads = blocks / 2 < reads_max ? blocks / 2 : reads_max;
    VS_AUTO_FREE uint32_t *order = calloc(blocks + 1, sizeof(*order));
    VS_AUTO_FREE char *to = malloc(block_bytes);
    int64_t end_ns = now_ns() + RANDOM_S_MAX * VS_NS_PER_S;
    struct vs_rand rand;

    if (order == NULL || to == NULL)
        return -ENOMEM;
    vs_rand_init(&rand, film_bytes);
    for (size_t i = 0; i < blocks; i++)
        order[i] = (uint32_t)i;
    for (size_t i = 0; i < (reads > 0 ? reads : 1) && now_ns() < end_ns; i++) {
        size_t other = blocks > 0 ? i + vs_rand_below(&rand, blocks - i) : 0;
        uint32_t block = order[other];
        int64_t began_ns = now_ns();
        ssize_t n = pread(fd, to, block_bytes, (off_t)block * (off_t)block_bytes);

        order[other] = order[i];
        if (n <= 0 || bench_is_stopped())
            return bench_is_stopped() ? -EINTR : n < 0 ? -errno : -EIO;
        samples_add(took, now_ns() - began_ns);
    }
    return 0;
}

static int test_blocks(struct bench *b, size_t block_bytes, size_t reads_max)
{
    VS_AUTO_FREE struct samples *took = calloc(1, sizeof(*took));
    char path[PLACE_PATH_BYTES];
    VS_AUTO_FD int fd = -1;
    int64_t began_ns;
    struct stat st;
    int r;

    place_film_path(&b->place, 0, path);
    bench_cool(b, b->o->size);
    fd = open(path, O_RDONLY | O_CLOEXEC);
    if (took == NULL || fd < 0)
        return bench_fail(b, took == NULL ? -ENOMEM : -errno, path);
    began_ns = now_ns();
    r = fstat(fd, &st) < 0 ? -errno
                           : read_blocks(fd, (uint64_t)st.st_size, block_bytes, reads_max, took);
    if (r < 0)
        return bench_fail(b, r, path);
    report_amount(&b->report, "reads", took->count);
    report_figure(&b->report, "reads_per_s",
                  (double)took->count * (double)VS_NS_PER_S / (double)(now_ns() - began_ns));
    report_figure(&b->report, "read_median_ms", to_ms(samples_percentile(took, 50)));
    report_figure(&b->report, "read_p99_ms", to_ms(samples_percentile(took, 99)));
    return 0;
}

int bench_test_random(struct bench *b)
{
    int r = bench_have_films(b, 1, b->o->size);

    if (r < 0)
        return r;
    report_test(&b->report, "random", "random 128 KiB reads of a video, cold");
    return test_blocks(b, RANDOM_BYTES, RANDOM_READS_MAX);
}

int bench_test_seek(struct bench *b)
{
    int r = bench_have_films(b, 1, b->o->size);

    if (r < 0)
        return r;
    report_test(&b->report, "seek", "random 1 MiB reads of a video, cold");
    return test_blocks(b, READ_BYTES, SEEKS_MAX);
}

int bench_test_uploads(struct bench *b)
{
    uint64_t each = bench_short_film_bytes(b->o), bytes = 0;
    struct bench_meter meter;
    int r = place_begin_films(&b->place, BENCH_SHORT_FILMS, each, b->why);

    if (r < 0)
        return r;
    report_test(&b->report, "uploads", "%u videos of %.0f MB at once, until all are durable",
                BENCH_SHORT_FILMS, (double)each / 1e6);
    report_amount(&b->report, "films", BENCH_SHORT_FILMS);
    machine_warm_memory(each * 2 * BENCH_SHORT_FILMS);
    meter = bench_meter_start(b);
    r = bench_write_films(b, BENCH_SHORT_FILMS, each, &bytes);
    if (r == 0)
        bench_meter_report(b, &meter, bytes);
    return r;
}
