/* invitation: the file with which a new machine joins a cluster, as JSON:
 *
 *   { "version": 1, "member": "node/n3", "ca": PEM, "certificate": PEM, "key": PEM,
 *     "cluster": the content of a cluster.json }
 *
 * Certificate and key are those of invited/node/n3: a metadata replica signs one certificate of
 * node/n3 for whoever shows them, and serves them nothing else. Whoever reads the file first can
 * become that member.
 *
 * The member "machine/NAME" is a storage machine. It gets the key of the CA instead, with which it
 * certifies its nodes, its replica, and itself as client/NAME.
 *
 * No I/O. Threads: any. */
#ifndef VS_COMMON_CLUSTER_INVITATION_H
#define VS_COMMON_CLUSTER_INVITATION_H

#include "common/base/err.h"
#include "common/cluster/json.h"
#include "common/http/identity.h"

#define INVITATION_BYTES_MAX (1u << 20)
#define INVITATION_MACHINE   "machine/"

struct invitation {
    struct http_member member;
    bool is_machine;       /* `member` is then client/NAME */
    char *ca, *cert, *key; /* on the heap */
    struct cluster_json cluster;
};

/* Set the member from "ROLE/ID" or "machine/NAME". False: `name` is neither. */
bool invitation_set_name(struct invitation *i, const char *name);
void invitation_name(const struct invitation *i, char ret[HTTP_MEMBER_BYTES]);

/* Print an invitation as text, which the caller frees. -EINVAL: the cluster is invalid, and `why`
 * is a sentence; -ENOMEM. */
int invitation_print(const struct invitation *i, char **ret, char why[VS_WHY_BYTES]);
/* Parse a text. On success the caller closes *ret. -EINVAL: it is no invitation. */
int invitation_parse(struct invitation *ret, const char *text, size_t len, char why[VS_WHY_BYTES]);
void invitation_close(struct invitation *i);

#endif
