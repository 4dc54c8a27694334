/* heal: what is lost is made again without anybody asking. */
#include "common/base/err.h"
#include "meta/model/redundancy.h"
#include "meta/repair/heal.h"
#include "meta/tiering/heal_forms.h"
#include "meta/tiering/redundancy_config.h"
#include "tests/support/collect_rig.h"
#include "tests/support/store_mem.h"
#include "tests/support/store_sync.h"
#include "tests/support/store_twist.h"
#include "tests/support/timing.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include <cmocka.h>

#define CHUNKS  40
#define LOOK_NS (2 * VS_NS_PER_MS)

static const struct vs_redundancy rs32 = { VS_RED_RS, 3, 2 };

struct heal_rig {
    struct collect_rig *f;
    struct vs_exec *compute;
    struct heal *heal;
    struct vs_id chunk[CHUNKS];
    struct heal_config config;
    struct shared_node_set leftover;
};

static void leftover(void *arg, const struct node_set *entries)
{
    struct heal_rig *r = arg;

    for (unsigned i = 0; i < NODES_MAX; i++)
        if (node_set_has(entries, i))
            shared_node_set_add(&r->leftover, i);
}

static int setup(void **state)
{
    struct heal_rig *r = calloc(1, sizeof(*r));

    r->f = crig_new();
    while (r->f->set.count < 5)
        crig_add_node(r->f);
    assert_int_equal(vs_exec_start(&r->compute, "compute", 1), 0);
    crig_open_session(r->f, CHUNKS);
    for (unsigned i = 0; i < CHUNKS; i++)
        r->chunk[i] = crig_write_chunk(r->f, rs32, i, 1000 + i, 1);
    r->config = (struct heal_config){ .meta = r->f->meta,
                                      .stores = &r->f->set,
                                      .compute = r->compute,
                                      .clock = &vs_clock_system,
                                      .repair_after_ns = 1,
                                      .look_ns = LOOK_NS,
                                      .leftover = leftover,
                                      .arg = r };
    *state = r;
    return 0;
}

static int teardown(void **state)
{
    struct heal_rig *r = *state;

    heal_stop(r->heal);
    vs_exec_stop(r->compute);
    crig_free(r->f);
    free(r);
    return 0;
}

static void start(struct heal_rig *r)
{
    assert_int_equal(heal_start(&r->heal, &r->config), 0);
}

static unsigned whole(struct heal_rig *r)
{
    unsigned n = 0;

    for (unsigned i = 0; i < CHUNKS; i++)
        n += crig_is_whole(r->f, &r->chunk[i]);
    return n;
}

/* Wait until so many chunks were healed, and wait for a store, and nothing is due. */
static struct repair_report await(struct heal_rig *r, uint64_t healed, uint64_t waiting)
{
    int64_t until_ns = vs_now_ns(&vs_clock_system) + HANG_NS;
    struct repair_report s;

    for (;;) {
        heal_get_report(r->heal, &s);
        if (s.is_known && s.healed == healed && s.waiting == waiting && s.due + s.move_due == 0 &&
            !s.is_looking)
            return s;
        assert_true(vs_now_ns(&vs_clock_system) < until_ns);
        nanosleep(&(struct timespec){ .tv_nsec = LOOK_NS }, NULL);
    }
}

static void a_lost_store_waits_for_a_new_one_which_is_then_filled(void **state)
{
    struct heal_rig *r = *state;

    store_mem_set_down(r->f->stores[2], true);
    start(r);
    await(r, 0, CHUNKS); /* five domains: no other store may have a second fragment */
    crig_add_node(r->f);
    await(r, CHUNKS, 0);
    assert_int_equal(whole(r), CHUNKS);
    assert_int_equal(r->leftover.word[0], 1 << 2);
}

static void the_last_of_1024_stores_is_repaired_from_the_others(void **state)
{
    struct heal_rig *r = *state;
    struct node_set leftovers;

    while (r->f->set.count < NODES_MAX)
        crig_add_node(r->f);
    crig_open_session(r->f, 1);
    r->chunk[0] = crig_write_chunk(r->f, rs32, 0, 1000, NODES_MAX - 4);
    store_mem_set_down(r->f->stores[NODES_MAX - 1], true);
    start(r);
    await(r, 1, 0);
    assert_int_equal(whole(r), CHUNKS);
    leftovers = shared_node_set_load(&r->leftover);
    assert_true(node_set_has(&leftovers, NODES_MAX - 1) && !node_set_has(&leftovers, 63));
}

static void an_emptied_store_is_filled_again(void **state)
{
    struct heal_rig *r = *state;
    struct chunk_store *empty;
    struct repair_report s;

    start(r);
    await(r, 0, 0);
    assert_int_equal(store_mem_new(&empty, r->f->store_exec), 0);
    assert_int_equal(store_set_replace(&r->f->set, 1, empty, "/new"), 0);
    r->f->stores[1] = empty;
    s = await(r, CHUNKS, 0);
    assert_int_equal(s.read_bytes, 3 * s.written_bytes);
    assert_int_equal(whole(r), CHUNKS);
    assert_int_equal(crig_place(r->f, &r->chunk[0]).generation, 1);
}

static void a_reader_s_report_is_followed_at_once(void **state)
{
    struct heal_rig *r = *state;
    struct frag_key key = { r->chunk[7], 0, 1 };

    start(r);
    await(r, 0, 0);
    assert_int_equal(store_mem_flip(r->f->stores[0], &key, 0), 0);
    bad_frags_add(&r->f->set.bad_frags,
                  &(struct bad_frag){ .key = key, .node = 1, .status = -VS_ECORRUPT });
    await(r, 1, 0);
    assert_int_equal(whole(r), CHUNKS);
}

static void what_a_scrub_finds_is_healed(void **state)
{
    struct heal_rig *r = *state;

    assert_int_equal(store_mem_damage(r->f->stores[0], &(struct frag_key){ r->chunk[3], 0, 1 }), 0);
    start(r);
    await(r, 1, 0); /* found before the start */
    for (unsigned i = 10; i < 20; i++)
        assert_int_equal(store_mem_damage(r->f->stores[1], &(struct frag_key){ r->chunk[i], 1, 1 }),
                         0);
    await(r, 11, 0);
    assert_int_equal(whole(r), CHUNKS);
    assert_int_equal(crig_place(r->f, &r->chunk[3]).generation, 1);
}

static void a_store_is_emptied(void **state)
{
    struct heal_rig *r = *state;
    uint32_t count;
    struct frag_key key, first = { 0 };

    crig_add_node(r->f);
    start(r);
    await(r, 0, 0);
    atomic_store(&r->f->set.entries[4].takes, STORE_TAKES_NOTHING);
    await(r, CHUNKS, 0);
    assert_int_equal(whole(r), CHUNKS);
    assert_int_equal(
        sync_list(&(struct sync_store){ .s = r->f->stores[4] }, &first, &key, 1, &count), 0);
    assert_int_equal(count, 0);
}

static unsigned held_by(struct heal_rig *r, unsigned entry)
{
    struct store_health h;

    store_set_health(&r->f->set, entry, &h);
    return (unsigned)h.fragments;
}

static void fragments_that_came_into_one_domain_are_parted(void **state)
{
    struct heal_rig *r = *state;

    for (unsigned i = 3; i < 5; i++) /* as when two disks are put into one machine */
        r->f->set.entries[i].domain = 9;
    crig_add_node(r->f);
    start(r);
    await(r, CHUNKS, 0);
    assert_int_equal(whole(r), CHUNKS);
    assert_int_equal(held_by(r, 3) + held_by(r, 4), CHUNKS);
    assert_int_equal(held_by(r, 5), CHUNKS);
}

/* Wait until so many chunks were recoded since the start, and `due` others wait for the budget. */
static void await_recodes(struct heal_rig *r, uint64_t recoded, uint64_t due)
{
    int64_t until_ns = vs_now_ns(&vs_clock_system) + HANG_NS;
    struct repair_report s;

    for (;;) {
        heal_get_report(r->heal, &s);
        if (s.recoded == recoded && s.recode_due == due && !s.is_looking)
            return;
        assert_true(vs_now_ns(&vs_clock_system) < until_ns);
        nanosleep(&(struct timespec){ .tv_nsec = LOOK_NS }, NULL);
    }
}

/* Set a form, as its owner does. */
static void set_form(struct heal_rig *r, uint64_t ino, const char *form, uint64_t recoded)
{
    struct ns_entry e = { .kind = NS_E_SETXATTR,
                          .ino = ino,
                          .name = REDUNDANCY_XATTR,
                          .name_len = strlen(REDUNDANCY_XATTR),
                          .value = form,
                          .value_len = strlen(form) };

    assert_int_equal(crig_change(r->f, &e, NULL), 0);
    await_recodes(r, recoded, 0);
}

static void assert_film(struct heal_rig *r, const struct rig_file *film, const char *form)
{
    for (unsigned i = 0; i < 4; i++) {
        struct place_value v = crig_place(r->f, &film->chunks[i]);
        char text[24];

        vs_redundancy_to_text(&v.red, text);
        assert_string_equal(text, form);
        assert_true(crig_is_whole(r->f, &film->chunks[i]));
    }
}

static struct rig_file put_film(struct heal_rig *r)
{
    struct rig_file film;

    crig_open_session(r->f, 16);
    for (unsigned i = 0; i < 4; i++)
        film.chunks[i] = crig_write_chunk(r->f, rs32, i, CRIG_CHUNK_BYTES, 1);
    crig_link_file(r->f, &film, 4, rs32);
    return film;
}

static void a_file_that_is_watched_much_gets_copies(void **state)
{
    struct heal_rig *r = *state;
    struct rig_file film = put_film(r);
    struct views_item item = { .ino = film.ino, .count = 1100, .report = film.segment };
    struct ns_entry e = { .kind = NS_E_VIEWS,
                          .now = { .s = vs_real_ns(&vs_clock_system) / VS_NS_PER_S } };
    struct vs_buf report = { 0 };

    start(r);
    await(r, 0, 0);
    assert_int_equal(views_report_encode(&item, 1, &report), 0);
    e.value = report.data;
    e.value_len = report.len;
    assert_int_equal(crig_change(r->f, &e, NULL), 0);
    vs_buf_close(&report);
    await_recodes(r, 4, 0);
    assert_film(r, &film, "replicate:3");
    assert_int_equal(whole(r), CHUNKS);
}

static void a_file_gets_the_form_set_for_it_or_for_its_folder(void **state)
{
    struct heal_rig *r = *state;
    struct rig_file film = put_film(r);

    start(r);
    await(r, 0, 0);
    set_form(r, NS_INO_ROOT, "replicate:3", 4);
    assert_film(r, &film, "replicate:3");
    set_form(r, film.ino, "rs:2+2", 8); /* the nearest one counts */
    assert_film(r, &film, "rs:2+2");
    set_form(r, film.ino, "auto", 12);
    assert_film(r, &film, "replicate:3");
    set_form(r, NS_INO_ROOT, "auto", 16);
    assert_film(r, &film, "rs:3+2");
    assert_int_equal(whole(r), CHUNKS); /* those of no file keep their form */
    assert_int_equal(crig_place(r->f, &r->chunk[0]).generation, 1);
}

/* Change a setting of the store, and wait until so many chunks were recoded since the start. */
static void set_rule(struct heal_rig *r, const char *name, const char *value, uint64_t recoded,
                     uint64_t due)
{
    struct vs_json *changes = vs_json_object();
    const struct redundancy_domains domains = { .of = { 5, 5, 0 } };
    char why[VS_WHY_BYTES];
    struct redundancy_rules rules;

    vs_json_set_text(changes, name, value);
    assert_int_equal(
        redundancy_config_change(r->f->meta, &vs_clock_system, changes, &domains, &rules, why), 0);
    vs_json_free(changes);
    await_recodes(r, recoded, due);
}

static void the_settings_of_the_store_decide(void **state)
{
    struct heal_rig *r = *state;
    struct rig_file film = put_film(r);

    start(r);
    await(r, 0, 0);
    set_rule(r, "cold", "rs:2+2", 4, 0);
    assert_film(r, &film, "rs:2+2");
    /* Chunks of an upload that goes on are in no file yet, so nobody knows their form. */
    assert_int_equal(crig_place(r->f, &r->chunk[0]).generation, 1);
    set_rule(r, "day_bytes", "1", 4, 0);
    set_rule(r, "cold", "auto", 4, 4); /* the day's limit is reached */
    assert_film(r, &film, "rs:2+2");
    set_rule(r, "day_bytes", "1T", 8, 0);
    assert_film(r, &film, "rs:3+2");
    assert_int_equal(whole(r), CHUNKS);
}

/* No node changes its state in these tests, so nothing starts a check of all chunks. */
static void a_weak_chunk_is_repaired_while_its_upload_is_open(void **state)
{
    struct heal_rig *r = *state;
    const struct vs_redundancy two_copies = { VS_RED_REPLICATE, 1, 1 };
    struct vs_id id;

    start(r);
    await(r, 0, 0);
    crig_open_session(r->f, 1);
    id = crig_write_chunk(r->f, two_copies, 1, CRIG_CHUNK_BYTES, 1);
    await(r, 1, 0);
    assert_int_equal(crig_place(r->f, &id).red.k, 3);
    assert_true(crig_is_whole(r->f, &id));
}

static void short_chunks_get_all_fragments_when_their_upload_has_finished(void **state)
{
    struct heal_rig *r = *state;
    const struct vs_redundancy rs22 = { VS_RED_RS, 2, 2 };
    struct rig_file film;

    /* The first check of all chunks sees two of them, which are in no file yet. */
    crig_open_session(r->f, 16);
    for (unsigned i = 0; i < 4; i++) {
        if (i == 2) {
            start(r);
            await(r, 0, 0);
        }
        film.chunks[i] = crig_write_chunk(r->f, rs22, i, CRIG_CHUNK_BYTES, 1);
    }
    crig_link_file(r->f, &film, 4, rs22);
    await_recodes(r, 4, 0);
    assert_film(r, &film, "rs:3+2");
}

/* A process that is killed again and again while it recodes. */
static void restarts_do_not_lift_the_limit_of_a_day(void **state)
{
    struct heal_rig *r = *state;
    unsigned starts = 0;
    bool may_recode = true;

    while (may_recode && starts < 100) {
        struct heal_forms f = { .meta = r->f->meta, .clock = &vs_clock_system, .look_ns = 1 };
        uint64_t bytes;

        assert_true(heal_forms_update(&f));
        assert_int_equal(heal_forms_reserve(&f, &bytes), 0);
        may_recode = bytes > 0;
        heal_forms_close(&f);
        starts += may_recode;
    }
    assert_int_equal(starts, 64);
}

#define HEAL_TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

static void report_machine(void *arg, struct store_health *h)
{
    h->machine = *(const uint64_t *)arg;
}

static void await_machines_tolerated(struct heal_rig *r, unsigned machines)
{
    int64_t until_ns = vs_now_ns(&vs_clock_system) + HANG_NS;
    struct repair_report s;

    for (heal_get_report(r->heal, &s); !s.tolerates.is_known || s.tolerates.machines != machines;
         heal_get_report(r->heal, &s)) {
        assert_true(vs_now_ns(&vs_clock_system) < until_ns);
        nanosleep(&(struct timespec){ .tv_nsec = LOOK_NS }, NULL);
    }
}

/* Its writer could not reach a machine that the repair sees all the time. */
static void a_new_chunk_that_crowds_a_machine_is_spread_and_counted_again(void **state)
{
    static uint64_t machines[] = { 3, 1, 1, 2, 2, 1 };
    struct heal_rig *r = *state;
    struct vs_id id;

    crig_add_node(r->f);
    for (unsigned i = 0; i < 6; i++)
        store_twist_set(store_twist_entry(&r->f->set, i),
                        &(struct store_twist){ .arg = &machines[i], .healthy = report_machine });
    r->config.counts_tolerance = true;
    start(r);
    await(r, 0, 0);
    await_machines_tolerated(r, 1);
    crig_open_session(r->f, 1);
    id = crig_write_chunk(r->f, rs32, 1, CRIG_CHUNK_BYTES, 2);
    await(r, 1, 0);
    assert_int_equal(crig_place(r->f, &id).frag[4].node, 1);
    await_machines_tolerated(r, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        HEAL_TEST(a_lost_store_waits_for_a_new_one_which_is_then_filled),
        HEAL_TEST(the_last_of_1024_stores_is_repaired_from_the_others),
        HEAL_TEST(an_emptied_store_is_filled_again),
        HEAL_TEST(a_reader_s_report_is_followed_at_once),
        HEAL_TEST(what_a_scrub_finds_is_healed),
        HEAL_TEST(a_store_is_emptied),
        HEAL_TEST(fragments_that_came_into_one_domain_are_parted),
        HEAL_TEST(a_file_that_is_watched_much_gets_copies),
        HEAL_TEST(the_settings_of_the_store_decide),
        HEAL_TEST(a_weak_chunk_is_repaired_while_its_upload_is_open),
        HEAL_TEST(short_chunks_get_all_fragments_when_their_upload_has_finished),
        HEAL_TEST(restarts_do_not_lift_the_limit_of_a_day),
        HEAL_TEST(a_file_gets_the_form_set_for_it_or_for_its_folder),
        cmocka_unit_test_setup_teardown(
            a_new_chunk_that_crowds_a_machine_is_spread_and_counted_again, setup, teardown),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
