/* The journal learns that an epoch is open, also when memory was short for a moment. */
#include "meta/names/read.h"
#include "meta/replica/replica_impl.h"
#include "tests/support/timing.h"
#include "tests/support/trio.h"
#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include <cmocka.h>

static atomic_bool fails_next; /* the next request that a thread that moves a replica allocates */

#if !defined(__SANITIZE_ADDRESS__) && !defined(__SANITIZE_THREAD__) /* they bring their own */

void *__libc_malloc(size_t size);
void *__libc_calloc(size_t count, size_t size);

/* Not the few bytes that glibc needs when a thread first uses RocksDB: without them the process
 * ends. */
static bool fails(size_t size)
{
    char name[16] = "";

    return fails_next && size > sizeof(struct meta_req) &&
           pthread_getname_np(pthread_self(), name, sizeof(name)) == 0 &&
           strncmp(name, "vs-membership", 13) == 0 && atomic_exchange(&fails_next, false);
}

void *malloc(size_t size)
{
    return __libc_malloc(size);
}

void *calloc(size_t count, size_t size)
{
    return fails(size) ? NULL : __libc_calloc(count, size);
}

#endif

/* The namespace of one that votes says so of the epoch. */
static bool is_recorded(struct trio *t, uint32_t pid, uint64_t epoch)
{
    struct ns_members known;

    return ns_read_members(t->replica[pid - 1]->ns, &known) == 0 && known.is_open &&
           known.set.epoch == epoch;
}

static void an_open_epoch_is_recorded_after_a_failed_allocation(void **state)
{
    const struct timespec pause = { 0, 10 * VS_NS_PER_MS };
    struct trio *t = trio_new(3, true);
    int64_t end;

    (void)state;
    trio_leader(t, 0);
    trio_stop(t, 2);
    trio_wipe(t, 2);
    assert_int_equal(trio_join(t, 4, 2, NULL, NULL), 0);
    trio_leader(t, 0); /* it begins to tell MEMBERSHIP_RECORD_NS later */
    fails_next = true;
    end = vs_now_ns(&vs_clock_system) + HANG_NS;
    while (!is_recorded(t, 4, 2) && vs_now_ns(&vs_clock_system) < end)
        nanosleep(&pause, NULL);
    fails_next = false; /* it may not have been needed, if this thread came late */
    assert_true(is_recorded(t, 4, 2));
    trio_free(t);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_open_epoch_is_recorded_after_a_failed_allocation),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
