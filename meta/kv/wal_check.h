/* wal_check: distinguishes a torn last record of RocksDB's write-ahead log from damage.
 *
 * After a power cut a file can have its new length, but zeros in sectors that were not written.
 * RocksDB can either refuse every bad record, or drop everything from the first bad one on. Neither
 * suits a database that syncs each batch before it writes the next: there a bad record was
 * acknowledged if another one follows it. So a bad record counts as torn only if it is the last
 * one and has such zeros. A record that is cut off by the end of the file is left to RocksDB,
 * which drops it.
 *
 * The format is that of db/log_format.h in RocksDB. Threads: any. */
#ifndef VS_META_KV_WAL_CHECK_H
#define VS_META_KV_WAL_CHECK_H

#include <stddef.h>
#include <stdint.h>

enum wal_state { WAL_INTACT, WAL_TORN, WAL_DAMAGED };

/* Check the content of one log. */
enum wal_state wal_check(const uint8_t *log, size_t len);

/* Say whether this is the beginning of a log or a MANIFEST, however torn or damaged. */
bool wal_is_recognizable(const uint8_t *log, size_t len);

/* Check all logs of the database in `dir`, and change nothing. WAL_TORN: only the newest one is
 * torn. Returns an enum wal_state, or the error of reading a log. */
int wal_check_dir(const char *dir);

#endif
