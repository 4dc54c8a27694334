/* vstackfs node: changes the nodes of a mount or, with --cluster, of a cluster
 * (fs/admin/cluster/node_cluster.h), and injects faults (docs/API.md, "Fault injection"). */
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/cluster/file.h"
#include "fs/admin/cluster/node_cluster.h"
#include "fs/admin/cluster/node_faults.h"
#include "fs/admin/commands/cli.h"
#include "fs/admin/commands/work_wait.h"
#include "fs/mount/start/store.h"
#include "node/remote/wire.h"
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ---- faults ---- */

int cli_node_fault(struct cli_args *a)
{
    VS_AUTO_FREE struct cluster_json *file = calloc(1, sizeof(*file));
    const char *id = a->rest[0], *profile = a->rest[1];
    VS_AUTO_FREE char *text = NULL;
    const struct cluster_member *node;
    struct vs_json *j;
    char why[VS_WHY_BYTES];
    int r;

    if (file == NULL)
        return cli_fail("out of memory");
    if (cli_load_cluster(
            a,
            "the nodes of this mount are directories, not daemons, so faults cannot be injected; "
            "start a cluster: vstackfs up --allow-faults --dir DIR MOUNTPOINT",
            file) != 0)
        return 1;
    node = cluster_json_node(file, id);
    if (node == NULL)
        return cli_fail("there is no node %s in this cluster; `vstackfs nodes` lists them", id);
    profile = strcmp(profile, "clear") == 0 ? "normal" : profile;
    j = vs_json_object();
    vs_json_set_text(j, "profile", profile);
    text = vs_json_print(j, false);
    vs_json_free(j);
    r = text != NULL ? node_faults_request(node, text, why) : -ENOMEM;
    if (r < 0)
        return cli_fail("node %s (%s) is not responding: %s; `vstackfs nodes` shows its state", id,
                        node->url, vs_err_text(r));
    if (r != 200)
        return cli_fail("%s", why);
    printf("%s: %s\n", id, profile);
    return 0;
}

/* ---- members ---- */

static int ask_mount(const struct cli_args *a, const struct node_change *c, struct ns_node *ret)
{
    static const char *const states[] = { "in", "draining", "gone" };
    const char *command = c->place == NULL  ? "node-state"
                          : c->name == NULL ? "node-add"
                                            : "node-replace";
    CLI_AUTO_JSON struct vs_json *j =
        cli_request(command, "id", c->name, "path", c->place, "state",
                    c->place == NULL ? states[c->state] : NULL, "domain", c->domain, NULL);
    CLI_AUTO_JSON struct vs_json *answer = NULL;
    int r;

    if (c->gives_up_files)
        vs_json_set_bool(j, "give_up_files", true);
    r = cli_command_ask(a->mount, j, &answer);
    snprintf(ret->name, sizeof(ret->name), "%s",
             c->name != NULL ? c->name : cli_text(answer, "id"));
    return r;
}

/* Return the place of a new store: an empty directory, or a bucket. */
static char *new_place(const struct cli_args *a, const char *path)
{
    char full[S3_PLACE_BYTES], *dir;

    if (s3_place_is(path))
        return cli_bucket(a, path, full) ? strdup(full) : NULL;
    dir = realpath(path, NULL);
    if (dir == NULL)
        cli_fail("%s: %s; the new node needs an existing, empty directory (mkdir)", path,
                 strerror(errno));
    return dir;
}

/* Return the cluster.json of --cluster, or that of the mount if its metadata is with replicas; or
 * NULL. The caller frees it. */
static char *cluster_of(const struct cli_args *a)
{
    CLI_AUTO_JSON struct vs_json *status = NULL;
    char path[CLI_PATH_BYTES + 32];
    const char *file;

    if (a->cluster != NULL)
        return strdup(a->cluster);
    snprintf(path, sizeof(path), "%s/.vstack/status", a->mount);
    status = access(path, R_OK) == 0 ? cli_read_status(a->mount) : NULL;
    file = vs_json_get(status, "metas") != NULL ? vs_json_get_text(status, "cluster") : NULL;
    return file != NULL && access(file, R_OK) == 0 ? strdup(file) : NULL;
}

/* Split "MACHINE:/DIR" or "MACHINE:s3://...". Returns the place; `machine` is "" if none is named.
 */
static const char *split_machine(const char *operand, char machine[CLUSTER_ID_BYTES])
{
    size_t len = strspn(operand, CLUSTER_ID_LETTERS);
    bool is_named = !s3_place_is(operand) && len > 0 && len < CLUSTER_ID_BYTES &&
                    operand[len] == ':' &&
                    (operand[len + 1] == '/' || s3_place_is(operand + len + 1));

    snprintf(machine, CLUSTER_ID_BYTES, "%.*s", is_named ? (int)len : 0, operand);
    return is_named ? operand + len + 1 : operand;
}

/* Run the change of node `name`, or add one if that is NULL. `path` is NULL for a new state. */
static int node_change(const struct cli_args *a, const char *name, const char *path,
                       enum ns_node_state state)
{
    VS_AUTO_FREE char *file = cluster_of(a), *dir = NULL;
    struct node_change c = {
        .name = name, .domain = a->domain, .state = state, .gives_up_files = a->give_up_files
    };
    char machine[CLUSTER_ID_BYTES];
    struct vs_id cluster, uuid;
    struct ns_node node;
    bool has_data = false;

    if (path != NULL) {
        path = file != NULL ? split_machine(path, machine) : path;
        c.machine = file != NULL && machine[0] != '\0' ? machine : NULL;
        c.place = dir = c.machine != NULL && path[0] == '/' ? strdup(path) : new_place(a, path);
        if (dir == NULL)
            return 1;
        has_data = c.machine == NULL && !s3_place_is(dir) &&
                   data_store_identify(dir, &cluster, &uuid) == 0;
    }
    if (file != NULL && has_data)
        return cli_fail("%s holds a V-Stack node; nothing was changed: keep its files. If it "
                        "belongs to this cluster, mount it at that node's directory and start that "
                        "node; for a new node use another disk",
                        dir);
    if ((file != NULL ? node_cluster_change(file, &c, &node) : ask_mount(a, &c, &node)) != 0)
        return 1;
    if (has_data)
        printf("%s is back in %s, with its data\n", node.name, dir);
    else if (dir != NULL && name != NULL)
        printf("%s is now %s in %s; repair is filling it\n", name,
               strcmp(name, node.name) == 0 ? "empty" : node.name, dir);
    else if (dir != NULL)
        printf("%s is a new node in %s; new videos use it at once\n", node.name, dir);
    else if (state == NS_NODE_DRAINING && a->wait)
        printf("%s is being drained\n", name);
    else if (state == NS_NODE_DRAINING)
        printf("%s is being drained; `vstackfs status` shows the progress; then run `vstackfs node "
               "remove %s`\n",
               name, name);
    else if (a->give_up_files)
        printf("%s was removed; `vstackfs fsck` lists the files that are lost\n", name);
    else
        printf("%s %s\n", name,
               state == NS_NODE_IN ? "accepts new videos again"
                                   : "was removed; its directory may be deleted");
    if (state == NS_NODE_DRAINING && !a->wait)
        work_report_hold(a, "its data is only copied, and the drain cannot finish");
    return a->wait ? work_wait_node(a, path != NULL ? WORK_REPLACE : WORK_DRAIN, node.name) : 0;
}

int cli_node_add(struct cli_args *a)
{
    return node_change(a, NULL, a->rest[0], NS_NODE_IN);
}

int cli_node_replace(struct cli_args *a)
{
    return node_change(a, a->rest[0], a->rest[1], NS_NODE_IN);
}

int cli_node_drain(struct cli_args *a)
{
    return node_change(a, a->rest[0], NULL, NS_NODE_DRAINING);
}

int cli_node_use(struct cli_args *a)
{
    return node_change(a, a->rest[0], NULL, NS_NODE_IN);
}

int cli_node_remove(struct cli_args *a)
{
    return node_change(a, a->rest[0], NULL, NS_NODE_GONE);
}
