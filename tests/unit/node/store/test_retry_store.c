/* retry_store: a store that is down is closed and reopened behind one pointer. */
#include "common/base/clock.h"
#include "common/base/err.h"
#include "node/store/retry_store.h"
#include "tests/support/store_mem.h"
#include "tests/support/store_sync.h"
#include "tests/support/store_twist.h"
#include "tests/support/timing.h"
#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#define FLAPS 200

static struct vs_exec *exec;
static struct sync_store retry;
static struct chunk_store *inner; /* the store in memory that was opened last */
static _Atomic bool is_present, is_outdated, is_over;
static unsigned opens;
static pthread_mutex_t hang = PTHREAD_MUTEX_INITIALIZER; /* The disk hangs while it is locked. */

static void report_outdated(void *arg, struct store_health *h)
{
    (void)arg;
    pthread_mutex_lock(&hang);
    h->should_reopen = is_outdated;
    pthread_mutex_unlock(&hang);
}

static int open_disk(void *arg, bool is_requested, struct chunk_store **ret, char why[VS_WHY_BYTES])
{
    static const struct store_twist twist = { .healthy = report_outdated };

    (void)arg;
    (void)is_requested;
    if (!is_present)
        return vs_explain(-ENOENT, why, "no disk");
    assert_int_equal(store_mem_new(&inner, exec), 0);
    *ret = store_twist_new(inner);
    store_twist_set(*ret, &twist);
    return 0;
}

static void count_open(void *arg)
{
    (void)arg;
    opens++;
}

static int set_up(void **state)
{
    const struct retry_store_config config = { .open = open_disk,
                                               .opened = count_open,
                                               .period_ns = 3600 * VS_NS_PER_S };

    (void)state;
    opens = 0;
    is_present = is_outdated = is_over = false;
    assert_int_equal(vs_exec_start(&exec, "test", 2), 0);
    return retry_store_new(&retry.s, &config, NULL, "absent at the start");
}

static int tear_down(void **state)
{
    (void)state;
    chunk_store_stop(retry.s);
    vs_exec_stop(exec);
    return 0;
}

static struct store_health health(void)
{
    struct store_health h;

    chunk_store_health(retry.s, &h);
    return h;
}

static int put(void)
{
    const struct frag_key key = sync_key(1);

    return sync_put(&retry, &key, NULL, "x", 1);
}

static void an_absent_disk_is_down_until_it_returns(void **state)
{
    const struct frag_key key = sync_key(1);

    (void)state;
    assert_string_equal(health().why, "absent at the start");
    retry_store_check(retry.s);
    assert_string_equal(health().why, "no disk");
    assert_int_equal(put(), -VS_EDOWN);
    assert_int_equal(sync_check(&retry, &key, 1, 1), -VS_EDOWN);
    assert_int_equal(sync_del(&retry, &key), -VS_EDOWN);
    is_present = true;
    retry_store_check(retry.s);
    retry_store_check(retry.s);
    assert_int_equal(opens, 1);
    assert_int_equal(put(), 0);
}

static void an_outdated_store_serves_until_its_successor_is_open(void **state)
{
    (void)state;
    is_present = is_outdated = true;
    retry_store_check(retry.s);
    is_present = false;
    retry_store_check(retry.s);
    assert_int_equal(health().state, STORE_UP);
    is_present = true;
    retry_store_check(retry.s);
    assert_int_equal(opens, 2);
}

static void a_retired_store_stays_closed(void **state)
{
    (void)state;
    is_present = true;
    retry_store_check(retry.s);
    assert_true(retry_store_retire(retry.s, HANG_NS));
    assert_int_equal(put(), -VS_EDOWN);
    retry_store_check(retry.s);
    assert_int_equal(opens, 1);
    assert_int_equal(put(), -VS_EDOWN);
}

static void a_hung_disk_is_closed_when_it_responds(void **state)
{
    (void)state;
    is_present = true;
    retry_store_check(retry.s);
    pthread_mutex_lock(&hang);
    assert_false(retry_store_retire(retry.s, VS_NS_PER_MS));
    pthread_mutex_unlock(&hang);
    assert_true(retry_store_retire(retry.s, HANG_NS));
    assert_int_equal(put(), -VS_EDOWN);
}

static void *put_until_over(void *arg)
{
    int *unexpected = arg;

    while (!is_over) {
        int r = put();

        if (r != 0 && r != -VS_EDOWN)
            *unexpected = r;
    }
    return NULL;
}

static void requests_are_answered_while_the_disk_flaps(void **state)
{
    pthread_t writer;
    int unexpected = 0;

    (void)state;
    is_present = true;
    assert_int_equal(pthread_create(&writer, NULL, put_until_over, &unexpected), 0);
    for (unsigned i = 0; i < FLAPS; i++) {
        retry_store_check(retry.s);
        store_mem_set_down(inner, true);
    }
    is_over = true;
    pthread_join(writer, NULL);
    assert_int_equal(unexpected, 0);
    assert_int_equal(opens, FLAPS);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(an_absent_disk_is_down_until_it_returns),
        TEST(an_outdated_store_serves_until_its_successor_is_open),
        TEST(a_retired_store_stays_closed),
        TEST(a_hung_disk_is_closed_when_it_responds),
        TEST(requests_are_answered_while_the_disk_flaps),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
