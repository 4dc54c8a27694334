/* Entries about the cluster itself: CLUSTER makes root and inbox, NODE_PUT registers a storage
 * node, MEMBERS changes the set of metadata replicas, BRAKE stops garbage collection.
 *
 * Failure modes: -EEXIST: a second CLUSTER, or a node whose name or store belongs to another node;
 * -ESTALE: the node was removed, or the set of replicas does not follow the current one; -ENOBUFS:
 * there are too many nodes. */
#include "meta/names/rules.h"

#include "common/base/err.h"
#include "meta/consensus/fence.h"

#include "meta/names/runs.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#define CLUSTER_DIR_MODE 0755u

static int cluster_dir(struct ns_tx *tx, const struct ns_entry *e, uint64_t ino)
{
    uint32_t permissions = e->attr.mode & 07777;
    struct ns_inode i = { 0 };

    i.attr.ino = ino;
    i.attr.generation = 1;
    i.attr.mode = S_IFDIR | (permissions != 0 ? permissions : CLUSTER_DIR_MODE);
    i.attr.uid = e->attr.uid;
    i.attr.gid = e->attr.gid;
    i.attr.nlink = 2;
    i.attr.version = 1;
    i.attr.atime = i.attr.mtime = i.attr.ctime = i.attr.btime = tx->now;
    ns_tx_count(tx, &i, 1);
    if (ino == NS_INO_INBOX)
        return ns_tx_add_name(tx, NS_INO_ROOT, "inbox", 5, &i);
    ns_tx_put_inode(tx, &i);
    return 0;
}

int ns_rule_cluster(struct ns_tx *tx, const struct ns_entry *e, struct ns_answer *a)
{
    struct ns_inode root;
    int r;

    if (vs_id_is_zero(&e->cluster))
        return -EINVAL;
    if (!vs_id_is_zero(&tx->state.cluster))
        return -EEXIST;
    tx->state.cluster = e->cluster;
    r = cluster_dir(tx, e, NS_INO_ROOT);
    if (r == 0)
        r = cluster_dir(tx, e, NS_INO_INBOX);
    if (r == 0)
        r = ns_tx_inode(tx, NS_INO_ROOT, &root);
    if (r == 0)
        a->attr = root.attr;
    return r;
}

/* Stop or allow garbage collection. While it is stopped, the first reason is kept until a person
 * allows it again. */
int ns_rule_brake(struct ns_tx *tx, const struct ns_entry *e, struct ns_answer *a)
{
    struct ns_key key = ns_key(NS_T_BRAKE);
    char reason[NS_BRAKE_BYTES_MAX + 1] = "";
    const uint8_t *value;
    size_t len;
    int r;

    (void)a;
    if (e->value_len > NS_BRAKE_BYTES_MAX)
        return -EINVAL;
    r = ns_tx_get(tx, &key, &value, &len);
    if (r < 0 && r != -ENOENT)
        return r;
    if (r == 0)
        snprintf(reason, sizeof(reason), "%.*s", (int)len, (const char *)value);
    if (e->value_len == 0)
        ns_tx_del(tx, &key);
    else if (r == -ENOENT)
        ns_tx_put(tx, &key, e->value, e->value_len);
    if (e->value_len == 0 && tx->state.first_run != 0 && hold_cause_of(reason) > HOLD_PRECAUTION)
        return ns_runs_give_up_others(tx);
    return 0;
}

/* ---- storage nodes ---- */

void ns_node_compare(struct ns_node_search *s, const struct ns_node *n)
{
    const struct ns_node *new = s->new;
    bool uuid = !vs_id_is_zero(&n->uuid) && vs_id_cmp(&n->uuid, &new->uuid) == 0;
    bool name = strcmp(n->name, new->name) == 0;

    s->last = n->node > s->last ? n->node : s->last;
    s->count += n->state != NS_NODE_GONE;
    if (new->node != 0 ? n->node == new->node : uuid && name) {
        s->found = true;
        s->same = *n;
    } else if (uuid || name) {
        s->taken = true;
    }
}

int ns_node_judge(const struct ns_node_search *s)
{
    const struct ns_node *new = s->new;

    if (s->taken)
        return -EEXIST;
    if (s->found && s->same.state == NS_NODE_GONE)
        return -ESTALE;
    if (new->node != 0)
        return 0;
    if (vs_id_is_zero(&new->uuid) || new->domain[0] == '\0' || new->path[0] == '\0' ||
        new->state != NS_NODE_IN)
        return -EINVAL;
    if (s->found)
        return 0;
    if (s->has_old_limit && s->count >= NS_NODES_FORMAT_3_MAX)
        return -ENOBUFS;
    return s->last >= NS_NODE_NUMBER_MAX ? -ENOBUFS : 0;
}

static int node_item(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                     size_t value_len)
{
    struct ns_node n;
    int r = ns_record_decode(NS_T_NODE, value, value_len, &n);

    (void)key;
    (void)key_len;
    if (r == 0)
        ns_node_compare(arg, &n);
    return r;
}

static bool node_ok(const struct ns_node *n)
{
    return n->name[0] != '\0' && memchr(n->name, 0, sizeof(n->name)) != NULL &&
           memchr(n->domain, 0, sizeof(n->domain)) != NULL &&
           memchr(n->path, 0, sizeof(n->path)) != NULL && n->state <= NS_NODE_GONE;
}

int ns_rule_node_put(struct ns_tx *tx, const struct ns_entry *e, struct ns_answer *a)
{
    struct ns_key nodes = ns_key(NS_T_NODE), key;
    struct ns_node n = e->node;
    struct ns_node_search s = { .new = &e->node, .has_old_limit = !ns_allows_many_nodes(tx) };
    int r;

    if (!node_ok(&n))
        return -EINVAL;
    r = ns_tx_scan(tx, &nodes, node_item, &s);
    if (ns_tx_keep_error(tx, r) < 0)
        return r;
    r = ns_node_judge(&s);
    if (r < 0)
        return r;
    /* The node registers itself: it keeps its number and state, or gets the next number. */
    if (n.node == 0) {
        n.node = s.found ? s.same.node : s.last + 1;
        n.state = s.found ? s.same.state : NS_NODE_IN;
    }
    key = ns_key_u64(NS_T_NODE, n.node);
    ns_tx_store(tx, &key, &n);
    a->first = n.node;
    return 0;
}

/* ---- metadata replicas ---- */

/* Set the replicas of the next epoch. As long as that epoch is not open, another set may replace
 * this one. The replica that fences the old epoch makes sure that all learn the same set
 * (meta/replica/join.h). */
int ns_rule_members(struct ns_tx *tx, const struct ns_entry *e, struct ns_answer *a)
{
    struct ns_key key = ns_key(NS_T_MEMBERS);
    /* This is the set of a cluster that had no MEMBERS entry yet. */
    struct ns_members now = { .is_open = true, .set.epoch = 1 };
    struct ns_members next = { .is_open = (e->flags & NS_MEMBERS_OPEN) != 0 };
    uint64_t epoch;
    int r;

    (void)a;
    if (member_set_decode(e->value, e->value_len, &next.set) < 0 || e->flags > NS_MEMBERS_OPEN)
        return -EINVAL;
    r = ns_tx_load(tx, &key, &now);
    if (r < 0 && r != -ENOENT)
        return r;
    epoch = now.is_open ? now.set.epoch + 1 : now.set.epoch;
    if (next.is_open ? next.set.epoch < now.set.epoch : next.set.epoch != epoch)
        return -ESTALE;
    if (!next.is_open && now.is_open && now.set.count > 0 &&
        !paxos_fence_sizes(now.set.count, next.set.count))
        return -EINVAL;
    ns_tx_store(tx, &key, &next);
    return 0;
}
