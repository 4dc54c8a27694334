/* commit: the state of one commit. fs/mount/write/rewrite.c makes a list of stored chunks from the
 * layers of a write state, and fs/mount/write/commit.c makes one journal entry from that list.
 *
 * Threads: only the owner of the write state. */
#ifndef VS_FS_MOUNT_WRITE_COMMIT_H
#define VS_FS_MOUNT_WRITE_COMMIT_H

#include "fs/mount/write/parts.h"

#define COMMIT_RUNS_IN_FLIGHT 8 /* rewritten runs that are made durable at the same time */

/* A chunk of the file before this commit, from the base or the tail. The file uses its bytes
 * [c.offset, end). */
struct commit_chunk {
    struct mf_chunk c;
    uint64_t end;
    uint32_t start_ms; /* UINT32_MAX when unknown */
    /* whether it must be stored again, because it is truncated, or staged bytes or zeros hide a
     * part of it */
    bool dirty;
};

struct commit_flush {
    struct upload_flush flush;
    struct waiter waiter;
    bool started, done;
};

/* Consecutive dirty chunks [first, last), which one upload stores again. */
struct commit_run {
    size_t first, last;
    /* It is freed once it is durable, so that a long commit needs little memory. */
    struct upload *upload;
    struct commit_flush flush;
    struct mf_chunk *chunks; /* the new chunks of this run */
    uint32_t *start_ms;
    size_t chunk_count;
    bool sha_known;
    uint8_t sha256[VS_SHA256_BYTES];
};

struct repack;

struct commit {
    struct vsfs *fs;
    struct inode *inode;
    struct wfile *w;
    enum wfile_flush how;
    uint64_t size; /* of the file after this commit */
    /* Not NULL: the whole file is stored again with unchanged bytes (fs/mount/write/repack.h). */
    struct repack *repack;
    /* A partial commit (fs/mount/write/partial.c) pauses the tail instead of flushing it. */
    bool is_partial, is_paused;
    bool is_rescue;      /* The writer gets an error, and this keeps what was stored before. */
    bool has_only_added; /* the new value of that field of the write state */
    uint64_t seal_ns;    /* the same */
    bool keeps_tail;     /* whether the tail continues after the commit */
    bool
        ignores_staged; /* whether staged bytes and zeros are left out, so that nothing is stored */
    uint64_t placed_end; /* partial: end of the base and the durable chunks of the tail */
    uint64_t stream_end; /* partial: end of the tail when the commit began */
    struct upload_session *next_session; /* for a tail that continues */

    struct commit_flush tail;
    size_t tail_first;        /* first chunk in `tail` that no checkpoint has added to the base */
    struct commit_chunk *old; /* the file before this commit, in order */
    size_t old_count;
    struct commit_run *runs;
    size_t run_count;
    struct mf_chunk *chunks; /* the file after this commit, in order */
    uint32_t *start_ms;      /* one for each entry of `chunks` */
    size_t chunk_count;
    const uint8_t *sha; /* hash of the whole file, or NULL */

    struct manifest_write manifest;
    uint8_t *inline_bytes;
    struct vs_id *released;
    size_t released_count, released_cap;
    struct ns_new_content content;
    struct ns_answer answer;
    /* whether the last name was removed, so that nothing was committed and the write state stays */
    bool unlinked;
    bool entry_sent, applied;
};

/* ---- functions of fs/mount/write/commit.c ---- */
/* Make the content and the journal entry, and continue the write state on the new version. */
int commit_run_all(struct commit *c);
/* Store all bytes and the manifest, and set c->content. */
int commit_make_content(struct commit *c);
/* One entry can release NS_RELEASED_MAX chunks. Release the remaining ones with further SWAPs to
 * the same content. */
void commit_release_rest(struct commit *c);
/* Note that the metadata has a file that was provisional. The caller holds inode->names. */
void commit_created(struct vsfs *fs, struct inode *i, const struct ns_attr *attr);

/* ---- functions of fs/mount/write/restart.c ---- */
void wfile_save_owned(struct inode *i, struct wfile *w); /* wfile_save() for the owner */

/* ---- functions of fs/mount/write/partial.c ---- */
/* Free the commit, and resume the tail unless the commit has freed it. */
void partial_end(struct commit *c);
/* Make the committed version the base of a tail that continues. Takes the reference to `base`. */
void commit_continue_tail(struct commit *c, struct content *base);

/* ---- functions of fs/mount/write/rewrite.c ---- */
void commit_pause_tail(struct commit *c);
/* Wait until c->tail lists the durable chunks of the tail. Returns the error of the tail. */
int commit_tail_wait(struct commit *c);
/* Make all bytes durable, and set chunks, start_ms and sha. */
int commit_chunks(struct commit *c);
/* Wait for running flushes, and free everything that this commit has allocated. If it was not
 * applied, the ids that it has stored are given up. */
void commit_close(struct commit *c);

#endif
