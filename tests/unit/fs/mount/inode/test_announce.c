/* announce: the child that makes inotify events is answered as if it had changed something, and
 * changes nothing; all others see what there is. The child here only says that it runs: the test
 * makes its requests. */
#include "common/os/waiter.h"
#include "fs/mount/inode/announce.h"
#include "fs/mount/inode/notify.h"
#include "tests/support/fuse_rig.h"
#include "tests/support/timing.h"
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
#include <unistd.h>

#include <cmocka.h>

#define ROOT NS_INO_ROOT

/* The child: its process number goes to the file that the mount point names; no order is ever done.
 */
static int child_main(const char *file)
{
    FILE *f = fopen(file, "w");

    if (f == NULL || fprintf(f, "%d\n", (int)getpid()) < 0 || fclose(f) != 0)
        return 1;
    for (;;)
        pause();
}

struct announcing {
    struct fuse_rig k; /* first: the rig is told of it */
    struct announce *a;
    char file[64];
};

static pid_t await_child(const struct announcing *x)
{
    int pid = 0;

    for (unsigned n = 0; pid == 0; n++) {
        FILE *f = fopen(x->file, "r");

        assert_true(n < HANG_MS);
        usleep(1000);
        if (f != NULL && fscanf(f, "%d\n", &pid) != 1)
            pid = 0;
        if (f != NULL)
            fclose(f);
    }
    assert_true(announce_is_child(x->a, pid));
    return pid;
}

static void prepare(struct fuse_rig *k)
{
    struct announcing *x = (struct announcing *)k;

    snprintf(x->file, sizeof(x->file), "/tmp/test_announce.%d", (int)getpid());
    unlink(x->file);
    k->fs->opt.mountpoint = x->file;
    assert_int_equal(announce_new(&x->a, k->fs, "/proc/self/exe"), 0);
    k->fs->announce = x->a;
}

static int setup(void **state)
{
    struct announcing *x = calloc(1, sizeof(*x));

    assert_non_null(x);
    x->k.prepare = prepare;
    fuse_rig_begin(&x->k, ~(1u << 30));
    announce_start(x->a);
    *state = x;
    return 0;
}

static int teardown(void **state)
{
    struct announcing *x = *state;
    struct announce *a = x->a;

    kill(await_child(x), SIGKILL); /* it waits for ever: the order ends with it */
    unlink(x->file);
    fuse_rig_hang_up(&x->k);
    announce_free(a);
    x->k.fs->announce = NULL;
    return fuse_rig_teardown(state);
}
#define ANNOUNCE_TEST(f) cmocka_unit_test_setup_teardown(f, setup, teardown)

static void await_event(struct announcing *x, const char *name, unsigned kind)
{
    for (unsigned n = 0; announce_kind_of(x->a, ROOT, name, strlen(name)) != kind; n++) {
        assert_true(n < HANG_MS);
        usleep(1000);
    }
}

/* The child is about to make the event: the requests from here on are its own. */
static void announce(struct announcing *x, const char *name, bool is_there, unsigned kind)
{
    pid_t pid = await_child(x);

    announce_name(x->a, ROOT, name, strlen(name), is_there);
    await_event(x, name, kind);
    x->k.pid = (uint32_t)pid;
}

static void a_new_file_is_made_again_for_its_event(void **state)
{
    struct announcing *x = *state;
    struct fuse_rig *k = &x->k;
    uint64_t film = fuse_rig_put(k, ROOT, "film", "bytes"), fh;
    struct fuse_entry_out e;

    announce(x, "film", true, ANNOUNCE_FILE);
    assert_int_equal(fuse_rig_lookup(k, ROOT, "film", &e), -ENOENT);
    assert_int_equal(fuse_rig_create(k, ROOT, "film", O_WRONLY | O_CREAT | O_EXCL, 0600, &e, &fh),
                     0);
    assert_int_equal(e.nodeid, film);
    assert_int_equal(e.attr.size, 5);
    assert_int_equal(fuse_rig_flush(k, film, fh), 0);
    assert_int_equal(fuse_rig_release(k, film, fh), 0);
    k->pid = 0;
    assert_int_equal(fuse_rig_node(k, ROOT, "film"),
                     film); /* everybody else sees it all the time */
    names_rig_check(&k->names, ROOT, "film", "bytes");
}

static void the_child_changes_nothing(void **state)
{
    struct announcing *x = *state;
    struct fuse_rig *k = &x->k;
    uint64_t film = fuse_rig_put(k, ROOT, "film", "bytes"), fh;
    struct fuse_setattr_in in = { .valid = FATTR_MODE | FATTR_SIZE, .mode = 0, .size = 0 };
    struct fuse_entry_out e;
    struct fuse_attr_out attr;

    announce(x, "film", true, ANNOUNCE_FILE);
    assert_int_equal(fuse_rig_create(k, ROOT, "other", O_WRONLY | O_CREAT, 0600, &e, &fh), -ESTALE);
    assert_int_equal(fuse_rig_mkdir(k, ROOT, "film", 0700, &e), -ESTALE);
    assert_int_equal(fuse_rig_ask(k, FUSE_UNLINK, ROOT, "film", 5, NULL, 0), -ESTALE);
    assert_int_equal(fuse_rig_setattr(k, film, &in, &attr), 0);
    assert_int_equal(attr.attr.size, 5);
    assert_int_equal(names_rig_kind(&k->names, ROOT, "other"), NAMES_NONE);
    names_rig_check(&k->names, ROOT, "film", "bytes");
}

static void a_name_that_is_gone_is_removed_again_for_its_event(void **state)
{
    struct announcing *x = *state;
    struct fuse_rig *k = &x->k;
    uint64_t film = fuse_rig_put(k, ROOT, "film", "bytes");
    struct fuse_entry_out e;

    assert_int_equal(names_rig_unlink(&k->names, ROOT, "film"), 0);
    announce(x, "film", false, ANNOUNCE_GONE);
    assert_int_equal(fuse_rig_lookup(k, ROOT, "film", &e), 0);
    assert_int_not_equal(e.nodeid, film); /* whoever has that open keeps what he has */
    assert_int_equal(fuse_rig_ask(k, FUSE_UNLINK, ROOT, "film", 5, NULL, 0), 0);
    k->pid = 0;
    assert_int_equal(fuse_rig_lookup(k, ROOT, "film", &e), -ENOENT);
}

struct blocker {
    struct vs_job job;
    struct waiter released;
};

static void block_notify_thread(struct vs_job *job)
{
    waiter_wait(&vs_container_of(job, struct blocker, job)->released);
}

/* While the kernel still caches a removed directory, it refuses the child's unlink with EISDIR. */
static void an_event_waits_for_earlier_invalidations(void **state)
{
    static struct blocker b = { .job.fn = block_notify_thread, .released = WAITER_INIT };
    struct announcing *x = *state;
    unsigned early_kind;

    await_child(x);
    notify_fence(x->k.fs->notify, &b.job);
    notify_entry(x->k.fs->notify, ROOT, "dir", 3);
    announce_name(x->a, ROOT, "dir", 3, false);
    usleep(100000); /* time for a wrong implementation to go on */
    early_kind = announce_kind_of(x->a, ROOT, "dir", 3);
    waiter_wake(&b.released);
    await_event(x, "dir", ANNOUNCE_GONE);
    assert_int_equal(early_kind, 0);
}

static void without_a_mount_nothing_is_announced(void **state)
{
    (void)state;
    announce_name(NULL, ROOT, "film", 4, true);
    announce_inode(NULL, 17, true);
    announce_dir_made(NULL, ROOT, "dir", 3);
    assert_false(announce_is_child(NULL, 1));
    announce_start(NULL);
    announce_close(NULL);
    announce_free(NULL);
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        ANNOUNCE_TEST(a_new_file_is_made_again_for_its_event),
        ANNOUNCE_TEST(the_child_changes_nothing),
        ANNOUNCE_TEST(a_name_that_is_gone_is_removed_again_for_its_event),
        ANNOUNCE_TEST(an_event_waits_for_earlier_invalidations),
        cmocka_unit_test(without_a_mount_nothing_is_announced),
    };

    if (argc == 3 && strcmp(argv[1], "--announcer") == 0)
        return child_main(argv[2]);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
