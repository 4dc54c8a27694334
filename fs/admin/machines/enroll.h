/* enroll: creates invitations, and exchanges them for certificates (docs/operations/SECURITY.md).
 *
 * An exchange can be repeated after an interruption: the replicas respond again to the same
 * request. It replaces the identity of this process.
 *
 * Threads: one; calls block. On failure `why` is a sentence for the user. */
#ifndef VS_FS_ADMIN_MACHINES_ENROLL_H
#define VS_FS_ADMIN_MACHINES_ENROLL_H

#include "common/base/err.h"
#include "common/cluster/invitation.h"
#include "fs/admin/machines/list.h"

#define ENROLL_VALID_S 3600 /* default lifetime of an invitation */

/* Give `i` a new key, a certificate for `name` that the CA in `ca_dir` signs, and that CA's
 * certificate. -ENOENT: the directory has no CA key. */
int enroll_sign(const char *ca_dir, const char *name, int64_t valid_s, struct invitation *i,
                char why[VS_WHY_BYTES]);
/* Sign and print the invitation whose member and cluster are set. Free *ret with x509_key_free().
 */
int enroll_invite(const char *ca_dir, int64_t valid_s, struct invitation *i, char **ret,
                  char why[VS_WHY_BYTES]);
/* Load an invitation from a file, or from standard input if `path` is "-". */
int enroll_load(const char *path, struct invitation *ret, char why[VS_WHY_BYTES]);

/* POST `text` to one replica after another, until one responds with 200 or 403. */
int enroll_post(const struct cluster_json *file, const char *path, const char *text, char *response,
                size_t cap, char why[VS_WHY_BYTES]);

/* Create the directory of the invited member. own.crt is written last. */
int enroll_member(struct invitation *i, const char *dir, char why[VS_WHY_BYTES]);
/* Fetch the CA into `ca_dir`, for the storage machine with this uuid. ca.key is written last. */
int enroll_machine(const struct invitation *i, const struct vs_id *uuid, const char *ca_dir,
                   char why[VS_WHY_BYTES]);

#endif
