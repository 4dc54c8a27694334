/* full_disk: fills a file system with one preallocated file. */
#include "tests/support/full_disk.h"
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <unistd.h>

#include <cmocka.h>

static int open_in(const struct loop_fs *fs, const char *name)
{
    char path[96];
    int fd;

    snprintf(path, sizeof(path), "%s/%s", fs->dir, name);
    fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    assert_true(fd >= 0);
    return fd;
}

void full_disk_new(struct loop_fs *fs, uint64_t bytes)
{
    const char *why;

    if (loop_fs_new(fs, bytes, &why) < 0) {
        print_message("skipped: %s\n", why);
        skip();
    }
}

void full_disk_fill(const struct loop_fs *fs, uint64_t spare_bytes)
{
    int spare = open_in(fs, "spare"), filler = open_in(fs, "filler");

    if (spare_bytes > 0)
        assert_int_equal(fallocate(spare, 0, 0, (off_t)spare_bytes), 0);
    for (off_t step = 64 << 20; step >= 1024; step /= 16)
        while (fallocate(filler, 0, lseek(filler, 0, SEEK_END), step) == 0)
            ;
    assert_int_equal(ftruncate(spare, 0), 0);
    close(spare);
    close(filler);
}

void full_disk_free(const struct loop_fs *fs)
{
    int filler = open_in(fs, "filler");

    assert_int_equal(ftruncate(filler, 0), 0);
    close(filler);
}
