/* reclaimer: real replicas remove the records of deleted registers, which stay deleted, and keep
 * all others. No collector runs here, so the registers of an aborted session stand for a stored
 * file. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "common/base/err.h"
#include "meta/acceptor/reclaimed.h"
#include "meta/model/place_value.h"
#include "meta/replica/replica_impl.h"
#include "tests/support/await.h"
#include "tests/support/reg_use.h"
#include "tests/support/trio.h"

#define CHUNKS   3 /* of a file */
#define RESERVED 8 /* ids of its session, so that some are never used */
#define LIST_MAX 1024

struct file {
    uint64_t session;
    struct vs_id id[CHUNKS], unused;
};

static int teardown(void **state)
{
    trio_free(*state);
    return 0;
}

/* The entry has a request number, so that it is repeated after an election. */
static struct ns_answer change(struct meta_client *c, struct ns_entry e)
{
    static uint64_t request;
    struct ns_answer answer;

    e.client = 77;
    e.request = ++request;
    assert_int_equal(meta_change(c, &vs_clock_system, &e, &answer), 0);
    return answer;
}

static struct file file_open(struct meta_client *c)
{
    struct ns_answer a =
        change(c, (struct ns_entry){ .kind = NS_E_SESSION_OPEN, .count = RESERVED });
    struct file f = { .session = a.session,
                      .unused = vs_id_make(c->pid, c->inc, a.first + CHUNKS, VS_ID_CHUNK) };

    for (unsigned i = 0; i < CHUNKS; i++)
        f.id[i] = vs_id_make(c->pid, c->inc, a.first + i, VS_ID_CHUNK);
    return f;
}

static struct file file_finish(struct meta_client *c, struct file f)
{
    for (unsigned i = 0; i < CHUNKS; i++)
        assert_int_equal(reg_create(c, &f.id[i], 1), 0);
    change(c, (struct ns_entry){ .kind = NS_E_SESSION_ABORT, .session = f.session });
    return f;
}

static struct file file_store(struct meta_client *c)
{
    return file_finish(c, file_open(c));
}

static void file_delete(struct meta_client *c, struct file f)
{
    struct vs_buf tomb = reg_value(PLACE_TOMB, 1);
    struct meta_reg regs[CHUNKS];
    struct meta_req r = { .op = META_REG_CHANGE, .regs = regs, .reg_count = CHUNKS };

    for (unsigned i = 0; i < CHUNKS; i++)
        regs[i] = (struct meta_reg){
            .id = f.id[i], .value = tomb.data, .value_len = tomb.len, .expect_generation = 1
        };
    assert_int_equal(meta_call(c, &r), 0);
    meta_regs_close(regs, CHUNKS);
    vs_buf_close(&tomb);
    change(c, (struct ns_entry){
                  .kind = NS_E_COLLECTED, .collected = f.id, .collected_count = CHUNKS });
}

static void assert_state(struct meta_client *c, const struct file *f, uint8_t state)
{
    struct meta_reg regs[CHUNKS];

    assert_int_equal(meta_regs_read(c, f->id, CHUNKS, regs), 0);
    for (unsigned i = 0; i < CHUNKS; i++) {
        assert_int_equal(regs[i].status, 0);
        assert_int_equal(regs[i].current.data[0], state);
    }
    meta_regs_close(regs, CHUNKS);
}

static void assert_stays_deleted(struct meta_client *c, const struct file *f)
{
    assert_state(c, f, PLACE_TOMB);
    assert_int_equal(reg_create(c, &f->id[0], 1), -VS_EEXISTS_OTHER);
    assert_int_equal(reg_raise(c, &f->id[1], 2), -ESTALE);
}

static struct acceptor_store *store_of(struct trio *t, uint32_t pid)
{
    if (t->late[pid - 1]) { /* It has fetched a snapshot. */
        trio_stop(t, pid);
        trio_start(t, pid);
    }
    return t->replica[pid - 1]->dir.store;
}

/* Return the number of a replica's records, apart from those of the file `kept`, if any. */
static int records(struct trio *t, uint32_t pid, const struct file *kept)
{
    static struct vs_id ids[LIST_MAX];
    int n = acceptor_reg_list(store_of(t, pid), &(struct vs_id){ { 0 } }, ids, LIST_MAX), left = n;

    for (int i = 0; kept != NULL && i < n; i++)
        left -= vs_id_seq(&ids[i]) - vs_id_seq(&kept->id[0]) < CHUNKS;
    return left;
}

static int ranges(struct trio *t, uint32_t pid)
{
    static struct reclaim_range all[LIST_MAX];
    const struct vs_id max = reclaim_id_max();

    return acceptor_ranges_below(store_of(t, pid), &max, all, LIST_MAX);
}

static void restart(struct trio *t, uint32_t pid)
{
    trio_stop(t, pid);
    trio_start(t, pid);
}

static void rounds_and_restarts_leave_a_constant_number_of_ranges(void **state)
{
    struct trio *t = *state = trio_new_reclaiming(1, 0, 0);
    struct file kept = file_store(trio_client(t, 1)), f[3];

    for (unsigned round = 0; round < 6; round++) {
        for (unsigned i = 0; i < 3; i++)
            f[i] = file_store(trio_client(t, 1));
        for (unsigned i = 0; i < 3; i++) {
            file_delete(trio_client(t, 1), f[(i + round) % 3]);
            await_true(records(t, 1, &kept) == (int)(2 - i) * CHUNKS);
        }
        restart(t, 1);
        assert_in_range(ranges(t, 1), 1, 2);
        assert_stays_deleted(trio_client(t, 1), &f[1]);
        assert_int_equal(reg_create(trio_client(t, 1), &f[1].unused, 1), -VS_EEXISTS_OTHER);
    }
    assert_state(trio_client(t, 1), &kept, PLACE_LIVE);
}

static void an_open_session_keeps_its_ids_and_delays_no_others(void **state)
{
    struct trio *t = *state = trio_new_reclaiming(1, 0, 0);
    struct meta_client *c = trio_client(t, 1);
    struct file before = file_store(c), open = file_open(c), after = file_store(c);

    file_delete(c, before);
    file_delete(c, after);
    await_true(records(t, 1, NULL) == 0);
    file_finish(c, open);
    assert_state(c, &open, PLACE_LIVE);
    file_delete(c, open);
    await_true(records(t, 1, NULL) == 0 && ranges(t, 1) == 1);
}

static void the_tombs_of_an_old_library_are_found(void **state)
{
    struct trio *t = *state = trio_new(1, true);
    struct file first = file_store(trio_client(t, 1)), kept = file_store(trio_client(t, 1));

    file_delete(trio_client(t, 1), first);
    for (unsigned i = 0; i < 100; i++) /* more than one page */
        file_delete(trio_client(t, 1), file_store(trio_client(t, 1)));
    assert_int_equal(records(t, 1, &kept), 101 * CHUNKS);
    t->reclaim_ms = 10;
    restart(t, 1);
    await_true(records(t, 1, &kept) == 0 && ranges(t, 1) == 2);
    assert_state(trio_client(t, 1), &kept, PLACE_LIVE);
    assert_stays_deleted(trio_client(t, 1), &first);
}

/* Replica 3 has a LIVE value of a file that the others delete and reclaim while it is down. */
static struct file delete_without_3(struct trio *t, struct file *ret_kept)
{
    struct file f;

    trio_stop(t, 2);
    f = file_store(trio_client(t, 1));
    trio_start(t, 2);
    trio_stop(t, 3);
    *ret_kept = file_store(trio_client(t, 1));
    file_delete(trio_client(t, 1), f);
    await_true(records(t, 1, ret_kept) == 0 && records(t, 2, ret_kept) == 0);
    return f;
}

static bool has_installed(struct trio *t, uint32_t pid)
{
    struct acceptor_sweep sweep;

    return acceptor_sweep_read(store_of(t, pid), &sweep) == 0 && sweep.base > 0;
}

static void catch_up_after(struct trio *t, unsigned entries, bool needs_snapshot)
{
    struct file kept, f = delete_without_3(t, &kept);

    for (unsigned i = 0; i < entries; i++)
        change(trio_client(t, 1), (struct ns_entry){ .kind = NS_E_NOP });
    trio_start(t, 3);
    await_true(!needs_snapshot || has_installed(t, 3));
    await_true(records(t, 3, &kept) == 0 && ranges(t, 3) > 0);
    trio_stop(t, 1);
    assert_stays_deleted(trio_client(t, 3), &f);
    assert_state(trio_client(t, 3), &kept, PLACE_LIVE); /* It never had a record of these. */
}

static void a_replica_that_missed_a_deletion_reclaims_its_old_values(void **state)
{
    *state = trio_new_reclaiming(3, 0, 0);
    catch_up_after(*state, 0, false);
}

static void a_replica_that_installs_a_snapshot_reclaims_its_old_values(void **state)
{
    *state = trio_new_reclaiming(3, 512, 8);
    catch_up_after(*state, 600, true);
}

static void a_new_member_does_not_help_an_old_value_to_a_majority(void **state)
{
    struct trio *t = *state = trio_new_reclaiming(3, 0, 0);
    struct file kept, f = delete_without_3(t, &kept);

    t->reclaim_ms = 0; /* Replicas 3 and 4 keep what they have. */
    trio_start(t, 3);
    trio_stop(t, 2);
    assert_int_equal(trio_join(t, 4, 2, NULL, NULL), 0);
    assert_int_equal(records(t, 4, &kept), 0);
    assert_int_equal(records(t, 3, &kept), CHUNKS);
    trio_stop(t, 1);
    assert_stays_deleted(trio_client(t, 4), &f);
    assert_state(trio_client(t, 4), &kept, PLACE_LIVE);
}

static void a_list_for_another_epoch_is_refused(void **state)
{
    struct trio *t = *state = trio_new(3, false);
    struct vs_id id;
    struct meta_req r = { .op = META_SCAN,
                          .scan = META_SCAN_REGISTERS,
                          .scan_after = 2,
                          .scan_ids = &id,
                          .scan_max = 1 };

    assert_int_equal(meta_call(trio_client(t, 1), &r), -VS_EDOWN);
    r.answer_locally = true;
    assert_int_equal(meta_call(trio_client(t, 1), &r), -EAGAIN);
    r.scan_after = 1;
    assert_int_equal(meta_call(trio_client(t, 1), &r), 0);
}

#define RECLAIMER_TEST(fn) cmocka_unit_test_teardown(fn, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        RECLAIMER_TEST(rounds_and_restarts_leave_a_constant_number_of_ranges),
        RECLAIMER_TEST(an_open_session_keeps_its_ids_and_delays_no_others),
        RECLAIMER_TEST(the_tombs_of_an_old_library_are_found),
        RECLAIMER_TEST(a_replica_that_missed_a_deletion_reclaims_its_old_values),
        RECLAIMER_TEST(a_replica_that_installs_a_snapshot_reclaims_its_old_values),
        RECLAIMER_TEST(a_new_member_does_not_help_an_old_value_to_a_majority),
        RECLAIMER_TEST(a_list_for_another_epoch_is_refused),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
