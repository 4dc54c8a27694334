/* history_watch: feeds the history of a node's disk (node/drive/history.h), and keeps it in the
 * node's directory.
 *
 * Happy path: each check of the directory passes on the read counters and new SMART data. The file
 * is written only after a change, which the disk was awake for. Failure: a history that cannot be
 * written stays in memory, and one that cannot be read is empty. */
#ifndef VS_NODE_DISK_HISTORY_WATCH_H
#define VS_NODE_DISK_HISTORY_WATCH_H

#include "common/os/file_io.h"
#include "node/drive/history.h"

#define SB_HISTORY_NAME "history"

struct sb_store;
struct chunk_store;

/* The store's lock guards it. */
struct sb_history {
    struct disk_history past;
    struct smart_disk disks[DISK_SET_MAX];
    unsigned disk_count;
    struct vs_io_reads noted;
    uint64_t minute_bytes; /* stored at minute_ns */
    int64_t minute_ns;
    int64_t written_ns; /* when the node last stored data at a high rate; 0: never */
    int64_t save_at_ns; /* The file is not written again before this time. */
    struct disk_condition condition;
};

/* Read the history and identify the disks, before the store's threads run. */
void sb_history_open(struct sb_store *s);
/* Take new evidence, and save the history if that is due. The caller holds no lock. */
void sb_history_check(struct sb_store *s);
/* Save the history if it has changed. The caller holds no lock; the commit thread has exited. */
void sb_history_close(struct sb_store *s);
/* A fragment was found damaged. The caller holds s->lock. */
void sb_history_note_damage(struct sb_store *s);
int sb_history_acknowledge(struct chunk_store *base); /* see chunk_store_acknowledge() */

#endif
