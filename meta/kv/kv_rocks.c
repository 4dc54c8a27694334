/* kv_rocks: the key-value vtable on RocksDB.
 *
 * Happy path: one database directory, its options chosen for small memory, few files and little
 * preallocated room. Failure: the result is a code, and RocksDB's error text is logged as a
 * warning. After an error of a write RocksDB refuses further writes. If the disk was full, the
 * database is reopened and the write is repeated; after other errors the caller decides whether
 * that ends the process (acceptor/) or the namespace. */
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "common/os/memory_size.h"
#include "meta/kv/kv_rocks_impl.h"
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

/* With two memtables and a block cache per database, two databases need less than 50 MiB of
 * memory. */
#define KV_ROCKS_MEMTABLE_BYTES       (4u << 20)
#define KV_ROCKS_CACHE_BYTES          (8u << 20)
#define KV_ROCKS_OPEN_FILES_MAX       64
#define KV_ROCKS_INFO_LOGS_MAX        2
#define KV_ROCKS_MANIFEST_BYTES_MAX   (1u << 20)
#define KV_ROCKS_MANIFEST_STEP_BYTES  (64u << 10)
#define KV_ROCKS_FILE_BYTES           (8u << 20)
#define KV_ROCKS_BLOOM_BITS           10.0
#define KV_ROCKS_ACCEPTOR_BLOCK_BYTES (32u << 10)
/* only the lines of an open: errors are logged by kv_rocks_code() */
#define KV_ROCKS_INFO_LOG_LEVEL_HEAD  5
/* Writes never stop to wait for a compaction, for which the disk may have no space. */
#define KV_ROCKS_LEVEL0_FILES_MAX     (1 << 20)
/* The newest table format that RocksDB 7.8 (Debian 12) reads. RocksDB 9 defaults to 6, which older
 * versions report as corrupt. */
#define KV_ROCKS_TABLE_FORMAT         5

#ifdef __SANITIZE_THREAD__
/* The RocksDB library has no ThreadSanitizer instrumentation, so its locks are not seen, and
 * everything that it copies looks like a race. */
const char *__tsan_default_suppressions(void);
const char *__tsan_default_suppressions(void)
{
    return "called_from_lib:librocksdb.so\nrace:librocksdb.so\n";
}
#endif

static void db_unshare(struct kv_rocks **k)
{
    pthread_rwlock_unlock(&(*k)->db_lock);
}

static struct kv_rocks *db_share(struct kv *kv)
{
    struct kv_rocks *k = vs_container_of(kv, struct kv_rocks, kv);

    pthread_rwlock_rdlock(&k->db_lock);
    return k;
}

/* Keeps the result of db_share() from being reopened until the end of the scope. */
#define DB_SHARED __attribute__((cleanup(db_unshare)))

int kv_rocks_code(char *err, const char *doing)
{
    static const struct {
        const char *text;
        int code;
    } known[] = {
        { "lock hold by current process", -EAGAIN },
        { "While lock file", -EAGAIN },
        { "Corruption", -VS_ECORRUPT },
        { "No space left on device", -ENOSPC },
        { "Disk quota exceeded", -ENOSPC },
        { "Permission denied", -EACCES },
        { "Read-only file system", -EROFS },
        { "does not exist (create_if_missing is false)", -ENOENT },
    };
    int code = -EIO;

    if (err == NULL)
        return 0;
    for (size_t i = 0; i < sizeof(known) / sizeof(known[0]); i++) {
        if (strstr(err, known[i].text) != NULL) {
            code = known[i].code;
            break;
        }
    }
    if (code != -EAGAIN && code != -ENOENT && code != -ENOSPC)
        vs_warn("metadata database: %s: %s", doing, err);
    rocks.free(err);
    return code;
}

static int kv_rocks_get(struct kv *kv, const void *key, size_t key_len, struct vs_buf *ret)
{
    DB_SHARED struct kv_rocks *k = db_share(kv);
    char *err = NULL;
    rocksdb_pinnableslice_t *slice;
    const char *value;
    size_t value_len = 0;
    int r;

    if (k->db == NULL)
        return -EIO;
    slice = rocks.get_pinned(k->db, k->read, key, key_len, &err);
    if (err != NULL)
        return kv_rocks_code(err, "get");
    if (slice == NULL)
        return -ENOENT;
    value = rocks.pinnableslice_value(slice, &value_len);
    ret->len = 0;
    r = vs_buf_append(ret, value, value_len, KV_VALUE_BYTES_MAX);
    rocks.pinnableslice_destroy(slice);
    return r;
}

static int kv_rocks_scan(struct kv *kv, const void *from, size_t from_len, const void *to,
                         size_t to_len, kv_scan_fn *fn, void *arg)
{
    DB_SHARED struct kv_rocks *k = db_share(kv);
    rocksdb_readoptions_t *read;
    rocksdb_iterator_t *it;
    char *err = NULL;
    int r = 0;

    if (k->db == NULL)
        return -EIO;
    read = rocks.readoptions_create();
    if (to_len > 0)
        rocks.readoptions_set_iterate_upper_bound(read, to, to_len);
    it = rocks.create_iterator(k->db, read);
    for (rocks.iter_seek(it, from, from_len); rocks.iter_valid(it) && r == 0; rocks.iter_next(it)) {
        size_t key_len, value_len;
        const char *key = rocks.iter_key(it, &key_len);
        const char *value = rocks.iter_value(it, &value_len);

        r = fn(arg, (const uint8_t *)key, key_len, (const uint8_t *)value, value_len);
    }
    rocks.iter_get_error(it, &err);
    rocks.iter_destroy(it);
    rocks.readoptions_destroy(read);
    if (err != NULL) {
        int code = kv_rocks_code(err, "scan");

        return r != 0 ? r : code;
    }
    return r;
}

static int kv_rocks_add(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                        size_t value_len)
{
    rocksdb_writebatch_t *batch = arg;

    if (value == NULL)
        rocks.writebatch_delete(batch, (const char *)key, key_len);
    else
        rocks.writebatch_put(batch, (const char *)key, key_len, (const char *)value, value_len);
    return 0;
}

static int kv_rocks_write(struct kv *kv, struct kv_batch *b, bool sync)
{
    struct kv_rocks *k = vs_container_of(kv, struct kv_rocks, kv);

    rocks.writebatch_clear(k->batch);
    kv_batch_each(b, kv_rocks_add, k->batch);
    return kv_rocks_db_write(k, sync ? k->write_sync : k->write);
}

static int kv_rocks_flush(struct kv *kv)
{
    return kv_rocks_db_write(vs_container_of(kv, struct kv_rocks, kv), NULL);
}

/* ---- views ---- */

void kv_view_rewind(struct kv_view *v)
{
    DB_SHARED struct kv_rocks *k = db_share(&v->owner->kv);

    if (k->db != NULL && v->it != NULL)
        rocks.iter_seek_to_first(v->it);
    v->is_at = false;
}

int kv_view_next(struct kv_view *v, const uint8_t **key, size_t *key_len, const uint8_t **value,
                 size_t *value_len)
{
    DB_SHARED struct kv_rocks *k = db_share(&v->owner->kv);
    const char *key_at, *value_at;
    char *err = NULL;
    int r;

    if (k->db == NULL || v->it == NULL)
        return -ESTALE;
    if (v->is_at && rocks.iter_valid(v->it))
        rocks.iter_next(v->it);
    v->is_at = true;
    if (!rocks.iter_valid(v->it)) {
        rocks.iter_get_error(v->it, &err);
        return kv_rocks_code(err, "view");
    }
    key_at = rocks.iter_key(v->it, key_len);
    value_at = rocks.iter_value(v->it, value_len);
    v->pair.len = 0;
    r = vs_buf_append(&v->pair, key_at, *key_len, KV_KEY_BYTES_MAX + KV_VALUE_BYTES_MAX);
    if (r == 0)
        r = vs_buf_append(&v->pair, value_at, *value_len, KV_KEY_BYTES_MAX + KV_VALUE_BYTES_MAX);
    if (r < 0)
        return r;
    *key = v->pair.data;
    *value = v->pair.data + *key_len;
    return 1;
}

void kv_view_close(struct kv_view *v)
{
    if (v == NULL)
        return;
    VS_LOCK_SCOPE(&v->owner->views_lock);
    vs_list_del(&v->link);
    if (v->it != NULL)
        rocks.iter_destroy(v->it);
    rocks.readoptions_destroy(v->read);
    vs_buf_close(&v->pair);
    free(v);
}

int kv_view_open(struct kv *kv, struct kv_view **ret)
{
    DB_SHARED struct kv_rocks *k = db_share(kv);
    struct kv_view *v;

    if (k->db == NULL)
        return -EIO;
    v = calloc(1, sizeof(*v));
    if (v == NULL)
        return -ENOMEM;
    v->owner = k;
    v->read = rocks.readoptions_create();
    /* The pairs are read only once, so they are kept out of the block cache. */
    rocks.readoptions_set_fill_cache(v->read, 0);
    v->it = rocks.create_iterator(k->db, v->read);
    rocks.iter_seek_to_first(v->it);
    VS_LOCK_SCOPE(&k->views_lock);
    vs_list_add(&k->views, &v->link);
    *ret = v;
    return 0;
}

/* ---- open and close ---- */

static void kv_rocks_close(struct kv *kv)
{
    struct kv_rocks *k = vs_container_of(kv, struct kv_rocks, kv);

    kv_rocks_db_close(k);
    if (k->dir_fd >= 0) {
        (void)flock(k->dir_fd, LOCK_UN); /* A child that has not called exec yet shares the lock. */
        close(k->dir_fd);
    }
    if (k->parent_fd >= 0)
        close(k->parent_fd);
    pthread_rwlock_destroy(&k->db_lock);
    pthread_mutex_destroy(&k->views_lock);
    pinned_dir_close(&k->info_dir);
    rocks_guard_close(&k->guard);
    free(k->dir);
    rocks.writebatch_destroy(k->batch);
    rocks.flushoptions_destroy(k->flush);
    rocks.writeoptions_destroy(k->write);
    rocks.writeoptions_destroy(k->write_sync);
    rocks.readoptions_destroy(k->read);
    rocks.options_destroy(k->options);
    if (k->env != NULL)
        rocks.env_destroy(k->env);
    free(k);
}

static const struct kv_ops kv_rocks_ops = {
    .get = kv_rocks_get,
    .scan = kv_rocks_scan,
    .write = kv_rocks_write,
    .flush = kv_rocks_flush,
    .close = kv_rocks_close,
};

static rocksdb_options_t *kv_rocks_options(bool create, enum kv_kind kind)
{
    rocksdb_options_t *o = rocks.options_create();
    rocksdb_block_based_table_options_t *table = rocks.block_based_options_create();
    rocksdb_cache_t *cache =
        rocks.cache_create_lru(memory_scale(KV_ROCKS_CACHE_BYTES, KV_ROCKS_CACHE_BYTES / 4));

    rocks.options_set_create_if_missing(o, create);
    rocks.options_set_paranoid_checks(o, 1);
    rocks.options_set_recycle_log_file_num(o, 0);
    rocks.options_set_level0_stop_writes_trigger(o, KV_ROCKS_LEVEL0_FILES_MAX);
    rocks.options_set_write_buffer_size(
        o, memory_scale(KV_ROCKS_MEMTABLE_BYTES, KV_ROCKS_MEMTABLE_BYTES / 2));
    rocks.options_set_max_write_buffer_number(o, 2);
    rocks.options_set_target_file_size_base(o, KV_ROCKS_FILE_BYTES);
    rocks.options_set_max_bytes_for_level_base(o, UINT64_C(4) * KV_ROCKS_FILE_BYTES);
    rocks.options_set_max_background_jobs(o, 2);
    rocks.options_set_max_open_files(o, KV_ROCKS_OPEN_FILES_MAX);
    /* Use one shard. The default of 64 leaves one open table per shard, so that two tables in the
     * same shard evict each other, and every read loads an index and a filter again. */
    rocks.options_set_table_cache_numshardbits(o, 0);
    rocks.options_set_max_file_opening_threads(o, 1);
    rocks.options_set_max_manifest_file_size(o, KV_ROCKS_MANIFEST_BYTES_MAX);
    rocks.options_set_manifest_preallocation_size(o, KV_ROCKS_MANIFEST_STEP_BYTES);
    rocks.options_set_info_log_level(o, KV_ROCKS_INFO_LOG_LEVEL_HEAD);
    rocks.options_set_keep_log_file_num(o, KV_ROCKS_INFO_LOGS_MAX);
    rocks.options_set_stats_dump_period_sec(o, 0);
    rocks.options_set_stats_persist_period_sec(o, 0);
    /* The namespace holds ids, hashes and small files, which are hardly compressible. Half of each
     * register is zero or equal in all registers; large blocks hold the chunks of one film
     * together, which compresses well. */
    rocks.options_set_compression(o, kind == KV_ACCEPTOR ? rocksdb_zstd_compression
                                                         : rocksdb_no_compression);
    if (kind == KV_ACCEPTOR)
        rocks.block_based_options_set_block_size(table, KV_ROCKS_ACCEPTOR_BLOCK_BYTES);

    rocks.block_based_options_set_format_version(table, KV_ROCKS_TABLE_FORMAT);
    rocks.block_based_options_set_block_cache(table, cache);
    rocks.block_based_options_set_filter_policy(
        table, rocks.filterpolicy_create_bloom_full(KV_ROCKS_BLOOM_BITS));
    rocks.options_set_block_based_table_factory(o, table);
    rocks.block_based_options_destroy(table);
    rocks.cache_destroy(cache);
    return o;
}

/* Open and lock the directory. A file system without flock(2) leaves only RocksDB's lock. */
static int dir_take(struct kv_rocks *k, bool create)
{
    if (create && mkdir(k->dir, 0755) < 0 && errno != EEXIST)
        return errno == EDQUOT ? -ENOSPC : -errno;
    k->dir_fd = open(k->dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (k->dir_fd < 0)
        return -errno;
    k->parent_fd = openat(k->dir_fd, "..", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    return flock(k->dir_fd, LOCK_EX | LOCK_NB) < 0 && errno == EWOULDBLOCK ? -EAGAIN : 0;
}

enum open_mode { OPEN_READ_ONLY, OPEN_EXISTING, OPEN_CREATE, OPEN_IN_MEMORY };

static int kv_rocks_start(struct kv **ret, const char *dir, enum open_mode mode, enum kv_kind kind)
{
    const bool in_memory = mode == OPEN_IN_MEMORY, create = mode == OPEN_CREATE || in_memory;
    struct kv_rocks *k;
    int r = librocks_load();

    if (r < 0)
        return r;
    k = calloc(1, sizeof(*k));
    if (k == NULL)
        return -ENOMEM;
    k->kv.ops = &kv_rocks_ops;
    k->kind = kind;
    k->dir = strdup(dir);
    k->dir_fd = k->parent_fd = -1;
    pthread_rwlock_init(&k->db_lock, NULL); /* These calls cannot fail on Linux. */
    pthread_mutex_init(&k->views_lock, NULL);
    vs_list_init(&k->views);
    k->options = kv_rocks_options(create, kind);
    if (in_memory) {
        k->env = rocks.create_mem_env();
        rocks.options_set_env(k->options, k->env);
    }
    k->read = rocks.readoptions_create();
    k->write = rocks.writeoptions_create();
    k->write_sync = rocks.writeoptions_create();
    rocks.writeoptions_set_sync(k->write_sync, 1);
    k->flush = rocks.flushoptions_create();
    rocks.flushoptions_set_wait(k->flush, 1);
    k->batch = rocks.writebatch_create();
    r = k->dir == NULL ? -ENOMEM : in_memory ? 0 : dir_take(k, create);
    if (r == 0)
        r = mode == OPEN_READ_ONLY ? kv_rocks_db_open_read_only(k) : kv_rocks_db_open(k);
    if (r < 0) {
        kv_rocks_close(&k->kv);
        return r;
    }
    *ret = &k->kv;
    return 0;
}

static int open_on_disk(struct kv **ret, const char *dir, enum open_mode mode, enum kv_kind kind)
{
    char current[4096];
    int len = snprintf(current, sizeof(current), "%s/CURRENT", dir);

    if (len < 0 || (size_t)len >= sizeof(current))
        return -ENAMETOOLONG;
    /* RocksDB makes the directory even if it must not make a database, so the database is looked
     * for first. */
    if (mode != OPEN_CREATE && access(current, F_OK) != 0)
        return errno == ENOENT ? -ENOENT : -errno;
    return kv_rocks_start(ret, dir, mode, kind);
}

int kv_rocks_open(struct kv **ret, const char *dir, bool create, enum kv_kind kind)
{
    return open_on_disk(ret, dir, create ? OPEN_CREATE : OPEN_EXISTING, kind);
}

int kv_rocks_open_read_only(struct kv **ret, const char *dir, enum kv_kind kind)
{
    return open_on_disk(ret, dir, OPEN_READ_ONLY, kind);
}

int kv_mem_new(struct kv **ret)
{
    return kv_rocks_start(ret, "/memory", OPEN_IN_MEMORY, KV_NAMESPACE);
}

static int keep_foreign_files_of(const char *dir)
{
    VS_AUTO_FD int dir_fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    VS_AUTO_FD int parent_fd = -1;
    struct rocks_guard guard = { 0 };
    int r;

    if (dir_fd >= 0)
        parent_fd = openat(dir_fd, "..", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (parent_fd < 0)
        return -errno;
    r = rocks_guard_run(&guard, dir_fd, parent_fd);
    rocks_guard_close(&guard);
    return r;
}

int kv_rocks_remove(const char *dir)
{
    rocksdb_options_t *o;
    char *err = NULL;
    int r;

    if (access(dir, F_OK) != 0)
        return errno == ENOENT ? 0 : -errno;
    r = librocks_load();
    if (r == 0)
        r = keep_foreign_files_of(dir);
    if (r < 0)
        return r;
    o = rocks.options_create();
    rocks.destroy_db(o, dir, &err);
    rocks.options_destroy(o);
    r = kv_rocks_code(err, dir);
    if (r == 0 && rmdir(dir) < 0 && errno != ENOENT)
        r = -errno;
    return r;
}
