/* Which snapshots exist, and which are listed. */
#include "meta/client/trash_read.h"
#include "meta/model/trash_op.h"
#include "tests/support/meta_twist.h"
#include "tests/support/trash_snapshot_rig.h"

#include <time.h>

#define HOUR_S 3600

/* Go to half past the next hour, and return the name of that hour. */
static void next_hour(struct names_rig *r, char ret[64])
{
    const int64_t now_s = vsfs_now(r->fs).s;
    const time_t hour_s = now_s - now_s % HOUR_S + HOUR_S;
    struct tm tm;

    names_rig_advance(r, hour_s + HOUR_S / 2 - now_s);
    assert_true(strftime(ret, 64, "@GMT-%Y.%m.%d-%H.%M.%S", gmtime_r(&hour_s, &tm)) > 0);
}

static bool is_listed(const char *name)
{
    return strstr(srig_list(SNAPSHOT_NODE_TOP), name) != NULL;
}

static void a_point_whose_content_has_yielded_is_not_listed(void **state)
{
    struct names_rig *r = srig_start(state);
    char first[64], second[64];

    names_rig_put(r, AT(r, "a"), "one");
    next_hour(r, first);
    trig_overwrite(r, "a", "two");
    next_hour(r, second);
    trig_overwrite(r, "a", "three");
    assert_true(is_listed(first) && is_listed(second));
    srig_yield(r);
    assert_true(!is_listed(first) && is_listed(second));
    srig_check(r, srig_node(SNAPSHOT_NODE_TOP, second), "a", "two");
    srig_yield(r);
    assert_string_equal(srig_list(SNAPSHOT_NODE_TOP), "");
}

static void a_change_with_a_late_clock_does_not_enter_an_earlier_snapshot(void **state)
{
    struct names_rig *r = srig_start(state);
    char hour[64];

    names_rig_put(r, AT(r, "a"), "a");
    next_hour(r, hour);
    names_rig_put(r, AT(r, "b"), "b");
    names_rig_put(r, AT(r, "b.part"), "b");
    r->rig.clock.ahead_ns -= HOUR_S * VS_NS_PER_S;
    names_rig_put(r, AT(r, "c"), "c");
    r->rig.clock.ahead_ns += HOUR_S * VS_NS_PER_S;
    assert_string_equal(srig_list(srig_node(SNAPSHOT_NODE_TOP, hour)), "a ");
}

static void temporary_files_never_change_the_snapshot_of_a_minute(void **state)
{
    struct names_rig *r = srig_start(state);
    struct snapshot_file f;
    char hour[64];
    uint64_t root;

    names_rig_put(r, AT(r, "a"), "a");
    names_rig_put(r, AT(r, "b"), "b");
    trig_move(r, "b", "b~");
    names_rig_put(r, AT(r, "c.part"), "c");
    names_rig_mkdir(r, AT(r, "d.tmp"));
    next_hour(r, hour);
    root = srig_node(SNAPSHOT_NODE_TOP, hour);
    assert_string_equal(srig_list(root), "a d.tmp ");
    assert_int_equal(srig_find(root, "c.part", &f), -ENOENT);
    trig_move(r, "c.part", "e.part");
    assert_string_equal(srig_list(root), "a d.tmp ");
    trig_move(r, "e.part", "e");
    trig_remove(r, "b~");
    assert_string_equal(srig_list(root), "a d.tmp ");
}

static struct trash_state trash_state_of(struct names_rig *r)
{
    struct trash_state s;

    assert_int_equal(trash_state_read(r->fs->meta, &s), 0);
    return s;
}

static void now_keeps_its_temporary_files_whatever_becomes_of_them(void **state)
{
    static const char *const names[] = { "a.tmp", "b.tmp", "c.tmp", "d.tmp", "e.tmp", "f.tmp" };
    struct names_rig *r = srig_start(state);
    uint64_t root;

    names_rig_put(r, AT(r, "a"), "old");
    for (size_t n = 0; n < sizeof(names) / sizeof(names[0]); n++)
        names_rig_put(r, AT(r, names[n]), names[n]);
    root = srig_now();
    trig_move(r, "a.tmp", "a");
    trig_remove(r, "b.tmp");
    trig_overwrite(r, "c.tmp", "later");
    trig_move(r, "d.tmp", "d.part");
    trig_remove(r, "d.part");
    names_rig_put(r, AT(r, "new.tmp"), "later");
    trig_move(r, "new.tmp", "e.tmp");
    trig_link(r, "f.tmp", "f.part");
    trig_remove(r, "f.tmp");
    trig_remove(r, "f.part");
    assert_string_equal(srig_list(root), "a a.tmp b.tmp c.tmp d.tmp e.tmp f.tmp ");
    srig_check(r, root, "a", "old");
    for (size_t n = 0; n < sizeof(names) / sizeof(names[0]); n++)
        srig_check(r, root, names[n], names[n]);
    assert_string_equal(srig_list(srig_now()), "a c.tmp e.tmp ");
}

static void a_later_temporary_file_never_enters_now(void **state)
{
    struct names_rig *r = srig_start(state);
    const uint64_t first = srig_now();
    struct snapshot_file f;
    uint64_t second;

    names_rig_put(r, AT(r, "a.part"), "a");
    assert_string_equal(srig_list(first), "");
    assert_int_equal(srig_find(first, "a.part", &f), -ENOENT);
    second = srig_now();
    assert_int_equal(srig_now(), second);
    trig_remove(r, "a.part");
    names_rig_put(r, AT(r, "a.part"), "b");
    assert_string_equal(srig_list(first), "");
    assert_int_equal(srig_find(first, "a.part", &f), -ENOENT);
    srig_check(r, second, "a.part", "a");
}

static void a_temporary_file_that_no_snapshot_has_logs_only_its_directory(void **state)
{
    struct names_rig *r = srig_start(state);
    struct vs_buf texts = { 0 };
    struct trash_record t;
    char hour[64];
    uint64_t seq;

    next_hour(r, hour); /* Each new minute needs another record. */
    (void)srig_now();
    seq = trash_state_of(r).next_seq;
    names_rig_put(r, AT(r, "a.part"), "a");
    trig_overwrite(r, "a.part", "b");
    trig_move(r, "a.part", "b.part");
    trig_remove(r, "b.part");
    assert_int_equal(trash_state_of(r).next_seq, seq + 1);
    assert_int_equal(trash_record_read(r->fs->meta, seq, &texts, &t), 0);
    assert_int_equal(t.kind, TRASH_ATTR);
    assert_int_equal(t.ino, NS_INO_ROOT);
    vs_buf_close(&texts);
}

static void a_temporary_file_does_not_change_the_time_of_its_directory_in_now(void **state)
{
    struct names_rig *r = srig_start(state);
    struct snapshot_file before, after;
    uint64_t root;

    names_rig_mkdir(r, AT(r, "d"));
    root = srig_now();
    assert_int_equal(srig_find(root, "d", &before), 0);
    names_rig_advance(r, 10);
    names_rig_put(r, AT(r, "d/a.part"), "a");
    assert_int_equal(srig_find(root, "d", &after), 0);
    assert_int_equal(after.attr.mtime.s, before.attr.mtime.s);
}

static void now_outlasts_the_record_of_an_earlier_seal(void **state)
{
    struct names_rig *r = srig_start(state);
    struct ns_entry empty;
    uint64_t root;

    names_rig_put(r, AT(r, "a.tmp"), "a");
    root = srig_now();
    names_rig_advance(r, TRASH_DAY_S - 1);
    assert_int_not_equal(srig_now(), root);
    empty = trash_op_empty(trash_state_of(r).next_seq);
    assert_int_equal(vsfs_change(r->fs, &empty, NULL), 0);
    srig_check(r, srig_now(), "a.tmp", "a");
}

static void now_without_a_seal_has_the_temporary_files_from_before_the_next_change(void **state)
{
    struct names_rig *r = srig_start(state);
    uint64_t root;

    names_rig_put(r, AT(r, "notes.tmp"), "notes");
    r->fs->is_viewer = true;
    root = srig_now();
    r->fs->is_viewer = false;
    names_rig_put(r, AT(r, "a"), "a");
    r->rig.clock.ahead_ns += VS_NS_PER_S;
    names_rig_put(r, AT(r, "b.part"), "b");
    assert_string_equal(srig_list(root), "notes.tmp ");
}

/* This spares the wait for the response. */
static void refuse_query(void *arg, struct meta_req *req)
{
    const struct ns_entry *e = req->op == META_CHANGE ? req->entry : NULL;

    (void)arg;
    if (e != NULL && e->kind == NS_E_SETXATTR && e->name_len == strlen(NS_WRITERS_XATTR))
        req->status = -ENOSPC;
}

static void there_is_no_now_while_a_silent_mount_may_have_a_commit_in_flight(void **state)
{
    struct names_rig *r = srig_start(state);
    struct ns_entry other = { .kind = NS_E_MOUNT, .mount = 77 };
    struct snapshot_file f;

    r->fs->meta = meta_twist_new(r->fs->meta);
    meta_twist_set(r->fs->meta, refuse_query, NULL);
    r->fs->shared = true;
    assert_int_equal(vsfs_change(r->fs, &other, NULL), 0);
    assert_int_equal(srig_find(SNAPSHOT_NODE_TOP, "now", &f), -VS_EDOWN);
    other.kind = NS_E_MOUNT_END;
    assert_int_equal(vsfs_change(r->fs, &other, NULL), 0);
    assert_string_equal(srig_list(srig_now()), "");
}

static void only_canonical_names_of_the_past_exist(void **state)
{
    static const char *const wrong[] = { "change-",
                                         "change-0",
                                         "change-01",
                                         "change-2",
                                         "change-268435457",
                                         "@GMT-",
                                         "@GMT-1970.01.01-00.00.00",
                                         "@GMT-9999.01.01-00.00.00",
                                         "" };
    struct names_rig *r = srig_start(state);
    struct snapshot_file f;
    char hour[64];

    for (size_t n = 0; n < sizeof(wrong) / sizeof(wrong[0]); n++)
        assert_int_equal(snapshot_lookup(&srig, SNAPSHOT_NODE_TOP, wrong[n], &f), -ENOENT);
    assert_int_equal(srig_find(SNAPSHOT_NODE_TOP, "change-1", &f), 0);
    next_hour(r, hour);
    hour[strlen(hour) - 4] = '7'; /* any minute */
    assert_int_equal(srig_find(SNAPSHOT_NODE_TOP, hour, &f), 0);
    hour[strlen(hour) - 1] = '7';
    assert_int_equal(srig_find(SNAPSHOT_NODE_TOP, hour, &f), -ENOENT);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        SNAPSHOT_TEST(a_point_whose_content_has_yielded_is_not_listed),
        SNAPSHOT_TEST(a_change_with_a_late_clock_does_not_enter_an_earlier_snapshot),
        SNAPSHOT_TEST(temporary_files_never_change_the_snapshot_of_a_minute),
        SNAPSHOT_TEST(now_keeps_its_temporary_files_whatever_becomes_of_them),
        SNAPSHOT_TEST(a_later_temporary_file_never_enters_now),
        SNAPSHOT_TEST(a_temporary_file_that_no_snapshot_has_logs_only_its_directory),
        SNAPSHOT_TEST(a_temporary_file_does_not_change_the_time_of_its_directory_in_now),
        SNAPSHOT_TEST(now_outlasts_the_record_of_an_earlier_seal),
        SNAPSHOT_TEST(now_without_a_seal_has_the_temporary_files_from_before_the_next_change),
        SNAPSHOT_TEST(there_is_no_now_while_a_silent_mount_may_have_a_commit_in_flight),
        SNAPSHOT_TEST(only_canonical_names_of_the_past_exist),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
