/* registry: reads and changes the list of machines in the metadata.
 *
 * Revision N of the list is the attribute "user.vstack.machines:N" of the root directory. A change
 * creates the next revision exclusively, so of two concurrent changes one is repeated on the result
 * of the other. The last few revisions are kept.
 *
 * Threads: one; every call blocks. On failure `why` is a sentence for the user. */
#ifndef VS_FS_ADMIN_MACHINES_REGISTRY_H
#define VS_FS_ADMIN_MACHINES_REGISTRY_H

#include "common/base/err.h"
#include "common/http/client.h"
#include "fs/admin/machines/list.h"
#include "meta/client/client.h"

struct registry {
    struct meta_client *meta; /* callers may use it for other requests */
    struct http_client *client;
    struct vs_exec *exec;
};

/* Connect to the replicas of `file`, with the identity that cluster_file_load() has loaded. */
int registry_open(struct registry *r, const struct cluster_json *file, char why[VS_WHY_BYTES]);
void registry_close(struct registry *r);

/* Read the newest list. Its revision is 0 if the cluster has none. */
int registry_read(struct registry *r, struct machine_list *ret, char why[VS_WHY_BYTES]);

/* Changes the list, and may be called several times. Returns 0, or a negative errno to cancel. */
typedef int registry_edit_fn(void *arg, struct machine_list *list, char why[VS_WHY_BYTES]);

/* Apply `edit` to the newest list and store the result, unless it is the same. *ret is that result.
 * -ENOENT: the cluster has no list. */
int registry_update(struct registry *r, registry_edit_fn *edit, void *arg, struct machine_list *ret,
                    char why[VS_WHY_BYTES]);

/* Store `list` with its own revision if the metadata has none as new: that of a new cluster, or of
 * one whose metadata was restored from a backup. */
int registry_publish(struct registry *r, const struct machine_list *list, char why[VS_WHY_BYTES]);

#endif
