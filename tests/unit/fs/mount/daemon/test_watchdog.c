/* The child that asks a mount answers for each question, and ends with who asks it. */
#include "fs/mount/daemon/watchdog.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

static void each_question_has_an_answer(void **state)
{
    char *argv[] = { WATCHDOG_CHILD_WORD, "/", NULL };
    int to[2], from[2], status;
    char byte = 'x';
    pid_t pid;

    (void)state;
    assert_int_equal(pipe(to), 0);
    assert_int_equal(pipe(from), 0);
    pid = fork();
    if (pid == 0) {
        dup2(to[0], STDIN_FILENO);
        dup2(from[1], STDOUT_FILENO);
        close(to[1]);
        _exit(watchdog_child_main(2, argv));
    }
    close(to[0]);
    close(from[1]);
    for (int i = 0; i < 2; i++) {
        assert_int_equal(write(to[1], &byte, 1), 1);
        assert_int_equal(read(from[0], &byte, 1), 1);
    }
    close(to[1]);
    assert_int_equal(waitpid(pid, &status, 0), pid);
    assert_int_equal(status, 0);
    close(from[0]);
}

static void one_that_was_not_started_can_be_stopped(void **state)
{
    struct mount_watchdog w = { 0 };

    (void)state;
    mount_watchdog_stop(&w);
    assert_int_equal(mount_watchdog_start(&w, "/"), 0); /* Nobody watches this process. */
    assert_int_equal(w.child.pid, 0);
    mount_watchdog_stop(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_question_has_an_answer),
        cmocka_unit_test(one_that_was_not_started_can_be_stopped),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
