/* verdict: "ok" needs evidence, and the advice names the member and a command that fits. */
#include "meta/report/verdict.h"
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#define DAY_S INT64_C(86400)

/* A healthy mount with five nodes; cluster() adds three replicas. */
struct fixture {
    struct verdict_facts f;
    struct meta_replica_status replicas[3];
    struct vs_json *report;
};

static int setup(void **state)
{
    static struct fixture x;
    struct vs_json *nodes = vs_json_array();

    x = (struct fixture){ .report = vs_json_object() };
    for (char id[] = "n1"; id[1] <= '5'; id[1]++) {
        struct vs_json *n = vs_json_object();

        vs_json_set_text(n, "id", id);
        vs_json_set_text(n, "state", "up");
        vs_json_add(nodes, n);
    }
    vs_json_set(x.report, "nodes", nodes);
    x.f = (struct verdict_facts){ .mountpoint = "/mnt",
                                  .data_dir = "/data",
                                  .metadata_answers = true,
                                  .nodes = nodes,
                                  .count = VERDICT_COUNT_DONE };
    *state = &x;
    return 0;
}

static int teardown(void **state)
{
    vs_json_free(((struct fixture *)*state)->report);
    return 0;
}

static void cluster(struct fixture *x)
{
    for (unsigned i = 0; i < 3; i++) {
        x->replicas[i] = (struct meta_replica_status){ .reachable = true,
                                                       .leads = i == 0,
                                                       .is_in_step = true,
                                                       .has_applied = true,
                                                       .applied = 9 };
        snprintf(x->replicas[i].id, sizeof(x->replicas[i].id), "%u", i + 1);
    }
    x->f.replicas = x->replicas;
    x->f.replica_count = 3;
    x->f.is_cluster = x->f.is_local_cluster = true;
    x->f.cluster_file = "/srv/my videos/cluster.json";
    x->f.mountpoint = NULL;
    x->f.count = VERDICT_COUNT_NEVER;
}

static void node_set(struct fixture *x, unsigned number, const char *key, const char *text)
{
    vs_json_set_text(vs_json_edit(x->report, "nodes", number - 1), key, text);
}

static void check(const struct fixture *x, const char *state, const char *cause, const char *text)
{
    struct verdict v;

    verdict_make(&x->f, x->report, &v);
    if (strstr(v.advice, text) == NULL)
        fail_msg("\"%s\" lacks \"%s\"", v.advice, text);
    assert_string_equal(verdict_state_text(v.state), state);
    assert_string_equal(v.cause, cause);
}

static void only_a_machine_of_which_nothing_responds_is_to_be_replaced(void **state)
{
    static const char list[] =
        "{\"machines\": [{\"name\": \"beta\", \"replica\": 2}, {\"name\": \"client\"}], "
        "\"disks\": [{\"id\": \"n2\", \"machine\": \"beta\"}, "
        "{\"id\": \"n3\", \"machine\": \"beta\"}]}";
    struct fixture *x = *state;
    struct vs_json *machines;
    struct verdict v;

    assert_int_equal(vs_json_parse(list, strlen(list), &machines), 0);
    cluster(x);
    x->f.machines = machines;
    node_set(x, 2, "state", "down");
    for (unsigned alive = 0; alive < 4; alive++) {
        node_set(x, 3, "state", (alive & 1) != 0 ? "up" : "down");
        x->replicas[1].reachable = (alive & 2) != 0;
        verdict_make(&x->f, NULL, &v);
        assert_int_equal(strstr(v.advice, "machine replace beta NEW") != NULL, alive == 0);
        assert_null(strstr(v.advice, "client"));
    }
    vs_json_free(machines);
}

static void a_recovery_gets_the_key_file(void **state)
{
    struct fixture *x = *state;

    x->f.key_file = "/etc/my key";
    node_set(x, 1, "state", "readonly");
    node_set(x, 1, "marked_removed", "true");
    check(x, "degraded", "node_read_only", "recover --data /data --key-file '/etc/my key'");
}

static void ok_needs_each_piece_of_evidence(void **state)
{
    struct fixture *x = *state;

    check(x, "ok", "none", "all is well");
    x->f.count = VERDICT_COUNT_RUNNING;
    check(x, "ok", "not_counted", "no fault was found");
    x->f.count = VERDICT_COUNT_PENDING;
    check(x, "degraded", "not_counted", "redundancy is unknown");
    x->f.uploads_fail = true;
    check(x, "degraded", "too_few_nodes", "New files cannot be stored");
    node_set(x, 4, "error", "InvalidObjectState");
    check(x, "degraded", "node_error", "The last error of n4: InvalidObjectState");
    node_set(x, 2, "hung", "");
    check(x, "degraded", "node_disk", "Disk n2 is not responding");
    x->f.change_error = -EIO;
    check(x, "degraded", "metadata_error", "/data/vstackfs.log");
    x->f.data_disk_error = -ETIMEDOUT;
    check(x, "degraded", "metadata_disk", "does not respond (/data)");
    x->f.metadata_answers = false;
    check(x, "down", "metadata_not_responding", "(/data)");
    x->f = (struct verdict_facts){ .nodes = NULL };
    check(x, "down", "metadata_not_responding", "");
}

static void a_cluster_is_lost_by_the_count_of_its_leader_or_else_by_its_parity(void **state)
{
    struct fixture *x = *state;

    cluster(x);
    node_set(x, 1, "state", "down");
    node_set(x, 2, "state", "down");
    check(x, "degraded", "node_down", "n1, n2");
    x->f.repair.parity_min = 1;
    check(x, "lost", "chunks_lost", "may be unreadable");
    x->f.repair.tolerates = (struct tolerance){ .is_known = true, .of_nodes = 4 }; /* outdated */
    check(x, "lost", "chunks_lost", "may be unreadable");
    x->f.repair.tolerates.of_nodes = 3;
    check(x, "degraded", "node_down", "n1, n2");
    x->f.repair.lost = 1;
    check(x, "lost", "chunks_lost", "may be unreadable");
}

static void a_shared_disk_is_a_fault_if_there_are_enough_disks(void **state)
{
    struct fixture *x = *state;

    x->f.tolerates = (struct tolerance){ .is_known = true,
                                         .disks = 1,
                                         .is_lowered_by_sharing = true,
                                         .separate_disks = 2,
                                         .sharing = { "n2", "n5" } };
    check(x, "ok", "none", "several nodes share a disk");
    x->f.tolerates.separate_disks = 3;
    check(x, "degraded", "shared_disk", "vstackfs node drain n5");
    node_set(x, 5, "state", "draining");
    check(x, "degraded", "shared_disk", "n5 is being drained");
}

static void a_node_that_is_down_is_named_with_the_state_of_its_repair(void **state)
{
    struct fixture *x = *state;

    node_set(x, 3, "state", "down");
    check(x, "degraded", "node_down",
          "full redundancy. If it was unplugged, mount it again. If it has failed, mount an empty "
          "disk at /mnt/disk6, and run: `vstackfs node replace n3 /mnt/disk6`. To do without n3, "
          "run: `vstackfs node remove n3`");
    x->f.chunks_degraded = 90;
    check(x, "degraded", "node_down", "All files can be read. If it was");
    x->f.repair.blocked = 90;
    check(x, "degraded", "node_down", "No spare disk can take the missing data. If");
    x->f.repair = (struct repair_report){ .planned = 90, .start_s = 42 };
    check(x, "degraded", "node_down", "on the other disks unless it is back within 42 seconds");
    x->f.repair = (struct repair_report){ .planned = 60, .blocked = 30 };
    check(x, "degraded", "node_down",
          "Part of the missing data will be rebuilt on the other disks; no spare disk can take "
          "the rest");
    x->f.repair = (struct repair_report){ .failed = 1 };
    check(x, "degraded", "node_down", "A repair has failed, and will be retried");
    x->f.repair = (struct repair_report){ .is_known = true,
                                          .due = 80,
                                          .done = 20,
                                          .healed = 10,
                                          .written_bytes = 20000000,
                                          .left_s = 240 };
    check(x, "degraded", "node_down", "is being rebuilt. 20 % is rebuilt; about 4 minutes left");
    node_set(x, 3, "bucket", "");
    check(x, "degraded", "node_down", "Bucket n3 is down");
    cluster(x);
    check(x, "degraded", "node_down", "run: `vstackfs up --dir '/srv/my videos'`");
}

static void a_loss_is_harmless_only_if_a_complete_search_finds_no_file(void **state)
{
    struct fixture *x = *state;

    x->f.chunks_lost = x->f.chunks_gone = 1;
    check(x, "lost", "chunks_lost", "Some files cannot be read");
    x->f.are_lost_files_complete = true;
    check(x, "ok", "none", "all is well");
    x->f.lost_in_trash_count = 2;
    check(x, "ok", "none", "2 files in the trash are damaged");
    x->f.chunks_gone = 0; /* The disks can bring them back. */
    node_set(x, 1, "state", "down");
    check(x, "lost", "chunks_lost", "2 files in the trash cannot be read");
}

static void the_first_line_says_when_last_copies_are_about_to_go(void **state)
{
    struct fixture *x = *state;

    x->f.trash_endangered_files = 2;
    x->f.trash_endangered_bytes = 3 << 20;
    x->f.trash_safe_for_s = INT64_C(3) * 86400;
    check(x, "ok", "none",
          "2 deleted files (3.0 MiB) may leave the trash for good, beginning in 3 days");
    x->f.trash_safe_for_s = -1;
    node_set(x, 1, "full", "");
    check(x, "degraded", "node_full", "may leave the trash for good, from now on");
}

static void a_lack_of_space_names_the_trash_and_deletes_nothing(void **state)
{
    struct fixture *x = *state;

    node_set(x, 1, "full", "");
    check(x, "degraded", "node_full", "or delete files. Otherwise");
    x->f.trash_days = 7;
    check(x, "degraded", "node_full", "or delete files and then empty the trash");
    x->f.trash_bytes = 1;
    check(x, "degraded", "node_full", "`vstackfs trash empty --dry-run`");
    x->f.trash_held_bytes = 1;
    check(x, "degraded", "node_full", "until you release them");
    x->f.repair.has_deletion_hold = true;
    check(x, "degraded", "node_full", "deleting files frees nothing");
}

static void an_overdue_mirror_is_named_beside_any_other_cause(void **state)
{
    struct fixture *x = *state;
    struct vs_json *mirrors = vs_json_array(), *usb = vs_json_object();

    vs_json_set_text(usb, "destination", "/mnt/usb");
    vs_json_set_bool(usb, "overdue", false);
    vs_json_add(mirrors, usb);
    vs_json_set(x->report, "mirrors", mirrors);
    x->f.mirrors = mirrors;
    check(x, "ok", "none", "all is well");
    vs_json_set_bool(usb, "overdue", true);
    check(x, "degraded", "mirror_overdue", "The mirror is overdue (/mnt/usb)");
    x->f.chunks_lost = 1;
    check(x, "lost", "chunks_lost", "`vstackfs mirror /mnt /mnt/usb`");
}

static void a_hold_names_its_folder_in_each_remedy(void **state)
{
    struct fixture *x = *state;

    x->f.mountpoint = "/mnt/videos";
    x->f.trash_held_files = 2;
    x->f.trash_held_in = "tv/Tom's show";
    x->f.trash_held_since_s = 1800000000;
    check(x, "degraded", "trash_hold", "holds 2 files (/mnt/videos/tv/Tom's show)");
    check(x, "degraded", "trash_hold",
          "undo --dry-run --since @1800000000 --damaged '/mnt/videos/tv/Tom'");
    check(x, "degraded", "trash_hold", "trash policy '/mnt/videos/tv/Tom'\\''s show' no-hold`");
    x->f.trash_held_in = "";
    check(x, "degraded", "trash_hold", "run: `vstackfs trash release --damaged`");
}

static void what_cannot_be_read_comes_first(void **state)
{
    struct fixture *x = *state;

    for (unsigned i = 1; i <= 3; i++)
        node_set(x, i, "state", "down");
    x->f.is_data_disk_full = true;
    x->f.lost_files = 3;
    x->f.chunks_lost = 40;
    check(x, "lost", "chunks_lost",
          "3 files cannot be read. They need data from disks n1, n2, n3, which are down");
    x->f.chunks_gone = 1;
    check(x, "lost", "chunks_lost", "Copy what is still lost then in again");
    x->f.chunks_gone = 40;
    check(x, "lost", "chunks_lost", "Copy these files in again");
    cluster(x);
    check(x, "lost", "chunks_lost", "disks n1, n2, n3, which are down");
}

static bool advises_to_give_up(const struct fixture *x)
{
    struct verdict v;

    verdict_make(&x->f, NULL, &v);
    return strstr(v.advice, "--give-up-files") != NULL;
}

static void only_a_counted_loss_without_a_hidden_disk_may_be_given_up(void **state)
{
    struct fixture *x = *state;

    for (unsigned i = 1; i <= 3; i++)
        node_set(x, i, "state", "down");
    x->f.lost_files = 3;
    x->f.chunks_lost = 40;
    x->f.has_managed_disks = true;
    check(x, "lost", "chunks_lost", "`vstackfs node replace n1 --give-up-files`");
    x->f.count = VERDICT_COUNT_PENDING;
    assert_false(advises_to_give_up(x));
    x->f.count = VERDICT_COUNT_DONE;
    node_set(x, 3, "hidden_by", "/mnt/disk3");
    assert_false(advises_to_give_up(x));
}

static void replicas_must_follow_a_leader(void **state)
{
    struct fixture *x = *state;

    cluster(x);
    check(x, "ok", "none", "all is well");
    x->replicas[1].is_in_step = false;
    x->replicas[1].applied = 4;
    check(x, "degraded", "replica_behind",
          "replica 2 does not follow the leader. It has applied 4");
    snprintf(x->replicas[0].version, sizeof(x->replicas[0].version), "0.2.0");
    check(x, "degraded", "replica_behind", "It does not run the leader's version, 0.2.0");
    x->replicas[1].applied = 0;
    check(x, "degraded", "replica_empty", "`vstackfs up --dir '/srv/my videos' --replace-meta 2`");
    x->f.is_local_cluster = false;
    check(x, "degraded", "replica_empty", "--id 4 --replace 2");
    x->replicas[2].is_in_step = false;
    check(x, "down", "no_majority", "Replicas 2, 3 are not following");
    x->replicas[0].leads = false;
    check(x, "down", "no_leader", "have no leader");
    x->replicas[0].reachable = x->replicas[2].reachable = false;
    check(x, "down", "no_majority", "1 of 3 respond; replicas 1, 3 are down");
}

static void remarks_leave_the_state_ok(void **state)
{
    struct fixture *x = *state;

    x->f.repair = (struct repair_report){ .elsewhere = 3, .is_looking = true };
    check(x, "ok", "none", "all is well");
    x->f.repair = (struct repair_report){ .gather_due = 7 };
    check(x, "ok", "none", "to one set of disks, within the daily budget (day_bytes)");
    x->f.is_one_object_store = true;
    check(x, "ok", "none", "all files are in one object store");
    node_set(x, 5, "state", "draining");
    check(x, "ok", "none", "disk n5 is being drained");
    x->f.repair = (struct repair_report){ .waiting = 2 };
    check(x, "ok", "none", "no other disk can take the data");
    x->f.repair = (struct repair_report){ .elsewhere = 3 };
    check(x, "ok", "none", "some files cannot move");
    x->f.setting = "cold=x: there is no bucket";
    check(x, "ok", "none", "cold=x: there is no bucket; until then files are stored as usual");
}

static void an_expiring_certificate_is_added_to_any_cause(void **state)
{
    struct fixture *x = *state;

    cluster(x);
    x->f.now_s = DAY_S;
    x->replicas[1].ending = (struct ending){
        2, { { .name = "node/n1", .ends_s = 9 * DAY_S }, { .name = "meta/2", .ends_s = 5 * DAY_S } }
    };
    check(x, "degraded", "certificate", "The certificate of meta/2 expires in 4 days");
    x->replicas[2].reachable = false;
    check(x, "degraded", "replica_down", "The certificate of meta/2");
}

static void each_problem_is_listed_and_a_consequence_of_another_is_not(void **state)
{
    struct fixture *x = *state;
    struct verdict v;

    node_set(x, 2, "state", "down");
    node_set(x, 2, "path", "/srv/my disk02/.node");
    node_set(x, 2, "warning", "it is too hot");
    node_set(x, 4, "warning", "it is too hot");
    node_set(x, 5, "full", "");
    node_set(x, 5, "path", "/srv/my disk09");
    x->f.chunks_degraded = 7;
    x->f.has_other_mounts = x->f.repair.has_deletion_hold = true;
    verdict_make(&x->f, x->report, &v);
    assert_string_equal(v.causes, "node_down disk_failing node_full ");
    assert_string_equal(v.summary, "3 problems; all files can be read");
    assert_int_equal(vs_json_count(vs_json_get(x->report, "problems")), 4);
    assert_non_null(
        strstr(v.blocks, "\n    vstackfs node replace n2 '/srv/my disk02' --mount /mnt\n"));
    assert_non_null(strstr(v.blocks, "\n    vstackfs node add '/srv/my disk10' --mount /mnt\n"));
    assert_non_null(strstr(v.blocks, "\n\n! A deletion hold is active\n"));
    assert_null(strstr(v.blocks, "--yes"));
}

static void a_name_can_neither_forge_a_line_nor_change_a_command(void **state)
{
    struct fixture *x = *state;
    char folder[VERDICT_ADVICE_BYTES] = "";
    struct verdict v;

    x->f.trash_held_files = 1;
    x->f.trash_held_in = "a'\n! b\xff";
    verdict_make(&x->f, x->report, &v);
    assert_null(strstr(v.blocks, "\n!"));
    assert_non_null(
        strstr(v.blocks, "vstackfs trash release --damaged $'/mnt/a\\x27\\x0a\\x21 b\\xff'\n"));
    x->f.trash_held_in = memset(folder, 'x', sizeof(folder) / 2);
    verdict_make(&x->f, x->report, &v);
    assert_string_equal(v.advice, "The trash holds 1 file"); /* and no command that was cut */
}

#define RULE(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

static void three_machines_must_survive_one_with_chunks_and_metadata(void **state)
{
    struct fixture *x = *state;
    struct tolerance *t = &x->f.repair.tolerates;

    cluster(x);
    for (unsigned i = 0; i < 3; i++)
        x->replicas[i].machine = i + 1;
    x->f.repair.is_counting = true;
    check(x, "ok", "not_counted", "fault tolerance is unknown");
    x->f.repair.is_counting = false;
    *t = (struct tolerance){ .is_known = true, .of_machines = 1 };
    check(x, "degraded", "machine_data", "Add disks on the other machines");
    t->of_machines = 3;
    t->scheme = (struct vs_redundancy){ VS_RED_RS, 2, 2 };
    t->to_spread = 4;
    check(x, "degraded", "machine_data", "Their data moves by itself");
    t->to_recode = 1;
    t->extra_bytes = UINT64_C(3) << 39;
    check(x, "degraded", "machine_data",
          "1.5 TiB more disk space, run where the library is mounted: `vstackfs redundancy config "
          "cold=rs:2+2`");
    t->machines = 1;
    check(x, "ok", "none", "all is well");
    x->replicas[2].machine = 1;
    check(x, "degraded", "machine_metadata", "2 of 3 metadata replicas are on one machine");
    t->of_machines = 2;
    check(x, "ok", "none", "only two machines: the loss of one can stop the metadata");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        RULE(ok_needs_each_piece_of_evidence),
        RULE(only_a_machine_of_which_nothing_responds_is_to_be_replaced),
        RULE(a_recovery_gets_the_key_file),
        RULE(a_cluster_is_lost_by_the_count_of_its_leader_or_else_by_its_parity),
        RULE(a_shared_disk_is_a_fault_if_there_are_enough_disks),
        RULE(a_node_that_is_down_is_named_with_the_state_of_its_repair),
        RULE(a_loss_is_harmless_only_if_a_complete_search_finds_no_file),
        RULE(a_lack_of_space_names_the_trash_and_deletes_nothing),
        RULE(the_first_line_says_when_last_copies_are_about_to_go),
        RULE(a_hold_names_its_folder_in_each_remedy),
        RULE(an_overdue_mirror_is_named_beside_any_other_cause),
        RULE(each_problem_is_listed_and_a_consequence_of_another_is_not),
        RULE(a_name_can_neither_forge_a_line_nor_change_a_command),
        RULE(what_cannot_be_read_comes_first),
        RULE(only_a_counted_loss_without_a_hidden_disk_may_be_given_up),
        RULE(replicas_must_follow_a_leader),
        RULE(remarks_leave_the_state_ok),
        RULE(an_expiring_certificate_is_added_to_any_cause),
        cmocka_unit_test_setup_teardown(three_machines_must_survive_one_with_chunks_and_metadata,
                                        setup, teardown),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
