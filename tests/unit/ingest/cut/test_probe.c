/* Waiting for the child that describes a file. What it finds in real videos: test_cutter.c.
 *
 * The test program is its own child (--cutter), and says nothing. */
#include "common/base/err.h"
#include "ingest/cut/cutter.h"
#include "ingest/cut/host.h"
#include "tests/support/cutter_rig.h"
#include "tests/support/timing.h"
#include <poll.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <sys/time.h>
#include <unistd.h>

#include <cmocka.h>

/* How many times this thread has waited: first to send the file's size, then for the child's
 * answer, where a signal comes before the time is over. */
static __thread unsigned waits;

int poll(struct pollfd *fds, nfds_t count, int timeout_ms)
{
    struct timespec timeout = { timeout_ms / 1000, timeout_ms % 1000 * 1000000L };

    if (timeout_ms < 0) /* the thread of live streams */
        return ppoll(fds, count, NULL, NULL);
    waits++;
    if (waits == 1)
        return ppoll(fds, count, &timeout, NULL);
    if (waits > 2)
        return 0;
    errno = EINTR;
    return -1;
}

static int64_t read_film(void *arg, uint64_t offset, void *dst, size_t len)
{
    (void)arg;
    (void)offset;
    memset(dst, 0, len);
    memcpy(dst, "FLV\1", 4);
    return (int64_t)len;
}

/* A read after the signal would wait as long as the child lives, and then fail with -EPIPE. */
static void the_deadline_also_holds_after_a_signal(void **state)
{
    struct cutter_probe_result r;
    struct cutter *c = NULL;

    (void)state;
    assert_int_equal(cutter_rig_start(&c, "/proc/self/exe"), 0);
    assert_int_equal(cutter_probe(c, 1000, read_film, NULL, &r), -ETIMEDOUT);
    assert_int_equal(waits, 3);
    cutter_stop(c);
}

static void ignore(int sig)
{
    (void)sig;
}

/* The host needs many of these intervals to start. */
static void a_signal_does_not_fail_the_start_of_a_child(void **state)
{
    const struct itimerval often = { { 0, 500 }, { 0, 500 } }, never = { { 0, 0 }, { 0, 0 } };
    const struct sigaction handler = { .sa_handler = ignore, .sa_flags = SA_RESTART };
    struct cutter_probe_result result;
    struct cutter *c = NULL;
    int r;

    (void)state;
    waits = 0;
    assert_int_equal(cutter_rig_start(&c, "/proc/self/exe"), 0);
    assert_int_equal(sigaction(SIGALRM, &handler, NULL), 0);
    assert_int_equal(setitimer(ITIMER_REAL, &often, NULL), 0);
    r = cutter_probe(c, 1000, read_film, NULL, &result);
    assert_int_equal(setitimer(ITIMER_REAL, &never, NULL), 0);
    assert_int_equal(r, -ETIMEDOUT); /* the child was there, and said nothing */
    cutter_stop(c);
}

static int say_nothing(const char *format)
{
    (void)format;
    alarm(HANG_S);
    return pause();
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_deadline_also_holds_after_a_signal),
        cmocka_unit_test(a_signal_does_not_fail_the_start_of_a_child),
    };

    if (argc > 1 && strcmp(argv[1], "--cutter") == 0)
        return cutter_host_main(say_nothing);
    signal(SIGPIPE, SIG_IGN);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
