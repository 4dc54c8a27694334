/* PUT /metas: the leader of the metadata announces the member list (meta/daemon/announce.h). */
#include "node/daemon/metas.h"

#include "common/base/err.h"
#include "common/base/json.h"
#include "common/cluster/member_file.h"

static int parse(struct http_req *q, struct vs_id *ret_cluster, struct member_set *ret_set)
{
    struct vs_json *j = NULL;
    size_t len;
    const char *body = http_req_body(q, &len);
    int r = vs_json_parse(body, len, &j);
    const char *cluster = r == 0 ? vs_json_get_text(j, "cluster") : NULL;

    r = cluster != NULL ? vs_id_from_text(cluster, ret_cluster) : -EINVAL;
    if (r == 0)
        r = member_set_from_json(j, ret_set);
    vs_json_free(j);
    return r;
}

void node_metas_run(struct http_req *q)
{
    struct node *node = http_req_arg(q);
    struct member_set set;
    struct vs_id cluster;

    if (parse(q, &cluster, &set) < 0)
        http_reply_error(q, 400, "invalid",
                         "Expected a JSON object with \"cluster\", \"epoch\" and \"metas\".");
    else if (vs_id_cmp(&cluster, &node->cluster) != 0)
        http_reply_error(q, 421, "other-cluster", "Node %s belongs to another cluster.",
                         node->name);
    else if (!node_metas_offer(node, &set))
        http_reply_error(q, 409, "not-needed",
                         "Node %s still reaches a replica, has a list of this epoch or a later "
                         "one, or runs without --metas.",
                         node->name);
    else
        http_reply(q, 204, NULL, "", 0);
}
