/* kv: an ordered key-value store: RocksDB (kv_rocks.c), on a disk or in memory. It is a vtable, so
 * that tests can make it fail.
 *
 * Keys sort as bytes. A batch is atomic; with `sync` it is durable when the write returned 0. Reads
 * see all batches written before. A batch can be searched before it is written (kv_batch_find), so
 * that several changes of one entry see each other. A view (kv_view_open) shows all pairs as they
 * were at one moment, while others write: snapshots and backups are read from it.
 *
 * Threads: any for reads; one writer at a time (the owner serialises writes); a view by one thread
 * at a time. */
#ifndef VS_META_KV_KV_H
#define VS_META_KV_KV_H

#include "common/base/buf.h"
#include <stddef.h>
#include <stdint.h>

#define KV_KEY_BYTES_MAX   1024
#define KV_VALUE_BYTES_MAX (16u << 20)

struct kv;
struct kv_view;
struct kv_batch; /* puts and deletes in order; only kv.c knows its content */

/* Called for each pair. A result other than 0 ends the scan, which returns it. The function may
 * read from the store, but not write to it. */
typedef int kv_scan_fn(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                       size_t value_len);

struct kv_ops {
    /* Read a value into `ret`, whose old content is replaced. -ENOENT. */
    int (*get)(struct kv *kv, const void *key, size_t key_len, struct vs_buf *ret);
    /* Visit the pairs with from <= key < to in ascending order, as they were at one moment. A
     * `to_len` of 0 means up to the last pair. */
    int (*scan)(struct kv *kv, const void *from, size_t from_len, const void *to, size_t to_len,
                kv_scan_fn *fn, void *arg);
    int (*write)(struct kv *kv, struct kv_batch *b, bool sync);
    /* Write the memtable to a file, which makes everything durable that was written, without the
     * log. */
    int (*flush)(struct kv *kv);
    void (*close)(struct kv *kv);
};

struct kv {
    const struct kv_ops *_Atomic ops; /* tests replace them in a running replica */
};

/* The two kinds of database need different options: acceptor/ must never drop records after a
 * damaged record of its log. */
enum kv_kind { KV_ACCEPTOR, KV_NAMESPACE };

/* Open a database. -ENOENT: there is none and `create` is false; -EAGAIN: another process has it
 * open; -VS_ECORRUPT; -ENOSPC; -EIO.
 *
 * On a full disk the open, a write and a flush take space from the reserve in the parent of `dir`
 * (meta/kv/reserve.h). They fail with -ENOSPC only when that is used up. Reads keep working then,
 * the failed batch may or may not be stored, and a later write can succeed. */
int kv_rocks_open(struct kv **ret, const char *dir, bool create, enum kv_kind kind);
/* Open a database without changing any of its files; writes fail. The same errors. */
int kv_rocks_open_read_only(struct kv **ret, const char *dir, enum kv_kind kind);
/* A write or flush that would fail with -ENOSPC calls this with BEGIN, with WAIT before each
 * further attempt, and with END. WAIT should pause; if it returns false, the write fails. */
enum kv_blocked { KV_BLOCKED_BEGIN, KV_BLOCKED_WAIT, KV_BLOCKED_END };
typedef bool kv_blocked_fn(void *arg, enum kv_blocked step);
/* Set that function, once. `arg` must stay valid until the close. */
void kv_rocks_wait_for_space(struct kv *kv, kv_blocked_fn *fn, void *arg);
/* Make a store in memory, for tests. */
int kv_mem_new(struct kv **ret);
/* Remove a database that nobody has open, and its directory. Returns 0 also when there is none.
 * -EIO. */
int kv_rocks_remove(const char *dir);

int kv_get(struct kv *kv, const void *key, size_t key_len, struct vs_buf *ret);
int kv_scan(struct kv *kv, const void *from, size_t from_len, const void *to, size_t to_len,
            kv_scan_fn *fn, void *arg);
int kv_write(struct kv *kv, struct kv_batch *b, bool sync);
int kv_flush(struct kv *kv);
void kv_close(struct kv *kv); /* NULL is allowed. */

/* Open a view of all pairs as they are now, before the first pair. It keeps overwritten data on the
 * disk, and must be closed before `kv`. -ENOMEM, -EIO. */
int kv_view_open(struct kv *kv, struct kv_view **ret);
/* Return to the position before the first pair. */
void kv_view_rewind(struct kv_view *v);
/* 1: the next pair, which is valid until the next call; 0: there are no more; -VS_ECORRUPT,
 * -EIO; -ESTALE: the database had to be reopened on a full disk, which ends its views. */
int kv_view_next(struct kv_view *v, const uint8_t **key, size_t *key_len, const uint8_t **value,
                 size_t *value_len);
void kv_view_close(struct kv_view *v); /* NULL is allowed. */

/* Make a batch. After -ENOMEM or -EMSGSIZE (a value over its limit) in a put or delete, kv_write()
 * fails with that error. */
int kv_batch_new(struct kv_batch **ret);
void kv_batch_put(struct kv_batch *b, const void *key, size_t key_len, const void *value,
                  size_t value_len);
void kv_batch_del(struct kv_batch *b, const void *key, size_t key_len);
void kv_batch_clear(struct kv_batch *b);
/* Say whether the batch has no operation. Also false after a failed put or delete, so that the
 * caller calls kv_write() and gets the error. */
bool kv_batch_is_empty(const struct kv_batch *b);
void kv_batch_free(struct kv_batch *b);
/* Find the newest operation on a key in the batch. 1: a put, whose value is valid until the batch
 * is changed; -ENOENT: a delete; 0: there is none. */
int kv_batch_find(const struct kv_batch *b, const void *key, size_t key_len, const uint8_t **value,
                  size_t *value_len);
/* Visit the operations in order, for implementations of write(). A delete has the value NULL. */
typedef int kv_batch_fn(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                        size_t value_len);
int kv_batch_each(const struct kv_batch *b, kv_batch_fn *fn, void *arg);

#endif
