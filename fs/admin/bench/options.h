/* options: the settings of `vstackfs bench`, and the checks between them. Its options are rows of
 * fs/admin/support/options.c.
 *
 * Pure. */
#ifndef VS_FS_ADMIN_BENCH_OPTIONS_H
#define VS_FS_ADMIN_BENCH_OPTIONS_H

#include "common/base/err.h"
#include "common/os/conf.h"

#define BENCH_FILES_MAX   1024
#define BENCH_STREAMS_MAX 1000

enum bench_test { /* in the order in which they run */
                  BENCH_WRITE,
                  BENCH_READ,
                  BENCH_RANDOM,
                  BENCH_SEEK,
                  BENCH_READERS,
                  BENCH_UPLOADS,
                  BENCH_FIRST_FRAME,
                  BENCH_SMALL,
                  BENCH_PLAY,
                  BENCH_TESTS
};
extern const char *const bench_test_names[BENCH_TESTS];

struct bench_options {
    const char *dir, *write_dir, *cluster; /* borrowed from argv, or NULL */
    /* of the mount of --cluster: the key of an encrypted store, and how it reads; borrowed, or NULL
     */
    const char *key_file, *policy;
    const char *files[BENCH_FILES_MAX]; /* films to play; borrowed */
    unsigned file_count;
    bool tests[BENCH_TESTS]; /* which of them run */
    bool json, keep;
    uint64_t size;    /* bytes of the film that is written and read */
    uint64_t streams; /* players at once */
    double bitrate;   /* of a film, bits per second */
    double minutes;   /* how long each of them plays */
};

/* Set --bitrate and --minutes, and add a --file. The field of the last is the whole struct. */
conf_set_fn bench_set_bitrate, bench_set_minutes, bench_add_file;

/* Take the operands [DIR] [TEST]..., which end with NULL, and fill in the defaults. Without a TEST
 * all run, or only the playback if one of its options was given. -EINVAL: `why` is a message. */
int bench_options_finish(struct bench_options *o, const char *const *words, char why[VS_WHY_BYTES]);

#endif
