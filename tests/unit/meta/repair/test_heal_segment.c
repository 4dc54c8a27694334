/* heal_segment: the stores keep enough copies of what salvage needs. */
#include "common/base/clock.h"
#include "common/base/err.h"
#include "meta/repair/heal_segment.h"
#include "tests/support/collect_rig.h"
#include "tests/support/store_mem.h"
#include "tests/support/store_sync.h"
#include "tests/support/store_twist.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

struct segment_rig {
    struct collect_rig *f;
    struct rig_file file;
    struct heal_stores now;
    struct heal_env env;
};

/* A file whose segment has copies 0 .. 4 on nodes 1 .. 5 of six. */
static int setup(void **state)
{
    struct segment_rig *r = calloc(1, sizeof(*r));

    r->f = crig_new();
    while (r->f->set.count < 6)
        crig_add_node(r->f);
    crig_put_file(r->f, &r->file, 1);
    for (unsigned n = 1; n <= 5; n++)
        crig_put_frag(r->f, n, &r->file.segment, (uint8_t)(n - 1), 1);
    r->env = (struct heal_env){ .meta = r->f->meta, .stores = &r->f->set, .now = &r->now };
    *state = r;
    return 0;
}

static int teardown(void **state)
{
    struct segment_rig *r = *state;

    crig_free(r->f);
    free(r);
    return 0;
}

static void look(struct segment_rig *r)
{
    heal_stores_look(&r->now, &r->f->set, 1, VS_NS_PER_S);
    heal_stores_look(&r->now, &r->f->set, 1, 2 * VS_NS_PER_S);
}

static int heal(struct segment_rig *r)
{
    look(r);
    return heal_segment(&r->env, &r->file.segment);
}

static bool has(struct segment_rig *r, unsigned node, unsigned number)
{
    return crig_has_frag(r->f, node, &r->file.segment, (uint8_t)number, 1);
}

static void five_copies_are_enough(void **state)
{
    struct segment_rig *r = *state;

    assert_int_equal(heal(r), 0);
    assert_false(has(r, 6, 0));
}

static void a_lost_copy_is_written_to_another_store(void **state)
{
    struct segment_rig *r = *state;

    store_mem_set_down(r->f->stores[2], true);
    assert_int_equal(heal(r), 1);
    assert_true(has(r, 6, 2));
    assert_int_equal(heal(r), 0);
}

static void a_store_that_is_emptied_gives_up_its_copy(void **state)
{
    struct segment_rig *r = *state;

    atomic_store(&r->f->set.entries[0].takes, STORE_TAKES_NOTHING);
    assert_true(heal(r) > 0);
    assert_false(has(r, 1, 0));
    assert_true(has(r, 6, 0));
    assert_int_equal(heal(r), 0);
}

static void drain_first_nodes(struct segment_rig *r, unsigned count)
{
    for (unsigned i = 0; i < count; i++)
        atomic_store(&r->f->set.entries[i].takes, STORE_TAKES_NOTHING);
}

static unsigned nodes_with_a_copy(struct segment_rig *r)
{
    unsigned count = 0;

    for (unsigned node = 1; node <= 6; node++)
        for (unsigned number = 0; number < HEAL_SEGMENT_COPIES; number++)
            count += has(r, node, number);
    return count;
}

static void copies_leave_at_once_if_three_nodes_remain(void **state)
{
    struct segment_rig *r = *state;

    drain_first_nodes(r, 3);
    assert_true(heal(r) > 0);
    assert_int_equal(nodes_with_a_copy(r), 3);
}

static void copies_leave_after_the_chunks_if_two_nodes_remain(void **state)
{
    struct segment_rig *r = *state;

    drain_first_nodes(r, 4);
    assert_int_equal(heal(r), 1); /* for node 6 */
    assert_int_equal(nodes_with_a_copy(r), 6);
    assert_int_equal(heal(r), 0);

    r->now.are_chunks_drained = true;
    assert_true(heal(r) > 0);
    assert_int_equal(nodes_with_a_copy(r), 2);
}

/* A store gets a second copy if it did not answer when the copies were listed. */
static void two_copies_on_one_store_do_not_block_a_drain(void **state)
{
    struct segment_rig *r = *state;
    struct sync_store third = { .s = r->f->stores[2] };

    assert_int_equal(sync_del(&third, &(struct frag_key){ r->file.segment, 2, 1 }), 0);
    crig_put_frag(r->f, 2, &r->file.segment, 2, 1);
    atomic_store(&r->f->set.entries[0].takes, STORE_TAKES_NOTHING);
    assert_true(heal(r) > 0);
    assert_false(has(r, 1, 0));
    assert_true(has(r, 3, 0));
    assert_true(has(r, 6, 2));
    assert_int_equal(heal(r), 0);
}

/* Node 1 is being drained, and entry `i` fails before the repair notices. Neither 0 nor -ENOSPC
 * would be retried. */
static void check_drain_is_retried(struct segment_rig *r, unsigned i)
{
    atomic_store(&r->f->set.entries[0].takes, STORE_TAKES_NOTHING);
    look(r);
    store_mem_set_down(r->f->stores[i], true);
    assert_int_equal(heal_segment(&r->env, &r->file.segment), -VS_EDOWN);
    store_mem_set_down(r->f->stores[i], false);
    assert_true(has(r, 1, 0));
    assert_true(heal(r) > 0);
    assert_false(has(r, 1, 0));
}

static void a_failed_write_is_retried(void **state)
{
    check_drain_is_retried(*state, 5);
}

static void a_failed_listing_of_a_draining_store_is_retried(void **state)
{
    struct segment_rig *r = *state;

    crig_put_frag(r->f, 6, &r->file.segment, 0, 1);
    check_drain_is_retried(r, 0);
}

static void fail_deletion(struct chunk_store *s, struct store_del *d)
{
    (void)s;
    d->status = -EIO;
    d->done(d);
}

static void a_failed_deletion_is_retried(void **state)
{
    struct segment_rig *r = *state;
    struct chunk_store *draining = r->f->stores[0];
    const struct chunk_store_ops *real = draining->ops;
    struct chunk_store_ops failing = *real;
    int status;

    failing.del = fail_deletion;
    atomic_store(&r->f->set.entries[0].takes, STORE_TAKES_NOTHING);
    draining->ops = &failing;
    status = heal(r);
    draining->ops = real;
    assert_int_equal(status, -EIO);
    assert_true(has(r, 1, 0));
    assert_true(heal(r) > 0);
    assert_false(has(r, 1, 0));
}

/* While two of six stores were away, a segment got four copies, and a form without a fifth one. */
static void a_segment_with_few_copies_gets_all(void **state)
{
    static const uint8_t payload[CRIG_CHUNK_BYTES];
    struct segment_rig *r = *state;
    struct frag_note note = { .red = { VS_RED_REPLICATE, 1, 2 }, .chunk_bytes = sizeof(payload) };

    for (unsigned n = 0; n < 5; n++) {
        struct sync_store store = { .s = r->f->stores[n] };
        struct frag_key key = { r->file.segment, (uint8_t)n, 1 };

        assert_int_equal(sync_del(&store, &key), 0);
        if (n < 3)
            assert_int_equal(sync_put(&store, &key, &note, payload, sizeof(payload)), 0);
    }
    atomic_store(&r->f->set.entries[0].takes, STORE_TAKES_NOTHING);
    assert_true(heal(r) > 0);
    assert_false(has(r, 1, 0));
    assert_int_equal(heal(r), 0);
}

static void copies_of_a_deleted_segment_are_left_to_the_collector(void **state)
{
    struct segment_rig *r = *state;
    struct ns_entry forget = { .kind = NS_E_FORGET, .ino = r->file.ino };

    crig_unlink_film(r->f);
    assert_int_equal(crig_change(r->f, &forget, NULL), 0);
    crig_drain(r->f);
    assert_int_equal(heal(r), -ESTALE);
    assert_false(has(r, 6, 0));
}

#define SEGMENT_TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

static void report_machine(void *arg, struct store_health *h)
{
    h->machine = *(const uint64_t *)arg;
}

static void one_copy_moves_to_a_second_machine(void **state)
{
    static uint64_t machines[] = { 1, 1, 1, 1, 1, 2 };
    struct segment_rig *r = *state;

    for (unsigned i = 0; i < 6; i++)
        store_twist_set(store_twist_entry(&r->f->set, i),
                        &(struct store_twist){ .arg = &machines[i], .healthy = report_machine });
    assert_true(heal(r) > 0);
    assert_true(has(r, 6, 0));
    assert_false(has(r, 1, 0));
    assert_int_equal(heal(r), 0);
}

static void report_read_only(void *arg, struct store_health *h)
{
    report_machine(arg, h);
    h->state = STORE_READONLY;
    snprintf(h->why, sizeof(h->why), "writes fail");
}

static void copies_on_read_only_stores_are_not_traded_for_one(void **state)
{
    static uint64_t machines[] = { 1, 1, 1, 1, 1, 2 };
    struct segment_rig *r = *state;

    for (unsigned i = 0; i < 6; i++) {
        const struct store_twist twist = { .arg = &machines[i],
                                           .healthy = i < 5 ? report_read_only : report_machine };

        store_twist_set(store_twist_entry(&r->f->set, i), &twist);
    }
    for (unsigned pass = 0; pass < HEAL_SEGMENT_COPIES; pass++)
        assert_true(heal(r) >= 0);
    for (unsigned n = 1; n <= 5; n++)
        assert_true(has(r, n, n - 1));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        SEGMENT_TEST(five_copies_are_enough),
        SEGMENT_TEST(a_lost_copy_is_written_to_another_store),
        SEGMENT_TEST(a_store_that_is_emptied_gives_up_its_copy),
        SEGMENT_TEST(copies_leave_at_once_if_three_nodes_remain),
        SEGMENT_TEST(copies_leave_after_the_chunks_if_two_nodes_remain),
        SEGMENT_TEST(two_copies_on_one_store_do_not_block_a_drain),
        SEGMENT_TEST(a_failed_write_is_retried),
        SEGMENT_TEST(a_failed_listing_of_a_draining_store_is_retried),
        SEGMENT_TEST(a_failed_deletion_is_retried),
        SEGMENT_TEST(a_segment_with_few_copies_gets_all),
        SEGMENT_TEST(copies_of_a_deleted_segment_are_left_to_the_collector),
        cmocka_unit_test_setup_teardown(one_copy_moves_to_a_second_machine, setup, teardown),
        SEGMENT_TEST(copies_on_read_only_stores_are_not_traded_for_one),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
