/* setup_impl: the steps that the functions of setup.h share. Private to fs/admin/machines/setup*.
 */
#ifndef VS_FS_ADMIN_MACHINES_SETUP_IMPL_H
#define VS_FS_ADMIN_MACHINES_SETUP_IMPL_H

#include "common/base/err.h"
#include "fs/admin/host/units.h"
#include "fs/admin/machines/local.h"
#include "fs/admin/machines/registry.h"
#include "fs/admin/machines/setup.h"

struct setup {
    const struct setup_request *request;
    struct machine_local local;
    struct cluster_json file;
    struct machine_list list;
    struct registry registry;
    int lock_fd;
    char disks[CLUSTER_NODES_MAX][CLUSTER_DATA_BYTES]; /* those of the request, resolved */
    char mount_conf[MACHINE_PATH_BYTES];
    char mountpoint[CLUSTER_DATA_BYTES];
    char key_file[CLUSTER_DATA_BYTES]; /* from the request or mount.conf; "" if there is none */
    char kept_options[UNIT_VALUE_BYTES / 2]; /* those of mount.conf that still apply */
    bool unit_has_library;                   /* mount.conf names this data directory */
    bool encrypt;
    bool is_converted; /* this call has converted a library */
    char *why;
};

#define setup_fail(s, err, ...) vs_explain(err, (s)->why, __VA_ARGS__)

/* ---- setup.c ---- */

/* Lock and load this machine's files, and check the request as far as possible without the cluster.
 * `name` may be NULL. Call setup_free() also after an error. */
int setup_new(struct setup **ret, const struct setup_request *request, const char *name, char *why);
void setup_free(struct setup *s);

/* Return whether DATA/name exists. */
bool setup_data_has(const struct setup *s, const char *name);
int setup_check_address(struct setup *s);
/* Check the disks of the request that this machine does not have in s->list. */
int setup_check_disks(struct setup *s);
/* Add this machine and its disks to the list. A registry_edit_fn. */
int setup_add_self(void *arg, struct machine_list *list, char why[VS_WHY_BYTES]);
/* Create the data directory and the directory of the CA. */
int setup_make_directories(struct setup *s);
/* Save the list and the membership, release the lock, and start the agent and the daemons. */
int setup_start_daemons(struct setup *s);
void setup_print_summary(const struct setup *s);
/* Both, and the mount. */
int setup_finish(struct setup *s);

/* ---- setup_check.c ---- */

/* Check the data directory, the mount point, and the ports of a replica and `disk_count` nodes. */
int setup_check_start(struct setup *s, unsigned disk_count);
/* The same for the first machine, whose daemons s->list names already, and their settings. */
int setup_check_first_daemons(struct setup *s);

/* ---- setup_mount.c ---- */

/* Choose the data directory, and the settings of the mount. */
int setup_read_mount(struct setup *s);
/* Check that the mount will be able to unlock the library, or that it needs no key. */
int setup_check_key(struct setup *s, struct meta_client *meta);
/* The same for a library that does not exist yet. */
int setup_check_new_key(struct setup *s);
int setup_save_mount(struct setup *s);
int setup_start_mount(struct setup *s);
/* Return the key file that mount.conf names for this cluster, or NULL. */
const char *setup_mount_key(struct setup *s);

#endif
