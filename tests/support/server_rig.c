/* The HTTP server of the tests. */
#include "tests/support/server_rig.h"

#include "common/base/err.h"
#include "common/http/impl.h"
#include "common/http/linger.h"
#include "tests/support/await.h"

#include <fcntl.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

struct later {
    struct vs_job job;
    struct http_req *q;
    struct server_rig *x;
};

/* ---- the routes -------------------------------------------------------------------------------
 */

static void count_begin(struct http_req *q)
{
    struct server_rig *x = http_req_arg(q);

    atomic_fetch_add(&x->begins, 1);
    if (http_req_header(q, "X-Refuse") != NULL)
        http_reply_error(q, 409, "refused", "refused before the %s", "body");
}

static void count_body(struct http_req *q, const void *bytes, size_t len)
{
    struct server_rig *x = http_req_arg(q);

    (void)bytes;
    atomic_fetch_add(&x->bodies, (unsigned)len);
}

static void count_end(struct http_req *q)
{
    struct server_rig *x = http_req_arg(q);

    atomic_store(&x->sent_status, http_req_sent_status(q));
    atomic_fetch_add(&x->ends, 1);
}

static void echo_run(struct http_req *q)
{
    size_t bytes;
    const void *body = http_req_body(q, &bytes);

    http_reply_header(q, "X-Tail", http_req_tail(q));
    http_reply_lent(q, 200, "text/plain", body, bytes);
}

static void hello_run(struct http_req *q)
{
    const char *name = http_req_query(q, "name");

    http_reply_header(q, "X-Quick", http_req_quick(q) ? "yes" : "no");
    if (http_req_header(q, "Host") != NULL)
        http_reply_header(q, "X-Host", http_req_header(q, "Host"));
    if (http_req_method(q) == HTTP_HEAD)
        http_reply_head(q, 200, "text/plain", 12345);
    else
        http_reply(q, 200, "text/plain", name != NULL ? name : "hello",
                   strlen(name != NULL ? name : "hello"));
}

static void later_job(struct vs_job *job)
{
    struct later *l = vs_container_of(job, struct later, job);
    struct http_req *q = l->q;

    if (http_req_state(q) != NULL) { /* /hold */
        sem_post(&l->x->begun);
        sem_wait(&l->x->release);
    }
    free(l);
    http_reply(q, 200, "text/plain", "later", 5);
}

static void later_run(struct http_req *q)
{
    struct server_rig *x = http_req_arg(q);
    struct later *l = calloc(1, sizeof(*l));

    *l = (struct later){ .job.fn = later_job, .q = q, .x = x };
    vs_exec_submit(x->exec, &l->job);
}

static void hold_run(struct http_req *q)
{
    http_req_set_state(q, q);
    later_run(q);
}

static void file_done(void *arg)
{
    struct server_rig *x = arg;

    atomic_fetch_add(&x->files_done, 1);
}

static void file_run(struct http_req *q)
{
    struct server_rig *x = http_req_arg(q);
    int fd = open(x->path, O_RDONLY | O_CLOEXEC);

    assert_true(fd >= 0);
    http_reply_file(q, 200, "application/octet-stream", fd, 1, (uint64_t)lseek(fd, 0, SEEK_END) - 1,
                    file_done, x);
}

static int64_t fill_a(struct http_req *q, uint64_t pos, void *dst, size_t max)
{
    (void)q;
    memset(dst, 'a' + (int)(pos / 100000), max);
    return (int64_t)max;
}

static int64_t fill_breaks(struct http_req *q, uint64_t pos, void *dst, size_t max)
{
    return pos < 1000 ? fill_a(q, pos, dst, max < 1000 ? max : 1000) : -EIO;
}

static void fill_run(struct http_req *q)
{
    http_reply_fill(q, 200, "text/plain", http_req_query(q, "break") ? fill_breaks : fill_a,
                    200000);
}

static void cut_job(struct vs_job *job)
{
    struct later *l = vs_container_of(job, struct later, job);

    http_reply_cut(l->q);
    free(l);
}

/* At once, or later with "?later". */
static void cut_run(struct http_req *q)
{
    struct server_rig *x = http_req_arg(q);
    struct later *l = calloc(1, sizeof(*l));

    *l = (struct later){ .job.fn = cut_job, .q = q, .x = x };
    if (http_req_query(q, "later") != NULL)
        vs_exec_submit(x->exec, &l->job);
    else
        cut_job(&l->job);
}

static void memory_run(struct http_req *q)
{
    size_t bytes = strtoul(http_req_query(q, "bytes"), NULL, 10);
    void *p = http_req_memory(q, bytes);

    if (p == NULL)
        http_reply_error(q, 503, "busy", "no memory");
    else
        http_reply_lent(q, 200, "text/plain", memset(p, 'm', bytes), bytes);
}

static const struct http_route routes[] = {
    { .path = "/hello",
      .methods = HTTP_GET | HTTP_HEAD,
      .quick = true,
      .begin = count_begin,
      .run = hello_run,
      .end = count_end },
    { .path = "/slowhello", .methods = HTTP_GET, .run = hello_run },
    { .path = "/echo/",
      .methods = HTTP_PUT,
      .body_bytes_max = SERVER_RIG_BODY_MAX,
      .begin = count_begin,
      .body = count_body,
      .run = echo_run,
      .end = count_end },
    { .path = "/later",
      .methods = HTTP_GET,
      .begin = count_begin,
      .run = later_run,
      .end = count_end },
    { .path = "/hold",
      .methods = HTTP_GET,
      .begin = count_begin,
      .run = hold_run,
      .end = count_end },
    { .path = "/file",
      .methods = HTTP_GET,
      .begin = count_begin,
      .run = file_run,
      .end = count_end },
    { .path = "/cut", .methods = HTTP_GET, .begin = count_begin, .run = cut_run, .end = count_end },
    { .path = "/fill", .methods = HTTP_GET, .run = fill_run },
    { .path = "/memory", .methods = HTTP_GET, .run = memory_run },
};

/* ---- fixture ----------------------------------------------------------------------------------
 */

void server_rig_start(struct server_rig *x)
{
    char why[VS_WHY_BYTES];

    assert_int_equal(http_server_start(&x->s, &x->config, why), 0);
    x->port = http_server_port(x->s);
}

int server_rig_setup_stopped(void **state)
{
    struct server_rig *x = *state = calloc(1, sizeof(*x));
    uint32_t *words;
    int fd;

    signal(SIGPIPE, SIG_IGN);
    manual_clock_init(&x->clock);
    x->config = (struct http_server_config){
        .listen = "127.0.0.1:0",
        .routes = routes,
        .route_count = sizeof(routes) / sizeof(routes[0]),
        .arg = x,
        .clock = &x->clock.clock,
    };
    sem_init(&x->begun, 0, 0);
    sem_init(&x->release, 0, 0);
    assert_int_equal(vs_exec_start(&x->exec, "later", 2), 0);
    temp_dir_make(x->dir);
    snprintf(x->path, sizeof(x->path), "%s/file", x->dir);
    fd = open(x->path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    assert_true(fd >= 0);
    words = malloc(SERVER_RIG_FILE_BYTES);
    assert_non_null(words);
    for (unsigned i = 0; i < SERVER_RIG_FILE_BYTES / 4; i++)
        words[i] = i;
    assert_int_equal(write(fd, words, SERVER_RIG_FILE_BYTES), SERVER_RIG_FILE_BYTES);
    free(words);
    close(fd);
    return 0;
}

int server_rig_setup(void **state)
{
    server_rig_setup_stopped(state);
    server_rig_start(*state);
    return 0;
}

int server_rig_teardown(void **state)
{
    struct server_rig *x = *state;

    http_server_stop(x->s, 1000);
    vs_exec_stop(x->exec);
    temp_dir_remove(x->dir);
    free(x);
    return 0;
}

void server_rig_advance_ms(struct server_rig *x, int64_t ms)
{
    x->clock.now_ns += ms * VS_NS_PER_MS;
    http_conns_sweep(&x->s->conns, x->clock.now_ns);
    http_linger_sweep(&x->s->conns, x->clock.now_ns);
}

void server_rig_await(atomic_uint *counter, unsigned want)
{
    await_true(atomic_load(counter) >= want);
    assert_int_equal(atomic_load(counter), want);
}

struct http_server_stats server_rig_stats(struct server_rig *x)
{
    struct http_server_stats st;

    http_server_stats(x->s, &st);
    return st;
}
