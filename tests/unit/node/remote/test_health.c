/* Health over HTTP: a report, none, or that of another node. */
#include "node/remote/store_http.h"

#include "common/base/clock.h"
#include "common/base/err.h"
#include "common/os/waiter.h"
#include "tests/support/http_lie.h"
#include "tests/support/own_port.h"
#include "tests/support/timing.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

/* ---- health -----------------------------------------------------------------------------------
 */

static enum store_state wait_health(struct http_lie_rig *f, const char *why)
{
    struct store_health h;

    for (unsigned i = 0; i < HANG_MS; i++) {
        chunk_store_health(f->ss.s, &h);
        if (strstr(h.why, why) != NULL && (why[0] != '\0' || h.state == STORE_UP))
            return h.state;
        usleep(1000);
    }
    fail_msg("health still says: %s", h.why);
    return STORE_DOWN;
}

static void health_is_the_nodes_own_report(void **state)
{
    struct http_lie_rig *f = *state;
    struct store_health h;
    char text[512];

    assert_int_equal(wait_health(f, ""), STORE_UP);
    chunk_store_health(f->ss.s, &h);
    assert_int_equal(h.fragments, 3);
    assert_int_equal(h.payload_bytes, 4);
    assert_int_equal(h.total_bytes, 100);
    assert_int_equal(h.free_bytes, 50);
    assert_int_equal(h.device, 7);
    snprintf(text, sizeof(text), http_lie_report, "readonly", "Two errors of the disk.");
    http_lie_health(f, text);
    assert_int_equal(wait_health(f, "Two errors"), STORE_READONLY);
    http_lie_health(f, "");
    assert_int_equal(wait_health(f, ""), STORE_UP);
}

static void health_requests_keep_their_connection(void **state)
{
    struct http_lie_rig *f = *state;
    unsigned accepted;

    assert_int_equal(wait_health(f, ""), STORE_UP);
    accepted = http_script_accepted(f->script);
    for (unsigned i = 0; i < 10; i++)
        chunk_store_health_wait(f->ss.s, chunk_store_health_ask(f->ss.s),
                                vs_now_ns(&vs_clock_system) + HANG_NS);
    assert_int_equal(http_script_accepted(f->script), accepted);
}

static void a_report_that_is_none_or_of_another_node_is_down(void **state)
{
    struct http_lie_rig *f = *state;

    assert_int_equal(wait_health(f, ""), STORE_UP);
    http_lie_health(
        f, "{\"id\":\"n2\",\"state\":\"up\",\"why\":\"\",\"fragments\":3,\"payload_bytes\":"
           "4,\"total_bytes\":100,\"free_bytes\":50,\"device\":7,\"corrupt_records\":0}");
    assert_int_equal(wait_health(f, "responds as another node, n2"), STORE_DOWN);
    http_lie_health(f, "{\"id\":\"n1\",\"state\":\"up\"}");
    assert_int_equal(wait_health(f, "invalid health report"), STORE_DOWN);
    http_lie_health(f, "<html>");
    assert_int_equal(wait_health(f, "without a health report"), STORE_DOWN);
}

static void nothing_done(struct store_get *g)
{
    (void)g;
}

/* Every connection is busy and hundreds of gets wait; the node still says that it is up. */
static void a_node_with_much_to_do_is_not_down(void **state)
{
    enum { GETS = 200 };
    struct http_lie_rig *f = *state;
    struct store_get *gets = calloc(GETS, sizeof(*gets));
    uint8_t *dst = malloc(FRAG_BLOCK_BYTES);

    http_lie_then(f, STALL);
    for (unsigned i = 0; i < GETS; i++) {
        gets[i] = (struct store_get){
            .key = sync_key(i), .bytes = FRAG_BLOCK_BYTES, .dst = dst, .done = nothing_done
        };
        chunk_store_get(f->ss.s, &gets[i]);
    }
    http_lie_health(f, "<html>");
    assert_int_equal(wait_health(f, "without a health report"), STORE_DOWN);
    http_lie_health(f, "");
    assert_int_equal(wait_health(f, ""), STORE_UP);
    chunk_store_stop(f->ss.s);
    f->ss.s = NULL;
    free(gets);
    free(dst);
}

static struct waiter get_ended = WAITER_INIT;

static void wake_done(struct store_get *g)
{
    (void)g;
    waiter_wake(&get_ended);
}

static void a_node_with_a_bucket_has_time_for_as_long_as_it_reports(void **state)
{
    struct http_lie_rig *f = *state;
    const struct store_http_config config = { .client = f->client,
                                              .exec = f->exec,
                                              .origin = http_script_origin(f->script),
                                              .connect_timeout_ms = HANG_MS,
                                              .get_timeout_ms = 20,
                                              .put_timeout_ms = 20,
                                              .health_timeout_ms = HANG_MS,
                                              .health_ms = HTTP_LIE_HEALTH_MS };
    static uint8_t dst[FRAG_BLOCK_BYTES];
    struct store_get get = {
        .key = sync_key(1), .bytes = sizeof(dst), .dst = dst, .done = wake_done
    };
    int64_t began_ns;

    http_lie_health(f, "{\"id\":\"n1\",\"state\":\"down\",\"why\":\"It restarts.\",\"place\":"
                       "\"bucket\",\"may_return\":true,\"fragments\":3,\"payload_bytes\":4,"
                       "\"total_bytes\":9,\"free_bytes\":5,\"device\":7,\"corrupt_records\":0}");
    chunk_store_stop(f->ss.s);
    assert_int_equal(store_http_new(&f->ss.s, &config), 0);
    wait_health(f, "It restarts.");
    http_lie_then(f, STALL);
    began_ns = vs_now_ns(&vs_clock_system);
    chunk_store_get(f->ss.s, &get);
    while (vs_now_ns(&vs_clock_system) - began_ns < 10 * VS_NS_PER_MS * config.get_timeout_ms)
        chunk_store_health_wait(f->ss.s, chunk_store_health_ask(f->ss.s),
                                began_ns + HANG_MS * VS_NS_PER_MS);
    assert_int_equal(get.status, -EAGAIN); /* as it was set when the get began */
    http_lie_health(f, "<html>");
    waiter_wait(&get_ended);
    assert_int_equal(get.status, -VS_EDOWN);
}

static void a_late_report_is_no_failure_while_other_answers_arrive(void **state)
{
    struct http_lie_rig *f = *state;
    const struct store_http_config config = { .client = f->client,
                                              .exec = f->exec,
                                              .origin = http_script_origin(f->script),
                                              .connect_timeout_ms = HANG_MS,
                                              .get_timeout_ms = HANG_MS,
                                              .health_timeout_ms = 500,
                                              .health_ms = HTTP_LIE_HEALTH_MS };
    static uint8_t dst[FRAG_BLOCK_BYTES];
    struct store_health h;
    int64_t end_ns;

    chunk_store_stop(f->ss.s);
    assert_int_equal(store_http_new(&f->ss.s, &config), 0);
    wait_health(f, "");
    http_lie_range(f, 0, FRAG_BLOCK_BYTES);
    pthread_mutex_lock(&f->lie.lock);
    f->lie.is_health_late = true;
    pthread_mutex_unlock(&f->lie.lock);
    end_ns = vs_now_ns(&vs_clock_system) + 3 * VS_NS_PER_MS * config.health_timeout_ms;
    while (vs_now_ns(&vs_clock_system) < end_ns) {
        struct store_get get = {
            .key = sync_key(1), .bytes = sizeof(dst), .dst = dst, .done = wake_done
        };

        get_ended = (struct waiter)WAITER_INIT;
        chunk_store_get(f->ss.s, &get);
        waiter_wait(&get_ended);
        chunk_store_health(f->ss.s, &h);
        assert_int_equal(h.state, STORE_UP);
    }
    for (unsigned i = 0; i < HANG_MS && h.state == STORE_UP; i++) {
        usleep(1000);
        chunk_store_health(f->ss.s, &h);
    }
    assert_int_equal(h.state, STORE_DOWN);
}

static void health_of_a_silent_node_does_not_block(void **state)
{
    struct http_lie_rig *f = *state;
    struct store_http_config config = { .client = f->client,
                                        .exec = f->exec,
                                        .health_timeout_ms = 50,
                                        .health_ms = HTTP_LIE_HEALTH_MS };
    struct chunk_store *silent, *swap = f->ss.s;
    char origin[64];
    int64_t began_ns = vs_now_ns(&vs_clock_system);
    struct store_health h;

    snprintf(origin, sizeof(origin), "http://127.0.0.1:%u", (unsigned)own_port());
    config.origin = origin;
    assert_int_equal(store_http_new(&silent, &config), 0);
    for (unsigned i = 0; i < 1000; i++)
        chunk_store_health(silent, &h);
    assert_timely(vs_now_ns(&vs_clock_system) - began_ns <= 5 * VS_NS_PER_S);
    assert_false(store_health_is_readable(&h));
    f->ss.s = silent;
    wait_health(f, "cannot be reached");
    f->ss.s = swap;
    chunk_store_stop(silent);
}

#define RULE(name) cmocka_unit_test_setup_teardown(name, http_lie_setup, http_lie_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        RULE(health_is_the_nodes_own_report),
        RULE(health_requests_keep_their_connection),
        RULE(a_report_that_is_none_or_of_another_node_is_down),
        RULE(a_node_with_much_to_do_is_not_down),
        RULE(a_node_with_a_bucket_has_time_for_as_long_as_it_reports),
        RULE(a_late_report_is_no_failure_while_other_answers_arrive),
        RULE(health_of_a_silent_node_does_not_block),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
