/* What counts as an empty directory, and who gets its lock. */
#include "common/base/cleanup.h"
#include "common/os/dir.h"
#include <errno.h>
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

static char path[PATH_MAX];

static int setup(void **state)
{
    (void)state;
    snprintf(path, sizeof(path), "%s/dir-XXXXXX", getenv("TMPDIR") ? getenv("TMPDIR") : "/tmp");
    return mkdtemp(path) == NULL ? -1 : 0;
}

static int teardown(void **state)
{
    (void)state;
    return rmdir(path);
}

static void only_the_ignored_names_leave_a_directory_empty(void **state)
{
    VS_AUTO_FD int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    char other[NAME_MAX + 1] = "";

    (void)state;
    assert_int_equal(vs_dir_is_empty(fd, "missing"), -ENOENT);
    assert_int_equal(mkdirat(fd, VS_LOST_AND_FOUND, 0700), 0);
    assert_int_equal(vs_dir_is_empty(AT_FDCWD, path), 1);
    assert_int_equal(vs_dir_has_only(fd, ".", (const char *const[]){ NULL }, other), 0);
    assert_string_equal(other, VS_LOST_AND_FOUND);
    assert_int_equal(renameat(fd, VS_LOST_AND_FOUND, fd, ".hidden"), 0);
    assert_int_equal(vs_dir_is_empty(fd, "."), 0);
    assert_int_equal(unlinkat(fd, ".hidden", AT_REMOVEDIR), 0);
}

static void a_lock_is_refused_until_its_holder_has_closed_it(void **state)
{
    VS_AUTO_FD int second = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    const int first = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

    (void)state;
    assert_int_equal(vs_dir_lock(first, 0), 0);
    assert_int_equal(vs_dir_lock(second, 20), -EWOULDBLOCK);
    close(first);
    assert_int_equal(vs_dir_lock(second, 0), 0);
    assert_int_equal(vs_dir_lock(-1, 0), -EBADF);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_the_ignored_names_leave_a_directory_empty),
        cmocka_unit_test(a_lock_is_refused_until_its_holder_has_closed_it),
    };

    return cmocka_run_group_tests(tests, setup, teardown);
}
