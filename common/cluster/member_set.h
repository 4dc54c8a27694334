/* member_set: which metadata replicas a cluster consists of, and where they are reached: one
 * configuration, valid in one epoch (docs/CHUNKPAXOS.md, "Membership").
 *
 * The same bytes stand in a journal entry (NS_E_MEMBERS), in a record of the namespace, in a record
 * of each acceptor, and in messages. docs/FORMAT.md has every byte.
 *
 * Pure. Threads: none. */
#ifndef VS_COMMON_CLUSTER_MEMBER_SET_H
#define VS_COMMON_CLUSTER_MEMBER_SET_H

#include "common/base/buf.h"
#include <stdint.h>

#define MEMBER_SET_MAX       5
#define MEMBER_URL_BYTES_MAX 255
#define MEMBER_SET_BYTES_MAX 4096

/* Flag of NS_E_MEMBERS: its epoch is open, so the next change may follow. */
#define NS_MEMBERS_OPEN 1u

struct member {
    uint32_t pid;                       /* id of the replica, 1 .. 65535 */
    char url[MEMBER_URL_BYTES_MAX + 1]; /* "http://HOST:PORT"; empty when unknown */
};

struct member_set {
    uint64_t epoch; /* number of this configuration; the first is 1 */
    unsigned count; /* number of replicas: 1, 3 or 5 */
    struct member member[MEMBER_SET_MAX];
};

/* Say whether the set has an epoch, 1, 3 or 5 members, different pids, and URLs without blanks. */
bool member_set_is_valid(const struct member_set *s);
bool member_set_same(const struct member_set *a, const struct member_set *b);
/* Return the index of the member `pid`, or -1. */
int member_set_find(const struct member_set *s, uint32_t pid);
/* Make the next set, in which `pid`, reached at `url`, replaces the member `lost`. -ENOENT: `lost`
 * is no member; -EEXIST: `pid` is one already; -EINVAL: the next set would be invalid. */
int member_set_replace(const struct member_set *s, uint32_t lost, uint32_t pid, const char *url,
                       struct member_set *ret);

/* Make the next set, which has the two members `added` at its end. -EEXIST: one of them is a
 * member already; -EINVAL: the next set would be invalid. */
int member_set_grow(const struct member_set *s, const struct member added[2],
                    struct member_set *ret);

/* Append the encoded set to `ret`. -EINVAL: the set is invalid; -ENOMEM; -EMSGSIZE. */
int member_set_encode(const struct member_set *s, struct vs_buf *ret);
/* Decode a set. -VS_ECORRUPT: the bytes or the set are invalid; -VS_ENEWER: unknown format
 * version. */
int member_set_decode(const void *bytes, size_t len, struct member_set *ret);

#endif
