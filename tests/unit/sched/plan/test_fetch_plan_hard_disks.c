/* Which fragments are read from hard disks: as few are woken as possible, and those together. */
#include "common/base/clock.h"
#include "sched/plan/fetch_plan.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#define MS    VS_NS_PER_MS
#define S     VS_NS_PER_S
#define NOW   (1000 * S)
#define BYTES 1400000u
#define USUAL (20 * MS)

/* 3+2 on equal nodes, of which the data fragments in `wanted` are needed. */
static struct fetch_plan_input coded(uint32_t wanted)
{
    struct fetch_plan_input in = {
        .k = 3, .count = 5, .bytes = BYTES, .extra_bytes = FETCH_EXTRA_BYTES
    };

    for (unsigned i = 0; i < 5; i++)
        in.part[i] = (struct fetch_plan_part){ .is_wanted = (wanted >> i & 1) != 0,
                                               .retry_ns = INT64_MAX,
                                               .node = { .score = 100,
                                                         .bytes_per_s = 1e8,
                                                         .usual_ns = USUAL,
                                                         .silent_at_ns = INT64_MAX } };
    return in;
}

static struct fetch_plan_input copies(void)
{
    struct fetch_plan_input in = coded(0);

    in.k = 1;
    in.count = 3;
    return in;
}

static struct fetch_plan plan_at(const struct fetch_plan_input *in, int64_t now_ns)
{
    struct fetch_plan p;

    fetch_plan(in, now_ns, &p);
    return p;
}

/* All of `set` are being read since NOW. */
static void reading(struct fetch_plan_input *in, uint32_t set)
{
    for (unsigned i = 0; i < in->count; i++)
        if ((set >> i & 1) != 0) {
            in->part[i].state = FETCH_READING;
            in->part[i].asked_ns = NOW;
        }
}

/* All nodes have hard disks, of which those in `idle` may be in standby. */
static struct fetch_plan_input on_hard_disks(struct fetch_plan_input in, uint32_t idle)
{
    for (unsigned i = 0; i < in.count; i++)
        in.part[i].node.disk = (struct node_disk){ NODE_HDD_SILENT_NS, (idle >> i & 1) != 0 };
    return in;
}

static void hard_disks_get_no_reads_for_speed_or_load(void **state)
{
    struct fetch_plan_input in = on_hard_disks(coded(07), 0), hot = on_hard_disks(copies(), 0);

    (void)state;
    in.part[1].node.score = hot.part[0].node.score = 1;
    assert_int_equal(plan_at(&in, NOW).ask, 07);
    assert_int_equal(plan_at(&hot, NOW).ask, 01);
    reading(&in, 07);
    in.deadline_ns = NOW;
    in.part[0].state = in.part[2].state = FETCH_READ;
    assert_int_equal(plan_at(&in, NOW + NODE_HDD_SILENT_NS - 1).ask, 0);
    assert_int_equal(plan_at(&in, NOW + NODE_HDD_SILENT_NS).ask, 010);
}

static void the_disks_of_the_data_fragments_are_woken_together(void **state)
{
    struct fetch_plan_input in = on_hard_disks(coded(01), 037), hot = on_hard_disks(copies(), 03);

    (void)state;
    assert_int_equal(plan_at(&in, NOW).ask, 01);
    assert_int_equal(plan_at(&in, NOW).wake, 06);
    in.part[1].node.in_flight = 1;
    in.part[2].is_down = true;
    assert_int_equal(plan_at(&in, NOW).wake, 0);
    assert_int_equal(plan_at(&hot, NOW).ask, 04); /* the copy that is awake */
    assert_int_equal(plan_at(&hot, NOW).wake, 0);
}

static void a_spin_up_is_awaited_unless_other_disks_are_awake(void **state)
{
    struct fetch_plan_input in = on_hard_disks(coded(07), 031);

    (void)state;
    reading(&in, 07);
    in.part[1].state = in.part[2].state = FETCH_READ;
    assert_int_equal(plan_at(&in, NOW + 10 * S).ask, 0);
    assert_true(plan_at(&in, NOW + 10 * S).decide_at_ns <= NOW + 10 * S + FETCH_HEDGE_NS_MAX);
    assert_int_equal(plan_at(&in, NOW + FETCH_SPIN_UP_NS).ask, 010);
    in.part[4].node.disk.is_idle = false;
    assert_int_equal(plan_at(&in, NOW + NODE_HDD_SILENT_NS).ask, 020);
    /* It has spun up, and works through its queue. */
    in.part[0].node.disk.is_idle = false;
    in.part[0].node.woke_ns = NOW + 10 * S;
    assert_int_equal(plan_at(&in, NOW + 10 * S + 500 * MS).ask, 0);
    assert_int_equal(plan_at(&in, NOW + 11 * S).ask, 020);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(hard_disks_get_no_reads_for_speed_or_load),
        cmocka_unit_test(the_disks_of_the_data_fragments_are_woken_together),
        cmocka_unit_test(a_spin_up_is_awaited_unless_other_disks_are_awake),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
