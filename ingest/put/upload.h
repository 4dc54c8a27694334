/* upload: consecutive bytes of a file on their way to the stores: cut, coded, placed, durable.
 *
 * Happy path: bytes are appended while they arrive. The cut plan decides where a chunk ends: at a
 * keyframe that the live cutter has found, or by size. Each chunk is coded for the stores that are
 * up, and its fragments are put on them. Once all k+m are durable, its register is created
 * (ACCEPT0, batched). upload_flush() cuts the rest, waits for all of it and returns the list of
 * chunks; the caller writes the manifest and links it in the journal. Failure: a store that fails
 * or does not answer within UPLOAD_PUT_TIMEOUT_MS is left out, and the chunk is coded again, with a
 * higher generation, for the others (5: 3+2, 4: 2+2, 3: three copies, 2: two copies, 1: one copy
 * only where the set has one store, else -EIO). The error of a failed upload is sticky: every later
 * call returns it. The chunks before the failed one are still stored, and can be committed
 * (ingest/put/pause.h). upload_free() gives up what the upload has stored.
 * Memory: all uploads of an env share one budget (buffers of bytes not yet durable). Above it an
 * append is still taken, but the caller is told to wait. So memory exceeds the budget by at most
 * one append for each upload.
 *
 * Threads: calls on one upload are serialised by the owner; callbacks come from store, metadata or
 * executor threads. No callback runs inside the call that took it. */
#ifndef VS_INGEST_PUT_UPLOAD_H
#define VS_INGEST_PUT_UPLOAD_H

#include "common/base/clock.h"
#include "common/crypt/blocks.h"
#include "common/os/exec.h"
#include "ingest/put/disks.h"
#include "meta/client/client.h"
#include "meta/model/manifest.h"
#include "meta/model/segment_note.h"
#include "node/store/store_set.h"

#define UPLOAD_PUT_TIMEOUT_MS       2000
#define UPLOAD_BUDGET_BYTES_DEFAULT (256u << 20)

struct cutter; /* declared in ingest/cut/cutter.h */
struct upload_env;
struct upload_session;
struct upload;

struct upload_env_config {
    struct store_set *stores;
    struct meta_client *meta;
    struct vs_exec *exec;  /* runs the coding and hashing; owned by the caller */
    struct cutter *cutter; /* finds keyframes of live streams; NULL: files are cut by size */
    size_t budget_bytes;   /* size of the memory budget; 0 means UPLOAD_BUDGET_BYTES_DEFAULT */
    const struct vs_clock *clock;
    uint64_t mount;       /* the mount that its sessions belong to, or 0 */
    _Atomic bool *missed; /* set when a replaced fragment could not be deleted; may be NULL */
    /* encrypts all that is stored; owned by the caller. NULL: the store is not encrypted */
    const struct crypt_key *key;
    /* Called before a chunk is placed; may be NULL, and must not block. True: space is being freed,
     * so the chunk asks again soon. `is_refused`: a node has refused the chunk for lack of space.
     * *ticket is the function's own; it is 0 unless the chunk waits. */
    bool (*awaits_space)(void *arg, bool is_refused, uint64_t *ticket);
    void *awaits_space_arg;
};

int upload_env_new(struct upload_env **ret, const struct upload_env_config *config);
/* Free the env. All uploads must be freed before. NULL is allowed. */
void upload_env_free(struct upload_env *env);

/* Return the number of open sessions that belong to the env's mount. The mount must keep them alive
 * (NS_E_SESSION_TOUCH). */
unsigned upload_env_sessions(struct upload_env *env);

/* Make a session, which reserves ids for the uploads and manifest segments of one commit. The
 * journal entry that opens it is made when the first id is needed. */
int upload_session_new(struct upload_session **ret, struct upload_env *env);
/* Make another mount than the env's the owner of the session. Call this before the first id is
 * needed. */
void upload_session_set_mount(struct upload_session *s, uint64_t mount);
/* Before its first upload: use the home nodes of the metadata (ingest/put/home.h). */
void upload_session_set_metadata(struct upload_session *s);
/* Return the number of the session for the CREATE or SWAP entry in the journal; 0 when no id was
 * ever needed. */
uint64_t upload_session_number(const struct upload_session *s);
/* List the ids that were given up (chunks of freed uploads, segments of a failed manifest), which
 * the commit entry must release. *ret gets a copy that the caller frees; `ret` may be NULL. The
 * only error is -ENOMEM. */
int upload_session_given_up(const struct upload_session *s, struct vs_id **ret, size_t *ret_count);
/* Call this when the commit entry was applied. Otherwise upload_session_free() aborts the session
 * in the journal. */
void upload_session_committed(struct upload_session *s);
/* Free the session after all its uploads. NULL is allowed. Threads: any; it does not block. */
void upload_session_free(struct upload_session *s);

struct upload_config {
    /* owned by the caller, and valid until upload_free(); NULL: the upload has a set of its own */
    struct upload_disks *disks;
    struct upload_session *session; /* owned by the caller */
    /* inode number, for the notes that are stored with the fragments */
    uint64_t ino;
    const char *name; /* file name, a hint for the notes; copied */
    size_t name_len;
    uint64_t offset;    /* file offset of the first byte */
    uint32_t chunk_seq; /* position of the first chunk in its file, a hint for the notes */
    bool live_cut;      /* for offset 0 of a new file: look for keyframes while the bytes arrive */
    bool allow_inline;  /* keep a small file in memory until the flush */
    uint32_t inline_bytes_max; /* of such a file, at most NS_INLINE_BYTES_MAX; 0 means that */
    bool is_one_chunk;         /* there is a single append, of at most 8 MiB, and it is not cut */
};

int upload_new(struct upload **ret, struct upload_env *env, const struct upload_config *config);
/* Set the form of the chunks that are cut from now on. If the stores do not allow it when a chunk
 * is placed, the chunk gets the usual form. Kind VS_RED_NONE: the usual form. */
void upload_set_form(struct upload *u, const struct vs_form *form);

/* `done` runs once there is room in the budget again (status 0) or the upload has failed
 * (negative). */
struct upload_room;
typedef void upload_room_fn(struct upload_room *r);
struct upload_room {
    upload_room_fn *done;
    int status;
    struct vs_job job; /* private to the upload from here on */
    struct vs_list link;
};

/* Append bytes, which are copied. Returns 0 if they were taken; 1 if they were taken, but the
 * caller must wait for `room->done` before the next append; or the error with which the upload has
 * failed. */
int upload_append(struct upload *u, const void *bytes, size_t len, struct upload_room *room);

/* Append a hole, for which nothing is stored. Ends the chunk before it. */
int upload_hole(struct upload *u, uint64_t bytes);

/* Return the file offset after the last byte or hole that was taken. */
uint64_t upload_end(const struct upload *u);

/* Read bytes that the upload has taken, at a file `offset` in [config.offset, upload_end). Returns
 * how many bytes (at most `len`) were copied from memory or are zeros of a hole; 0 if the bytes are
 * in *ret_chunk, which is placed and can be read from the stores; or the upload's error if it has
 * dropped these bytes, or -EINVAL outside the range. */
int64_t upload_peek(struct upload *u, uint64_t offset, void *dst, size_t len,
                    struct mf_chunk *ret_chunk);

/* Make everything that was taken durable and placed. One flush per upload; afterwards only peek and
 * free. */
struct upload_flush;
typedef void upload_flush_fn(struct upload_flush *f);
struct upload_flush {
    upload_flush_fn *done;
    int status;
    /* result: all chunks and holes of this upload; valid until upload_free() */
    const struct mf_chunk *chunks;
    size_t chunk_count;
    /* result: the content of a small file with allow_inline; chunk_count is 0 then */
    const void *inline_bytes;
    size_t inline_len;
    bool sha_known; /* SHA-256 over all bytes and holes of this upload */
    uint8_t sha256[VS_SHA256_BYTES];
    uint64_t stored_bytes; /* size of all fragments together */
    unsigned degraded;     /* chunks stored in a weaker form than 3+2 */
    struct vs_job job;     /* private to the upload from here on */
};
void upload_flush(struct upload *u, struct upload_flush *f);

/* Return when the flushed chunk with index i starts in the film, in ms, for the time map.
 * UINT32_MAX means that the live cutter does not know it. */
uint32_t upload_chunk_start_ms(const struct upload *u, size_t i);

/* Free an upload. If it was not flushed, it stops, and its ids are given up. Does not wait for
 * network or disk: requests in flight end on their own. NULL is allowed. */
void upload_free(struct upload *u);

/* Write the segments of a manifest and build its head.
 *
 *   chunks  the whole file in order, consecutive from offset 0
 *   base    the manifest's previous head, or NULL; its unchanged segments are used again
 *   sha     SHA-256 of the whole file, or NULL */
struct manifest_write;
typedef void manifest_write_fn(struct manifest_write *w);
struct manifest_write {
    struct upload_session *session;
    const struct upload_disks *disks; /* get the copies of the segments; may be NULL */
    const struct mf_chunk *chunks;    /* owned by the caller */
    size_t chunk_count;
    const struct mf_head *base;         /* the previous head, owned by the caller; may be NULL */
    const struct mf_chunk *base_chunks; /* all chunks of `base`, owned by the caller */
    /* SHA-256 of the whole file, owned by the caller; may be NULL */
    const uint8_t *sha;
    /* Description of the file that is stored with the segments (ingest/put/segment_copy.h). The
     * session and the head in it are filled in here. Owned by the caller; may be NULL. */
    const struct file_about *about;
    /* Text of the key slots that is kept beside that description, where anybody can read it. Owned
     * by the caller; empty for all but the copy of the metadata. */
    struct vs_buf keys;
    bool is_rescue; /* of what a failed writer has stored; it succeeds without any such copy */
    manifest_write_fn *done;
    int status;
    struct mf_head head;   /* result: the head, which the caller closes */
    struct vs_buf encoded; /* result: the encoded head, which the caller closes */
    /* result: segments of `base` that are not used any more; the caller frees the array */
    struct vs_id *dropped;
    size_t dropped_count;
    struct vs_job job; /* private to the write from here on */
    void *priv;
};
void manifest_write(struct upload_env *env, struct manifest_write *w);

#endif
