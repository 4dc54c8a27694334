/* vstackfs node add PLACE | replace ID PLACE | drain ID | use ID | remove ID: changes the stores of
 * a mount, or, with --cluster, the nodes of a cluster (fs/cluster/node_cluster.h). vstackfs node
 * fault ID PROFILE|clear: makes a storage node fail or slow down on purpose, for demos and tests
 * (docs/NODE_API.md, "Fault injection"). */
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/cluster/file.h"
#include "fs/cli/cli.h"
#include "fs/cluster/member_ask.h"
#include "fs/cluster/node_cluster.h"
#include "fs/start/store.h"
#include "node/remote/wire.h"
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ---- faults ---- */

static int node_fault(const struct cli_args *a)
{
    VS_AUTO_FREE struct cluster_json *file = calloc(1, sizeof(*file));
    const char *id = a->rest[1], *profile = a->rest[2];
    VS_AUTO_FREE char *text = NULL;
    const struct cluster_member *node;
    struct vs_json *j;
    char why[MEMBER_ASK_WHY_BYTES];
    int r;

    if (file == NULL)
        return cli_fail("out of memory");
    if (cli_load_cluster(a,
                         "the stores of this mount are directories and not processes, so they "
                         "cannot be made to fail; start a cluster: vstackfs up --allow-faults "
                         "--dir DIR MOUNTPOINT",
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
    r = text != NULL ? member_ask(node->url, HTTP_PUT, NODE_FAULTS_PATH,
                                  &(struct http_header){ NODE_HEADER_NODE, node->id }, text, why)
                     : -ENOMEM;
    if (r < 0)
        return cli_fail("node %s (%s) does not answer: %s; `vstackfs nodes` shows its state", id,
                        node->url, vs_err_text(r));
    if (r != 200)
        return cli_fail("%s", why);
    printf("%s: %s\n", id, profile);
    return 0;
}

/* ---- members ---- */

/* Send {"command":..., KEY:value} to the mount. If `ret` is not NULL, the caller gets the answer
 * and frees it. */
static int send_command(const struct cli_args *a, const char *command, const char *const pairs[4],
                        struct vs_json **ret)
{
    char mount[CLI_PATH_BYTES];
    struct vs_json *j;
    int r;

    if (!cli_mount(a, mount))
        return 1;
    j = vs_json_object();
    vs_json_set_text(j, "command", command);
    for (unsigned i = 0; i < 4 && pairs[i] != NULL; i += 2)
        vs_json_set_text(j, pairs[i], pairs[i + 1]);
    r = ret != NULL ? cli_command_ask(mount, j, ret) : cli_command_send(mount, j);
    vs_json_free(j);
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
        cli_fail("%s: %s; the new store needs an existing, empty directory (mkdir)", path,
                 strerror(errno));
    return dir;
}

static bool holds_node(const char *dir)
{
    struct vs_id cluster, uuid;

    return !s3_place_is(dir) && data_store_identify(dir, &cluster, &uuid) == 0;
}

/* A new node of a cluster cannot use such a directory, and `replace` would find that out only after
 * it has removed the old node. */
static int refuse_used_directory(const char *dir)
{
    return cli_fail("%s holds a V-Stack node; nothing was changed: keep its files. If it belongs "
                    "to this cluster, mount it at that node's directory and run vstackfs up; for a "
                    "new node use another disk",
                    dir);
}

static int node_replace(const struct cli_args *a)
{
    VS_AUTO_FREE char *dir = new_place(a, a->rest[2]);
    const char *const pairs[4] = { "id", a->rest[1], "path", dir };
    bool has_data;
    int r;

    if (dir == NULL)
        return 1;
    has_data = holds_node(dir);
    if (a->cluster != NULL && has_data)
        return refuse_used_directory(dir);
    if (a->cluster != NULL)
        return node_cluster_replace(a->cluster, a->rest[1], dir, a->domain);
    r = send_command(a, "node-replace", pairs, NULL);
    if (r == 0 && has_data)
        printf("%s is back in %s, with its data\n", a->rest[1], dir);
    else if (r == 0)
        printf("%s is now the empty store %s; it is being filled, and new films use it at once\n",
               a->rest[1], dir);
    return r;
}

static int node_add(const struct cli_args *a)
{
    VS_AUTO_FREE char *dir = new_place(a, a->rest[1]);
    const char *const pairs[4] = { "path", dir, a->domain != NULL ? "domain" : NULL, a->domain };
    struct vs_json *j = NULL;
    bool has_data;
    int r;

    if (dir == NULL)
        return 1;
    has_data = holds_node(dir);
    if (a->cluster != NULL && has_data)
        return refuse_used_directory(dir);
    if (a->cluster != NULL)
        return node_cluster_add(a->cluster, dir, a->domain);
    r = send_command(a, "node-add", pairs, &j);
    if (r == 0 && has_data)
        printf("%s is back in %s, with its data\n", cli_text(j, "id"), dir);
    else if (r == 0)
        printf("%s is a new store in %s; new films use it at once\n", cli_text(j, "id"), dir);
    vs_json_free(j);
    return r;
}

static int node_state(const struct cli_args *a, const char *state, const char *done)
{
    const char *const pairs[4] = { "id", a->rest[1], "state", state };
    int r;

    if (a->cluster != NULL && strcmp(state, "gone") == 0)
        return node_cluster_remove(a->cluster, a->rest[1]);
    r = a->cluster != NULL ? node_cluster_state(a->cluster, a->rest[1], state)
                           : send_command(a, "node-state", pairs, NULL);
    if (r == 0)
        printf("%s %s\n", a->rest[1], done);
    return r;
}

int cli_node(int argc, char **argv)
{
    struct cli_args a;
    const char *op;

    if (!cli_parse(&a, argc, argv))
        return 1;
    op = a.rest_count > 0 ? a.rest[0] : "";
    if (a.rest_count == 3 && strcmp(op, "replace") == 0)
        return node_replace(&a);
    if (a.rest_count == 3 && strcmp(op, "fault") == 0)
        return node_fault(&a);
    if (a.rest_count == 2 && strcmp(op, "add") == 0)
        return node_add(&a);
    if (a.rest_count == 2 && strcmp(op, "drain") == 0) {
        char done[256];

        snprintf(done, sizeof(done),
                 "is being emptied; `vstackfs status` shows the progress; then run `vstackfs node "
                 "remove %.64s`",
                 a.rest[1]);
        return node_state(&a, "draining", done);
    }
    if (a.rest_count == 2 && strcmp(op, "use") == 0)
        return node_state(&a, "in", "takes new films again");
    if (a.rest_count == 2 && strcmp(op, "remove") == 0)
        return node_state(&a, "gone", "was removed; its directory may be deleted");
    return cli_fail("one of: node add DIR, node replace ID DIR, node drain ID, node use ID, node "
                    "remove ID, node fault ID PROFILE|clear (`vstackfs status` lists the ids)");
}
