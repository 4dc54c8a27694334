/* A user's file under a name of the metadata is kept, and a torn file of a database is not. */
#include "common/os/text_file.h"
#include "meta/kv/kv.h"
#include "meta/kv/reserve.h"
#include "meta/kv/rocks_guard.h"
#include "meta/kv/synced_count.h"
#include "tests/support/rand_bytes.h"
#include "tests/support/temp_dir.h"
#include <fcntl.h>
#include <glob.h>
#include <limits.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

struct fixture {
    char dir[TEMP_DIR_BYTES], db[TEMP_DIR_BYTES + 8];
    struct kv *kv;
    uint8_t video[100001];
};

static int setup(void **state)
{
    struct fixture *f = calloc(1, sizeof(*f));
    struct vs_rand rand;

    temp_dir_make(f->dir);
    snprintf(f->db, sizeof(f->db), "%s/db", f->dir);
    vs_rand_init(&rand, 1);
    vs_rand_bytes(&rand, f->video, sizeof(f->video));
    *state = f;
    return 0;
}

static int teardown(void **state)
{
    struct fixture *f = *state;

    kv_close(f->kv);
    temp_dir_remove(f->dir);
    free(f);
    return 0;
}

/* Return the number of matches below the fixture's directory, and the last of them. */
static size_t find(struct fixture *f, const char *pattern, char ret[PATH_MAX])
{
    glob_t found = { 0 };
    size_t count;

    snprintf(ret, PATH_MAX, "%s/%s", f->dir, pattern);
    count = glob(ret, 0, NULL, &found) == 0 ? found.gl_pathc : 0;
    if (count > 0)
        snprintf(ret, PATH_MAX, "%s", found.gl_pathv[count - 1]);
    globfree(&found);
    return count;
}

/* As cp(1) does it: the file keeps its inode. */
static void copy_video_over(struct fixture *f, const char *pattern)
{
    char path[PATH_MAX];
    int fd;

    assert_true(find(f, pattern, path) > 0);
    fd = open(path, O_WRONLY | O_TRUNC);
    assert_int_equal(fd_write_all(fd, f->video, sizeof(f->video)), 0);
    close(fd);
}

static void assert_video_is_kept(struct fixture *f, const char *pattern)
{
    char path[PATH_MAX], *bytes;
    size_t len;

    assert_int_equal(find(f, pattern, path), 1);
    assert_int_equal(text_file_load(path, 2 * sizeof(f->video), &bytes, &len), 0);
    assert_int_equal(len, sizeof(f->video));
    assert_memory_equal(bytes, f->video, len);
    free(bytes);
}

static void put(struct fixture *f, const void *value, size_t len)
{
    struct kv_batch *b;

    assert_int_equal(kv_batch_new(&b), 0);
    kv_batch_put(b, "Key", 3, value, len);
    assert_int_equal(kv_write(f->kv, b, false), 0);
    kv_batch_free(b);
}

static void close_database(struct fixture *f)
{
    kv_close(f->kv);
    f->kv = NULL;
}

static void rocksdb_does_not_append_to_a_video_or_delete_it(void **state)
{
    struct fixture *f = *state;

    assert_int_equal(kv_rocks_open(&f->kv, f->db, true, KV_NAMESPACE), 0);
    put(f, "one", 3);
    copy_video_over(f, "db/*.log");
    copy_video_over(f, "db/MANIFEST-*");
    usleep(ROCKS_GUARD_PAUSE_MS * 1000); /* at least */
    put(f, "two", 3);
    assert_int_equal(kv_flush(f->kv), 0);
    close_database(f);
    assert_video_is_kept(f, "*.log.foreign-*");
    assert_video_is_kept(f, "MANIFEST-*.foreign-*");
}

static void a_video_survives_an_open_and_the_removal_of_the_database(void **state)
{
    struct fixture *f = *state;

    assert_int_equal(kv_rocks_open(&f->kv, f->db, true, KV_NAMESPACE), 0);
    put(f, "one", 3);
    assert_int_equal(kv_flush(f->kv), 0);
    close_database(f);
    copy_video_over(f, "db/*.log");
    assert_int_equal(kv_rocks_open(&f->kv, f->db, false, KV_NAMESPACE), 0);
    close_database(f);
    assert_video_is_kept(f, "*.log.foreign-*");
    copy_video_over(f, "db/*.sst");
    copy_video_over(f, "db/CURRENT");
    assert_int_equal(kv_rocks_remove(f->db), 0);
    assert_video_is_kept(f, "*.sst.foreign-*");
    assert_video_is_kept(f, "CURRENT.foreign-*");
}

static void cut_in_half(struct fixture *f, const char *pattern)
{
    char path[PATH_MAX];
    struct stat st;

    assert_true(find(f, pattern, path) > 0);
    assert_int_equal(stat(path, &st), 0);
    assert_int_equal(truncate(path, st.st_size / 2), 0);
}

static void torn_files_of_rocksdb_are_not_kept(void **state)
{
    static const uint8_t compressible[10000];
    struct fixture *f = *state;
    char path[PATH_MAX];

    for (unsigned i = 0; i < 4; i++) {
        assert_int_equal(kv_rocks_open(&f->kv, f->db, true, i < 2 ? KV_ACCEPTOR : KV_NAMESPACE), 0);
        put(f, i % 2 == 0 ? f->video : compressible, sizeof(compressible));
        assert_int_equal(kv_flush(f->kv), 0);
        put(f, f->video, 1000);
        close_database(f);
        cut_in_half(f, "db/*.sst");
        cut_in_half(f, "db/*.log");
        cut_in_half(f, "db/MANIFEST-*");
        assert_int_equal(kv_rocks_remove(f->db), 0);
        assert_int_equal(find(f, "*", path), 0);
    }
}

static void a_video_is_not_taken_for_the_reserve(void **state)
{
    struct fixture *f = *state;
    const int dir_fd = open(f->dir, O_RDONLY | O_DIRECTORY);
    char path[PATH_MAX];

    assert_true(kv_reserve_refill(dir_fd, true));
    copy_video_over(f, "reserve.1");
    assert_true(kv_reserve_refill(dir_fd, true));
    copy_video_over(f, "reserve.1");
    while (kv_reserve_release(dir_fd))
        continue;
    close(dir_fd);
    assert_video_is_kept(f, "reserve.1.foreign-1");
    assert_video_is_kept(f, "reserve.1.foreign-2");
    assert_int_equal(find(f, "*", path), 2);
}

static void the_synced_count_moves_out_of_a_video(void **state)
{
    struct fixture *f = *state;
    const struct vs_id cluster = { .b = { 1 } };
    struct synced_count s;
    struct vs_io *io;

    assert_int_equal(synced_count_io_new(&io, f->dir), 0);
    assert_int_equal(synced_count_open(&s, io, &cluster), 0);
    assert_int_equal(synced_count_record(&s, 1), 0);
    copy_video_over(f, SYNCED_COUNT_NAME);
    assert_int_equal(synced_count_record(&s, 2), 0);
    synced_count_close(&s);
    assert_int_equal(synced_count_open(&s, io, &cluster), 0);
    assert_int_equal(s.recorded, 2);
    synced_count_close(&s);
    vs_io_free(io);
    assert_video_is_kept(f, SYNCED_COUNT_NAME ".foreign-*");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(rocksdb_does_not_append_to_a_video_or_delete_it),
        TEST(a_video_survives_an_open_and_the_removal_of_the_database),
        TEST(torn_files_of_rocksdb_are_not_kept),
        TEST(a_video_is_not_taken_for_the_reserve),
        TEST(the_synced_count_moves_out_of_a_video),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
