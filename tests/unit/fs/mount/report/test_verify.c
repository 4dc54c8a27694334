/* The stores check the bytes of a file: wrong ones are found, known from then on, and told to the
 * repair. */
#include "common/base/err.h"
#include "fs/mount/report/verify.h"
#include "fs/mount/tree/file_info.h"
#include "ingest/put/env.h"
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

/* Change the register of the file's first chunk. */
static void register_edit(struct rig *r, uint64_t ino, void (*edit)(struct place_value *v))
{
    struct meta_reg reg = { .status = 0 };
    struct meta_req req = { .op = META_REG_CHANGE, .regs = &reg, .reg_count = 1 };
    struct vs_buf value = { 0 };
    struct file_info info;

    assert_int_equal(file_info_load(&r->fs, ino, FILE_INFO_PLACES, &info), 0);
    reg.id = info.chunks[0].id;
    reg.expect_generation = info.places[0].generation++;
    edit(&info.places[0]);
    assert_int_equal(place_value_encode(&info.places[0], &value), 0);
    reg.value = value.data;
    reg.value_len = value.len;
    assert_int_equal(meta_call(r->fs.meta, &req), 0);
    assert_int_equal(reg.status, 0);
    meta_regs_close(&reg, 1);
    vs_buf_close(&value);
    file_info_close(&info);
}

static void check_unreadable(struct rig *r, uint64_t ino)
{
    struct verify_result v;

    assert_int_equal(verify_file(&r->fs, ino, 0, &v), 0);
    assert_int_equal(v.unreadable, 1);
    assert_string_equal(vs_json_get_text(v.damage, "state"), "lost");
    vs_json_free(v.damage);
}

static void spoil_checksums(struct place_value *v)
{
    for (unsigned i = 0; i <= v->red.m; i++)
        v->frag[i].table_crc ^= 1;
}

static void intact_fragments_that_differ_from_their_register_are_unreadable(void **state)
{
    struct rig *r = *state;
    const uint64_t ino = stored(r, "film", 1u << 20);

    register_edit(r, ino, spoil_checksums);
    check_unreadable(r, ino);
}

static void intact_fragments_that_cannot_be_decrypted_are_unreadable(void **state)
{
    static const struct crypt_key key = { "any 32 bytes are a key" };
    struct crypt_key other = { "any 32 bytes are a key." };
    struct rig *r = *state;
    uint64_t ino;

    r->fs.uploads->key = &key;
    ino = stored(r, "film", 1u << 20);
    r->fs.key = &other;
    check_unreadable(r, ino);
    r->fs.key = NULL;
}

static void shorten(struct place_value *v)
{
    v->chunk_bytes--;
}

static void a_register_of_another_length_is_lost(void **state)
{
    struct rig *r = *state;
    const uint64_t ino = stored(r, "film", 1u << 20);
    struct file_info info;

    register_edit(r, ino, shorten);
    assert_int_equal(file_info_load(&r->fs, ino, FILE_INFO_PLACES, &info), 0);
    assert_int_equal(info.lost, 1);
    file_info_close(&info);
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
        RIG_TEST(intact_fragments_that_differ_from_their_register_are_unreadable),
        RIG_TEST(intact_fragments_that_cannot_be_decrypted_are_unreadable),
        RIG_TEST(a_register_of_another_length_is_lost),
        RIG_TEST(what_is_no_stored_file_has_nothing_to_verify),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
