/* identity_update: keeps the identity of a long-running process (common/http/identity.h) up to
 * date.
 *
 * Each IDENTITY_UPDATE_MS it
 *   uses files that were replaced in the folder of the identity, for new connections;
 *   asks a metadata replica for the list of revoked certificates, and refuses them from then on;
 *   lets a replica sign the certificate anew when a third of its life is left.
 * The key stays the same. What it learns is written to the folder, for the next start.
 *
 * Failure: nothing changes, a warning says why, and it tries again. What a replica says can add to
 * the list of revoked certificates, and not take away from it.
 *
 * Threads: one of its own. A process without an identity has nothing to update: start returns 0 and
 * sets NULL, which stop allows. */
#ifndef VS_COMMON_CLUSTER_IDENTITY_UPDATE_H
#define VS_COMMON_CLUSTER_IDENTITY_UPDATE_H

#include "common/http/client.h"

#define IDENTITY_UPDATE_MS        5000
#define IDENTITY_UPDATE_METAS_MAX 16

/* What a replica answers (docs/API.md): GET, the list of revoked certificates; POST of a request
 * (common/cluster/x509.h), the certificate; POST of a list, nothing. */
#define MEMBERS_REVOKED_PATH     "/members/revoked"
#define MEMBERS_CERTIFICATE_PATH "/members/certificate"
/* POST of its uuid by an invited storage machine: the key of the CA. */
#define MEMBERS_AUTHORITY_PATH   "/members/authority"

struct identity_update;

struct identity_update_config {
    /* addresses of metadata replicas, which are copied */
    char metas[IDENTITY_UPDATE_METAS_MAX][HTTP_ORIGIN_BYTES_MAX];
    unsigned metas_count;
    /* directory with a newer list of replicas (common/cluster/member_file.h), or NULL */
    const char *dir;
};

/* Add an address to the configuration, unless it is "" or there are too many. */
void identity_update_add(struct identity_update_config *c, const char *origin);

/* -ENOMEM, -EMFILE, -EAGAIN. `config` may be freed, but not its `dir`. */
int identity_update_start(struct identity_update **ret,
                          const struct identity_update_config *config);
/* Renew the certificate of this process once, if it is due. For commands, whose folder may have no
 * process that runs for long. An error is left to the next command. */
void identity_update_once(const struct identity_update_config *config);
void identity_update_stop(struct identity_update *u);

#endif
