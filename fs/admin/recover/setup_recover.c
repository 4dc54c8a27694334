/* setup_recover: the site of a recovery (fs/admin/recover/recover_driver.h) that replaces all
 * metadata replicas of a cluster by one that is salvaged from the nodes.
 *
 * Happy path: the checks pass, the replica is salvaged, and the checks pass again. Saving a list
 * with only that replica is the step that cannot be undone. From there the agents finish, even if
 * this command is interrupted: they revoke the old replicas (fs/admin/machines/fence.h), restart
 * nodes and mounts, and grow to three replicas. The directories of the old replicas are never
 * touched. */
#include "fs/admin/recover/setup_recover.h"
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "common/cluster/ca.h"
#include "common/os/min_timeout.h"
#include "fs/admin/machines/apply.h"
#include "fs/admin/machines/directory.h"
#include "fs/admin/machines/survey.h"
#include "fs/admin/recover/setup_rebuild.h"
#include "meta/rescue/node_search.h"
#include <stdio.h>
#include <string.h>
#include <time.h>

#define FOLLOW_MS      120000
#define JOIN_MS        600000 /* A new replica first copies all metadata. */
#define FOLLOW_POLL_NS (250 * VS_NS_PER_MS)
#define UNCHANGED      RECOVER_UNCHANGED

/* ---- evidence ---- */

static bool is_named(const struct recover_options *q, const char *name)
{
    for (unsigned i = 0; i < q->lost_count; i++)
        if (strcmp(q->lost[i], name) == 0)
            return true;
    return false;
}

static int check_names(struct setup *s, const struct recover_options *q)
{
    for (unsigned i = 0; i < q->lost_count; i++)
        if (machine_list_find(&s->list, q->lost[i]) == NULL &&
            machine_list_disk(&s->list, q->lost[i]) == NULL)
            return setup_fail(s, -ENOENT, "the cluster has no machine or node named '%.60s'",
                              q->lost[i]);
    return 0;
}

static int fail_survey(struct setup *s, int err)
{
    return setup_fail(s, err, "cannot ask the machines: %s" UNCHANGED, vs_err_text(err));
}

/* Set `plan` and `next_seq` by what replicas with a quorum say. Those that were rolled back
 * together have one, too. */
static int choose_action(struct setup *s, struct recovery *rec, bool has_majority)
{
    struct recover_findings found = { .state = has_majority ? RECOVER_CURRENT : RECOVER_MISSING };
    struct surveyed_metadata present = { .next_seq = 0 };
    char path[MACHINE_PATH_BYTES];
    int r;

    if (has_majority) /* If they do not respond, they may only be electing their leader. */
        (void)survey_metadata(&s->file, machine_config_path(path, "cluster.json"), &present);
    if (present.is_rejected)
        found.state = RECOVER_OLD;
    found.is_behind = present.is_behind;
    r = recover_choose_action(&found, rec->options->keep);
    if (r < 0)
        return setup_fail(s, r, "the replicas have no metadata to keep; leave out --keep");
    if (r == RECOVER_NOTHING)
        return setup_fail(s, -EALREADY,
                          "the metadata is not lost: its replicas have a quorum; see vstackfs "
                          "status" UNCHANGED);
    rec->plan = (struct recover_plan){ .state = found.state,
                                       .action = (enum recover_action)r,
                                       .data = s->local.data };
    rec->next_seq = present.next_seq;
    return 0;
}

/* Make the plan. Silence does not prove that a replica is lost, so the user must name its
 * machine. */
static int check_replicas(struct setup *s, struct recovery *rec)
{
    struct surveyed_replica replicas[MACHINES_MAX];
    const struct machine *unnamed = NULL;
    unsigned responding = 0, listed = machine_list_replica_count(&s->list);
    bool has_quorum = false;
    int r = survey_replicas(&s->list, &s->file.cluster, replicas);

    if (r < 0)
        return fail_survey(s, r);
    for (unsigned i = 0; i < s->list.machine_count; i++) {
        const struct machine *m = &s->list.machines[i];
        const bool is_silent = m->replica != 0 && replicas[i].id == 0;

        responding += replicas[i].id != 0;
        has_quorum |= replicas[i].has_quorum;
        if (unnamed == NULL && is_silent && !is_named(rec->options, m->name))
            unnamed = m;
    }
    r = choose_action(s, rec, has_quorum || responding > listed / 2);
    if (r < 0)
        return r;
    if (unnamed == NULL)
        return 0;
    return setup_fail(s, -VS_EDOWN,
                      "replica %u on %s does not respond. If it is only stopped or unreachable, "
                      "bring it back; if it is lost, add %s to this command" UNCHANGED,
                      unnamed->replica, unnamed->name, unnamed->name);
}

/* Find the listed disk whose directory is now at or below `path` on this machine, and make `path`
 * that directory. */
static int identify_moved_disk(struct setup *s, char path[CLUSTER_DATA_BYTES], unsigned *ret_index)
{
    VS_AUTO_FREE char *name = NULL;
    const struct machine_disk *disk = NULL;
    struct node_search found = { .count = 0 };

    if (node_search_path(&found, path) == 1 && strlen(found.nodes[0].path) < CLUSTER_DATA_BYTES)
        snprintf(path, CLUSTER_DATA_BYTES, "%s", found.nodes[0].path);
    node_search_close(&found);
    if (cluster_ca_text(path, "node.name", &name) == 0) {
        name[strcspn(name, "\n")] = '\0';
        disk = machine_list_disk(&s->list, name);
    }
    if (disk == NULL)
        return setup_fail(s, -ENOENT, "%s holds no node of this cluster; is its disk mounted?",
                          path);
    *ret_index = (unsigned)(disk - s->list.disks);
    if (strcmp(disk->machine, s->local.name) == 0)
        return setup_fail(s, -EINVAL,
                          "%s is node %s of this machine; --disk is for those of a lost machine",
                          path, disk->id);
    return directory_check_disk(&s->local, path, &s->file.cluster, disk->id, s->why);
}

static int choose_sources(struct setup *s, struct recovery *rec)
{
    const char *moved_to[CLUSTER_NODES_MAX] = { NULL };
    bool responds[CLUSTER_NODES_MAX];
    int r = survey_nodes(&s->list, &s->file.cluster, responds);

    if (r < 0)
        return fail_survey(s, r);
    for (unsigned i = 0, at = 0; i < s->request->disk_count; i++) {
        r = identify_moved_disk(s, s->disks[i], &at);
        if (r < 0)
            return r;
        if (responds[at] || moved_to[at] != NULL)
            return setup_fail(s, -EEXIST, "%s is a second copy of node %s; leave it out",
                              s->disks[i], s->list.disks[at].id);
        moved_to[at] = s->disks[i];
    }
    rec->source_count = 0;
    for (unsigned i = 0; i < s->list.disk_count; i++) {
        const struct machine_disk *disk = &s->list.disks[i];
        struct recovery_source source = { .is_moved = moved_to[i] != NULL };

        snprintf(source.id, sizeof(source.id), "%s", disk->id);
        if (source.is_moved)
            snprintf(source.place, sizeof(source.place), "%s", moved_to[i]);
        else
            machine_disk_url(&s->list, disk, source.place);
        if (source.is_moved || responds[i])
            rec->sources[rec->source_count++] = source;
        else if (disk->error[0] == '\0' && !is_named(rec->options, disk->id) &&
                 !is_named(rec->options, disk->machine))
            return setup_fail(s, -VS_EDOWN,
                              "node %s on %s does not respond, and may hold the newest changes. "
                              "Start it; if it is lost, add %s to this command" UNCHANGED,
                              disk->id, disk->machine, disk->id);
    }
    if (rec->source_count == 0)
        return setup_fail(s, -VS_EDOWN, "no node responds; start them" UNCHANGED);
    return 0;
}

/* Salvage takes a record that it cannot fetch for a damaged one. */
static int check_sources_remain(struct setup *s, const struct recovery *rec)
{
    bool responds[CLUSTER_NODES_MAX];
    int r = survey_nodes(&s->list, &s->file.cluster, responds);

    if (r < 0)
        return fail_survey(s, r);
    for (unsigned i = 0; i < rec->source_count; i++) {
        const struct recovery_source *source = &rec->sources[i];

        if (!source->is_moved && !responds[machine_list_disk(&s->list, source->id) - s->list.disks])
            return setup_fail(s, -VS_EDOWN,
                              "node %s stopped responding while it was read; run this command "
                              "again" UNCHANGED,
                              source->id);
    }
    return 0;
}

/* ---- the new replica ---- */

static int choose_replica(struct setup *s, struct recovery *rec)
{
    for (rec->replica = s->list.last_replica + 1; rec->replica <= MACHINE_REBUILT_REPLICA_MAX;
         rec->replica++) {
        machine_replica_dir(&s->local, rec->replica, rec->dir);
        if (access(rec->dir, F_OK) < 0)
            return 0;
    }
    return setup_fail(s, -ENOBUFS, "the cluster has used all %d replica ids",
                      MACHINE_REBUILT_REPLICA_MAX);
}

static int site_plan(void *arg, struct recover_plan *ret)
{
    struct recovery *rec = arg;
    struct setup *s = rec->setup;
    int r = check_replicas(s, rec);

    if (r == 0)
        r = choose_sources(s, rec);
    if (r == 0)
        r = choose_replica(s, rec);
    if (r < 0)
        return r;
    printf("Rebuilding the metadata from %u of %u nodes\n", rec->source_count, s->list.disk_count);
    fflush(stdout);
    for (unsigned i = 0; i < rec->source_count; i++)
        rec->places[i] = rec->sources[i].place;
    *ret = rec->plan;
    ret->places = rec->places;
    ret->node_count = rec->source_count;
    ret->key_file = rec->key_file;
    snprintf(ret->targets[0].dir, sizeof(ret->targets[0].dir), "%s", rec->dir);
    ret->targets[0].id = (uint16_t)rec->replica;
    ret->target_count = 1;
    return 0;
}

static int site_back_up(void *arg, struct recover_backup *ret)
{
    return setup_back_up_present(((struct recovery *)arg)->setup, ret);
}

/* A machine that was off may not know all nodes and replica ids. Then the salvaged list does. */
static int site_examine(void *arg)
{
    struct recovery *rec = arg;
    struct setup *s = rec->setup;
    int r;

    if (rec->options->dry_run)
        return 0;
    r = setup_adapt_rebuilt(s, rec);
    if (r < 0)
        return r;
    if (rec->salvaged_list.revision <= s->list.revision)
        return check_sources_remain(s, rec);
    puts("The nodes have a newer list of machines; starting again with that one");
    s->list = rec->salvaged_list;
    return RECOVER_PLAN_AGAIN;
}

static int check_plan_holds(struct setup *s, struct recovery *rec)
{
    const enum recover_action planned = rec->plan.action;
    const uint64_t next_seq = rec->next_seq;
    const int r = check_replicas(s, rec); /* The salvage may have taken days. */

    if (r < 0)
        return r;
    /* The new replica would lack what the mounts have done since the backup. */
    if (rec->plan.action != planned || rec->next_seq != next_seq)
        return setup_fail(s, -EBUSY,
                          "the library has changed meanwhile; stop the unit " MOUNT_UNIT " on all "
                          "machines, and run this command again" UNCHANGED);
    return 0;
}

static int supersede_replicas(struct setup *s, const struct recovery *rec)
{
    struct machine *self = machine_list_find(&s->list, s->local.name);

    if (self == NULL || vs_id_cmp(&self->uuid, &s->local.uuid) != 0)
        return setup_fail(s, -ENOENT,
                          "this machine was removed from the cluster; use another" UNCHANGED);
    machine_list_recover(&s->list, self, rec->replica);
    for (unsigned i = 0; i < rec->source_count; i++)
        if (rec->sources[i].is_moved)
            machine_list_move_disk(&s->list, machine_list_disk(&s->list, rec->sources[i].id), self,
                                   rec->sources[i].place);
    return 0;
}

static int site_finish(void *arg)
{
    struct recovery *rec = arg;
    int r = check_plan_holds(rec->setup, rec);

    if (r == 0)
        r = setup_make_directories(rec->setup);
    return r < 0 ? r : supersede_replicas(rec->setup, rec);
}

/* ---- the other machines ---- */

/* Return a machine that is known to run, and has not followed yet. */
static const struct machine *find_pending(const struct setup *s, const struct recovery *rec)
{
    for (unsigned i = 0; i < rec->source_count; i++) {
        const struct machine_disk *disk = machine_list_disk(&s->list, rec->sources[i].id);
        const struct machine *m = disk != NULL ? machine_list_find(&s->list, disk->machine) : NULL;

        if (m != NULL && m->is_pending)
            return m;
    }
    return NULL;
}

static const struct machine *find_joining(const struct setup *s)
{
    struct surveyed_replica replicas[MACHINES_MAX] = { { .id = 0 } };
    const struct machine *joining = NULL;

    if (machine_list_replica_count(&s->list) == 1)
        return NULL;
    (void)survey_replicas(&s->list, &s->file.cluster, replicas); /* Then none has responded. */
    for (unsigned i = 0; i < s->list.machine_count; i++)
        if (s->list.machines[i].replica != 0 && !replicas[i].has_quorum)
            joining = &s->list.machines[i];
    return joining;
}

static int await_machines(struct setup *s, struct recovery *rec)
{
    int64_t began_ns = vs_now_ns(&vs_clock_system);

    for (;;) {
        const struct machine *pending, *late;

        /* The replica restarts when it gets peers. */
        if (registry_read(&s->registry, &rec->salvaged_list, s->why) == 0)
            s->list = rec->salvaged_list;
        pending = find_pending(s, rec);
        late = pending != NULL ? pending : find_joining(s);
        if (late == NULL)
            return 0;
        if (vs_now_ns(&vs_clock_system) - began_ns >
            vs_timeout_ms(pending != NULL ? FOLLOW_MS : JOIN_MS) * VS_NS_PER_MS)
            return setup_fail(s, -ETIMEDOUT,
                              "the metadata is recovered, but %s does not use it yet; see "
                              "journalctl -u 'vstack*' there",
                              late->name);
        nanosleep(&(struct timespec){ .tv_nsec = FOLLOW_POLL_NS }, NULL);
    }
}

static int site_install(void *arg)
{
    struct recovery *rec = arg;
    struct setup *s = rec->setup;
    int r = setup_start_daemons(s);

    if (r == 0)
        r = await_machines(s, rec);
    if (r == 0 && unit_mounts_cluster() &&
        unit_control("is-enabled", NULL, MOUNT_UNIT, s->why) == 0) {
        puts("Mounting the library");
        fflush(stdout);
        r = unit_start(MOUNT_UNIT, s->why);
    }
    if (r < 0)
        return r;
    setup_print_summary(s);
    for (unsigned i = 0; i < s->list.machine_count; i++)
        if (s->list.machines[i].is_pending)
            printf("%s is still listed, and follows when it is back. If it is gone: vstackfs "
                   "machine remove %s\n",
                   s->list.machines[i].name, s->list.machines[i].name);
    puts("Nothing is deleted from the nodes until you have checked the library and run vstackfs gc "
         "--yes.");
    return 0;
}

/* ---- the command ---- */

static int check_machine(struct setup *s, const struct recover_options *q)
{
    int r;

    if (!s->local.is_member || s->local.is_client || s->list.revision == 0)
        return setup_fail(s, -EINVAL,
                          "this is not a storage machine of a cluster from vstackfs setup; run "
                          "this command on one. For any other library, give no NAME");
    r = check_names(s, q);
    if (r == 0)
        r = directory_check_access(&s->local, s->local.data, s->why);
    if (r == 0)
        r = machine_certify_client(&s->local, s->why);
    return r < 0 ? r : machine_load_cluster(&s->file, s->why);
}

static const struct recover_site site = { .plan = site_plan,
                                          .back_up = site_back_up,
                                          .examine = site_examine,
                                          .finish = site_finish,
                                          .install = site_install };

int setup_recover(const struct recover_options *options, struct salvage_result *result,
                  char why[VS_WHY_BYTES])
{
    const struct setup_request as_setup = { .disks = options->disks,
                                            .disk_count = options->disk_count,
                                            .no_mount = true };
    VS_AUTO_FREE struct recovery *rec = calloc(1, sizeof(*rec));
    int r;

    if (rec == NULL)
        return vs_explain(-ENOMEM, why, "out of memory");
    vs_log_set_level(VS_LOG_WARN); /* The steps that it shares with the agent log their progress. */
    rec->options = options;
    r = setup_new(&rec->setup, &as_setup, NULL, why);
    if (r == 0)
        r = check_machine(rec->setup, options);
    if (r == 0 && options->key_file == NULL)
        rec->key_file = setup_mount_key(rec->setup);
    if (r == 0)
        r = recover_run(&site, rec, options, result, why);
    setup_free(rec->setup);
    return r;
}
