/* io_tally: counts the calls of one struct vs_io, and estimates how long a hard disk with a cold
 * cache would take for them. The counters are global. Threads: any. */
#ifndef VS_TESTS_IO_TALLY_H
#define VS_TESTS_IO_TALLY_H

#include "common/os/file_io.h"

struct io_tally {
    uint64_t read_bytes, written_bytes;
    uint64_t seeks; /* reads and writes that do not continue the one before */
    uint64_t opens, syncs;
};

/* Count the calls of `io` from now on, and return it. All counted ones must be of one kind. */
struct vs_io *io_tally_attach(struct vs_io *io);
/* Return the counters and set them to zero. */
struct io_tally io_tally_take(void);
/* Return the time at 150 MB/s and 12 ms per seek, open and sync. Listings are not included. */
double io_tally_seconds(const struct io_tally *t);

#endif
