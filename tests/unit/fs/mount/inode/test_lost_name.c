/* Rules of fs/mount/inode/lost_name.h: a name counts as being removed until the kernel has released
 * the lock of its directory, and no longer. */
#include "common/os/waiter.h"
#include "fs/mount/inode/lost_name.h"
#include "fs/mount/inode/notify.h"
#include "fs/mount/inode/vsfs.h"
#include "fs/mount/tree/files.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

struct kernel {
    struct waiter lock; /* of the directory; woken: unlink has returned */
    unsigned waited;
};

static void entry(void *ctx, uint64_t parent, const char *name, size_t len)
{
    struct kernel *k = ctx;

    assert_int_equal(parent, 7);
    assert_memory_equal(name, "film", len);
    waiter_wait(&k->lock);
    k->waited++;
}

static const struct notify_ops ops = { NULL, entry, NULL };

static void it_is_pending_until_the_request_has_returned(void **state)
{
    struct kernel k = { .lock = WAITER_INIT };
    struct vsfs *fs = calloc(1, sizeof(*fs));
    struct inode *i;

    (void)state;
    assert_non_null(fs);
    fs->clock = &vs_clock_system;
    assert_int_equal(inode_table_new(&fs->inodes, fs, files_drop_state), 0);
    assert_int_equal(notify_start(&fs->notify, &ops, &k), 0);
    i = inode_get(fs->inodes, 20);
    assert_false(lost_name_is_pending(i));
    lost_name_begin(i);
    lost_name_begin(i); /* another name, whose removal fails */
    lost_name_end(fs, i, 7, "film", 4);
    assert_true(lost_name_is_pending(i));
    waiter_wake(&k.lock);
    notify_stop(fs->notify); /* after all messages */
    assert_int_equal(k.waited, 1);
    assert_true(lost_name_is_pending(i));
    fs->notify = NULL; /* without a kernel nobody has to wait */
    lost_name_end(fs, i, 7, "film", 4);
    assert_false(lost_name_is_pending(i));
    inode_put(fs->inodes, i);
    inode_table_free(fs->inodes);
    free(fs);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(it_is_pending_until_the_request_has_returned),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
