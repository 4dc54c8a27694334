/* heal_files: scheme changes, rebalancing and gathering work file by file, and cost what changes.
 */
#include "meta/repair/heal_state.h"
#include "tests/support/heal_rig.h"
#include "tests/support/store_mem.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#define FILES  40
#define CHUNKS 4 /* of each */

static struct hrig_file files[FILES];

static int setup(void **state)
{
    struct heal_rig *r = hrig_new(5);
    const uint64_t dir = hrig_mkdir(r, NS_INO_ROOT, "videos");

    for (unsigned i = 0; i < FILES; i++) {
        char name[16];

        snprintf(name, sizeof(name), "video%u", i);
        files[i] = hrig_put(r, dir, name, CHUNKS, 1, 1);
    }
    hrig_count(r);
    *state = r;
    return 0;
}

static int teardown(void **state)
{
    hrig_free(*state);
    return 0;
}

static bool are_all_stored_as(struct heal_rig *r, const char *form)
{
    for (unsigned i = 0; i < FILES; i++)
        if (!hrig_is_stored_as(r, &files[i], form))
            return false;
    return true;
}

static void a_scheme_change_reads_each_register_three_times(void **state)
{
    struct heal_rig *r = *state;

    hrig_start(r);
    hrig_await_audited(r);
    r->registers_read = 0;
    hrig_set_form(r, NS_INO_ROOT, "replicate:3");
    HRIG_AWAIT(r, r->report.recoded == FILES * CHUNKS && hrig_is_idle(r));
    assert_true(are_all_stored_as(r, "replicate:3"));
    assert_in_range(r->registers_read, 1, FILES * (3 * CHUNKS + 2));
    for (unsigned i = 0; i < FILES; i++)
        assert_true(hrig_is_on_one_set(r, &files[i]));
}

static void a_setting_that_changed_while_nothing_ran_is_applied(void **state)
{
    struct heal_rig *r = *state;

    hrig_start(r);
    hrig_await_audited(r);
    hrig_stop(r);
    hrig_set_form(r, files[7].ino, "replicate:3");
    hrig_start(r);
    HRIG_AWAIT(r, r->report.recoded == CHUNKS && hrig_is_idle(r));
    assert_true(hrig_is_stored_as(r, &files[7], "replicate:3"));
}

static void a_new_file_below_a_setting_costs_only_its_own_reads(void **state)
{
    struct heal_rig *r = *state;
    struct hrig_file file;
    uint64_t looks;

    hrig_set_form(r, NS_INO_ROOT, "replicate:3");
    hrig_start(r);
    hrig_await_audited(r);
    r->registers_read = r->requests[META_READDIR] = r->requests[META_SCAN] = 0;
    looks = r->requests[META_STATS];
    HRIG_AWAIT(r, r->requests[META_STATS] > looks + 5);
    assert_int_equal(r->registers_read, 0);
    file = hrig_put(r, NS_INO_ROOT, "new", CHUNKS, 1, 1);
    HRIG_AWAIT(r, hrig_is_stored_as(r, &file, "replicate:3") && hrig_is_idle(r));
    assert_in_range(r->registers_read, 1, 3 * (3 * CHUNKS + 2));
    assert_int_equal(r->requests[META_READDIR] + r->requests[META_SCAN], 0);
}

static void rename_to(struct heal_rig *r, uint64_t from, const char *name, uint64_t to)
{
    const struct ns_entry e = { .kind = NS_E_RENAME,
                                .parent = from,
                                .name = name,
                                .name_len = strlen(name),
                                .new_parent = to,
                                .new_name = name,
                                .new_name_len = strlen(name) };

    assert_int_equal(crig_change(r->f, &e, NULL), 0);
}

static void a_folder_that_is_moved_gets_the_setting_of_its_new_place(void **state)
{
    struct heal_rig *r = *state;
    const uint64_t loved = hrig_mkdir(r, NS_INO_ROOT, "loved");

    hrig_set_form(r, loved, "replicate:3");
    hrig_start(r);
    hrig_await_audited(r);
    rename_to(r, NS_INO_ROOT, "videos", loved);
    HRIG_AWAIT(r, are_all_stored_as(r, "replicate:3"));
    rename_to(r, loved, "videos", NS_INO_ROOT);
    HRIG_AWAIT(r, are_all_stored_as(r, "rs:3+2"));
}

static void link_to(struct heal_rig *r, uint64_t ino, uint64_t dir)
{
    const struct ns_entry e = {
        .kind = NS_E_LINK, .ino = ino, .parent = dir, .name = "link", .name_len = 4
    };

    assert_int_equal(crig_change(r->f, &e, NULL), 0);
}

static void of_several_hard_links_the_one_with_most_parity_counts(void **state)
{
    struct heal_rig *r = *state;
    const uint64_t more = hrig_mkdir(r, NS_INO_ROOT, "more"),
                   less = hrig_mkdir(r, NS_INO_ROOT, "less");

    hrig_set_form(r, more, "replicate:4");
    hrig_set_form(r, less, "replicate:3");
    hrig_start(r);
    hrig_await_audited(r);
    link_to(r, files[0].ino, more);
    HRIG_AWAIT(r, hrig_is_stored_as(r, &files[0], "replicate:4"));
    link_to(r, files[0].ino, less);
    hrig_set_form(r, files[1].ino, "replicate:3");
    HRIG_AWAIT(r, hrig_is_stored_as(r, &files[1], "replicate:3") && hrig_is_idle(r));
    assert_true(hrig_is_stored_as(r, &files[0], "replicate:4"));
}

static void assert_even(struct heal_rig *r, unsigned first, unsigned count)
{
    const unsigned share = FILES * CHUNKS * 5 / count;

    for (unsigned i = first; i < first + count; i++) {
        struct store_health h;

        store_set_health(&r->f->set, i, &h);
        assert_in_range(h.fragments, share - 2 * CHUNKS, share + 2 * CHUNKS);
    }
    for (unsigned i = 0; i < FILES; i++)
        assert_true(hrig_is_on_one_set(r, &files[i]) && crig_is_whole(r->f, &files[i].chunks[0]));
}

static void a_new_store_fills_up_after_the_repairs(void **state)
{
    struct heal_rig *r = *state;

    r->config.balance_bytes = 1;
    store_mem_set_down(r->f->stores[0], true);
    hrig_start(r);
    HRIG_AWAIT(r, r->report.waiting == FILES * CHUNKS);
    crig_add_node(r->f);
    crig_add_node(r->f);
    HRIG_AWAIT(r, r->report.moved > 0 && hrig_is_idle(r));
    assert_even(r, 1, 6);
}

static void a_new_store_fills_up_although_no_repair_writes_anything(void **state)
{
    struct heal_rig *r = *state;

    for (uint8_t i = 0; i < 3; i++) /* too many to repair it */
        assert_int_equal(
            store_mem_damage(r->f->stores[i], &(struct frag_key){ files[39].chunks[3], i, 1 }), 0);
    r->config.balance_bytes = 1;
    crig_add_node(r->f);
    hrig_start(r);
    HRIG_AWAIT(r, r->report.moved > 0 && hrig_is_idle(r));
    assert_in_range(r->report.moved, FILES * CHUNKS * 5 / 6 - 2 * CHUNKS, FILES * CHUNKS);
}

static void rebalancing_continues_after_a_restart(void **state)
{
    struct heal_rig *r = *state;

    r->config.balance_bytes = 1;
    hrig_start(r);
    hrig_await_audited(r);
    crig_add_node(r->f);
    HRIG_AWAIT(r, r->report.moved > 0);
    hrig_start(r);
    HRIG_AWAIT(r, hrig_is_idle(r));
    assert_even(r, 0, 6);
}

/* A crash during a move leaves such fragments, until the garbage collector finds them. */
static void unreferenced_fragments_do_not_fill_a_new_store(void **state)
{
    const unsigned orphans = 4, share = FILES * CHUNKS * 5 / 6;
    struct heal_rig *r = *state;
    struct store_health h;

    crig_add_node(r->f);
    crig_open_session(r->f, orphans);
    for (unsigned i = 0; i < orphans; i++) {
        const struct vs_id id = crig_fresh(r->f, VS_ID_CHUNK);

        crig_put_frag(r->f, 5, &id, 0, 1); /* as large as 30 fragments of the files */
    }
    r->config.balance_bytes = 1;
    hrig_start(r);
    HRIG_AWAIT(r, r->report.moved > 0 && hrig_is_idle(r));
    store_set_health(&r->f->set, 5, &h);
    assert_in_range(h.fragments - orphans, share - 2 * CHUNKS, share + 2 * CHUNKS);
}

static _Atomic int64_t days;

static int64_t later_ns(const struct vs_clock *c)
{
    (void)c;
    return (20000 + days) * 86400 * VS_NS_PER_S;
}

static void a_scattered_file_is_gathered_within_the_daily_budget(void **state)
{
    const struct vs_clock clock = { vs_clock_system.now_ns, later_ns };
    struct heal_rig *r = *state;
    struct hrig_file file;
    uint64_t left;

    crig_add_node(r->f);
    crig_add_node(r->f);
    file = hrig_put(r, NS_INO_ROOT, "old", 30, 1, 3); /* 20 chunks move all 500 bytes */
    hrig_set_rule(r, "day_bytes", "4000");
    r->config.clock = &clock;
    hrig_start(r);
    for (left = 20; left > 0; days++) {
        left -= left < 6 ? left : 6; /* three quarters of the budget */
        HRIG_AWAIT(r, r->report.gathered == 20 - left && r->report.gather_due == left &&
                          !r->report.is_auditing);
    }
    assert_true(hrig_is_on_one_set(r, &file));
    assert_int_equal(r->report.gathered_bytes, 20 * 500);
    hrig_stop(r);
}

#define FILES_TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        FILES_TEST(a_scheme_change_reads_each_register_three_times),
        FILES_TEST(a_setting_that_changed_while_nothing_ran_is_applied),
        FILES_TEST(a_new_file_below_a_setting_costs_only_its_own_reads),
        FILES_TEST(a_folder_that_is_moved_gets_the_setting_of_its_new_place),
        FILES_TEST(of_several_hard_links_the_one_with_most_parity_counts),
        FILES_TEST(a_new_store_fills_up_after_the_repairs),
        FILES_TEST(a_new_store_fills_up_although_no_repair_writes_anything),
        FILES_TEST(rebalancing_continues_after_a_restart),
        FILES_TEST(unreferenced_fragments_do_not_fill_a_new_store),
        FILES_TEST(a_scattered_file_is_gathered_within_the_daily_budget),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
