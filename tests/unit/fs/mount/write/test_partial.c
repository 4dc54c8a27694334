/* Rules of partial commits: what a checkpoint stores and costs, and what an error leaves. */
#include "common/base/err.h"
#include "fs/mount/write/orphan.h"
#include "fs/mount/write/state.h"
#include "tests/support/await.h"
#include "tests/support/meta_fail.h"
#include "tests/support/meta_twist.h"
#include "tests/support/wfile_rig.h"
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define MIB  ((size_t)1 << 20)
#define NAME "recording.ts"

static int checkpoint(struct rig *r, struct inode *i)
{
    r->clock.ahead_ns += PARTIAL_INTERVAL_S * VS_NS_PER_S;
    return wfile_flush(&r->fs, i, WFILE_CHECKPOINT);
}

static void write_range(struct rig *r, struct inode *i, size_t from, size_t to)
{
    rig_write_all(r, i, from, r->bytes + from, to - from);
}

/* Check what a crash would leave now. */
static void check_committed(struct rig *r, const uint8_t *bytes, size_t len, bool is_complete)
{
    struct ns_attr attr = rig_stored_attr(r, NS_INO_ROOT, NAME);
    VS_AUTO_FREE uint8_t *got = malloc(len + 1);
    struct content *c;

    assert_int_equal(attr.size, len);
    assert_int_equal((attr.flags & NS_F_FLUSHED) != 0, is_complete);
    assert_int_equal(content_load_wait(r->fs.meta, attr.ino, &c, NULL), 0);
    assert_int_equal(content_read_wait(c, r->fs.reader, 0, got, len), len);
    assert_true(memcmp(got, bytes, len) == 0);
    content_put(c);
}

/* Return the committed chunk with this index. */
static struct mf_chunk chunk_at(struct rig *r, struct inode *i, size_t index)
{
    VS_AUTO_FREE struct mf_chunk *chunks = NULL;
    struct content *c;
    size_t count;

    assert_int_equal(content_load_wait(r->fs.meta, i->ino, &c, NULL), 0);
    assert_int_equal(content_chunks_wait(c, &chunks, &count), 0);
    content_put(c);
    assert_true(index < count);
    return chunks[index];
}

static bool has_hash(struct rig *r, size_t len)
{
    uint8_t want[VS_SHA256_BYTES];
    struct content *c;
    bool has;

    vs_sha256(r->bytes, len, want);
    assert_int_equal(
        content_load_wait(r->fs.meta, rig_stored_attr(r, NS_INO_ROOT, NAME).ino, &c, NULL), 0);
    has = c->head.has_sha;
    if (has)
        assert_memory_equal(c->head.sha256, want, sizeof(want));
    content_put(c);
    return has;
}

/* Wait until the chunks that were cut so far are durable. */
static void await_chunks(struct inode *i, uint64_t end)
{
    struct mf_chunk chunk;
    uint8_t byte;

    for (uint64_t at = i->wfile->tail_start; at < end; at += 4 * MIB)
        await_true(upload_peek(i->wfile->tail, at, &byte, 1, &chunk) == 0);
}

/* ---- checkpoints ---- */

static void checkpoints_change_neither_the_cuts_nor_the_hash_of_a_file(void **state)
{
    static const size_t ends[] = { 0, 100, 70000, 3 * MIB, 4 * MIB, 9 * MIB, 15 * MIB };
    struct rig *r = *state;
    struct inode *i = rig_create(r, NS_INO_ROOT, NAME);
    uint64_t ino = i->ino;

    for (size_t n = 0; n < sizeof(ends) / sizeof(ends[0]); n++) {
        write_range(r, i, n > 0 ? ends[n - 1] : 0, ends[n]);
        assert_int_equal(checkpoint(r, i), 0);
        check_committed(r, r->bytes, ends[n], false);
        rig_check(r, i, r->bytes, ends[n]);
    }
    assert_int_equal(rig_release(r, i), 0);
    check_committed(r, r->bytes, 15 * MIB, true);
    assert_int_equal(rig_chunk_count(r, ino), 4);
    assert_true(has_hash(r, 15 * MIB));
    rig_check_no_leak(r);
}

static void a_checkpoint_stores_no_large_chunk_twice_and_nothing_without_a_change(void **state)
{
    struct rig *r = *state;
    struct inode *i = rig_create(r, NS_INO_ROOT, NAME);
    struct mf_chunk before, after;
    uint64_t version;

    write_range(r, i, 0, 6 * MIB);
    assert_int_equal(checkpoint(r, i), 0);
    before = chunk_at(r, i, 1);
    write_range(r, i, 6 * MIB, 6 * MIB + 10);
    assert_int_equal(checkpoint(r, i), 0);
    after = chunk_at(r, i, 1);
    assert_int_equal(vs_id_cmp(&before.id, &after.id), 0);
    version = rig_stored_attr(r, NS_INO_ROOT, NAME).version;
    assert_int_equal(checkpoint(r, i), 0);
    assert_int_equal(rig_stored_attr(r, NS_INO_ROOT, NAME).version, version);
    assert_int_equal(rig_release(r, i), 0);
    rig_check_no_leak(r);
}

static void a_checkpoint_commits_a_patched_header_and_frees_its_staging_space(void **state)
{
    struct rig *r = *state;
    struct inode *i = rig_create(r, NS_INO_ROOT, NAME);

    for (size_t n = 0; n < 3; n++) {
        write_range(r, i, n * 5 * MIB, (n + 1) * 5 * MIB);
        memcpy(r->bytes + 40, r->other + n, 8);
        write_range(r, i, 40, 48);
        assert_int_equal(checkpoint(r, i), 0);
        check_committed(r, r->bytes, (n + 1) * 5 * MIB, false);
        assert_int_equal(r->fs.staging_used, 0);
    }
    assert_int_equal(rig_release(r, i), 0);
    check_committed(r, r->bytes, 15 * MIB, true);
    assert_false(has_hash(r, 15 * MIB));
    rig_check_no_leak(r);
}

static void a_preallocated_file_is_still_streamed_after_a_checkpoint(void **state)
{
    struct rig *r = *state;
    struct inode *i = rig_create(r, NS_INO_ROOT, NAME);

    assert_int_equal(wfile_truncate(&r->fs, i, 15 * MIB), 0);
    for (size_t n = 0; n < 3; n++) {
        assert_int_equal(checkpoint(r, i), 0);
        write_range(r, i, n * 5 * MIB, (n + 1) * 5 * MIB);
        assert_int_equal(r->fs.staging_used, 0);
    }
    assert_int_equal(rig_release(r, i), 0);
    assert_true(has_hash(r, 15 * MIB));
    rig_check_no_leak(r);
}

static void a_checkpoint_that_cannot_store_its_copy_does_not_fail_the_writer(void **state)
{
    struct rig *r = *state;
    struct inode *i = rig_create(r, NS_INO_ROOT, NAME);

    write_range(r, i, 0, MIB);
    rig_stores_down(r, RIG_STORES, true);
    assert_int_equal(checkpoint(r, i), 0);
    rig_stores_down(r, RIG_STORES, false);
    assert_int_equal(checkpoint(r, i), 0);
    check_committed(r, r->bytes, MIB, false);
    write_range(r, i, MIB, 5 * MIB);
    assert_int_equal(rig_release(r, i), 0);
    rig_check_no_leak(r);
}

static void the_modification_time_that_a_writer_has_set_survives_checkpoints(void **state)
{
    const struct ns_attr attr = { .mtime = { 1000, 1 } };
    struct rig *r = *state;
    struct inode *i = rig_create(r, NS_INO_ROOT, NAME);

    write_range(r, i, 0, 100);
    assert_int_equal(wfile_setattr(&r->fs, i, NS_SET_MTIME, &attr), 0);
    assert_int_equal(checkpoint(r, i), 0);
    assert_int_equal(rig_release(r, i), 0);
    assert_int_equal(rig_stored_attr(r, NS_INO_ROOT, NAME).mtime.s, 1000);
}

/* ---- overwrites ---- */

static void an_overwrite_replaces_the_old_version_after_a_whole_interval(void **state)
{
    struct rig *r = *state;
    struct inode *i;

    rig_store(r, NS_INO_ROOT, NAME, r->other, MIB);
    i = rig_open_file(r, NS_INO_ROOT, NAME, true);
    assert_int_equal(checkpoint(r, i), 0);
    write_range(r, i, 0, 2 * MIB);
    assert_int_equal(wfile_flush(&r->fs, i, WFILE_CHECKPOINT), 0); /* as when the mount stops */
    check_committed(r, r->other, MIB, true);
    assert_int_equal(checkpoint(r, i), 0);
    check_committed(r, r->bytes, 2 * MIB, false);
    assert_int_equal(rig_release(r, i), 0);
    rig_check_no_leak(r);
}

static void a_copy_of_a_video_with_a_stated_size_replaces_the_old_version_at_its_end(void **state)
{
    /* ftyp, and the header of an mdat of 8 MiB */
    static const char header[] = "\0\0\0\x10"
                                 "ftypisom\0\0\0\0"
                                 "\0\x80\0\0"
                                 "mdat";
    struct rig *r = *state;
    struct inode *i;

    memcpy(r->bytes, header, sizeof(header) - 1);
    rig_store(r, NS_INO_ROOT, NAME, r->other, MIB);
    i = rig_open_file(r, NS_INO_ROOT, NAME, true);
    write_range(r, i, 0, 5 * MIB);
    assert_int_equal(checkpoint(r, i), 0);
    check_committed(r, r->other, MIB, true);
    assert_int_equal(rig_release(r, i), 0);
}

/* ---- errors ---- */

/* Write the file from `from` to 9 MiB, and fail the nodes after the chunks that this fills. */
static void write_until_nodes_fail(struct rig *r, struct inode *i, size_t from)
{
    write_range(r, i, from, 9 * MIB);
    await_chunks(i, 8 * MIB);
    rig_stores_down(r, RIG_STORES, true);
    assert_int_equal(wfile_flush(&r->fs, i, WFILE_FLUSH), -EIO);
    rig_stores_down(r, RIG_STORES, false);
    assert_int_equal(rig_write(r, i, 9 * MIB, r->bytes, 1), -EIO);
    assert_int_equal(rig_release(r, i), -EIO);
}

static void after_an_error_the_durable_chunks_are_an_incomplete_file(void **state)
{
    struct rig *r = *state;

    write_until_nodes_fail(r, rig_create(r, NS_INO_ROOT, NAME), 0);
    check_committed(r, r->bytes, 8 * MIB, false);
    rig_check_stored(r, NAME, r->bytes, 8 * MIB);
}

static void an_error_does_not_take_back_what_a_checkpoint_has_committed(void **state)
{
    struct rig *r = *state;
    struct inode *i = rig_create(r, NS_INO_ROOT, NAME);

    write_range(r, i, 0, 8 * MIB + 100);
    assert_int_equal(checkpoint(r, i), 0);
    write_until_nodes_fail(r, i, 8 * MIB + 100);
    check_committed(r, r->bytes, 8 * MIB + 100, false);
}

static void a_patch_that_cannot_be_stored_does_not_lose_the_durable_chunks(void **state)
{
    struct rig *r = *state;
    struct inode *i = rig_create(r, NS_INO_ROOT, NAME);

    write_range(r, i, 0, MIB);
    rig_write_all(r, i, 40, r->other, 8);
    write_until_nodes_fail(r, i, MIB);
    check_committed(r, r->bytes, 8 * MIB, false);
}

static void an_overwrite_that_fails_before_a_checkpoint_leaves_the_old_version(void **state)
{
    struct rig *r = *state;

    rig_store(r, NS_INO_ROOT, NAME, r->other, MIB);
    write_until_nodes_fail(r, rig_open_file(r, NS_INO_ROOT, NAME, true), 0);
    check_committed(r, r->other, MIB, true);
}

static void a_file_is_incomplete_until_a_refused_write_is_repeated(void **state)
{
    struct rig *r = *state;
    struct inode *i = rig_create(r, NS_INO_ROOT, NAME);

    r->fs.opt.staging_bytes_max = 1;
    write_range(r, i, 0, MIB);
    assert_int_equal(rig_write(r, i, 40, r->bytes + 40, 8), -ENOSPC);
    assert_int_equal(wfile_flush(&r->fs, i, WFILE_FLUSH), 0);
    assert_int_equal(wfile_flush(&r->fs, i, WFILE_FLUSH), 0);
    check_committed(r, r->bytes, MIB, false);
    r->fs.opt.staging_bytes_max = MIB;
    write_range(r, i, 40, 48);
    assert_int_equal(rig_release(r, i), 0);
    check_committed(r, r->bytes, MIB, true);
}

/* ---- outages of the metadata ---- */

/* The write states use a client whose answers a test can change; uploads keep the rig's own. */
static int outage_setup(void **state)
{
    struct rig *r;

    rig_setup(state);
    r = *state;
    r->fs.meta = meta_twist_new(r->fs.meta);
    r->fs.opt.commit_s = 86400;
    return checkpoints_start(&r->fs.checkpoints, &r->fs, wfile_flush);
}

static int outage_teardown(void **state)
{
    struct checkpoints *c = ((struct rig *)*state)->fs.checkpoints;

    checkpoints_stop(c);
    orphan_wait();
    rig_teardown(state);
    checkpoints_free(c);
    return 0;
}

static void lose_answer(void *arg, struct meta_req *req)
{
    (void)arg;
    req->status = -VS_EDOWN;
}

static void lose_answers_to_changes(void *arg, struct meta_req *req)
{
    if (req->op == META_CHANGE)
        lose_answer(arg, req);
}

static void an_outage_between_two_writes_does_not_fail_the_writer(void **state)
{
    struct rig *r = *state;
    struct inode *i = rig_create(r, NS_INO_ROOT, NAME);

    write_range(r, i, 0, 100);
    meta_twist_set(r->fs.meta, lose_answer, NULL);
    assert_int_equal(checkpoint(r, i), 0);
    meta_twist_set(r->fs.meta, NULL, NULL);
    write_range(r, i, 100, 200);
    assert_int_equal(rig_release(r, i), 0);
    check_committed(r, r->bytes, 200, true);
}

static void a_checkpoint_whose_answer_is_lost_fails_the_writer_and_keeps_the_file(void **state)
{
    struct rig *r = *state;
    struct inode *i = rig_create(r, NS_INO_ROOT, NAME);

    write_range(r, i, 0, 5 * MIB);
    meta_twist_set(r->fs.meta, lose_answers_to_changes, NULL);
    assert_int_equal(checkpoint(r, i), -VS_EDOWN);
    meta_twist_set(r->fs.meta, NULL, NULL);
    assert_int_equal(rig_write(r, i, 5 * MIB, r->bytes, 1), -VS_EDOWN);
    assert_int_equal(wfile_flush(&r->fs, i, WFILE_RELEASE), -VS_EDOWN);
    assert_true(inode_state(i).is_stored);
    rig_put(r, i);
    rig_check_stored(r, NAME, r->bytes, 5 * MIB);
    rig_check_no_leak(r);
}

static void a_file_that_is_closed_in_an_outage_is_committed_after_it(void **state)
{
    struct rig *r = *state;
    struct meta_client *twist = r->fs.meta, *failing = meta_fail_new(twist, r->fs.exec);
    struct inode *i;

    r->fs.meta = failing;
    rig_store(r, NS_INO_ROOT, NAME, r->bytes, MIB);
    i = rig_open_file(r, NS_INO_ROOT, NAME, false);
    write_range(r, i, MIB, 6 * MIB);
    memcpy(r->bytes + 40, r->other, 8);
    write_range(r, i, 40, 48);
    meta_fail_changes(failing, NS_E_SWAP, -VS_EDOWN);
    assert_int_equal(rig_release(r, i), -VS_EDOWN);
    i = rig_find(r, NS_INO_ROOT, NAME);
    assert_int_equal(wfile_open(&r->fs, i, false), -VS_EDOWN);
    meta_fail_changes(failing, NS_E_SWAP, 0);
    assert_int_equal(wfile_open(&r->fs, i, false), 0);
    check_committed(r, r->bytes, 6 * MIB, false);
    write_range(r, i, 6 * MIB, 7 * MIB);
    assert_int_equal(rig_release(r, i), 0);
    check_committed(r, r->bytes, 7 * MIB, true);
    rig_check_no_leak(r);
}

static void a_write_that_an_outage_refuses_makes_a_flushed_file_incomplete(void **state)
{
    struct rig *r = *state;
    struct inode *i;

    r->fs.meta = meta_fail_new(r->fs.meta, r->fs.exec);
    i = rig_create(r, NS_INO_INBOX, NAME);
    write_range(r, i, 0, 100);
    assert_int_equal(wfile_flush(&r->fs, i, WFILE_FLUSH), 0);
    meta_fail_changes(r->fs.meta, NS_E_SETATTR, -VS_EDOWN);
    assert_int_equal(rig_write(r, i, 100, r->bytes, 100), -VS_EDOWN);
    meta_fail_changes(r->fs.meta, NS_E_SETATTR, 0);
    assert_int_equal(rig_release(r, i), 0);
    assert_false(rig_stored_attr(r, NS_INO_INBOX, NAME).flags & NS_F_FLUSHED);
}

/* ---- writes during a checkpoint ---- */

struct appender {
    struct rig *rig;
    struct inode *inode;
    int results[2];
};

/* Append 2 MiB to a file of 3 MiB, and try a patch, while the checkpoint waits for its entry. */
static void write_during_entry(void *arg, struct meta_req *req)
{
    struct appender *a = arg;
    struct rig *r = a->rig;

    if (req->op != META_CHANGE || req->entry->kind != NS_E_CREATE)
        return;
    a->results[0] = wfile_write(&r->fs, a->inode, 3 * MIB, r->bytes + 3 * MIB, 2 * MIB, NULL);
    a->results[1] = wfile_write(&r->fs, a->inode, 0, r->other, 1, NULL);
}

static void an_append_does_not_wait_for_a_checkpoint_and_is_part_of_the_next(void **state)
{
    struct rig *r = *state;
    struct appender a = { r, rig_create(r, NS_INO_ROOT, NAME), { 1, 1 } };

    write_range(r, a.inode, 0, 3 * MIB);
    meta_twist_set(r->fs.meta, write_during_entry, &a);
    assert_int_equal(checkpoint(r, a.inode), 0);
    meta_twist_set(r->fs.meta, NULL, NULL);
    assert_int_equal(a.results[0], 0);
    assert_int_equal(a.results[1], -EINPROGRESS);
    check_committed(r, r->bytes, 3 * MIB, false);
    assert_int_equal(checkpoint(r, a.inode), 0);
    check_committed(r, r->bytes, 5 * MIB, false);
    assert_int_equal(rig_release(r, a.inode), 0);
    assert_true(has_hash(r, 5 * MIB));
    rig_check_no_leak(r);
}

#define OUTAGE_TEST(name) cmocka_unit_test_setup_teardown(name, outage_setup, outage_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        RIG_TEST(checkpoints_change_neither_the_cuts_nor_the_hash_of_a_file),
        RIG_TEST(a_checkpoint_stores_no_large_chunk_twice_and_nothing_without_a_change),
        RIG_TEST(a_checkpoint_commits_a_patched_header_and_frees_its_staging_space),
        RIG_TEST(a_preallocated_file_is_still_streamed_after_a_checkpoint),
        RIG_TEST(a_checkpoint_that_cannot_store_its_copy_does_not_fail_the_writer),
        RIG_TEST(the_modification_time_that_a_writer_has_set_survives_checkpoints),
        RIG_TEST(an_overwrite_replaces_the_old_version_after_a_whole_interval),
        RIG_TEST(a_copy_of_a_video_with_a_stated_size_replaces_the_old_version_at_its_end),
        RIG_TEST(after_an_error_the_durable_chunks_are_an_incomplete_file),
        RIG_TEST(an_error_does_not_take_back_what_a_checkpoint_has_committed),
        RIG_TEST(a_patch_that_cannot_be_stored_does_not_lose_the_durable_chunks),
        RIG_TEST(an_overwrite_that_fails_before_a_checkpoint_leaves_the_old_version),
        RIG_TEST(a_file_is_incomplete_until_a_refused_write_is_repeated),
        OUTAGE_TEST(an_outage_between_two_writes_does_not_fail_the_writer),
        OUTAGE_TEST(a_checkpoint_whose_answer_is_lost_fails_the_writer_and_keeps_the_file),
        OUTAGE_TEST(a_file_that_is_closed_in_an_outage_is_committed_after_it),
        RIG_TEST(a_write_that_an_outage_refuses_makes_a_flushed_file_incomplete),
        OUTAGE_TEST(an_append_does_not_wait_for_a_checkpoint_and_is_part_of_the_next),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
