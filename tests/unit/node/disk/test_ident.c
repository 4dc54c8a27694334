/* A store with a CRC-64 in any record has an identity that older versions refuse. */
#include "common/base/err.h"
#include "node/disk/ident.h"
#include "node/store/frag_digest.h"
#include "node/store/store_version.h"
#include "tests/support/sb_rig.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

/* Return the version of a block on the disk. */
static unsigned version_at(struct sb_rig *rig, const char *name, uint64_t offset)
{
    struct vs_io *io = sb_rig_io(rig);
    uint8_t block[SB_BLOCK_BYTES];
    struct vs_file *f;

    assert_int_equal(vs_io_open(io, name, VS_IO_READ, &f), 0);
    assert_int_equal(vs_file_pread_full(f, block, sizeof(block), offset), 0);
    vs_file_close(f);
    vs_io_free(io);
    return block[4];
}

static void assert_ident_version(struct sb_rig *rig, unsigned version)
{
    assert_int_equal(version_at(rig, SB_IDENT_NAME, 0), version);
    assert_int_equal(version_at(rig, SB_IDENT_NAME, SB_BLOCK_BYTES), version);
}

static int put_crc64(struct sb_rig *rig, uint64_t n, const char *data, const char *claimed)
{
    const struct frag_key key = sync_key(n);

    return sync_put_crc64(&rig->ss, &key, data, 3, claimed);
}

static void ignore_damage(void *arg, const struct frag_key *key)
{
    (void)arg;
    (void)key;
}

static void the_first_crc64_raises_the_version(void **state)
{
    struct sb_rig *rig = *state;
    const char *file = "sb-0000000000000001.dat";

    assert_int_equal(sb_rig_open(rig), 0);
    assert_int_equal(sb_rig_put(rig, 1, 3), 0);
    assert_ident_version(rig, 1);
    assert_int_equal(put_crc64(rig, 2, "abc", "abc"), 0);
    assert_ident_version(rig, 2);
    assert_int_equal(version_at(rig, file, SB_RECORDS_OFFSET), 1);
    assert_int_equal(version_at(rig, file, 2 * SB_RECORDS_OFFSET), 2);
}

static void the_version_survives_damage_to_the_identity(void **state)
{
    struct sb_rig *rig = *state;

    assert_int_equal(sb_rig_open(rig), 0);
    assert_int_equal(put_crc64(rig, 1, "abc", "abc"), 0);
    for (unsigned round = 0; round < 6; round++) {
        const unsigned copies = 1 + round % 3;

        if ((copies & 1) != 0)
            sb_rig_flip(rig, SB_IDENT_NAME, 100, 1);
        if ((copies & 2) != 0)
            sb_rig_flip(rig, SB_IDENT_NAME, SB_BLOCK_BYTES + 100, 1);
        if (round < 3) {
            assert_true(sb_store_scrub(rig->ss.s, ignore_damage, NULL) >= 0);
        } else {
            sb_rig_close(rig);
            assert_int_equal(sb_rig_open(rig), 0);
        }
        assert_ident_version(rig, 2);
    }
}

static void a_raised_version_is_never_lowered(void **state)
{
    struct sb_rig *rig = *state;

    assert_int_equal(sb_rig_open(rig), 0);
    assert_int_equal(chunk_store_raise_version(rig->ss.s), 0);
    assert_ident_version(rig, 4);
    assert_int_equal(put_crc64(rig, 1, "abc", "abc"), 0);
    assert_ident_version(rig, 4);
    sb_rig_close(rig);
    assert_int_equal(sb_rig_open(rig), 0);
    sb_rig_flip(rig, SB_IDENT_NAME, 100, 1);
    sb_rig_flip(rig, SB_IDENT_NAME, SB_BLOCK_BYTES + 100, 1);
    assert_true(sb_store_scrub(rig->ss.s, ignore_damage, NULL) >= 0);
    assert_ident_version(rig, 4);
}

static void an_interrupted_raise_is_completed(void **state)
{
    struct sb_rig *rig = *state;
    uint8_t block[SB_BLOCK_BYTES];
    const struct iovec iov = { block, sizeof(block) };
    struct sb_ident id;
    struct vs_file *f;
    struct vs_io *io = sb_rig_io(rig);

    assert_int_equal(vs_io_open(io, SB_IDENT_NAME, VS_IO_WRITE, &f), 0);
    assert_int_equal(vs_file_pread_full(f, block, sizeof(block), 0), 0);
    assert_int_equal(sb_ident_decode(block, &id), 0);
    id.version = SB_IDENT_CRC64;
    sb_ident_encode(&id, block);
    assert_int_equal(vs_file_pwritev(f, &iov, 1, 0), 0);
    vs_file_close(f);
    vs_io_free(io);
    assert_int_equal(sb_rig_open(rig), 0);
    assert_int_equal(put_crc64(rig, 1, "abc", "abc"), 0);
    assert_ident_version(rig, 2);
}

static void a_store_that_cannot_be_marked_uses_sha256(void **state)
{
    struct sb_rig *rig = *state;
    const struct frag_key key = sync_key(1);
    struct store_stat st;

    assert_int_equal(sb_rig_open(rig), 0);
    sb_rig_flip(rig, SB_IDENT_NAME, SB_BLOCK_BYTES + 100, 1);
    assert_int_equal(put_crc64(rig, 1, "abc", "abc"), 0);
    assert_ident_version(rig, 1);
    assert_int_equal(sync_stat(&rig->ss, &key, &st), 0);
    assert_false(frag_digest_is_crc64(st.sha256));
    assert_true(frag_digest_matches(st.sha256, "abc", 3));
}

static void scrub_verifies_a_crc64(void **state)
{
    struct sb_rig *rig = *state;

    assert_int_equal(sb_rig_open(rig), 0);
    assert_int_equal(put_crc64(rig, 1, "abc", "abc"), 0);
    assert_int_equal(sb_store_scrub(rig->ss.s, ignore_damage, NULL), 0);
    assert_int_equal(put_crc64(rig, 2, "abc", "abd"), 0); /* Its CRC table is correct. */
    assert_int_equal(sb_store_scrub(rig->ss.s, ignore_damage, NULL), 1);
}

int main(void)
{
#define ON_SIM(test) cmocka_unit_test_setup_teardown(test, sb_rig_setup_sim, sb_rig_teardown)
    const struct CMUnitTest tests[] = {
        ON_SIM(the_first_crc64_raises_the_version),
        ON_SIM(the_version_survives_damage_to_the_identity),
        ON_SIM(a_raised_version_is_never_lowered),
        ON_SIM(an_interrupted_raise_is_completed),
        ON_SIM(a_store_that_cannot_be_marked_uses_sha256),
        ON_SIM(scrub_verifies_a_crc64),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
