/* A command loads the records of its PATH, whatever else the log has. */
#include "common/base/mix.h"
#include "fs/mount/trash/plan.h"
#include "meta/model/trash_op.h"
#include "tests/support/trash_rig.h"

#include <stdlib.h>
#include <sys/stat.h>

static size_t loaded(struct names_rig *r, struct trash_request q, const char *path)
{
    const struct trash_caller admin = { .is_admin = true };
    struct plan p;
    size_t count;

    snprintf(q.path, sizeof(q.path), "%s", path);
    plan_init(&p, r->fs, trash_index_new(r->fs->meta), &admin, &q);
    assert_int_equal(plan_open(&p), 0);
    count = p.record_count;
    plan_close(&p);
    trash_index_free(p.index);
    return count;
}

static void earlier_changes_are_not_loaded(void **state)
{
    struct names_rig *r = trig_start(state);
    struct trash_request since;

    names_rig_put(r, AT(r, "kept"), "kept");
    names_rig_put(r, AT(r, "also kept"), "kept");
    names_rig_put(r, AT(r, "a"), "a");
    names_rig_advance(r, 2);
    since = trig_mark(r);
    trig_remove(r, "a");
    assert_int_equal(loaded(r, since, ""), 2);
    assert_int_equal(loaded(r, (struct trash_request){ .verb = TRASH_LIST }, ""), 1);
}

static void changes_in_other_folders_are_not_loaded(void **state)
{
    struct names_rig *r = trig_start(state);
    const struct trash_request since = trig_mark(r), list = { .verb = TRASH_LIST };

    names_rig_mkdir(r, AT(r, "a"));
    names_rig_mkdir(r, AT(r, "a/x"));
    names_rig_mkdir(r, AT(r, "b"));
    names_rig_mkdir(r, AT(r, "b/y"));
    names_rig_put(r, AT(r, "a/x/file"), "a");
    names_rig_put(r, AT(r, "b/y/file"), "b");
    trig_remove(r, "a/x/file");
    trig_remove(r, "b/y/file");
    assert_int_equal(loaded(r, list, "a/x"), 1);
    assert_int_equal(loaded(r, since, "a/x"), 4); /* with both directories */
}

/* Each day has a directory with a clip that is written, overwritten, touched and deleted. */
static void record_days(struct names_rig *r, unsigned first, unsigned count)
{
    const struct ns_attr private = { .mode = 0600 };
    char dir[64], clip[80];

    for (unsigned day = first; day < first + count; day++) {
        snprintf(dir, sizeof(dir), "cameras/gate/%u", day);
        snprintf(clip, sizeof(clip), "%s/clip", dir);
        names_rig_mkdir(r, AT(r, dir));
        names_rig_put(r, AT(r, clip), "clip");
        trig_overwrite(r, clip, "other");
        names_rig_setattr(r, names_rig_ino(r, AT(r, clip)), NULL, NS_SET_MODE, &private, NULL, 0);
        trig_remove(r, clip);
        assert_int_equal(inbox_rmdir(r->fs, AT(r, dir), strlen(trig_name(dir))), 0);
    }
}

static void a_camera_costs_another_folder_nothing(void **state)
{
    static const uint16_t verbs[] = { TRASH_LIST, TRASH_RESTORE, TRASH_UNDO, TRASH_RELEASE,
                                      TRASH_EMPTY };
    struct names_rig *r = trig_start(state);
    struct trash_request q;

    names_rig_mkdir(r, AT(r, "cameras"));
    names_rig_mkdir(r, AT(r, "cameras/gate"));
    names_rig_mkdir(r, AT(r, "family"));
    names_rig_mkdir(r, AT(r, "family/2026"));
    names_rig_put(r, AT(r, "family/2026/deleted"), "a");
    names_rig_put(r, AT(r, "family/2026/edited"), "b");
    names_rig_advance(r, 2);
    q = trig_mark(r);
    trig_remove(r, "family/2026/deleted");
    record_days(r, 0, 40);
    trig_overwrite(r, "family/2026/edited", "c");
    record_days(r, 40, 2);
    for (size_t n = 0; n < sizeof(verbs) / sizeof(verbs[0]); n++) {
        /* The two files have four records, and a restore also selects the directory. */
        const size_t expected = verbs[n] == TRASH_RESTORE ? 5 : 4;

        q.verb = verbs[n];
        assert_in_range(loaded(r, q, "family/2026"), 2, expected);
    }
}

/* ---- against the whole log ---- */

#define SEEDS       6
#define CHANGES     250
#define PATH_BYTES  16
#define PATHS       (3 + 9 + 27) /* All of up to three components, each of which is a, b or c. */
#define TIME_POINTS 4

static const char *path_of(uint64_t number, char ret[PATH_BYTES])
{
    size_t len = 0;

    for (number = number % PATHS + 1; number > 0; number = (number - 1) / 3) {
        ret[len++] = (char)('a' + (number - 1) % 3);
        ret[len++] = number > 3 ? '/' : '\0';
    }
    return ret;
}

static uint32_t type_of(struct names_rig *r, const char *path, uint64_t *ret_ino)
{
    struct meta_req q = { .op = META_LOOKUP, .attr.ino = NS_INO_ROOT, .name_len = 1 };

    for (size_t at = 0; at < strlen(path); at += 2) {
        q.ino = q.attr.ino;
        q.name = path + at;
        if (meta_call(r->fs->meta, &q) < 0)
            return at + 1 == strlen(path) && q.status == -ENOENT ? 0 : UINT32_MAX;
    }
    *ret_ino = q.attr.ino;
    return q.attr.mode & S_IFMT;
}

/* Many renames and removals of directories are refused. */
static void change_at_random(struct names_rig *r, uint64_t random)
{
    const struct ns_attr mode = { .mode = 0700 | (random >> 40 & 077) };
    char path[PATH_BYTES], other[PATH_BYTES];
    uint64_t ino = 0, other_ino;
    const uint32_t type = type_of(r, path_of(random >> 8, path), &ino);
    const uint32_t other_type = type_of(r, path_of(random >> 24, other), &other_ino);
    const unsigned choice = random % 8;

    if (type == UINT32_MAX)
        return;
    if (type == 0 && (choice < 4 || strlen(path) == 1))
        names_rig_mkdir(r, AT(r, path));
    else if (type == 0)
        names_rig_put(r, AT(r, path), "new");
    else if (choice < 3 && other_type != UINT32_MAX)
        (void)names_rig_rename(r, AT(r, path), AT(r, other), 0);
    else if (choice == 3)
        names_rig_setattr(r, ino, NULL, NS_SET_MODE, &mode, NULL, 0);
    else if (type == S_IFDIR)
        (void)inbox_rmdir(r->fs, AT(r, path), 1);
    else if (choice < 6 && other_type == 0)
        trig_link(r, path, other);
    else if (choice < 7)
        trig_overwrite(r, path, "other");
    else
        trig_remove(r, path);
}

/* Describe what the command finds at `path`, if it loads the records for `loaded_path`. */
static uint64_t digest_of(struct names_rig *r, struct trash_request q, const char *loaded_path,
                          const char *path)
{
    const struct trash_caller admin = { .is_admin = true };
    uint64_t digest = 0;
    struct plan p;

    snprintf(q.path, sizeof(q.path), "%s", loaded_path);
    plan_init(&p, r->fs, trash_index_new(r->fs->meta), &admin, &q);
    assert_int_equal(plan_open(&p), 0);
    p.path_len = (size_t)snprintf(q.path, sizeof(q.path), "%s", path);
    if (q.verb == TRASH_UNDO)
        (void)plan_undo(&p);
    for (const struct action *a = p.list.v; a < p.list.v + p.list.count; a++)
        digest +=
            vs_mix64(vs_mix64(vs_mix64(a->ino << 8 | a->kind) + a->to.dir) + (uint64_t)a->status);
    for (size_t n = 0; q.verb == TRASH_LIST && n < p.record_count; n++) {
        const struct trash_record *t = &p.records[n];

        if ((t->kind == TRASH_REMOVED || t->kind == TRASH_REWRITTEN) && plan_covers(&p, &t->place))
            digest += vs_mix64(t->seq << 8 | t->flags);
    }
    plan_close(&p);
    trash_index_free(p.index);
    return digest;
}

static unsigned compare_with_whole_log(struct names_rig *r, struct trash_request q)
{
    char path[PATH_BYTES];
    unsigned nonempty = 0;

    for (unsigned n = 0; n < PATHS; n++) {
        const uint64_t expected = digest_of(r, q, "", path_of(n, path));

        if (digest_of(r, q, path, path) != expected)
            fail_msg("verb %u of %s", q.verb, path);
        nonempty += expected != 0;
    }
    return nonempty;
}

/* An upgrade of old logs gives the trash no index. */
static void start_without_index(struct names_rig *r)
{
    struct ns_entry config = trash_op_config(7), upgrade = trash_op_upgrade(0);

    upgrade.base_version = 0;
    assert_int_equal(vsfs_change(r->fs, &config, NULL), 0);
    assert_int_equal(vsfs_change(r->fs, &upgrade, NULL), 0);
}

static void a_folder_has_the_results_of_the_whole_log_after_any_renames_and_links(void **state)
{
    unsigned nonempty = 0;

    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        struct trash_request commands[1 + TIME_POINTS] = { { .verb = TRASH_LIST } };
        struct ns_entry upgrade = trash_op_upgrade(0);
        struct names_rig *r;

        assert_int_equal(names_rig_teardown(state), 0);
        assert_int_equal(names_rig_setup(state), 0);
        r = *state;
        start_without_index(r);
        for (unsigned n = 0; n < TIME_POINTS * CHANGES; n++) {
            if (n == seed % 3 * 2 * CHANGES) /* at the start, halfway, or never */
                assert_int_equal(vsfs_change(r->fs, &upgrade, NULL), 0);
            if (n % CHANGES == CHANGES - 20 * (n / CHANGES + 1)) {
                names_rig_advance(r, 2);
                commands[1 + n / CHANGES] = trig_mark(r);
            }
            change_at_random(r, vs_mix64(seed << 32 | n));
        }
        for (size_t n = 0; n <= TIME_POINTS; n++)
            nonempty += compare_with_whole_log(r, commands[n]);
    }
    assert_in_range(nonempty, SEEDS * PATHS, UINT32_MAX);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        NAMES_TEST(earlier_changes_are_not_loaded),
        NAMES_TEST(changes_in_other_folders_are_not_loaded),
        NAMES_TEST(a_camera_costs_another_folder_nothing),
        NAMES_TEST(a_folder_has_the_results_of_the_whole_log_after_any_renames_and_links),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
