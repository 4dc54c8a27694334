/* caller: who counts as an administrator, and who is being terminated. */
#include "fs/mount/inode/caller.h"
#include <linux/capability.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

static void a_user_is_none(void **state)
{
    (void)state;
    assert_false(caller_is_admin(1000, getpid()));
    assert_false(caller_is_admin(1000, 0));
}

static void root_is_one_when_nobody_can_tell(void **state)
{
    (void)state;
    assert_true(caller_is_admin(0, 0));
}

/* As the root of a container. */
static void root_without_the_capability_is_none(void **state)
{
    struct __user_cap_header_struct header = { .version = _LINUX_CAPABILITY_VERSION_3 };
    struct __user_cap_data_struct none[_LINUX_CAPABILITY_U32S_3] = { 0 };
    int status;
    pid_t pid;

    (void)state;
    pid = fork();
    assert_true(pid >= 0);
    if (pid == 0)
        _exit(syscall(SYS_capset, &header, none) == 0 && !caller_is_admin(0, getpid()) ? 0 : 1);
    assert_int_equal(waitpid(pid, &status, 0), pid);
    assert_int_equal(status, 0);
}

static void on_signal(int signal)
{
    (void)signal;
}

/* Return the state of a process with this signal pending. A stopped process takes no signals. */
static enum caller_state state_with(int signal, void (*handler)(int), bool is_blocked)
{
    enum caller_state found;
    sigset_t set;
    pid_t pid = fork();

    assert_true(pid >= 0);
    if (pid == 0) {
        sigemptyset(&set);
        sigaddset(&set, signal);
        sigprocmask(is_blocked ? SIG_BLOCK : SIG_UNBLOCK, &set, NULL);
        sigaction(signal, &(struct sigaction){ .sa_handler = handler }, NULL);
        raise(SIGSTOP);
        _exit(0);
    }
    assert_int_equal(waitpid(pid, NULL, WUNTRACED), pid);
    assert_int_equal(kill(pid, signal), 0);
    found = caller_state(pid);
    assert_int_equal(kill(pid, SIGKILL), 0);
    assert_int_equal(waitpid(pid, NULL, 0), pid);
    return found;
}

static void only_terminating_signals_count(void **state)
{
    (void)state;
    assert_int_equal(state_with(SIGINT, SIG_DFL, false), CALLER_DYING);
    assert_int_equal(state_with(SIGALRM, SIG_DFL, false), CALLER_DYING);
    assert_int_equal(state_with(SIGINT, on_signal, false), CALLER_STOPPING);
    assert_int_equal(state_with(SIGTERM, on_signal, false), CALLER_STOPPING);
    assert_int_equal(state_with(SIGTERM, SIG_DFL, true), CALLER_RUNNING);
    assert_int_equal(state_with(SIGINT, SIG_IGN, false), CALLER_RUNNING);
    assert_int_equal(state_with(SIGALRM, on_signal, false), CALLER_RUNNING);
    assert_int_equal(state_with(SIGPROF, on_signal, false), CALLER_RUNNING);
    assert_int_equal(state_with(SIGHUP, on_signal, false), CALLER_RUNNING);
    assert_int_equal(state_with(SIGCHLD, on_signal, false), CALLER_RUNNING);
    assert_int_equal(state_with(SIGWINCH, SIG_DFL, false), CALLER_RUNNING);
    assert_int_equal(state_with(SIGTSTP, SIG_DFL, false), CALLER_RUNNING);
    assert_int_equal(caller_state(0), CALLER_UNKNOWN);
}

static enum caller_state state_at_exit(int code, int signal)
{
    enum caller_state found;
    siginfo_t info;
    pid_t pid = fork();

    assert_true(pid >= 0);
    if (pid == 0) {
        raise(signal);
        _exit(code);
    }
    assert_int_equal(waitid(P_PID, (id_t)pid, &info, WEXITED | WNOWAIT), 0);
    found = caller_state(pid);
    assert_int_equal(waitpid(pid, NULL, 0), pid);
    return found;
}

/* Its parent would take the exit for proof that the file is stored. */
static void a_successful_exit_waits_for_its_flush(void **state)
{
    (void)state;
    assert_int_equal(state_at_exit(0, 0), CALLER_RUNNING);
    assert_int_equal(state_at_exit(0, SIGKILL), CALLER_DYING);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_user_is_none),
        cmocka_unit_test(root_is_one_when_nobody_can_tell),
        cmocka_unit_test(root_without_the_capability_is_none),
        cmocka_unit_test(only_terminating_signals_count),
        cmocka_unit_test(a_successful_exit_waits_for_its_flush),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
