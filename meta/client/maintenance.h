/* maintenance: the announcement that a machine will be away for a while, so that its fragments are
 * not rebuilt. There is at most one. It is an attribute of the root directory, and replicas repeat
 * it in their health report:
 *
 *   { "name": "beta", "since_ms": 1766377400000, "until": 1766379200, "replica": 2,
 *     "nodes": ["n3", "n4"] }
 *
 * Threads: any. */
#ifndef VS_META_CLIENT_MAINTENANCE_H
#define VS_META_CLIENT_MAINTENANCE_H

#include "common/base/json.h"
#include "meta/client/client.h"

#define MAINTENANCE_XATTR "user.vstack.maintenance"

struct maintenance {
    char name[200];    /* of the machine; "" if there is no maintenance */
    uint64_t until_s;  /* seconds since 1970 */
    uint64_t since_ms; /* time of the announcement, in milliseconds since 1970 */
    unsigned replica;  /* the machine's replica, or 0 */
    char nodes[1024];  /* names of its nodes, each followed by a comma */
};

/* -ENOBUFS: there is no space for this name; -EINVAL: it is not the name of a node. */
int maintenance_add_node(struct maintenance *m, const char *node);
bool maintenance_covers(const struct maintenance *m, const char *node);
/* Return the minutes that are left, rounded up; 0 if there is none or it has expired. */
uint64_t maintenance_minutes_left(const struct maintenance *m, int64_t now_s);

struct vs_json *maintenance_to_json(const struct maintenance *m);
/* If `j` is NULL or invalid, *ret has no name. */
void maintenance_from_json(const struct vs_json *j, struct maintenance *ret);

/* Read the announcement, also an expired one. With `allow_stale` no quorum is needed. */
int maintenance_read(struct meta_client *meta, bool allow_stale, struct maintenance *ret);
/* Store it with the `flags` of setxattr(2), or remove it if `m` is NULL. */
int maintenance_write(struct meta_client *meta, const struct maintenance *m, uint32_t flags);

#endif
