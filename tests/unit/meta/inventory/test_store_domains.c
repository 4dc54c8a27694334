/* store_domains: what new files can be follows the failure domains that take data, not the stores.
 */
#include "meta/inventory/store_domains.h"
#include "tests/support/store_mem.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

static void forms_follow_domains_that_take_data(void **state)
{
    static struct store_set set;
    struct store_domains d;
    struct vs_exec *exec;
    struct chunk_store *store;
    struct vs_redundancy red;

    (void)state;
    assert_int_equal(vs_exec_start(&exec, "stores", 1), 0);
    d = store_domains(&set);
    assert_int_equal(store_domains_form(&d).kind, VS_RED_NONE);
    for (unsigned i = 0; i < 10; i++) { /* five machines of two disks */
        assert_int_equal(store_mem_new(&store, exec), 0);
        assert_int_equal(store_set_add(&set, i + 1, "n", "", 7 + i / 2, store, ""), 0);
    }
    d = store_domains(&set);
    assert_int_equal(d.usable, 5);
    assert_int_equal(d.known.of[VS_PLACE_ANY], 5);
    assert_int_equal(store_domains_form(&d).k, 3);
    atomic_store(&set.entries[0].takes, STORE_TAKES_NOTHING); /* its neighbour serves */
    d = store_domains(&set);
    assert_int_equal(d.usable, 5);
    store_mem_set_down(atomic_load(&set.entries[1].store), true);
    d = store_domains(&set);
    assert_int_equal(d.usable, 4);
    assert_int_equal(d.known.of[VS_PLACE_ANY], 5);
    red = store_domains_form(&d);
    assert_int_equal(red.k, 2);
    assert_int_equal(red.m, 2);
    store_set_close(&set);
    vs_exec_stop(exec);
}

static void a_bucket_that_is_being_emptied_does_not_count(void **state)
{
    static struct store_set set;
    struct redundancy_domains known;
    struct chunk_store *store;
    struct vs_exec *exec;

    (void)state;
    assert_int_equal(vs_exec_start(&exec, "stores", 1), 0);
    for (unsigned i = 0; i < 3; i++) {
        assert_int_equal(store_mem_new(&store, exec), 0);
        assert_int_equal(store_set_add(&set, i + 1, "n", "", 0, store, ""), 0);
        atomic_store(&set.entries[i].place, i < 2 ? VS_PLACE_DISK : VS_PLACE_BUCKET);
    }
    known = store_domains(&set).known;
    assert_int_equal(known.of[VS_PLACE_ANY], 3);
    assert_int_equal(known.of[VS_PLACE_DISK], 2);
    assert_int_equal(known.of[VS_PLACE_BUCKET], 1);
    atomic_store(&set.entries[0].takes, STORE_TAKES_NOTHING);
    atomic_store(&set.entries[2].takes, STORE_TAKES_NOTHING);
    known = store_domains(&set).known;
    assert_int_equal(known.of[VS_PLACE_ANY], 2);
    assert_int_equal(known.of[VS_PLACE_DISK], 2); /* Another disk usually comes. */
    assert_int_equal(known.of[VS_PLACE_BUCKET], 0);
    store_set_close(&set);
    vs_exec_stop(exec);
}

static void new_files_get_the_configured_scheme_as_far_as_it_fits(void **state)
{
    static const struct {
        unsigned usable, full, k, m;
    } rows[] = { { 12, 0, 10, 2 }, { 11, 0, 9, 2 }, { 11, 2, 7, 2 }, { 12, 7, 3, 2 },
                 { 12, 8, 2, 2 },  { 12, 9, 1, 2 }, { 4, 0, 2, 2 },  { 2, 0, 1, 1 } };
    const struct vs_redundancy wide = { VS_RED_RS, 10, 2 };

    (void)state;
    for (unsigned i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        const struct store_domains d = { .usable = rows[i].usable,
                                         .width = rows[i].usable,
                                         .known = { .of = { 12 }, .full = rows[i].full } };

        assert_int_equal(store_domains_fit(&d, &wide).k, rows[i].k);
        assert_int_equal(store_domains_fit(&d, &wide).m, rows[i].m);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(forms_follow_domains_that_take_data),
        cmocka_unit_test(a_bucket_that_is_being_emptied_does_not_count),
        cmocka_unit_test(new_files_get_the_configured_scheme_as_far_as_it_fits),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
