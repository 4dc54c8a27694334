/* inflight: requests of a killed process are abandoned, and nothing overtakes them. */
#include "common/os/min_timeout.h"
#include "common/os/waiter.h"
#include "tests/support/fuse_rig.h"
#include "tests/support/meta_twist.h"
#include <errno.h>
#include <fcntl.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include <cmocka.h>

#define ROOT NS_INO_ROOT

static struct {
    struct waiter asked, go;
    _Atomic bool is_taken;
} held = { WAITER_INIT, WAITER_INIT, false };
static void hold_first_change(void *arg, struct meta_req *r)
{
    (void)arg;
    if (r->op != META_CHANGE || atomic_exchange(&held.is_taken, true))
        return;
    waiter_wake(&held.asked);
    waiter_wait(&held.go);
}

static void hold_next_change(struct fuse_rig *k)
{
    held.is_taken = false;
    meta_twist_set(k->fs->meta, hold_first_change, NULL);
}

static void twist_meta(struct fuse_rig *k)
{
    k->fs->meta = meta_twist_new(k->fs->meta);
}

static int setup(void **state)
{
    struct fuse_rig *k = *state = calloc(1, sizeof(*k));

    assert_non_null(k);
    k->prepare = twist_meta;
    fuse_rig_begin(k, ~(1u << 30));
    vs_min_timeout_set_ms(0);
    return 0;
}

/* Send a request for a process that was killed, and return its result. */
static int ask_as_killed(struct fuse_rig *k, uint32_t opcode, uint64_t node, const void *arg,
                         size_t len)
{
    pid_t pid = fork();
    int r;

    assert_true(pid >= 0);
    if (pid == 0)
        raise(SIGKILL);
    k->pid = (uint32_t)pid;
    r = fuse_rig_ask(k, opcode, node, arg, len, NULL, 0);
    k->pid = 0;
    assert_int_equal(waitpid(pid, NULL, 0), pid);
    return r;
}

static bool has_reply(const struct fuse_rig *k, uint64_t unique)
{
    for (unsigned n = 0; n < k->early_count; n++)
        if (k->early[n].unique == unique)
            return true;
    return false;
}

static void an_abandoned_unlink_cannot_delete_what_is_written_later(void **state)
{
    struct fuse_rig *k = *state;
    uint64_t node = fuse_rig_put(k, ROOT, "old", "text"), open;
    const struct fuse_open_in in = { .flags = O_WRONLY | O_TRUNC };

    hold_next_change(k);
    assert_int_equal(ask_as_killed(k, FUSE_UNLINK, ROOT, "old", 4), -EIO);
    waiter_wait(&held.asked);
    open = fuse_rig_send(k, FUSE_OPEN, node, &in, sizeof(in), NULL, 0);
    /* This one is deferred too, and then dropped. */
    assert_int_equal(ask_as_killed(k, FUSE_RMDIR, ROOT, "dir", 4), -EINTR);
    assert_false(has_reply(k, open));
    waiter_wake(&held.go);
    assert_int_equal(fuse_rig_wait(k, open), -ESTALE);
    assert_true(fuse_rig_was_told(k, FUSE_NOTIFY_INVAL_ENTRY, ROOT, "old"));
}

static void a_handle_outlives_its_abandoned_flush(void **state)
{
    struct fuse_rig *k = *state;
    struct fuse_flush_in flush = { 0 };
    struct fuse_release_in release = { 0 };
    struct fuse_interrupt_in interrupt;
    struct fuse_entry_out e;
    struct fuse_attr_out a;

    assert_int_equal(fuse_rig_create(k, ROOT, "new", O_WRONLY, S_IFREG | 0644, &e, &flush.fh), 0);
    assert_int_equal(fuse_rig_write(k, e.nodeid, flush.fh, 0, "text", 4, 0), 4);
    hold_next_change(k);
    assert_int_equal(ask_as_killed(k, FUSE_FLUSH, e.nodeid, &flush, sizeof(flush)), -EIO);
    waiter_wait(&held.asked);
    release.fh = flush.fh;
    interrupt.unique = fuse_rig_send(k, FUSE_RELEASE, e.nodeid, &release, sizeof(release), NULL, 0);
    assert_int_equal(ask_as_killed(k, FUSE_FSYNC, e.nodeid, &flush, sizeof(flush)), -EINTR);
    assert_false(has_reply(k, interrupt.unique));
    waiter_wake(&held.go);
    assert_int_equal(fuse_rig_wait(k, interrupt.unique), 0);
    assert_int_equal(fuse_rig_getattr(k, e.nodeid, &a), 0);
    assert_int_equal(a.attr.size, 4);
    /* The kernel repeats an interrupt after EAGAIN only if the request is still waiting. */
    assert_int_equal(fuse_rig_ask(k, FUSE_INTERRUPT, 0, &interrupt, sizeof(interrupt), NULL, 0),
                     -EAGAIN);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(an_abandoned_unlink_cannot_delete_what_is_written_later,
                                        setup, fuse_rig_teardown),
        cmocka_unit_test_setup_teardown(a_handle_outlives_its_abandoned_flush, setup,
                                        fuse_rig_teardown),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
