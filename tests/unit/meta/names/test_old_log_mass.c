/* Holds after mass changes, in libraries that have several uses. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "meta/model/record.h"
#include "meta/model/trash_op.h"
#include "meta/model/trash_subtree.h"
#include "meta/names/read.h"
#include "tests/support/ns_fixture.h"

#include <stdio.h>
#include <string.h>

#define ROOT   NS_INO_ROOT
#define HOUR_S INT64_C(3600)
#define DAY_S  (24 * HOUR_S)

static void op(struct nsf *f, enum trash_op what, uint64_t count)
{
    struct ns_entry e = { .kind = NS_E_TRASH, .flags = what, .count = count };

    assert_int_equal(nsf_do(f, &e), 0);
}

static struct nsf *with_trash(void **state)
{
    struct nsf *f = *state;

    f->now.s = 1800000000;
    op(f, TRASH_OP_INIT, 7);
    return f;
}

static struct trash_state state_of(struct nsf *f)
{
    struct ns_key key = ns_key(NS_T_TRASH);
    struct trash_state s;

    assert_int_equal(ns_read_record(f->kv, &key, NULL, &s), 0);
    return s;
}

static uint64_t dir(struct nsf *f, uint64_t parent, const char *name)
{
    const uint64_t ino = nsf_ino(f, parent, name);

    return ino != 0 ? ino : (uint64_t)nsf_mkdir(f, parent, name);
}

/* Make the files first .. end - 1, or with `mib` 0 delete them. */
static void files(struct nsf *f, uint64_t in, unsigned first, unsigned end, uint32_t mib)
{
    for (unsigned n = first; n < end; n++) {
        char name[16];

        snprintf(name, sizeof(name), "%u.ts", n);
        assert_true((mib > 0 ? nsf_big_file(f, in, name, mib, 0) : nsf_unlink(f, in, name)) >= 0);
    }
}

/* The library is up, and nothing changes. */
static void idle(struct nsf *f, unsigned days)
{
    for (unsigned n = 0; n < days * 4; n++) {
        f->now.s += 6 * HOUR_S;
        op(f, TRASH_OP_EXPIRE, (uint64_t)f->now.s);
    }
}

static void purge(struct nsf *f, enum trash_op what)
{
    do
        op(f, what, UINT64_MAX);
    while (f->answer.first != 0);
}

static uint64_t with_policy(struct nsf *f, uint64_t parent, const char *name, const char *policy)
{
    const uint64_t ino = dir(f, parent, name);

    assert_int_equal(nsf_setxattr(f, ino, TRASH_POLICY_XATTR, policy, 0), 0);
    return ino;
}

static void a_wipe_is_held_whatever_another_subtree_has_received(void **state)
{
    struct nsf *f = with_trash(state);
    const uint64_t videos = dir(f, ROOT, "videos"), cam = dir(f, ROOT, "cam");

    files(f, videos, 0, 24, 1);
    files(f, cam, 100, 101, 1);
    idle(f, 3);
    files(f, cam, 0, 30, 50);
    f->now.s += 5 * HOUR_S;
    files(f, cam, 100, 101, 0);
    files(f, videos, 0, 24, 0);
    files(f, cam, 0, 5, 0);
    assert_int_equal(state_of(f).held_files, 24);
    purge(f, TRASH_OP_YIELD);
    assert_int_equal(state_of(f).files, 24);
}

static void a_small_share_of_a_subtree_is_not_held(void **state)
{
    struct nsf *f = with_trash(state);
    const uint64_t tv = dir(f, ROOT, "tv"), season = dir(f, tv, "season");

    files(f, season, 0, 24, 1);
    files(f, dir(f, tv, "others"), 0, 10, 10);
    idle(f, 2);
    files(f, season, 0, 24, 0);
    assert_int_equal(state_of(f).held_files, 0);
    files(f, dir(f, tv, "others"), 0, 1, 0);
    assert_int_equal(state_of(f).held_files, 25);
}

static void small_subtrees_add_up_to_a_hold_of_the_library(void **state)
{
    struct nsf *f = with_trash(state);

    for (unsigned pass = 0; pass < 2; pass++) {
        idle(f, 2);
        for (char name[] = "a"; name[0] <= 'z'; name[0]++)
            files(f, dir(f, ROOT, name), 0, 1, 1 - pass);
    }
    assert_int_equal(state_of(f).held_files, 26);
    op(f, TRASH_OP_RELEASE, 0);
    files(f, dir(f, ROOT, "a"), 0, 1, 1);
    files(f, dir(f, ROOT, "a"), 0, 1, 0);
    assert_int_equal(state_of(f).held_files, 0);
}

static void a_policy_is_inherited_and_overrides_the_history(void **state)
{
    struct nsf *f = with_trash(state);
    const uint64_t archive = with_policy(f, ROOT, "archive", "hold");
    const uint64_t below = dir(f, archive, "below"),
                   cam = with_policy(f, archive, "cam", "no-hold");
    const uint64_t scratch = with_policy(f, ROOT, "scratch", "off"), moved = dir(f, ROOT, "moved");

    files(f, below, 0, 1, 1);
    files(f, moved, 0, 1, 1);
    files(f, cam, 0, 30, 1);
    files(f, scratch, 0, 30, 1);
    idle(f, 2);
    files(f, scratch, 0, 30, 0);
    assert_int_equal(state_of(f).files, 0);
    files(f, cam, 0, 30, 0);
    assert_int_equal(nsf_rename(f, ROOT, "moved", scratch, "moved", 0), 0);
    files(f, moved, 0, 1, 0);
    assert_int_equal(state_of(f).files, 31);
    assert_int_equal(state_of(f).held_files, 0);
    files(f, below, 0, 1, 0);
    purge(f, TRASH_OP_EMPTY);
    assert_int_equal(state_of(f).files, 1);
    assert_int_equal(state_of(f).hold_from, TRASH_FROM_POLICY);
}

static void undo_creation(struct nsf *f, uint64_t parent, const char *name)
{
    struct ns_entry e = { .kind = NS_E_TRASH,
                          .flags = TRASH_OP_UNLINK,
                          .parent = parent,
                          .name = name,
                          .name_len = strlen(name),
                          .ino = nsf_ino(f, parent, name) };

    assert_int_equal(nsf_do(f, &e), 0);
}

static void the_policy_hold_keeps_what_an_undo_removes_except_in_older_formats(void **state)
{
    struct nsf *f = with_trash(state);
    const uint64_t archive = with_policy(f, ROOT, "archive", "hold");

    files(f, archive, 0, 2, 1);
    files(f, ROOT, 0, 1, 1);
    f->format = 7;
    undo_creation(f, archive, "0.ts");
    f->format = 8;
    undo_creation(f, ROOT, "0.ts");
    assert_int_equal(state_of(f).held_files, 0);
    undo_creation(f, archive, "1.ts");
    purge(f, TRASH_OP_EMPTY);
    assert_int_equal(state_of(f).files, 1);
    assert_int_equal(state_of(f).held_files, 1);
}

/* ---- a month ---- */

#define CLIPS_KEPT_DAYS 3

struct recorder {
    uint64_t dir;
    unsigned oldest_day;
    unsigned clips[40]; /* of each day */
};

static uint64_t day_dir(struct nsf *f, const struct recorder *r, unsigned day)
{
    char name[16];

    snprintf(name, sizeof(name), "2027-%02u", day);
    return dir(f, dir(f, r->dir, name), "front");
}

static void record_a_day(struct nsf *f, struct recorder *r, unsigned day)
{
    for (; r->oldest_day + CLIPS_KEPT_DAYS <= day; r->oldest_day++)
        files(f, day_dir(f, r, r->oldest_day), 0, r->clips[r->oldest_day], 0);
    for (; r->clips[day] < 24; r->clips[day] += 4) {
        files(f, day_dir(f, r, day), r->clips[day], r->clips[day] + 4, 10);
        f->now.s += 4 * HOUR_S - 10;
    }
}

/* The library is off on days 12 and 13, and only the recorder on days 20 to 22. The importer's
 * downloads are linked into `tv`, and deleted after two days. */
static void month(struct nsf *f, uint64_t top)
{
    const uint64_t archive = dir(f, top, "archive"), dl = dir(f, top, "dl"), tv = dir(f, top, "tv");
    struct recorder r = { .dir = dir(f, top, "cam") };

    files(f, archive, 0, 40, 5);
    for (unsigned day = 0, imports = 0; day < 30; day++) {
        char name[16];

        if (day == 12 || day == 13) {
            f->now.s += DAY_S;
            continue;
        }
        snprintf(name, sizeof(name), "%u.ts", imports);
        files(f, dl, imports, imports + 1, 2);
        assert_int_equal(nsf_link(f, nsf_ino(f, dl, name), tv, name), 0);
        if (++imports > 2)
            files(f, dl, imports - 3, imports - 2, 0);
        if (day == 26)
            files(f, archive, 0, 40, 0);
        if (day >= 20 && day <= 22)
            idle(f, 1);
        else
            record_a_day(f, &r, day);
        assert_int_equal(state_of(f).held_files, day >= 26 ? 40 : 0);
        purge(f, TRASH_OP_YIELD);
        assert_int_equal(state_of(f).bytes, state_of(f).held_bytes);
    }
}

static void in_a_month_with_outages_only_the_wipe_of_the_archive_is_held(void **state)
{
    month(with_trash(state), ROOT);
}

static void the_same_holds_if_all_uses_share_one_top_directory(void **state)
{
    struct nsf *f = with_trash(state);

    month(f, dir(f, ROOT, "media"));
}

/* ---- cluster format 4 ---- */

static bool has_table(struct nsf *f, enum ns_table table)
{
    struct ns_key key = ns_key(table);
    struct vs_buf value = { 0 };
    int r = kv_get(f->kv, key.b, key.len, &value);

    vs_buf_close(&value);
    return r == 0;
}

static void old_entries_keep_their_rules_and_an_upgrade_does_not_hold_a_recorder(void **state)
{
    struct nsf *f = *state;
    struct recorder r = { .oldest_day = 0 };

    f->format = 4;
    r.dir = dir(with_trash(state), ROOT, "cam");
    for (unsigned day = 0; day < 8; day++) {
        if (day == 4) {
            assert_false(has_table(f, NS_T_TRASH_LIBRARY));
            f->format = 0;
        }
        record_a_day(f, &r, day);
        assert_int_equal(state_of(f).held_files, 0);
    }
    assert_true(has_table(f, NS_T_TRASH_LIBRARY));
}

static void old_entries_hold_the_whole_library(void **state)
{
    struct nsf *f = *state;

    f->format = 4;
    files(f, dir(with_trash(state), ROOT, "videos"), 0, 24, 1);
    idle(f, 2);
    files(f, dir(f, ROOT, "videos"), 0, 24, 0);
    f->format = 0;
    files(f, ROOT, 0, 1, 1);
    files(f, ROOT, 0, 1, 0);
    assert_int_equal(state_of(f).held_files, 25);
    op(f, TRASH_OP_RELEASE, 0);
    assert_int_equal(state_of(f).held_files, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        NSF_TEST(a_wipe_is_held_whatever_another_subtree_has_received),
        NSF_TEST(a_small_share_of_a_subtree_is_not_held),
        NSF_TEST(small_subtrees_add_up_to_a_hold_of_the_library),
        NSF_TEST(a_policy_is_inherited_and_overrides_the_history),
        NSF_TEST(in_a_month_with_outages_only_the_wipe_of_the_archive_is_held),
        NSF_TEST(the_same_holds_if_all_uses_share_one_top_directory),
        NSF_TEST(the_policy_hold_keeps_what_an_undo_removes_except_in_older_formats),
        NSF_TEST(old_entries_keep_their_rules_and_an_upgrade_does_not_hold_a_recorder),
        NSF_TEST(old_entries_hold_the_whole_library),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
