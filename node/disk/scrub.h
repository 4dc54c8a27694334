/* scrub: reads files and verifies everything in them (node/disk/scrub.c), and does so for all files
 * in the background (node/disk/scrubber.c). For this folder only. */
#ifndef VS_NODE_DISK_SCRUB_H
#define VS_NODE_DISK_SCRUB_H

#include "common/os/worker.h"
#include "node/disk/format_state.h"
#include "node/disk/store.h"
#include <pthread.h>

struct sb_store;

/* Read and verify file `id`. Returns the number of damages; 0 also when the file was removed.
 * -VS_EDOWN; -ENOMEM; -ECANCELED: the store stops. */
int sb_scrub_file(struct sb_store *s, uint64_t id);
/* Verify the identity file and the checkpoints. Damaged ones are written again and counted.
 * -VS_EDOWN, -ENOMEM. */
int sb_scrub_small_files(struct sb_store *s);

/* The thread that scrubs all files in the background, and its position. */
struct sb_scrubber {
    struct vs_worker worker;
    bool runs; /* whether the worker runs */
    /* The store's lock guards the fields from here on. */
    pthread_cond_t wake;
    bool is_requested; /* the next pass starts at once */
    bool is_forced;    /* the running pass was requested, and ignores the window */
    bool is_open;      /* the window, at the last step */
    bool is_overdue;   /* at the last step; the window is ignored then */
    struct sb_scrub_pos pos;
    /* id of the file that is being read (0: none), and how many of its bytes were read */
    uint64_t at, at_bytes;
    uint64_t read_bytes; /* number of bytes read since the store was opened */
    uint64_t found;      /* number of damages found since the store was opened */
    /* monotonic time from which on the bytes read until now are within the allowed rate */
    int64_t rate_paid_until_ns;
    uint64_t turn_bytes; /* may still be read before requests get the disk again */
    /* recent reading, by which the duration of a pass is estimated */
    uint64_t timed_bytes;
    int64_t timed_ns;
};

/* Read the position from the disk. `walked_from` is the lowest file that this start had to walk; 0
 * when there is none. */
void sb_scrubber_open(struct sb_store *s, uint64_t walked_from);
int sb_scrubber_start(struct sb_store *s);
void sb_scrubber_stop(struct sb_store *s);
int sb_scrubber_request(struct chunk_store *base); /* see chunk_store_scrub() */
/* Set the scrub's fields of a health report. The caller holds the store's lock. */
void sb_scrubber_health(struct sb_store *s, struct store_health *ret);
/* Count `bytes` that were read, and wait for requests and for the allowed rate. -VS_EDOWN;
 * -ECANCELED: the store stops. The caller holds no lock. */
int sb_scrubber_pace(struct sb_store *s, uint64_t bytes);
/* Read the next file of this pass, or begin a pass when it is time. 1: a file was read; 0: there is
 * nothing to do now; -ECANCELED: the store stops; -VS_EDOWN, -ENOMEM. */
int sb_scrubber_step(struct sb_store *s);

#endif
