/* A single replica on a real file system that another program keeps full. */
#include "common/os/pinned_dir.h"
#include "common/os/thread.h"
#include "meta/kv/reserve.h"
#include "meta/replica/replica_impl.h"
#include "tests/support/await.h"
#include "tests/support/full_disk.h"
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include <cmocka.h>

#define DISK_BYTES (400u << 20)

struct fixture {
    struct loop_fs fs;
    struct pinned_dir dir; /* RocksDB's threads may be in the mount namespace of an earlier test. */
    struct meta_replica_config config;
    struct meta_client *meta;
    _Atomic bool stop_churn;
    int churn_status;
};

static int setup(void **state)
{
    *state = calloc(1, sizeof(struct fixture));
    return 0;
}

static int teardown(void **state)
{
    struct fixture *f = *state;

    meta_client_stop(f->meta);
    pinned_dir_close(&f->dir);
    loop_fs_close(&f->fs);
    free(f);
    return 0;
}

static int make_dir(struct fixture *f, const char *name)
{
    struct ns_entry e = { .kind = NS_E_CREATE,
                          .parent = NS_INO_ROOT,
                          .name = name,
                          .name_len = strlen(name),
                          .attr.mode = S_IFDIR | 0755 };

    return meta_change(f->meta, &vs_clock_system, &e, NULL);
}

static int remove_dir(struct fixture *f, const char *name)
{
    struct ns_entry e = {
        .kind = NS_E_RMDIR, .parent = NS_INO_ROOT, .name = name, .name_len = strlen(name)
    };

    return meta_change(f->meta, &vs_clock_system, &e, NULL);
}

static int look_up(struct fixture *f, const char *name)
{
    struct meta_req r = {
        .op = META_LOOKUP, .ino = NS_INO_ROOT, .name = name, .name_len = strlen(name)
    };

    return meta_call(f->meta, &r);
}

static struct fixture *begin(void **state)
{
    struct fixture *f = *state;

    full_disk_new(&f->fs, DISK_BYTES);
    assert_int_equal(pinned_dir_open(&f->dir, f->fs.dir), 0);
    f->config = (struct meta_replica_config){
        .dir = f->dir.path, .create = true, .cluster.b = { 9 }, .clock = &vs_clock_system
    };
    assert_int_equal(meta_replica_alone(&f->meta, &f->config), 0);
    f->config.create = false;
    assert_int_equal(make_dir(f, "kept"), 0);
    assert_int_equal(make_dir(f, "old"), 0);
    return f;
}

static void reopen(struct fixture *f)
{
    meta_client_stop(f->meta);
    f->meta = NULL;
    assert_int_equal(meta_replica_alone(&f->meta, &f->config), 0);
}

/* A change that a full disk accepts, and that takes 16 KiB of the acceptor's log. */
static int churn_once(struct fixture *f)
{
    static const struct vs_id ids[1024];
    struct ns_entry e = { .kind = NS_E_COLLECTED, .collected = ids, .collected_count = 1024 };

    return meta_change(f->meta, &vs_clock_system, &e, NULL);
}

static void *churn_main(void *arg)
{
    struct fixture *f = arg;

    while (!f->stop_churn && f->churn_status == 0)
        f->churn_status = churn_once(f);
    return NULL;
}

static bool fill_and_check_blocked(struct fixture *f)
{
    full_disk_fill(&f->fs, 0);
    return disk_space_is_blocked(vs_container_of(f->meta, struct meta_replica, client)->space);
}

static void a_full_disk_refuses_additions_and_resumes(void **state)
{
    struct fixture *f = begin(state);

    full_disk_fill(&f->fs, 0);
    assert_true(meta_client_is_full(f->meta));
    assert_int_equal(make_dir(f, "new"), -ENOSPC);
    assert_int_equal(look_up(f, "new"), -ENOENT);
    assert_int_equal(remove_dir(f, "old"), 0);
    full_disk_free(&f->fs);
    assert_int_equal(make_dir(f, "new"), 0);
}

static void deleting_outlasts_the_preallocated_log_and_a_restart(void **state)
{
    struct fixture *f = begin(state);

    for (unsigned n = 0; n < 400; n++) { /* 6.4 MiB */
        if (n % 16 == 0)
            full_disk_fill(&f->fs, 0);
        assert_int_equal(churn_once(f), 0);
    }
    reopen(f);
    assert_int_equal(make_dir(f, "new"), -ENOSPC);
    assert_int_equal(remove_dir(f, "old"), 0);
    assert_int_equal(look_up(f, "kept"), 0);
}

static void without_a_reserve_reads_work_and_the_begun_change_ends_later(void **state)
{
    struct fixture *f = begin(state);
    pthread_t churn;

    while (kv_reserve_release(f->dir.fd))
        ;
    full_disk_fill(&f->fs, 0);
    assert_int_equal(vs_thread_start(&churn, churn_main, f), 0);
    await_true(fill_and_check_blocked(f));
    f->stop_churn = true;
    assert_int_equal(look_up(f, "kept"), 0);
    assert_int_equal(remove_dir(f, "old"), -ENOSPC);
    full_disk_free(&f->fs);
    pthread_join(churn, NULL);
    assert_int_equal(f->churn_status, 0);
    await_true(!meta_client_is_full(f->meta));
    assert_int_equal(make_dir(f, "new"), 0);
    reopen(f);
    assert_int_equal(look_up(f, "old"), 0);
    assert_int_equal(look_up(f, "new"), 0);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_full_disk_refuses_additions_and_resumes),
        TEST(deleting_outlasts_the_preallocated_log_and_a_restart),
        TEST(without_a_reserve_reads_work_and_the_begun_change_ends_later),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
