/* A replica that was away gets the registers that it has missed, and with them the right sums. */
#include "common/base/cleanup.h"
#include "meta/client/sums_read.h"
#include "meta/inventory/catch_up.h"
#include "tests/support/reg_use.h"
#include "tests/support/trio.h"
#include "tests/support/trio_use.h"
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#define IDS 20

static uint64_t chunks_of(struct meta_client *replica)
{
    VS_AUTO_FREE struct chunk_sums *s = NULL;

    assert_int_equal(meta_sums_read(replica, SUMS_LOCAL, &s), 0);
    return s->chunks;
}

static void missed_registers_are_fetched_and_no_value_changes(void **state)
{
    struct trio *t = trio_new(3, true);
    struct vs_id ids[IDS];

    (void)state;
    trio_stop(t, 3);
    for (unsigned i = 0; i < IDS; i++) {
        ids[i] = trio_id(trio_client(t, 1));
        assert_int_equal(reg_create(trio_client(t, 1), &ids[i], 1), 0);
    }
    assert_int_equal(reg_raise(trio_client(t, 1), &ids[0], 2), 0);
    trio_start(t, 3);
    /* On a slow machine the own acceptor can lose every round. */
    while (catch_up_registers(trio_client(t, 3), ids, IDS, 1) == -EAGAIN)
        ;
    assert_int_equal(chunks_of(trio_client(t, 3)), IDS);
    for (unsigned i = 0; i < IDS; i++)
        assert_int_equal(reg_generation(trio_client(t, 3), &ids[i], true), i == 0 ? 2 : 1);
    trio_free(t);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(missed_registers_are_fetched_and_no_value_changes),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
