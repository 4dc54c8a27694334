/* mount_lease: who says that it lives, who is ended, and what is forgotten when. */
#include "fs/mount/inbox/inbox.h"
#include "fs/mount/peers/mount_lease.h"
#include "fs/mount/write/orphan.h"
#include "tests/support/exec_serial.h"
#include "tests/support/names_rig.h"
#include "tests/support/upload_rig.h"
#include <errno.h>
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#define ROOT NS_INO_ROOT
#define MIB  (1u << 20)
#define US   7
#define THEM 8

static int setup(void **state)
{
    struct names_rig *r;
    int e = names_rig_setup(state);

    r = *state;
    r->fs->mount = US;
    r->fs->shared = true;
    return e;
}

static int teardown(void **state)
{
    struct names_rig *r = *state;

    mount_lease_stop(r->fs->lease);
    r->fs->lease = NULL;
    return names_rig_teardown(state);
}

static int sign(struct names_rig *r, uint64_t mount)
{
    struct ns_entry e = { .kind = NS_E_MOUNT, .mount = mount };

    return vsfs_change(r->fs, &e, NULL);
}

/* The number of keep-alives that a mount has sent; 0: it is not live. */
static uint64_t signs_of(struct names_rig *r, uint64_t mount)
{
    struct vs_id pairs[8];
    struct meta_req q = {
        .op = META_SCAN, .scan = META_SCAN_MOUNTS, .scan_ids = pairs, .scan_max = 8
    };

    assert_int_equal(meta_call(r->fs->meta, &q), 0);
    for (uint32_t n = 0; n < q.scan_count; n++) {
        uint64_t who, keepalives;

        meta_pair_get(&pairs[n], &who, &keepalives);
        if (who == mount)
            return keepalives;
    }
    return 0;
}

/* Another mount removes a file. */
static uint64_t removed_by_them(struct names_rig *r, const char *name)
{
    struct ns_entry e = {
        .kind = NS_E_UNLINK, .parent = ROOT, .name = name, .name_len = strlen(name)
    };
    struct ns_answer a;

    assert_int_equal(vsfs_change(r->fs, &e, &a), 0);
    return a.replaced.ino;
}

static void a_mount_lives_from_its_start_to_its_stop(void **state)
{
    struct names_rig *r = *state;

    assert_int_equal(signs_of(r, US), 0);
    assert_int_equal(mount_lease_start(&r->fs->lease, r->fs), 0);
    assert_int_equal(signs_of(r, US), 1);
    mount_lease_stop(r->fs->lease);
    r->fs->lease = NULL;
    assert_int_equal(signs_of(r, US), 0);
    mount_lease_stop(NULL);
}

static void what_others_remove_stays_while_it_is_open_here(void **state)
{
    struct names_rig *r = *state;
    struct file *f;
    uint64_t ino;

    assert_int_equal(mount_lease_start(&r->fs->lease, r->fs), 0);
    names_rig_put(r, ROOT, "film", "bytes");
    names_rig_put(r, ROOT, "other", "bytes");
    f = names_rig_open_file(r, ROOT, "film", O_RDONLY);
    ino = removed_by_them(r, "film");
    orphan_unlinked(r->fs, ino);
    orphan_wait();
    assert_true(names_rig_is_orphan(r, ino));
    names_rig_check_file(r, f, "bytes");
    assert_int_equal(names_rig_close_file(r, f), 0);
    orphan_wait();
    assert_false(names_rig_is_orphan(r, ino));

    ino = removed_by_them(r, "other"); /* not open here */
    orphan_unlinked(r->fs, ino);
    orphan_wait();
    assert_false(names_rig_is_orphan(r, ino));
}

static void what_is_removed_here_stays_while_another_mount_may_have_it_open(void **state)
{
    struct names_rig *r = *state;
    struct ns_entry forget = { .kind = NS_E_FORGET, .mount = THEM };

    assert_int_equal(mount_lease_start(&r->fs->lease, r->fs), 0);
    assert_int_equal(sign(r, THEM), 0);
    names_rig_put(r, ROOT, "film", "bytes");
    forget.ino = names_rig_ino(r, ROOT, "film");
    assert_int_equal(names_rig_unlink(r, ROOT, "film"), 0);
    orphan_wait();
    assert_true(names_rig_is_orphan(r, forget.ino));
    assert_int_equal(vsfs_change(r->fs, &forget, NULL), 0);
    assert_false(names_rig_is_orphan(r, forget.ino));
}

static void what_others_removed_before_the_start_is_forgotten_by_it(void **state)
{
    struct names_rig *r = *state;
    uint64_t ino;

    assert_int_equal(sign(r, US), 0); /* a former life that was killed */
    names_rig_put(r, ROOT, "film", "bytes");
    ino = removed_by_them(r, "film");
    assert_int_equal(mount_lease_start(&r->fs->lease, r->fs), 0);
    orphan_wait();
    assert_false(names_rig_is_orphan(r, ino));
}

/* Let time pass, with a turn at each renewal interval. */
static void turn_for(struct names_rig *r, unsigned seconds)
{
    for (unsigned s = 0; s < seconds; s += LEASE_LAPSE_S / LEASE_RENEWALS) {
        r->rig.clock.ahead_ns += LEASE_LAPSE_S / LEASE_RENEWALS * VS_NS_PER_S;
        mount_lease_turn(r->fs->lease);
    }
}

/* While the metadata is down no mount can renew its lease, and none can watch the others. */
static void the_first_mount_back_from_an_outage_does_not_end_the_others(void **state)
{
    struct names_rig *r = *state;

    assert_int_equal(mount_lease_start(&r->fs->lease, r->fs), 0);
    assert_int_equal(sign(r, THEM), 0);
    mount_lease_turn(r->fs->lease);
    r->rig.clock.ahead_ns += 10 * LEASE_LAPSE_S * VS_NS_PER_S;
    mount_lease_turn(r->fs->lease);
    assert_int_equal(signs_of(r, THEM), 1);
    turn_for(r, LEASE_LAPSE_S);
    assert_int_equal(signs_of(r, THEM), 0);
}

/* Killed with a film open, or cut off: silent for LEASE_LAPSE_S. */
static void a_mount_that_gives_no_sign_is_ended_and_holds_nothing(void **state)
{
    struct names_rig *r = *state;
    uint64_t ino;

    assert_int_equal(mount_lease_start(&r->fs->lease, r->fs), 0);
    assert_int_equal(sign(r, THEM), 0);
    names_rig_put(r, ROOT, "film", "bytes");
    ino = names_rig_ino(r, ROOT, "film");
    assert_int_equal(names_rig_unlink(r, ROOT, "film"), 0);
    mount_lease_turn(r->fs->lease); /* seen first */
    turn_for(r, LEASE_LAPSE_S - LEASE_LAPSE_S / LEASE_RENEWALS);
    assert_int_equal(signs_of(r, THEM), 1);
    assert_int_equal(sign(r, THEM), 0); /* just in time */
    turn_for(r, LEASE_LAPSE_S / LEASE_RENEWALS);
    orphan_wait();
    assert_int_equal(signs_of(r, THEM), 2);
    assert_true(names_rig_is_orphan(r, ino));
    turn_for(r, LEASE_LAPSE_S);
    orphan_wait();
    assert_int_equal(signs_of(r, THEM), 0);
    assert_true(signs_of(r, US) > 0);
    assert_false(names_rig_is_orphan(r, ino));
}

static void a_file_that_another_mount_removed_is_not_opened(void **state)
{
    struct names_rig *r = *state;
    struct names_caller who = { 0 };
    struct file *f;
    uint64_t ino;
    bool keep;

    assert_int_equal(mount_lease_start(&r->fs->lease, r->fs), 0);
    names_rig_put(r, ROOT, "film", "bytes");
    ino = removed_by_them(r, "film"); /* and nobody has told this mount */
    assert_int_equal(inbox_open(r->fs, &who, ino, O_RDONLY, &f, &keep), -ESTALE);
}

#define LEASE_TEST(f) cmocka_unit_test_setup_teardown(f, setup, teardown)

/* ---- uploads ---- */

/* Signs of the only session; 0: there is none. */
static uint64_t session_signs(struct upload_rig *rig)
{
    struct vs_id pair;
    struct meta_req req = {
        .op = META_SCAN, .scan = META_SCAN_SESSION_KEEPALIVES, .scan_ids = &pair, .scan_max = 1
    };
    uint64_t session, n = 0;

    assert_int_equal(meta_call(rig->meta, &req), 0);
    if (req.scan_count > 0)
        meta_pair_get(&pair, &session, &n);
    return n;
}

static void an_open_upload_gives_a_sign_each_time_and_a_freed_one_none(void **state)
{
    struct upload_rig rig;
    struct vsfs fs = { .clock = &vs_clock_system, .mount = 0 };
    struct upload_env_config up = { .mount = 7 };
    struct upload_session *session;
    struct upload_config config = { .name = "film", .name_len = 4 };
    struct upload *u;
    struct vs_exec *cpu;
    uint64_t before;

    (void)state;
    upload_rig_open(&rig, 5, 0, NULL);
    up.stores = &rig.stores;
    up.meta = fs.meta = rig.meta;
    up.exec = rig.exec;
    assert_int_equal(upload_env_new(&fs.uploads, &up), 0);
    assert_int_equal(vs_exec_start(&cpu, "cpu", 1), 0);
    assert_int_equal(vs_exec_serial_new(&fs.ops), 0);
    assert_int_equal(collect_start(&fs.collect, rig.meta, &rig.stores, NULL, cpu), 0);
    collect_set_logged(fs.collect, UINT64_MAX); /* There is no log to wait for. */
    fs.mount = 7;
    assert_int_equal(mount_lease_start(&fs.lease, &fs), 0);

    assert_int_equal(upload_session_new(&session, fs.uploads), 0);
    config.session = session;
    assert_int_equal(upload_new(&u, fs.uploads, &config), 0);
    assert_int_equal(upload_rig_append(u, 1, 9 * MIB, MIB), 0);
    while (upload_env_sessions(fs.uploads) == 0)
        usleep(1000);
    before = session_signs(&rig);
    assert_int_equal(before, 1);
    vs_exec_advance(fs.ops, (LEASE_UPLOADS_S - 1) * VS_NS_PER_S);
    vs_exec_run_all(fs.ops);
    assert_int_equal(session_signs(&rig), before);
    for (unsigned i = 1; i <= 3; i++) {
        vs_exec_advance(fs.ops, LEASE_UPLOADS_S * VS_NS_PER_S);
        vs_exec_run_all(fs.ops);
        assert_int_equal(session_signs(&rig), before + i);
    }
    upload_free(u);
    upload_session_free(session);
    while (upload_env_sessions(fs.uploads) > 0)
        usleep(1000);
    vs_exec_advance(fs.ops, LEASE_UPLOADS_S * VS_NS_PER_S);
    vs_exec_run_all(fs.ops);
    assert_int_equal(session_signs(&rig), 0);

    mount_lease_stop(fs.lease);
    collect_stop(fs.collect);
    vs_exec_stop(fs.ops);
    upload_env_free(fs.uploads);
    vs_exec_stop(cpu);
    upload_rig_close(&rig);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        LEASE_TEST(a_mount_lives_from_its_start_to_its_stop),
        LEASE_TEST(what_others_remove_stays_while_it_is_open_here),
        LEASE_TEST(what_is_removed_here_stays_while_another_mount_may_have_it_open),
        LEASE_TEST(what_others_removed_before_the_start_is_forgotten_by_it),
        LEASE_TEST(a_mount_that_gives_no_sign_is_ended_and_holds_nothing),
        LEASE_TEST(the_first_mount_back_from_an_outage_does_not_end_the_others),
        LEASE_TEST(a_file_that_another_mount_removed_is_not_opened),
        cmocka_unit_test(an_open_upload_gives_a_sign_each_time_and_a_freed_one_none),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
