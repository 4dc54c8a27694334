/* child: what a process inherits, and that nothing is left of it at the end. */
#include "common/os/child.h"
#include <errno.h>
#include <fcntl.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

static void a_child_answers_until_its_end(void **state)
{
    char *argv[] = { "cat", NULL }, text[6] = "";
    struct vs_child c;
    pid_t pid;

    (void)state;
    assert_int_equal(vs_child_start(&c, "/bin/cat", argv, 0), 0);
    pid = c.pid;
    assert_int_equal(write(c.to_fd, "hello", 5), 5);
    assert_int_equal(read(c.from_fd, text, 5), 5);
    assert_string_equal(text, "hello");
    vs_child_end(&c);
    assert_int_equal(c.pid, 0);
    assert_int_equal(kill(pid, 0), -1);
    vs_child_end(&c);
}

static void a_program_that_is_not_there_leaves_nothing(void **state)
{
    char *argv[] = { "none", NULL };
    struct vs_child c = { .pid = 0 };
    int before = dup(0), after;

    (void)state;
    close(before);
    assert_int_equal(vs_child_start(&c, "/nonexistent", argv, 0), -ENOENT);
    assert_int_equal(c.pid, 0);
    after = dup(0);
    assert_int_equal(after, before);
    close(after);
}

/* Run the program to its end, and return its standard output. */
static const char *output_of(struct vs_spawn spawn, const char *const argv[])
{
    static char text[4096];
    size_t len = 0;
    int out[2];
    pid_t pid;

    assert_int_equal(pipe2(out, O_CLOEXEC), 0);
    spawn.program = argv[0];
    spawn.argv = argv;
    spawn.fds[spawn.fd_count++] = (struct vs_child_fd){ out[1], STDOUT_FILENO };
    assert_int_equal(vs_child_spawn(&spawn, &pid), 0);
    close(out[1]);
    for (ssize_t n; (n = read(out[0], text + len, sizeof(text) - 1 - len)) > 0;)
        len += (size_t)n;
    text[len] = '\0';
    close(out[0]);
    assert_int_equal(vs_child_wait(pid), 0);
    return text;
}

#define OUTPUT(spawn, ...) output_of(spawn, (const char *const[]){ __VA_ARGS__, NULL })
#define BASH(spawn, line)  OUTPUT(spawn, "/bin/bash", "--norc", "-c", line)

static void other_descriptors_are_inherited_only_on_request(void **state)
{
    static const char list[] = "for n in 40 50 60; do [ ! -e /dev/fd/$n ] || echo $n; done";
    struct vs_spawn spawn = { .fds = { { VS_CHILD_NULL, 50 } }, .fd_count = 1 };

    (void)state;
    assert_int_equal(dup2(STDERR_FILENO, 40), 40);
    assert_int_equal(dup2(STDERR_FILENO, 60), 60);
    assert_string_equal(BASH(spawn, list), "50\n");
    spawn.inherits_fds = true;
    assert_string_equal(BASH(spawn, list), "40\n50\n60\n");
    close(40);
    close(60);
}

static void descriptors_may_exchange_their_numbers(void **state)
{
    const int zero = open("/dev/zero", O_RDONLY | O_CLOEXEC);
    const int null = open("/dev/null", O_RDONLY | O_CLOEXEC);
    const struct vs_spawn spawn = { .fds = { { zero, null }, { null, zero } }, .fd_count = 2 };
    char line[96];

    (void)state;
    snprintf(line, sizeof(line), "/bin/readlink /dev/fd/%d /dev/fd/%d", zero, null);
    assert_string_equal(BASH(spawn, line), "/dev/null\n/dev/zero\n");
    close(zero);
    close(null);
}

static void a_program_may_be_named_by_a_descriptor(void **state)
{
    const int fd = open("/bin/bash", O_PATH | O_CLOEXEC);
    char path[32];

    (void)state;
    snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
    assert_string_equal(OUTPUT((struct vs_spawn){ 0 }, path, "--norc", "-c", "echo runs"),
                        "runs\n");
    close(fd);
}

static void the_environment_is_inherited_only_on_request(void **state)
{
    (void)state;
    setenv("SECRET_KEY", "1", 1);
    assert_string_equal(BASH((struct vs_spawn){ 0 }, "echo $SECRET_KEY"), "\n");
    assert_string_equal(BASH((struct vs_spawn){ .env = environ }, "echo $SECRET_KEY"), "1\n");
    unsetenv("SECRET_KEY");
}

static void only_the_requested_signals_are_blocked(void **state)
{
    struct vs_spawn spawn = { 0 };
    sigset_t hangup, all, before;

    (void)state;
    sigemptyset(&hangup);
    sigaddset(&hangup, SIGHUP);
    sigfillset(&all);
    pthread_sigmask(SIG_BLOCK, &all, &before);
    assert_string_equal(OUTPUT(spawn, "/bin/grep", "SigBlk", "/proc/self/status"),
                        "SigBlk:\t0000000000000000\n");
    spawn.blocked = &hangup;
    assert_string_equal(OUTPUT(spawn, "/bin/grep", "SigBlk", "/proc/self/status"),
                        "SigBlk:\t0000000000000001\n");
    pthread_sigmask(SIG_SETMASK, &before, NULL);
}

static void a_detached_child_leads_a_session_and_ignores_no_signal(void **state)
{
    static const char line[] = "read -ra stat </proc/$$/stat; trap -p PIPE; "
                               "[ ${stat[5]} != $$ ] || echo leader in $PWD";
    const struct vs_spawn detached = { .is_detached = true, .directory = "/" };

    (void)state;
    signal(SIGPIPE, SIG_IGN);
    assert_string_equal(BASH((struct vs_spawn){ 0 }, line), "trap -- '' SIGPIPE\n");
    assert_string_equal(BASH(detached, line), "leader in /\n");
    signal(SIGPIPE, SIG_DFL);
}

static void a_name_is_searched_only_on_request(void **state)
{
    struct vs_spawn spawn = { .program = "false", .argv = (const char *const[]){ "false", NULL } };
    pid_t pid;

    (void)state;
    assert_int_equal(vs_child_spawn(&spawn, &pid), -ENOENT);
    spawn.searches_path = true;
    assert_int_equal(vs_child_spawn(&spawn, &pid), 0);
    assert_int_equal(vs_child_wait(pid), W_EXITCODE(1, 0));
    assert_int_equal(vs_child_wait(pid), -ECHILD);
}

static void each_end_of_a_link_sees_the_other_close(void **state)
{
    int link;
    char byte;
    const pid_t pid = vs_child_fork(SOCK_STREAM, &link);

    (void)state;
    if (pid == 0)
        _exit(write(link, "x", 1) == 1 && read(link, &byte, 1) == 0 ? 7 : 1);
    assert_true(pid > 0);
    assert_int_equal(read(link, &byte, 1), 1);
    close(link);
    assert_int_equal(vs_child_wait(pid), W_EXITCODE(7, 0));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_child_answers_until_its_end),
        cmocka_unit_test(a_program_that_is_not_there_leaves_nothing),
        cmocka_unit_test(other_descriptors_are_inherited_only_on_request),
        cmocka_unit_test(descriptors_may_exchange_their_numbers),
        cmocka_unit_test(a_program_may_be_named_by_a_descriptor),
        cmocka_unit_test(the_environment_is_inherited_only_on_request),
        cmocka_unit_test(only_the_requested_signals_are_blocked),
        cmocka_unit_test(a_detached_child_leads_a_session_and_ignores_no_signal),
        cmocka_unit_test(a_name_is_searched_only_on_request),
        cmocka_unit_test(each_end_of_a_link_sees_the_other_close),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
