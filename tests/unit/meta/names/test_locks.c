/* locks: they exclude other mounts while their mount has a lease. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "meta/names/file_lock.h"
#include "tests/support/ns_fixture.h"

#include <errno.h>
#include <string.h>

enum { A = 7, B = 8, FILE_1 = 100, FILE_2 = 101 };

static void lease(struct nsf *f, enum ns_entry_kind kind, uint64_t mount)
{
    struct ns_entry e = { .kind = kind, .mount = mount };

    assert_int_equal(nsf_do(f, &e), 0);
}

static int lock(struct nsf *f, uint64_t mount, uint64_t ino, enum file_lock_type type)
{
    const struct file_lock wanted = { mount, 1, 0, FILE_LOCK_END, .type = (uint8_t)type };
    struct ns_entry e = { .kind = NS_E_LOCK, .ino = ino };
    struct vs_buf value = { 0 };
    int r;

    assert_int_equal(file_locks_encode(&wanted, 1, &value), 0);
    e.value = value.data;
    e.value_len = value.len;
    r = nsf_do(f, &e);
    vs_buf_close(&value);
    return r;
}

/* A change of another file by a mount that believes that it holds a lock. */
static int change(struct nsf *f, uint64_t mount)
{
    struct ns_entry e = {
        .kind = NS_E_SETATTR, .ino = NS_INO_ROOT, .set = NS_SET_MTIME, .lock_holder = mount
    };

    return nsf_do(f, &e);
}

static int count_listed(struct nsf *f, uint64_t ino)
{
    struct meta_req r = { .op = META_GETXATTR,
                          .ino = ino,
                          .name = FILE_LOCKS_XATTR,
                          .name_len = strlen(FILE_LOCKS_XATTR) };
    struct file_lock listed[4];
    int count = nsf_read(f, &r);

    if (count == 0)
        count = file_locks_decode(r.bytes.data, r.bytes.len, listed, 4);
    vs_buf_close(&r.bytes);
    return count;
}

static struct nsf *with_two_mounts(void **state)
{
    lease(*state, NS_E_MOUNT, A);
    lease(*state, NS_E_MOUNT, B);
    return *state;
}

static void a_lock_excludes_another_mount_until_it_is_released(void **state)
{
    struct nsf *f = with_two_mounts(state);

    assert_int_equal(lock(f, A, FILE_1, FILE_LOCK_EXCLUSIVE), 0);
    assert_int_equal(f->answer.first, f->slot);
    assert_int_equal(f->answer.session, 1);
    assert_int_equal(lock(f, B, FILE_1, FILE_LOCK_SHARED), -EBUSY);
    assert_int_equal(lock(f, B, FILE_2, FILE_LOCK_EXCLUSIVE), 0);
    assert_int_equal(lock(f, A, FILE_1, FILE_LOCK_SHARED), 0);
    assert_int_equal(lock(f, B, FILE_1, FILE_LOCK_SHARED), 0);
    assert_int_equal(lock(f, B, FILE_1, FILE_LOCK_EXCLUSIVE), -EBUSY);
    assert_int_equal(count_listed(f, FILE_1), 2);
    assert_int_equal(lock(f, A, FILE_1, FILE_LOCK_NONE), 0);
    assert_int_equal(f->answer.session, 0);
    assert_int_equal(lock(f, B, FILE_1, FILE_LOCK_EXCLUSIVE), 0);
    assert_int_equal(lock(f, B, FILE_1, FILE_LOCK_NONE), 0);
    assert_int_equal(count_listed(f, FILE_1), -ENODATA);
}

static void a_mount_that_has_lost_its_lock_changes_nothing_until_it_releases_it(void **state)
{
    struct nsf *f = with_two_mounts(state);

    assert_int_equal(lock(f, A, FILE_1, FILE_LOCK_EXCLUSIVE), 0);
    assert_int_equal(change(f, A), 0);
    lease(f, NS_E_MOUNT_END, A);
    assert_int_equal(count_listed(f, FILE_1), 0);
    assert_int_equal(lock(f, B, FILE_1, FILE_LOCK_EXCLUSIVE), 0);
    assert_int_equal(change(f, A), -ENOLCK);
    assert_int_equal(change(f, B), 0);
    assert_int_equal(lock(f, B, FILE_1, FILE_LOCK_NONE), 0);
    lease(f, NS_E_MOUNT, A);
    assert_int_equal(change(f, A), -ENOLCK);
    assert_int_equal(lock(f, A, FILE_1, FILE_LOCK_EXCLUSIVE), -ENOLCK);
    assert_int_equal(lock(f, A, FILE_1, FILE_LOCK_NONE), 0);
    assert_int_equal(change(f, A), 0);
    assert_int_equal(lock(f, A, FILE_1, FILE_LOCK_EXCLUSIVE), 0);
}

static void a_lock_that_nobody_wanted_survives_an_expired_lease(void **state)
{
    struct nsf *f = with_two_mounts(state);

    assert_int_equal(lock(f, A, FILE_1, FILE_LOCK_EXCLUSIVE), 0);
    lease(f, NS_E_MOUNT_END, A);
    assert_int_equal(lock(f, A, FILE_2, FILE_LOCK_EXCLUSIVE), -ESTALE);
    lease(f, NS_E_MOUNT, A);
    assert_int_equal(change(f, A), 0);
    assert_int_equal(lock(f, B, FILE_1, FILE_LOCK_SHARED), -EBUSY);
}

static void a_lost_shared_lock_stops_no_change_but_cannot_be_upgraded(void **state)
{
    struct nsf *f = with_two_mounts(state);

    assert_int_equal(lock(f, A, FILE_1, FILE_LOCK_SHARED), 0);
    lease(f, NS_E_MOUNT_END, A);
    assert_int_equal(lock(f, B, FILE_1, FILE_LOCK_EXCLUSIVE), 0);
    assert_int_equal(lock(f, B, FILE_1, FILE_LOCK_NONE), 0);
    lease(f, NS_E_MOUNT, A);
    assert_int_equal(change(f, A), 0);
    assert_int_equal(lock(f, A, FILE_1, FILE_LOCK_EXCLUSIVE), -ENOLCK);
}

static void a_new_start_releases_the_locks_of_that_mount_alone(void **state)
{
    struct nsf *f = with_two_mounts(state);

    assert_int_equal(lock(f, A, FILE_1, FILE_LOCK_EXCLUSIVE), 0);
    assert_int_equal(lock(f, A, FILE_2, FILE_LOCK_SHARED), 0);
    lease(f, NS_E_MOUNT_END, A);
    assert_int_equal(lock(f, B, FILE_1, FILE_LOCK_EXCLUSIVE), 0);
    lease(f, NS_E_MOUNT, A);
    assert_int_equal(lock(f, A, 0, FILE_LOCK_NONE), 0);
    assert_int_equal(change(f, A), 0);
    assert_int_equal(count_listed(f, FILE_2), -ENODATA);
    assert_int_equal(lock(f, A, FILE_1, FILE_LOCK_SHARED), -EBUSY);
}

static void an_entry_without_one_valid_lock_is_refused(void **state)
{
    struct ns_entry e = { .kind = NS_E_LOCK, .ino = FILE_1, .value = "\1", .value_len = 1 };

    assert_int_equal(nsf_do(*state, &e), -EINVAL);
    assert_int_equal(lock(*state, 0, FILE_1, FILE_LOCK_SHARED), -EINVAL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        NSF_TEST(a_lock_excludes_another_mount_until_it_is_released),
        NSF_TEST(a_mount_that_has_lost_its_lock_changes_nothing_until_it_releases_it),
        NSF_TEST(a_lock_that_nobody_wanted_survives_an_expired_lease),
        NSF_TEST(a_lost_shared_lock_stops_no_change_but_cannot_be_upgraded),
        NSF_TEST(a_new_start_releases_the_locks_of_that_mount_alone),
        NSF_TEST(an_entry_without_one_valid_lock_is_refused),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
