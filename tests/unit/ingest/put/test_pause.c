/* Rules of a paused upload: which chunks it lists, and that it never blocks the memory budget. */
#include "ingest/put/impl.h"
#include "ingest/put/pause.h"
#include "ingest/put/wait.h"
#include "tests/support/await.h"
#include "tests/support/upload_rig.h"
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define MIB    ((size_t)1 << 20)
#define STORES 5
#define SEED   1

static struct upload_flush pause_wait(struct upload *u)
{
    struct upload_wait w = { .flush = { .done = upload_wait_flush }, .waiter = WAITER_INIT };

    upload_pause(u, &w.flush);
    waiter_wait(&w.waiter);
    return w.flush;
}

static int status_of(struct upload *u)
{
    VS_LOCK_SCOPE(&u->env->lock);
    return u->status;
}

static void a_paused_upload_takes_bytes_and_cuts_them_when_it_resumes(void **state)
{
    struct upload_rig rig;
    struct upload_flush f;
    struct upload *u;

    (void)state;
    upload_rig_open(&rig, STORES, 64 * MIB, NULL);
    u = upload_rig_upload(&rig, "a", false, false);
    assert_int_equal(upload_rig_append(u, SEED, 5 * MIB, MIB), 0);
    f = pause_wait(u);
    assert_int_equal(f.chunk_count, 1);
    assert_int_equal(upload_rig_append(u, SEED, 8 * MIB, MIB), 0);
    assert_int_equal(u->chunk_count, 1);
    upload_resume(u, NULL);
    assert_int_equal(upload_rig_flush(u, &f), 0);
    assert_int_equal(f.chunk_count, 4);
    assert_true(f.sha_known);
    upload_rig_check(&rig, f.chunks, f.chunk_count, SEED, 0);
    upload_free(u);
    upload_rig_close(&rig);
}

static void chunks_in_flight_before_a_failed_one_are_still_stored(void **state)
{
    struct upload_rig rig;
    struct upload_flush f;
    struct upload *u;

    (void)state;
    upload_rig_open(&rig, STORES, 64 * MIB, NULL);
    u = upload_rig_upload(&rig, "a", false, false);
    for (unsigned n = 0; n < STORES; n++)
        store_stall_hold(rig.stall[n], true);
    assert_int_equal(upload_rig_append(u, SEED, 8 * MIB, MIB), 0);
    for (unsigned n = 0; n < STORES; n++) {
        store_stall_await_held(rig.stall[n], 2);
        store_stall_health(rig.stall[n], STORE_UP, 0);
    }
    (void)upload_rig_append(u, SEED, 4 * MIB, MIB); /* The error may come at once or later. */
    await_true(status_of(u) == -ENOSPC);
    for (unsigned n = 0; n < STORES; n++)
        store_stall_hold(rig.stall[n], false);
    f = pause_wait(u);
    assert_int_equal(f.status, -ENOSPC);
    assert_int_equal(f.chunk_count, 2);
    upload_rig_check(&rig, f.chunks, f.chunk_count, SEED, 0);
    upload_free(u);
    upload_rig_close(&rig);
}

static void another_upload_proceeds_while_a_paused_one_holds_the_whole_budget(void **state)
{
    struct upload_rig rig;
    struct upload_flush f;
    struct upload *paused, *other;

    (void)state;
    upload_rig_open(&rig, STORES, 8 * MIB, NULL);
    paused = upload_rig_upload(&rig, "a", false, false);
    other = upload_rig_upload(&rig, "b", false, false);
    (void)pause_wait(paused);
    assert_int_equal(upload_rig_append(paused, SEED, 9 * MIB, MIB), 0);
    assert_int_equal(upload_rig_append(other, SEED, 3 * MIB, MIB), 0);
    assert_int_equal(upload_rig_flush(other, &f), 0);
    upload_rig_check(&rig, f.chunks, f.chunk_count, SEED, 0);
    upload_free(other);
    upload_free(paused);
    upload_rig_close(&rig);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_paused_upload_takes_bytes_and_cuts_them_when_it_resumes),
        cmocka_unit_test(chunks_in_flight_before_a_failed_one_are_still_stored),
        cmocka_unit_test(another_upload_proceeds_while_a_paused_one_holds_the_whole_budget),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
