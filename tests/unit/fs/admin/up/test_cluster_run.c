/* The directory of a local cluster. Its processes are tests/e2e/'s. */
#include "fs/admin/up/cluster_run.h"

#include "common/base/err.h"
#include "tests/support/temp_dir.h"

#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

struct rig {
    char parent[TEMP_DIR_BYTES], dir[TEMP_DIR_BYTES + 32];
    struct cluster_run run;
    char why[VS_WHY_BYTES];
};

static int setup(void **state)
{
    struct rig *rig = calloc(1, sizeof(*rig));

    temp_dir_make(rig->parent);
    snprintf(rig->dir, sizeof(rig->dir), "%s/a/b", rig->parent);
    *state = rig;
    return 0;
}

static int teardown(void **state)
{
    struct rig *rig = *state;

    cluster_run_close(&rig->run);
    temp_dir_remove(rig->parent);
    free(rig);
    return 0;
}

static const char *below(struct rig *rig, const char *name)
{
    static char path[TEMP_DIR_BYTES + 128];

    snprintf(path, sizeof(path), "%s/%s", rig->dir, name);
    return path;
}

static void a_new_directory_becomes_a_cluster_that_stays_the_same(void **state)
{
    struct rig *rig = *state;
    struct vs_id cluster;

    assert_int_equal(cluster_run_open(&rig->run, rig->dir,
                                      &(struct cluster_run_new){ .metas = 0, .nodes = 3 },
                                      rig->why),
                     0);
    cluster = rig->run.file.cluster;
    assert_false(vs_id_is_zero(&cluster));
    assert_int_equal(rig->run.file.nodes_count, 3);
    assert_string_equal(rig->run.file.nodes[2].id, "n3");
    assert_string_equal(rig->run.file.nodes[2].data, below(rig, "nodes/n3"));
    assert_int_equal(access(below(rig, "log"), F_OK), 0);
    cluster_run_close(&rig->run);
    cluster_run_close(&rig->run);
    assert_int_equal(cluster_run_open(&rig->run, rig->dir,
                                      &(struct cluster_run_new){ .metas = 0, .nodes = 5 },
                                      rig->why),
                     0);
    assert_memory_equal(&rig->run.file.cluster, &cluster, sizeof(cluster));
    assert_int_equal(rig->run.file.nodes_count, 3);
}

static void replicas_are_made_once_and_marked_until_they_were_ready(void **state)
{
    struct rig *rig = *state;
    int64_t born_ns;

    assert_int_equal(cluster_run_open(&rig->run, rig->dir,
                                      &(struct cluster_run_new){ .metas = 3, .nodes = 2 },
                                      rig->why),
                     0);
    assert_int_equal(rig->run.file.metas_count, 3);
    assert_string_equal(rig->run.file.metas[2].id, "3");
    assert_string_equal(rig->run.file.metas[2].data, below(rig, "metas/3"));
    assert_int_equal(vs_uuid_born_ns(&rig->run.file.cluster, &born_ns), 0);
    assert_int_equal(access(below(rig, "metas/setup"), F_OK), 0);
    cluster_run_close(&rig->run);

    /* interrupted before cluster.json was there: begun anew; lost later: not */
    assert_int_equal(unlink(below(rig, "cluster.json")), 0);
    assert_int_equal(cluster_run_open(&rig->run, rig->dir,
                                      &(struct cluster_run_new){ .metas = 1, .nodes = 2 },
                                      rig->why),
                     0);
    assert_int_equal(rig->run.file.metas_count, 1);
    cluster_run_close(&rig->run);
    assert_int_equal(unlink(below(rig, "cluster.json")), 0);
    assert_int_equal(unlink(below(rig, "metas/setup")), 0);
    assert_int_equal(mkdir(below(rig, "metas/1"), 0700), 0);
    assert_int_equal(cluster_run_open(&rig->run, rig->dir,
                                      &(struct cluster_run_new){ .metas = 1, .nodes = 2 },
                                      rig->why),
                     -EEXIST);
    assert_non_null(strstr(rig->why, "cluster.json is lost"));
}

static void a_lost_replica_gives_its_place_to_a_number_never_used(void **state)
{
    static const struct cluster_run_new three = { .metas = 3, .nodes = 2 };
    struct rig *rig = *state;
    struct cluster_member *m;

    assert_int_equal(cluster_run_open(&rig->run, rig->dir, &three, rig->why), 0);
    assert_int_equal(cluster_run_replace(&rig->run, "9", rig->why), -ENOENT);
    assert_int_equal(cluster_run_replace(&rig->run, "3", rig->why), 0);
    m = &rig->run.file.metas[2];
    assert_string_equal(m->id, "4");
    assert_string_equal(m->replaces, "3");
    assert_string_equal(m->data, below(rig, "metas/4"));

    /* The same again, also by the next one who asks, and once the newcomer has lost its disk. */
    cluster_run_close(&rig->run);
    assert_int_equal(cluster_run_open(&rig->run, rig->dir, &three, rig->why), 0);
    assert_int_equal(cluster_run_replace(&rig->run, "3", rig->why), 0);
    assert_int_equal(cluster_run_replace(&rig->run, "4", rig->why), 0);
    m = &rig->run.file.metas[2];
    assert_string_equal(m->id, "4");
    assert_string_equal(m->replaces, "3");

    m->replaces[0] = '\0'; /* it is a member, and is lost */
    assert_int_equal(cluster_run_replace(&rig->run, "4", rig->why), 0);
    assert_string_equal(m->id, "5");
    assert_string_equal(m->replaces, "4");
}

static void the_only_replica_cannot_be_replaced(void **state)
{
    struct rig *rig = *state;

    assert_int_equal(cluster_run_open(&rig->run, rig->dir,
                                      &(struct cluster_run_new){ .metas = 1, .nodes = 2 },
                                      rig->why),
                     0);
    assert_int_equal(cluster_run_replace(&rig->run, "1", rig->why), -EINVAL);
    assert_non_null(strstr(rig->why, "vstackfs recover"));
}

static void what_was_never_started_is_not_ended(void **state)
{
    struct rig *rig = *state;

    assert_int_equal(cluster_run_open(&rig->run, rig->dir, NULL, rig->why), -ENOENT);
    assert_int_not_equal(access(rig->dir, F_OK), 0);
    assert_int_equal(cluster_run_open(&rig->run, rig->parent, NULL, rig->why), -ENOENT);
    assert_non_null(strstr(rig->why, "no cluster was started"));
}

/* Neither `up` nor `down` leaves anything in a folder of somebody else. */
static void a_folder_that_is_not_ours_stays_as_it_is(void **state)
{
    static const struct cluster_run_new three = { .metas = 3, .nodes = 5 };
    struct rig *rig = *state;
    char path[TEMP_DIR_BYTES + 64];
    int fd;

    snprintf(path, sizeof(path), "%s/cluster.json", rig->parent);
    fd = open(path, O_WRONLY | O_CREAT, 0600); /* of another program */
    assert_int_equal(write(fd, "{\"a\":1}", 7), 7);
    close(fd);
    assert_int_equal(cluster_run_open(&rig->run, rig->parent, &three, rig->why), -EINVAL);
    assert_int_equal(cluster_run_open(&rig->run, rig->parent, NULL, rig->why), -EINVAL);
    assert_int_equal(unlink(path), 0);
    assert_int_equal(cluster_run_open(&rig->run, rig->parent, NULL, rig->why), -ENOENT);
    assert_int_equal(rmdir(rig->parent), 0); /* it is empty */
    assert_int_equal(mkdir(rig->parent, 0700), 0);
}

static void an_interrupted_first_up_is_taken_up_again(void **state)
{
    static const char *const left[] = { "up.lock", "nodes", "log", "metas", "cluster.json.new" };
    static const struct cluster_run_new three = { .metas = 3, .nodes = 5 };
    struct rig *rig = *state;

    for (unsigned n = 1; n <= 5; n++) { /* after each of its steps */
        snprintf(rig->dir, sizeof(rig->dir), "%s/%u", rig->parent, n);
        assert_int_equal(mkdir(rig->dir, 0700), 0);
        for (unsigned i = 0; i < n; i++)
            assert_int_equal(mkdir(below(rig, left[i]), 0700), 0);
        (void)rmdir(below(rig, "up.lock"));
        (void)rmdir(below(rig, "cluster.json.new"));
        assert_int_equal(cluster_run_open(&rig->run, rig->dir, &three, rig->why), 0);
        cluster_run_close(&rig->run);
    }
}

static void a_directory_that_was_moved_says_how_to_go_on(void **state)
{
    static const struct cluster_run_new three = { .metas = 3, .nodes = 2 };
    struct rig *rig = *state;
    char now[TEMP_DIR_BYTES + 32], *command;

    assert_int_equal(cluster_run_open(&rig->run, rig->dir, &three, rig->why), 0);
    assert_int_equal(mkdir(below(rig, "nodes/n1"), 0700), 0);
    cluster_run_close(&rig->run);
    snprintf(now, sizeof(now), "%s/now", rig->parent);
    assert_int_equal(rename(rig->dir, now), 0);
    assert_int_equal(cluster_run_open(&rig->run, now, &three, rig->why), -ESTALE);
    command = strstr(rig->why, "run: ");
    assert_non_null(command);
    assert_int_equal(system(command + 5), 0);
    assert_int_equal(cluster_run_open(&rig->run, now, &three, rig->why), 0);
    snprintf(rig->dir, sizeof(rig->dir), "%s", now);
    assert_string_equal(rig->run.file.metas[2].data, below(rig, "metas/3"));
}

/* The tests' folder holds no vstack-node. */
static void without_the_nodes_program_nothing_is_started(void **state)
{
    struct rig *rig = *state;

    assert_int_equal(cluster_run_open(&rig->run, rig->dir,
                                      &(struct cluster_run_new){ .metas = 0, .nodes = 2 },
                                      rig->why),
                     0);
    assert_int_equal(cluster_run_start(&rig->run, false, rig->why), -ENOENT);
    assert_non_null(strstr(rig->why, "vstack-node is missing; install it beside vstackfs"));
    cluster_run_undo(&rig->run);
    assert_int_equal(cluster_run_stop(&rig->run, rig->why), 0);
}

/* A number that is somebody else's by now is forgotten, not signalled. */
static void numbers_of_others_are_left_alone(void **state)
{
    struct rig *rig = *state;

    assert_int_equal(cluster_run_open(&rig->run, rig->dir,
                                      &(struct cluster_run_new){ .metas = 0, .nodes = 2 },
                                      rig->why),
                     0);
    rig->run.file.nodes[0].pid = getpid();
    cluster_run_resume(&rig->run);
    assert_int_equal(cluster_run_stop(&rig->run, rig->why), 0);
    assert_int_equal(rig->run.file.nodes[0].pid, 0);
}

static void the_mounts_process_is_who_holds_the_lock(void **state)
{
    struct rig *rig = *state;
    int fd;

    assert_int_equal(cluster_run_open(&rig->run, rig->dir,
                                      &(struct cluster_run_new){ .metas = 0, .nodes = 2 },
                                      rig->why),
                     0);
    assert_int_equal(cluster_run_mount_pid(&rig->run, "/mnt/a"), 0);
    fd = open(below(rig, "lock"), O_RDWR | O_CREAT, 0600);
    assert_int_equal(write(fd, "4711\n", 5), 5);
    assert_int_equal(cluster_run_mount_pid(&rig->run, "/mnt/a"), 0); /* left behind */
    assert_int_equal(flock(fd, LOCK_EX), 0);
    assert_int_equal(cluster_run_mount_pid(&rig->run, "/mnt/a"), 4711);
    assert_int_equal(cluster_run_mounts_wait(&rig->run, 60), -ETIMEDOUT);
    close(fd);
    assert_int_equal(cluster_run_mounts_wait(&rig->run, 0), 0);
}

#define RULE(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        RULE(a_new_directory_becomes_a_cluster_that_stays_the_same),
        RULE(replicas_are_made_once_and_marked_until_they_were_ready),
        RULE(a_lost_replica_gives_its_place_to_a_number_never_used),
        RULE(the_only_replica_cannot_be_replaced),
        RULE(what_was_never_started_is_not_ended),
        RULE(a_folder_that_is_not_ours_stays_as_it_is),
        RULE(an_interrupted_first_up_is_taken_up_again),
        RULE(a_directory_that_was_moved_says_how_to_go_on),
        RULE(without_the_nodes_program_nothing_is_started),
        RULE(numbers_of_others_are_left_alone),
        RULE(the_mounts_process_is_who_holds_the_lock),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
