/* The state of a mount, as `vstackfs status --json` prints it: true for every set of stores down,
 * and with a sentence that says what to do. */
#include "common/base/err.h"
#include "common/os/min_timeout.h"
#include "fs/mount/jobs/lost_files.h"
#include "fs/mount/report/status.h"
#include "meta/inventory/census_keeper.h"
#include "meta/model/trash_op.h"
#include "tests/support/meta_twist.h"
#include "tests/support/store_twist.h"
#include "tests/support/timing.h"
#include "tests/support/wfile_rig.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

static struct vs_json *status(struct rig *r)
{
    struct vs_json *j;
    int e = 1;

    r->fs.opt.mountpoint = "/mnt/videos";
    r->fs.opt.data_dir = "/data";
    j = status_json(&r->fs, &reader_admin, &e);
    assert_int_equal(e, 0);
    assert_non_null(j);
    return j;
}

static uint64_t number(const struct vs_json *j, const char *key)
{
    uint64_t v;

    if (vs_json_get_u64(j, key, &v) < 0)
        fail_msg("no number %s", key);
    return v;
}

static void check_text(const struct vs_json *j, const char *key, const char *want)
{
    const char *got = vs_json_get_text(j, key);

    if (got == NULL || strstr(got, want) == NULL)
        fail_msg("%s is \"%s\", without \"%s\"", key, got != NULL ? got : "(none)", want);
}

static void an_empty_mount_is_ok(void **state)
{
    struct rig *r = *state;
    struct vs_json *j;
    bool one_file_system = false;

    r->fs.single_device = true;
    j = status(r);
    assert_string_equal(vs_json_get_text(j, "state"), "ok");
    assert_string_equal(vs_json_get_text(j, "mountpoint"), "/mnt/videos");
    assert_string_equal(vs_json_get_text(j, "data"), "/data");
    assert_string_equal(vs_json_get_text(j, "new_files_stored_as"), "rs:3+2");
    check_text(j, "advice", "on one disk: this survives corruption, not the loss");
    assert_int_equal(vs_json_get_bool(j, "one_file_system", &one_file_system), 0);
    assert_true(one_file_system);
    assert_int_equal(number(j, "files"), 0);
    assert_int_equal(number(j, "chunks"), 0);
    assert_int_equal(number(j, "chunks_degraded"), 0);
    assert_int_equal(number(j, "chunks_lost"), 0);
    assert_int_equal(number(j, "logical_bytes"), 0);
    assert_int_equal(number(j, "fragment_bytes"), 0);
    assert_int_equal(vs_json_count(vs_json_get(j, "nodes")), RIG_STORES);
    vs_json_free(j);
    r->fs.single_device = false;
    j = status(r);
    check_text(j, "advice", "all is well");
    vs_json_free(j);
}

static void what_is_stored_is_counted(void **state)
{
    struct rig *r = *state;
    struct vs_json *j;

    rig_store(r, NS_INO_ROOT, "film", r->bytes, 6u << 20);
    rig_store(r, NS_INO_ROOT, "poster", r->bytes, 1000);
    j = status(r);
    assert_int_equal(number(j, "files"), 2);
    assert_int_equal(number(j, "chunks"), 2);
    assert_int_equal(number(j, "logical_bytes"), (6u << 20) + 1000);
    assert_true(number(j, "fragment_bytes") >= (10u << 20) &&
                number(j, "fragment_bytes") < (10u << 20) + 4096); /* a segment has copies */
    vs_json_free(j);
}

static void every_number_of_stores_down_is_said(void **state)
{
    struct rig *r = *state;
    static const char *const forms[] = { "rs:3+2",
                                         "rs:2+2",
                                         "replicate:3",
                                         "replicate:2",
                                         "fail until a second node is up",
                                         "none: uploads fail" };
    static const char *const states[] = { "ok", "degraded", "degraded", "lost", "lost", "lost" };
    static const char *const advice[] = {
        "all is well",     "Disk 1 is down. All files can be read.",
        "Disk 2 is down.", "1 file cannot be read. They need data from disks 1, 2, 3",
        "cannot be read",  "cannot be read"
    };

    rig_store(r, NS_INO_ROOT, "film", r->bytes, 1u << 20);
    for (unsigned down = 0; down <= RIG_STORES; down++) {
        struct vs_json *j;
        const struct vs_json *n;
        unsigned i = 0;

        rig_stores_down(r, down, true);
        j = status(r);
        assert_string_equal(vs_json_get_text(j, "state"), states[down]);
        check_text(j, "new_files_stored_as", forms[down]);
        check_text(j, "advice", advice[down]);
        assert_int_equal(number(j, "chunks"), 1);
        assert_int_equal(number(j, "chunks_degraded"), down == 1 || down == 2);
        assert_int_equal(number(j, "chunks_lost"), down > 2);
        assert_int_equal(vs_json_count(vs_json_get(j, "lost_files")), down > 2);
        for (n = vs_json_first(vs_json_get(j, "nodes")); n != NULL; n = vs_json_next(n), i++) {
            assert_string_equal(vs_json_get_text(n, "state"), i < down ? "down" : "up");
            assert_int_equal(vs_json_get_text(n, "why") != NULL, i < down);
        }
        vs_json_free(j);
    }
}

/* Some by their path, all counted. */
static void files_that_cannot_be_read_are_named(void **state)
{
    struct rig *r = *state;
    bool complete = false;
    const struct vs_json *names;
    struct vs_json *j;
    char name[16];

    for (unsigned i = 0; i < 12; i++) {
        snprintf(name, sizeof(name), "film%02u", i);
        rig_store(r, i == 0 ? NS_INO_INBOX : NS_INO_ROOT, name, r->bytes, 100000);
    }
    rig_store(r, NS_INO_ROOT, "small", r->bytes, 100); /* is in the metadata */
    rig_stores_down(r, 3, true);
    j = status(r);
    assert_int_equal(number(j, "lost_files_count"), 12);
    assert_int_equal(vs_json_get_bool(j, "lost_files_complete", &complete), 0);
    assert_true(complete);
    names = vs_json_get(j, "lost_files");
    assert_int_equal(vs_json_count(names), LOST_FILES_NAMED);
    assert_string_equal(vs_json_text(vs_json_first(names)), "inbox/film00");
    check_text(j, "advice", "12 files cannot be read");
    vs_json_free(j);
    rig_stores_down(r, 3, false);
    j = status(r);
    assert_null(vs_json_get(j, "lost_files"));
    vs_json_free(j);
}

struct damage {
    uint64_t ino;
    enum meta_op op;
    int status;
};

static void answer_damaged(void *arg, struct meta_req *r)
{
    const struct damage *d = arg;

    if (r->op == d->op && r->ino == d->ino)
        r->status = d->status;
}

static void one_damaged_file_or_directory_hides_no_other_lost_file(void **state)
{
    struct rig *r = *state;
    struct damage damages[] = { { 0, META_CONTENT, -VS_ECORRUPT },
                                { 0, META_CONTENT, -ESTALE },
                                { NS_INO_INBOX, META_READDIR, -VS_ECORRUPT } };

    rig_store(r, NS_INO_ROOT, "film1", r->bytes, 100000);
    rig_store(r, NS_INO_ROOT, "film2", r->bytes, 100000);
    rig_store(r, NS_INO_ROOT, "film3", r->bytes, 100000);
    damages[0].ino = damages[1].ino = rig_stored_attr(r, NS_INO_ROOT, "film1").ino;
    rig_stores_down(r, 3, true);
    r->fs.meta = meta_twist_new(r->fs.meta);
    for (unsigned i = 0; i < 3; i++) {
        bool complete = true;
        struct vs_json *j;

        meta_twist_set(r->fs.meta, answer_damaged, &damages[i]);
        j = status(r);
        assert_int_equal(number(j, "lost_files_count"), i < 2 ? 2 : 3);
        assert_int_equal(vs_json_count(vs_json_get(j, "lost_files")), i < 2 ? 2 : 3);
        assert_int_equal(vs_json_get_bool(j, "lost_files_complete", &complete), 0);
        assert_false(complete);
        vs_json_free(j);
    }
    meta_twist_set(r->fs.meta, NULL, NULL);
}

/* The search of a large library would not end in time. */
static void a_loss_in_the_trash_is_known_without_listing_the_library(void **state)
{
    struct rig *r = *state;
    struct damage no_listing = { NS_INO_ROOT, META_READDIR, -VS_ECORRUPT };
    struct ns_entry e = trash_op_config(7);
    bool complete = false;
    struct vs_json *j;

    assert_int_equal(vsfs_change(&r->fs, &e, NULL), 0);
    rig_store(r, NS_INO_ROOT, "film", r->bytes, 100000);
    e = (struct ns_entry){
        .kind = NS_E_UNLINK, .parent = NS_INO_ROOT, .name = "film", .name_len = 4
    };
    assert_int_equal(vsfs_change(&r->fs, &e, NULL), 0);
    rig_stores_down(r, 3, true);
    r->fs.meta = meta_twist_new(r->fs.meta);
    meta_twist_set(r->fs.meta, answer_damaged, &no_listing);
    j = status(r);
    meta_twist_set(r->fs.meta, NULL, NULL);
    assert_int_equal(vs_json_get_bool(j, "lost_files_complete", &complete), 0);
    assert_true(complete);
    assert_int_equal(number(j, "lost_in_trash_count"), 1);
    vs_json_free(j);
}

static void say_full(void *arg, struct store_health *h)
{
    (void)arg;
    h->total_bytes = UINT64_C(4) << 40;
    h->free_bytes = 5u << 20;
}

static void a_full_disk_is_said(void **state)
{
    struct rig *r = *state;
    const struct store_twist twist = { .healthy = say_full };
    struct vs_json *j;
    bool full = false;

    store_twist_set(store_twist_entry(&r->fs.stores, 1), &twist);
    j = status(r);
    assert_string_equal(vs_json_get_text(j, "state"), "degraded");
    check_text(j, "advice", "Disk 2 is full");
    assert_int_equal(
        vs_json_get_bool(vs_json_next(vs_json_first(vs_json_get(j, "nodes"))), "full", &full), 0);
    assert_true(full);
    assert_null(vs_json_get(vs_json_first(vs_json_get(j, "nodes")), "full"));
    vs_json_free(j);
}

static void say_readonly(void *arg, struct store_health *h)
{
    (void)arg;
    h->state = STORE_READONLY;
    snprintf(h->why, sizeof(h->why), "its disk is failing");
}

static void a_store_that_takes_no_puts_is_said_with_its_reason(void **state)
{
    struct rig *r = *state;
    const struct store_twist twist = { .healthy = say_readonly };
    const struct vs_json *n;
    struct vs_json *j;

    store_twist_set(store_twist_entry(&r->fs.stores, 0), &twist);
    store_set_put_path(&r->fs.stores, 0, "/disk");
    j = status(r);
    assert_string_equal(vs_json_get_text(j, "state"), "degraded");
    assert_string_equal(vs_json_get_text(j, "new_files_stored_as"), "rs:2+2");
    n = vs_json_first(vs_json_get(j, "nodes"));
    assert_string_equal(vs_json_get_text(n, "state"), "readonly");
    assert_string_equal(vs_json_get_text(n, "why"), "its disk is failing");
    assert_string_equal(vs_json_get_text(n, "path"), "/disk");
    assert_string_equal(vs_json_get_text(n, "id"), "1");
    vs_json_free(j);
}

static void less_redundancy_than_there_could_be_is_said(void **state)
{
    struct rig *r = *state;
    struct vs_json *j;

    rig_stores_down(r, 3, true);
    rig_store(r, NS_INO_ROOT, "film", r->bytes, 1u << 20); /* two copies */
    rig_stores_down(r, 3, false);
    j = status(r);
    assert_string_equal(vs_json_get_text(j, "state"), "degraded");
    assert_int_equal(number(j, "chunks_degraded"), 1);
    check_text(j, "advice", "Some files have reduced redundancy");
    check_text(j, "advice", "repair is not scheduled yet"); /* The rig has none. */
    vs_json_free(j);
}

static void too_few_stores_are_said_loudly(void **state)
{
    struct rig *r = *state;
    struct vs_json *j;

    r->fs.stores.count = 1;
    j = status(r);
    assert_string_equal(vs_json_get_text(j, "new_files_stored_as"), "replicate:1");
    check_text(j, "advice", "only 1 disk: the loss of it loses files");
    vs_json_free(j);
    r->fs.stores.count = 2;
    j = status(r);
    assert_string_equal(vs_json_get_text(j, "new_files_stored_as"), "replicate:2");
    check_text(j, "advice", "only 2 disks: the loss of both loses files");
    vs_json_free(j);
    r->fs.stores.count = RIG_STORES;
}

static void answer_down(void *arg, struct meta_req *r)
{
    if (r->op == *(enum meta_op *)arg)
        r->status = -VS_EDOWN;
}

/* Never an empty or a good-looking status instead. */
static void check_verdict(struct rig *r, const char *state, const char *cause)
{
    struct vs_json *j = status(r);

    assert_string_equal(vs_json_get_text(j, "state"), state);
    assert_string_equal(vs_json_get_text(j, "cause"), cause);
    assert_int_equal(vs_json_get(j, "chunks") == NULL, strcmp(state, "down") == 0);
    vs_json_free(j);
}

static _Atomic bool is_count_held;

/* The status has a problem with this cause, until the metadata behaves normally again. */
static void check_cured(struct rig *r, const char *cause)
{
    struct vs_json *j = status(r);
    const int64_t until_ns = vs_now_ns(&vs_clock_system) + HANG_MS * VS_NS_PER_MS;

    is_count_held = false;
    assert_string_equal(vs_json_get_text(j, "cause"), cause);
    assert_int_equal(vs_json_count(vs_json_get(j, "problems")), 1);
    meta_twist_set(r->fs.meta, NULL, NULL);
    while (vs_json_count(vs_json_get(j, "problems")) > 0) {
        assert_true(vs_now_ns(&vs_clock_system) < until_ns);
        vs_json_free(j);
        j = status(r);
    }
    vs_json_free(j);
}

static void hold_the_count(void *arg, struct meta_req *r)
{
    (void)arg;
    if (r->op == META_GETXATTR && r->ino == CHUNK_SUMS_INO && strcmp(r->name, CHUNK_SUMS_ALL) == 0)
        while (is_count_held)
            usleep(1000);
}

static void a_count_that_does_not_finish_is_no_evidence(void **state)
{
    const unsigned min_timeout_ms = vs_timeout_ms(0);
    struct rig *r = *state;

    r->fs.meta = meta_twist_new(r->fs.meta);
    census_keeper_free(r->fs.census);
    assert_int_equal(lost_files_keeper_new(&r->fs, &r->fs.census), 0);
    vs_min_timeout_set_ms(5000);
    is_count_held = true;
    meta_twist_set(r->fs.meta, hold_the_count, NULL);
    check_cured(r, "not_counted");
    vs_min_timeout_set_ms(min_timeout_ms);
}

static void metadata_out_of_reach_is_down(void **state)
{
    struct rig *r = *state;
    enum meta_op op = META_STATS;

    r->fs.meta = meta_twist_new(r->fs.meta);
    census_keeper_free(r->fs.census);
    assert_int_equal(lost_files_keeper_new(&r->fs, &r->fs.census), 0);
    meta_twist_set(r->fs.meta, answer_down, &op);
    check_verdict(r, "down", "metadata_not_responding");
    op = META_GETXATTR;
    check_cured(r, "metadata_not_responding");
}

static void a_failed_change_counts_until_a_probe_succeeds(void **state)
{
    struct rig *r = *state;
    const struct ns_entry change = { .kind = NS_E_RESERVE, .count = 1 };
    enum meta_op op = META_CHANGE;

    r->fs.meta = meta_twist_new(r->fs.meta);
    meta_twist_set(r->fs.meta, answer_down, &op);
    assert_int_equal(vsfs_change(&r->fs, &change, NULL), -VS_EDOWN);
    check_verdict(r, "degraded", "metadata_error");
    check_cured(r, "metadata_error");
    check_verdict(r, "ok", "none");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        RIG_TEST(an_empty_mount_is_ok),
        RIG_TEST(what_is_stored_is_counted),
        RIG_TEST(every_number_of_stores_down_is_said),
        RIG_TEST(files_that_cannot_be_read_are_named),
        RIG_TEST(one_damaged_file_or_directory_hides_no_other_lost_file),
        RIG_TEST(a_loss_in_the_trash_is_known_without_listing_the_library),
        RIG_TEST(a_full_disk_is_said),
        RIG_TEST(a_store_that_takes_no_puts_is_said_with_its_reason),
        RIG_TEST(less_redundancy_than_there_could_be_is_said),
        RIG_TEST(too_few_stores_are_said_loudly),
        RIG_TEST(a_count_that_does_not_finish_is_no_evidence),
        RIG_TEST(metadata_out_of_reach_is_down),
        RIG_TEST(a_failed_change_counts_until_a_probe_succeeds),
    };

    vs_min_timeout_set_ms(HANG_MS);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
