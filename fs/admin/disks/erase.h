/* erase: the only code of V-Stack that overwrites data on a device. fs/admin/disks/erase_rule.h
 * decides whether it may.
 *
 * Happy path: the disk is claimed, looked into and shown, and its owner types the end of its serial
 * number. The claim stays open from that look to the last write. Only the signatures and the places
 * of the new file system are zeroed, so this is no secure erase.
 *
 * Interruption: nothing is recorded. The old signatures go first, and the new one comes last, so
 * the disk is a used one again, and its owner is asked again.
 *
 * `status` is that of the library for which the disk is meant, or NULL if there is none.
 * Failure: `why` is a sentence. Threads: that of the command. */
#ifndef VS_FS_ADMIN_DISKS_ERASE_H
#define VS_FS_ADMIN_DISKS_ERASE_H

#include "common/base/json.h"
#include "fs/admin/disks/list.h"

/* For a command that can ask: make each used disk with a unique serial number DISK_USED, and so
 * each one whose nodes the library has removed. */
void disk_erasure_offer(struct disk_list *list, const struct vs_json *status);

struct erasure_request {
    const struct vs_json *status;
    bool may_ask;    /* There is a terminal, and no --yes. */
    bool is_dry_run; /* The disk is opened for reading only. */
};

/* Show the disk, and ask for its serial number. This writes nothing. On success the disk is
 * DISK_USED, and has an `erasure`, which disk_erasures_close() frees. */
int disk_erasure_ask(const struct disk_list *list, struct host_disk *d,
                     const struct erasure_request *request, char why[VS_WHY_BYTES]);
void disk_erasures_close(struct disk_list *list);

/* Make the last checks and the new file system, without writing. */
int disk_erasure_lay_out(struct host_disk *d, char why[VS_WHY_BYTES]);
/* Erase and format the disk, set `fs_uuid`, and close the erasure. */
int disk_erasure_write(struct host_disk *d, char why[VS_WHY_BYTES]);

#endif
