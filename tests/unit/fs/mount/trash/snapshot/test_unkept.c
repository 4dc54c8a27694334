/* A snapshot gives a file's content of its time, or an error: never later bytes. */
#include "fs/mount/write/wfile.h"
#include "tests/support/meta_twist.h"
#include "tests/support/trash_snapshot_rig.h"

#include <time.h>

/* Go to the start of a later minute, and return the root of its snapshot. */
static uint64_t next_minute(struct names_rig *r)
{
    const int64_t now_s = vsfs_now(r->fs).s;
    const time_t minute_s = now_s - now_s % 60 + 120;
    char name[64];
    struct tm tm;

    names_rig_advance(r, minute_s + 1 - now_s);
    assert_true(strftime(name, sizeof(name), "@GMT-%Y.%m.%d-%H.%M.%S", gmtime_r(&minute_s, &tm)));
    return srig_node(SNAPSHOT_NODE_TOP, name);
}

static void write_synced(struct names_rig *r, struct file *f, uint64_t offset, const char *text)
{
    names_rig_write(r, f, offset, text);
    assert_int_equal(files_commit(r->fs, f->inode, WFILE_FSYNC), 0);
}

static void append(struct names_rig *r, const char *path, const char *text)
{
    struct file *f = names_rig_open_file(r, AT(r, path), O_WRONLY);

    names_rig_write(r, f, WFILE_AT_END, text);
    assert_int_equal(names_rig_close_file(r, f), 0);
}

static void assert_unkept(uint64_t root, const char *path)
{
    struct file *f;

    assert_int_equal(snapshot_open(&srig, srig_node(root, path), &f), -EBUSY);
}

static uint64_t kept_count(struct names_rig *r)
{
    struct trash_state s;

    assert_int_equal(trash_state_read(r->fs->meta, &s), 0);
    return s.files;
}

static void now_keeps_one_version_of_a_file_that_stays_open(void **state)
{
    struct names_rig *r = srig_start(state);
    struct file *f = names_rig_create(r, AT(r, "db"));
    uint64_t first, second;

    write_synced(r, f, 0, "1111");
    write_synced(r, f, 0, "2222");
    first = srig_now();
    assert_int_equal(srig_now(), first);
    assert_int_equal(kept_count(r), 0);
    write_synced(r, f, 0, "3333");
    write_synced(r, f, 0, "4444");
    names_rig_write(r, f, 0, "5555");
    second = srig_now();
    write_synced(r, f, 2, "66");
    write_synced(r, f, 0, "7777");
    assert_int_equal(names_rig_close_file(r, f), 0);
    srig_check(r, first, "db", "2222");
    srig_check(r, second, "db", "4444");
    assert_int_equal(kept_count(r), 2);
}

static void note_swap_flags(void *arg, struct meta_req *req)
{
    if (req->op == META_CHANGE && req->entry->kind == NS_E_SWAP)
        *(uint32_t *)arg = req->entry->flags;
}

static void a_commit_of_a_mount_that_was_frozen_during_the_seal_stays_out_of_now(void **state)
{
    struct names_rig *r = srig_start(state);
    struct ns_entry late = {
        .kind = NS_E_SWAP,
        .content = { .kind = NS_CONTENT_INLINE, .bytes = "late", .bytes_len = 4, .size = 4 }
    };
    struct snapshot_file db;
    struct file *f;
    uint64_t root;

    r->fs->meta = meta_twist_new(r->fs->meta);
    meta_twist_set(r->fs->meta, note_swap_flags, &late.flags);
    r->fs->shared = true;
    f = names_rig_create(r, AT(r, "db"));
    write_synced(r, f, 0, "1111");
    write_synced(r, f, 0, "2222");
    meta_twist_set(r->fs->meta, NULL, NULL);
    assert_true((late.flags & NS_SWAP_CONTINUES) != 0);
    assert_int_equal(kept_count(r), 0);
    assert_int_equal(names_rig_close_file(r, f), 0);
    r->fs->shared = false;

    root = srig_now();
    assert_int_equal(srig_find(root, "db", &db), 0);
    late.ino = db.ino;
    late.base_version = db.attr.version;
    assert_int_equal(vsfs_change(r->fs, &late, NULL), 0);
    srig_check(r, root, "db", "2222");
}

/* The writer has looked just before another mount has opened the seal. */
static void hide_seal(void *, struct meta_req *req)
{
    if (req->op == META_GETXATTR && req->ino == NS_INO_ROOT)
        req->status = -ENODATA;
}

static void now_keeps_a_log_whose_last_append_has_overlapped_the_seal(void **state)
{
    struct names_rig *r = srig_start(state);
    struct file *f;
    uint64_t root;

    r->fs->meta = meta_twist_new(r->fs->meta);
    r->fs->shared = true;
    f = names_rig_create(r, AT(r, "log"));
    write_synced(r, f, 0, "1");
    (void)srig_now();
    meta_twist_set(r->fs->meta, hide_seal, NULL);
    write_synced(r, f, 1, "2");
    meta_twist_set(r->fs->meta, NULL, NULL);
    assert_int_equal(kept_count(r), 1);

    root = srig_now();
    write_synced(r, f, 2, "3");
    assert_int_equal(names_rig_close_file(r, f), 0);
    r->fs->shared = false;
    srig_check(r, root, "log", "12");
}

static void now_keeps_each_length_of_a_growing_file(void **state)
{
    static const char *const texts[] = { "a", "ab", "abc", "abcd", "abcde", "abcdef" };
    struct names_rig *r = srig_start(state);
    struct file *f = names_rig_create(r, AT(r, "open"));
    uint64_t roots[6];

    names_rig_put(r, AT(r, "reopened"), "a");
    for (unsigned n = 0; n < 6; n++) {
        write_synced(r, f, n, texts[n] + n);
        if (n > 0)
            append(r, "reopened", texts[n] + n);
        roots[n] = n != 2 ? srig_now() : 0;
    }
    assert_int_equal(names_rig_close_file(r, f), 0);
    for (unsigned n = 0; n < 6; n += n == 1 ? 2 : 1) {
        srig_check(r, roots[n], "open", texts[n]);
        srig_check(r, roots[n], "reopened", texts[n]);
    }
}

static void a_minute_inside_a_run_of_writes_fails(void **state)
{
    struct names_rig *r = srig_start(state);
    struct file *f = names_rig_create(r, AT(r, "db"));
    uint64_t root;

    write_synced(r, f, 0, "1111");
    names_rig_put(r, AT(r, "log"), "a");
    append(r, "log", "b");
    root = next_minute(r);
    srig_check(r, root, "db", "1111");
    srig_check(r, root, "log", "ab");
    write_synced(r, f, 0, "2222");
    append(r, "log", "c");
    assert_unkept(root, "db");
    assert_unkept(root, "log");
    assert_int_equal(names_rig_close_file(r, f), 0);
    trig_overwrite(r, "db", "3333");
    trig_remove(r, "log");
    assert_unkept(root, "db");
    assert_unkept(root, "log");
}

static void a_rename_before_the_write_does_not_hide_it(void **state)
{
    struct names_rig *r = srig_start(state);
    struct file *f = names_rig_create(r, AT(r, "db"));
    uint64_t root;

    write_synced(r, f, 0, "1111");
    root = next_minute(r);
    trig_move(r, "db", "other");
    srig_check(r, root, "db", "1111");
    write_synced(r, f, 0, "2222");
    assert_unkept(root, "db");
    assert_int_equal(names_rig_close_file(r, f), 0);
}

static void a_late_commit_does_not_enter_a_minute_that_was_read(void **state)
{
    struct names_rig *r = srig_start(state);
    struct file *own = names_rig_create(r, AT(r, "own")), *made, *old;
    uint64_t root;

    write_synced(r, own, 0, "1111");
    names_rig_put(r, AT(r, "old"), "1111");
    old = names_rig_open_file(r, AT(r, "old"), O_WRONLY);
    made = names_rig_create(r, AT(r, "made"));
    names_rig_write(r, own, 0, "2222");
    names_rig_write(r, old, 0, "2222");
    names_rig_write(r, made, 0, "2222");
    root = next_minute(r);
    assert_string_equal(srig_list(root), "old own ");
    assert_int_equal(names_rig_close_file(r, made), 0);
    assert_int_equal(names_rig_close_file(r, old), 0);
    assert_int_equal(names_rig_close_file(r, own), 0);
    assert_string_equal(srig_list(root), "old own ");
    srig_check(r, root, "old", "1111");
    assert_unkept(root, "own");
}

static void a_time_from_a_camera_that_is_ahead_is_no_write(void **state)
{
    struct names_rig *r = srig_start(state);
    const struct ns_attr ahead = { .mtime = { .s = vsfs_now(r->fs).s + 3600 } };
    uint64_t root;

    names_rig_put(r, AT(r, "clip"), "clip");
    names_rig_setattr(r, names_rig_ino(r, AT(r, "clip")), NULL, NS_SET_MTIME, &ahead, NULL, 0);
    root = next_minute(r);
    srig_check(r, root, "clip", "clip");
    names_rig_advance(r, 7200);
    srig_check(r, root, "clip", "clip");
    trig_remove(r, "clip");
    srig_check(r, root, "clip", "clip");
}

static void undo_fails_for_a_file_whose_content_was_not_kept(void **state)
{
    struct names_rig *r = srig_start(state);
    struct trash_request before_run, inside_run;

    names_rig_mkdir(r, AT(r, "d"));
    names_rig_put(r, AT(r, "d/log"), "a");
    before_run = trig_mark(r);
    append(r, "d/log", "b");
    inside_run = trig_mark(r);
    append(r, "d/log", "garbage");
    assert_int_equal(trig_number(r, inside_run, "d/log", "failed"), 1);
    trig_move(r, "d", "e");
    inside_run.is_dry_run = true;
    trig_remove(r, "e/log");
    assert_int_equal(trig_number(r, inside_run, "d", "failed"), 1);
    inside_run.is_dry_run = false;
    assert_int_equal(trig_number(r, inside_run, "d", "failed"), 1);
    names_rig_check(r, AT(r, "d/log"), "abgarbage");
    assert_int_equal(trig_number(r, before_run, "d", "failed"), 0);
    names_rig_check(r, AT(r, "d/log"), "a");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        SNAPSHOT_TEST(now_keeps_one_version_of_a_file_that_stays_open),
        SNAPSHOT_TEST(a_commit_of_a_mount_that_was_frozen_during_the_seal_stays_out_of_now),
        SNAPSHOT_TEST(now_keeps_a_log_whose_last_append_has_overlapped_the_seal),
        SNAPSHOT_TEST(now_keeps_each_length_of_a_growing_file),
        SNAPSHOT_TEST(a_minute_inside_a_run_of_writes_fails),
        SNAPSHOT_TEST(a_rename_before_the_write_does_not_hide_it),
        SNAPSHOT_TEST(a_late_commit_does_not_enter_a_minute_that_was_read),
        SNAPSHOT_TEST(a_time_from_a_camera_that_is_ahead_is_no_write),
        SNAPSHOT_TEST(undo_fails_for_a_file_whose_content_was_not_kept),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
