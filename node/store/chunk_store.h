/* chunk_store: the vtable of everything that stores fragments: a superblock store on this machine,
 * a storage node over HTTP, and for tests a store in memory and one that injects faults.
 *
 * A fragment is immutable: one payload per key (chunk, fragment number, generation). The store
 * keeps a CRC-32C per 64 KiB block of the payload; it never checks them when it answers a get: the
 * reader does, with frag_verify(), by the table and by the table's checksum in the register of the
 * chunk. So each byte is checked once, end to end. Unverified bytes must never be used.
 *
 * Asynchronous: every request is the caller's memory, embedded in something larger; it must stay in
 * place until `done` has run. `done` runs exactly once, on a thread of the store, never inside the
 * call that took the request; `status` holds the result. Memory that the request points to must
 * stay valid until then. Any number of requests may be in flight; a store queues at most
 * CHUNK_STORE_QUEUE_MAX of them and answers further ones with -EAGAIN.
 *
 * Errors in `status`:  -ENOENT no such fragment;  -VS_EDOWN the store is down (nothing is known
 * about the request; use another store);  -ENOSPC only the reserve is free;  -VS_EEXISTS_OTHER
 * other content under this key;  -VS_ECORRUPT what is on disk cannot be used;  -EINVAL bad
 * arguments; -EAGAIN overloaded;  -EROFS the store only reads and deletes (STORE_READONLY);
 * -ECANCELED stopped. */
#ifndef VS_NODE_STORE_CHUNK_STORE_H
#define VS_NODE_STORE_CHUNK_STORE_H

#include "common/base/sha.h"
#include "common/os/exec.h"
#include "node/store/frag.h"
#include "node/store/store_health.h"

#define CHUNK_STORE_QUEUE_MAX 4096

struct store_put;
struct store_get;
struct store_del;
struct store_stat;
struct store_list;
struct store_hold;
struct store_costs;
struct store_gate;
typedef void store_put_fn(struct store_put *p);
typedef void store_get_fn(struct store_get *g);
typedef void store_del_fn(struct store_del *d);
typedef void store_stat_fn(struct store_stat *s);
typedef void store_list_fn(struct store_list *l);

/* Store one fragment. Status 0: it is durable; also if the same content was stored before. The
 * writer compares `table_crc` with its own checksum: that proves that the right bytes are there. */
struct store_put {
    struct frag_key key;
    const struct frag_note *note; /* owned by the caller until `done` has run */
    const void *data;             /* owned by the caller until `done` has run */
    size_t bytes;                 /* length of the payload, 0 .. FRAG_BYTES_MAX */
    uint8_t sha256[VS_SHA256_BYTES];
    /* frag_table_crc() of `data`, or NULL if unknown; must stay valid until `done` has run. A store
     * on another machine checks the bytes by it, for a twentieth of the cost of a SHA-256. */
    const uint32_t *known_crc;
    const char *ticket; /* signed permission for a node that wants one; valid as known_crc */
    bool is_metadata;   /* its snapshot, log or a segment copy, which may use a disk's reserve */
    store_put_fn *done;
    int status;         /* result: 0 or a negative code */
    uint32_t table_crc; /* result: frag_table_crc() of the stored CRC table */
    bool existed;       /* result: whether the same content was stored before; only with status 0 */
    struct vs_job job;  /* private to the store from here on */
    void *store;
};

/* A hard disk queues the reads that are not needed now, and serves them in order of place
 * (node/drive/read_queue.h). Other stores ignore the priority. */
enum store_priority {
    STORE_READ_NOW,
    STORE_READ_SOON,  /* prefetch for a player */
    STORE_READ_LATER, /* prefetch for a copy */
};

/* Read a range. `offset` is a multiple of FRAG_BLOCK_BYTES; the range ends at a block boundary or
 * at the end of the payload. If it goes beyond the payload, `got_bytes` is less than `bytes`. */
struct store_get {
    struct frag_key key;
    uint32_t offset;
    uint32_t bytes;
    void *dst; /* memory of `bytes` bytes, owned by the caller until `done` has run */
    enum store_priority priority;
    store_get_fn *done;
    int status;                    /* result: 0 or a negative code */
    uint32_t got_bytes;            /* result: number of bytes in `dst` */
    uint32_t payload_bytes;        /* result: length of the whole fragment */
    uint32_t crc[FRAG_BLOCKS_MAX]; /* result: CRC-32C of each block of the whole fragment */
    struct vs_job job;             /* private to the store from here on */
    void *store;
    void *priv;
};

/* Delete exactly this fragment. Status 0: the delete is durable, or there was no such fragment. */
struct store_del {
    struct frag_key key;
    const char *ticket; /* as in struct store_put */
    store_del_fn *done;
    int status;        /* result: 0 or a negative code */
    struct vs_job job; /* private to the store from here on */
    void *store;
};

/* Read what the record says about a fragment, without its payload. */
struct store_stat {
    struct frag_key key;
    bool verify; /* read the payload, too, and find out whether it is damaged */
    store_stat_fn *done;
    int status;                      /* result: 0 or a negative code */
    uint32_t payload_bytes;          /* result: length of the payload in bytes */
    uint32_t table_crc;              /* result: frag_table_crc() of the stored CRC table */
    uint8_t sha256[VS_SHA256_BYTES]; /* result: SHA-256 of the payload */
    struct frag_note note;           /* result: description of the chunk */
    bool is_damaged;   /* result: the payload is known to be damaged; the next put replaces it */
    struct vs_job job; /* private to the store from here on */
    void *store;
};

/* Read one page of keys in ascending order: those after `after`, or the first if it is all zero. */
struct store_list {
    struct frag_key after;
    struct frag_key *keys; /* memory for `keys_max` keys, the caller's until `done` has run */
    uint32_t *sizes; /* NULL, or zeroed memory for as many payload lengths; unknown ones stay 0 */
    uint32_t keys_max;
    bool damaged_only; /* only fragments of which the store knows that they are damaged */
    bool intact_only;  /* only the others */
    /* Somebody waits for a report: a bucket may answer by what it has seen last, and so miss what
     * others have removed there since. */
    bool from_memory;
    /* Only this store's puts matter: a bucket may answer from memory if none has ended in doubt. */
    bool is_own_enough;
    store_list_fn *done;
    int status;          /* result: 0 or a negative code */
    uint32_t keys_count; /* result: number of keys; less than `keys_max` on the last page */
    struct vs_job job;   /* private to the store from here on */
    void *store;
};

struct chunk_store {
    const struct chunk_store_ops *ops;
    /* Set by the owner, before the first put or delete (node/store/store_gate.h). NULL: none. */
    struct store_gate *gate;
    _Atomic uint64_t gate_mark; /* private to the gate; 0 in a new store */
};

struct chunk_store_ops {
    void (*put)(struct chunk_store *s, struct store_put *p);
    void (*get)(struct chunk_store *s, struct store_get *g);
    void (*del)(struct chunk_store *s, struct store_del *d);
    void (*stat)(struct chunk_store *s, struct store_stat *st);
    void (*list)(struct chunk_store *s, struct store_list *l);
    /* Hold a fragment in place, see store_hold.h. NULL if the store cannot. */
    void (*hold)(struct chunk_store *s, struct store_hold *h);
    int (*hold_now)(struct chunk_store *s, struct store_hold *h);
    void (*unhold)(struct chunk_store *s, struct store_hold *h);
    /* Return the health that is known now. The call never waits for a disk or a network. */
    void (*health)(struct chunk_store *s, struct store_health *ret);
    /* Ask for a new report, and wait for it. Both are NULL if health() is always up to date. */
    uint64_t (*health_ask)(struct chunk_store *s);
    void (*health_wait)(struct chunk_store *s, uint64_t asked, int64_t until_ns);
    /* Cancel a get. NULL if gets of this store always run to their end. */
    void (*cancel)(struct chunk_store *s, struct store_get *g);
    void (*costs)(struct chunk_store *s, struct store_costs *ret); /* store_cost.h; may be NULL */
    int (*set_removed)(struct chunk_store *s, bool is_removed);    /* removed_mark.h; may be NULL */
    int (*raise_version)(struct chunk_store *s);                   /* store_version.h; or NULL */
    void (*hurry)(struct chunk_store *s);      /* NULL if no request waits for a bucket */
    int (*scrub)(struct chunk_store *s);       /* NULL if the store has no scrub */
    int (*acknowledge)(struct chunk_store *s); /* NULL if the store has no disk */
    void (*stop)(struct chunk_store *s); /* Finish or cancel all requests, and free the store. */
};

/* These functions assert the contract and call the implementation. */
void chunk_store_put(struct chunk_store *s, struct store_put *p);
void chunk_store_get(struct chunk_store *s, struct store_get *g);
void chunk_store_del(struct chunk_store *s, struct store_del *d);
void chunk_store_stat(struct chunk_store *s, struct store_stat *st);
void chunk_store_list(struct chunk_store *s, struct store_list *l);
void chunk_store_health(struct chunk_store *s, struct store_health *ret);
/* Ask for a new health report, and wait for it: afterwards chunk_store_health() is no older than
 * the call of chunk_store_health_ask(). There are two functions, so that several stores can be
 * asked at the same time. The wait ends at `until_ns` of vs_clock_system even without a new
 * report. */
uint64_t chunk_store_health_ask(struct chunk_store *s);
void chunk_store_health_wait(struct chunk_store *s, uint64_t asked, int64_t until_ns);
/* Cancel a get in flight. Its callback still runs exactly once, with -ECANCELED or with the result
 * that came first. The caller ensures, by a lock of its own, that the callback has not returned. */
void chunk_store_cancel(struct chunk_store *s, struct store_get *g);
/* The process is about to end: from now on no request waits for a bucket that is down. */
void chunk_store_hurry(struct chunk_store *s);
/* Start a scrub pass, unless one is running; accept the present condition of the disk, which ends
 * its warning. Both may wait for the network. -EOPNOTSUPP; -VS_EDOWN. */
int chunk_store_scrub(struct chunk_store *s);
int chunk_store_acknowledge(struct chunk_store *s);
void chunk_store_stop(struct chunk_store *s); /* NULL is allowed. */

/* Check a finished get, on the reader's side: the CRC table by `table_crc` of the chunk's register,
 * the length by `payload_bytes`, which follows from the length of the chunk, and each received
 * block by the table. Only if the result is 0 may the bytes be used. -VS_ECORRUPT. */
int frag_verify(const struct store_get *g, uint32_t table_crc, uint32_t payload_bytes);
/* Return the `table_crc` for a reader that has no other than that of the fragment itself. */
uint32_t frag_own_table_crc(const struct store_get *g);

#endif
