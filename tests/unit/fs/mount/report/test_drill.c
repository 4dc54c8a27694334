/* A drill takes stores away from the readers of a mount: what they read stays right, nobody sees an
 * error, and nothing is repaired that is not broken. */
#include "common/base/err.h"
#include "common/os/waiter.h"
#include "fs/mount/report/drill.h"
#include "node/store/drill_store.h"
#include "tests/support/chunk_rig.h"
#include "tests/support/store_mem.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#define LEN (3 * 2 * 65536)

struct fixture {
    struct chunk_rig *rig;
    struct vsfs fs;
    char why[VS_WHY_BYTES];
};

static struct fixture *open_fixture(struct chunk_rig *rig)
{
    static struct fixture f;

    f = (struct fixture){ .rig = rig,
                          .fs = { .meta = &rig->meta,
                                  .stores = rig->stores,
                                  .exec = rig->exec,
                                  .clock = &vs_clock_system,
                                  .reader = rig->reader } };
    for (unsigned i = 0; i < CHUNK_RIG_STORES; i++)
        snprintf(f.fs.stores.entries[i].name, sizeof(f.fs.stores.entries[i].name), "n%u", i + 1);
    return &f;
}

static int begin(struct fixture *f, const char *faults, struct drill **ret)
{
    struct vs_json *j = NULL;
    char text[256];
    int r;

    snprintf(text, sizeof(text), "{\"faults\":[%s],\"seconds\":60}", faults);
    assert_int_equal(vs_json_parse(text, strlen(text), &j), 0);
    r = drill_begin(&f->fs, j, ret, f->why);
    vs_json_free(j);
    return r;
}

/* End the drill; the member `key` of what it says. */
static uint64_t end(struct drill *d, const char *key)
{
    struct vs_json *j = vs_json_object();
    uint64_t v = 0;

    drill_end(d, j);
    assert_int_equal(vs_json_get_u64(j, key, &v), 0);
    vs_json_free(j);
    return v;
}

struct read_wait {
    struct chunk_read read;
    struct waiter waiter;
};

static void read_done(struct chunk_read *r)
{
    waiter_wake(&vs_container_of(r, struct read_wait, read)->waiter);
}

static void check_read(struct fixture *f, unsigned c)
{
    struct read_wait w = {
        .read = { .chunk = f->rig->at[c].chunk, .bytes = LEN, .done = read_done },
        .waiter = WAITER_INIT,
    };

    if (chunk_read_start(f->rig->reader, &w.read) == 0)
        waiter_wait(&w.waiter);
    assert_int_equal(w.read.status, 0);
    assert_memory_equal(w.read.data, f->rig->at[c].bytes, LEN);
    chunk_read_put(&w.read);
}

static void a_drill_leaves_the_bytes_right_and_nothing_to_repair(void **state)
{
    static const char *const pairs[][2] = { { "dead", "frozen" }, { "slow", "wrong" } };
    struct fixture *f = open_fixture(*state);
    char faults[64];

    for (size_t i = 0; i < sizeof(pairs) / sizeof(pairs[0]); i++) {
        unsigned c = chunk_rig_write(f->rig, LEN, rs32), n = c % CHUNK_RIG_STORES;
        struct drill *d = NULL;

        snprintf(faults, sizeof(faults), "\"n%u=%s\",\"n%u=%s\"", n + 1, pairs[i][0],
                 (n + 1) % CHUNK_RIG_STORES + 1, pairs[i][1]);
        check_read(f, c); /* a drill reads anew what is in memory */
        assert_int_equal(begin(f, faults, &d), 0);
        check_read(f, c);
        assert_true(end(d, "reads_of_faulty_stores") >= 2);
        assert_int_equal(bad_frags_count(&f->fs.stores.bad_frags), 0);
    }
}

static void more_stores_than_can_be_missed_are_refused(void **state)
{
    struct fixture *f = open_fixture(*state);
    struct drill *d = NULL;

    chunk_rig_write(f->rig, LEN, rs32);
    assert_int_equal(begin(f, "\"n1=dead\",\"n2=frozen\",\"n3=wrong\"", &d), -VS_ELOST);
    assert_non_null(strstr(f->why, "without n1, n2, n3 1 chunk"));
    assert_int_equal(begin(f, "\"n1=dead\",\"n2=frozen\",\"n3=slow\"", &d), 0); /* slow is there */
    end(d, "reads_failed");

    chunk_rig_down(f->rig, 1u << 4);
    assert_int_equal(begin(f, "\"n1=dead\",\"n2=frozen\"", &d), -VS_ELOST);
    assert_non_null(strstr(f->why, "n1, n2, n5 (down already)"));
    assert_int_equal(begin(f, "\"n1=dead\"", &d), 0);
    end(d, "reads_failed");
    chunk_rig_down(f->rig, 0);
}

/* What is lost anyway is no reason to refuse. */
static void lost_films_do_not_forbid_a_drill(void **state)
{
    struct fixture *f = open_fixture(*state);
    struct drill *d = NULL;

    chunk_rig_write(f->rig, LEN, one);
    chunk_rig_write(f->rig, LEN, rs32);
    chunk_rig_down(f->rig, 1); /* the only copy */
    assert_int_equal(begin(f, "\"n2=dead\"", &d), 0);
    end(d, "reads_failed");
    chunk_rig_down(f->rig, 0);
}

static void a_store_that_fails_during_a_drill_causes_no_error(void **state)
{
    struct fixture *f = open_fixture(*state);
    unsigned c = chunk_rig_write(f->rig, LEN, rs32);
    struct drill *d = NULL;

    assert_int_equal(begin(f, "\"n1=dead\",\"n2=frozen\"", &d), 0);
    chunk_rig_down(f->rig, 1u << 2);
    check_read(f, c);
    assert_int_equal(end(d, "reads_failed"), 1);
    chunk_rig_down(f->rig, 0);
}

static void real_damage_is_still_listed_for_repair(void **state)
{
    struct fixture *f = open_fixture(*state);
    unsigned c = chunk_rig_write(f->rig, LEN, rs32);
    struct frag_key key = { f->rig->at[c].chunk.id, 1, 1 };
    unsigned holder = (c + 1) % CHUNK_RIG_STORES;
    struct drill *d = NULL;
    char fault[16];

    snprintf(fault, sizeof(fault), "\"n%u=wrong\"", c % CHUNK_RIG_STORES + 1);
    assert_int_equal(store_mem_flip(f->rig->mem[holder], &key, 0), 0);
    assert_int_equal(begin(f, fault, &d), 0);
    check_read(f, c);
    end(d, "reads_failed");
    assert_int_equal(bad_frags_count(&f->fs.stores.bad_frags), 1);
}

static void there_is_one_drill_at_a_time(void **state)
{
    struct fixture *f = open_fixture(*state);
    struct drill *d = NULL, *other = NULL;

    assert_int_equal(begin(f, "\"n1=dead\"", &d), 0);
    assert_int_equal(begin(f, "\"n2=dead\"", &other), -EBUSY);
    end(d, "reads_failed");
    assert_int_equal(begin(f, "\"n2=dead\"", &other), 0);
    end(other, "reads_failed");
}

static void what_makes_no_sense_is_refused_with_a_sentence(void **state)
{
    static const char *const bad[] = {
        "\"n1\"", "\"n1=late\"", "\"n9=dead\"", "\"=dead\"", "7", ""
    };
    struct fixture *f = open_fixture(*state);
    struct drill *d = NULL;

    for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++) {
        f->why[0] = '\0';
        assert_true(begin(f, bad[i], &d) < 0);
        assert_true(strlen(f->why) > 20);
    }
    assert_null(d);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CHUNK_TEST(a_drill_leaves_the_bytes_right_and_nothing_to_repair),
        CHUNK_TEST(more_stores_than_can_be_missed_are_refused),
        CHUNK_TEST(lost_films_do_not_forbid_a_drill),
        CHUNK_TEST(a_store_that_fails_during_a_drill_causes_no_error),
        CHUNK_TEST(real_damage_is_still_listed_for_repair),
        CHUNK_TEST(there_is_one_drill_at_a_time),
        CHUNK_TEST(what_makes_no_sense_is_refused_with_a_sentence),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
