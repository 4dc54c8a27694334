/* What a read logs about fragments that it does not find. */
#include "common/base/err.h"
#include "common/base/log.h"
#include "common/os/waiter.h"
#include "sched/fetch/fetch.h"
#include "tests/support/chunk_rig.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#define BYTES 300000

struct fetching {
    struct chunk_fetch fetch;
    struct waiter waiter;
};

static _Atomic unsigned missing_lines;

static bool count_missing(const char *line, size_t len)
{
    missing_lines += memmem(line, len, "No such file", strlen("No such file")) != NULL;
    return true;
}

static void fetch_done(struct chunk_fetch *fetch)
{
    waiter_wake(&vs_container_of(fetch, struct fetching, fetch)->waiter);
}

/* Fetch a chunk whose first `absent` fragments are not where the cached placement says. Returns the
 * number of warnings about them. */
static unsigned warnings_of_fetch(struct chunk_rig *f, unsigned absent, bool has_moved)
{
    unsigned c = chunk_rig_write(f, BYTES, rs32);
    struct place_value v = chunk_rig_place(f, c);
    struct fetching w = { .fetch = { .env = chunk_reader_env(f->reader),
                                     .chunk = f->at[c].chunk,
                                     .bytes = BYTES,
                                     .done = fetch_done },
                          .waiter = WAITER_INIT };

    v.generation = 2;
    for (unsigned i = 0; i < absent; i++)
        v.frag[i].generation = 2;
    if (has_moved)
        chunk_rig_rewrite(f, c, rs32, 3);
    else
        chunk_rig_set_place(f, c, &v);
    place_cache_put(w.fetch.env->places, &f->at[c].chunk.id, &v);
    missing_lines = 0;
    vs_log_set_queue(count_missing);
    chunk_fetch_start(&w.fetch);
    waiter_wait(&w.waiter);
    pool_buf_put(w.fetch.mem);
    chunk_rig_fresh_reader(f); /* This waits until the placement has been checked. */
    vs_log_set_queue(NULL);
    assert_int_equal(w.fetch.status, has_moved || absent <= 2 ? 0 : -VS_ELOST);
    return missing_lines;
}

static void a_fragment_is_logged_as_missing_only_if_it_has_not_moved(void **state)
{
    for (unsigned absent = 1; absent <= 5; absent++) {
        assert_int_equal(warnings_of_fetch(*state, absent, true), 0);
        assert_true(warnings_of_fetch(*state, absent, false) >= 1);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CHUNK_TEST(a_fragment_is_logged_as_missing_only_if_it_has_not_moved),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
