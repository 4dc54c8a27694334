/* The hash of a whole upload, and how it shares the executor with coding and with other jobs. */
#include "ingest/put/chunk.h"
#include "tests/support/upload_rig.h"

#include <semaphore.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>

#include <cmocka.h>

#define CHUNKS 12

/* Occupies a thread of the executor until it is released. */
struct blocker {
    struct vs_job job;
    sem_t release;
};

static void block_job(struct vs_job *job)
{
    sem_wait(&vs_container_of(job, struct blocker, job)->release);
}

/* Passes through the executor's queue again and again until all chunks are hashed. */
struct observer {
    struct vs_job job;
    struct upload *upload;
    size_t coded;
    size_t coded_per_turn_max; /* most chunks that were coded while it was queued */
    size_t backlog_max;        /* most chunks that were coded and not yet hashed */
    sem_t done;
};

static void observe_job(struct vs_job *job)
{
    struct observer *o = vs_container_of(job, struct observer, job);
    struct upload *u = o->upload;
    const struct up_chunk *c;
    size_t coded;
    VS_LOCK_SCOPE(&u->env->lock);

    coded = u->hash.next;
    vs_list_each (c, &u->live, of_upload)
        coded += c->buf != NULL && !c->hashed;
    if (coded - o->coded > o->coded_per_turn_max)
        o->coded_per_turn_max = coded - o->coded;
    if (coded - u->hash.next > o->backlog_max)
        o->backlog_max = coded - u->hash.next;
    o->coded = coded;
    if (u->hash.next < CHUNKS)
        vs_exec_submit(u->env->exec, job);
    else
        sem_post(&o->done);
}

static void assert_hash_of_source(const struct upload_flush *f, uint64_t seed, size_t bytes)
{
    uint8_t *source = malloc(bytes);
    uint8_t digest[VS_SHA256_BYTES];

    assert_non_null(source);
    upload_rig_fill(source, seed, 0, bytes);
    vs_sha256(source, bytes, digest);
    free(source);
    assert_true(f->sha_known);
    assert_memory_equal(f->sha256, digest, sizeof(digest));
}

/* All chunks are cut while both threads are blocked. One thread then runs the jobs in order. */
static void a_fast_writer_delays_neither_the_hash_nor_other_jobs(void **state)
{
    const size_t bytes = (size_t)CHUNKS * CUT_TARGET_BYTES + 1;
    struct observer o = { 0 };
    struct blocker threads[2];
    struct upload_rig rig;
    struct upload_flush f;

    (void)state;
    upload_rig_open(&rig, 5, 0, NULL);
    for (unsigned i = 0; i < 2; i++) {
        sem_init(&threads[i].release, 0, 0);
        vs_exec_run(rig.exec, &threads[i].job, block_job);
    }
    o.upload = upload_rig_upload(&rig, "video", false, false);
    assert_int_equal(upload_rig_append(o.upload, 1, bytes, 1u << 20), 0);
    sem_init(&o.done, 0, 0);
    vs_exec_run(rig.exec, &o.job, observe_job);
    sem_post(&threads[0].release);
    sem_wait(&o.done);
    sem_post(&threads[1].release);

    assert_int_equal(upload_rig_flush(o.upload, &f), 0);
    assert_hash_of_source(&f, 1, bytes);
    upload_free(o.upload);
    upload_rig_close(&rig);
    assert_in_range(o.coded_per_turn_max, 1, UPLOAD_CODE_QUEUE_MAX);
    assert_in_range(o.backlog_max, 1, UPLOAD_CODE_QUEUE_MAX);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_fast_writer_delays_neither_the_hash_nor_other_jobs),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
