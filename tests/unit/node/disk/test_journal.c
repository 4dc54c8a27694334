/* Incremental checkpoints: the cost of a change, a stop and a start does not follow the size of the
 * index, and the loss of a journal loses nothing. Power cuts are in test_recover.c. */
#include "common/base/err.h"
#include "tests/support/io_tally.h"
#include "tests/support/sb_build.h"
#include "tests/support/sb_rig.h"

#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include <cmocka.h>

#define FRAG        100000u
#define BUILT       30000u /* fragments of a large store, whose full checkpoint has 1.4 MB */
#define BUILT_FIRST 1000000u
#define JOURNAL     "idx-0000000000000001.jnl"

static void build_large(struct sb_rig *rig)
{
    struct chunk_store *b;

    assert_int_equal(sb_build_begin(&b, sb_rig_io(rig)), 0);
    for (uint64_t n = 0; n < BUILT; n++) {
        struct frag_key key = sync_key(BUILT_FIRST + n);

        assert_int_equal(sb_build_add(b, &key, 1398102), 0);
    }
    assert_int_equal(sb_build_finish(b), 0);
    rig->config.serial = &sb_by_hand;
    rig->config.file_bytes = 1u << 20;
}

static void open_counted(struct sb_rig *rig)
{
    (void)io_tally_take();
    rig->config.io = io_tally_attach(sb_rig_io(rig));
    rig->ss.run = sb_store_run;
    assert_int_equal(sb_store_open(&rig->ss.s, &rig->config, &rig->recovery), 0);
    assert_int_equal(rig->recovery.corrupt, 0);
}

static void power_cut(struct sb_rig *rig)
{
    fault_io_cut_now(rig->sim);
    sb_rig_close(rig);
    fault_io_restore_power(rig->sim, 1);
}

static void rename_file(struct sb_rig *rig, const char *from, const char *to)
{
    struct vs_io *io = sb_rig_io(rig);

    assert_int_equal(vs_io_rename(io, from, to), 0);
    assert_int_equal(vs_io_sync_dir(io), 0);
    vs_io_free(io);
}

/* ---- cost ---- */

static void no_small_change_rewrites_the_index(void **state)
{
    struct sb_rig *rig = *state;
    struct io_tally t;
    unsigned files;

    build_large(rig);
    open_counted(rig);
    assert_true(rig->recovery.clean);
    assert_int_equal(rig->recovery.fragments, BUILT);
    t = io_tally_take();
    assert_int_equal(t.written_bytes, 0);
    assert_in_range(t.read_bytes, BUILT * 48, BUILT * 48 + 400000); /* once, with its journal */
    assert_in_range(t.opens, 1, 10);                                /* none of the 40 files */

    files = sb_rig_files(rig, "sb-", NULL);
    for (uint64_t n = 0; n < 12; n++)
        assert_int_equal(sb_rig_put(rig, n, FRAG), 0);
    assert_int_equal(sb_rig_files(rig, "sb-", NULL), files + 2);
    (void)io_tally_take();
    for (uint64_t n = 0; n < 11; n++)
        assert_int_equal(sb_rig_del(rig, n), 0);
    assert_int_equal(sb_rig_del(rig, BUILT_FIRST + 5), 0);
    assert_int_equal(sb_rig_files(rig, "sb-", NULL), files + 1); /* a removal */
    sb_rig_close(rig);                                           /* and a stop */
    assert_in_range(io_tally_take().written_bytes, 1, 200000);

    open_counted(rig);
    assert_true(rig->recovery.clean);
    assert_int_equal(rig->recovery.fragments, BUILT);
    assert_int_equal(sb_rig_check(rig, 11, FRAG), 0);
    assert_int_equal(sb_rig_check(rig, BUILT_FIRST + 5, 0), -ENOENT);
}

static void del_done(struct store_del *d)
{
    assert_int_equal(d->status, 0);
}

static void a_start_after_a_crash_reads_and_writes_a_bounded_amount(void **state)
{
    enum { PUTS = 150, DELETED = 100 };
    struct store_del dels[DELETED];
    struct sb_rig *rig = *state;
    struct io_tally t;

    rig->config.file_bytes = 64u << 20;
    rig->config.checkpoint_bytes = 6u << 20;
    rig->config.journal_bytes = 64u << 10;
    open_counted(rig);
    for (uint64_t n = 0; n < PUTS; n++)
        assert_int_equal(sb_rig_put(rig, n, FRAG), 0);
    for (uint64_t n = 0; n < DELETED; n++) {
        dels[n] = (struct store_del){ .key = sync_key(n), .done = del_done };
        chunk_store_del(rig->ss.s, &dels[n]);
    }
    sb_store_run_group(rig->ss.s);
    power_cut(rig);

    open_counted(rig);
    t = io_tally_take();
    assert_int_equal(rig->recovery.fragments, PUTS - DELETED);
    assert_in_range(rig->recovery.records, 1, (6u << 20) / FRAG);
    assert_in_range(t.seeks, 1, DELETED / 2); /* not one for each deleted fragment */
    assert_int_equal(sb_rig_files(rig, "idx-0000000000000002", NULL), 0);
}

static void a_start_and_a_stop_have_space_in_the_journal(void **state)
{
    struct sb_rig *rig = *state;
    uint64_t n = 0;

    rig->config.journal_bytes = 8 * 8192;
    assert_int_equal(sb_rig_open(rig), 0);
    for (; n < 1 + 6; n++) {
        assert_int_equal(sb_rig_put(rig, n, 10), 0);
        assert_int_equal(sb_store_checkpoint(rig->ss.s), 0);
    }
    assert_int_equal(sb_rig_put(rig, n++, 10), 0);
    power_cut(rig);
    assert_int_equal(sb_rig_open(rig), 0);
    sb_rig_close(rig);
    assert_int_equal(sb_rig_files(rig, "idx-0000000000000002", NULL), 0);
    assert_int_equal(sb_rig_open(rig), 0);
    assert_true(rig->recovery.clean);
    assert_int_equal(rig->recovery.fragments, n);
    for (unsigned i = 0; i < 14; i++) /* two full checkpoints */
        assert_int_equal(sb_store_checkpoint(rig->ss.s), 0);
    assert_int_equal(sb_rig_files(rig, "idx-0000000000000003.ckpt", NULL), 1);
    assert_int_equal(sb_rig_files(rig, "idx-0000000000000001", NULL), 0);
}

static void a_full_file_is_sealed_without_reading_it(void **state)
{
    struct sb_rig *rig = *state;

    open_counted(rig);
    (void)io_tally_take();
    for (uint64_t n = 0; n < 25; n++)
        assert_int_equal(sb_rig_put(rig, n, FRAG), 0);
    assert_int_equal(io_tally_take().read_bytes, 0);
    power_cut(rig);
    open_counted(rig);
    assert_int_equal(rig->recovery.fragments, 25);
    assert_in_range(io_tally_take().read_bytes, 1, 1500000); /* two SEALs and the open file */
}

/* ---- damage and loss ---- */

/* A full checkpoint and three increments, of which the second removes file 1. Fragments 11 to 13
 * are left. */
static void three_increments(struct sb_rig *rig)
{
    rig->config.journal_bytes = 64u << 10;
    assert_int_equal(sb_rig_open(rig), 0);
    for (uint64_t n = 0; n < 12; n++)
        assert_int_equal(sb_rig_put(rig, n, FRAG), 0);
    assert_int_equal(sb_store_checkpoint(rig->ss.s), 0);
    assert_int_equal(sb_rig_put(rig, 12, FRAG), 0);
    assert_int_equal(sb_store_checkpoint(rig->ss.s), 0);
    for (uint64_t n = 0; n < 11; n++)
        assert_int_equal(sb_rig_del(rig, n), 0);
    assert_int_equal(sb_rig_files(rig, "sb-0000000000000001", NULL), 0);
    assert_int_equal(sb_rig_put(rig, 13, FRAG), 0);
    assert_int_equal(sb_store_checkpoint(rig->ss.s), 0);
}

static void check_fragments(struct sb_rig *rig)
{
    assert_int_equal(sb_rig_open(rig), 0);
    assert_true(rig->recovery.from_checkpoint);
    assert_int_equal(rig->recovery.fragments, 3);
    for (uint64_t n = 0; n < 14; n++)
        assert_int_equal(sb_rig_check(rig, n, FRAG), n < 11 ? -ENOENT : 0);
}

static void format_again(struct sb_rig *rig)
{
    struct vs_io *io;

    sb_rig_close(rig);
    fault_io_reset(rig->sim);
    io = sb_rig_io(rig);
    assert_int_equal(sb_store_format(io, &rig->config.cluster, &rig->config.node), 0);
    vs_io_free(io);
}

static void a_damaged_increment_loses_nothing_and_is_found_by_scrub(void **state)
{
    struct sb_rig *rig = *state;

    for (uint64_t at = 20; at < 3 * UINT64_C(8192); at += 2048) {
        format_again(rig);
        three_increments(rig);
        sb_rig_flip(rig, JOURNAL, at, 0);
        power_cut(rig);
        check_fragments(rig);
        power_cut(rig); /* The start has overwritten that increment, but not those after it. */
        check_fragments(rig);
        assert_int_equal(rig->recovery.corrupt, 0);

        format_again(rig);
        three_increments(rig);
        sb_rig_flip(rig, JOURNAL, at, 0);
        assert_int_equal(sb_store_scrub(rig->ss.s, NULL, NULL), 1);
        assert_int_equal(sb_store_scrub(rig->ss.s, NULL, NULL), 0);
    }
}

/* A release that does not know journals sees the same. */
static void the_checkpoint_is_enough_without_its_journal(void **state)
{
    struct sb_rig *rig = *state;

    three_increments(rig);
    sb_rig_close(rig);
    rename_file(rig, JOURNAL, "away");
    rig->config.journal_bytes = 0;
    check_fragments(rig);
    assert_int_equal(sb_rig_del(rig, 12), 0);
    sb_rig_close(rig);
    rename_file(rig, "away", "idx-0000000000000003.jnl"); /* It belongs to another checkpoint. */
    assert_int_equal(sb_rig_open(rig), 0);
    assert_int_equal(sb_rig_check(rig, 12, FRAG), -ENOENT);
    assert_true(rig->recovery.clean);
    assert_int_equal(rig->recovery.corrupt, 0);
}

static void a_file_that_was_missing_is_read_when_it_returns(void **state)
{
    struct sb_rig *rig = *state;

    rig->config.journal_bytes = 64u << 10;
    assert_int_equal(sb_rig_open(rig), 0);
    for (uint64_t n = 0; n < 12; n++)
        assert_int_equal(sb_rig_put(rig, n, FRAG), 0);
    sb_rig_close(rig);
    rename_file(rig, "sb-0000000000000001.dat", "away");
    assert_int_equal(sb_rig_open(rig), 0);
    assert_true(rig->recovery.corrupt > 0);
    sb_rig_close(rig);
    rename_file(rig, "away", "sb-0000000000000001.dat");
    assert_int_equal(sb_rig_open(rig), 0);
    for (uint64_t n = 0; n < 12; n++)
        assert_int_equal(sb_rig_check(rig, n, FRAG), 0);
}

static void a_file_that_ends_inside_a_block_does_not_spoil_the_checkpoint(void **state)
{
    struct sb_rig *rig = *state;
    struct vs_file *f;
    struct vs_io *io;

    assert_int_equal(sb_rig_open(rig), 0);
    assert_int_equal(sb_rig_put(rig, 0, FRAG), 0);
    assert_int_equal(sb_rig_put(rig, 1, FRAG), 0);
    sb_rig_close(rig);
    io = sb_rig_io(rig);
    assert_int_equal(vs_io_open(io, "sb-0000000000000001.dat", VS_IO_WRITE, &f), 0);
    assert_int_equal(vs_file_truncate(f, 150000), 0);
    vs_file_close(f);
    vs_io_free(io);
    assert_int_equal(sb_rig_open(rig), 0);
    sb_rig_close(rig);
    assert_int_equal(sb_rig_open(rig), 0);
    assert_true(rig->recovery.clean);
    assert_int_equal(sb_rig_put(rig, 2, FRAG), 0);
    for (uint64_t n = 0; n < 3; n++)
        assert_int_equal(sb_rig_check(rig, n, FRAG), n == 1 ? -ENOENT : 0);
}

static void known_damage_survives_a_crash(void **state)
{
    struct sb_rig *rig = *state;

    rig->config.journal_bytes = 64u << 10;
    assert_int_equal(sb_rig_open(rig), 0);
    assert_int_equal(sb_rig_put(rig, 0, FRAG), 0);
    assert_int_equal(sb_store_checkpoint(rig->ss.s), 0);
    sb_rig_flip(rig, "sb-0000000000000001.dat", 8192 + 4096 + 50, 0);
    assert_int_equal(sb_store_scrub(rig->ss.s, NULL, NULL), 1);
    sb_store_run(rig->ss.s);
    power_cut(rig);
    assert_int_equal(sb_rig_open(rig), 0);
    assert_int_equal(sb_store_known_bad(rig->ss.s), 1);
}

/* ---- an idle store ---- */

static int64_t hand_ns;

static int64_t hand_now(const struct vs_clock *c)
{
    (void)c;
    return hand_ns;
}

static void an_idle_store_neither_reads_nor_writes(void **state)
{
    static const struct vs_clock hand = { hand_now, hand_now };
    struct sb_rig *rig = *state;
    uint64_t mutations, reads;

    rig->config.clock = &hand;
    assert_int_equal(sb_rig_open(rig), 0);
    for (uint64_t n = 0; n < 12; n++)
        assert_int_equal(sb_rig_put(rig, n, FRAG), 0);
    while (sb_store_scrub_step(rig->ss.s) == 1)
        continue;
    assert_int_equal(sb_rig_del(rig, 0), 0);
    mutations = fault_io_mutations(rig->sim);
    reads = fault_io_calls(rig->sim, FAULT_IO_READ);
    for (unsigned hour = 0; hour < 13 * 24; hour++) { /* until shortly before the next scrub */
        struct store_health health;
        struct frag_key keys[12];
        uint32_t listed;

        hand_ns += 3600 * VS_NS_PER_S;
        sb_store_run(rig->ss.s);
        assert_int_equal(sb_store_scrub_step(rig->ss.s), 0);
        chunk_store_health(rig->ss.s, &health);
        assert_int_equal(sync_list(&rig->ss, NULL, keys, 12, &listed), 0);
        assert_int_equal(listed, health.fragments);
    }
    assert_int_equal(fault_io_mutations(rig->sim), mutations);
    assert_int_equal(fault_io_calls(rig->sim, FAULT_IO_READ), reads);
}

static void a_read_does_not_update_the_access_time(void **state)
{
    const struct timespec old[2] = { { .tv_sec = 1000 }, { .tv_nsec = UTIME_OMIT } };
    struct sb_rig *rig = *state;
    char path[128];
    struct stat st;

    assert_int_equal(sb_rig_open(rig), 0);
    assert_int_equal(sb_rig_put(rig, 0, FRAG), 0);
    snprintf(path, sizeof(path), "%s/sb-0000000000000001.dat", rig->dir);
    assert_int_equal(utimensat(AT_FDCWD, path, old, 0), 0);
    assert_int_equal(sb_rig_check(rig, 0, FRAG), 0);
    assert_int_equal(stat(path, &st), 0);
    assert_int_equal(st.st_atime, 1000);
}

#define ON_SIM(test)  cmocka_unit_test_setup_teardown(test, sb_rig_setup_sim, sb_rig_teardown)
#define ON_DISK(test) cmocka_unit_test_setup_teardown(test, sb_rig_setup_disk, sb_rig_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        ON_DISK(no_small_change_rewrites_the_index),
        ON_SIM(a_start_after_a_crash_reads_and_writes_a_bounded_amount),
        ON_SIM(a_start_and_a_stop_have_space_in_the_journal),
        ON_SIM(a_full_file_is_sealed_without_reading_it),
        ON_SIM(a_damaged_increment_loses_nothing_and_is_found_by_scrub),
        ON_SIM(the_checkpoint_is_enough_without_its_journal),
        ON_SIM(a_file_that_was_missing_is_read_when_it_returns),
        ON_SIM(a_file_that_ends_inside_a_block_does_not_spoil_the_checkpoint),
        ON_SIM(known_damage_survives_a_crash),
        ON_SIM(an_idle_store_neither_reads_nor_writes),
        ON_DISK(a_read_does_not_update_the_access_time),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
