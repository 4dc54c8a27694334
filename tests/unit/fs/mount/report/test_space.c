/* The room of the stores: those on one disk share it, and those that are down have none. */
#include "fs/mount/report/space.h"
#include "tests/support/store_twist.h"
#include "tests/support/wfile_rig.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static uint64_t number(const struct vs_json *j, const char *key)
{
    uint64_t v;

    if (vs_json_get_u64(j, key, &v) < 0)
        fail_msg("no number %s", key);
    return v;
}

static struct vs_json *space(struct rig *r)
{
    const struct form_sums forms = { .all = { .chunks = 1, .bytes = 10, .stored_bytes = 17 } };
    const struct meta_stats stats = { .logical_bytes = 12, .released_waiting = 3 };

    return space_json(&r->fs, &stats, &forms);
}

/* Stores 1 and 2 are on one disk, of which the first has allocated 5 bytes already. */
static void say_room(void *arg, struct store_health *h)
{
    unsigned i = *(unsigned *)arg;

    h->device = i < 2 ? 7 : 7 + i;
    h->total_bytes = 1000;
    h->free_bytes = i == 0 ? 105 : 100;
    h->payload_bytes = 10;
}

static void stores_on_one_disk_share_its_room(void **state)
{
    struct rig *r = *state;
    unsigned number_of[RIG_STORES];
    struct vs_json *j;

    for (unsigned i = 0; i < RIG_STORES; i++) {
        const struct store_twist twist = { .arg = &number_of[i], .healthy = say_room };

        number_of[i] = i;
        store_twist_set(store_twist_entry(&r->fs.stores, i), &twist);
    }
    j = space(r);
    assert_int_equal(number(j, "size_bytes"), 4000);
    assert_int_equal(number(j, "free_bytes"), 405);
    assert_int_equal(number(j, "used_bytes"), 50);
    assert_int_equal(vs_json_count(vs_json_get(j, "stores")), RIG_STORES);
    assert_int_equal(number(vs_json_first(vs_json_get(j, "stores")), "free_bytes"), 105);
    assert_int_equal(number(j, "file_bytes"), 12);
    assert_int_equal(number(j, "stored_bytes"), 17);
    assert_int_equal(number(j, "removed_chunks"), 3);
    assert_null(vs_json_get(j, "brake"));
    vs_json_free(j);
}

static void a_store_that_is_down_has_no_room(void **state)
{
    struct rig *r = *state;
    struct vs_json *j = space(r);
    uint64_t size = number(j, "size_bytes");

    assert_true(number(j, "room_bytes") > 0);
    vs_json_free(j);
    rig_stores_down(r, RIG_STORES, true);
    j = space(r);
    assert_true(number(j, "size_bytes") < size || size == 0);
    assert_int_equal(number(j, "room_bytes"), 0);
    vs_json_free(j);
    rig_stores_down(r, RIG_STORES, false);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        RIG_TEST(stores_on_one_disk_share_its_room),
        RIG_TEST(a_store_that_is_down_has_no_room),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
