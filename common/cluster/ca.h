/* ca: the certificate authority (CA) of a cluster, and the certificates of its members.
 *
 *   DIR/ca.crt                  certificate of the CA; every member has a copy
 *   DIR/ca.key                  its private key: whoever has it can make members
 *   DIR/revoked                 what was revoked from here (common/http/revoked.h)
 *   DIR/ROLE-ID/                what one member needs (common/http/identity.h), such as node-n3/
 *
 * The folder of a metadata replica has a copy of ca.key, too, so that it can sign for members that
 * join or renew their certificates. As soon as there is such a replica, certificates are valid for
 * 90 days; without it, as in clusters made before, nobody could renew them, and they are valid for
 * ten years.
 *
 * All keys are on the curve P-256 and have the mode 0600.
 *
 * Threads: one at a time for one DIR. On failure `why` is a sentence for the user. */
#ifndef VS_COMMON_CLUSTER_CA_H
#define VS_COMMON_CLUSTER_CA_H

#include "common/base/err.h"
#include "common/http/identity.h"

#define CLUSTER_CA_PATH_BYTES 4096
#define CLUSTER_CA_MEMBER_S   (INT64_C(90) * 86400) /* life of a certificate that can be renewed */

/* Make DIR and a CA in it. A CA that is there already stays. `now_s` is the real time, in seconds
 * since 1970. */
int cluster_ca_make(const char *dir, int64_t now_s, char why[VS_WHY_BYTES]);

/* Say whether `name` is "meta/NUMBER", "node/ID", "client/NAME" or "viewer/NAME", and
 * parse it. */
bool cluster_ca_names_member(const char *name, struct http_member *ret);

/* Make the folder of the member `name`, "ROLE/ID", and write its path to `folder`. A folder that is
 * there already stays, but gets what it lacks if DIR still has the key of the CA: a new certificate
 * for the same key if the old one is due (http_member_is_due()), and the key with which a replica
 * signs. The certificate is valid for `valid_s` seconds; 0: as long as usual.
 * -EINVAL: `name` names no member; -ENOENT: there is no CA in DIR. */
int cluster_ca_member(const char *dir, const char *name, int64_t now_s, int64_t valid_s,
                      char folder[CLUSTER_CA_PATH_BYTES], char why[VS_WHY_BYTES]);

/* Sign a request (common/cluster/x509.h) with the CA in DIR, which may be the folder of a replica.
 * `name` is "ROLE/ID", also of a role that no member has. The certificate is valid after those that
 * `revoked` lists. The caller frees *ret_cert. -ENOENT: DIR has no key of a CA; -EINVAL: the
 * request is invalid. */
int cluster_ca_sign(const char *dir, const char *name, const char *request, const char *revoked,
                    int64_t now_s, int64_t valid_s, char **ret_cert, char why[VS_WHY_BYTES]);

/* Revoke all certificates that the member `name` has now: add it to DIR/revoked. *ret_list is the
 * whole list, for the metadata replicas; the caller frees it. -EINVAL: `name` names no member. */
int cluster_ca_revoke(const char *dir, const char *name, int64_t now_s, char **ret_list,
                      char why[VS_WHY_BYTES]);

/* Load the key, certificate or request DIR/NAME. The caller frees it. */
int cluster_ca_text(const char *dir, const char *name, char **ret);

/* Load DIR/revoked, or "" if there is none. The caller frees it. */
int cluster_ca_revoked(const char *dir, char **ret_list, char why[VS_WHY_BYTES]);

#endif
