/* Unit tests for the receiving end of POST /px: each refusal has its status, frames are answered
 * together, and what is held by the replica is answered when it ends. */
#include "common/base/assert.h"
#include "common/base/clock.h"
#include "common/base/err.h"
#include "common/cluster/ca.h"
#include "common/http/client.h"
#include "common/os/waiter.h"
#include "tests/support/raw_http.h"
#include "tests/support/replica_twin.h"
#include "tests/support/temp_dir.h"
#include "tests/support/timing.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#define HEAD (REPLICA_FRAME_HEAD_BYTES + REPLICA_FRAME_CRC_BYTES)

static int setup(void **state)
{
    struct replica_twin *t = calloc(1, sizeof(*t));

    VS_ASSERT(t != NULL);
    *state = t;
    replica_twin_start(t, 1);
    return 0;
}

static int teardown(void **state)
{
    replica_twin_stop(*state);
    free(*state);
    return 0;
}

static void say(int fd, const char *path, const struct vs_buf *b)
{
    raw_say(fd, "POST %s HTTP/1.1\r\nHost: x\r\nContent-Length: %zu\r\n\r\n", path, b->len);
    assert_true(b->len == 0 || raw_send(fd, b->data, b->len));
}

/* Send the frames, and read the answer; its status. */
static int post(struct replica_twin *t, const char *path, struct vs_buf *b, struct raw_answer *a)
{
    int fd = raw_connect(t->port, 0), status;
    struct raw_answer own;

    a = a != NULL ? a : &own;
    say(fd, path, b);
    raw_read(fd, false, a);
    status = a->status;
    if (a == &own)
        raw_answer_close(a);
    close(fd);
    vs_buf_close(b);
    return status;
}

static void frames_of_one_body_are_answered_together(void **state)
{
    struct replica_twin *t = *state;
    struct vs_buf b = { 0 };
    struct raw_answer a;
    struct replica_post *p = malloc(sizeof(*p));

    replica_twin_frame(&b, REPLICA_FRAME_ASKS, 2, 11, 200);
    replica_twin_frame(&b, REPLICA_FRAME_JOURNAL, 2, 12, HEAD);
    replica_twin_frame(&b, REPLICA_FRAME_ASKS, 2, 13, 300);
    assert_int_equal(post(t, "/px", &b, &a), 200);
    assert_int_equal(replica_post_split(a.body, a.body_bytes, p), 2);
    assert_int_equal(p->frame[0].len, 200);
    assert_int_equal(p->frame[1].len, 300);
    assert_int_equal(t->frames, 3);
    raw_answer_close(&a);
    free(p);
    replica_twin_frame(&b, REPLICA_FRAME_JOURNAL, 2, 14, HEAD);
    assert_int_equal(post(t, "/px", &b, NULL), 204);
    assert_int_equal(vs_counter_get(&t->count.messages[REPLICA_FRAME_ANSWERS][MESSAGE_COUNT_OUT]),
                     2);
}

static void each_refusal_has_its_status(void **state)
{
    static const struct {
        int err, status;
    } rows[] = { { -EAGAIN, 503 }, { -ENOMEM, 503 },      { -ENOBUFS, 503 },
                 { -ESTALE, 409 }, { -VS_ECORRUPT, 400 }, { -VS_ENEWER, 400 } };
    struct replica_twin *t = *state;
    struct vs_buf b = { 0 };

    for (unsigned i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        t->status = rows[i].err;
        replica_twin_frame(&b, REPLICA_FRAME_ASKS, 2, 1, HEAD);
        assert_int_equal(post(t, "/px", &b, NULL), rows[i].status);
    }
    t->status = 0;
    assert_int_equal(t->frames, 6);
    replica_twin_frame(&b, REPLICA_FRAME_ASKS, 9, 1, HEAD);
    assert_int_equal(post(t, "/px", &b, NULL), 403);
    replica_twin_frame(&b, REPLICA_FRAME_ASKS, 1, 1, HEAD); /* itself */
    assert_int_equal(post(t, "/px", &b, NULL), 403);
    assert_int_equal(vs_buf_append(&b, "nonsense", 8, 8), 0);
    assert_int_equal(post(t, "/px", &b, NULL), 400);
    assert_int_equal(post(t, "/px", &b, NULL), 400);        /* nothing */
    replica_twin_frame(&b, REPLICA_FRAME_ASKS, 2, 1, HEAD); /* told, but it asks */
    assert_int_equal(post(t, "/px/tell", &b, NULL), 400);
    t->serve.gate.cluster.b[0] = 8;
    replica_twin_frame(&b, REPLICA_FRAME_ASKS, 2, 1, HEAD);
    assert_int_equal(post(t, "/px", &b, NULL), 421);
    assert_int_equal(t->frames, 6);                         /* nothing of that was handed on */
    assert_int_equal(vs_counter_get(&t->count.refused), 9); /* not those that were busy */
}

static void a_held_frame_is_answered_when_it_ends(void **state)
{
    struct replica_twin *t = *state;
    struct vs_buf b = { 0 };
    int fd[20];

    t->hold = true;
    for (unsigned i = 0; i < 20; i++) {
        fd[i] = raw_connect(t->port, 0);
        replica_twin_frame(&b, REPLICA_FRAME_ASKS, 2, 1, HEAD);
        replica_twin_frame(&b, REPLICA_FRAME_ASKS, 2, 2, HEAD);
        say(fd[i], "/px", &b);
        vs_buf_close(&b);
    }
    replica_twin_await(t, 40);
    close(fd[19]); /* one does not wait */
    replica_twin_release(t);
    for (unsigned i = 0; i < 19; i++) {
        struct raw_answer a;

        raw_read(fd[i], false, &a);
        assert_int_equal(a.status, 200);
        assert_int_equal(a.body_bytes, 2 * HEAD);
        raw_answer_close(&a);
        close(fd[i]);
    }
}

static void a_body_beyond_its_limit_is_refused(void **state)
{
    struct replica_twin *t = *state;
    struct vs_buf b = { 0 };

    for (unsigned i = 0; b.len <= FRAME_SERVER_TELL_BYTES_MAX; i++)
        replica_twin_frame(&b, REPLICA_FRAME_JOURNAL, 2, i, 1000);
    assert_int_equal(post(t, "/px/tell", &b, NULL), 413);
    assert_int_equal(t->frames, 0);
}

/* ---- certificates ---- */

struct call {
    struct http_request r;
    struct waiter waiter;
};

static void call_done(struct http_request *r)
{
    waiter_wake(&vs_container_of(r, struct call, r)->waiter);
}

/* Make the certificates of a member, and be that one from now on. */
static void become(const char *dir, const char *name)
{
    int64_t now_s = vs_real_ns(&vs_clock_system) / VS_NS_PER_S;
    char folder[CLUSTER_CA_PATH_BYTES], why[VS_WHY_BYTES];

    assert_int_equal(cluster_ca_make(dir, now_s, why), 0);
    assert_int_equal(cluster_ca_member(dir, name, now_s, 0, folder, why), 0);
    assert_int_equal(http_identity_load(folder, name, why), 0);
}

/* Send a frame that says it is from replica `pid`; the status of the answer. */
static unsigned post_as(struct http_host *host, uint32_t pid)
{
    struct call c = { .waiter = WAITER_INIT };
    struct vs_buf b = { 0 };

    replica_twin_frame(&b, REPLICA_FRAME_JOURNAL, pid, 1, HEAD);
    c.r = (struct http_request){ .method = HTTP_POST,
                                 .path = "/px",
                                 .send = b.data,
                                 .send_bytes = b.len,
                                 .timeout_ms = HANG_MS,
                                 .done = call_done };
    http_client_submit(host, &c.r);
    waiter_wait(&c.waiter);
    vs_buf_close(&b);
    assert_int_equal(c.r.status, 0);
    return c.r.http_status;
}

/* The last test, because this process speaks TLS alone from then on. */
static void the_number_in_a_frame_is_that_of_the_senders_certificate(void **state)
{
    struct replica_twin *t = calloc(1, sizeof(*t));
    struct http_host_config config = {
        .member = "meta/1", .connections_max = 1, .queue_max = 2, .connect_timeout_ms = HANG_MS
    };
    struct http_client *client;
    struct http_host *host;
    char dir[TEMP_DIR_BYTES];

    (void)state;
    temp_dir_make(dir);
    become(dir, "meta/1");
    replica_twin_start(t, 1);
    become(dir, "meta/2");
    config.origin = t->origin;
    assert_int_equal(http_client_start(&client, NULL), 0);
    assert_int_equal(http_host_open(&host, client, &config), 0);
    assert_int_equal(post_as(host, 2), 204);
    assert_int_equal(post_as(host, 3), 403);
    assert_int_equal(t->frames, 1);
    http_client_stop(client);
    replica_twin_stop(t);
    temp_dir_remove(dir);
    free(t);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(frames_of_one_body_are_answered_together),
        TEST(each_refusal_has_its_status),
        TEST(a_held_frame_is_answered_when_it_ends),
        TEST(a_body_beyond_its_limit_is_refused),
        cmocka_unit_test(the_number_in_a_frame_is_that_of_the_senders_certificate),
    };

    return cmocka_run_group_tests_name("frame_server", tests, NULL, NULL);
}
