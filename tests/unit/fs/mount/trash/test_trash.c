/* The first command after a mount reads the keys of its folder, however long the log is. */
#include "common/base/list.h"
#include "fs/mount/write/orphan.h"
#include "meta/model/schema.h"
#include "meta/replica/replica_impl.h"
#include "tests/support/trash_snapshot_rig.h"

#include <time.h>

#define FOLDER     "home/anna/videos/2026/wedding"
#define NEIGHBOUR  "home/anna/videos/2026/camera"
#define FEW_DAYS   10
#define MANY_DAYS  400
#define SEARCH_MAX 32 /* records that are passed to find a time */

static const struct kv_ops *real_ops;
static _Atomic uint64_t keys_read; /* of the log, and of the tables after those of the locks */

static void count_key(const uint8_t *key)
{
    keys_read += key[0] == NS_T_TRASH_LOG || key[0] >= NS_T_TRASH_QUEUE;
}

static int counted_get(struct kv *kv, const void *key, size_t key_len, struct vs_buf *ret)
{
    count_key(key);
    return real_ops->get(kv, key, key_len, ret);
}

struct counted_scan {
    kv_scan_fn *fn;
    void *arg;
};

static int counted_item(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                        size_t value_len)
{
    const struct counted_scan *scan = arg;

    count_key(key);
    return scan->fn(scan->arg, key, key_len, value, value_len);
}

static int counted_scan(struct kv *kv, const void *from, size_t from_len, const void *to,
                        size_t to_len, kv_scan_fn *fn, void *arg)
{
    count_key(from);
    return real_ops->scan(kv, from, from_len, to, to_len, counted_item,
                          &(struct counted_scan){ fn, arg });
}

static void count_reads(struct names_rig *r)
{
    struct kv *kv = vs_container_of(r->fs->meta, struct meta_replica, client)->ns;
    static struct kv_ops ops;

    real_ops = kv->ops;
    ops = *real_ops;
    ops.get = counted_get;
    ops.scan = counted_scan;
    orphan_wait(); /* Its entries read the same tables. */
    kv->ops = &ops;
}

/* Each day has every kind of change, in a directory that is renamed and then deleted. */
static void record_days(struct names_rig *r, unsigned count)
{
    const struct ns_attr private = { .mode = 0600 };

    for (unsigned day = 0; day < count; day++) {
        names_rig_mkdir(r, AT(r, NEIGHBOUR "/today"));
        names_rig_put(r, AT(r, NEIGHBOUR "/today/clip"), "clip");
        trig_overwrite(r, NEIGHBOUR "/today/clip", "other");
        names_rig_setattr(r, names_rig_ino(r, AT(r, NEIGHBOUR "/today/clip")), NULL, NS_SET_MODE,
                          &private, NULL, 0);
        trig_move(r, NEIGHBOUR "/today", NEIGHBOUR "/done");
        trig_remove(r, NEIGHBOUR "/done/clip");
        assert_int_equal(inbox_rmdir(r->fs, AT(r, NEIGHBOUR "/done"), strlen("done")), 0);
    }
}

/* The oldest change of the log is held, so each command looks for an alarm. */
static void delete_from_archive(struct names_rig *r)
{
    const struct trash_request hold = { .verb = TRASH_POLICY, .days = TRASH_POLICY_HOLD };

    names_rig_mkdir(r, AT(r, "archive"));
    vs_json_free(trig_run(r, hold, "archive"));
    names_rig_put(r, AT(r, "archive/held"), "held");
    trig_remove(r, "archive/held");
}

enum { LIST, UNDO, SNAPSHOT, RESTORE, COMMANDS };

static void count_commands(void **state, unsigned days, uint64_t ret[COMMANDS])
{
    static const char *const dirs[] = {
        "home",    "home/anna",      "home/anna/videos", "home/anna/videos/2026",
        NEIGHBOUR, "home/anna/draft"
    };
    struct names_rig *r = srig_start(state);
    struct trash_request undo;
    struct vs_json *response;
    char minute[64];
    time_t minute_s;

    delete_from_archive(r);
    for (size_t n = 0; n < sizeof(dirs) / sizeof(dirs[0]); n++)
        names_rig_mkdir(r, AT(r, dirs[n]));
    names_rig_put(r, AT(r, "home/anna/draft/early"), "a");
    names_rig_put(r, AT(r, "home/anna/draft/deleted"), "b");
    names_rig_put(r, AT(r, "home/anna/draft/edited"), "c");
    trig_remove(r, "home/anna/draft/early");
    trig_move(r, "home/anna/draft", FOLDER);
    record_days(r, days);
    names_rig_advance(r, 120);
    undo = trig_mark(r);
    undo.is_dry_run = true;
    minute_s = undo.since_s - undo.since_s % 60;
    assert_true(strftime(minute, sizeof(minute), "@GMT-%Y.%m.%d-%H.%M.%S", gmtime(&minute_s)) > 0);
    trig_remove(r, FOLDER "/deleted");
    record_days(r, days);
    trig_overwrite(r, FOLDER "/edited", "d");
    names_rig_settle(r);
    count_reads(r);

    keys_read = 0;
    response = trig_run(r, (struct trash_request){ .verb = TRASH_LIST }, FOLDER);
    ret[LIST] = atomic_exchange(&keys_read, 0);
    assert_int_equal(vs_json_count(vs_json_get(response, "entries")), 3);
    vs_json_free(response);
    assert_int_equal(trig_number(r, undo, FOLDER, "changed"), 2);
    ret[UNDO] = atomic_exchange(&keys_read, 0);
    assert_string_equal(srig_list(srig_node(srig_node(SNAPSHOT_NODE_TOP, minute), FOLDER)),
                        "deleted edited ");
    ret[SNAPSHOT] = atomic_exchange(&keys_read, 0);
    trig_restore(r, FOLDER);
    ret[RESTORE] = atomic_exchange(&keys_read, 0);
    assert_true(trig_exists(r, FOLDER "/early") && trig_exists(r, FOLDER "/deleted"));
}

static void the_first_command_reads_no_more_beside_a_long_log(void **state)
{
    static const char *const names[] = { "trash ls", "undo", "a snapshot", "trash restore" };
    /* A snapshot finds its time again for each step of the path. */
    static const uint64_t searches[] = { [UNDO] = 1, [SNAPSHOT] = 16, [RESTORE] = 0 };
    uint64_t few[COMMANDS], many[COMMANDS];

    count_commands(state, FEW_DAYS, few);
    assert_int_equal(srig_teardown(state), 0);
    assert_int_equal(names_rig_setup(state), 0);
    count_commands(state, MANY_DAYS, many);
    for (size_t n = 0; n < COMMANDS; n++)
        print_message("%s reads %llu and %llu keys\n", names[n], (unsigned long long)few[n],
                      (unsigned long long)many[n]);
    for (size_t n = 0; n < COMMANDS; n++)
        assert_in_range(many[n], 1, few[n] + searches[n] * SEARCH_MAX);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        SNAPSHOT_TEST(the_first_command_reads_no_more_beside_a_long_log),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
