/* rocks_guard: keeps foreign files (common/foreign/foreign_file.h) that have names of RocksDB.
 *
 * RocksDB deletes and replaces files by name, and its C interface has no hook for that. It does so
 * only at an open or close, or because of a write, so the directory is examined before these. A
 * foreign file gets a second name beside the database. It also stays where it is, so that RocksDB
 * finds damage, and not a database that looks whole without one of its logs.
 *
 * Happy path: nothing is foreign, and only files that have changed are read. Failure modes: a file
 * that cannot be kept is an error, and RocksDB must then not be called. A file is not kept if
 * RocksDB gets to it within ROCKS_GUARD_PAUSE_MS, or in a compaction that is already running.
 *
 * Threads: the writer of the database. */
#ifndef VS_META_KV_ROCKS_GUARD_H
#define VS_META_KV_ROCKS_GUARD_H

#include <stdint.h>

#define ROCKS_GUARD_PAUSE_MS 250

/* A zeroed struct is ready for use. */
struct rocks_guard {
    int64_t due_ns;
    uint64_t *stamps; /* of the files that the last pass has dealt with, ascending */
    uint32_t count, cap;
};

/* Examine the database in `dir_fd`, and link its foreign files into `parent_fd`. */
int rocks_guard_run(struct rocks_guard *g, int dir_fd, int parent_fd);
/* The same, unless this function has done so less than ROCKS_GUARD_PAUSE_MS ago. */
int rocks_guard_run_if_due(struct rocks_guard *g, int dir_fd, int parent_fd, int64_t now_ns);

void rocks_guard_close(struct rocks_guard *g);

#endif
