/* vstackfs maintenance NAME: says whether a machine may go down now, and if so, announces it
 * (meta/client/maintenance.h). Exit code 3: it is not safe, and nothing was announced. */
#include "common/base/err.h"
#include "common/http/identity.h"
#include "fs/admin/machines/admin.h"
#include "fs/admin/machines/admin_commands.h"
#include "fs/admin/support/shown.h"
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/xattr.h>

#define KNOWN_MS 5000 /* for the leader to learn of the change */

struct plan {
    struct maintenance m;
    bool nodes[NS_NODE_NUMBER_MAX]; /* by index: it is on the machine */
    unsigned replica_count;         /* healthy replicas that are not on the machine */
};

/* ---- finding the members of the machine ---- */

static void host_of(const char *url, char *host, size_t bytes)
{
    const char *from = http_origin_host(url), *port = strrchr(url, ':');

    snprintf(host, bytes, "%.*s", from != NULL && port > from ? (int)(port - from) : 0,
             from != NULL ? from : "");
}

static bool is_at(const char *url, const char *host)
{
    char own[CLUSTER_URL_BYTES];

    host_of(url, own, sizeof(own));
    return strcmp(own, host) == 0;
}

/* Without a list of machines, a machine is the host in the addresses of its members. `name` is that
 * host, or one of its nodes. */
static bool find_by_host(const struct admin *a, const char *name, struct plan *p)
{
    int node = admin_find_node(a, name);
    bool is_found = false;

    if (node >= 0)
        host_of(a->nodes[node].path, p->m.name, sizeof(p->m.name));
    for (unsigned i = 0; i < a->node_count; i++) {
        p->nodes[i] = a->nodes[i].state != NS_NODE_GONE && is_at(a->nodes[i].path, p->m.name);
        is_found |= p->nodes[i];
    }
    p->replica_count = admin_healthy_replicas(a, 0);
    for (unsigned i = 0; i < a->replica_count; i++) {
        if (!is_at(a->replicas[i].url, p->m.name))
            continue;
        p->m.replica = (unsigned)strtoul(a->replicas[i].id, NULL, 10);
        p->replica_count -= admin_healthy_replicas(a, 0) - admin_healthy_replicas(a, p->m.replica);
        is_found = true;
    }
    return is_found;
}

static int find_members(const struct admin *a, const char *name, struct plan *p, char *why)
{
    const struct machine *machine = admin_machine(a, name, why);
    bool is_up = false;

    snprintf(p->m.name, sizeof(p->m.name), "%s", name);
    if (a->list.revision == 0 && !find_by_host(a, name, p))
        return vs_explain(
            -ENOENT, why,
            "%.100s is neither a node nor the host of a member; `vstackfs status` lists them",
            name);
    if (a->list.revision > 0 && machine == NULL)
        return -ENOENT;
    for (unsigned i = 0; machine != NULL && i < a->node_count; i++) {
        const struct machine_disk *disk = machine_list_disk(&a->list, a->nodes[i].name);

        p->nodes[i] =
            disk != NULL && strcmp(disk->machine, name) == 0 && a->nodes[i].state != NS_NODE_GONE;
    }
    if (machine != NULL) {
        p->m.replica = machine->replica;
        p->replica_count = admin_healthy_replicas(a, machine->replica);
    }
    for (unsigned i = 0; i < a->node_count; i++)
        is_up |= p->nodes[i] && admin_node_is_up(a, (int)i);
    /* A disk that has failed in a running machine is still rebuilt. */
    for (unsigned i = 0; i < a->node_count; i++)
        if (p->nodes[i] && (!is_up || a->health[i].state != HEALTH_DOWN) &&
            maintenance_add_node(&p->m, a->nodes[i].name) < 0)
            return vs_explain(-ENOBUFS, why, "%.100s has too many nodes", name);
    return 0;
}

/* ---- whether it is safe ---- */

static bool print_data(struct admin *a, const struct plan *p, uint64_t dependent)
{
    const struct repair_report repair = metas_ask_repair(a->replicas, a->replica_count);

    if (dependent > 0)
        printf("data: NOT safe: %llu chunk%s cannot be read without %s\n",
               (unsigned long long)dependent, dependent == 1 ? "" : "s", p->m.name);
    else if (!repair.is_known || repair.due > 0) /* The placements may list missing fragments. */
        printf("data: NOT safe: a repair is in progress; `vstackfs status` shows when it ends\n");
    else
        printf("data: safe: every video can be read without %s\n", p->m.name);
    return dependent == 0 && repair.is_known && repair.due == 0;
}

static bool print_metadata(const struct admin *a, const struct plan *p)
{
    bool is_safe = p->replica_count > a->replica_count / 2;

    printf("metadata: %s: %u of %u replicas remain, and %u %s needed\n",
           is_safe ? "safe" : "NOT safe", p->replica_count, a->replica_count,
           a->replica_count / 2 + 1, a->replica_count > 1 ? "are" : "is");
    return is_safe;
}

/* ---- the announcement ---- */

/* Say whether the leader acts on the change, so that the machine may go down at once. */
static int is_known(struct admin *a, void *arg)
{
    const struct maintenance *m = arg, *known;

    admin_ask_replicas(a);
    known = metas_ask_maintenance(a->replicas, a->replica_count);
    if (m == NULL || maintenance_minutes_left(m, vs_real_ns(&vs_clock_system) / VS_NS_PER_S) == 0)
        return known == NULL;
    return known != NULL && known->since_ms == m->since_ms;
}

static int store(struct admin *a, struct maintenance *m, uint32_t flags)
{
    int r = maintenance_write(a->connection.meta, m, flags);

    if (r == -EEXIST)
        return cli_fail("another maintenance has just been announced; nothing was changed");
    if (r < 0)
        return cli_fail("cannot change the maintenance: %s", vs_err_text(r));
    if (admin_await(a, KNOWN_MS, is_known, m) < 0)
        return cli_fail("the leading replica has not confirmed the change; see vstackfs status");
    return 0;
}

static int announce(struct admin *a, const struct cli_args *args, struct plan *p,
                    const struct maintenance *was)
{
    char why[VS_WHY_BYTES];
    uint64_t dependent;
    bool is_safe;

    if (admin_count_dependent(a, p->nodes, &dependent, why) < 0)
        return cli_fail("%s", why);
    is_safe = print_data(a, p, dependent);
    is_safe &= print_metadata(a, p);
    if (args->dry_run || (!is_safe && !args->force)) {
        printf("nothing was announced%s\n",
               args->dry_run ? "" : "; to go ahead anyway, add --force");
        return is_safe ? 0 : CLI_DEGRADED;
    }
    p->m.since_ms = (uint64_t)(vs_real_ns(&vs_clock_system) / VS_NS_PER_MS);
    p->m.until_s = p->m.since_ms / 1000 + args->maintenance_s;
    if (store(a, &p->m, was->name[0] != '\0' ? 0 : XATTR_CREATE) != 0)
        return 1;
    printf("%s may go down now; its data is not rebuilt for %llu minutes, or until it is back\n",
           p->m.name, (unsigned long long)(args->maintenance_s + 59) / 60);
    return 0;
}

static int run(struct admin *a, const struct cli_args *args)
{
    int64_t now_s = vs_real_ns(&vs_clock_system) / VS_NS_PER_S;
    struct plan p = { .replica_count = 0 };
    char why[VS_WHY_BYTES];
    struct maintenance was;
    int r = maintenance_read(a->connection.meta, false, &was);

    if (args->end && args->dry_run)
        return cli_fail("--end and --dry-run exclude each other");
    if (r < 0)
        return cli_fail("cannot read the metadata: %s", vs_err_text(r));
    if (admin_settle(a, why) < 0)
        return cli_fail("%s", why);
    if (find_members(a, args->rest[0], &p, why) < 0 &&
        !(args->end && strcmp(was.name, args->rest[0]) == 0))
        return cli_fail("%s", why);
    if (maintenance_minutes_left(&was, now_s) > 0 && strcmp(was.name, p.m.name) != 0) {
        cli_fail(
            "%s is in maintenance; wait until it is back, or run: vstackfs maintenance %s --end",
            was.name, was.name);
        return CLI_DEGRADED;
    }
    if (!args->end)
        return announce(a, args, &p, &was);
    if (store(a, NULL, 0) != 0)
        return 1;
    printf("%s is not in maintenance\n", p.m.name);
    return 0;
}

/* There is at most one, so its name is not compared: the user may have given that of a node. */
static bool has_maintenance(const struct vs_json *status, const char *name)
{
    (void)name;
    return vs_json_get(status, "maintenance") != NULL;
}

static bool has_no_maintenance(const struct vs_json *status, const char *name)
{
    return !has_maintenance(status, name);
}

int cli_maintenance(struct cli_args *args)
{
    char why[VS_WHY_BYTES];
    struct admin *a;
    int code = admin_new(&a, args->cluster, why) < 0 ? cli_fail("%s", why) : run(a, args);

    admin_free(a);
    if (code == 0 && !args->dry_run)
        shown_await(args, args->cluster, args->rest[0],
                    args->end ? has_no_maintenance : has_maintenance);
    return code;
}
