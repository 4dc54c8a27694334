/* Reports that come by themselves, and errors like them; a reader that hangs hinders nobody. */
#include "fs/admin/terminal/report_poll.h"
#include "tests/support/temp_dir.h"
#include "tests/support/timing.h"
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

static int take(struct report_poll *f, struct past *p)
{
    struct pollfd fd = { .fd = report_poll_fd(f), .events = POLLIN };

    assert_int_equal(poll(&fd, 1, HANG_MS), 1);
    return report_poll_take(f, p);
}

static void write_text(const char *path, const char *text)
{
    FILE *f = fopen(path, "w");

    assert_non_null(f);
    fputs(text, f);
    assert_int_equal(fclose(f), 0);
}

static void each_report_is_passed_on_and_so_is_each_error(void **state)
{
    struct past p = { .count = 0 };
    char dir[TEMP_DIR_BYTES], path[TEMP_DIR_BYTES + 8];
    struct report_poll *f;

    (void)state;
    temp_dir_make(dir);
    snprintf(path, sizeof(path), "%s/live", dir);
    write_text(path, "{\"n\":1}");
    assert_int_equal(report_poll_start(&f, path, 1000000), 0);
    assert_int_equal(take(f, &p), 0);
    assert_int_equal(past_number(past_now(&p), "n"), 1);
    assert_int_equal(unlink(path), 0);
    while (take(f, &p) == 0)
        ;
    assert_int_equal(take(f, &p), -ENOENT);
    report_poll_stop(f);
    past_close(&p);
    temp_dir_remove(dir);
}

static void a_stop_does_not_wait_for_the_mount(void **state)
{
    char dir[TEMP_DIR_BYTES], path[TEMP_DIR_BYTES + 8];
    struct past p = { .count = 0 };
    struct report_poll *f;
    int fd;

    (void)state;
    temp_dir_make(dir);
    snprintf(path, sizeof(path), "%s/live", dir);
    assert_int_equal(mkfifo(path, 0600), 0);
    fd = open(path, O_RDWR); /* a read waits as long as somebody may write */
    assert_true(fd >= 0);
    assert_int_equal(report_poll_start(&f, path, 1000000), 0);
    assert_int_equal(report_poll_take(f, &p), -EAGAIN);
    report_poll_stop(f);
    report_poll_stop(NULL);
    close(fd);
    temp_dir_remove(dir);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_report_is_passed_on_and_so_is_each_error),
        cmocka_unit_test(a_stop_does_not_wait_for_the_mount),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
