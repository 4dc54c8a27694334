/* Processes that run on their own: ours, or somebody else's by now. */
#include "fs/admin/up/daemon.h"

#include "common/base/cleanup.h"
#include "common/os/child.h"
#include "common/os/text_file.h"
#include "tests/support/timing.h"

#include <errno.h>
#include <fcntl.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

/* Its arguments appear in /proc a moment after its start. */
static void await_exec(pid_t pid, const char *program, const char *arg)
{
    for (unsigned i = 0; i < HANG_MS && !daemon_is(pid, program, arg); i++)
        usleep(1000);
    assert_true(daemon_is(pid, program, arg));
}

static void end(pid_t pid)
{
    int fd = daemon_open_child(pid);

    assert_true(fd >= 0);
    assert_int_equal(daemon_signal(fd, SIGKILL), 0);
    assert_int_equal(daemon_wait(fd, HANG_MS), 0);
    close(fd);
    waitpid(pid, NULL, 0);
}

static void a_process_is_ours_by_program_and_argument(void **state)
{
    const char *const argv[] = { "/bin/sleep", "1000", NULL };
    pid_t pid;
    int fd;

    (void)state;
    assert_int_equal(vs_child_spawn(&(struct vs_spawn){ .program = argv[0], .argv = argv }, &pid),
                     0);
    await_exec(pid, "sleep", "1000");
    assert_false(daemon_is(pid, "sleep", "100"));
    assert_false(daemon_is(pid, "slee", "1000"));
    assert_false(daemon_is(pid, "vstack-node", "1000"));
    assert_false(daemon_is(0, "sleep", "1000"));
    assert_int_equal(daemon_open(pid, "sleep", "999"), -ESRCH);
    fd = daemon_open(pid, "sleep", "1000");
    assert_true(fd >= 0);
    assert_int_equal(daemon_wait(fd, 1), -ETIMEDOUT);
    close(fd);
    end(pid);
    assert_int_equal(daemon_open(pid, "sleep", "1000"), -ESRCH);
}

/* Ended, and nobody has asked how: its number is still there, its program is not. */
static void one_that_has_ended_is_known_before_its_number_is_free(void **state)
{
    siginfo_t info;
    pid_t pid = fork();

    (void)state;
    if (pid == 0)
        _exit(0);
    assert_true(pid > 0);
    assert_int_equal(waitid(P_PID, (id_t)pid, &info, WEXITED | WNOWAIT), 0);
    assert_int_equal(kill(pid, 0), 0);
    assert_true(daemon_has_ended(pid));
    assert_false(daemon_has_ended(getpid()));
    assert_int_equal(waitpid(pid, NULL, 0), pid);
    assert_true(daemon_has_ended(pid));
}

/* It has no program either, and may get a number that was recorded before a reboot. */
static void a_kernel_thread_has_not_ended(void **state)
{
    VS_AUTO_FREE char *name = NULL;
    size_t len;

    (void)state;
    if (text_file_load("/proc/2/comm", 64, &name, &len) < 0 || strcmp(name, "kthreadd\n") != 0) {
        print_message("no kernel thread is visible here\n");
        skip();
    }
    assert_false(daemon_has_ended(2));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_process_is_ours_by_program_and_argument),
        cmocka_unit_test(one_that_has_ended_is_known_before_its_number_is_free),
        cmocka_unit_test(a_kernel_thread_has_not_ended),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
