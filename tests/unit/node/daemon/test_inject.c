/* Faults that a node makes on purpose, as its clients meet them. */
#include "common/base/clock.h"
#include "common/base/err.h"
#include "tests/support/await.h"
#include "tests/support/node_rig.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include <cmocka.h>

#define BYTES 100000

static unsigned waiting(struct node_rig *rig)
{
    struct inject_state s;

    inject_state(rig->node.inject, &s);
    return s.waiting;
}

static void await_waiting(struct node_rig *rig, unsigned count)
{
    await_true(waiting(rig) == count);
}

/* Begin a GET of fragment 1; its answer is to be read. */
static int get_begin(struct node_rig *rig)
{
    int fd = raw_connect(rig->port, 0);
    char key[FRAG_KEY_TEXT_BYTES];

    node_rig_key(1, key);
    raw_say(fd, "GET /chunk/%s HTTP/1.1\r\nHost: h\r\n\r\n", key);
    return fd;
}

static int get_end(int fd)
{
    struct raw_answer a;
    int status;

    raw_read(fd, false, &a);
    status = a.status;
    raw_answer_close(&a);
    close(fd);
    return status;
}

static int64_t since_ms(int64_t began_ns)
{
    return (vs_now_ns(&vs_clock_system) - began_ns) / VS_NS_PER_MS;
}

/* There are at most 32 threads. */
static void delayed_requests_block_no_thread(void **state)
{
    struct node_rig *rig = *state;
    int fds[NODE_RIG_WAITING_MAX];
    int64_t began_ns;

    assert_int_equal(node_rig_put(rig, 1, BYTES), 201);
    assert_int_equal(node_rig_faults(rig, "{\"delay\":{\"ms\":600000}}", NULL), 200);
    for (unsigned i = 0; i < NODE_RIG_WAITING_MAX; i++)
        fds[i] = get_begin(rig);
    await_waiting(rig, NODE_RIG_WAITING_MAX);
    assert_int_equal(get_end(get_begin(rig)), 0); /* one too many */
    began_ns = vs_now_ns(&vs_clock_system);
    assert_int_equal(node_rig_faults(rig, "{\"delay\":{\"ms\":100}}", NULL), 200);
    for (unsigned i = 0; i < NODE_RIG_WAITING_MAX; i++)
        assert_int_equal(get_end(fds[i]), 200); /* another plan lets them go on */
    assert_int_equal(get_end(get_begin(rig)), 200);
    assert_true(since_ms(began_ns) >= 100);
}

/* A seed by which the first request waits for long, and the second hardly. */
static uint64_t seed_long_short(struct inject_plan *p)
{
    for (p->seed = 0;; p->seed++)
        if (inject_decide(p, 0, 0).due_ns > 2 * HANG_NS &&
            inject_decide(p, 1, 0).due_ns < VS_NS_PER_S / 10)
            return p->seed;
}

static void a_shorter_delay_overtakes_a_longer_one(void **state)
{
    struct node_rig *rig = *state;
    struct inject_plan plan = { .profile = "custom" };
    int fd;

    plan.rules[INJECT_DELAY] = (struct inject_rule){
        .percent = 100, .amount = 1, .jitter_ms = INJECT_DELAY_MS_MAX, .until_ns = INT64_MAX
    };
    plan.seed = seed_long_short(&plan);
    assert_int_equal(node_rig_put(rig, 1, BYTES), 201);
    inject_set_plan(rig->node.inject, &plan);
    fd = get_begin(rig);
    await_waiting(rig, 1);
    assert_int_equal(get_end(get_begin(rig)), 200);
    await_waiting(rig, 1);
    inject_end(rig->node.inject);
    assert_int_equal(get_end(fd), 200);
}

static void a_hung_request_is_answered_when_the_fault_ends(void **state)
{
    struct node_rig *rig = *state;
    int64_t began_ns;
    int fd;

    assert_int_equal(node_rig_put(rig, 1, BYTES), 201);
    assert_int_equal(node_rig_faults(rig, "{\"hang\":{}}", NULL), 200);
    fd = get_begin(rig);
    await_waiting(rig, 1);
    assert_int_equal(node_rig_faults(rig, "{\"profile\":\"normal\"}", NULL), 200);
    assert_int_equal(get_end(fd), 200);
    began_ns = vs_now_ns(&vs_clock_system);
    assert_int_equal(node_rig_faults(rig, "{\"hang\":{\"seconds\":1}}", NULL), 200);
    assert_int_equal(get_end(get_begin(rig)), 200);
    assert_true(since_ms(began_ns) >= 1000);
}

static void a_hung_request_is_dropped_when_its_client_hangs_up(void **state)
{
    struct node_rig *rig = *state;

    assert_int_equal(node_rig_put(rig, 1, BYTES), 201);
    assert_int_equal(node_rig_faults(rig, "{\"hang\":{}}", NULL), 200);
    for (unsigned i = 0; i < 3 * NODE_RIG_WAITING_MAX; i++) {
        int fd = get_begin(rig);

        await_waiting(rig, 1);
        close(fd);
        await_waiting(rig, 0);
    }
    await_true(node_rig_in_flight(rig) == 0);
}

static void a_stopping_node_answers_what_hangs(void **state)
{
    struct node_rig *rig = *state;
    int fd;

    assert_int_equal(node_rig_put(rig, 1, BYTES), 201);
    assert_int_equal(node_rig_faults(rig, "{\"hang\":{}}", NULL), 200);
    fd = get_begin(rig);
    await_waiting(rig, 1);
    inject_end(rig->node.inject);
    assert_int_equal(get_end(fd), 200);
    assert_int_equal(get_end(get_begin(rig)), 200); /* no faults any more */
}

static void a_refused_request_has_no_answer(void **state)
{
    struct node_rig *rig = *state;

    assert_int_equal(node_rig_put(rig, 1, BYTES), 201);
    assert_int_equal(node_rig_faults(rig, "{\"profile\":\"failure\"}", NULL), 200);
    for (unsigned i = 0; i < 10; i++)
        assert_int_equal(get_end(get_begin(rig)), 0);
    assert_int_equal(node_rig_put(rig, 2, BYTES), 0);
    assert_int_equal(raw_ask(rig->port, NULL, "GET /list HTTP/1.1\r\nHost: h\r\n\r\n"), 0);
    assert_int_equal(node_rig_faults(rig, "{}", NULL), 200);
    assert_int_equal(node_rig_get(rig, 2, "", NULL), 404); /* it was not stored */
}

static unsigned wrong_bytes(struct node_rig *rig, const char *range, uint32_t first, uint32_t bytes)
{
    uint8_t *data = sync_bytes(1, BYTES);
    struct raw_answer a;
    unsigned wrong = 0;

    assert_true(node_rig_get(rig, 1, range, &a) >= 200);
    assert_int_equal(a.body_bytes, bytes);
    for (uint32_t i = 0; i < bytes; i++)
        wrong += (uint8_t)a.body[i] != data[first + i];
    raw_answer_close(&a);
    free(data);
    return wrong;
}

static void a_byte_is_wrong_in_the_answer_and_right_on_the_disk(void **state)
{
    struct node_rig *rig = *state;

    assert_int_equal(node_rig_put(rig, 1, BYTES), 201);
    assert_int_equal(node_rig_faults(rig, "{\"corrupt\":{}}", NULL), 200);
    for (unsigned i = 0; i < 20; i++) {
        assert_int_equal(wrong_bytes(rig, "", 0, BYTES), 1);
        assert_int_equal(wrong_bytes(rig, "Range: bytes=70000-70009\r\n", 70000, 10), 1);
    }
    assert_int_equal(node_rig_faults(rig, "{}", NULL), 200);
    assert_int_equal(wrong_bytes(rig, "", 0, BYTES), 0);
}

/* Two payloads of 100000 bytes need 200 ms at 1 MB/s, also at the same time. */
static void payloads_take_their_time(void **state)
{
    struct node_rig *rig = *state;
    int64_t began_ns;
    int fd;

    assert_int_equal(node_rig_put(rig, 1, BYTES), 201);
    assert_int_equal(node_rig_faults(rig, "{\"rate\":{\"bytes_per_s\":1000000}}", NULL), 200);
    began_ns = vs_now_ns(&vs_clock_system);
    fd = get_begin(rig);
    assert_int_equal(get_end(get_begin(rig)), 200);
    assert_int_equal(get_end(fd), 200);
    assert_true(since_ms(began_ns) >= 200);
    began_ns = vs_now_ns(&vs_clock_system);
    assert_int_equal(node_rig_put(rig, 2, BYTES), 201);
    assert_true(since_ms(began_ns) >= 100);
}

static void health_is_concerned_only_if_told(void **state)
{
    static const char *const paths[] = { "/ping", "/health" };
    struct node_rig *rig = *state;

    for (unsigned told = 0; told < 2; told++) {
        assert_int_equal(node_rig_faults(rig,
                                         told ? "{\"profile\":\"failure\",\"health\":true}"
                                              : "{\"profile\":\"failure\"}",
                                         NULL),
                         200);
        for (unsigned i = 0; i < 2; i++)
            assert_int_equal(
                raw_ask(rig->port, NULL, "GET %s HTTP/1.1\r\nHost: h\r\n\r\n", paths[i]),
                told ? 0 : 200);
        assert_int_equal(raw_ask(rig->port, NULL, "GET /metrics HTTP/1.1\r\nHost: h\r\n\r\n"), 200);
    }
}

#define WITH_FAULTS(test)                                                                          \
    cmocka_unit_test_setup_teardown(test, node_rig_setup_faults, node_rig_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        WITH_FAULTS(delayed_requests_block_no_thread),
        WITH_FAULTS(a_shorter_delay_overtakes_a_longer_one),
        WITH_FAULTS(a_hung_request_is_answered_when_the_fault_ends),
        WITH_FAULTS(a_hung_request_is_dropped_when_its_client_hangs_up),
        WITH_FAULTS(a_stopping_node_answers_what_hangs),
        WITH_FAULTS(a_refused_request_has_no_answer),
        WITH_FAULTS(a_byte_is_wrong_in_the_answer_and_right_on_the_disk),
        WITH_FAULTS(payloads_take_their_time),
        WITH_FAULTS(health_is_concerned_only_if_told),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
