/* wait: the calls of ingest/put/upload.h for threads that may wait: each returns when it is done.
 *
 * Errors are those of the calls. Do not use on a thread that runs completions. */
#ifndef VS_INGEST_PUT_WAIT_H
#define VS_INGEST_PUT_WAIT_H

#include "common/base/assert.h"
#include "common/os/waiter.h"
#include "ingest/put/upload.h"

struct upload_wait {
    union {
        struct upload_room room;
        struct upload_flush flush;
        struct manifest_write manifest;
    };
    struct waiter waiter;
};

static inline void upload_wait_room(struct upload_room *room)
{
    waiter_wake(&vs_container_of(room, struct upload_wait, room)->waiter);
}

static inline void upload_wait_flush(struct upload_flush *flush)
{
    waiter_wake(&vs_container_of(flush, struct upload_wait, flush)->waiter);
}

static inline void upload_wait_manifest(struct manifest_write *manifest)
{
    waiter_wake(&vs_container_of(manifest, struct upload_wait, manifest)->waiter);
}

/* Append bytes and wait until there is room for more. `lock`, which may be NULL, is held while the
 * bytes are taken, but not while waiting for room. */
static inline int upload_append_wait(struct upload *u, const void *bytes, size_t len,
                                     pthread_mutex_t *lock)
{
    struct upload_wait w = { .room = { .done = upload_wait_room }, .waiter = WAITER_INIT };
    int r;

    if (lock != NULL)
        pthread_mutex_lock(lock);
    r = upload_append(u, bytes, len, &w.room);
    if (lock != NULL)
        pthread_mutex_unlock(lock);
    if (r != 1)
        return r;
    waiter_wait(&w.waiter);
    return w.room.status;
}

static inline int upload_flush_wait(struct upload *u, struct upload_flush *ret)
{
    struct upload_wait w = { .flush = { .done = upload_wait_flush }, .waiter = WAITER_INIT };

    upload_flush(u, &w.flush);
    waiter_wait(&w.waiter);
    *ret = w.flush;
    return ret->status;
}

/* Before its first upload: reserve each id by itself, after it is requested. The session may then
 * be used only by one upload_chunk_wait() at a time, for NS_SESSION_RANGES_MAX chunks in all. */
void upload_session_set_single_ids(struct upload_session *s);

/* Store 1 byte to 8 MiB as exactly one chunk. `form` may be NULL. *ret_stored: the size of all its
 * fragments together. */
static inline int upload_chunk_wait(struct upload_env *env, struct upload_config config,
                                    const struct vs_form *form, const struct vs_buf *bytes,
                                    struct mf_chunk *ret, uint64_t *ret_stored)
{
    struct upload_flush flush;
    struct upload *u = NULL;
    int r;

    config.is_one_chunk = true;
    r = upload_new(&u, env, &config);
    if (r == 0 && form != NULL)
        upload_set_form(u, form);
    if (r == 0)
        r = upload_append_wait(u, bytes->data, bytes->len, NULL);
    if (r == 0)
        r = upload_flush_wait(u, &flush);
    if (r == 0) {
        VS_ASSERT(flush.chunk_count == 1);
        *ret = flush.chunks[0];
        *ret_stored = flush.stored_bytes;
    }
    upload_free(u);
    return r;
}

/* Write a manifest and wait for it. The caller fills in `m` as for manifest_write(), except
 * `done`. */
static inline int manifest_write_wait(struct upload_env *env, struct manifest_write *m)
{
    struct upload_wait w = { .manifest = *m, .waiter = WAITER_INIT };

    w.manifest.done = upload_wait_manifest;
    manifest_write(env, &w.manifest);
    waiter_wait(&w.waiter);
    *m = w.manifest;
    return m->status;
}

#endif
