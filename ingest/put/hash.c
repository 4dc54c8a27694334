/* hash: computes the SHA-256 of a whole upload, in file order, on the executor.
 *
 * Happy path: chunks are cut in file order but coded in any order. One job at a time hashes the
 * next chunks whose bytes are in one buffer. Failure modes: with too many zeros in holes (a sparse
 * file of a terabyte) the SHA-256 is given up; the root hash over the list of chunks remains. */
#include "common/base/assert.h"
#include "ingest/put/chunk.h"

/* More than are coded between the starts of two hash jobs. Otherwise the hash would fall behind
 * until its chunks fill the memory budget, and a flush would wait for that backlog. */
#define HASH_JOB_CHUNKS_MAX 8

struct up_chunk *upload_live_chunk_locked(struct upload *u, size_t index)
{
    struct up_chunk *c;

    vs_list_each (c, &u->live, of_upload) {
        if (c->index >= index)
            return c->index == index ? c : NULL;
    }
    return NULL;
}

void upload_hash_give_up_locked(struct upload *u)
{
    struct up_chunk *c;

    if (!u->hash.known)
        return;
    u->hash.known = false;
    vs_list_each (c, &u->live, of_upload) {
        c->hashed = true;
        up_chunk_release_if_done_locked(c);
    }
}

static bool next_is_ready_locked(struct upload *u)
{
    const struct up_chunk *c;

    if (!u->hash.known || u->freed || u->status < 0 || u->hash.next == u->chunk_count)
        return false;
    c = upload_live_chunk_locked(u, u->hash.next);
    return c == NULL || c->buf != NULL;
}

/* Hash one chunk or one hole. Releases the lock meanwhile. */
static void hash_next_locked(struct upload *u)
{
    struct up_chunk *c = upload_live_chunk_locked(u, u->hash.next);
    struct pool_buf *buf = c != NULL ? pool_buf_ref(c->buf) : NULL;
    size_t from = c != NULL ? c->from : 0;
    uint64_t bytes = u->chunks[u->hash.next].bytes;

    pthread_mutex_unlock(&u->env->lock);
    if (buf != NULL)
        vs_sha_update(u->hash.sha, buf->bytes + from, bytes);
    else
        vs_sha_update_zeros(u->hash.sha, bytes);
    pool_buf_put(buf);
    pthread_mutex_lock(&u->env->lock);

    c = upload_live_chunk_locked(u, u->hash.next); /* The upload may have failed or been freed. */
    u->hash.next++;
    if (c != NULL) {
        c->hashed = true;
        up_chunk_release_if_done_locked(c);
    }
}

static void hash_job(struct vs_job *job)
{
    struct upload *u = vs_container_of(job, struct upload, hash.job);
    VS_LOCK_SCOPE(&u->env->lock);

    for (unsigned n = 0; n < HASH_JOB_CHUNKS_MAX && next_is_ready_locked(u); n++)
        hash_next_locked(u);
    u->hash.running = false;
    upload_hash_locked(u);
    upload_finish_if_done_locked(u);
    upload_job_end_locked(u);
}

void upload_hash_locked(struct upload *u)
{
    if (u->hash.running || !next_is_ready_locked(u))
        return; /* A chunk calls this function again when it is coded. */
    u->hash.running = true;
    upload_job_begin_locked(u);
    vs_exec_run(u->env->exec, &u->hash.job, hash_job);
}
