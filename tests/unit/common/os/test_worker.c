/* A worker's call comes when it is due, never twice at the same time, and not after its stop. */
#include "common/os/worker.h"

#include "common/base/clock.h"
#include "common/os/thread.h"
#include "tests/support/exec_serial.h"
#include "tests/support/timing.h"

#include <errno.h>
#include <sched.h>
#include <semaphore.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stddef.h>

#include <cmocka.h>

#define STOPPERS 2
#define ROUNDS   100
#define FIRST_NS (2 * VS_NS_PER_S)
#define PAUSE_NS (10 * VS_NS_PER_S)
#define LATE_NS  (3600 * VS_NS_PER_S)

struct counted {
    struct vs_worker turn;
    unsigned calls; /* no lock: whoever stopped it sees them all */
};

static void count(struct vs_worker *p)
{
    vs_container_of(p, struct counted, turn)->calls++;
}

static void a_call_comes_first_when_told_and_then_a_pause_after_each(void **state)
{
    struct counted c = { 0 };
    struct vs_exec *exec;

    (void)state;
    assert_int_equal(vs_exec_serial_new(&exec), 0);
    vs_worker_start_on(&c.turn, exec, FIRST_NS, PAUSE_NS, count);
    vs_exec_advance(exec, FIRST_NS - 1);
    vs_exec_run_all(exec);
    assert_int_equal(c.calls, 0);
    for (unsigned n = 1; n <= 5; n++) {
        vs_exec_advance(exec, 1);
        vs_exec_run_all(exec);
        assert_int_equal(c.calls, n);
        vs_exec_advance(exec, PAUSE_NS - 1);
        vs_exec_run_all(exec);
        assert_int_equal(c.calls, n);
    }
    vs_worker_stop(&c.turn);
    vs_exec_advance(exec, 2 * PAUSE_NS);
    assert_int_equal(vs_exec_run_all(exec), 0);
    assert_int_equal(c.calls, 5);
    vs_exec_stop(exec);
}

static void a_stop_before_the_first_call_or_without_a_start_calls_nothing(void **state)
{
    struct counted never = { 0 }, early = { 0 };
    struct vs_exec *exec;

    (void)state;
    vs_worker_stop(&never.turn);
    assert_int_equal(vs_exec_serial_new(&exec), 0);
    vs_worker_start_on(&early.turn, exec, 0, PAUSE_NS, count);
    vs_worker_stop(&early.turn);
    vs_worker_stop(&early.turn); /* twice */
    vs_exec_advance(exec, LATE_NS);
    assert_int_equal(vs_exec_run_all(exec), 0);
    assert_int_equal(early.calls, 0);
    vs_exec_stop(exec);

    assert_int_equal(vs_exec_start(&exec, "turns", 1), 0);
    early = (struct counted){ 0 };
    vs_worker_start_on(&early.turn, exec, LATE_NS, PAUSE_NS, count);
    vs_worker_stop(&early.turn);
    assert_int_equal(early.calls, 0);
    vs_exec_stop(exec);
}

/* A call that waits in its middle until it is let go. */
struct held {
    struct vs_worker turn;
    sem_t entered, leave;
    atomic_uint begun, over;
};

static void hold(struct vs_worker *p)
{
    struct held *h = vs_container_of(p, struct held, turn);

    assert_int_equal(atomic_fetch_add(&h->begun, 1), atomic_load(&h->over));
    sem_post(&h->entered);
    sem_wait(&h->leave);
    atomic_fetch_add(&h->over, 1);
}

/* Stops it, and tells how many calls were over then. */
struct stopper {
    struct held *held;
    pthread_t thread;
    unsigned over;
};

static void *stop_it(void *arg)
{
    struct stopper *s = arg;

    vs_worker_stop(&s->held->turn);
    s->over = atomic_load(&s->held->over);
    return NULL;
}

static void held_open(struct held *h, struct vs_exec *exec, int64_t pause_ns)
{
    *h = (struct held){ 0 };
    sem_init(&h->entered, 0, 0);
    sem_init(&h->leave, 0, 0);
    vs_worker_start_on(&h->turn, exec, 0, pause_ns, hold);
}

static void held_close(struct held *h)
{
    sem_destroy(&h->entered);
    sem_destroy(&h->leave);
}

static void stops_from_several_threads_return_when_the_call_that_runs_has(void **state)
{
    struct vs_exec *exec;

    (void)state;
    assert_int_equal(vs_exec_start(&exec, "turns", 2), 0);
    for (unsigned round = 0; round < ROUNDS; round++) {
        struct stopper stopper[STOPPERS];
        struct held h;

        held_open(&h, exec, round % 2 == 0 ? 0 : LATE_NS); /* another would begin at once, or not */
        sem_wait(&h.entered);
        for (unsigned i = 0; i < STOPPERS; i++) {
            stopper[i] = (struct stopper){ .held = &h };
            assert_int_equal(vs_thread_start(&stopper[i].thread, stop_it, &stopper[i]), 0);
        }
        for (bool is_stopping = false; !is_stopping;) {
            pthread_mutex_lock(&h.turn.lock);
            is_stopping = h.turn.is_stopping;
            pthread_mutex_unlock(&h.turn.lock);
            sched_yield();
        }
        sem_post(&h.leave);
        for (unsigned i = 0; i < STOPPERS; i++) {
            assert_int_equal(pthread_join(stopper[i].thread, NULL), 0);
            assert_int_equal(stopper[i].over, 1);
        }
        assert_int_equal(atomic_load(&h.begun), 1);
        held_close(&h);
    }
    vs_exec_stop(exec);
}

static void a_stop_meets_calls_that_come_without_a_pause_wherever_they_are(void **state)
{
    struct vs_exec *exec;

    (void)state;
    assert_int_equal(vs_exec_start(&exec, "turns", 2), 0);
    for (unsigned round = 0; round < 5 * ROUNDS; round++) {
        struct counted c = { 0 };
        unsigned calls;

        vs_worker_start_on(&c.turn, exec, 0, 0, count);
        for (unsigned i = 0; i < round % 8; i++)
            sched_yield();
        vs_worker_stop(&c.turn);
        calls = c.calls;
        sched_yield();
        assert_int_equal(c.calls, calls);
    } /* whose stack it was is gone: a later call would show under a sanitizer */
    vs_exec_stop(exec);
}

static void a_wake_during_a_call_causes_one_more(void **state)
{
    struct vs_exec *exec;
    struct held h;

    (void)state;
    assert_int_equal(vs_exec_start(&exec, "turns", 2), 0);
    held_open(&h, exec, VS_WORKER_NEVER);
    sem_wait(&h.entered);
    vs_worker_wake(&h.turn, 0);
    vs_worker_wake(&h.turn, 0);
    sem_post(&h.leave);
    sem_wait(&h.entered);
    sem_post(&h.leave);
    vs_worker_stop(&h.turn);
    vs_worker_wake(&h.turn, 0);
    vs_exec_stop(exec);
    assert_int_equal(atomic_load(&h.over), 2);
    held_close(&h);
}

static void a_wake_only_brings_a_call_forward(void **state)
{
    struct counted c = { 0 };
    struct vs_exec *exec;

    (void)state;
    vs_worker_wake(&c.turn, 0); /* not started */
    assert_int_equal(vs_exec_serial_new(&exec), 0);
    vs_worker_start_on(&c.turn, exec, LATE_NS, VS_WORKER_NEVER, count);
    vs_worker_wake(&c.turn, FIRST_NS);
    vs_worker_wake(&c.turn, LATE_NS / 2);
    vs_exec_advance(exec, FIRST_NS);
    vs_exec_run_all(exec);
    assert_int_equal(c.calls, 1);
    vs_exec_advance(exec, 2 * LATE_NS);
    assert_int_equal(vs_exec_run_all(exec), 0);
    vs_worker_stop(&c.turn);
    vs_exec_stop(exec);
}

static void sleep_until_stopped(struct vs_worker *w)
{
    sem_post(&vs_container_of(w, struct held, turn)->entered);
    assert_false(vs_worker_sleep(w, LATE_NS));
}

static void workers_that_block_delay_no_other(void **state)
{
    static struct held all[2 * VS_EXEC_THREADS_MAX];

    (void)state;
    for (unsigned i = 0; i < 2 * VS_EXEC_THREADS_MAX; i++) {
        sem_init(&all[i].entered, 0, 0);
        vs_worker_start(&all[i].turn, "blocked", 0, 0, sleep_until_stopped);
        sem_wait(&all[i].entered);
    }
    for (unsigned i = 0; i < 2 * VS_EXEC_THREADS_MAX; i++) {
        vs_worker_stop(&all[i].turn);
        sem_destroy(&all[i].entered);
    }
}

static void run_all_workers(void)
{
    const char *busy = NULL;

    assert_int_equal(vs_workers_run(vs_now_ns(&vs_clock_system) + HANG_MS * VS_NS_PER_MS, &busy),
                     0);
}

static void a_run_of_all_skips_pauses_but_wakes_no_sleeper(void **state)
{
    struct counted periodic = { 0 }, sleeper = { 0 }, paced = { 0 }, stopped = { 0 };

    (void)state;
    vs_worker_start(&periodic.turn, "periodic", LATE_NS, LATE_NS, count);
    vs_worker_start(&sleeper.turn, "sleeper", VS_WORKER_NEVER, VS_WORKER_NEVER, count);
    vs_worker_start(&paced.turn, "paced", LATE_NS, LATE_NS, count);
    vs_worker_start(&stopped.turn, "stopped", LATE_NS, LATE_NS, count);
    vs_worker_keep_pace(&paced.turn);
    vs_worker_stop(&stopped.turn);
    run_all_workers();
    assert_int_equal(periodic.calls, 1);
    run_all_workers();
    assert_int_equal(periodic.calls, 2);
    assert_int_equal(sleeper.calls + paced.calls + stopped.calls, 0);
    vs_worker_stop(&periodic.turn);
    vs_worker_stop(&sleeper.turn);
    vs_worker_stop(&paced.turn);
}

struct stepper {
    struct vs_worker turn;
    unsigned steps_left;
    struct vs_worker *successor; /* woken by the last step */
};

static void step(struct vs_worker *w)
{
    struct stepper *s = vs_container_of(w, struct stepper, turn);

    w->pause_ns = --s->steps_left > 0 ? VS_NS_PER_MS : VS_WORKER_NEVER;
    if (s->steps_left == 0)
        vs_worker_wake(s->successor, VS_WORKER_SOON_NS / 2);
}

static void a_run_of_all_waits_for_further_steps_and_woken_workers(void **state)
{
    struct counted successor = { 0 };
    struct stepper s = { .steps_left = ROUNDS, .successor = &successor.turn };

    (void)state;
    vs_worker_start(&successor.turn, "successor", VS_WORKER_NEVER, VS_WORKER_NEVER, count);
    vs_worker_start(&s.turn, "stepper", LATE_NS, LATE_NS, step);
    run_all_workers();
    assert_int_equal(s.steps_left, 0);
    assert_int_equal(successor.calls, 1);
    vs_worker_stop(&s.turn);
    vs_worker_stop(&successor.turn);
}

static void rest_with_work_left(struct vs_worker *w)
{
    w->has_work_left = true;
}

static void a_run_of_all_waits_for_a_worker_that_rests(void **state)
{
    struct vs_worker resting = { 0 };
    const char *busy = NULL;

    (void)state;
    vs_worker_start(&resting, "resting", LATE_NS, LATE_NS, rest_with_work_left);
    assert_int_equal(vs_workers_run(vs_now_ns(&vs_clock_system) + VS_WORKER_SOON_NS, &busy),
                     -ETIMEDOUT);
    vs_worker_stop(&resting);
}

static void a_run_of_all_names_the_worker_that_stays_busy(void **state)
{
    struct counted restless = { 0 };
    const char *busy = NULL;

    (void)state;
    vs_worker_start(&restless.turn, "restless", LATE_NS, VS_NS_PER_MS, count);
    assert_int_equal(vs_workers_run(vs_now_ns(&vs_clock_system), &busy), -ETIMEDOUT);
    assert_string_equal(busy, "restless");
    vs_worker_stop(&restless.turn);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_call_comes_first_when_told_and_then_a_pause_after_each),
        cmocka_unit_test(a_stop_before_the_first_call_or_without_a_start_calls_nothing),
        cmocka_unit_test(stops_from_several_threads_return_when_the_call_that_runs_has),
        cmocka_unit_test(a_stop_meets_calls_that_come_without_a_pause_wherever_they_are),
        cmocka_unit_test(a_wake_during_a_call_causes_one_more),
        cmocka_unit_test(a_wake_only_brings_a_call_forward),
        cmocka_unit_test(workers_that_block_delay_no_other),
        cmocka_unit_test(a_run_of_all_skips_pauses_but_wakes_no_sleeper),
        cmocka_unit_test(a_run_of_all_waits_for_further_steps_and_woken_workers),
        cmocka_unit_test(a_run_of_all_waits_for_a_worker_that_rests),
        cmocka_unit_test(a_run_of_all_names_the_worker_that_stays_busy),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
