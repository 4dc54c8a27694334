/* frame_cache: it is bounded, and drops what was not used for the longest time. */
#include "fs/web/frame_cache.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static uint8_t picture[1 << 20];
static const struct vs_buf jpeg = { .data = picture, .len = sizeof(picture) };

static bool has(struct stat file)
{
    struct vs_buf found = { 0 };
    const bool is_cached = frame_cache_get(&file, &found);

    assert_int_equal(found.len, is_cached ? jpeg.len : 0);
    vs_buf_close(&found);
    return is_cached;
}

static void the_least_recently_used_gives_way(void **state)
{
    const unsigned too_many = FRAME_CACHE_BYTES / sizeof(picture);

    (void)state;
    for (unsigned ino = 1; ino <= too_many; ino++) {
        frame_cache_put(&(struct stat){ .st_ino = ino }, &jpeg);
        assert_true(has((struct stat){ .st_ino = 1 }));
    }
    for (unsigned ino = 1; ino <= too_many; ino++)
        assert_int_equal(has((struct stat){ .st_ino = ino }), ino != 2);
    assert_false(has((struct stat){ .st_ino = 1, .st_ctim.tv_nsec = 1 }));
}

int main(void)
{
    const struct CMUnitTest tests[] = { cmocka_unit_test(the_least_recently_used_gives_way) };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
