/* run: what the tests share, and their order. */
#include "fs/admin/bench/run.h"
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/base/err.h"
#include "fs/admin/bench/crew.h"
#include "fs/admin/bench/stop.h"
#include "fs/mount/point/mount_point.h"
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define WRITERS_MAX       10
#define SHORT_FILM_SHARE  16 /* of --size */
#define SHORT_FILM_PLAY_S 5  /* at least */

int bench_fail(struct bench *b, int err, const char *path)
{
    return vs_explain(err, b->why, "%s: %s", path, vs_err_text(err));
}

/* ---- time and CPU ---- */

struct bench_meter bench_meter_start(const struct bench *b)
{
    struct bench_meter m;

    spread_read(&m.spread, b->dir);
    m.cpu = machine_cpu_used(&b->mount);
    m.began_ns = vs_now_ns(&vs_clock_system);
    return m;
}

void bench_meter_report(struct bench *b, const struct bench_meter *m, uint64_t bytes)
{
    double seconds = (double)(vs_now_ns(&vs_clock_system) - m->began_ns) / (double)VS_NS_PER_S;
    double gib = (double)bytes / (double)(1 << 30);
    struct machine_cpu cpu = machine_cpu_used(&b->mount);
    struct spread spread;

    report_amount(&b->report, "bytes", bytes);
    report_figure(&b->report, "mb_per_s", (double)bytes / 1e6 / seconds);
    if (b->mount.pid != 0)
        report_figure(&b->report, "mount_cpu_s_per_gib", (cpu.mount - m->cpu.mount) / gib);
    report_figure(&b->report, "machine_cpu_s_per_gib", (cpu.all - m->cpu.all) / gib);
    spread_read(&spread, b->dir);
    spread_subtract(&spread, &m->spread);
    if (spread_deviation(&spread) < 0)
        return;
    report_nodes(&b->report, spread.bytes, spread.count);
    report_figure(&b->report, "node_deviation_percent", spread_deviation(&spread));
}

/* ---- films and caches ---- */

uint64_t bench_short_film_bytes(const struct bench_options *o)
{
    uint64_t share = o->size / SHORT_FILM_SHARE;
    uint64_t play = (uint64_t)(o->bitrate / 8) * SHORT_FILM_PLAY_S;

    return share > play ? share : play;
}

struct writers {
    struct bench *bench;
    unsigned count, films;
    uint64_t bytes_each;
    struct {
        int result;
        uint64_t bytes;
        char why[VS_WHY_BYTES];
    } of[WRITERS_MAX];
};

static void writer_run(void *arg, unsigned i)
{
    struct writers *w = arg;

    for (unsigned film = i; film < w->films && w->of[i].result == 0; film += w->count) {
        uint64_t bytes = 0;

        w->of[i].result =
            place_put_film(&w->bench->place, film, w->bytes_each, &bytes, w->of[i].why);
        w->of[i].bytes += bytes;
    }
}

int bench_write_films(struct bench *b, unsigned count, uint64_t bytes, uint64_t *ret_bytes)
{
    VS_AUTO_FREE struct writers *w = calloc(1, sizeof(*w));
    int r;

    if (w == NULL)
        return bench_fail(b, -ENOMEM, b->place.read_dir);
    *w = (struct writers){ .bench = b,
                           .count = count < WRITERS_MAX ? count : WRITERS_MAX,
                           .films = count,
                           .bytes_each = bytes };
    r = crew_run(w->count, writer_run, w);
    if (r < 0)
        return bench_fail(b, r, b->place.read_dir);
    *ret_bytes = 0;
    for (unsigned i = 0; i < w->count; i++) {
        *ret_bytes += w->of[i].bytes;
        if (w->of[i].result == 0 || r < 0)
            continue;
        r = w->of[i].result;
        memcpy(b->why, w->of[i].why, sizeof(b->why));
    }
    b->unread = r == 0 ? count : 0;
    b->unread_bytes = bytes;
    return r;
}

int bench_have_films(struct bench *b, unsigned count, uint64_t bytes)
{
    bool is_there = b->unread == count && b->unread_bytes == bytes;
    uint64_t written;
    int r = is_there ? 0 : place_begin_films(&b->place, count, bytes, b->why);

    if (r == 0 && !is_there)
        r = bench_write_films(b, count, bytes, &written);
    b->unread = 0;
    return r;
}

void bench_cool(const struct bench *b, uint64_t bytes)
{
    char path[PLACE_PATH_BYTES];

    if (b->drops_caches)
        (void)machine_drop_caches();
    for (unsigned i = 0; !b->drops_caches && i < b->place.films_end - b->place.films_base; i++) {
        place_film_path(&b->place, i, path);
        machine_drop_file(path);
    }
    for (unsigned i = 0; !b->drops_caches && i < b->o->file_count; i++)
        machine_drop_file(b->o->files[i]);
    machine_warm_memory(2 * bytes);
}

/* ---- all tests ---- */

static bench_test_fn *const tests[BENCH_TESTS] = {
    [BENCH_WRITE] = bench_test_write,     [BENCH_READ] = bench_test_read,
    [BENCH_RANDOM] = bench_test_random,   [BENCH_SEEK] = bench_test_seek,
    [BENCH_READERS] = bench_test_readers, [BENCH_UPLOADS] = bench_test_uploads,
    [BENCH_SMALL] = bench_test_small,     [BENCH_FIRST_FRAME] = bench_test_first_frame,
    [BENCH_PLAY] = bench_test_play,
};

static void bench_facts(struct bench *b, const char *dir)
{
    const char *cold = b->drops_caches
                           ? "before each cold read the kernel's caches are dropped (drop_caches)"
                           : "before each cold read the videos are dropped from the kernel's "
                             "cache (posix_fadvise); names stay in it, since only root can drop "
                             "them";

    report_fact(&b->report, "folder", dir);
    report_fact(&b->report, "file_system", b->mount.type);
    report_fact(&b->report, "cold_by", b->drops_caches ? "drop_caches" : "posix_fadvise");
    report_fact_u64(&b->report, "mount_pid", (uint64_t)b->mount.pid);
    if (b->o->policy != NULL)
        report_fact(&b->report, "policy", b->o->policy);
    if (b->o->json)
        return;
    printf("%s (%s): %s\n", dir, b->mount.type, cold);
    if (b->mount.pid == 0)
        puts("CPU is that of the whole machine: no process serves this folder, or it cannot be "
             "found");
}

/* Does any test need files of its own? */
static bool bench_writes(const struct bench_options *o)
{
    for (unsigned i = 0; i < BENCH_TESTS; i++)
        if (o->tests[i] && (i != BENCH_PLAY || o->file_count == 0))
            return true;
    return false;
}

int bench_run(const struct bench_options *o, const char *dir, char why[VS_WHY_BYTES])
{
    VS_AUTO_FREE struct bench *b = calloc(1, sizeof(*b));
    char real[MOUNT_POINT_PATH_BYTES], inbox[MOUNT_POINT_PATH_BYTES + 8];
    const char *write_dir = o->write_dir;
    int r = 0;

    if (b == NULL)
        return vs_explain(-ENOMEM, why, "out of memory");
    mount_point_resolve(dir, real);
    snprintf(inbox, sizeof(inbox), "%s/inbox", real);
    if (write_dir == NULL && mount_point_is_ours(real))
        write_dir = inbox;
    if (bench_writes(o))
        r = place_open(&b->place, real, write_dir, o->bitrate / 8, why);
    if (r < 0)
        return r;
    b->o = o;
    b->dir = real;
    b->drops_caches = machine_drop_caches();
    machine_find_mount(&b->mount, real);
    report_open(&b->report, o->json);
    bench_facts(b, real);
    for (unsigned i = 0; i < BENCH_TESTS && r == 0; i++)
        if (o->tests[i])
            r = bench_is_stopped() ? -EINTR : tests[i](b);
    if (r == -EINTR)
        snprintf(b->why, sizeof(b->why), "interrupted");
    if (r == 0 && o->keep)
        report_fact(&b->report, "kept", b->place.read_dir);
    if (r == 0)
        r = report_finish(&b->report);
    if (r < 0 && b->why[0] == '\0')
        bench_fail(b, r, real);
    memcpy(why, b->why, sizeof(b->why));
    report_close(&b->report);
    if (o->keep && !o->json && r == 0)
        printf("\nkept: %s\n", b->place.read_dir);
    if (place_close(&b->place, o->keep && r == 0, b->why) < 0 && r == 0) {
        memcpy(why, b->why, sizeof(b->why));
        r = -EBUSY;
    }
    return r;
}
