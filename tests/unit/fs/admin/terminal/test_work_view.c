/* When background work counts as complete or blocked, and how it is shown. */
#include "fs/admin/terminal/work_view.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

/* Make a status with the node n1. Single quotes stand for double ones. */
static struct vs_json *status_of(const char *repair, const char *node)
{
    struct vs_json *j;
    char text[512];

    snprintf(text, sizeof(text), "{'repair':{'state':'idle',%s},'nodes':[{'id':'n1',%s}]}", repair,
             node);
    for (char *c = text; (c = strchr(c, '\'')) != NULL;)
        *c = '"';
    assert_int_equal(vs_json_parse_report(text, strlen(text), &j), 0);
    return j;
}

static enum work_state step(struct work *w, uint64_t s, const char *repair, const char *node)
{
    struct vs_json *j = status_of(repair, node);
    enum work_state state = work_step(w, j, s * 1000);

    vs_json_free(j);
    return state;
}

#define FRESH "'settings_age_ms':500"
#define UP    "'state':'up','fragments':3"
#define DRAIN "'state':'draining','fragments':3"

static void a_drain_is_complete_only_when_the_node_reports_no_fragments(void **state)
{
    struct work w = { .kind = WORK_DRAIN, .node = "n1" };

    (void)state;
    assert_int_equal(step(&w, 0, FRESH, DRAIN), WORK_RUNNING);
    assert_int_equal(step(&w, 1, FRESH, "'state':'draining'"), WORK_RUNNING);
    assert_int_equal(step(&w, 2, FRESH, "'state':'down','fragments':0"), WORK_RUNNING);
    assert_int_equal(step(&w, 3, FRESH, "'state':'draining','fragments':0"), WORK_COMPLETE);
}

static void a_lasting_obstacle_or_a_stall_ends_the_wait(void **state)
{
    struct work w = { .kind = WORK_DRAIN, .node = "n1" }, stalled = w;

    (void)state;
    assert_int_equal(step(&w, 0, FRESH ",'chunks_blocked':3", DRAIN), WORK_RUNNING);
    assert_int_equal(step(&w, WORK_OBSTACLE_S, FRESH ",'chunks_blocked':3", DRAIN), WORK_BLOCKED);
    assert_non_null(strstr(w.obstacle, "no spare disk"));
    assert_int_equal(step(&stalled, 0, FRESH ",'chunks_due':3", DRAIN), WORK_RUNNING);
    assert_int_equal(step(&stalled, WORK_STALL_S, FRESH ",'chunks_due':3", DRAIN), WORK_BLOCKED);
}

static void an_idle_repair_proves_nothing_until_it_has_seen_the_change(void **state)
{
    (void)state;
    for (enum work_kind kind = WORK_REPLACE; kind <= WORK_RECODE; kind++) {
        struct work w = { .kind = kind, .node = "n1" };

        assert_int_equal(step(&w, 5, "'settings_age_ms':6000", UP), WORK_RUNNING);
        assert_int_equal(step(&w, 6, "'chunks_due':0", UP), WORK_RUNNING);
        assert_int_equal(step(&w, 7, FRESH ",'chunks_failed':1,'recode_stuck_files':1", UP),
                         WORK_RUNNING);
        assert_int_equal(step(&w, 8, FRESH, UP), WORK_COMPLETE);
    }
}

static void the_daily_limit_blocks_a_conversion(void **state)
{
    struct work w = { .kind = WORK_RECODE };

    (void)state;
    assert_int_equal(
        step(&w, WORK_OBSTACLE_S, FRESH ",'chunks_to_recode':4,'recode_postponed':true", UP),
        WORK_BLOCKED);
    assert_non_null(strstr(w.obstacle, "day_bytes"));
}

static void metadata_that_is_behind_ends_the_wait_and_names_the_hold(void **state)
{
    const char *const repair = FRESH ",'chunks_due':3,'deletion_hold':true,'fence':'behind'";
    struct work w = { .kind = WORK_DRAIN, .node = "n1" };

    (void)state;
    assert_int_equal(step(&w, 0, repair, DRAIN), WORK_RUNNING);
    assert_int_equal(step(&w, WORK_OBSTACLE_S, repair, DRAIN), WORK_BLOCKED);
    assert_true(w.is_held);
    assert_non_null(strstr(w.obstacle, "deletion hold"));
}

static void a_scrub_is_complete_only_after_a_new_pass(void **state)
{
    struct vs_json *before = status_of(FRESH, UP ",'verified_s':7");
    struct work w = { .kind = WORK_SCRUB, .before = before, .asked = vs_json_get(before, "nodes") };

    (void)state;
    assert_int_equal(step(&w, 0, FRESH, UP ",'verified_s':7"), WORK_RUNNING);
    assert_int_equal(step(&w, 1, FRESH, UP ",'scrub_percent':20"), WORK_RUNNING);
    assert_int_equal(step(&w, 100, FRESH, UP ",'scrub_percent':40"), WORK_RUNNING);
    assert_in_range(w.left_s, 300, 301);
    assert_int_equal(step(&w, 200, FRESH, UP ",'verified_s':9,'scrub_found':2"), WORK_COMPLETE);
    assert_int_equal(w.damaged, 2);
    vs_json_free(before);
}

static void status_shows_the_bar_and_the_time_left(void **state)
{
    static const char expected[] = "  drain n1  [######----]  60 %  40 chunks to go, 1:05 left\n";
    struct vs_json *j = status_of("'chunks_due':40,'chunks_done':60,'seconds_left':65", DRAIN);
    struct lines l = { .width = 0 };

    (void)state;
    work_view_status(&l, j, "");
    assert_int_equal(l.text.len, strlen(expected));
    assert_memory_equal(l.text.data, expected, l.text.len);
    vs_buf_close(&l.text);
    vs_json_free(j);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_drain_is_complete_only_when_the_node_reports_no_fragments),
        cmocka_unit_test(a_lasting_obstacle_or_a_stall_ends_the_wait),
        cmocka_unit_test(an_idle_repair_proves_nothing_until_it_has_seen_the_change),
        cmocka_unit_test(the_daily_limit_blocks_a_conversion),
        cmocka_unit_test(metadata_that_is_behind_ends_the_wait_and_names_the_hold),
        cmocka_unit_test(a_scrub_is_complete_only_after_a_new_pass),
        cmocka_unit_test(status_shows_the_bar_and_the_time_left),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
