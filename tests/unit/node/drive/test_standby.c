/* standby: a disk that rests is idle; one that stops in the middle of its work is not. */
#include "common/base/clock.h"
#include "node/drive/standby.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static bool is_idle_at(struct sb_standby *s, uint64_t io_count, int64_t now_s)
{
    sb_standby_note(s, 5, io_count, now_s * VS_NS_PER_S);
    return s->is_idle;
}

static void a_disk_is_idle_until_a_request_that_needed_it_is_answered(void **state)
{
    struct sb_standby s = { 0 };

    (void)state;
    assert_false(is_idle_at(&s, 7, 100));
    assert_false(is_idle_at(&s, 7, 104));
    assert_true(is_idle_at(&s, 7, 105));
    s.answered++; /* from the page cache */
    assert_true(is_idle_at(&s, 7, 106));
    s.busy_ns = 1;
    assert_true(is_idle_at(&s, 8, 107)); /* The drive has cached a write. */
    s.answered++;
    assert_false(is_idle_at(&s, 9, 117));
    assert_int_equal(s.woke_ns, 117 * VS_NS_PER_S);
}

static void a_disk_that_hangs_at_work_never_becomes_idle(void **state)
{
    struct sb_standby s = { .busy_ns = 1 };

    (void)state;
    assert_false(is_idle_at(&s, 7, 100));
    assert_false(is_idle_at(&s, 7, 1000));
}

static void without_a_counter_only_writes_count(void **state)
{
    struct sb_standby s = { 0 }, never = { 0 };

    (void)state;
    assert_false(is_idle_at(&s, 0, 100));
    assert_true(is_idle_at(&s, 0, 105));
    s.answered++; /* perhaps from a cache */
    assert_true(is_idle_at(&s, 0, 106));
    s.synced++;
    assert_false(is_idle_at(&s, 0, 107));
    sb_standby_note(&never, 0, 0, VS_NS_PER_S);
    sb_standby_note(&never, 0, 0, 1000 * VS_NS_PER_S);
    assert_false(never.is_idle);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_disk_is_idle_until_a_request_that_needed_it_is_answered),
        cmocka_unit_test(a_disk_that_hangs_at_work_never_becomes_idle),
        cmocka_unit_test(without_a_counter_only_writes_count),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
