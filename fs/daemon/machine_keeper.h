/* machine_keeper: keeps the settings of this machine in the library
 * (fs/admin/host/machine_record.h), if the unit mounts it.
 *
 * Happy path: the files are read every few seconds, and the record is written when it has changed.
 * Failure: it is tried again. Threads: one at a time. */
#ifndef VS_FS_DAEMON_MACHINE_KEEPER_H
#define VS_FS_DAEMON_MACHINE_KEEPER_H

#include "common/os/worker.h"

struct vsfs;

struct machine_keeper {
    struct vs_worker worker;
    struct vsfs *fs;
    char *saved; /* the text that the library is known to have, or NULL */
};

/* This does nothing for a mount of a cluster, of a user other than root, or that is read-only. */
void machine_keeper_start(struct machine_keeper *k, struct vsfs *fs);
void machine_keeper_stop(struct machine_keeper *k);

#endif
