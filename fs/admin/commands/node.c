/* vstackfs node: changes the nodes of a mount or, with --cluster, of a cluster
 * (fs/admin/up/node_cluster.h), and injects faults (docs/API.md, "Fault injection"). */
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/cluster/file.h"
#include "fs/admin/commands/cli.h"
#include "fs/admin/commands/work_wait.h"
#include "fs/admin/disks/choice.h"
#include "fs/admin/disks/operand.h"
#include "fs/admin/disks/replacement.h"
#include "fs/admin/host/units.h"
#include "fs/admin/support/shown.h"
#include "fs/admin/up/node_cluster.h"
#include "fs/admin/up/node_faults.h"
#include "fs/mount/start/store.h"
#include "node/directory/node_dir.h"
#include "node/remote/wire.h"
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/statvfs.h>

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

static int ask_mount(const struct cli_args *a, const struct node_change *c, struct ns_node *ret,
                     char ret_dir[CLI_PATH_BYTES])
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
    (void)vs_id_from_text(cli_text(answer, "uuid"), &ret->uuid);
    snprintf(ret_dir, CLI_PATH_BYTES, "%s", cli_text(answer, "path"));
    return r;
}

/* Return the place of a new store: an empty directory, or a bucket. */
static char *new_place(const struct cli_args *a, const char *path)
{
    char full[S3_PLACE_BYTES], hidden[PATH_MAX], *dir;

    if (s3_place_is(path))
        return cli_bucket(a, path, full) ? strdup(full) : NULL;
    dir = realpath(node_dir_resolve(path, hidden), NULL);
    if (dir == NULL)
        cli_fail("%s: %s; the new node needs an existing, empty directory (mkdir)", path,
                 strerror(errno));
    return dir;
}

/* Return NULL without a message if `mount` is no library; the change itself reports that. */
static struct vs_json *try_read_status(const char *mount)
{
    char path[CLI_PATH_BYTES + 32];

    snprintf(path, sizeof(path), "%s/.vstack/status", mount);
    return access(path, R_OK) == 0 ? cli_read_status(mount) : NULL;
}

/* Return the cluster.json of --cluster, or that of the mount if its metadata is with replicas; or
 * NULL. The caller frees it. */
static char *cluster_of(const struct cli_args *a)
{
    CLI_AUTO_JSON struct vs_json *status = NULL;
    const char *file;

    if (a->cluster != NULL)
        return strdup(a->cluster);
    status = try_read_status(a->mount);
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

/* Warn if `dir` is too small to replace the node. Returns the exit code. */
static int check_replacement_size(const struct cli_args *a, const char *file, const char *name,
                                  const char *dir)
{
    CLI_AUTO_JSON struct vs_json *status = file == NULL ? try_read_status(a->mount) : NULL;
    const struct vs_json *old = shown_node(status, name);
    char available_text[CLI_SIZE_BYTES], needed_text[CLI_SIZE_BYTES];
    uint64_t available, reserve, needed;
    struct statvfs st;

    if (statvfs(dir, &st) < 0)
        return 0;
    available = (uint64_t)st.f_bavail * st.f_frsize;
    reserve = (uint64_t)st.f_blocks * st.f_frsize / 100 * replacement_reserve_percent(old);
    available = available > reserve ? available - reserve : 0;
    needed = file != NULL ? node_cluster_stored_bytes(file, name) : cli_number(old, "stored_bytes");
    if (needed <= available)
        return 0;
    /* One message that names the command, because the web page shows it, too. */
    if (!a->yes && !cli_can_ask())
        return cli_fail("%s is too small for the %s of %s; nothing was changed. Choose a larger "
                        "disk, or add --yes to vstackfs node replace to accept less redundancy",
                        dir, cli_size(needed, needed_text), name);
    (void)cli_fail("warning: %s is too small: it has %s of space for the %s of %s; what fits on "
                   "no other node keeps its reduced redundancy until you add a disk",
                   dir, cli_size(available, available_text), cli_size(needed, needed_text), name);
    return cli_require_consent(a->yes);
}

/* Find the directory of a cluster's node, before its removal erases the record. */
static void find_cluster_directory(const char *file, const char *name, char ret[CLI_PATH_BYTES])
{
    VS_AUTO_FREE struct cluster_json *cluster = calloc(1, sizeof(*cluster));
    const struct cluster_member *node = NULL;
    char why[VS_WHY_BYTES], conf[MACHINE_PATH_BYTES];

    if (cluster != NULL && cluster_file_load(file, cluster, why) == 0)
        node = cluster_json_node(cluster, name);
    if (node != NULL && node->data[0] != '\0')
        snprintf(ret, CLI_PATH_BYTES, "%s", node->data);
    else
        (void)unit_setting(machine_config_path(conf, "node-%s.conf", name), "DATA", ret);
}

/* People delete what this calls deletable. So it needs evidence that `dir` holds the removed node,
 * and not a disk that was mounted in its place, and that it holds nothing else. */
static void print_removal(const struct ns_node *node, const char *dir)
{
    char other[NAME_MAX + 1];

    switch (node_dir_inspect(dir, &node->uuid, other)) {
    case NODE_DIR_ONLY_NODE:
        printf("%s was removed; its directory may be deleted\n", node->name);
        break;
    case NODE_DIR_MIXED:
        printf("%s was removed; keep its directory, which also holds ", node->name);
        cli_print_escaped(other);
        putchar('\n');
        break;
    case NODE_DIR_UNKNOWN:
        printf("%s was removed\n", node->name);
        break;
    }
}

static void print_new_state(const struct cli_args *a, enum ns_node_state state,
                            const struct ns_node *node, const char *dir)
{
    const char *name = node->name;
    char option[CLI_OPTION_BYTES];

    cli_library_option(a, option);
    if (state == NS_NODE_IN) {
        printf("%s accepts new videos again\n", name);
    } else if (state == NS_NODE_DRAINING && a->wait) {
        printf("%s is being drained\n", name);
    } else if (state == NS_NODE_DRAINING) {
        printf("%s is being drained; `vstackfs status%s` shows the progress; then run `vstackfs "
               "node remove %s%s`\n",
               name, option, name, option);
        work_report_hold(a, "its data is only copied, and the drain cannot finish");
    } else if (a->give_up_files) {
        printf("%s was removed; `vstackfs fsck` lists the files that are lost\n", name);
    } else {
        print_removal(node, dir);
    }
}

/* A node that is down or read-only shows that instead of a drain. */
static bool is_out_of_use(const struct vs_json *status, const char *name)
{
    return !cli_state_is(shown_node(status, name), "up");
}

static bool is_in_use(const struct vs_json *status, const char *name)
{
    const struct vs_json *node = shown_node(status, name);

    return !cli_state_is(node, "draining") && vs_json_get(node, "marked_removed") == NULL;
}

static bool is_removed(const struct vs_json *status, const char *name)
{
    const struct vs_json *node = shown_node(status, name);

    return node == NULL || cli_state_is(node, "gone");
}

static bool is_running(const struct vs_json *status, const char *name)
{
    const struct vs_json *node = shown_node(status, name);

    return node != NULL && !cli_state_is(node, "down") && vs_json_get(node, "unheard") == NULL;
}

static int change_state(const struct cli_args *a, const char *name, enum ns_node_state state)
{
    static shown_fn *const is_shown[] = {
        [NS_NODE_IN] = is_in_use, [NS_NODE_DRAINING] = is_out_of_use, [NS_NODE_GONE] = is_removed
    };
    const struct node_change c = { .name = name,
                                   .state = state,
                                   .gives_up_files = a->give_up_files };
    VS_AUTO_FREE char *file = cluster_of(a);
    struct ns_node node = { .node = 0 };
    char dir[CLI_PATH_BYTES] = "";

    if (file != NULL && state == NS_NODE_GONE)
        find_cluster_directory(file, name, dir);
    if ((file != NULL ? node_cluster_change(file, &c, &node) : ask_mount(a, &c, &node, dir)) != 0)
        return 1;
    snprintf(node.name, sizeof(node.name), "%s", name);
    print_new_state(a, state, &node, dir);
    shown_await(a, file, name, is_shown[state]);
    return a->wait ? work_wait_node(a, WORK_DRAIN, name) : 0;
}

/* Replace node `name` by one in `path`, or add one if `name` is NULL. */
static int create_node(const struct cli_args *a, const char *name, const char *path)
{
    VS_AUTO_FREE char *file = cluster_of(a), *dir = NULL;
    struct node_change c = { .name = name,
                             .domain = a->domain,
                             .gives_up_files = a->give_up_files };
    char machine[CLUSTER_ID_BYTES], ignored[CLI_PATH_BYTES];
    struct vs_id cluster, uuid;
    bool is_local_directory, has_data;
    struct ns_node node;

    path = file != NULL ? split_machine(path, machine) : path;
    c.machine = file != NULL && machine[0] != '\0' ? machine : NULL;
    c.place = dir = c.machine != NULL && path[0] == '/' ? strdup(path) : new_place(a, path);
    if (dir == NULL)
        return 1;
    is_local_directory = c.machine == NULL && !s3_place_is(dir);
    has_data = is_local_directory && data_store_identify(dir, &cluster, &uuid) == 0;
    if (file != NULL && has_data)
        return cli_fail("%s holds a V-Stack node; nothing was changed: keep its files. If it "
                        "belongs to this cluster, mount it at that node's directory and start that "
                        "node; for a new node use another disk",
                        dir);
    if (name != NULL && is_local_directory && !has_data &&
        check_replacement_size(a, file, name, dir) != 0)
        return 1;
    if ((file != NULL ? node_cluster_change(file, &c, &node) : ask_mount(a, &c, &node, ignored)) !=
        0)
        return 1;
    if (has_data)
        printf("%s is back in %s, with its data\n", node.name, dir);
    else if (name != NULL)
        printf("%s is now %s in %s; repair is filling it\n", name,
               strcmp(name, node.name) == 0 ? "empty" : node.name, dir);
    else
        printf("%s is a new node in %s; new videos use it at once\n", node.name, dir);
    shown_await(a, file, node.name, is_running);
    if (name != NULL && strcmp(name, node.name) != 0)
        shown_await(a, file, name, is_removed);
    return a->wait ? work_wait_node(a, WORK_REPLACE, node.name) : 0;
}

/* Refuse a replacement that would lose files. Returns the exit code. */
static int check_replaced_node(const struct cli_args *a)
{
    const struct node_change removal = { .name = a->rest[0],
                                         .state = NS_NODE_GONE,
                                         .is_dry_run = true };
    CLI_AUTO_JSON struct vs_json *request = cli_request("node-check", "id", removal.name, NULL);
    CLI_AUTO_JSON struct vs_json *answer = NULL;
    struct ns_node node;

    if (a->cluster != NULL)
        return node_cluster_change(a->cluster, &removal, &node);
    if (cli_command_ask(a->mount, request, &answer) != 0)
        return 1;
    return vs_json_get(answer, "needed") != NULL ? cli_fail("%s", cli_text(answer, "needed")) : 0;
}

struct replacement {
    struct cli_args *args;
    const struct vs_json *old; /* the node in the status */
};

/* The checks before the new disk is formatted. Returns the exit code. */
static int check_replacement(void *arg, const struct host_disk *d)
{
    const struct replacement *r = arg;
    const bool has_failed = cli_state_is(r->old, "down") || cli_state_is(r->old, "readonly");
    char why[VS_WHY_BYTES];
    const int result = replacement_check(r->old, d->bytes, why);

    if (has_failed && !r->args->give_up_files && check_replaced_node(r->args) != 0)
        return 1;
    if (result != -ENOSPC)
        return result < 0 ? cli_fail("%s", why) : 0;
    (void)cli_fail(
        "warning: %s; what fits on no other node keeps its reduced redundancy until you add a disk",
        why);
    r->args->yes = cli_require_consent(r->args->yes) == 0; /* The later check does not ask again. */
    return !r->args->yes;
}

/* The same as create_node(), where `operand` may also be a device, or NULL to ask for one. */
static int create_node_on_disk(struct cli_args *a, const char *name, const char *operand)
{
    char purpose[CLI_NAME_BYTES * 2] = "add it to the library";
    struct replacement replacement = { .args = a };
    struct disk_operands disk = { .purpose = purpose, .is_confirmed = a->yes, .arg = &replacement };
    CLI_AUTO_JSON struct vs_json *status = NULL;
    const struct vs_json *old = NULL;
    int code;

    if (operand != NULL && !disk_choice_is_device(operand))
        return create_node(a, name, operand);
    if (cli_read_state(a, &status) != 0)
        return 1;
    disk.status = status;
    if (name != NULL) {
        old = shown_node(status, name);
        if (old == NULL)
            return cli_fail("there is no node %s; `vstackfs nodes` lists them", name);
        snprintf(purpose, sizeof(purpose), "rebuild %.*s on it", CLI_NAME_BYTES, name);
        replacement.old = old;
        disk.check_purpose = check_replacement;
    }
    if (operand == NULL)
        code = disk_operands_ask(&disk, &operand);
    else
        code = disk_operands_resolve(&disk, &operand, 1);
    if (code == 0)
        code = create_node(a, name, operand);
    if (code == 0 && old != NULL && !a->wait)
        puts("Keep the old disk until `vstackfs status` says ok.");
    free(disk.list);
    return code;
}

int cli_node_add(struct cli_args *a)
{
    return create_node_on_disk(a, NULL, a->rest[0]);
}

int cli_node_replace(struct cli_args *a)
{
    return create_node_on_disk(a, a->rest[0], a->rest[1]);
}

int cli_node_drain(struct cli_args *a)
{
    return change_state(a, a->rest[0], NS_NODE_DRAINING);
}

int cli_node_use(struct cli_args *a)
{
    return change_state(a, a->rest[0], NS_NODE_IN);
}

int cli_node_remove(struct cli_args *a)
{
    return change_state(a, a->rest[0], NS_NODE_GONE);
}
