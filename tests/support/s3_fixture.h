/* s3_fixture: a store in the bucket of a server that fails on command, on a clock that the test
 * advances. */
#ifndef VS_TESTS_S3_FIXTURE_H
#define VS_TESTS_S3_FIXTURE_H

#include "common/base/assert.h"
#include "common/base/clock.h"
#include "common/base/err.h"
#include "node/s3/s3_store.h"
#include "node/store/store_cost.h"
#include "tests/support/await.h"
#include "tests/support/manual_clock.h"
#include "tests/support/s3_rig.h"
#include "tests/support/store_sync.h"

#include <semaphore.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#define BYTES      200000
#define PATIENT_MS (3 * HANG_MS) /* an exchange gets a third */
#define RARELY_MS  3600000       /* no look takes a fault that is meant for a request */

struct fixture {
    struct sync_store ss;
    struct s3_rig s3;
    struct manual_clock clock;
};

static const struct vs_id cluster = { { 1 } }, node = { { 2 } };

/* The store orders listings and puts by their times, so no two readings are the same. */
static inline int64_t ticking_now_ns(const struct vs_clock *c)
{
    return vs_container_of(c, struct manual_clock, clock)->now_ns++;
}

static inline void fixture_open_with(struct fixture *f, unsigned timeout_ms, unsigned look_ms,
                                     const struct vs_clock *clock)
{
    const struct s3_store_config config = { .place = f->s3.place,
                                            .cluster = cluster,
                                            .store = node,
                                            .get_timeout_ms = timeout_ms,
                                            .put_timeout_ms = timeout_ms,
                                            .look_ms = look_ms,
                                            .clock = clock };
    char why[VS_WHY_BYTES];

    chunk_store_stop(f->ss.s);
    VS_ASSERT(s3_store_open(&f->ss.s, &config, why) == 0);
}

static inline void fixture_open(struct fixture *f, unsigned timeout_ms)
{
    fixture_open_with(f, timeout_ms, RARELY_MS, &f->clock.clock);
}

static inline struct store_health health(struct fixture *f)
{
    struct store_health h;

    chunk_store_health(f->ss.s, &h);
    return h;
}

/* Wait for the first look and the first listing. After these the store sends nothing by itself. */
static inline void await_settled(struct fixture *f)
{
    await_true(health(f).state == STORE_UP && !health(f).is_unlisted);
}

static inline int setup(void **state)
{
    struct fixture *f = calloc(1, sizeof(*f));
    char why[VS_WHY_BYTES];

    VS_ASSERT(f != NULL);
    unsetenv("S3_ENDPOINT"); /* These rules need a server that fails when it is told to. */
    s3_rig_start(&f->s3);
    VS_ASSERT(s3_store_format(f->s3.place, &cluster, &node, why) == 0);
    manual_clock_init(&f->clock);
    f->clock.clock.now_ns = ticking_now_ns;
    fixture_open(f, PATIENT_MS);
    await_settled(f);
    *state = f;
    return 0;
}

static inline int teardown(void **state)
{
    struct fixture *f = *state;

    chunk_store_stop(f->ss.s);
    s3_rig_stop(&f->s3);
    free(f);
    return 0;
}

static inline int put(struct fixture *f, uint64_t n)
{
    struct frag_key key = sync_key(n);
    uint8_t *data = sync_bytes(n, BYTES);
    int r = sync_put(&f->ss, &key, NULL, data, BYTES);

    free(data);
    return r;
}

static inline int check(struct fixture *f, uint64_t n)
{
    struct frag_key key = sync_key(n);

    return sync_check(&f->ss, &key, n, BYTES);
}

/* Wait until the store is in this state, with this word in its sentence. */
static inline void wait_for(struct fixture *f, enum store_state state, const char *word)
{
    int64_t until_ns = vs_now_ns(&vs_clock_system) + HANG_NS;
    struct store_health h;

    do {
        chunk_store_health_wait(f->ss.s, chunk_store_health_ask(f->ss.s), until_ns);
        chunk_store_health(f->ss.s, &h);
        if (h.state == state && strstr(h.why, word) != NULL)
            return;
        usleep(1000);
    } while (vs_now_ns(&vs_clock_system) < until_ns);
    fail_msg("state %d instead of %d: %s", (int)h.state, (int)state, h.why);
}

/* Ask for a look, and let a second pass unless the store is down already. */
static inline bool is_down_or_ages(struct fixture *f)
{
    if (health(f).state == STORE_DOWN)
        return true;
    (void)chunk_store_health_ask(f->ss.s);
    f->clock.now_ns += VS_NS_PER_S;
    return false;
}

#endif
