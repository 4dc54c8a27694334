/* setup: makes this machine the first of a cluster (setup_first.c), or a further one
 * (setup_join.c).
 *
 * Happy path: the request is checked; the machine gets its certificates and its place in the list;
 * machine.json then records that it is a member; its daemons, the agent and the mount are started.
 *
 * Failure: `why` is a sentence, and the same call continues. No daemon is started before the
 * machine is a member, so until then everything can be done again from the beginning. Repeating a
 * finished call changes nothing, except that it adds new disks and applies new mount settings.
 *
 * Threads: one; calls block, and print their progress to standard output. */
#ifndef VS_FS_ADMIN_MACHINES_SETUP_H
#define VS_FS_ADMIN_MACHINES_SETUP_H

#include "common/base/err.h"
#include "common/cluster/invitation.h"
#include "fs/admin/machines/list.h"

/* NULL means that the user gave none. */
struct setup_request {
    const char *name;       /* default: the host name; join takes it from the invitation */
    const char *address;    /* at which the other machines reach this one */
    const char *data;       /* default: DATA of mount.conf */
    const char *mountpoint; /* default: MOUNTPOINT of mount.conf */
    const char *key_file;
    const char *const *disks;
    unsigned disk_count;
    bool encrypt, no_mount;
    bool force; /* accept an address that this machine does not have */
};

/* An embedded library in the data directory becomes the cluster's library, in place. */
int setup_first(const struct setup_request *request, char why[VS_WHY_BYTES]);
int setup_join(const struct setup_request *request, struct invitation *invitation,
               char why[VS_WHY_BYTES]);

#endif
