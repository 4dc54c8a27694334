/* The process that forks cutter children. This program is its own host (--cutter). */
#include "ingest/cut/host.h"

#include <fcntl.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

static int do_nothing(const char *format)
{
    (void)format;
    return 0;
}

static int interrupting_host(void)
{
    for (unsigned n = 0; n < 50; n++) {
        kill(getppid(), SIGUSR1);
        usleep(1000);
    }
    return cutter_host_main(do_nothing);
}

static void on_signal(int sig)
{
    (void)sig;
}

/* A socket with a receive timeout returns EINTR in spite of SA_RESTART, and also after SIGSTOP or a
 * suspend. */
static void an_interrupted_wait_for_the_host_continues(void **state)
{
    const struct sigaction action = { .sa_handler = on_signal, .sa_flags = SA_RESTART };
    int null = open("/dev/null", O_RDWR | O_CLOEXEC), pidfd;
    struct cutter_host h;

    (void)state;
    assert_int_equal(sigaction(SIGUSR1, &action, NULL), 0);
    cutter_host_init(&h, "/proc/self/exe");
    pidfd = cutter_host_fork(&h, "", null, null);
    cutter_host_stop(&h);
    close(null);
    assert_true(pidfd >= 0);
    close(pidfd);
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_interrupted_wait_for_the_host_continues),
    };

    if (argc > 1 && strcmp(argv[1], "--cutter") == 0)
        return interrupting_host();
    return cmocka_run_group_tests(tests, NULL, NULL);
}
