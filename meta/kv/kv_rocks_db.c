/* kv_rocks_db: opens RocksDB and writes to it, also on a full disk.
 *
 * RocksDB refuses all writes after one has met a full disk. Its own recovery is slow and covers
 * only some errors, so the database is closed and opened again, with space from the reserve, and
 * the write is repeated. While that fails, a read-only instance serves the reads. */
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "common/os/free_space.h"
#include "meta/kv/kv_rocks_impl.h"
#include "meta/kv/reserve.h"
#include "meta/kv/wal_check.h"
#include <dirent.h>
#include <stdlib.h>

/* With less free space no open is attempted. */
#define KV_ROCKS_OPEN_FREE_BYTES_MIN  (1u << 20)
/* the open fails if the log is damaged anywhere before its end */
#define KV_ROCKS_RECOVER_TORN_TAIL    0
/* the log is used up to the first damaged record; the journal replays the later changes */
#define KV_ROCKS_RECOVER_TO_FIRST_BAD 2

static bool has_free_space(int fd)
{
    return free_space_of(fd).usable_bytes >= KV_ROCKS_OPEN_FREE_BYTES_MIN;
}

/* Choose how much of the write-ahead log RocksDB may drop. */
static int choose_recovery(struct kv_rocks *k)
{
    int state = k->kind == KV_ACCEPTOR ? wal_check_dir(k->dir) : WAL_INTACT;

    if (state == WAL_DAMAGED) {
        vs_warn("metadata database: %s: a record of its log is damaged", k->dir);
        return -VS_ECORRUPT;
    }
    if (state == WAL_TORN)
        vs_info("metadata database: %s: the last record of its log is torn -> dropped", k->dir);
    rocks.options_set_wal_recovery_mode(k->options, k->kind == KV_ACCEPTOR && state != WAL_TORN
                                                        ? KV_ROCKS_RECOVER_TORN_TAIL
                                                        : KV_ROCKS_RECOVER_TO_FIRST_BAD);
    return state < 0 ? state : 0;
}

static int keep_foreign_files(struct kv_rocks *k)
{
    return k->is_writable ? rocks_guard_run(&k->guard, k->dir_fd, k->parent_fd) : 0;
}

/* A write must not fail for want of a descriptor, which RocksDB itself would not need. */
static int keep_foreign_files_if_due(struct kv_rocks *k)
{
    int r;

    if (!k->is_writable)
        return 0;
    r = rocks_guard_run_if_due(&k->guard, k->dir_fd, k->parent_fd, vs_now_ns(&vs_clock_system));
    return r == -EMFILE || r == -ENFILE ? 0 : r;
}

static void remove_dir_with_files(const char *path)
{
    DIR *dir = opendir(path);
    const struct dirent *e;

    if (dir == NULL)
        return;
    while ((e = readdir(dir)) != NULL)
        (void)unlinkat(dirfd(dir), e->d_name, 0);
    closedir(dir);
    (void)rmdir(path);
}

/* RocksDB 7.8 writes a few lines to its own log at every open, whatever the log level, and fails an
 * assertion if they do not fit. Its C interface cannot replace that log. So the log goes to a
 * private directory in memory, which is deleted right after the open. Where there is no such place
 * it stays beside the database. */
static int db_open(struct kv_rocks *k, bool read_only)
{
    char *err = NULL, info_dir[] = "/dev/shm/vstack-XXXXXX";
    int r = choose_recovery(k);
    bool has_info_dir;

    k->is_writable = !read_only && k->dir_fd >= 0;
    if (r == 0)
        r = keep_foreign_files(k);
    if (r < 0)
        return r;
    pinned_dir_close(&k->info_dir);
    has_info_dir = k->env == NULL && mkdtemp(info_dir) != NULL;
    if (has_info_dir && pinned_dir_open(&k->info_dir, info_dir) == 0 &&
        !has_free_space(k->info_dir.fd))
        pinned_dir_close(&k->info_dir);
    rocks.options_set_db_log_dir(k->options, k->info_dir.path);
    k->db = read_only ? rocks.open_for_read_only(k->options, k->dir, 0, &err)
                      : rocks.open(k->options, k->dir, &err);
    if (has_info_dir)
        remove_dir_with_files(info_dir);
    return kv_rocks_code(err, k->dir);
}

int kv_rocks_db_open(struct kv_rocks *k)
{
    int r = has_free_space(k->dir_fd) ? db_open(k, false) : -ENOSPC;

    while (r == -ENOSPC && kv_reserve_release(k->parent_fd))
        r = db_open(k, false);
    return r;
}

int kv_rocks_db_open_read_only(struct kv_rocks *k)
{
    return db_open(k, true);
}

void kv_rocks_db_close(struct kv_rocks *k)
{
    struct kv_view *v;

    VS_LOCK_SCOPE(&k->views_lock);
    vs_list_each (v, &k->views, link) {
        if (v->it != NULL)
            rocks.iter_destroy(v->it);
        v->it = NULL;
    }
    if (k->db != NULL) {
        (void)keep_foreign_files(k); /* A close cannot be refused. */
        rocks.close(k->db);
    }
    k->db = NULL;
}

/* Replace a database that refuses writes. If that fails, it is opened read-only, which writes
 * nothing. */
static int db_reopen(struct kv_rocks *k)
{
    int r;

    pthread_rwlock_wrlock(&k->db_lock);
    kv_rocks_db_close(k);
    r = kv_rocks_db_open(k);
    if (r < 0)
        (void)db_open(k, true);
    /* Some file systems report a full disk only after they have dropped unsynced writes. */
    if (k->db != NULL && rocks.get_latest_sequence_number(k->db) < k->sequence) {
        kv_rocks_db_close(k);
        r = -EIO;
    }
    pthread_rwlock_unlock(&k->db_lock);
    return r;
}

/* A batch that failed may be in the log. Puts and deletes can be written twice. */
static int db_write_once(struct kv_rocks *k, const rocksdb_writeoptions_t *write)
{
    char *err = NULL;
    int r = k->must_reopen ? db_reopen(k) : 0;

    if (r == 0)
        r = write != NULL ? keep_foreign_files_if_due(k) : keep_foreign_files(k);
    if (r < 0)
        return r;
    if (write != NULL)
        rocks.write(k->db, write, k->batch, &err);
    else
        rocks.flush(k->db, k->flush, &err);
    r = kv_rocks_code(err, write != NULL ? "write" : "flush");
    k->must_reopen = r == -ENOSPC;
    if (r == 0)
        k->sequence = rocks.get_latest_sequence_number(k->db);
    return r;
}

int kv_rocks_db_write(struct kv_rocks *k, const rocksdb_writeoptions_t *write)
{
    kv_blocked_fn *blocked = k->blocked;
    int r = db_write_once(k, write);

    /* The error may be that of an earlier background flush, and space may have been freed since. */
    if (r == -ENOSPC && has_free_space(k->dir_fd))
        r = db_write_once(k, write);
    while (r == -ENOSPC && kv_reserve_release(k->parent_fd))
        r = db_write_once(k, write);
    if (r != -ENOSPC || blocked == NULL)
        return r;
    (void)blocked(k->blocked_arg, KV_BLOCKED_BEGIN);
    while (r == -ENOSPC && blocked(k->blocked_arg, KV_BLOCKED_WAIT))
        if (has_free_space(k->dir_fd))
            r = db_write_once(k, write);
    (void)blocked(k->blocked_arg, KV_BLOCKED_END);
    return r;
}

void kv_rocks_wait_for_space(struct kv *kv, kv_blocked_fn *fn, void *arg)
{
    struct kv_rocks *k = vs_container_of(kv, struct kv_rocks, kv);

    k->blocked_arg = arg;
    k->blocked = fn;
}
