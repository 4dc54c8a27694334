/* After an undo, the tree equals the snapshot of that time. The simulation (tests/sim/sim_undo.c)
 * checks the planner; this adds the selection of records, the driver, and the snapshots. */
#include "common/base/rand.h"
#include "tests/support/seeds.h"
#include "tests/support/trash_snapshot_rig.h"

#include <sys/stat.h>

#define ROUNDS 40
#define STEPS  12

/* Few names, so that they collide. */
static const char *const paths[] = { "top/a",     "top/b",     "top/a/a", "top/a/b", "top/b/a",
                                     "top/a/a/a", "top/a/b/a", "out",     "out/a" };

static const char *some_path(struct vs_rand *rand)
{
    return paths[vs_rand_u64(rand) % (sizeof(paths) / sizeof(paths[0]))];
}

static uint32_t mode_of(uint64_t root, const char *path)
{
    struct snapshot_file f;

    return srig_find(root, path, &f) == 0 ? f.attr.mode : 0;
}

static bool has_directory(uint64_t root, const char *path)
{
    char parent[SRIG_TEXT_BYTES];

    if (trig_name(path) == path)
        return true;
    snprintf(parent, sizeof(parent), "%.*s", (int)(trig_name(path) - path - 1), path);
    return S_ISDIR(mode_of(root, parent));
}

static void take_step(struct names_rig *r, struct vs_rand *rand, const char *text)
{
    const char *path = some_path(rand), *other = some_path(rand);
    const uint64_t now = srig_now(), dice = vs_rand_u64(rand) % 4;
    const uint32_t mode = mode_of(now, path);

    if (mode == 0 && has_directory(now, path)) {
        if (dice < 2)
            names_rig_mkdir(r, AT(r, path));
        else if (dice == 2 && S_ISREG(mode_of(now, other)))
            trig_link(r, other, path);
        else
            names_rig_put(r, AT(r, path), text);
    } else if (S_ISREG(mode) && dice == 0) {
        trig_overwrite(r, path, text);
    } else if (S_ISREG(mode) && dice == 1) {
        trig_remove(r, path);
    } else if (mode != 0 && strcmp(other, "out") != 0 && has_directory(now, other)) {
        (void)names_rig_rename(r, AT(r, path), AT(r, other), 0); /* It may be refused. */
    } else if (mode != 0 && mode_of(now, "out") == 0) {
        trig_move(r, path, "out");
    }
}

static void assert_same_content(struct names_rig *r, const struct snapshot_file *a,
                                const struct snapshot_file *b)
{
    struct meta_req q[2] = { { .op = META_CONTENT, .ino = a->content_ino },
                             { .op = META_CONTENT, .ino = b->content_ino } };

    for (unsigned n = 0; n < 2; n++)
        assert_int_equal(meta_call(r->fs->meta, &q[n]), 0);
    assert_int_equal(q[0].bytes.len, q[1].bytes.len);
    assert_memory_equal(q[0].bytes.data, q[1].bytes.data, q[0].bytes.len);
    assert_memory_equal(&a->attr.mtime.s, &b->attr.mtime.s, sizeof(a->attr.mtime.s));
    for (unsigned n = 0; n < 2; n++)
        vs_buf_close(&q[n].bytes);
}

/* NOLINTNEXTLINE(misc-no-recursion) */
static void assert_same_tree(struct names_rig *r, uint64_t then, uint64_t now)
{
    char names[SRIG_TEXT_BYTES], *rest = names;

    snprintf(names, sizeof(names), "%s", srig_list(then));
    assert_string_equal(srig_list(now), names);
    for (const char *name; *(name = strsep(&rest, " ")) != '\0';) {
        struct snapshot_file a, b;

        assert_int_equal(srig_find(then, name, &a), 0);
        assert_int_equal(srig_find(now, name, &b), 0);
        assert_int_equal(a.attr.mode, b.attr.mode);
        if (S_ISDIR(a.attr.mode))
            assert_same_tree(r, a.attr.ino, b.attr.ino);
        else
            assert_same_content(r, &a, &b);
    }
}

static void after_an_undo_the_folder_equals_its_snapshot(void **state)
{
    struct names_rig *r = srig_start(state);
    struct vs_rand rand;
    unsigned compared = 0;

    vs_rand_init(&rand, SEED_FIRST);
    names_rig_mkdir(r, AT(r, "top"));
    for (unsigned round = 0; round < ROUNDS; round++) {
        const uint64_t then = srig_now();
        const struct trash_request since = trig_mark(r);
        const char *scope = round % 4 == 1 ? "" : "top";

        for (unsigned step = 0; step < STEPS; step++) {
            char text[32];

            snprintf(text, sizeof(text), "%u.%u", round, step);
            take_step(r, &rand, text);
        }
        if (round % 4 == 0) /* The next rounds start from this tree. */
            continue;
        /* The way out of the folder may be blocked. */
        if (trig_number(r, since, scope, "failed") > 0 && scope[0] != '\0')
            continue;
        assert_same_tree(r, srig_node(then, "top"), srig_node(srig_now(), "top"));
        compared++;
    }
    assert_true(compared > ROUNDS / 2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        SNAPSHOT_TEST(after_an_undo_the_folder_equals_its_snapshot),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
