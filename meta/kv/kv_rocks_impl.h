/* kv_rocks_impl: the structs of an open database and of its views. For the files kv_rocks*.c.
 *
 * Locks: readers share k->db_lock, and the writer takes it only to reopen. It is taken before
 * k->views_lock. A scan's callback may take it again, which glibc's default kind allows. */
#ifndef VS_META_KV_KV_ROCKS_IMPL_H
#define VS_META_KV_KV_ROCKS_IMPL_H

#include "common/base/list.h"
#include "common/os/pinned_dir.h"
#include "meta/kv/kv.h"
#include "meta/kv/librocks.h"
#include "meta/kv/rocks_guard.h"
#include <pthread.h>

struct kv_rocks {
    struct kv kv;
    rocksdb_env_t *env; /* environment with files in memory; NULL for a database on a disk */
    enum kv_kind kind;
    char *dir;
    /* The directory is locked, because RocksDB's own lock lapses during a reopen. Both are -1 for a
     * database in memory. */
    int dir_fd, parent_fd;
    struct rocks_guard guard;
    bool is_writable;           /* whether `db` is on a disk, and open for writing */
    struct pinned_dir info_dir; /* the deleted directory of RocksDB's own log */
    pthread_rwlock_t db_lock;
    rocksdb_t *db; /* NULL if it could not be reopened */
    /* whether a write has met a full disk, so that `db` serves only reads until it is reopened */
    bool must_reopen;
    uint64_t sequence; /* RocksDB's sequence number after the last successful write */
    kv_blocked_fn *_Atomic blocked;
    void *blocked_arg;
    pthread_mutex_t views_lock;
    struct vs_list views;
    rocksdb_options_t *options;
    rocksdb_readoptions_t *read;
    rocksdb_writeoptions_t *write, *write_sync;
    rocksdb_flushoptions_t *flush;
    rocksdb_writebatch_t *batch; /* used by the only writer */
};

/* A RocksDB iterator, which always shows the state at its creation. */
struct kv_view {
    struct kv_rocks *owner;
    struct vs_list link; /* in owner->views */
    rocksdb_readoptions_t *read;
    rocksdb_iterator_t *it; /* NULL after a reopen */
    bool is_at;             /* whether the iterator is at the pair that was returned last */
    struct vs_buf pair;     /* a copy of that pair, which outlives a reopen */
};

/* Translate RocksDB's error text, which may be NULL, to a code, and free the text. */
int kv_rocks_code(char *err, const char *doing);

/* Open k->db for writing, with as little of the reserve as possible. */
int kv_rocks_db_open(struct kv_rocks *k);
int kv_rocks_db_open_read_only(struct kv_rocks *k);
/* Close k->db, if it is open, and end its views. */
void kv_rocks_db_close(struct kv_rocks *k);
/* Write k->batch with these options, or flush if they are NULL. */
int kv_rocks_db_write(struct kv_rocks *k, const rocksdb_writeoptions_t *write);

#endif
