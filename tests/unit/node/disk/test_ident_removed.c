/* A store that is marked as removed stays readable, and accepts nothing new. */
#include "node/store/removed_mark.h"
#include "tests/support/sb_rig.h"

#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define FRAG 100000u

static void the_mark_lasts_until_it_is_cleared(void **state)
{
    struct sb_rig *rig = *state;
    struct store_health h;

    assert_int_equal(sb_rig_open(rig), 0);
    assert_int_equal(sb_rig_put(rig, 1, FRAG), 0);
    assert_int_equal(chunk_store_set_removed(rig->ss.s, true), 0);
    assert_int_equal(sb_rig_put(rig, 2, FRAG), -EROFS);
    sb_rig_close(rig);

    assert_int_equal(sb_rig_open(rig), 0);
    chunk_store_health(rig->ss.s, &h);
    assert_int_equal(h.state, STORE_READONLY);
    assert_string_equal(h.why, REMOVED_MARK_WHY);
    assert_int_equal(sb_rig_put(rig, 2, FRAG), -EROFS);
    assert_int_equal(sb_rig_check(rig, 1, FRAG), 0);
    assert_int_equal(chunk_store_set_removed(rig->ss.s, false), 0);
    sb_rig_close(rig);

    assert_int_equal(sb_rig_open(rig), 0);
    assert_int_equal(sb_rig_put(rig, 2, FRAG), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(the_mark_lasts_until_it_is_cleared, sb_rig_setup_sim,
                                        sb_rig_teardown),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
