/* place: the folder of a benchmark and the files it makes there: vstack-bench-XXXXXX.
 *
 * Files are written to WRITE_DIR/vstack-bench-XXXXXX and read from DIR/vstack-bench-XXXXXX. The two
 * are the same unless the mount has an inbox: then a file counts as written when its whole size is
 * seen in DIR. Failure: a sentence. Only files that were made here are removed, by their names.
 *
 * Threads: place_put_film() any, with different numbers; else one. */
#ifndef VS_FS_ADMIN_BENCH_PLACE_H
#define VS_FS_ADMIN_BENCH_PLACE_H

#include "common/base/err.h"
#include "fs/admin/bench/options.h"

#define PLACE_PATH_BYTES 4096

struct place {
    char read_dir[PLACE_PATH_BYTES], write_dir[PLACE_PATH_BYTES];
    bool has_inbox;
    double bytes_per_s; /* bit rate of the films */
    uint8_t *noise;     /* FILM_NOISE_BYTES; their content */
    /* Films are numbered through, since a name that was just removed may still be known in an
     * inbox. All below films_gone are removed; film 0 of the callers has the number films_base. */
    unsigned films_gone, films_base, films_end;
    unsigned smalls; /* made: numbers 0 .. smalls - 1 */
};

/* Make the folder in `write_dir` (NULL: in `dir`). On failure nothing is left. */
int place_open(struct place *p, const char *dir, const char *write_dir, double bytes_per_s,
               char why[VS_WHY_BYTES]);
/* Remove the files that were made. Returns whether all are gone. */
bool place_clear(struct place *p);
/* Remove the files and the folder, or leave both (`keep`). -EBUSY: something is left; `why` is a
 * sentence. The struct may be zeroed. */
int place_close(struct place *p, bool keep, char why[VS_WHY_BYTES]);

/* Is there room for so many bytes? -ENOSPC: `why` is a sentence. */
int place_check_room(const struct place *p, uint64_t bytes, char why[VS_WHY_BYTES]);

/* Prepare to make `count` films, numbers 0 .. count - 1; former ones are removed. */
int place_begin_films(struct place *p, unsigned count, uint64_t bytes_each, char why[VS_WHY_BYTES]);
/* Write film `number`. 0: it is durable, and seen in DIR; *ret_bytes is its size. -EINTR: the
 * benchmark was stopped. */
int place_put_film(const struct place *p, unsigned number, uint64_t bytes, uint64_t *ret_bytes,
                   char why[VS_WHY_BYTES]);
void place_film_path(const struct place *p, unsigned number, char ret[PLACE_PATH_BYTES]);

/* Write `count` files of `bytes` each, one after the other, and wait until all are seen in DIR. */
int place_put_smalls(struct place *p, unsigned count, size_t bytes, char why[VS_WHY_BYTES]);
void place_small_path(const struct place *p, unsigned number, char ret[PLACE_PATH_BYTES]);

#endif
