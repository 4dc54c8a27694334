/* The HTTP client without memory. */
#include "common/base/clock.h"
#include "common/base/err.h"
#include "common/http/client.h"
#include "tests/support/http_rig.h"
#include "tests/support/timing.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#if !defined(__SANITIZE_ADDRESS__) && !defined(__SANITIZE_THREAD__)

/* The allocator of this program: while it is empty, only spared threads get memory. */
static atomic_bool empty;
static __thread bool spared;

void *__libc_malloc(size_t size);
void *__libc_calloc(size_t count, size_t size);

static void *refuse(void)
{
    errno = ENOMEM;
    return NULL;
}

void *malloc(size_t size)
{
    return atomic_load(&empty) && !spared ? refuse() : __libc_malloc(size);
}

void *calloc(size_t count, size_t size)
{
    return atomic_load(&empty) && !spared ? refuse() : __libc_calloc(count, size);
}

static void do_nothing(struct vs_job *job)
{
    (void)job;
}

static void without_memory_for_a_connection_the_answer_comes_at_once(void **state)
{
    static struct vs_job timer = { .fn = do_nothing };
    enum { CALLS = 10 }; /* the thread may be awake by chance for one of them */
    struct http_rig *f = *state;

    http_rig_serve(f, http_answer_ok, NULL);
    /* The timer keeps a thread of the executor alive; none could start without memory. */
    vs_exec_after(f->exec, &timer, HANG_NS);
    spared = true;
    for (unsigned i = 0; i <= CALLS; i++) {
        int64_t began_ns = vs_now_ns(&vs_clock_system);
        struct http_call *c = http_call_new();

        c->r.timeout_ms = HTTP_CLIENT_TIMEOUT_MS_MAX; /* to wait for it would be a hang */
        atomic_store(&empty, i < CALLS);
        assert_int_equal(http_call_run(f, c), i < CALLS ? -ENOMEM : 0);
        assert_timely(vs_now_ns(&vs_clock_system) - began_ns <= 10 * VS_NS_PER_S);
        http_call_free(c);
    }
}

#else

static void without_memory_for_a_connection_the_answer_comes_at_once(void **state)
{
    (void)state;
    print_message("the sanitizer's allocator cannot be replaced\n");
    skip();
}

#endif

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(without_memory_for_a_connection_the_answer_comes_at_once,
                                        http_rig_setup, http_rig_teardown),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
