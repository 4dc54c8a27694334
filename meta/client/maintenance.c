/* maintenance: converts the announcement to and from JSON, and stores it. */
#include "meta/client/maintenance.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/cluster/json.h"
#include "meta/client/root_attr.h"
#include <stdio.h>
#include <string.h>

int maintenance_add_node(struct maintenance *m, const char *node)
{
    size_t len = strlen(m->nodes);

    if (node == NULL || !cluster_word_ok(node, CLUSTER_ID_BYTES - 1, CLUSTER_ID_LETTERS))
        return -EINVAL;
    if (len + strlen(node) + 2 > sizeof(m->nodes))
        return -ENOBUFS;
    snprintf(m->nodes + len, sizeof(m->nodes) - len, "%s,", node);
    return 0;
}

bool maintenance_covers(const struct maintenance *m, const char *node)
{
    size_t len = strlen(node);

    for (const char *at = m->nodes; *at != '\0'; at = strchr(at, ',') + 1)
        if (strncmp(at, node, len) == 0 && at[len] == ',')
            return true;
    return false;
}

uint64_t maintenance_minutes_left(const struct maintenance *m, int64_t now_s)
{
    return m->name[0] != '\0' && m->until_s > (uint64_t)now_s
               ? (m->until_s - (uint64_t)now_s + 59) / 60
               : 0;
}

struct vs_json *maintenance_to_json(const struct maintenance *m)
{
    struct vs_json *j = vs_json_object(), *nodes = vs_json_array();
    char name[CLUSTER_ID_BYTES];

    for (const char *at = m->nodes; *at != '\0'; at = strchr(at, ',') + 1) {
        snprintf(name, sizeof(name), "%.*s", (int)strcspn(at, ","), at);
        vs_json_add_text(nodes, name);
    }
    vs_json_set_text(j, "name", m->name);
    vs_json_set_u64(j, "since_ms", m->since_ms);
    vs_json_set_u64(j, "until", m->until_s);
    if (m->replica != 0)
        vs_json_set_u64(j, "replica", m->replica);
    vs_json_set(j, "nodes", nodes);
    return j;
}

void maintenance_from_json(const struct vs_json *j, struct maintenance *ret)
{
    const char *name = vs_json_get_text(j, "name");
    uint64_t replica = 0;

    *ret = (struct maintenance){ .until_s = 0 };
    if (name == NULL || !cluster_word_ok(name, sizeof(ret->name) - 1, CLUSTER_ID_LETTERS ":[]") ||
        vs_json_get_u64(j, "until", &ret->until_s) < 0)
        return;
    snprintf(ret->name, sizeof(ret->name), "%s", name);
    (void)vs_json_get_u64(j, "since_ms", &ret->since_ms);
    (void)vs_json_get_u64(j, "replica", &replica);
    ret->replica = replica <= UINT16_MAX ? (unsigned)replica : 0;
    for (const struct vs_json *n = vs_json_first(vs_json_get(j, "nodes")); n != NULL;
         n = vs_json_next(n))
        (void)maintenance_add_node(ret, vs_json_text(n));
}

int maintenance_read(struct meta_client *meta, bool allow_stale, struct maintenance *ret)
{
    struct meta_req q = { .op = META_GETXATTR,
                          .ino = NS_INO_ROOT,
                          .name = MAINTENANCE_XATTR,
                          .name_len = strlen(MAINTENANCE_XATTR),
                          .allow_stale = allow_stale };
    struct vs_json *j = NULL;
    int r = meta_call(meta, &q);

    if (r == 0)
        (void)vs_json_parse((const char *)q.bytes.data, q.bytes.len, &j);
    maintenance_from_json(j, ret);
    vs_json_free(j);
    vs_buf_close(&q.bytes);
    return r == -ENODATA ? 0 : r;
}

int maintenance_write(struct meta_client *meta, const struct maintenance *m, uint32_t flags)
{
    struct vs_json *j = m != NULL ? maintenance_to_json(m) : NULL;
    VS_AUTO_FREE char *text = j != NULL ? vs_json_print(j, false) : NULL;

    vs_json_free(j);
    if (m != NULL && text == NULL)
        return -ENOMEM;
    return root_attr_write(meta, &vs_clock_system, MAINTENANCE_XATTR, m != NULL ? text : "",
                           m != NULL ? strlen(text) : 0, flags);
}
