/* The client of a mount and the replica that leads: it is asked itself, also behind a failover, and
 * fresh ids are its own, so that a decided chunk costs no more messages than before.
 *
 * Three real metadata processes. */
#include "common/base/assert.h"
#include "tests/support/metas_rig.h"
#include "tests/support/reg_use.h"
#include "tests/support/timing.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#define CHUNKS  20u
#define BATCHES 5u
#define FRESH   4u /* messages between replicas for a fresh chunk: two asked, two answers */

struct fixture {
    struct metas_rig rig;
    struct meta_client *meta;
};

static int setup(void **state)
{
    struct fixture *f = calloc(1, sizeof(*f));

    VS_ASSERT(f != NULL);
    metas_rig_start(&f->rig, 3);
    f->meta = metas_rig_open(&f->rig, HANG_MS);
    *state = f;
    return 0;
}

static int teardown(void **state)
{
    struct fixture *f = *state;

    meta_client_stop(f->meta);
    metas_rig_stop(&f->rig);
    free(f);
    return 0;
}

static uint64_t messages(struct fixture *f)
{
    uint64_t sum = 0;

    for (unsigned i = 0; i < f->rig.count; i++) {
        sum += metas_rig_count(&f->rig, i, "vstack_px_messages_total{kind=\"asks\",way=\"out\"}");
        sum +=
            metas_rig_count(&f->rig, i, "vstack_px_messages_total{kind=\"answers\",way=\"out\"}");
    }
    return sum;
}

/* Place chunks one after the other with ids of a new session; as many messages as that takes (the
 * last answers may still be on their way). */
static uint64_t placed(struct fixture *f, uint16_t *ret_pid)
{
    struct ns_entry e = { .kind = NS_E_SESSION_OPEN, .count = CHUNKS };
    struct meta_req r = { .op = META_CHANGE, .entry = &e };
    uint64_t before;

    meta_client_owner(f->meta, &e.pid, &e.inc);
    assert_int_equal(meta_call(f->meta, &r), 0);
    before = messages(f);
    for (unsigned n = 0; n < CHUNKS; n++) {
        struct vs_id id = vs_id_make(e.pid, e.inc, r.answer.first + n, VS_ID_CHUNK);

        assert_int_equal(reg_create(f->meta, &id, 1), 0);
    }
    *ret_pid = e.pid;
    return messages(f) - before;
}

/* Wait for a batch in which a fresh chunk costs no more messages than FRESH, and whose ids are the
 * leader's. A replica asks again when an answer is late, and a late heartbeat starts an election;
 * such a batch does not count. Returns the leader. */
static unsigned await_cheap_batch(struct fixture *f)
{
    int64_t end_ns = vs_now_ns(&vs_clock_system) + HANG_NS;

    for (unsigned batch = 0;; batch++) {
        uint16_t pid;

        assert_true(vs_now_ns(&vs_clock_system) < end_ns);
        assert_timely(batch < BATCHES);
        metas_rig_settle(f->meta);
        if (placed(f, &pid) <= CHUNKS * FRESH && pid == metas_rig_leader(&f->rig) + 1)
            return pid - 1u;
    }
}

static void the_leader_is_asked_itself_also_behind_a_failover(void **state)
{
    struct fixture *f = *state;

    for (unsigned round = 0; round < 2; round++) {
        unsigned leader = metas_rig_leader(&f->rig);

        metas_rig_settle(f->meta);
        node_proc_kill(&f->rig.proc[leader]);
        metas_rig_settle(f->meta);
        metas_rig_restart(&f->rig, leader);
    }
}

static void fresh_chunks_cost_the_same_behind_a_failover_and_a_restart(void **state)
{
    struct fixture *f = *state;
    unsigned leader = await_cheap_batch(f), after;

    node_proc_kill(&f->rig.proc[leader]);
    metas_rig_settle(f->meta);
    metas_rig_restart(&f->rig, leader);
    after = await_cheap_batch(f);
    assert_timely(after != leader); /* after a pause it may be elected again */
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(the_leader_is_asked_itself_also_behind_a_failover, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(fresh_chunks_cost_the_same_behind_a_failover_and_a_restart,
                                        setup, teardown),
    };

    return cmocka_run_group_tests_name("metas_leader", tests, NULL, NULL);
}
