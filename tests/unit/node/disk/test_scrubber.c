/* Scrub in the background: passes, newest first, at its pace, across restarts; it finds what rots
 * beside the files as well. */
#include "common/base/assert.h"
#include "common/base/err.h"
#include "common/base/rand.h"
#include "node/disk/format_state.h"
#include "node/disk/impl.h"
#include "tests/support/await.h"
#include "tests/support/sb_rig.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include <cmocka.h>

#define FRAG     100000u
#define PERIOD_S 1000

static int64_t hand_ns;

static int64_t hand_now(const struct vs_clock *c)
{
    (void)c;
    return hand_ns;
}

static const struct vs_clock hand = { hand_now, hand_now };

static int setup(void **state)
{
    int r = sb_rig_setup_sim(state);
    struct sb_rig *rig = *state;

    hand_ns = 5000 * VS_NS_PER_S;
    rig->config.clock = &hand;
    rig->config.scrub_period_s = PERIOD_S;
    return r;
}

static struct sb_scrub_progress progress(struct sb_rig *rig)
{
    struct sb_scrub_progress p;

    sb_store_scrub_progress(rig->ss.s, &p);
    return p;
}

/* Fragments first .. last - 1, about ten to a file. */
static void put_all(struct sb_rig *rig, uint64_t first, uint64_t last)
{
    for (uint64_t n = first; n < last; n++)
        assert_int_equal(sb_rig_put(rig, n, FRAG), 0);
}

/* A bit of the payload of the first record of a file. */
static void rot(struct sb_rig *rig, uint64_t sb)
{
    char name[SB_NAME_BYTES];

    sb_name(sb, name);
    sb_rig_flip(rig, name, SB_RECORDS_OFFSET + SB_BLOCK_BYTES + 7, 1);
}

/* Steps until the pass has ended; their number. */
static unsigned run_pass(struct sb_rig *rig)
{
    unsigned steps = 0;

    while (sb_store_scrub_step(rig->ss.s) == 1)
        assert_true(++steps < 1000);
    assert_false(progress(rig).running);
    return steps;
}

static void a_pass_reads_every_file_once_and_the_next_comes_when_it_is_due(void **state)
{
    struct sb_rig *rig = *state;
    struct sb_scrub_progress p;
    unsigned files;

    assert_int_equal(sb_rig_open(rig), 0);
    assert_int_equal(sb_store_scrub_step(rig->ss.s), 0); /* nothing there */
    put_all(rig, 0, 45);
    files = sb_rig_files(rig, "sb-", NULL);
    assert_true(files > 3);
    assert_int_equal(sb_store_scrub_step(rig->ss.s), 1);
    p = progress(rig);
    assert_true(p.running && p.pass == 1 && p.ended_ns == 0);
    assert_in_range(p.done_bytes, 1, p.total_bytes - 1);
    assert_true(p.total_bytes >= 45 * FRAG);
    assert_int_equal(run_pass(rig), files - 1);
    p = progress(rig);
    assert_int_equal(p.done_bytes, p.total_bytes);
    assert_int_equal(p.ended_ns, hand_ns);
    assert_int_equal(p.found, 0);
    hand_ns += PERIOD_S * VS_NS_PER_S - 1;
    assert_int_equal(sb_store_scrub_step(rig->ss.s), 0);
    hand_ns++;
    assert_int_equal(run_pass(rig), files);
    assert_int_equal(progress(rig).pass, 2);
}

static void what_rots_is_found_by_a_pass(void **state)
{
    struct sb_rig *rig = *state;
    struct store_health h;

    assert_int_equal(sb_rig_open(rig), 0);
    put_all(rig, 0, 25);
    rot(rig, 1);
    rot(rig, 2);
    run_pass(rig);
    assert_int_equal(progress(rig).found, 2);
    assert_int_equal(sb_store_known_bad(rig->ss.s), 2);
    chunk_store_health(rig->ss.s, &h);
    assert_int_equal(h.corrupt_records, 2);
}

static void a_pass_goes_on_after_a_restart_where_it_was(void **state)
{
    struct sb_rig *rig = *state;
    unsigned files, steps = 0;

    assert_int_equal(sb_rig_open(rig), 0);
    put_all(rig, 0, 75);
    files = sb_rig_files(rig, "sb-", NULL);
    while (progress(rig).ended_ns == 0) { /* one file in each life */
        steps += (unsigned)sb_store_scrub_step(rig->ss.s);
        assert_int_equal(progress(rig).pass, 1);
        sb_rig_close(rig);
        assert_int_equal(sb_rig_open(rig), 0);
        assert_true(rig->recovery.clean);
        assert_true(steps <= files);
    }
    assert_int_equal(steps, files);
}

static void after_a_crash_what_is_new_comes_first_and_then_the_rest(void **state)
{
    struct sb_rig *rig = *state;
    uint64_t before;
    unsigned files;

    assert_int_equal(sb_rig_open(rig), 0);
    put_all(rig, 0, 75);
    assert_int_equal(sb_store_checkpoint(rig->ss.s), 0);
    files = sb_rig_files(rig, "sb-", NULL);
    for (unsigned i = 0; i < 3; i++)
        assert_int_equal(sb_store_scrub_step(rig->ss.s), 1);
    put_all(rig, 75, 95); /* in files that no checkpoint knows, and the end of one that it does */
    sb_rig_crash(rig);
    assert_int_equal(sb_rig_open(rig), 0);
    rot(rig, files + 1); /* new, and after the start that would have seen it */
    before = rig->recovery.files;
    assert_true(before > files);
    assert_int_equal(progress(rig).found, 0);
    for (unsigned i = 0; i <= before - files; i++)
        assert_int_equal(sb_store_scrub_step(rig->ss.s), 1);
    assert_int_equal(progress(rig).found, 1); /* found by the first steps */
    assert_int_equal(progress(rig).pass, 1);
    assert_int_equal(run_pass(rig), files - 3); /* and the pass went on where it had been */
    sb_rig_close(rig);
    assert_int_equal(sb_rig_open(rig), 0);
    assert_int_equal(sb_store_scrub_step(rig->ss.s), 0);
}

static void set_hour(int64_t day, int64_t hour)
{
    hand_ns = (day * 24 + hour) * 3600 * VS_NS_PER_S;
}

/* A store with a window from 23:00 to 02:00 whose first pass ended at noon of day 0. Returns the
 * number of its files. */
static unsigned open_with_window(struct sb_rig *rig)
{
    assert_int_equal(setenv("TZ", "UTC", 1), 0);
    tzset();
    assert_int_equal(scrub_window_parse("23:00-02:00", &rig->config.scrub_window), 0);
    set_hour(0, 12);
    assert_int_equal(sb_rig_open(rig), 0);
    put_all(rig, 0, 45);
    return run_pass(rig);
}

static void a_pass_pauses_outside_the_window_and_resumes_in_the_next(void **state)
{
    struct sb_rig *rig = *state;
    unsigned files = open_with_window(rig);
    uint64_t read_bytes;

    assert_true(files > 3);
    set_hour(0, 22); /* the pass is due */
    assert_int_equal(sb_store_scrub_step(rig->ss.s), 0);
    assert_int_equal(progress(rig).pass, 1);
    set_hour(0, 23);
    assert_int_equal(sb_store_scrub_step(rig->ss.s), 1);
    set_hour(1, 1);
    assert_int_equal(sb_store_scrub_step(rig->ss.s), 1);
    read_bytes = progress(rig).read_bytes;
    set_hour(1, 2);
    assert_int_equal(sb_store_scrub_step(rig->ss.s), 0);
    assert_true(progress(rig).running && progress(rig).paused);
    assert_int_equal(progress(rig).read_bytes, read_bytes);
    sb_rig_close(rig);
    assert_int_equal(sb_rig_open(rig), 0);
    assert_int_equal(sb_store_scrub_step(rig->ss.s), 0);
    set_hour(1, 23);
    assert_int_equal(run_pass(rig), files - 2);
    assert_int_equal(progress(rig).pass, 2);
}

static struct store_health health(struct sb_rig *rig)
{
    struct store_health h;

    chunk_store_health(rig->ss.s, &h);
    return h;
}

/* Switch the machine on at noon of this day, for one step of the scrub. */
static int step_at_noon(struct sb_rig *rig, int64_t day)
{
    sb_rig_close(rig);
    set_hour(day, 12);
    assert_int_equal(sb_rig_open(rig), 0);
    return sb_store_scrub_step(rig->ss.s);
}

static void an_overdue_pass_runs_by_day(void **state)
{
    struct sb_rig *rig = *state;
    unsigned files;

    rig->config.scrub_period_s = 14 * 86400;
    files = open_with_window(rig);
    for (int64_t day = 1; day <= 21; day++)
        assert_int_equal(step_at_noon(rig, day), 0);
    assert_int_equal(step_at_noon(rig, 22), 1);
    assert_int_equal(run_pass(rig), files - 1);
    assert_int_equal(step_at_noon(rig, 22 + 14), 0);
    assert_int_equal(step_at_noon(rig, 1), 1); /* The clock was ahead. */
}

static void only_days_of_use_make_an_overdue_pass_a_problem(void **state)
{
    struct sb_rig *rig = *state;

    open_with_window(rig);
    put_all(rig, 45, 200);
    for (int64_t n = 1; n <= SCRUB_OVERDUE_DAYS_MAX; n++) {
        assert_int_equal(step_at_noon(rig, 200 * n), 1);
        assert_false(health(rig).is_scrub_overdue);
    }
    assert_int_equal(sb_store_scrub_step(rig->ss.s), 1);
    assert_false(health(rig).is_scrub_overdue);
    assert_int_equal(step_at_noon(rig, 200 * SCRUB_OVERDUE_DAYS_MAX + 1), 1);
    assert_true(health(rig).is_scrub_overdue);
    run_pass(rig);
    assert_false(health(rig).is_scrub_overdue);
    assert_int_equal(step_at_noon(rig, 4000), 1);
    assert_false(health(rig).is_scrub_overdue);
}

static void a_new_or_empty_node_is_not_overdue(void **state)
{
    struct sb_rig *rig = *state;

    assert_int_equal(sb_rig_open(rig), 0);
    for (int64_t day = 20000; day < 20000 + 2 * SCRUB_OVERDUE_DAYS_MAX; day++)
        assert_int_equal(step_at_noon(rig, day), 0);
    put_all(rig, 0, 25);
    assert_int_equal(sb_store_scrub_step(rig->ss.s), 1);
    assert_false(health(rig).is_scrub_overdue);
}

static void a_result_lasts_until_the_next_pass_has_ended(void **state)
{
    struct sb_rig *rig = *state;

    open_with_window(rig);
    rot(rig, 1);
    assert_int_equal(step_at_noon(rig, 100), 1);
    run_pass(rig);
    rot(rig, 1); /* The bit is right again. */
    assert_int_equal(step_at_noon(rig, 100), 0);
    assert_int_equal(health(rig).scrub_found, 1);
    assert_int_equal(step_at_noon(rig, 200), 1);
    assert_int_equal(step_at_noon(rig, 200), 1);
    assert_int_equal(health(rig).scrub_found, 1);
    run_pass(rig);
    assert_int_equal(health(rig).scrub_found, 0);
}

static void the_check_after_a_crash_does_not_wait_for_the_window(void **state)
{
    struct sb_rig *rig = *state;
    unsigned files = open_with_window(rig);

    assert_int_equal(sb_store_checkpoint(rig->ss.s), 0);
    set_hour(0, 23);
    assert_int_equal(sb_store_scrub_step(rig->ss.s), 1); /* the rest is next to the new files */
    set_hour(1, 12);
    put_all(rig, 45, 65);
    sb_rig_crash(rig);
    assert_int_equal(sb_rig_open(rig), 0);
    rot(rig, files + 1);
    rot(rig, 1);
    while (sb_store_scrub_step(rig->ss.s) == 1)
        continue;
    assert_int_equal(progress(rig).found, 1);
    assert_true(progress(rig).paused);
}

static void a_position_that_does_not_check_begins_a_pass_anew(void **state)
{
    struct sb_rig *rig = *state;
    unsigned files;

    assert_int_equal(sb_rig_open(rig), 0);
    put_all(rig, 0, 35);
    files = sb_rig_files(rig, "sb-", NULL);
    assert_int_equal(sb_store_scrub_step(rig->ss.s), 1);
    sb_rig_close(rig);
    sb_rig_flip(rig, SB_SCRUB_NAME, 40, 2);
    assert_int_equal(sb_rig_open(rig), 0);
    assert_int_equal(run_pass(rig), files);
}

static void no_room_for_the_position_is_no_harm(void **state)
{
    struct sb_rig *rig = *state;
    struct store_health h;

    assert_int_equal(sb_rig_open(rig), 0);
    put_all(rig, 0, 25);
    fault_io_fail_at(rig->sim, FAULT_IO_CREATE, 0, -ENOSPC, true);
    run_pass(rig);
    chunk_store_health(rig->ss.s, &h);
    assert_int_equal(h.state, STORE_UP);
    assert_int_equal(sb_rig_files(rig, SB_SCRUB_NAME, NULL), 0);
}

static int newest_one(void *arg, const char *name, uint64_t file_bytes)
{
    (void)file_bytes;
    if (strncmp(name, "idx-", 4) == 0 && strcmp(name, arg) > 0)
        snprintf(arg, 64, "%s", name);
    return 0;
}

/* The last two are good again after one pass, whichever of them rots, and so is store.id. */
static void rotten_checkpoints_and_identities_are_found_and_written_again(void **state)
{
    struct sb_rig *rig = *state;

    assert_int_equal(sb_rig_open(rig), 0);
    put_all(rig, 0, 15);
    for (unsigned round = 0; round < 4; round++) {
        char newest[64] = "";
        struct vs_io *io = sb_rig_io(rig);

        assert_int_equal(sb_store_checkpoint(rig->ss.s), 0);
        assert_int_equal(vs_io_list(io, newest_one, newest), 0);
        vs_io_free(io);
        if (round >= 2)
            assert_int_equal(sb_store_checkpoint(rig->ss.s), 0); /* now it is the older one */
        sb_rig_flip(rig, newest, 4200, 1);
        sb_rig_flip(rig, "store.id", round % 2 * 4096 + 30, 1);
        assert_int_equal(sb_store_scrub(rig->ss.s, NULL, NULL), 2);
        assert_int_equal(sb_store_scrub(rig->ss.s, NULL, NULL), 0);
        assert_int_equal(sb_rig_files(rig, "idx-", NULL), 2);
        assert_int_equal(sb_rig_put(rig, 100 + round, FRAG), 0); /* it is still up */
        hand_ns += PERIOD_S * VS_NS_PER_S;
    }
    sb_rig_crash(rig);
    assert_int_equal(sb_rig_open(rig), 0);
    assert_true(rig->recovery.from_checkpoint);
    for (uint64_t n = 0; n < 15; n++)
        assert_int_equal(sb_rig_check(rig, n, FRAG), 0);
}

/* ---- with its thread --------------------------------------------------------------------------
 */

static void it_reads_no_faster_than_it_may_and_a_stop_does_not_wait_for_it(void **state)
{
    struct sb_rig *rig = *state;
    int64_t began_ns, took_ns;

    rig->config.clock = &vs_clock_system;
    rig->config.file_bytes = 1u << 20;
    assert_int_equal(sb_rig_open(rig), 0);
    put_all(rig, 0, 20); /* 2 MB */
    sb_rig_close(rig);
    rig->config.scrub_bytes_s = 4 << 20;
    began_ns = vs_now_ns(&vs_clock_system);
    assert_int_equal(sb_rig_open(rig), 0);
    await_true(progress(rig).ended_ns != 0);
    took_ns = vs_now_ns(&vs_clock_system) - began_ns;
    /* the last records may still be owed for */
    assert_true(took_ns >= 20 * (int64_t)FRAG * VS_NS_PER_S / (4 << 20) - 60 * VS_NS_PER_MS);
    sb_rig_close(rig);

    rig->config.scrub_bytes_s = 1; /* days */
    rig->config.scrub_period_s = 0;
    sb_rig_flip(rig, SB_SCRUB_NAME, 40, 2);
    assert_int_equal(sb_rig_open(rig), 0);
    while (progress(rig).read_bytes == 0)
        nanosleep(&(struct timespec){ .tv_nsec = VS_NS_PER_MS }, NULL);
    began_ns = vs_now_ns(&vs_clock_system);
    sb_rig_close(rig);
    assert_timely(vs_now_ns(&vs_clock_system) - began_ns < 5 * VS_NS_PER_S);
    rig->config.scrub_bytes_s = 0;
    assert_int_equal(sb_rig_open(rig), 0);
    assert_true(rig->recovery.clean);
}

/* With the clock at noon, and a window in the night. */
static void a_request_does_not_wait_for_the_window(void **state)
{
    struct sb_rig *rig = *state;
    struct store_health h;

    assert_int_equal(setenv("TZ", "UTC", 1), 0);
    tzset();
    assert_int_equal(scrub_window_parse("01:00-01:01", &rig->config.scrub_window), 0);
    set_hour(0, 12);
    rig->config.clock = &hand;
    rig->config.file_bytes = 1u << 20;
    rig->config.scrub_bytes_s = SCRUB_RATE_UNLIMITED;
    assert_int_equal(sb_rig_open(rig), 0);
    put_all(rig, 0, 20);
    for (unsigned round = 0; round < 2; round++) {
        struct sb_scrub_progress before = progress(rig);
        uint64_t ended = before.pass - before.running;

        assert_int_equal(chunk_store_scrub(rig->ss.s), 0);
        await_true(progress(rig).pass > ended && !progress(rig).running);
    }
    chunk_store_health(rig->ss.s, &h);
    assert_int_equal(h.scrub_needs_s, 0);
    sb_rig_close(rig);

    rig->config.scrub_bytes_s = 1000; /* 2000 s, in 34 windows */
    assert_int_equal(sb_rig_open(rig), 0);
    chunk_store_health(rig->ss.s, &h);
    assert_int_equal(h.scrub_needs_s / 86400, 33);
    assert_int_equal(h.scrub_period_s, 14 * 86400);
}

/* The store never becomes idle, so the scrub gets one turn per second. */
static void it_yields_to_requests_and_still_makes_progress(void **state)
{
    struct sb_rig *rig = *state;
    struct sb_store *s;
    int64_t began_ns;

    rig->config.clock = &vs_clock_system;
    rig->config.scrub_bytes_s = SCRUB_RATE_UNLIMITED;
    assert_int_equal(sb_rig_open(rig), 0);
    s = sb_store_of(rig->ss.s);
    began_ns = vs_now_ns(&vs_clock_system);
    pthread_mutex_lock(&s->lock);
    s->in_flight++;
    pthread_mutex_unlock(&s->lock);
    put_all(rig, 0, 2);
    /* The first request may join a pass that began by itself, before the puts had any bytes. */
    for (unsigned round = 0; round < 2; round++) {
        struct sb_scrub_progress before = progress(rig);

        assert_int_equal(chunk_store_scrub(rig->ss.s), 0);
        await_true(progress(rig).pass > before.pass - before.running && !progress(rig).running);
    }
    sb_store_leave(s, 1);
    assert_true(vs_now_ns(&vs_clock_system) - began_ns >= VS_NS_PER_S);
}

/* Puts, deletes, removal of files, checkpoints beside it: nothing is called rotten. */
static void it_disturbs_nothing_that_goes_on_beside_it(void **state)
{
    struct sb_rig *rig = *state;
    struct store_health h;
    struct vs_rand r;

    vs_rand_init(&r, 4);
    rig->config.file_bytes = 1u << 20;
    rig->config.scrub_bytes_s = UINT64_C(1) << 40;
    rig->config.scrub_period_s = 1;
    assert_int_equal(sb_rig_open(rig), 0);
    for (uint64_t n = 0; n < 60; n += 2)
        assert_int_equal(sb_rig_put(rig, n, 1000 + 1000 * n), 0);
    sb_rig_close(rig); /* its thread begins with what is there */
    assert_int_equal(sb_rig_open(rig), 0);
    while (progress(rig).read_bytes == 0) /* it runs; the limit of this program ends the wait */
        nanosleep(&(struct timespec){ .tv_nsec = VS_NS_PER_MS }, NULL);
    for (unsigned i = 0; i < 500; i++) {
        uint64_t n = vs_rand_below(&r, 60);

        if (sb_rig_check(rig, n, 1000 + 1000 * n) == 0)
            assert_int_equal(sb_rig_del(rig, n), 0);
        else
            assert_int_equal(sb_rig_put(rig, n, 1000 + 1000 * n), 0);
    }
    chunk_store_health(rig->ss.s, &h);
    assert_int_equal(h.state, STORE_UP);
    assert_int_equal(h.corrupt_records, 0);
    assert_int_equal(progress(rig).found, 0);
}

#define ON_SIM(test)  cmocka_unit_test_setup_teardown(test, setup, sb_rig_teardown)
#define ON_DISK(test) cmocka_unit_test_setup_teardown(test, sb_rig_setup_disk, sb_rig_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        ON_SIM(a_pass_reads_every_file_once_and_the_next_comes_when_it_is_due),
        ON_SIM(what_rots_is_found_by_a_pass),
        ON_SIM(a_pass_goes_on_after_a_restart_where_it_was),
        ON_SIM(after_a_crash_what_is_new_comes_first_and_then_the_rest),
        ON_SIM(a_pass_pauses_outside_the_window_and_resumes_in_the_next),
        ON_SIM(an_overdue_pass_runs_by_day),
        ON_SIM(only_days_of_use_make_an_overdue_pass_a_problem),
        ON_SIM(a_new_or_empty_node_is_not_overdue),
        ON_SIM(a_result_lasts_until_the_next_pass_has_ended),
        ON_SIM(the_check_after_a_crash_does_not_wait_for_the_window),
        ON_SIM(a_position_that_does_not_check_begins_a_pass_anew),
        ON_SIM(no_room_for_the_position_is_no_harm),
        ON_SIM(rotten_checkpoints_and_identities_are_found_and_written_again),
        ON_DISK(it_reads_no_faster_than_it_may_and_a_stop_does_not_wait_for_it),
        ON_DISK(a_request_does_not_wait_for_the_window),
        ON_DISK(it_yields_to_requests_and_still_makes_progress),
        ON_DISK(it_disturbs_nothing_that_goes_on_beside_it),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
