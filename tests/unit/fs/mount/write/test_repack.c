/* repack: what it keeps, when it does nothing, and writers that meet it. */
#include "common/base/err.h"
#include "fs/mount/peers/mount_lease.h"
#include "fs/mount/write/parts.h"
#include "fs/mount/write/repack.h"
#include "tests/support/timing.h"
#include "tests/support/wfile_rig.h"
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#define NAME        "download.bin"
#define PIECE_BYTES ((size_t)256 << 10)
#define PIECES      24
#define SMALL_BYTES 3000
#define MOUNT_ID    7
#define FILE_BYTES  (PIECES * PIECE_BYTES)

static int go_on(struct repack *p, uint64_t bytes)
{
    (void)p;
    (void)bytes;
    return 0;
}

static int give_up(struct repack *p, uint64_t bytes)
{
    (void)p;
    (void)bytes;
    return -ECANCELED;
}

/* Write `count` of the pieces, in scattered order, and commit each. */
static void download(struct rig *r, unsigned count)
{
    struct inode *i = rig_create(r, NS_INO_ROOT, NAME);

    assert_int_equal(wfile_truncate(&r->fs, i, FILE_BYTES), 0);
    for (unsigned n = 0; n < count; n++) {
        const size_t at = (n * 7 + 5) % PIECES * PIECE_BYTES;

        rig_write_all(r, i, at, r->bytes + at, PIECE_BYTES);
        assert_int_equal(wfile_flush(&r->fs, i, WFILE_FSYNC), 0);
    }
    assert_int_equal(rig_release(r, i), 0);
}

static int repack_with(struct rig *r, int (*progress)(struct repack *, uint64_t))
{
    struct inode *i = rig_find(r, NS_INO_ROOT, NAME);
    const uint64_t version = rig_stored_attr(r, NS_INO_ROOT, NAME).version;
    const int result = repack_run(&r->fs, i, version, &(struct repack){ .progress = progress });

    rig_put(r, i);
    return result;
}

/* Repack as another mount does, which knows nothing of the write state of `i`. */
static void repack_elsewhere(struct rig *r, struct inode *i)
{
    struct wfile *hidden = vs_take(&i->wfile);

    assert_int_equal(repack_with(r, go_on), 1);
    i->wfile = hidden;
}

static void only_the_chunks_change(void **state)
{
    struct rig *r = *state;
    struct ns_attr before, after;

    download(r, PIECES);
    before = rig_stored_attr(r, NS_INO_ROOT, NAME);
    assert_true(rig_chunk_count(r, before.ino) > PIECES / 2);
    r->clock.ahead_ns += 5 * VS_NS_PER_S;
    assert_int_equal(repack_with(r, go_on), 1);
    after = rig_stored_attr(r, NS_INO_ROOT, NAME);
    assert_true(rig_chunk_count(r, before.ino) <= 2);
    assert_int_equal(after.version, before.version + 1);
    assert_true(after.mtime.s == before.mtime.s && after.mtime.ns == before.mtime.ns);
    assert_true(after.ctime.s == before.ctime.s && after.ctime.ns == before.ctime.ns);
    assert_int_equal(repack_with(r, go_on), 0);
    rig_check_stored(r, NAME, r->bytes, FILE_BYTES);
    rig_check_no_leak(r);
}

static void a_download_in_large_pieces_pays_and_an_edited_header_does_not(void **state)
{
    struct rig *r = *state;
    struct inode *i = rig_create(r, NS_INO_ROOT, NAME);
    const size_t third = FILE_BYTES / 3;

    assert_int_equal(wfile_truncate(&r->fs, i, FILE_BYTES), 0);
    for (size_t at = FILE_BYTES; at > 0; at -= third) {
        rig_write_all(r, i, at - third, r->bytes + at - third, third);
        assert_int_equal(wfile_flush(&r->fs, i, WFILE_FSYNC), 0);
    }
    assert_int_equal(wfile_flush(&r->fs, i, WFILE_RELEASE), 0);
    assert_int_equal(repack_with(r, go_on), 1);
    assert_int_equal(wfile_open(&r->fs, i, false), 0);
    rig_write_all(r, i, 100, r->other, 100);
    assert_int_equal(wfile_flush(&r->fs, i, WFILE_RELEASE), 0);
    assert_int_equal(repack_with(r, go_on), 0);
    rig_put(r, i);
}

static void append_lines(struct rig *r, size_t *size, unsigned count)
{
    for (unsigned n = 0; n < count; n++, *size += 100) {
        struct inode *i = rig_open_file(r, NS_INO_ROOT, NAME, false);

        rig_write_all(r, i, *size, r->bytes + *size, 100);
        assert_int_equal(rig_release(r, i), 0);
    }
}

static void a_small_file_is_repacked_after_an_append(void **state)
{
    struct rig *r = *state;
    size_t size = PIECE_BYTES;

    rig_store(r, NS_INO_ROOT, NAME, r->bytes, size);
    append_lines(r, &size, 1);
    assert_int_equal(rig_chunk_count(r, rig_stored_attr(r, NS_INO_ROOT, NAME).ino), 2);
    assert_int_equal(repack_with(r, go_on), 1);
    assert_int_equal(rig_chunk_count(r, rig_stored_attr(r, NS_INO_ROOT, NAME).ino), 1);
    rig_check_stored(r, NAME, r->bytes, size);
    rig_check_no_leak(r);
}

static void a_large_file_is_not_repacked_for_a_few_appends(void **state)
{
    struct rig *r = *state;
    size_t size = (size_t)14 << 20;

    rig_store(r, NS_INO_ROOT, NAME, r->bytes, size);
    append_lines(r, &size, 8);
    assert_int_equal(rig_chunk_count(r, rig_stored_attr(r, NS_INO_ROOT, NAME).ino), 12);
    assert_int_equal(repack_with(r, go_on), 0);
    append_lines(r, &size, 1);
    assert_int_equal(rig_chunk_count(r, rig_stored_attr(r, NS_INO_ROOT, NAME).ino), 5);
    rig_check_stored(r, NAME, r->bytes, size);
    rig_check_no_leak(r);
}

static void an_unfinished_download_is_left_alone(void **state)
{
    struct rig *r = *state;

    download(r, PIECES - 1);
    assert_int_equal(repack_with(r, go_on), 0);
}

static void a_repack_that_fails_or_is_weaker_changes_nothing(void **state)
{
    struct rig *r = *state;
    struct inode *writer;
    uint64_t version;

    download(r, PIECES);
    version = rig_stored_attr(r, NS_INO_ROOT, NAME).version;
    assert_int_equal(repack_with(r, give_up), -ECANCELED);
    writer = rig_open_file(r, NS_INO_ROOT, NAME, false);
    assert_int_equal(repack_with(r, go_on), -EBUSY);
    assert_int_equal(rig_release(r, writer), 0);
    rig_stores_down(r, 3, true);
    assert_true(repack_with(r, go_on) < 0);
    rig_stores_down(r, 3, false);
    assert_int_equal(rig_stored_attr(r, NS_INO_ROOT, NAME).version, version);
    rig_check_stored(r, NAME, r->bytes, FILE_BYTES);
}

/* The writer reads the old chunks until it follows. The lease of its mount keeps the collector from
 * deleting them. */
static void check_writer_follows(struct rig *r, enum wfile_flush how)
{
    const size_t middle = 3 * PIECE_BYTES + 17, appended = (size_t)5 << 20;
    struct inode *i;

    download(r, PIECES);
    r->fs.mount = MOUNT_ID;
    assert_int_equal(mount_lease_start(&r->fs.lease, &r->fs), 0);
    i = rig_open_file(r, NS_INO_ROOT, NAME, false);
    memcpy(r->bytes + middle, r->other, 1000);
    rig_write_all(r, i, middle, r->bytes + middle, 1000);
    rig_write_all(r, i, FILE_BYTES, r->bytes + FILE_BYTES, appended);
    repack_elsewhere(r, i);
    mount_lease_turn(r->fs.lease);
    assert_int_equal(collect_drain(r->fs.collect, HANG_NS), 0);
    r->clock.ahead_ns += PARTIAL_INTERVAL_S * VS_NS_PER_S;
    assert_int_equal(wfile_flush(&r->fs, i, how), 0);
    rig_check(r, i, r->bytes, FILE_BYTES + appended);
    assert_int_equal(rig_release(r, i), 0);
    mount_lease_stop(vs_take(&r->fs.lease));
    rig_check_stored(r, NAME, r->bytes, FILE_BYTES + appended);
    rig_check_no_leak(r);
}

static void the_fsync_of_a_writer_follows_a_repack(void **state)
{
    check_writer_follows(*state, WFILE_FSYNC);
}

static void the_checkpoint_of_a_writer_follows_a_repack(void **state)
{
    check_writer_follows(*state, WFILE_CHECKPOINT);
}

/* ---- small files that are in plain in an encrypted library ---- */

static void store_plain(struct rig *r)
{
    rig_store(r, NS_INO_ROOT, NAME, r->bytes, SMALL_BYTES);
    assert_int_equal(rig_stored_attr(r, NS_INO_ROOT, NAME).content, NS_CONTENT_INLINE);
    assert_int_equal(repack_with(r, go_on), 0);
    rig_encrypt(r);
}

static void check_encrypted(struct rig *r, size_t bytes)
{
    assert_int_equal(rig_stored_attr(r, NS_INO_ROOT, NAME).content, NS_CONTENT_CHUNKS);
    rig_check_stored(r, NAME, r->bytes, bytes);
    rig_check_no_leak(r);
}

static void a_plain_file_moves_into_a_chunk_and_keeps_its_time(void **state)
{
    struct rig *r = *state;
    struct ns_attr before, after;

    store_plain(r);
    before = rig_stored_attr(r, NS_INO_ROOT, NAME);
    assert_int_equal(repack_with(r, go_on), 1);
    after = rig_stored_attr(r, NS_INO_ROOT, NAME);
    assert_true(after.mtime.s == before.mtime.s && after.mtime.ns == before.mtime.ns);
    assert_int_equal(after.flags & NS_F_FLUSHED, before.flags & NS_F_FLUSHED);
    assert_int_equal(repack_with(r, go_on), 0);
    check_encrypted(r, SMALL_BYTES);
}

static void a_plain_file_stays_if_its_chunk_cannot_be_stored(void **state)
{
    struct rig *r = *state;

    store_plain(r);
    rig_stores_down(r, RIG_STORES, true);
    assert_true(repack_with(r, go_on) < 0);
    rig_check_stored(r, NAME, r->bytes, SMALL_BYTES);
}

enum plain_edit { EDIT_PATCHES, EDIT_APPENDS, EDIT_TRUNCATES };

static void check_edit_of_plain(enum plain_edit edit, enum wfile_flush how, bool meets_repack)
{
    const size_t at = edit == EDIT_APPENDS ? SMALL_BYTES : 100;
    size_t size = edit == EDIT_APPENDS ? SMALL_BYTES + 10 : SMALL_BYTES;
    struct inode *i;
    struct rig *r;

    assert_int_equal(rig_setup((void **)&r), 0);
    store_plain(r);
    i = rig_open_file(r, NS_INO_ROOT, NAME, false);
    if (edit == EDIT_TRUNCATES) {
        size = at;
        assert_int_equal(wfile_truncate(&r->fs, i, size), 0);
    } else {
        memcpy(r->bytes + at, r->other, 10);
        rig_write_all(r, i, at, r->bytes + at, 10);
    }
    if (meets_repack)
        repack_elsewhere(r, i);
    r->clock.ahead_ns += PARTIAL_INTERVAL_S * VS_NS_PER_S;
    assert_int_equal(wfile_flush(&r->fs, i, how), 0);
    assert_int_equal(rig_release(r, i), 0);
    check_encrypted(r, size);
    assert_int_equal(rig_teardown((void **)&r), 0);
}

static void any_edit_encrypts_a_plain_file_also_if_it_meets_a_repack(void **state)
{
    (void)state;
    for (enum plain_edit edit = EDIT_PATCHES; edit <= EDIT_TRUNCATES; edit++) {
        check_edit_of_plain(edit, WFILE_FSYNC, false);
        check_edit_of_plain(edit, WFILE_FSYNC, true);
        check_edit_of_plain(edit, WFILE_CHECKPOINT, false);
        check_edit_of_plain(edit, WFILE_CHECKPOINT, true);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        RIG_TEST(only_the_chunks_change),
        RIG_TEST(a_download_in_large_pieces_pays_and_an_edited_header_does_not),
        RIG_TEST(a_small_file_is_repacked_after_an_append),
        RIG_TEST(a_large_file_is_not_repacked_for_a_few_appends),
        RIG_TEST(an_unfinished_download_is_left_alone),
        RIG_TEST(a_repack_that_fails_or_is_weaker_changes_nothing),
        RIG_TEST(the_fsync_of_a_writer_follows_a_repack),
        RIG_TEST(the_checkpoint_of_a_writer_follows_a_repack),
        RIG_TEST(a_plain_file_moves_into_a_chunk_and_keeps_its_time),
        RIG_TEST(a_plain_file_stays_if_its_chunk_cannot_be_stored),
        cmocka_unit_test(any_edit_encrypts_a_plain_file_also_if_it_meets_a_repack),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
