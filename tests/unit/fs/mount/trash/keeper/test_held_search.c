/* Which held files a later loss supersedes, and what it costs to find that out. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "fs/mount/trash/keeper/held_files.h"

#include <stdio.h>
#include <stdlib.h>

/* An archive has lost a frame each minute. All have one size, and no two the same bytes. */
static void lose_frames(struct held_files *l, size_t count)
{
    l->v = (struct trash_held **)calloc(count, sizeof(void *));
    assert_non_null(l->v);
    for (size_t n = 0; n < count; n++) {
        struct held_file *f = calloc(1, sizeof(*f));

        assert_non_null(f);
        f->held = (struct trash_held){ .seq = n + 1, .size = 1000, .is_policy = true };
        f->held.time.s = 1800000000 + 60 * (int64_t)n;
        f->held.fate = TRASH_FATE_LOST;
        assert_true(asprintf(&f->held.path, "frames/%zu.tif", n) > 0);
        f->ino = f->kept_ino = 100 + n;
        f->print = (struct fingerprint){ .size = 1000, .crc = (uint32_t)(n * 2654435761u) };
        l->v[l->count++] = &f->held;
    }
}

static void only_files_with_something_in_common_are_compared(void **state)
{
    struct held_files l = { .count = 0 };

    (void)state;
    lose_frames(&l, 10000);
    held_file_at(&l, 1)->print = held_file_at(&l, 9000)->print;
    held_file_at(&l, 2)->substitute.ino = held_file_at(&l, 5000)->ino;
    held_file_at(&l, 3)->print = held_file_at(&l, 4)->print; /* One accident has taken both. */
    assert_int_equal(held_search_later_alarms(&l), 2);
    for (size_t n = 0; n < l.count; n++)
        assert_int_equal(l.v[n]->is_superseded, n == 1 || n == 2);
    held_files_clear(&l);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_files_with_something_in_common_are_compared),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
