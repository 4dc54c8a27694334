/* Which held files raise an alarm. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "meta/report/trash_alarm.h"

#include <string.h>
#include <sys/stat.h>

#define NOW_S    INT64_C(1800000000)
#define HELD_MAX 100

struct held_list {
    struct trash_held files[HELD_MAX], *pointers[HELD_MAX];
    size_t count;
    struct trash_alarm alarm;
};

/* Returns the files of the alarm. */
static uint64_t add(struct held_list *l, unsigned count, const char *path, struct trash_held h)
{
    h.path = (char *)path;
    h.size = h.bytes = 1000;
    for (; count > 0; count--, l->count++) {
        l->files[l->count] = h;
        l->pointers[l->count] = &l->files[l->count];
    }
    trash_alarm_decide(l->pointers, l->count, &l->alarm);
    return l->alarm.files;
}

static enum trash_fate fate_of(const char *name, int64_t written_ago_s, int64_t modified_ago_s,
                               struct trash_age age)
{
    const struct trash_record t = { .kind = TRASH_REMOVED,
                                    .mode = S_IFREG,
                                    .size = 1,
                                    .time.s = NOW_S,
                                    .mtime.s = NOW_S - modified_ago_s,
                                    .place = { .name = name, .name_len = strlen(name) } };

    age.written.s = NOW_S - written_ago_s;
    return trash_fate_by_age(&t, &age);
}

static void content_has_settled_if_either_of_its_times_is_old(void **state)
{
    const struct trash_age age = { .replacements = 0 };

    (void)state;
    assert_int_equal(fate_of("a.mkv", 3599, 3599, age), TRASH_FATE_UNSETTLED);
    assert_int_equal(fate_of("a.mkv", 3600, 0, age), TRASH_FATE_LOST);
    assert_int_equal(fate_of("a.mkv", 0, 3600, age), TRASH_FATE_LOST);
    assert_int_equal(fate_of("a.mkv", -TRASH_DAY_S, -TRASH_DAY_S, age), TRASH_FATE_LOST);
}

static void a_ring_excuses_neither_a_deletion_nor_a_late_replacement(void **state)
{
    struct trash_age age = { .replacements = TRASH_REPLACEMENTS_MIN };

    (void)state;
    assert_int_equal(fate_of("a.mkv", TRASH_DAY_S, 0, age), TRASH_FATE_LOST);
    age.was_replaced = true;
    assert_int_equal(fate_of("a.mkv", TRASH_DAY_S, 0, age), TRASH_FATE_UNSETTLED);
    assert_int_equal(fate_of("a.mkv", TRASH_REPLACEMENT_S_MAX, 0, age), TRASH_FATE_LOST);
}

static void a_rename_does_not_make_a_file_trivial(void **state)
{
    struct trash_age age = { .replacements = 0 };

    (void)state;
    assert_int_equal(fate_of("a.mkv.lock", TRASH_DAY_S, 0, age), TRASH_FATE_TRIVIAL);
    assert_int_equal(fate_of(".DS_Store.mkv", TRASH_DAY_S, 0, age), TRASH_FATE_LOST);
    age.had_own_name = true;
    assert_int_equal(fate_of("a.mkv.lock", TRASH_DAY_S, 0, age), TRASH_FATE_LOST);
}

static void duplicates_hide_no_mass_loss(void **state)
{
    struct held_list l = { .count = 0 };

    (void)state;
    assert_int_equal(
        add(&l, 60, "tv/a/1", (struct trash_held){ .is_mass = true, .fate = TRASH_FATE_REACHABLE }),
        0);
    assert_int_equal(add(&l, 19, "tv/b/1", (struct trash_held){ .is_mass = true }), 0);
    assert_int_equal(l.alarm.quiet_bytes, 79000);
    assert_int_equal(add(&l, 1, "tv/b/2", (struct trash_held){ .is_mass = true }), 80);
    assert_string_equal(l.alarm.folder, "tv");
}

static void the_last_file_of_a_mass_loss_keeps_its_alarm(void **state)
{
    struct held_list l = { .count = 0 };

    (void)state;
    assert_int_equal(add(&l, 1, "tv/1", (struct trash_held){ .is_mass = true }), 1);
    assert_int_equal(l.alarm.cause, TRASH_HOLD_MASS);
}

static void the_remedy_covers_the_accident_and_no_earlier_draft(void **state)
{
    struct trash_held draft = { .is_policy = true, .fate = TRASH_FATE_UNSETTLED };
    struct held_list l = { .count = 0 };

    (void)state;
    assert_int_equal(add(&l, 1, "other/draft", draft), 0);
    draft.time.s = NOW_S - 1;
    assert_int_equal(add(&l, 1, "archive/new/a", draft), 0);
    assert_int_equal(
        add(&l, 1, "archive/old/b", (struct trash_held){ .is_policy = true, .time.s = NOW_S }), 2);
    assert_int_equal(l.alarm.since_s, NOW_S - 1);
    assert_string_equal(l.alarm.folder, "archive");
}

static void only_known_drafts_and_duplicates_are_no_last_copies(void **state)
{
    const struct {
        const char *path;
        struct trash_held held;
        bool is_last_copy;
    } cases[] = {
        { "a/b.mkv", { .fate = TRASH_FATE_REACHABLE }, false },
        { "a/b.nfo", { .fate = TRASH_FATE_TRIVIAL }, false },
        { "a/b.cache", { .fate = TRASH_FATE_UNSETTLED }, false },
        { "a/b.mkv", { .fate = TRASH_FATE_UNSETTLED, .was_replaced = true }, false },
        { "a/b.mkv",
          { .fate = TRASH_FATE_UNSETTLED, .was_replaced = true, .is_damaged = true },
          true },
        { "a/b.mkv", { .fate = TRASH_FATE_UNSETTLED }, true },
        { "b.jpg", { .fate = TRASH_FATE_UNSETTLED }, true },
        { "a/b.cache", { .fate = TRASH_FATE_EXPECTED }, true },
        { "a/b.cache", { .fate = TRASH_FATE_REPLACING }, true },
        { "a/b.cache", { .fate = TRASH_FATE_LOST }, true },
    };

    (void)state;
    for (size_t n = 0; n < sizeof(cases) / sizeof(cases[0]); n++) {
        struct held_list l = { .count = 0 };
        struct trash_held held = cases[n].held;

        held.is_mass = true;
        add(&l, 2, "twin", (struct trash_held){ .is_mass = true, .fate = TRASH_FATE_REACHABLE });
        assert_int_equal(add(&l, 1, cases[n].path, held), 0);
        assert_int_equal(l.alarm.quiet_last_copies, cases[n].is_last_copy);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(content_has_settled_if_either_of_its_times_is_old),
        cmocka_unit_test(a_ring_excuses_neither_a_deletion_nor_a_late_replacement),
        cmocka_unit_test(a_rename_does_not_make_a_file_trivial),
        cmocka_unit_test(only_known_drafts_and_duplicates_are_no_last_copies),
        cmocka_unit_test(duplicates_hide_no_mass_loss),
        cmocka_unit_test(the_last_file_of_a_mass_loss_keeps_its_alarm),
        cmocka_unit_test(the_remedy_covers_the_accident_and_no_earlier_draft),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
