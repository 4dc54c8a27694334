/* A user's file under a name of a node is kept, and a torn or damaged file of the node is not. */
#include "common/foreign/foreign_file.h"
#include "common/os/text_file.h"
#include "node/directory/node_dir.h"
#include "node/directory/node_file.h"
#include "node/disk/store.h"
#include "tests/support/rand_bytes.h"
#include "tests/support/temp_dir.h"
#include <errno.h>
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include <cmocka.h>

#define BLOCK      4096
#define SUPERBLOCK "sb-0000000000000001.dat"

static const char *const names[] = {
    SUPERBLOCK,
    "idx-0000000000000001.ckpt",
    "idx-0000000000000001.jnl",
    "idx.tmp",
    "store.id",
    "store.id.tmp",
    "ballast",
    "faults",
    "history",
    "removed",
    "scrub",
    "node.name",
    "README.txt.tmp",
};

struct fixture {
    char dir[TEMP_DIR_BYTES];
    int dir_fd;
    struct vs_io *io;
    uint8_t video[10 * BLOCK + 1];
};

static int setup(void **state)
{
    struct fixture *f = calloc(1, sizeof(*f));
    struct vs_rand rand;

    temp_dir_make(f->dir);
    f->dir_fd = open(f->dir, O_RDONLY | O_DIRECTORY);
    assert_int_equal(node_file_io_new(&f->io, f->dir), 0);
    vs_rand_init(&rand, 1);
    vs_rand_bytes(&rand, f->video, sizeof(f->video));
    *state = f;
    return 0;
}

static int teardown(void **state)
{
    struct fixture *f = *state;

    vs_io_free(f->io);
    close(f->dir_fd);
    temp_dir_remove(f->dir);
    free(f);
    return 0;
}

/* As cp(1) does it: an existing file keeps its inode. */
static void copy_to(struct fixture *f, const char *name, const void *bytes, size_t len)
{
    const int fd = openat(f->dir_fd, name, O_WRONLY | O_CREAT | O_TRUNC, 0600);

    assert_int_equal(fd_write_all(fd, bytes, len), 0);
    close(fd);
}

static void assert_video_at(struct fixture *f, const char *name, const char *suffix)
{
    char path[PATH_MAX], *bytes;
    size_t len;

    snprintf(path, sizeof(path), "%s/%s%s", f->dir, name, suffix);
    assert_int_equal(text_file_load(path, 2 * sizeof(f->video), &bytes, &len), 0);
    assert_int_equal(len, sizeof(f->video));
    assert_memory_equal(bytes, f->video, len);
    free(bytes);
}

static int is_foreign(struct fixture *f, const char *name, const void *bytes, size_t len)
{
    copy_to(f, name, bytes, len);
    return foreign_file_check(f->dir_fd, name, node_file_is_own);
}

static void a_video_under_any_name_survives_unlink_and_rename(void **state)
{
    struct fixture *f = *state;

    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        copy_to(f, names[i], f->video, sizeof(f->video));
        assert_int_equal(vs_io_unlink(f->io, names[i]), 0);
        assert_int_equal(vs_io_unlink(f->io, names[i]), -ENOENT);
        copy_to(f, names[i], f->video, sizeof(f->video));
        copy_to(f, "new", "", 0);
        assert_int_equal(vs_io_rename(f->io, "new", names[i]), 0);
        assert_video_at(f, names[i], ".foreign-1");
        assert_video_at(f, names[i], ".foreign-2");
    }
}

static void a_video_that_is_copied_over_an_open_file_is_not_changed(void **state)
{
    struct fixture *f = *state;
    struct vs_file *file;

    assert_int_equal(vs_io_open(f->io, SUPERBLOCK, VS_IO_WRITE | VS_IO_CREATE, &file), 0);
    assert_int_equal(vs_file_allocate(file, 0, 2 * BLOCK), 0);
    assert_int_equal(vs_file_pwrite(file, "VSSB", 4, 0), 0);
    copy_to(f, SUPERBLOCK, f->video, sizeof(f->video));
    assert_int_equal(vs_file_pwrite(file, "record", 6, 2 * BLOCK), -ENOENT);
    assert_int_equal(vs_file_punch(file, BLOCK, BLOCK), -ENOENT);
    assert_int_equal(vs_file_allocate(file, 0, 100 * BLOCK), -ENOENT);
    assert_int_equal(vs_file_truncate(file, BLOCK), -ENOENT);
    vs_file_close(file);
    assert_video_at(f, SUPERBLOCK, ".foreign-1");
}

static void a_temporary_file_of_another_program_keeps_its_name(void **state)
{
    struct fixture *f = *state;

    copy_to(f, "wedding.tmp", f->video, sizeof(f->video));
    assert_int_equal(vs_io_unlink(f->io, "wedding.tmp"), -EPERM);
    assert_video_at(f, "wedding.tmp", "");
}

static void a_file_that_was_never_written_is_own(void **state)
{
    struct fixture *f = *state;

    memset(f->video, 0, sizeof(f->video));
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        assert_int_equal(is_foreign(f, names[i], "", 0), 0);
        assert_int_equal(is_foreign(f, names[i], f->video, sizeof(f->video)), 0);
    }
}

static void a_disc_image_that_begins_with_zeros_is_foreign(void **state)
{
    struct fixture *f = *state;

    memset(f->video, 0, 8 * BLOCK);
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++)
        assert_int_equal(is_foreign(f, names[i], f->video, sizeof(f->video)), 1);
}

static void a_damaged_file_is_known_by_what_is_left(void **state)
{
    static const uint8_t record[48] = { 'V', 'S', 'R', 'C', 1, [41] = 5 * BLOCK >> 8 };
    struct fixture *f = *state;

    memcpy(f->video + 4 * BLOCK, record, sizeof(record)); /* not at the offset that it states */
    assert_int_equal(is_foreign(f, SUPERBLOCK, f->video, sizeof(f->video)), 1);
    memcpy(f->video + 5 * BLOCK, record, sizeof(record));
    assert_int_equal(is_foreign(f, SUPERBLOCK, f->video, sizeof(f->video)), 0);
    memcpy(f->video + BLOCK, "VSID\1", 6);
    assert_int_equal(is_foreign(f, "store.id", f->video, 2 * BLOCK), 0);
    memcpy(f->video, "VxCK\1", 6);
    assert_int_equal(is_foreign(f, "idx.tmp", f->video, 100), 0);
    assert_int_equal(is_foreign(f, "idx.tmp", "VSCode notes", 12), 1);
}

static void a_directory_with_a_foreign_file_may_not_be_deleted(void **state)
{
    struct fixture *f = *state;
    const struct vs_id uuid = { .b = { 1 } };
    char other[NAME_MAX + 1];

    assert_int_equal(sb_store_format(f->io, &uuid, &uuid), 0);
    assert_int_equal(node_dir_inspect(f->dir, &uuid, other), NODE_DIR_ONLY_NODE);
    copy_to(f, "ballast", f->video, sizeof(f->video));
    assert_int_equal(node_dir_inspect(f->dir, &uuid, other), NODE_DIR_MIXED);
    assert_string_equal(other, "ballast");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_video_under_any_name_survives_unlink_and_rename),
        TEST(a_video_that_is_copied_over_an_open_file_is_not_changed),
        TEST(a_temporary_file_of_another_program_keeps_its_name),
        TEST(a_file_that_was_never_written_is_own),
        TEST(a_disc_image_that_begins_with_zeros_is_foreign),
        TEST(a_damaged_file_is_known_by_what_is_left),
        TEST(a_directory_with_a_foreign_file_may_not_be_deleted),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
