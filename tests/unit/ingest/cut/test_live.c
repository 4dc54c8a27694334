/* The bytes of a live stream on their way to the child.
 *
 * The test program is its own child (--cutter): it reports how many bytes came, and how many of
 * them were right. */
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "ingest/cut/cutter.h"
#include "ingest/cut/host.h"
#include "ingest/cut/proto.h"
#include "tests/support/cutter_rig.h"
#include <pthread.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#define STREAM_BYTES (5u << 19) /* two and a half blocks of the queue */

static uint8_t stream_byte(uint64_t at)
{
    return at < 4 ? (uint8_t) "\x1a\x45\xdf\xa3"[at] : (uint8_t)(at * 2654435761u >> 13);
}

/* ---- the child --------------------------------------------------------------------------------
 */

static int child_main(const char *format)
{
    uint8_t bytes[65536], message[CUTTER_HEADER_BYTES + 20];
    uint64_t came = 0, right = 0;
    ssize_t n;

    (void)format;
    while ((n = read(CUTTER_FD_IN, bytes, sizeof(bytes))) > 0)
        for (ssize_t i = 0; i < n; i++, came++)
            right += right == came && bytes[i] == stream_byte(came);
    cutter_header_encode(message, CUTTER_KEYFRAME, 20);
    memcpy(message + CUTTER_HEADER_BYTES, &came, 8);
    memset(message + CUTTER_HEADER_BYTES + 8, 0, 4);
    memcpy(message + CUTTER_HEADER_BYTES + 12, &right, 8);
    return write(CUTTER_FD_OUT, message, sizeof(message)) == sizeof(message) ? 0 : 1;
}

/* ---- the parent -------------------------------------------------------------------------------
 */

struct seen {
    pthread_mutex_t lock;
    pthread_cond_t cond;
    uint64_t came, right;
    bool over;
};

static void on_keyframe(void *arg, uint64_t offset, uint32_t time_ms, uint64_t parsed)
{
    struct seen *s = arg;
    VS_LOCK_SCOPE(&s->lock);

    (void)time_ms;
    if (offset == UINT64_MAX) {
        s->over = true;
        pthread_cond_signal(&s->cond);
        return;
    }
    s->came = offset;
    s->right = parsed;
}

static void seen_wait_over(struct seen *s)
{
    VS_LOCK_SCOPE(&s->lock);

    while (!s->over)
        pthread_cond_wait(&s->cond, &s->lock);
}

#if !defined(__SANITIZE_ADDRESS__) && !defined(__SANITIZE_THREAD__)

/* The allocator of this program, failing the nth call of this thread once it is armed. */
static __thread long fail_in = -1;

void *__libc_malloc(size_t size);

void *malloc(size_t size)
{
    return fail_in >= 0 && fail_in-- == 0 ? NULL : __libc_malloc(size);
}

/* The writer feeds the same bytes again. */
static void without_memory_a_feed_takes_none_of_its_bytes(void **state)
{
    struct seen s = { .lock = PTHREAD_MUTEX_INITIALIZER, .cond = PTHREAD_COND_INITIALIZER };
    uint8_t *bytes = calloc(1, STREAM_BYTES);
    struct cutter_live *l = NULL;
    struct cutter *c = NULL;

    (void)state;
    assert_non_null(bytes);
    for (size_t i = 0; i < STREAM_BYTES; i++)
        bytes[i] = stream_byte(i);
    assert_int_equal(cutter_rig_start(&c, "/proc/self/exe"), 0);
    assert_int_equal(cutter_live_open(&l, c, bytes, 4096, on_keyframe, &s), 0);
    assert_int_equal(cutter_live_feed(l, bytes, 1000), 0); /* a block that has room for more */
    for (long nth = 0; nth < 2; nth++) {
        fail_in = nth;
        assert_int_equal(cutter_live_feed(l, bytes + 1000, STREAM_BYTES - 1000), -EAGAIN);
        assert_int_equal(fail_in, -1);
    }
    assert_int_equal(cutter_live_feed(l, bytes + 1000, STREAM_BYTES - 1000), 0);
    cutter_live_end(l);
    seen_wait_over(&s);
    cutter_live_free(l);
    cutter_stop(c);
    assert_int_equal(s.came, STREAM_BYTES);
    assert_int_equal(s.right, STREAM_BYTES);
    free(bytes);
}

#else

static void without_memory_a_feed_takes_none_of_its_bytes(void **state)
{
    (void)state;
    (void)on_keyframe;
    (void)seen_wait_over;
    skip(); /* the sanitizer's allocator cannot be replaced */
}

#endif

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(without_memory_a_feed_takes_none_of_its_bytes),
    };

    if (argc > 1 && strcmp(argv[1], "--cutter") == 0)
        return cutter_host_main(child_main);
    signal(SIGPIPE, SIG_IGN);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
