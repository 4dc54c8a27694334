/* chunk: one chunk of an upload (up_chunk), and one generation of its fragments (up_attempt). Only
 * for the files of ingest/put; the lock is described in ingest/put/env.h.
 *
 * A chunk is freed when it is placed and hashed, or has ended. An attempt is freed when all its
 * puts and deletes have been answered, which may be long after its chunk has replaced it by a newer
 * one. */
#ifndef VS_INGEST_PUT_CHUNK_H
#define VS_INGEST_PUT_CHUNK_H

#include "ingest/put/impl.h"
#include "meta/model/place_value.h"

struct up_chunk {
    struct upload_env *env;
    struct upload *upload; /* NULL when the upload was freed; then the chunk is no longer needed */
    struct upload_session *session;
    struct vs_list of_upload; /* link in upload->live */
    struct vs_list queue;     /* link in upload->burst, env->queued, ->putting or ->durable */
    size_t index;             /* position of the chunk in upload->chunks */
    uint64_t offset;
    uint32_t bytes;
    uint64_t space_ticket; /* see upload_env_config.awaits_space; only the coding job uses both */
    unsigned space_waits;
    uint64_t turn;       /* decides which home node gets fragment 0 of metadata */
    struct vs_form form; /* requested form; kind VS_RED_NONE: the usual one */
    enum up_state state;
    bool has_id;
    /* whether the chunk has its fragments and only waits for its id; then the state is UP_CODING */
    bool coded;
    bool hashed;   /* whether its bytes are part of the hash of the upload */
    bool given_up; /* whether its id was given up */
    /* whether the chunk waits for silent stores, because too few others are left */
    bool stalled;
    struct vs_id id;
    struct up_id_request id_request;
    /* description that is stored with the fragments; each attempt adds redundancy and session */
    struct frag_note note;
    struct vs_list pieces; /* bytes of the chunk, until up_gather() moves them to `buf` */
    bool in_place;         /* whether `pieces` is one buffer that nobody else uses */
    /* After up_gather() this buffer has the bytes of the chunk from `from` on, and zeros behind
     * them. */
    struct pool_buf *buf;
    size_t from;
    /* What is divided into fragments begins here: the bytes of the chunk, or, in an encrypted
     * store, a buffer of its own. Zeros are behind it, too. */
    struct pool_buf *stored;
    size_t stored_from;
    uint32_t stored_bytes;
    uint64_t charged, parity_charged; /* its share of env->used */
    uint32_t crc;
    uint32_t generation;
    /* Bit i stands for entry i of the store set: it failed this chunk, or refused it because it is
     * full. */
    struct node_set left_out, full;
    struct up_attempt *attempt;
    struct vs_list old; /* attempts of lower generations, which were given up */
    struct vs_job job;
};

struct up_put {
    struct store_put req;
    struct store_del del;
    struct up_attempt *attempt;
    struct chunk_store *who; /* the store that was asked, or NULL if there was none */
    struct node_call call;
    /* whether the store has written the fragment, which may have to be deleted then */
    bool stored;
    bool delete_asked;
};

struct up_attempt {
    struct upload_env *env;
    struct up_chunk *chunk; /* NULL when the chunk no longer needs this attempt */
    struct upload_session *session;
    struct vs_list link; /* link in chunk->old */
    unsigned refs;       /* references of the chunk, of requests in flight and of running code */
    bool asked;          /* whether puts were sent, so that the attempt is a user of the session */
    bool sweeping;       /* whether `job` is queued, which deletes fragments */
    /* whether a newer generation is placed, so that fragments which became durable are deleted */
    bool superseded;
    char *ticket; /* for deleting these fragments; NULL: none is needed, or there is none */
    uint32_t generation;
    uint32_t fragment_bytes;
    struct up_placement place;
    struct pool_buf *buf; /* what the data fragments are slices of */
    struct pool_buf *parity;
    const uint8_t *fragment[VS_EC_N_MAX];
    struct frag_note note;
    struct place_frag frag[VS_EC_N_MAX];
    enum up_put_state state[VS_EC_N_MAX];
    int64_t asked_ns, asked_lost_ns; /* the latter: vs_lost_ns() at that time */
    struct vs_job job;
    struct up_put put[]; /* one for each of the place.count fragments */
};

/* ---- ingest/put/chunk.c ---- */
/* Make a chunk with this index from the first `bytes` of the window. -ENOMEM. */
int up_chunk_new_locked(struct upload *u, size_t index, uint32_t bytes);
/* End the chunk as soon as nothing uses it, because the upload has failed or is being freed. */
void up_chunk_unwanted_locked(struct up_chunk *c);
/* Detach the chunk from an upload that is being freed, and give up its id unless it is placed. */
void up_chunk_detach_locked(struct up_chunk *c);
bool up_chunk_is_wanted(const struct up_chunk *c);
void up_chunk_move_locked(struct up_chunk *c, enum up_state to);
/* Code the chunk on the executor, for the first time or again. */
void up_chunk_code_locked(struct up_chunk *c);
void up_chunk_end_locked(struct up_chunk *c);
void up_chunk_fail_locked(struct up_chunk *c, int status);
/* Call this when the register of the chunk was created. */
void up_chunk_placed_locked(struct up_chunk *c);
/* Free the chunk if it is placed and hashed. */
void up_chunk_release_if_done_locked(struct up_chunk *c);
void up_chunk_slots_locked(struct upload_env *env);

/* ---- ingest/put/burst.c ---- */
/* Queue a new chunk for a slot, now or later together with others of its upload. */
void up_burst_add_locked(struct up_chunk *c);
void up_burst_note_stores_locked(struct upload_env *env, const struct up_candidate *stores,
                                 unsigned count);
/* Send the longest burst, unless enough chunks are in flight. */
void up_burst_free_memory_locked(struct upload_env *env);
/* Send the bursts of uploads that have stopped. Returns whether chunks are still held back. */
bool up_burst_watch_locked(struct upload_env *env);

/* ---- ingest/put/hash.c ---- */
/* Return the chunk with this index, or NULL if it is a hole, or placed and hashed already. */
struct up_chunk *upload_live_chunk_locked(struct upload *u, size_t index);

/* ---- ingest/put/peek.c ---- */
/* A range in memory: `bytes` bytes that begin at buf->bytes + from. */
struct up_view {
    struct pool_buf *buf; /* The view holds a reference. */
    size_t from;
    uint64_t bytes;
};
/* Return the bytes from byte `in` of these pieces on, up to the end of the piece that has it. */
struct up_view up_view_pieces(const struct vs_list *pieces, uint64_t in);

/* ---- ingest/put/code.c ---- */
/* Copy the pieces of a chunk into one buffer, unless they are one already, and encrypt them if the
 * store is. -ENOMEM. */
int up_gather(struct up_chunk *c);
/* Make the fragments for the stores of `place`, with their hashes and CRC tables. Takes no lock.
 * -ENOMEM. */
int up_attempt_new(struct up_attempt **ret, struct up_chunk *c, const struct up_placement *place);

/* ---- ingest/put/put.c ---- */
/* Fill in the health of all stores, and what the metadata says of them. Returns their number. Call
 * without the lock. */
unsigned up_stores_get_health(struct upload_env *env, struct up_candidate stores[UP_STORES_MAX]);
/* Add what the env remembers of the stores, and what happened with this chunk. */
void up_stores_add_history_locked(struct up_chunk *c, struct up_candidate stores[UP_STORES_MAX],
                                  unsigned count);
/* Prepare the chunk's attempt under the lock with up_attempt_put_ref_locked(). Then send its puts
 * to all stores with up_attempt_put(), without the lock. */
void up_attempt_put_ref_locked(struct up_chunk *c);
void up_attempt_put(struct up_attempt *a);
/* Call this when the chunk no longer needs the attempt. `superseded` says that a newer generation
 * is placed. */
void up_attempt_leave_locked(struct up_attempt *a, bool superseded);

/* ---- ingest/put/disks.c ---- */
/* Mark the stores of this disk set, which may be NULL. */
void up_disks_mark_locked(struct upload_env *env, const struct upload_disks *d,
                          struct up_candidate stores[UP_STORES_MAX], unsigned count);
/* up_choose_stores() for a chunk that is wanted. The stores join the disk set of its file. */
int up_disks_choose_locked(struct up_chunk *c, struct up_candidate stores[UP_STORES_MAX],
                           unsigned count, struct up_placement *ret);

/* ---- ingest/put/watch.c ---- */
/* Check for silent stores from time to time while chunks are being put. */
void up_watch_locked(struct upload_env *env);
/* Stop these checks, because nothing is being put any more. */
void up_watch_stop_locked(struct upload_env *env);
void up_chunk_recode_locked(struct up_chunk *c);
struct up_store *up_store_record_locked(struct upload_env *env, unsigned i);

/* ---- ingest/put/reg.c ---- */
void up_registers_start_locked(struct upload_env *env);

#endif
