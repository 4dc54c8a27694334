/* node_machine: adds a disk to the list of machines, and waits for its node. */
#include "fs/admin/machines/node_machine.h"
#include "common/base/err.h"
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define START_MS 30000

struct addition {
    const struct node_change *change;
    const char *machine;
    const struct ns_node *old;
    unsigned last_number; /* of all nodes in the metadata */
    char id[CLUSTER_ID_BYTES];
    struct machine_disk displaced; /* the entry of `old`, if that had the same directory */
    bool is_refused;               /* by the agent */
    struct admin *admin;
    char *why;
};

static int list_disk(void *arg, struct machine_list *list, char *why)
{
    struct addition *add = arg;
    const struct machine_disk *there = machine_list_disk_at(list, add->machine, add->change->place);
    int at;

    if (there != NULL && add->old != NULL && strcmp(there->id, add->old->name) == 0) {
        add->displaced = *there;
        machine_list_remove_disk(list, add->displaced.id);
    } else if (there != NULL && admin_find_node(add->admin, there->id) >= 0) {
        return vs_explain(-EEXIST, why, "%s on %s is the directory of node %s; nothing was changed",
                          there->path, there->machine, there->id);
    }
    list->last_disk = list->last_disk > add->last_number ? list->last_disk : add->last_number;
    at = machine_list_add_disk(list, add->machine, add->change->place, why);
    if (at < 0)
        return at;
    list->disks[at].error[0] = '\0';
    if (add->change->domain != NULL)
        snprintf(list->disks[at].domain, CLUSTER_ID_BYTES, "%s", add->change->domain);
    memcpy(add->id, list->disks[at].id, sizeof(add->id));
    return 0;
}

static int unlist_disk(void *arg, struct machine_list *list, char *why)
{
    const struct addition *add = arg;

    (void)why;
    machine_list_remove_disk(list, add->id);
    if (add->is_refused && strtoul(add->id + 1, NULL, 10) == list->last_disk)
        list->last_disk--; /* No node was created with that id. */
    if (add->displaced.id[0] != '\0' && list->disk_count < CLUSTER_NODES_MAX &&
        machine_list_disk(list, add->displaced.id) == NULL)
        list->disks[list->disk_count++] = add->displaced;
    return 0;
}

static int has_started(struct admin *a, void *arg)
{
    const struct addition *add = arg;
    const struct machine_disk *disk;

    if (admin_read_nodes(a, add->why) < 0 || registry_read(&a->registry, &a->list, add->why) < 0)
        return 0;
    if (admin_find_node(a, add->id) >= 0)
        return 1;
    disk = machine_list_disk(&a->list, add->id);
    if (disk != NULL && disk->error[0] == '\0')
        return 0;
    return vs_explain(-EINVAL, add->why, "%s: %s; nothing was changed", add->machine,
                      disk != NULL ? disk->error : "the new disk was removed meanwhile");
}

static int create(void *host, const struct node_change *c, const struct ns_node *old,
                  struct ns_node *node, char *why)
{
    struct admin *a = host;
    const struct machine_disk *was = old != NULL ? machine_list_disk(&a->list, old->name) : NULL;
    struct addition add = {
        .change = c, .machine = c->machine, .old = old, .admin = a, .why = why
    };
    char ignored[VS_WHY_BYTES];
    struct machine_local local;
    int r;

    if (c->machine == NULL && machine_local_load(&local, ignored) == 0 && !local.is_client &&
        (was == NULL || strcmp(was->machine, local.name) == 0))
        add.machine = local.name;
    if (add.machine == NULL)
        return vs_explain(-EINVAL, why, "name the machine that has the disk, as in %s:%.300s",
                          was != NULL ? was->machine : "MACHINE", c->place);
    add.last_number = (unsigned)strtoul(node->name + 1, NULL, 10) - 1;
    r = registry_update(&a->registry, list_disk, &add, &a->list, why);
    if (r < 0)
        return r;
    r = admin_await(a, START_MS, has_started, &add);
    if (r == -ETIMEDOUT)
        vs_why_printf(
            why,
            "%s did not start the node; nothing was changed. Is it up? See there: journalctl -u "
            "vstack-agent -u vstack-node@%s",
            add.machine, add.id);
    if (r < 0) {
        add.is_refused = r != -ETIMEDOUT;
        (void)registry_update(&a->registry, unlist_disk, &add, &a->list, ignored);
        return r;
    }
    *node = a->nodes[admin_find_node(a, add.id)];
    why[0] = '\0';
    return 0;
}

static int apply(void *host, const struct ns_node *node, char *why)
{
    struct admin *a = host;
    struct addition removal = { .admin = a };

    memcpy(removal.id, node->name, sizeof(removal.id));
    return node->state == NS_NODE_GONE
               ? registry_update(&a->registry, unlist_disk, &removal, &a->list, why)
               : 0;
}

int node_machine_change(struct admin *a, const struct node_change *c, struct ns_node *ret,
                        char why[VS_WHY_BYTES])
{
    const struct node_admin admin = { .meta = a->connection.meta,
                                      .clock = &vs_clock_system,
                                      .host = a,
                                      .create = create,
                                      .apply = apply };
    int r = node_admin_run(&admin, c, ret, why);

    /* A disk whose node has never registered is only in the list. */
    if (r != -ENOENT || c->state != NS_NODE_GONE || machine_list_disk(&a->list, c->name) == NULL)
        return r;
    ret->state = NS_NODE_GONE;
    snprintf(ret->name, sizeof(ret->name), "%s", c->name);
    return c->is_dry_run ? 0 : apply(a, ret, why);
}
