/* --set-aside: old metadata is kept, whatever comes of the new one, and never taken from a process.
 */
#include "fs/admin/recover/aside.h"
#include "tests/support/cli_rig.h"
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

static const char *old_metadata(struct cli_rig *r)
{
    assert_int_equal(mkdir(cli_rig_path(r, "meta"), 0700), 0);
    assert_int_equal(mkdir(cli_rig_path(r, "meta/acceptor"), 0700), 0);
    cli_rig_write(r, "meta/acceptor/LOCK", "old");
    return cli_rig_path(r, "meta");
}

static void what_is_there_is_kept_under_another_name(void **state)
{
    struct cli_rig *r = *state;
    const char *dir = old_metadata(r);
    char kept[CLI_PATH_BYTES], slash[CLI_PATH_BYTES];

    snprintf(slash, sizeof(slash), "%s/", dir);
    assert_int_equal(cli_set_aside(slash, kept), 0);
    assert_int_equal(access(dir, F_OK), -1);
    assert_int_equal(strncmp(kept, dir, strlen(dir)), 0);
    assert_non_null(strstr(kept, "meta.aside-2"));
    assert_int_equal(access(kept, F_OK), 0);
    cli_aside_settle(dir, kept, false); /* none was made */
    assert_int_equal(access(dir, F_OK), 0);
    assert_int_equal(access(kept, F_OK), -1);
}

static void nothing_and_an_empty_folder_are_no_metadata(void **state)
{
    struct cli_rig *r = *state;
    char kept[CLI_PATH_BYTES];

    assert_int_equal(cli_set_aside(cli_rig_path(r, "meta"), kept), 0);
    assert_string_equal(kept, "");
    assert_int_equal(mkdir(cli_rig_path(r, "meta"), 0700), 0);
    assert_int_equal(cli_set_aside(cli_rig_path(r, "meta"), kept), 0);
    assert_string_equal(kept, "");
    cli_aside_settle(cli_rig_path(r, "meta"), kept, false);
}

static void metadata_in_use_stays(void **state)
{
    struct cli_rig *r = *state;
    const char *dir = old_metadata(r);
    struct flock lock = { .l_type = F_WRLCK, .l_whence = SEEK_SET };
    char kept[CLI_PATH_BYTES], byte = 0;
    int ready[2], status;
    pid_t pid;

    assert_int_equal(pipe(ready), 0);
    pid = fork();
    if (pid == 0) {
        int fd = open(cli_rig_path(r, "meta/acceptor/LOCK"), O_RDWR);

        if (fcntl(fd, F_SETLK, &lock) < 0 || write(ready[1], &byte, 1) != 1)
            _exit(1);
        pause();
        _exit(0);
    }
    assert_int_equal(read(ready[0], &byte, 1), 1);
    cli_rig_catch(r);
    status = cli_set_aside(dir, kept);
    cli_rig_caught(r);
    kill(pid, SIGKILL);
    waitpid(pid, NULL, 0);
    close(ready[0]);
    close(ready[1]);
    assert_int_equal(status, 1);
    assert_non_null(strstr(r->err, "is in use by process"));
    assert_int_equal(access(dir, F_OK), 0);
}

static void metadata_can_be_set_aside_again_at_once(void **state)
{
    struct cli_rig *r = *state;
    char kept[CLI_PATH_BYTES], before[CLI_PATH_BYTES] = "";

    for (unsigned n = 0; n < 3; n++) {
        assert_int_equal(mkdir(cli_rig_path(r, "again"), 0700), 0);
        cli_rig_write(r, "again/file", "metadata");
        assert_int_equal(cli_set_aside(cli_rig_path(r, "again"), kept), 0);
        assert_string_not_equal(kept, before);
        memcpy(before, kept, sizeof(before));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CLI_TEST(metadata_can_be_set_aside_again_at_once),
        CLI_TEST(what_is_there_is_kept_under_another_name),
        CLI_TEST(nothing_and_an_empty_folder_are_no_metadata),
        CLI_TEST(metadata_in_use_stays),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
