/* vstackfs machine address NAME HOST...: changes addresses in the list of machines. The agent of
 * each machine restarts its daemons, and they tell all others (meta/daemon/addresses.h).
 *
 * The daemons listen on all interfaces, so the machine responds at its new address beforehand. That
 * is checked, and also reaches a single replica that has moved. */
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/http/one_request.h"
#include "common/os/min_timeout.h"
#include "fs/admin/machines/admin.h"
#include "fs/admin/machines/admin_commands.h"
#include "fs/admin/machines/apply.h"
#include <stdio.h>
#include <string.h>

#define PROBE_MS   5000
#define RESTART_MS 60000

/* The operands are pairs of a name and an address. */
static int set_addresses(void *arg, struct machine_list *list, char *why)
{
    const struct cli_args *args = arg;

    for (int i = 0; i < args->rest_count; i += 2) {
        struct machine *m = machine_list_find(list, args->rest[i]);

        if (m == NULL)
            return vs_explain(-ENOENT, why, "there is no machine %.100s", args->rest[i]);
        if (machine_check_address(args->rest[i + 1], why) < 0)
            return -EINVAL;
        snprintf(m->address, sizeof(m->address), "%s", args->rest[i + 1]);
    }
    for (unsigned i = 0; i < list->machine_count; i++)
        for (unsigned k = 0; k < i; k++)
            if (strcmp(list->machines[i].address, list->machines[k].address) == 0)
                return vs_explain(-EEXIST, why, "%s and %s would have the same address",
                                  list->machines[k].name, list->machines[i].name);
    return 0;
}

/* Say whether the daemon with this certificate responds on that port of the machine. */
static bool responds(const struct machine *m, unsigned port, const char *member)
{
    char url[CLUSTER_URL_BYTES], body[16384], why[VS_WHY_BYTES];
    const struct one_question q = { .origin = url,
                                    .member = member,
                                    .method = HTTP_GET,
                                    .path = "/health",
                                    .text = "",
                                    .timeout_ms = vs_timeout_ms(PROBE_MS) };
    struct one_request ask;
    int r = one_request_open(&ask);

    machine_url(m, port, url);
    r = r < 0 ? r : one_request_ask(&ask, &q, body, sizeof(body), why);
    one_request_close(&ask);
    return r > 0;
}

static bool is_there(const struct machine_list *list, const struct machine *m)
{
    char member[HTTP_MEMBER_BYTES];

    snprintf(member, sizeof(member), "meta/%u", m->replica);
    if (m->replica != 0 && responds(m, MACHINE_REPLICA_PORT, member))
        return true;
    for (unsigned i = 0; i < list->disk_count; i++) {
        snprintf(member, sizeof(member), "node/%s", list->disks[i].id);
        if (strcmp(list->disks[i].machine, m->name) == 0 &&
            responds(m, list->disks[i].port, member))
            return true;
    }
    return false;
}

/* Say whether the running daemons of the machine `arg` are known at its new address. */
static int has_spread(struct admin *a, void *arg)
{
    const struct machine *m = machine_list_find(&a->list, arg);
    char url[CLUSTER_URL_BYTES], why[VS_WHY_BYTES];
    const struct meta_replica_status *replica;

    if (admin_read_nodes(a, why) < 0)
        return 0;
    for (unsigned i = 0; i < a->list.disk_count; i++) {
        int at = admin_find_node(a, a->list.disks[i].id);

        machine_url(m, a->list.disks[i].port, url);
        if (strcmp(a->list.disks[i].machine, m->name) == 0 && at >= 0 &&
            a->health[at].state != HEALTH_DOWN && strcmp(a->nodes[at].path, url) != 0)
            return 0;
    }
    admin_ask_replicas(a);
    replica = admin_replica(a, m->replica);
    machine_url(m, MACHINE_REPLICA_PORT, url);
    return replica == NULL || (replica->reachable && strcmp(replica->url, url) == 0);
}

/* This machine's agent cannot reach the metadata, so apply the list in its place. */
static int apply_here(const struct machine_list *list, char *why)
{
    struct machine_local local;
    int r = machine_local_load(&local, why);

    return r < 0 ? r : machine_apply(&local, list, why);
}

static int change_online(struct admin *a, struct cli_args *args, bool is_local, char *why)
{
    bool is_single = machine_list_replica_count(&a->list) == 1;
    int r =
        admin_machine(a, args->rest[0], why) != NULL ? set_addresses(args, &a->list, why) : -ENOENT;

    for (int i = 0; r == 0 && !args->force && i < args->rest_count; i += 2)
        if (!is_there(&a->list, machine_list_find(&a->list, args->rest[i])))
            return vs_explain(-VS_EDOWN, why,
                              "%s does not respond at %s; nothing was changed. Give the machine "
                              "that address first, or add --force",
                              args->rest[i], args->rest[i + 1]);
    r = r < 0 ? r : registry_update(&a->registry, set_addresses, args, &a->list, why);
    if (r == 0 && is_local && (is_single || args->force))
        r = apply_here(&a->list, why);
    for (int i = 0; r == 0 && i < args->rest_count; i += 2) {
        struct machine *m = machine_list_find(&a->list, args->rest[i]);

        if (!args->force && admin_await(a, RESTART_MS, has_spread, m->name) < 0)
            return vs_explain(-ETIMEDOUT, why,
                              "the address is recorded, but the daemons of %s have not restarted; "
                              "run this command there too",
                              m->name);
        printf("%s is now at %s\n", m->name, m->address);
        if (is_single && m->replica != 0)
            puts(
                "It has the only metadata replica, so run this command on every other machine too, "
                "and restart each mount: systemctl restart vstackfs");
    }
    return r;
}

/* `saved` is the list that this machine has seen last, if any. */
static int change(struct admin *a, struct cli_args *args, struct machine_list *saved, char *why)
{
    bool is_local = saved->revision > 0,
         is_known = is_local && set_addresses(args, saved, why) == 0;
    int r;

    if (is_known && (args->force || machine_list_replica_count(saved) == 1))
        machine_list_to_cluster(saved, &a->file);
    r = admin_connect(a, why);
    if (r == -VS_EDOWN && is_known && args->force) {
        saved->revision++; /* The agent stores it in the metadata once that responds. */
        r = apply_here(saved, why);
        if (r == 0)
            puts("The metadata does not respond, so only this machine was changed; run the same "
                 "command on the others");
        return r;
    }
    return r < 0 ? r : change_online(a, args, is_local, why);
}

int cli_machine_address(struct cli_args *args)
{
    VS_AUTO_FREE struct machine_list *saved = calloc(1, sizeof(*saved));
    char why[VS_WHY_BYTES] = "out of memory";
    struct admin *a = NULL;
    int r;

    if (args->rest_count % 2 != 0)
        return cli_fail("give an address after each name; see vstackfs machine address --help");
    r = saved != NULL ? admin_load(&a, args->cluster, why) : -ENOMEM;
    if (r == 0 && args->cluster == NULL)
        r = machine_saved_list(saved, why);
    r = r < 0 ? r : change(a, args, saved, why);
    admin_free(a);
    return r < 0 ? cli_fail("%s", why) : 0;
}
