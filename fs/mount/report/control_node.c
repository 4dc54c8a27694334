/* control_node: see the header. */
#include "fs/mount/report/control_node.h"
#include "fs/mount/start/members.h"
#include "fs/mount/start/store.h"
#include "node/directory/node_dir.h"

int control_node_change(struct vsfs *fs, const struct control_command *c, const struct vs_json *cmd,
                        struct vs_json *answer, char why[VS_WHY_BYTES])
{
    struct node_change change = { .name = c->verb != CONTROL_NODE_ADD ? c->id : NULL,
                                  .place = c->verb != CONTROL_NODE_STATE ? c->path : NULL,
                                  .domain = vs_json_get_text(cmd, "domain"),
                                  .state = c->state };
    char path[DATA_PATH_BYTES], hidden[DATA_PATH_BYTES];
    struct ns_node node;
    int r;

    if (change.place != NULL)
        change.place = node_dir_resolve(change.place, hidden);
    (void)vs_json_get_bool(cmd, "give_up_files", &change.gives_up_files);
    r = data_member_change(fs, &change, &node, why);
    if (r < 0)
        return r;
    data_store_path(fs, &node, path);
    vs_json_set_text(answer, "id", node.name);
    vs_json_set_id(answer, "uuid", &node.uuid);
    vs_json_set_text(answer, "path", path);
    return r;
}

int control_node_check(struct vsfs *fs, const char *id, struct vs_json *answer,
                       char why[VS_WHY_BYTES])
{
    const struct node_change removal = { .name = id, .state = NS_NODE_GONE, .is_dry_run = true };
    struct ns_node node;
    const int r = data_member_change(fs, &removal, &node, why);
    const bool has_not_failed = r == -EBUSY;

    if (r == -VS_ELOST)
        vs_json_set_text(answer, "needed", why);
    return r == -VS_ELOST || has_not_failed ? 0 : r;
}
