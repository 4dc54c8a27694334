/* impl: the data of an upload; only for the files of ingest/put. The lock is described in
 * ingest/put/env.h. */
#ifndef VS_INGEST_PUT_IMPL_H
#define VS_INGEST_PUT_IMPL_H

#include "ingest/cut/cut_plan.h"
#include "ingest/cut/cutter.h"
#include "ingest/put/env.h"

/* A file with more zeros than this in its holes gets no SHA-256. */
#define UPLOAD_HASH_HOLES_MAX (64u << 20)
#define UPLOAD_CHUNKS_MAX     ((size_t)MF_SEGMENT_CHUNKS * MF_SEGMENTS_MAX)
/* Size of a window's buffers while cuts wait for keyframes. */
#define UPLOAD_LIVE_BLOCK     (1u << 20)
/* Bytes kept after the last cut while waiting for the demuxer: its lag, its window, and some
 * reserve. */
#define UPLOAD_HOLD_BYTES_MAX (CUTTER_LIVE_LAG_BYTES_MAX + CUT_MAX_BYTES + CUT_TARGET_BYTES)
#define UPLOAD_LAG_MS_MAX     500 /* a demuxer that takes no bytes for this long is given up */
#define UPLOAD_LAG_RETRY_MS   4
#define UPLOAD_FLUSH_QUIET_MS 600 /* a flush waits for the next keyframe for at most this long */
/* a flush waits for all keyframes together for at most this long */
#define UPLOAD_FLUSH_WAIT_MS  1200

/* Bytes of the file in memory: a part of a buffer. */
struct up_piece {
    struct vs_list link;
    struct pool_buf *buf;
    size_t from, bytes, bytes_max;
};

struct upload {
    struct upload_env *env;
    struct upload_session *session;
    struct upload_disks *disks, own_disks; /* `disks` is invalid once the upload is freed */
    uint64_t ino, start;
    uint32_t chunk_seq;
    bool live_cut, allow_inline, is_one_chunk;
    uint32_t inline_bytes_max;
    uint16_t name_bytes;
    char name[FRAG_NAME_BYTES_MAX];
    /* under env->lock */
    struct vs_list link; /* env->uploads */
    int status;          /* 0 or the first error, which stays */
    bool appending;      /* its writer copies into the window, without the lock */
    bool freed, flushed, inlined, rest_cut, paused;
    size_t committed_count; /* chunks that were committed in earlier sessions */
    /* Chunks from this index on are dropped because of `status`; SIZE_MAX without an error. */
    size_t failed_index;
    struct vs_form form; /* of the chunks that are cut next; kind VS_RED_NONE: the usual one */
    unsigned busy;       /* running jobs that use the upload; the last one frees a freed upload */
    uint64_t end;
    struct vs_list window; /* pieces after the last cut */
    uint64_t window_from;  /* file offset of the first piece */
    uint64_t hold_bytes;   /* UPLOAD_HOLD_BYTES_MAX, or less with a small budget */
    bool planned;
    struct cut_plan plan;
    uint32_t next_start_ms; /* start time in the film of the chunk that is being filled */
    struct mf_chunk *chunks;
    uint32_t *start_ms;
    size_t chunk_count, chunk_cap, start_cap;
    struct vs_list live;  /* chunks not yet placed and hashed, in file order */
    struct vs_list burst; /* chunks that are held back (ingest/put/burst.c) */
    int64_t last_cut_ns;
    unsigned unplaced;
    uint64_t stored_bytes;
    unsigned degraded;
    struct upload_room *room;
    struct vs_list room_link; /* env->rooms */
    struct upload_flush *flush;
    struct upload_flush *pause; /* waits for the chunks in flight */
    struct vs_job destroy_job;
    struct { /* SHA-256 of the whole upload, in file order */
        struct vs_sha *sha;
        bool known, running;
        uint64_t hole_bytes;
        size_t next; /* index of the chunk to hash next */
        struct vs_job job;
    } hash;
    struct { /* the live cutter: ingest/put/live.c */
        struct cutter_live *cutter;
        struct pool_buf *head; /* the first bytes, kept while the cutter starts */
        size_t head_bytes;
        bool opening, feeding, lagging, timer, ended;
        uint64_t fed;     /* file offset after the last byte that the cutter took */
        int64_t took_ns;  /* when it last took bytes */
        int64_t told_ns;  /* when it last reported a keyframe */
        int64_t flush_ns; /* when a flush began to wait for its reports */
        struct vs_job open_job;
        struct vs_job timer_job; /* feeds the cutter even if the writer pauses */
    } cut;
};

/* Return the number of bytes in the window. */
static inline uint64_t upload_held(const struct upload *u)
{
    return u->end - u->window_from;
}

/* Return the number of chunks and holes that no error has dropped. */
static inline size_t upload_valid_count(const struct upload *u)
{
    return u->failed_index < u->chunk_count ? u->failed_index : u->chunk_count;
}

/* ---- ingest/put/upload.c, ingest/put/flush.c, ingest/put/pause.c ---- */
/* End the wait of the upload's writer: 0: there is room; negative: the upload has failed. */
void upload_room_end_locked(struct upload *u, int status);
/* Fail the upload, and drop its window and the chunks from `index` on. Earlier chunks are still
 * stored, so that the owner can commit them. */
void upload_fail_locked(struct upload *u, size_t index, int status);
void upload_flush_done_job(struct vs_job *job);
/* Call `done` of a pause if no chunk is in flight any more. */
void upload_pause_finish_locked(struct upload *u);
/* Call after each step of the upload that ended: finishes the flush if everything is done. */
void upload_finish_if_done_locked(struct upload *u);
/* Count jobs that use the upload. The last one frees a freed upload. */
void upload_job_begin_locked(struct upload *u);
void upload_job_end_locked(struct upload *u);

/* ---- ingest/put/window.c ---- */
void upload_pieces_free(struct vs_list *pieces);
/* A piece with room at the end of the window; NULL: out of memory. */
struct up_piece *upload_window_tail_locked(struct upload *u);
void upload_window_drop_locked(struct upload *u);
/* Move the first `bytes` out of the window. *ret_in_place: they are one buffer that nobody else
 * uses. -ENOMEM */
int upload_window_take_locked(struct upload *u, uint64_t bytes, struct vs_list *ret_pieces,
                              bool *ret_in_place);
/* Append to the upload's list of chunks and holes. Errors: -ENOMEM, -EFBIG. */
int upload_entry_locked(struct upload *u, const struct mf_chunk *entry, uint32_t start_ms);
/* Cut where the cut plan says so. */
void upload_cut_due_locked(struct upload *u, bool must, bool final);
/* End the chunk at the end of the window, whatever the plan says. */
void upload_cut_here_locked(struct upload *u);
/* Cut the whole window, without waiting for more keyframes. */
void upload_cut_rest_locked(struct upload *u);

/* ---- ingest/put/burst.c ---- */
/* Queue the chunks that are held back. */
void upload_burst_send_locked(struct upload *u);

/* ---- ingest/put/hash.c ---- */
/* Hash the next chunks, if they are ready. */
void upload_hash_locked(struct upload *u);
void upload_hash_give_up_locked(struct upload *u);

/* ---- ingest/put/live.c ---- */
/* Make the cut plan. `look`: expect keyframes if the first bytes are those of a known container. */
void upload_plan_locked(struct upload *u, bool look);
/* Feed the demuxer; releases the lock meanwhile. Sets cut.lagging if the writer should wait. */
void upload_live_feed_locked(struct upload *u);
/* Say whether a flush need not wait for more reports of keyframes. If it must, start that wait. */
bool upload_live_done_locked(struct upload *u);
/* Stop waiting for keyframes, and cut the rest by size. */
void upload_live_stop_locked(struct upload *u);

#endif
