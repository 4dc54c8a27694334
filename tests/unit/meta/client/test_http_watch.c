/* http_watch: a replica is passed over while hellos are sent to it, and no longer. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "meta/client/http_impl.h"
#include "tests/support/http_rig.h"
#include "tests/support/timing.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define REPLICAS 2

/* The part of a client that knows its replicas: two that answer nothing of use. */
struct fixture {
    struct http_script *script[REPLICAS];
    struct meta_http m;
};

static int setup_with(void **state, http_script_fn *replica)
{
    struct fixture *f = calloc(1, sizeof(*f));

    assert_non_null(f);
    pthread_mutex_init(&f->m.lock, NULL);
    pthread_cond_init(&f->m.idle, NULL);
    assert_int_equal(vs_exec_start(&f->m.config.exec, "http", 1), 0);
    assert_int_equal(http_client_start(&f->m.config.client, f->m.config.exec), 0);
    assert_int_equal(meta_wire_ask_hello(&f->m.hello), 0);
    f->m.first_ms = HTTP_RIG_LONG_MS;
    f->m.list_refresh.epoch = 1;
    for (unsigned i = 0; i < REPLICAS; i++) {
        f->script[i] = http_script_start(replica, "");
        assert_int_equal(meta_http_add(&f->m, http_script_origin(f->script[i])), 0);
    }
    *state = f;
    return 0;
}

static int setup(void **state)
{
    return setup_with(state, http_say_and_close);
}

static int setup_slow(void **state)
{
    return setup_with(state, http_say_and_stall);
}

static int teardown(void **state)
{
    struct fixture *f = *state;

    pthread_mutex_lock(&f->m.lock);
    f->m.stopping = true;
    while (f->m.in_flight > 0)
        pthread_cond_wait(&f->m.idle, &f->m.lock);
    pthread_mutex_unlock(&f->m.lock);
    for (unsigned i = 0; i < REPLICAS; i++) {
        http_host_close(f->m.hosts[i]);
        http_script_stop(f->script[i]);
    }
    http_client_stop(f->m.config.client);
    vs_exec_stop(f->m.config.exec);
    vs_buf_close(&f->m.hello);
    pthread_cond_destroy(&f->m.idle);
    pthread_mutex_destroy(&f->m.lock);
    free(f);
    return 0;
}

/* The first `count` replicas are the list from now on. */
static void list_replicas(struct fixture *f, uint64_t epoch, unsigned count)
{
    struct member_set set = { .epoch = epoch, .count = count };

    for (unsigned i = 0; i < count; i++) {
        set.member[i].pid = i + 1;
        snprintf(set.member[i].url, sizeof(set.member[i].url), "%s", f->m.origin[i]);
    }
    meta_http_use_list(&f->m, &set);
}

static bool is_probed(struct fixture *f, unsigned replica)
{
    bool running;

    pthread_mutex_lock(&f->m.lock);
    running = f->m.probes[replica].running;
    pthread_mutex_unlock(&f->m.lock);
    return running;
}

static void a_new_replica_at_the_address_of_a_silent_one_is_asked(void **state)
{
    struct fixture *f = *state;

    assert_int_equal(meta_http_next_replica(&f->m, 1u << 0), 1);
    meta_http_mark_silent(&f->m, 1);
    assert_int_equal(meta_http_next_replica(&f->m, 1u << 0), META_HTTP_NO_REPLICA);
    list_replicas(f, 2, 1);
    for (unsigned i = 0; is_probed(f, 1); i++) {
        assert_true(i < HANG_MS);
        usleep(1000);
    }
    assert_int_equal(meta_http_next_replica(&f->m, 1u << 0), META_HTTP_NO_REPLICA);
    list_replicas(f, 3, 2);
    assert_int_equal(meta_http_next_replica(&f->m, 1u << 0), 1);
}

static void the_timeout_grows_only_when_no_replica_answers_a_hello(void **state)
{
    struct fixture *f = *state;
    const unsigned short_ms = 20;

    f->m.first_ms = short_ms;
    f->m.is_first_ms_default = true;
    meta_http_mark_silent(&f->m, 0);
    for (unsigned i = 0; http_script_accepted(f->script[0]) < 2; i++) {
        assert_true(i < HANG_MS);
        usleep(1000);
    }
    assert_int_equal(meta_http_first_ms(&f->m), short_ms);

    meta_http_mark_silent(&f->m, 1);
    for (unsigned i = 0; meta_http_first_ms(&f->m) == short_ms; i++) {
        assert_true(i < HANG_MS);
        usleep(1000);
    }
    assert_int_equal(meta_http_first_ms(&f->m), META_HTTP_PATIENT_MS);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_new_replica_at_the_address_of_a_silent_one_is_asked,
                                        setup, teardown),
        cmocka_unit_test_setup_teardown(the_timeout_grows_only_when_no_replica_answers_a_hello,
                                        setup_slow, teardown),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
