/* timed_call: a caller can leave a call that hangs, and such calls do not pile up. */
#include "common/base/list.h"
#include "common/os/timed_call.h"
#include "common/os/waiter.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

struct task {
    struct timed_call call;
    struct waiter gate;
    unsigned runs, discards;
};

static void task_run(struct timed_call *c)
{
    struct task *t = vs_container_of(c, struct task, call);

    waiter_wait(&t->gate);
    t->runs++;
}

static void task_discard(struct timed_call *c)
{
    vs_container_of(c, struct task, call)->discards++;
}

#define TASK                                                                                       \
    {                                                                                              \
        .call = { .run = task_run, .discard = task_discard }, .gate = WAITER_INIT                  \
    }

static void a_call_that_returns_belongs_to_its_caller(void **state)
{
    struct timed_calls group = { .running = 0 };
    struct task t = TASK;

    (void)state;
    timed_call_start(&group, &t.call, 1);
    waiter_wake(&t.gate);
    assert_true(timed_call_wait(&t.call, INT64_MAX));
    assert_int_equal(t.runs, 1);
    assert_int_equal(t.discards, 0);
}

static void abandoned_calls_are_limited_and_free_themselves(void **state)
{
    struct timed_calls group = { .running = 0 };
    struct task hung = TASK, refused = TASK;

    (void)state;
    timed_call_start(&group, &hung.call, 1);
    assert_false(timed_call_wait(&hung.call, 0));
    timed_call_start(&group, &refused.call, 1);
    assert_false(timed_call_wait(&refused.call, INT64_MAX));
    assert_int_equal(refused.runs, 0);
    assert_int_equal(refused.discards, 1);
    waiter_wake(&hung.gate);
    timed_calls_end(&group);
    assert_int_equal(hung.runs, 1);
    assert_int_equal(hung.discards, 1);
    assert_int_equal(group.abandoned, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_call_that_returns_belongs_to_its_caller),
        cmocka_unit_test(abandoned_calls_are_limited_and_free_themselves),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
