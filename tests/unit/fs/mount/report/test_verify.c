/* The stores check the bytes of a file: wrong ones are found, known from then on, and told to the
 * repair. */
#include "common/base/err.h"
#include "fs/mount/report/verify.h"
#include "meta/inventory/step.h"
#include "tests/support/store_mem.h"
#include "tests/support/wfile_rig.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static uint64_t stored(struct rig *r, const char *name, size_t len)
{
    rig_store(r, NS_INO_ROOT, name, r->bytes, len);
    return rig_stored_attr(r, NS_INO_ROOT, name).ino;
}

/* Damage the first fragment of a chunk that a store lists. */
static void flip_first(struct rig *r, unsigned store)
{
    const struct frag_key first = { 0 };
    struct frag_key keys[16];
    int n = collect_list(r->mem[store], &first, keys, 16);

    for (int i = 0; i < n; i++)
        if (vs_id_type(&keys[i].chunk) == VS_ID_CHUNK) {
            assert_int_equal(store_mem_flip(r->mem[store], &keys[i], 0), 0);
            return;
        }
    fail();
}

static void wrong_bytes_are_found_and_told_to_the_repair(void **state)
{
    struct rig *r = *state;
    uint64_t ino = stored(r, "film", 9u << 20);
    struct verify_result v;

    assert_int_equal(verify_file(&r->fs, ino, 0, &v), 0);
    assert_true(v.next == 0 && v.damaged == 0 && v.skipped == 0);
    flip_first(r, 0);
    flip_first(r, 3);
    assert_int_equal(verify_file(&r->fs, ino, 0, &v), 0);
    assert_true(v.next == 0 && v.damaged == 2 && v.skipped == 0);
    assert_int_equal(bad_frags_count(&r->fs.stores.bad_frags), 2);
    assert_int_equal(verify_file(&r->fs, ino, 9u << 20, &v), 0); /* behind the end */
    assert_true(v.next == 0 && v.damaged == 0);
}

static void stores_that_are_down_are_passed_over(void **state)
{
    struct rig *r = *state;
    uint64_t ino = stored(r, "film", 1u << 20);
    struct verify_result v;

    rig_stores_down(r, 2, true);
    assert_int_equal(verify_file(&r->fs, ino, 0, &v), 0);
    assert_true(v.damaged == 0 && v.skipped == 2);
    rig_stores_down(r, 2, false);
}

static void what_is_no_stored_file_has_nothing_to_verify(void **state)
{
    struct rig *r = *state;
    struct verify_result v;

    assert_int_equal(verify_file(&r->fs, stored(r, "small", 100), 0, &v), 0);
    assert_true(v.next == 0 && v.damaged == 0);
    assert_int_equal(verify_file(&r->fs, NS_INO_ROOT, 0, &v), -EISDIR);
    assert_int_equal(verify_file(&r->fs, 12345, 0, &v), -ENOENT);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        RIG_TEST(wrong_bytes_are_found_and_told_to_the_repair),
        RIG_TEST(stores_that_are_down_are_passed_over),
        RIG_TEST(what_is_no_stored_file_has_nothing_to_verify),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
