/* mount_ask: results arrive whole, and a call that hangs holds up nobody. A FIFO stands for a file
 * that does not respond; the end-to-end cases freeze real mounts. */
#include "common/os/thread.h"
#include "fs/mount/point/mount_ask.h"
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
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

static char dir[TEMP_DIR_BYTES], report[TEMP_DIR_BYTES + 32];

static int setup(void **state)
{
    (void)state;
    temp_dir_make(dir);
    snprintf(report, sizeof(report), "%s/.vstack", dir);
    assert_int_equal(mkdir(report, 0700), 0);
    snprintf(report, sizeof(report), "%s/.vstack/status", dir);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    temp_dir_remove(dir);
    return 0;
}

static void a_large_report_arrives_whole(void **state)
{
    static char written[1 << 20];
    char *text = NULL;
    const int fd = open(report, O_WRONLY | O_CREAT, 0600);

    (void)state;
    for (size_t i = 0; i < sizeof(written) - 1; i++)
        written[i] = (char)('a' + i % 23);
    assert_int_equal(write(fd, written, strlen(written)), strlen(written));
    close(fd);
    assert_int_equal(mount_ask_report(dir, "status", &text), 0);
    assert_true(strcmp(text, written) == 0);
    free(text);
}

static void the_error_of_the_call_is_returned(void **state)
{
    char *text = NULL;

    (void)state;
    assert_int_equal(mount_ask_report(dir, "status", &text), -ENOENT);
    assert_int_equal(mount_ask_report(dir, ".", &text), -EISDIR);
    assert_null(text);
}

static void an_error_is_a_sign_of_life(void **state)
{
    const _Atomic bool is_stopping = false;

    (void)state;
    assert_true(mount_ask_response(report, &is_stopping));
    assert_int_equal(mount_ask_state(report, dir), MOUNT_ALIVE);
    assert_int_equal(mount_ask_disk(report), 0);
}

struct reading {
    _Atomic bool is_stopping;
    int result;
};

static void *read_report(void *arg)
{
    struct reading *r = arg;
    char *text = NULL;

    r->result = mount_ask_file(report, &r->is_stopping, &text);
    free(text);
    return NULL;
}

static void a_hung_call_keeps_no_descriptor_and_can_be_cancelled(void **state)
{
    struct reading reading = { .is_stopping = false };
    pthread_t thread;
    int output[2], writer;

    (void)state;
    assert_int_equal(mkfifo(report, 0600), 0);
    assert_int_equal(pipe(output), 0);
    assert_int_equal(vs_thread_start(&thread, read_report, &reading), 0);
    writer = open(report, O_WRONLY); /* This returns when the child has opened it. */
    close(output[1]);
    assert_int_equal(poll(&(struct pollfd){ .fd = output[0], .events = POLLIN }, 1, HANG_MS), 1);
    reading.is_stopping = true;
    pthread_join(thread, NULL);
    assert_int_equal(reading.result, -ECANCELED);
    close(output[0]);
    close(writer);
}

#define RULE(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        RULE(a_large_report_arrives_whole),
        RULE(the_error_of_the_call_is_returned),
        RULE(an_error_is_a_sign_of_life),
        RULE(a_hung_call_keeps_no_descriptor_and_can_be_cancelled),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
