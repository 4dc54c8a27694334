/* Concurrent uploads reach a node in long runs, and holding chunks back never blocks an upload. */
#include "ingest/put/impl.h"
#include "ingest/put/pause.h"
#include "tests/support/upload_rig.h"

#include <semaphore.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <unistd.h>

#include <cmocka.h>

#define MIB   (1u << 20)
#define CHUNK ((uint64_t)CUT_TARGET_BYTES)

static struct upload *upload_of(struct upload_rig *rig, uint64_t ino)
{
    struct upload_config config = { .session = rig->session, .ino = ino };
    struct upload *u;

    assert_int_equal(upload_new(&u, rig->env, &config), 0);
    return u;
}

static bool is_held(struct upload *u)
{
    VS_LOCK_SCOPE(&u->env->lock);

    return !vs_list_empty(&u->burst);
}

static void await_fragments(struct upload_rig *rig, uint64_t count)
{
    while (upload_rig_fragments(rig) < count)
        usleep(1000);
}

static void finish(struct upload_rig *rig, struct upload *u, uint64_t seed)
{
    struct upload_flush f;

    assert_int_equal(upload_rig_flush(u, &f), 0);
    upload_rig_check(rig, f.chunks, f.chunk_count, seed, 0);
    upload_free(u);
}

/* ---- runs ---- */

/* Stores that count the runs which arrive at the first of them, and keep nothing. */
static struct {
    struct upload_rig *rig;
    struct chunk_store_ops ops;
    uint64_t inode;
    unsigned fragments, runs;
    struct vs_job blocker;
    sem_t unblock;
} seen;

static void put_done_job(struct vs_job *job)
{
    struct store_put *p = vs_container_of(job, struct store_put, job);

    p->done(p);
}

static void counting_put(struct chunk_store *s, struct store_put *p)
{
    if (s == seen.rig->stall[0]) {
        seen.fragments++;
        seen.runs += p->note->inode != seen.inode;
        seen.inode = p->note->inode;
    }
    p->status = 0;
    p->table_crc = *p->known_crc;
    vs_exec_run(seen.rig->store_exec, &p->job, put_done_job);
}

static void blocker_job(struct vs_job *job)
{
    (void)job;
    while (sem_wait(&seen.unblock) < 0)
        continue;
}

static void ten_uploads_reach_a_node_in_runs(void **state)
{
    enum { UPLOADS = 10 };
    const char *word = getenv("VS_SWEEP");
    const unsigned chunks = word != NULL ? 100 : 12;
    struct upload *u[UPLOADS];
    struct upload_rig rig;
    struct upload_flush f;

    (void)state;
    upload_rig_open(&rig, 5, 0, NULL);
    seen.rig = &rig;
    seen.ops = *rig.stall[0]->ops;
    seen.ops.put = counting_put;
    for (unsigned i = 0; i < 5; i++)
        rig.stall[i]->ops = &seen.ops;
    /* With one of the two threads blocked, the order does not depend on the scheduler. */
    sem_init(&seen.unblock, 0, 0);
    vs_exec_run(rig.exec, &seen.blocker, blocker_job);
    for (unsigned i = 0; i < UPLOADS; i++)
        u[i] = upload_of(&rig, 100 + i);
    for (uint64_t step = 0; step < chunks * CHUNK / MIB * UPLOADS; step++)
        assert_int_equal(upload_rig_append(u[step % UPLOADS], 1, MIB, MIB), 0);
    for (unsigned i = 0; i < UPLOADS; i++) {
        assert_int_equal(upload_rig_flush(u[i], &f), 0);
        upload_free(u[i]);
    }
    sem_post(&seen.unblock);
    upload_rig_close(&rig);
    print_message("%u fragments in %u runs\n", seen.fragments, seen.runs);
    assert_int_equal(seen.fragments, UPLOADS * chunks);
    /* Without bursts each fragment is a run. Short uploads begin and end with short runs. */
    assert_true(seen.fragments >= seen.runs * (word != NULL ? 4 : 2));
}

/* ---- what ends the wait ---- */

static void a_lone_upload_is_not_held_back(void **state)
{
    struct upload_rig rig;
    struct upload *u, *idle;

    (void)state;
    upload_rig_open(&rig, 5, 0, NULL);
    u = upload_of(&rig, 100);
    idle = upload_of(&rig, 101);
    for (uint64_t n = 1; n <= 2; n++) {
        assert_int_equal(upload_rig_append(u, 1, CHUNK + 1, MIB), 0);
        assert_false(is_held(u));
        await_fragments(&rig, 5 * n);
    }
    finish(&rig, u, 1);
    upload_free(idle);
    upload_rig_close(&rig);
}

static sem_t paused;

static void pause_done(struct upload_flush *f)
{
    (void)f;
    sem_post(&paused);
}

static void a_pause_a_quiet_writer_and_a_flush_send_what_is_held(void **state)
{
    struct upload_flush pause = { .done = pause_done };
    struct upload *a, *b, *dropped;
    struct upload_rig rig;

    (void)state;
    upload_rig_open(&rig, 5, 0, NULL);
    a = upload_of(&rig, 100);
    b = upload_of(&rig, 101);
    assert_int_equal(upload_rig_append(a, 1, CHUNK + 1, MIB), 0);
    await_fragments(&rig, 5);
    assert_int_equal(upload_rig_append(b, 2, CHUNK + 1, MIB), 0);
    assert_true(is_held(b));
    sem_init(&paused, 0, 0);
    upload_pause(b, &pause);
    while (sem_wait(&paused) < 0)
        continue;
    assert_int_equal(pause.chunk_count, 1);
    upload_resume(b, NULL);

    assert_int_equal(upload_rig_append(a, 1, CHUNK, MIB), 0);
    assert_true(is_held(a));
    upload_rig_skip_ms(&rig, 5000);
    await_fragments(&rig, 15);

    assert_int_equal(upload_rig_append(a, 1, CHUNK, MIB), 0);
    assert_int_equal(upload_rig_append(b, 2, CHUNK, MIB), 0);
    dropped = upload_of(&rig, 102);
    assert_int_equal(upload_rig_append(dropped, 3, CHUNK + 1, MIB), 0);
    assert_true(is_held(b) && is_held(dropped));
    upload_free(dropped);
    finish(&rig, b, 2);
    finish(&rig, a, 1);
    upload_rig_close(&rig);
}

/* The clock stands still, so only the lack of memory can send a burst. */
static void held_chunks_do_not_exhaust_a_small_budget(void **state)
{
    enum { UPLOADS = 3 };
    struct upload *u[UPLOADS];
    struct upload_rig rig;

    (void)state;
    upload_rig_open(&rig, 5, (size_t)16 * MIB, NULL);
    for (unsigned i = 0; i < UPLOADS; i++)
        u[i] = upload_of(&rig, 100 + i);
    for (unsigned step = 0; step < 14 * UPLOADS; step++)
        assert_int_equal(upload_rig_append(u[step % UPLOADS], step % UPLOADS, MIB, MIB), 0);
    for (unsigned i = 0; i < UPLOADS; i++)
        finish(&rig, u[i], i);
    upload_rig_close(&rig);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(ten_uploads_reach_a_node_in_runs),
        cmocka_unit_test(a_lone_upload_is_not_held_back),
        cmocka_unit_test(a_pause_a_quiet_writer_and_a_flush_send_what_is_held),
        cmocka_unit_test(held_chunks_do_not_exhaust_a_small_budget),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
