/* The count: from the sums where they suffice, by a survey where they do not. */
#include "common/base/cleanup.h"
#include "common/os/min_timeout.h"
#include "meta/client/sums_read.h"
#include "meta/inventory/census_keeper.h"
#include "tests/support/collect_rig.h"
#include "tests/support/store_mem.h"
#include "tests/support/store_sync.h"
#include "tests/support/store_twist.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include <cmocka.h>

#define NODES    7
#define CHUNKS   24
#define KEYS_MAX 64
#define WAIT_NS  (120 * VS_NS_PER_S)

static const struct vs_redundancy rs32 = { VS_RED_RS, 3, 2 }, two = { VS_RED_REPLICATE, 1, 1 };

struct node {
    struct sync_store inner;
    struct chunk_store *twist;
    _Atomic uint64_t run, machine;
    _Atomic bool is_unheard;
};

struct fixture {
    struct collect_rig *rig;
    struct node node[NODES];
    struct vs_id id[CHUNKS]; /* chunk i is on the five nodes from 1 + i % 3 on */
    struct census_keeper *keeper;
    struct census_tally tally;
};

static void report_held(void *arg, struct store_health *h)
{
    struct node *n = arg;
    struct frag_key keys[KEYS_MAX];

    if (n->is_unheard)
        h->state = STORE_UNHEARD;
    h->machine = n->machine;
    h->held = (struct store_held){ .run = n->run };
    for (int damaged = 0; damaged < 2; damaged++) {
        struct store_list l = {
            .keys = keys, .keys_max = KEYS_MAX, .damaged_only = damaged, .intact_only = !damaged
        };

        if (sync_list_of(&n->inner, &l) == 0)
            for (uint32_t i = 0; i < l.keys_count; i++)
                store_held_change(&h->held, &keys[i], damaged, 1);
    }
}

static char *describe(void *arg, const struct vs_id *ids, size_t count)
{
    char *text;

    (void)arg;
    (void)ids;
    return asprintf(&text, "%zu", count) < 0 ? NULL : text;
}

static int setup(void **state)
{
    struct fixture *f = *state = calloc(1, sizeof(*f));
    struct census_keeper_config config = { .describe_lost = describe };

    f->rig = crig_new();
    while (f->rig->set.count < NODES)
        crig_add_node(f->rig);
    crig_open_session(f->rig, UINT64_C(2) * CHUNKS);
    for (unsigned i = 0; i < CHUNKS; i++)
        f->id[i] = crig_write_chunk(f->rig, rs32, i, 100 + i, 1 + i % 3);
    for (unsigned i = 0; i < NODES; i++) {
        struct node *n = &f->node[i];

        n->inner.s = f->rig->stores[i];
        n->run = 1;
        n->machine = 1 + i % 4;
        n->twist = store_twist_entry(&f->rig->set, i);
        store_twist_set(n->twist, &(struct store_twist){ .arg = n, .healthy = report_held });
    }
    config.meta = f->rig->meta;
    config.stores = &f->rig->set;
    return census_keeper_new(&f->keeper, &config);
}

static int teardown(void **state)
{
    struct fixture *f = *state;

    census_keeper_free(f->keeper);
    crig_free(f->rig);
    free(f);
    return 0;
}

static struct census_report get(struct fixture *f)
{
    struct census_report r;

    assert_int_equal(census_keeper_get(f->keeper, CENSUS_FRESH, &r), 0);
    census_report_close(&r);
    return r;
}

static void await_count(struct fixture *f, uint64_t degraded, uint64_t lost)
{
    const int64_t until_ns = vs_now_ns(&vs_clock_system) + WAIT_NS;

    for (struct census_report r = get(f);
         r.result != CENSUS_COUNTED || r.census.degraded != degraded || r.census.lost != lost;
         r = get(f)) {
        assert_true(vs_now_ns(&vs_clock_system) < until_ns);
        usleep(2000);
    }
}

static const struct census *walk(struct fixture *f)
{
    struct census_walk w = { .meta = f->rig->meta, .stores = &f->rig->set, .tally = &f->tally };

    census_tally_init(&f->tally, &f->rig->set);
    assert_int_equal(census_walk_page(&w), 0);
    vs_buf_close(&f->tally.lost);
    return &f->tally.census;
}

static void lose(struct fixture *f, unsigned chunk, uint8_t fragment)
{
    assert_int_equal(sync_del(&f->node[chunk % 3 + fragment].inner,
                              &(struct frag_key){ f->id[chunk], fragment, 1 }),
                     0);
}

static void leave_garbage(struct fixture *f, unsigned node)
{
    const struct vs_id id = crig_fresh(f->rig, VS_ID_CHUNK);

    crig_put_frag(f->rig, node, &id, 0, 1);
}

static void the_sums_agree_with_a_survey_whichever_nodes_are_down(void **state)
{
    struct fixture *f = *state;

    (void)crig_write_chunk(f->rig, two, 99, 100, 6);
    for (unsigned down = 0; down < 1u << NODES; down += 3) {
        const struct census *want;
        struct census_report r;

        for (unsigned i = 0; i < NODES; i++)
            store_mem_set_down(f->rig->stores[i], (down >> i & 1) != 0);
        r = get(f);
        want = walk(f);
        assert_true(r.result == CENSUS_COUNTED);
        assert_memory_equal(&r.census, want, offsetof(struct census, tolerates));
        assert_int_equal(r.census.tolerates.disks, want->tolerates.disks);
        assert_int_equal(r.census.tolerates.machines, want->tolerates.machines);
        assert_int_equal(r.census.tolerates.to_recode, want->tolerates.to_recode);
        assert_int_equal(r.census.forms.all.stored_bytes, want->forms.all.stored_bytes);
    }
}

static void uploads_damage_and_a_node_that_is_down_need_no_survey(void **state)
{
    struct fixture *f = *state;

    assert_int_equal(get(f).census.chunks, CHUNKS);
    leave_garbage(f, 3);
    assert_int_equal(get(f).result, CENSUS_COUNTED);
    assert_int_equal(store_mem_damage(f->rig->stores[2], &(struct frag_key){ f->id[0], 2, 1 }), 0);
    assert_int_equal(get(f).census.degraded, 1);
    assert_int_equal(get(f).census.tolerates.disks, 1);
    store_mem_set_down(f->rig->stores[6], true);
    assert_int_equal(get(f).census.degraded, 1 + CHUNKS / 3);
    census_keeper_free(f->keeper);
    f->keeper = NULL;
    assert_int_equal(store_twist_lists(f->node[2].twist), 0);
}

static void no_loss_is_reported_while_a_node_is_unheard(void **state)
{
    struct fixture *f = *state;

    f->node[2].is_unheard = true;
    for (unsigned i = 2; i < 5; i++)
        store_mem_set_down(f->rig->stores[i], true);
    assert_true(get(f).result == CENSUS_UNKNOWN);
    f->node[2].is_unheard = false;
    await_count(f, 0, CHUNKS);
}

static void a_node_with_too_few_fragments_is_reported_at_once(void **state)
{
    struct fixture *f = *state;

    assert_int_equal(get(f).census.degraded, 0);
    lose(f, 0, 0);
    lose(f, 3, 0);
    assert_int_equal(get(f).census.degraded, 2);
}

/* As after a rollback: it has as many fragments as it should, but not the same. */
static void garbage_hides_no_loss_on_a_node_that_was_restarted(void **state)
{
    struct fixture *f = *state;
    struct census_report r;

    assert_int_equal(get(f).result, CENSUS_COUNTED);
    lose(f, 0, 0);
    leave_garbage(f, 1);
    f->node[0].run++;
    assert_int_equal(census_keeper_get(f->keeper, CENSUS_NO_WAIT, &r), 0);
    assert_int_equal(r.result, CENSUS_COUNTING);
    await_count(f, 1, 0);
    crig_put_frag(f->rig, 1, &f->id[0], 0, 1);
    await_count(f, 0, 0);
}

static void a_survey_finds_and_describes_chunks_that_several_nodes_have_lost(void **state)
{
    const int64_t until_ns = vs_now_ns(&vs_clock_system) + WAIT_NS;
    struct fixture *f = *state;
    struct census_report r = { .lost_text = NULL };

    for (uint8_t fragment = 0; fragment < 3; fragment++)
        lose(f, 0, fragment);
    while (r.lost_text == NULL) {
        assert_true(vs_now_ns(&vs_clock_system) < until_ns);
        usleep(2000);
        census_report_close(&r);
        assert_int_equal(census_keeper_get(f->keeper, CENSUS_FRESH, &r), 0);
        assert_true(r.census.degraded + r.census.lost > 0);
    }
    assert_true(r.result == CENSUS_COUNTED && r.census.lost == 1 && r.census.gone == 1);
    assert_string_equal(r.lost_text, "1");
    census_report_close(&r);
}

static void a_report_gets_the_result_of_a_survey_that_fits_into_one_slice(void **state)
{
    struct fixture *f = *state;
    struct census_report r;

    vs_min_timeout_set_ms(WAIT_NS / VS_NS_PER_MS);
    lose(f, 0, 0);
    leave_garbage(f, 1);
    r = get(f);
    vs_min_timeout_set_ms(0);
    assert_int_equal(r.result, CENSUS_COUNTED);
    assert_int_equal(r.census.degraded, 1);
}

static int count_chunk(void *arg, struct frag_lists *lists, const struct vs_id *id,
                       struct place_value *v, enum chunk_left *left)
{
    (void)lists, (void)id, (void)v;
    *(unsigned *)arg += *left == CHUNK_DEGRADED;
    return 0;
}

static void the_survey_of_the_repair_gives_the_count_too(void **state)
{
    struct fixture *f = *state;
    unsigned degraded = 0, lists;
    const struct census_listener listener = { .chunk = count_chunk, .arg = &degraded };
    struct census_survey *survey;
    struct census_report r;
    int64_t pause_ns;

    lose(f, 0, 0);
    leave_garbage(f, 1);
    assert_int_equal(census_survey_begin(f->keeper, &listener, &survey), 0);
    assert_int_equal(census_keeper_get(f->keeper, CENSUS_NO_WAIT, &r), 0);
    assert_int_equal(r.result, CENSUS_COUNTING);
    assert_int_equal(census_survey_step(survey, &pause_ns), 0);
    census_survey_free(survey);
    lists = store_twist_lists(f->node[2].twist);
    assert_int_equal(degraded, 1);
    assert_int_equal(get(f).census.degraded, 1);
    census_keeper_stop(f->keeper);
    assert_int_equal(store_twist_lists(f->node[2].twist), lists);
}

static void chunks_without_a_set_are_judged_on_the_safe_side(void **state)
{
    static const uint64_t none[NODES_MAX + 1];
    struct fixture *f = *state;
    VS_AUTO_FREE struct chunk_sums *s = NULL;
    struct census_doubt doubt;
    struct census c;

    assert_int_equal(meta_sums_read(f->rig->meta, SUMS_WITH_SETS, &s), 0);
    s->sets[0] = (struct chunk_set){ .key.red = rs32, .chunks = CHUNKS };
    s->set_count = 1;
    for (unsigned down = 0; down < 1u << NODES; down += 5) {
        for (unsigned i = 0; i < NODES; i++)
            store_mem_set_down(f->rig->stores[i], (down >> i & 1) != 0);
        assert_int_equal(census_from_sums(s, &f->rig->set, none, &c, &doubt), 0);
        (void)walk(f);
        assert_true(c.degraded >= f->tally.census.degraded + f->tally.census.lost);
        assert_true(doubt.lost_max >= f->tally.census.lost);
        assert_true(c.tolerates.disks <= f->tally.census.tolerates.disks);
        assert_true(c.tolerates.machines <= f->tally.census.tolerates.machines);
        assert_true(down != 0 || (c.degraded == 0 && c.tolerates.disks == 2));
    }
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(the_sums_agree_with_a_survey_whichever_nodes_are_down),
        TEST(uploads_damage_and_a_node_that_is_down_need_no_survey),
        TEST(no_loss_is_reported_while_a_node_is_unheard),
        TEST(a_node_with_too_few_fragments_is_reported_at_once),
        TEST(garbage_hides_no_loss_on_a_node_that_was_restarted),
        TEST(a_survey_finds_and_describes_chunks_that_several_nodes_have_lost),
        TEST(a_report_gets_the_result_of_a_survey_that_fits_into_one_slice),
        TEST(the_survey_of_the_repair_gives_the_count_too),
        TEST(chunks_without_a_set_are_judged_on_the_safe_side),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
