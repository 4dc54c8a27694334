/* run: the tests of `vstackfs bench`, one after the other, on one folder.
 *
 * Happy path: every test has its figures in the report, and no file is left. Failure: one sentence,
 * and no file is left either.
 *
 * Threads: one; tests start more for a while. */
#ifndef VS_FS_ADMIN_BENCH_RUN_H
#define VS_FS_ADMIN_BENCH_RUN_H

#include "common/base/err.h"
#include "fs/admin/bench/machine.h"
#include "fs/admin/bench/options.h"
#include "fs/admin/bench/place.h"
#include "fs/admin/bench/report.h"
#include "fs/admin/bench/spread.h"

#define BENCH_SHORT_FILMS 10 /* films that are written at once */

struct bench {
    const struct bench_options *o;
    const char *dir; /* that is measured */
    struct machine_mount mount;
    struct place place;
    struct report report;
    bool drops_caches;     /* else only the bytes of films are dropped */
    unsigned unread;       /* films that were written and not read yet, */
    uint64_t unread_bytes; /* each of this size */
    char why[VS_WHY_BYTES];
};

/* Run the tests on `dir`. Films go to its inbox, if it has one. -EINTR: stopped by a signal; `why`
 * is a sentence. */
int bench_run(const struct bench_options *o, const char *dir, char why[VS_WHY_BYTES]);

/* ---- what tests use ---- */

/* Time, CPU and nodes of a transfer. */
struct bench_meter {
    int64_t began_ns;
    struct machine_cpu cpu;
    struct spread spread;
};
struct bench_meter bench_meter_start(const struct bench *b);
/* Report MB/s, CPU seconds per GiB, and how reads were spread over nodes. */
void bench_meter_report(struct bench *b, const struct bench_meter *m, uint64_t bytes);

/* Have `count` films of `bytes` each that nobody has read yet; written now, unless the former test
 * left such. */
int bench_have_films(struct bench *b, unsigned count, uint64_t bytes);
/* Write them, by several threads, and return their size together in *ret_bytes. */
int bench_write_films(struct bench *b, unsigned count, uint64_t bytes, uint64_t *ret_bytes);
/* Drop caches, and warm as much memory as a test of so many bytes needs. */
void bench_cool(const struct bench *b, uint64_t bytes);
/* The size of each of BENCH_SHORT_FILMS films. */
uint64_t bench_short_film_bytes(const struct bench_options *o);
/* Write the sentence that reading or writing `path` failed; returns `err`. */
int bench_fail(struct bench *b, int err, const char *path);

/* ---- the tests ---- */

typedef int bench_test_fn(struct bench *b);
bench_test_fn bench_test_write, bench_test_read, bench_test_random, bench_test_seek,
    bench_test_readers, bench_test_uploads;            /* transfer.c */
bench_test_fn bench_test_small;                        /* small.c */
bench_test_fn bench_test_first_frame, bench_test_play; /* play.c */

/* The two steps of bench_test_play(). The first takes an unknown time; the second starts the
 * players at once. */
int bench_play_prepare(struct bench *b);
int bench_play(struct bench *b);

#endif
