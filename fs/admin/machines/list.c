/* list: looks up and edits the list of machines. list_json.c validates, parses and prints it. */
#include "fs/admin/machines/list.h"
#include "common/base/err.h"
#include <stdio.h>
#include <string.h>

#define GROWN_REPLICAS     3
#define RECOVERY_REVISIONS UINT64_C(1000000)

struct machine *machine_list_find(const struct machine_list *l, const char *name)
{
    for (unsigned i = 0; i < l->machine_count; i++)
        if (strcmp(l->machines[i].name, name) == 0)
            return (struct machine *)&l->machines[i];
    return NULL;
}

struct machine_disk *machine_list_disk(const struct machine_list *l, const char *id)
{
    for (unsigned i = 0; i < l->disk_count; i++)
        if (strcmp(l->disks[i].id, id) == 0)
            return (struct machine_disk *)&l->disks[i];
    return NULL;
}

struct machine_disk *machine_list_disk_at(const struct machine_list *l, const char *machine,
                                          const char *path)
{
    for (unsigned i = 0; i < l->disk_count; i++)
        if (strcmp(l->disks[i].machine, machine) == 0 && strcmp(l->disks[i].path, path) == 0)
            return (struct machine_disk *)&l->disks[i];
    return NULL;
}

unsigned machine_list_replica_count(const struct machine_list *l)
{
    unsigned count = 0;

    for (unsigned i = 0; i < l->machine_count; i++)
        count += l->machines[i].replica != 0;
    return count;
}

unsigned machine_list_first_replica(const struct machine_list *l)
{
    uint64_t id = l->revision / RECOVERY_REVISIONS;

    return id > MACHINE_FIRST_REPLICA && id <= l->last_replica ? (unsigned)id
                                                               : MACHINE_FIRST_REPLICA;
}

int machine_list_add(struct machine_list *l, const struct machine *m, char why[VS_WHY_BYTES])
{
    const struct machine *listed = machine_list_find(l, m->name);

    if (listed != NULL && vs_id_cmp(&listed->uuid, &m->uuid) == 0)
        return 0;
    if (listed != NULL)
        return vs_explain(-EEXIST, why,
                          "the cluster already has a machine named %s, at %s; choose another name",
                          listed->name, listed->address);
    for (unsigned i = 0; i < l->machine_count; i++)
        if (strcmp(l->machines[i].address, m->address) == 0)
            return vs_explain(-EEXIST, why,
                              "%s is the address of machine %s; give the address of this machine",
                              m->address, l->machines[i].name);
    if (l->machine_count == MACHINES_MAX)
        return vs_explain(-ENOBUFS, why, "a cluster has at most %d machines", MACHINES_MAX);
    l->machines[l->machine_count++] = *m;
    return 0;
}

static bool port_is_taken(const struct machine_list *l, const char *machine, unsigned port)
{
    for (unsigned i = 0; i < l->disk_count; i++)
        if (l->disks[i].port == port && strcmp(l->disks[i].machine, machine) == 0)
            return true;
    return false;
}

static unsigned free_port(const struct machine_list *l, const char *machine)
{
    unsigned port = MACHINE_NODE_PORT_FIRST;

    while (port_is_taken(l, machine, port))
        port++;
    return port;
}

int machine_list_add_disk(struct machine_list *l, const char *machine, const char *path,
                          char why[VS_WHY_BYTES])
{
    const struct machine_disk *listed = machine_list_disk_at(l, machine, path);
    struct machine_disk disk = { .port = free_port(l, machine) };

    if (listed != NULL)
        return (int)(listed - l->disks);
    if (machine_list_find(l, machine) == NULL)
        return vs_explain(-ENOENT, why, "the cluster has no machine named '%.60s'", machine);
    if (machine_check_path(path, why) < 0)
        return -EINVAL;
    if (l->disk_count == CLUSTER_NODES_MAX)
        return vs_explain(-ENOBUFS, why, "a cluster has at most %d disks", CLUSTER_NODES_MAX);
    snprintf(disk.id, sizeof(disk.id), "n%u", ++l->last_disk);
    snprintf(disk.machine, sizeof(disk.machine), "%s", machine);
    snprintf(disk.path, sizeof(disk.path), "%s", path);
    l->disks[l->disk_count] = disk;
    return (int)l->disk_count++;
}

void machine_list_add_replica(struct machine_list *l, struct machine *m, unsigned replaces)
{
    for (unsigned i = 0; i < l->machine_count; i++)
        if (l->machines[i].replica == replaces)
            l->machines[i].replica = l->machines[i].replaces = 0;
    m->replica = ++l->last_replica;
    m->replaces = replaces;
}

bool machine_list_grow(struct machine_list *l)
{
    unsigned available = 0;

    for (unsigned i = 0; i < l->machine_count; i++)
        available += !l->machines[i].is_pending;
    if (available < GROWN_REPLICAS || machine_list_replica_count(l) != 1)
        return false;
    for (unsigned i = 0; machine_list_replica_count(l) < GROWN_REPLICAS; i++)
        if (l->machines[i].replica == 0 && !l->machines[i].is_pending)
            machine_list_add_replica(l, &l->machines[i], 0);
    return true;
}

void machine_list_recover(struct machine_list *l, struct machine *m, unsigned replica)
{
    for (unsigned i = 0; i < l->machine_count; i++) {
        l->machines[i].replica = l->machines[i].replaces = 0;
        l->machines[i].is_pending = &l->machines[i] != m;
    }
    m->replica = l->last_replica = replica;
    l->revision = replica * RECOVERY_REVISIONS;
}

void machine_list_move_disk(struct machine_list *l, struct machine_disk *disk,
                            const struct machine *to, const char *path)
{
    disk->port = free_port(l, to->name);
    disk->error[0] = '\0';
    memcpy(disk->machine, to->name, sizeof(disk->machine));
    snprintf(disk->path, sizeof(disk->path), "%s", path);
}

static void remove_disk_at(struct machine_list *l, unsigned index)
{
    l->disk_count--;
    memmove(&l->disks[index], &l->disks[index + 1], (l->disk_count - index) * sizeof(l->disks[0]));
}

void machine_list_remove_disk(struct machine_list *l, const char *id)
{
    const struct machine_disk *disk = machine_list_disk(l, id);

    if (disk != NULL)
        remove_disk_at(l, (unsigned)(disk - l->disks));
}

void machine_list_remove(struct machine_list *l, const char *name)
{
    struct machine *m = machine_list_find(l, name);

    if (m == NULL)
        return;
    for (unsigned i = l->disk_count; i-- > 0;)
        if (strcmp(l->disks[i].machine, m->name) == 0)
            remove_disk_at(l, i);
    l->machine_count--;
    memmove(m, m + 1, (size_t)(l->machines + l->machine_count - m) * sizeof(*m));
}

void machine_url(const struct machine *m, unsigned port, char ret[CLUSTER_URL_BYTES])
{
    bool is_ipv6 = strchr(m->address, ':') != NULL;

    snprintf(ret, CLUSTER_URL_BYTES, "https://%s%s%s:%u", is_ipv6 ? "[" : "", m->address,
             is_ipv6 ? "]" : "", port);
}

void machine_disk_url(const struct machine_list *l, const struct machine_disk *disk,
                      char ret[CLUSTER_URL_BYTES])
{
    machine_url(machine_list_find(l, disk->machine), disk->port, ret);
}

void machine_list_to_cluster(const struct machine_list *l, struct cluster_json *file)
{
    file->metas_count = file->nodes_count = 0;
    for (unsigned i = 0; i < l->machine_count && file->metas_count < CLUSTER_METAS_MAX; i++) {
        struct cluster_member member = { .pid = 0 };

        if (l->machines[i].replica == 0)
            continue;
        snprintf(member.id, sizeof(member.id), "%u", l->machines[i].replica);
        machine_url(&l->machines[i], MACHINE_REPLICA_PORT, member.url);
        file->metas[file->metas_count++] = member;
    }
    for (unsigned i = 0; i < l->disk_count; i++) {
        const struct machine_disk *disk = &l->disks[i];
        struct cluster_member member = { .pid = 0 };

        if (disk->error[0] != '\0')
            continue;
        snprintf(member.id, sizeof(member.id), "%s", disk->id);
        snprintf(member.domain, sizeof(member.domain), "%s", disk->domain);
        machine_disk_url(l, disk, member.url);
        file->nodes[file->nodes_count++] = member;
    }
}
