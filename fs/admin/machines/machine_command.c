/* vstackfs machine list | drain | use | remove | replace | move-replica: changes a whole machine.
 *
 * Each command runs all its checks first. Then its nodes and its replica change, and the
 * machine leaves the list last. So an interrupted command can be repeated. */
#include "common/base/err.h"
#include "fs/admin/machines/admin_commands.h"
#include "fs/admin/machines/node_machine.h"
#include "meta/inventory/step.h"
#include "meta/report/hold_advice.h"
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define JOIN_MS 600000 /* A new replica first copies all metadata. */

#define refuse(err, ...) vs_explain(err, job->why, __VA_ARGS__)

struct job {
    const struct cli_args *args;
    struct admin *a;
    struct machine machine, successor; /* copies, because the list is read again */
    unsigned lost;                     /* the replica that `successor` takes over; 0: none */
    char why[VS_WHY_BYTES];
};

static bool is_on(const struct machine_disk *disk, const struct machine *m)
{
    return strcmp(disk->machine, m->name) == 0;
}

/* Say whether the machine is running, judging by its daemons. */
static bool is_up(const struct admin *a, const struct machine *m)
{
    const struct meta_replica_status *replica = admin_replica(a, m->replica);
    bool has_daemon = replica != NULL && replica->reachable;

    for (unsigned i = 0; i < a->list.disk_count; i++)
        has_daemon |= is_on(&a->list.disks[i], m) &&
                      admin_node_is_up(a, admin_find_node(a, a->list.disks[i].id));
    return has_daemon;
}

/* ---- the nodes ---- */

/* Give all nodes of the machine this state, or only check that they can get it. Which files need
 * them is checked once for all of them, by check_removal(). */
static int set_nodes(struct job *job, enum ns_node_state state, bool is_dry_run)
{
    char ids[CLUSTER_NODES_MAX][CLUSTER_ID_BYTES];
    const struct machine_list *list = &job->a->list;
    unsigned count = 0;
    struct ns_node node;
    int r = 0;

    for (unsigned i = 0; i < list->disk_count; i++)
        if (is_on(&list->disks[i], &job->machine) &&
            (state == NS_NODE_GONE || admin_find_node(job->a, list->disks[i].id) >= 0))
            memcpy(ids[count++], list->disks[i].id, CLUSTER_ID_BYTES);
    for (unsigned i = 0; r == 0 && i < count; i++) {
        const struct node_change c = {
            .name = ids[i], .state = state, .is_dry_run = is_dry_run, .gives_up_files = true
        };

        r = node_machine_change(job->a, &c, &node, job->why);
    }
    return r;
}

/* A drain never ends if the other nodes are too few for what the machine's nodes hold. */
static int check_drain(struct job *job)
{
    const struct admin *a = job->a;
    unsigned remaining = 0, needed;
    int r;

    for (unsigned i = 0; i < a->node_count; i++) {
        const struct machine_disk *disk = machine_list_disk(&a->list, a->nodes[i].name);

        remaining += a->nodes[i].state == NS_NODE_IN && admin_node_is_up(a, (int)i) &&
                     (disk == NULL || !is_on(disk, &job->machine));
    }
    r = admin_widest_chunk(job->a, &needed, job->why);
    if (r == 0 && (remaining < needed || remaining == 0) && !job->args->force)
        return refuse(
            -ENOSPC,
            "without %s, %u working nodes remain, and the videos need %u; add a machine or "
            "disks first",
            job->machine.name, remaining, needed > 0 ? needed : 1);
    return r;
}

static bool has_deletion_hold(const struct job *job)
{
    return collect_is_braked(&(struct collect_env){ .meta = job->a->connection.meta }) > 0;
}

static int check_removal(struct job *job)
{
    const struct admin *a = job->a;
    struct removal removal = { .meta = a->connection.meta,
                               .nodes = a->nodes,
                               .now = a->health,
                               .count = a->node_count,
                               .subject = job->machine.name };
    int r = set_nodes(job, NS_NODE_GONE, true);

    if (r == -EBUSY && has_deletion_hold(job)) /* `why` names the hold. */
        return r;
    if (r == -EBUSY && is_up(a, &job->machine))
        return refuse(r,
                      "%s is running and has not been emptied; run `vstackfs machine drain %s`, "
                      "and wait until `vstackfs machine list` shows no fragments there",
                      job->machine.name, job->machine.name);
    if (r < 0 || job->args->force || job->args->give_up_files)
        return r;
    for (unsigned i = 0; i < a->node_count; i++) {
        const struct machine_disk *disk = machine_list_disk(&a->list, a->nodes[i].name);

        if (disk != NULL && is_on(disk, &job->machine))
            node_set_add(&removal.leaving, i);
    }
    return removal_check(&removal, job->why);
}

/* ---- the replica ---- */

/* Decide which replica moves to job->successor, or to any machine if that has no name. */
static int plan_replica(struct job *job)
{
    const struct admin *a = job->a;
    const struct machine *m = &job->machine;

    if (m->replica == 0)
        return 0;
    if (a->replica_count < 3)
        return refuse(
            -EINVAL,
            "the metadata has only one replica, which cannot move; let three machines join first");
    /* If its replica has never joined, the one that it was to replace is still the member. */
    job->lost = admin_replica(a, m->replica) != NULL ? m->replica : m->replaces;
    for (unsigned i = 0; i < a->list.machine_count; i++) {
        const struct machine *other = &a->list.machines[i];

        if (other->replica == 0 && job->successor.name[0] == '\0' && is_up(a, other))
            job->successor = *other;
        if (other->replica != 0 && other->replica != m->replica &&
            admin_replica(a, other->replica) == NULL)
            return refuse(-EBUSY, "the replica of %s has not joined yet; wait for it", other->name);
    }
    if (job->successor.name[0] == '\0')
        return refuse(-ENOSPC,
                      "%s has metadata replica %u, and no other running machine can take it; let "
                      "one join first",
                      m->name, m->replica);
    if (job->successor.replica != 0 && job->successor.replica != m->replica)
        return refuse(-EEXIST, "%s has a metadata replica already", job->successor.name);
    if (job->lost == 0 || admin_healthy_replicas(a, job->lost) <= a->replica_count / 2)
        return refuse(
            -VS_EDOWN,
            "a majority of the replicas must be healthy without the one on %s; see vstackfs status",
            m->name);
    return 0;
}

static int list_replica(void *arg, struct machine_list *list, char *why)
{
    struct job *job = arg;
    struct machine *from = machine_list_find(list, job->machine.name);
    struct machine *to = machine_list_find(list, job->successor.name);

    if (from == NULL || to == NULL || from->replica != job->machine.replica ||
        to->replica != job->successor.replica)
        return vs_explain(-EAGAIN, why,
                          "another command has changed these machines; check them, and retry");
    from->replica = from->replaces = 0;
    machine_list_add_replica(list, to, job->lost);
    return 0;
}

static int have_all_joined(struct admin *a, void *arg)
{
    (void)arg;
    admin_ask_replicas(a);
    for (unsigned i = 0; i < a->list.machine_count; i++)
        if (a->list.machines[i].replica != 0 &&
            admin_replica(a, a->list.machines[i].replica) == NULL)
            return 0;
    return 1;
}

static int move_replica(struct job *job)
{
    int r;

    if (job->lost == 0)
        return 0;
    r = registry_update(&job->a->registry, list_replica, job, &job->a->list, job->why);
    if (r < 0)
        return r;
    printf("Moving the metadata replica from %s to %s\n", job->machine.name, job->successor.name);
    fflush(stdout);
    if (admin_await(job->a, JOIN_MS, have_all_joined, NULL) < 0)
        return refuse(-ETIMEDOUT,
                      "the new replica has not joined yet; see journalctl -u 'vstack*' on %s, then "
                      "run this command again",
                      job->successor.name);
    return 0;
}

/* ---- the commands ---- */

static int unlist_machine(void *arg, struct machine_list *list, char *why)
{
    const struct job *job = arg;
    const struct machine *m = machine_list_find(list, job->machine.name);

    if (m != NULL && m->replica != 0)
        return vs_explain(-EAGAIN, why,
                          "%s has just got a metadata replica; run this command again", m->name);
    machine_list_remove(list, job->machine.name);
    return 0;
}

static int run_remove(struct job *job)
{
    int r = plan_replica(job);

    r = r < 0 ? r : check_removal(job);
    r = r < 0 ? r : set_nodes(job, NS_NODE_GONE, false);
    r = r < 0 ? r : move_replica(job);
    r = r < 0 ? r
              : registry_update(&job->a->registry, unlist_machine, job, &job->a->list, job->why);
    if (r == 0)
        printf("%s was removed from the cluster\n", job->machine.name);
    return r;
}

static int run_drain(struct job *job)
{
    int r = check_drain(job);

    r = r < 0 ? r : move_replica(job);
    r = r < 0 ? r : set_nodes(job, NS_NODE_DRAINING, false);
    if (r == 0)
        printf("%s is being drained; when `vstackfs machine list` shows no fragments there, run "
               "`vstackfs machine remove %s`\n",
               job->machine.name, job->machine.name);
    if (r == 0 && has_deletion_hold(job))
        puts("a deletion hold is active, so its data is only copied, and the drain cannot "
             "finish; " HOLD_ADVICE);
    return r;
}

static int run_use(struct job *job)
{
    int r = set_nodes(job, NS_NODE_IN, false);

    if (r == 0)
        printf("%s accepts new videos again\n", job->machine.name);
    return r;
}

static int run_replace(struct job *job)
{
    int r;

    if (strcmp(job->machine.name, job->successor.name) == 0)
        return refuse(-EINVAL,
                      "a machine cannot replace itself; let the new one join under another name");
    if (!is_up(job->a, &job->machine))
        return run_remove(job);
    r = plan_replica(job);
    return r < 0 ? r : run_drain(job);
}

static int run_move_replica(struct job *job)
{
    int r = job->machine.replica != 0
                ? plan_replica(job)
                : refuse(-ENOENT, "%s has no metadata replica", job->machine.name);

    r = r < 0 ? r : move_replica(job);
    if (r == 0)
        printf("%s has a new metadata replica\n", job->successor.name);
    return r;
}

static void print_machine(const struct admin *a, const struct machine *m)
{
    const struct meta_replica_status *replica = admin_replica(a, m->replica);
    const struct maintenance *maintenance = metas_ask_maintenance(a->replicas, a->replica_count);

    printf("%s  %s  %s%s\n", m->name, m->address, is_up(a, m) ? "up" : "down",
           maintenance != NULL && strcmp(maintenance->name, m->name) == 0 ? ", in maintenance"
                                                                          : "");
    if (m->replica != 0)
        printf("  meta %-3u %s\n", m->replica,
               replica == NULL      ? "joining"
               : replica->reachable ? "up"
                                    : "down");
    for (unsigned i = 0; i < a->list.disk_count; i++) {
        const struct machine_disk *disk = &a->list.disks[i];
        int at = admin_find_node(a, disk->id);

        if (!is_on(disk, m))
            continue;
        printf("  %-8s %-9s ", disk->id,
               at >= 0 ? health_state_text((enum health_state)a->health[at].state) : "new");
        cli_print_escaped(disk->path);
        if (admin_node_is_up(a, at))
            printf("  %llu fragments", (unsigned long long)a->health[at].fragments);
        fputs(disk->error[0] != '\0' ? "  " : "", stdout);
        cli_print_escaped(disk->error);
        putchar('\n');
    }
}

static int run_list(struct job *job)
{
    if (job->a->list.revision == 0 && admin_machine(job->a, "", job->why) == NULL)
        return -ENOENT;
    for (unsigned i = 0; i < job->a->list.machine_count; i++)
        print_machine(job->a, &job->a->list.machines[i]);
    return 0;
}

static int find_machines(struct job *job)
{
    struct machine *named[] = { &job->machine, &job->successor };

    for (int i = 0; i < job->args->rest_count && i < 2; i++) {
        const struct machine *m = admin_machine(job->a, job->args->rest[i], job->why);

        if (m == NULL)
            return -ENOENT;
        if (i == 1 && !is_up(job->a, m))
            return refuse(-VS_EDOWN, "%s is down; start it first", m->name);
        *named[i] = *m;
    }
    return 0;
}

int cli_machine(struct cli_args *args)
{
    static const struct {
        const char *word;
        int (*run)(struct job *job);
    } commands[] = { { "list", run_list },       { "drain", run_drain },
                     { "use", run_use },         { "remove", run_remove },
                     { "replace", run_replace }, { "move-replica", run_move_replica } };
    struct job job = { .args = args };
    int r = admin_new(&job.a, args->cluster, job.why);

    r = r < 0 ? r : admin_settle(job.a, job.why);
    r = r < 0 ? r : find_machines(&job);
    for (size_t i = 0; r == 0 && i < sizeof(commands) / sizeof(commands[0]); i++)
        if (strcmp(commands[i].word, args->subcommand) == 0)
            r = commands[i].run(&job);
    admin_free(job.a);
    return r < 0 ? cli_fail("%s", job.why) : 0;
}
