/* verdict_commands: the remedies that several causes share. Each command has real arguments, so
 * that it can be pasted. */
#include "common/cluster/file.h"
#include "meta/report/verdict_impl.h"
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define HIDDEN_NODE_SUFFIX "/.node" /* node/directory/node_dir.h */
#define DISK_NUMBER_DIGITS 4

void verdict_add_mount_option(const struct verdict_facts *f, struct problem_list *p)
{
    if (f->mountpoint != NULL && f->has_other_mounts)
        problem_add_command(p, " --mount %s", f->mountpoint);
}

void verdict_add_library_option(const struct verdict_facts *f, struct problem_list *p)
{
    if (f->cluster_file != NULL && (f->mountpoint == NULL || f->replica_count > 0))
        problem_add_command(p, " --cluster %s", f->cluster_file);
    else
        verdict_add_mount_option(f, p);
}

void verdict_add_node_command(const struct verdict_facts *f, struct problem_list *p,
                              const char *verb, const char *id)
{
    problem_add_command(p, "vstackfs node %s %s", verb, id);
    verdict_add_library_option(f, p);
    problem_set_action(p, verb, id);
}

static void find_cluster_directory(const struct verdict_facts *f, char ret[VERDICT_PATH_BYTES])
{
    const char *slash = strrchr(f->cluster_file, '/');

    if (slash == NULL)
        snprintf(ret, VERDICT_PATH_BYTES, ".");
    else if (slash == f->cluster_file)
        snprintf(ret, VERDICT_PATH_BYTES, "/");
    else
        snprintf(ret, VERDICT_PATH_BYTES, "%.*s", (int)(slash - f->cluster_file), f->cluster_file);
}

void verdict_add_local_command(const struct verdict_facts *f, struct problem_list *p,
                               const char *verb)
{
    char directory[VERDICT_PATH_BYTES];

    find_cluster_directory(f, directory);
    problem_add_command(p, "vstackfs %s --dir %s", verb, directory);
}

void verdict_add_recover_command(const struct verdict_facts *f, struct problem_list *p)
{
    const bool is_metadata_in_mount = f->mountpoint != NULL && f->replica_count == 0;

    if (f->is_local_cluster) {
        verdict_add_local_command(f, p, "down");
        problem_add_command(p, " && ");
        verdict_add_local_command(f, p, "recover");
    } else if (is_metadata_in_mount && f->data_dir != NULL) {
        problem_add_command(p, "vstackfs umount %s && vstackfs recover --data %s", f->mountpoint,
                            f->data_dir);
    } else {
        problem_add_command(p, "vstackfs recover");
    }
    if (f->key_file != NULL)
        problem_add_command(p, " --key-file %s", f->key_file);
}

/* Write where the disk of a node is mounted; "" for a bucket, or if this observer does not know. */
static void find_disk_path(const struct vs_json *node, char ret[VERDICT_PATH_BYTES])
{
    const char *path = text_of(node, vs_json_get(node, "data") != NULL ? "data" : "path");
    const size_t suffix_len = strlen(HIDDEN_NODE_SUFFIX);
    size_t len = path[0] == '/' ? strlen(path) : 0;

    if (len > suffix_len && strcmp(path + len - suffix_len, HIDDEN_NODE_SUFFIX) == 0)
        len -= suffix_len;
    snprintf(ret, VERDICT_PATH_BYTES, "%.*s", (int)len, path);
}

/* Propose a mount point that continues the numbers of the others: /srv/disk6 after /srv/disk5. The
 * directories that V-Stack has named after their nodes are no pattern for a disk. */
static void propose_disk_path(const struct verdict_facts *f, char ret[VERDICT_PATH_BYTES])
{
    unsigned long highest = 0;

    snprintf(ret, VERDICT_PATH_BYTES, "/mnt/disk%u", verdict_nodes_with(f, NULL).count + 1);
    for (const struct vs_json *n = vs_json_first(f->nodes); n != NULL; n = vs_json_next(n)) {
        char path[VERDICT_PATH_BYTES];
        size_t stem, len;
        bool is_numbered;

        find_disk_path(n, path);
        stem = len = strlen(path);
        while (stem > 0 && isdigit((unsigned char)path[stem - 1]))
            stem--;
        is_numbered = stem < len && len - stem <= DISK_NUMBER_DIGITS;
        if (!is_numbered || strstr(path, "/nodes/n") != NULL ||
            strtoul(path + stem, NULL, 10) < highest)
            continue;
        highest = strtoul(path + stem, NULL, 10);
        snprintf(ret, VERDICT_PATH_BYTES, "%.*s%0*lu", (int)stem, path, (int)(len - stem),
                 highest + 1);
    }
}

void verdict_remedy_add_disk(const struct verdict_facts *f, struct problem_list *p,
                             const char *lead)
{
    char path[VERDICT_PATH_BYTES];

    if (f->has_managed_disks) {
        problem_add_remedy(p, "%s connect a new disk, and run:", lead);
        problem_add_command(p, "vstackfs node add");
    } else {
        propose_disk_path(f, path);
        problem_add_remedy(p, "%s mount an empty disk at %s, and run:", lead, path);
        problem_add_command(p, "vstackfs node add %s", path);
    }
    verdict_add_library_option(f, p);
    problem_set_action(p, "add", NULL);
}

void verdict_remedy_replace_disk(const struct verdict_facts *f, struct problem_list *p,
                                 const char *lead, const struct vs_json *node)
{
    const bool may_be_elsewhere = f->is_cluster && !f->is_local_cluster;
    char path[VERDICT_PATH_BYTES] = "";

    if (f->has_managed_disks) {
        problem_add_remedy(p, "%s connect a new disk, and run:", lead);
        verdict_add_node_command(f, p, "replace", text_of(node, "id"));
        return;
    }
    /* The directory of a daemon stays reserved until its node is removed. */
    if (!f->is_cluster)
        find_disk_path(node, path);
    if (path[0] == '\0')
        propose_disk_path(f, path);
    problem_add_remedy(p, "%s mount an empty disk at %s%s:", lead, path,
                       may_be_elsewhere ? " on its machine, and run there" : ", and run");
    problem_add_command(p, "vstackfs node replace %s %s", text_of(node, "id"), path);
    verdict_add_library_option(f, p);
    problem_set_action(p, "replace", text_of(node, "id"));
}

static void remedy_start_daemon(const struct verdict_facts *f, struct problem_list *p,
                                const struct vs_json *node)
{
    const char *id = text_of(node, "id");
    const char *url = text_of(node, f->mountpoint != NULL ? "path" : "address");

    if (!cluster_file_is_of_units(f->cluster_file)) {
        problem_add_remedy(p, "Start vstack-node for %s at %s, or repair its disk or network.", id,
                           url);
        return;
    }
    problem_add_remedy(p, "Check the disk and network of the machine at %s, and run there:", url);
    problem_add_command(p, "systemctl start vstack-node@%s", id);
}

/* Return how many nodes of the group are hidden. */
static unsigned remedy_uncover_nodes(const struct verdict_facts *f, struct problem_list *p,
                                     const struct verdict_group *down)
{
    unsigned count = 0;

    for (const struct vs_json *n = vs_json_first(f->nodes); n != NULL; n = vs_json_next(n)) {
        const bool is_in_group = down->count > 1 || n == down->node;

        if (!is_in_group || !verdict_node_is_hidden(n))
            continue;
        count++;
        problem_add_remedy(
            p,
            "The data of %s is still there, but another disk was mounted over it. "
            "Give that disk another mount point, also in /etc/fstab. To unmount it, run:",
            text_of(n, "id"));
        problem_add_command(p, "umount %s", text_of(n, "hidden_by"));
    }
    return count;
}

void verdict_remedy_return_nodes(const struct verdict_facts *f, struct problem_list *p,
                                 const struct verdict_group *down)
{
    const unsigned hidden_count = remedy_uncover_nodes(f, p, down);

    if (hidden_count == down->count && !f->is_cluster) /* A daemon has to be started, too. */
        return;
    if (f->is_local_cluster) {
        problem_add_remedy(p, "To start the daemons that have exited, run:");
        verdict_add_local_command(f, p, "up");
    } else if (f->is_cluster) {
        for (const struct vs_json *n = vs_json_first(f->nodes); n != NULL; n = vs_json_next(n))
            if (verdict_node_has(n, "down"))
                remedy_start_daemon(f, p, n);
    } else if (down->are_all_buckets) {
        problem_add_remedy(p, "Check the network, the credentials and the object store.");
    } else if (hidden_count > 0) {
        problem_add_remedy(p, "Check the power and cables of the others, and mount them again.");
    } else if (f->has_managed_disks) {
        problem_add_remedy(p, "Check the power and cables, and then restart this machine.");
    } else if (down->count == 1) {
        problem_add_remedy(p, "If it was unplugged, mount it again.");
    } else {
        problem_add_remedy(p, "Check their power and cables, and mount them again.");
    }
}

void verdict_remedy_check_disk(struct problem_list *p, bool is_on_this_machine)
{
    problem_add_remedy(p, "Check the disk and its cable. For the kernel's messages, run%s:",
                       is_on_this_machine ? "" : " on its machine");
    problem_add_command(p, "dmesg --level=err,warn");
}

void verdict_remedy_ask_as_root(const struct verdict_facts *f, struct problem_list *p)
{
    problem_add_remedy(p, "To see the folder, and what to do, run as root:");
    problem_add_command(p, "vstackfs status %s", f->mountpoint);
}
