/* fuse_loop: a signal ends the loop in order: what was read is answered, what comes later is
 * refused, and the kernel is told nothing any more. */
#include "common/os/waiter.h"
#include "fs/mount/fuse/loop.h"
#include "fs/mount/fuse/ops.h"
#include "fs/mount/inode/notify.h"
#include "fs/mount/start/stop_limit.h"
#include "tests/support/fuse_rig.h"
#include "tests/support/meta_twist.h"
#include <errno.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cmocka.h>

#define ROOT NS_INO_ROOT

static struct {
    struct waiter asked, go;
} held = { WAITER_INIT, WAITER_INIT };

static void hold_change(void *arg, struct meta_req *r)
{
    (void)arg;
    if (r->op != META_CHANGE)
        return;
    waiter_wake(&held.asked);
    waiter_wait(&held.go);
}

static void join_loop(struct fuse_rig *k)
{
    assert_int_equal(pthread_join(k->loop, NULL), 0);
    assert_int_equal(k->loop_result, 0);
}

static void end_by_signal(struct fuse_rig *k)
{
    assert_int_equal(kill(getpid(), SIGTERM), 0);
    join_loop(k);
}

/* The rig's own end, without the loop that has ended already. */
static void close_rig(struct fuse_rig *k)
{
    fuse_ops_unmount(k->fs);
    close(k->fd);
    k->fd = -1;
    stop_limit_end();
}

static void after_a_signal_the_kernel_is_told_nothing(void **state)
{
    struct fuse_rig *k = *state;

    notify_pages(k->fs->notify, 17);
    assert_true(fuse_rig_was_told(k, FUSE_NOTIFY_INVAL_INODE, 17, NULL));
    end_by_signal(k);
    notify_pages(k->fs->notify, 18);
    assert_int_equal(notify_attr(k->fs->notify, 18), 0);
    assert_int_equal(recv(k->fd, k->body, sizeof(k->body), MSG_DONTWAIT), -1);
    assert_int_equal(errno, EAGAIN);
    close_rig(k);
}

/* Calls that wait may take threads of the loop, but never all of them. */
static void requests_are_read_while_many_calls_wait(void **state)
{
    enum { CALLS = FUSE_LOOP_THREADS_MAX + 4 };
    struct fuse_rig *k = *state;
    struct fuse_mkdir_in in = { .mode = 0755 };
    struct fuse_attr_out root;
    uint64_t unique[CALLS];
    char name[16];

    k->fs->meta = meta_twist_new(k->fs->meta);
    meta_twist_set(k->fs->meta, hold_change, NULL);
    for (unsigned n = 0; n < CALLS; n++) {
        int len = snprintf(name, sizeof(name), "dir%u", n);

        unique[n] = fuse_rig_send(k, FUSE_MKDIR, ROOT, &in, sizeof(in), name, (size_t)len + 1);
    }
    waiter_wait(&held.asked);
    assert_int_equal(fuse_rig_getattr(k, ROOT, &root), 0);
    meta_twist_set(k->fs->meta, NULL, NULL);
    waiter_wake(&held.go);
    for (unsigned n = 0; n < CALLS; n++)
        assert_int_equal(fuse_rig_wait(k, unique[n]), 0);
}

static void what_was_read_before_the_signal_is_answered(void **state)
{
    struct fuse_rig *k = *state;
    struct fuse_mkdir_in in = { .mode = 0755 };
    uint64_t unique;

    k->fs->meta = meta_twist_new(k->fs->meta);
    meta_twist_set(k->fs->meta, hold_change, NULL);
    unique = fuse_rig_send(k, FUSE_MKDIR, ROOT, &in, sizeof(in), "dir", 4);
    waiter_wait(&held.asked);
    assert_int_equal(kill(getpid(), SIGTERM), 0);
    waiter_wake(&held.go); /* The loop ends after the calls that its threads carry out. */
    join_loop(k);
    assert_int_equal(fuse_rig_wait(k, unique), 0);
    meta_twist_set(k->fs->meta, NULL, NULL);
    close_rig(k);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        FUSE_TEST(after_a_signal_the_kernel_is_told_nothing),
        FUSE_TEST(requests_are_read_while_many_calls_wait),
        FUSE_TEST(what_was_read_before_the_signal_is_answered),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
