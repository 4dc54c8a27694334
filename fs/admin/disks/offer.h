/* offer: the disks among which the web page chooses (docs/reference/WEB_API.md). Its choice comes
 * back as a number, and is looked up in a new list.
 *
 * Failure: `why` is a sentence. Threads: one at a time, except for the first function. */
#ifndef VS_FS_ADMIN_DISKS_OFFER_H
#define VS_FS_ADMIN_DISKS_OFFER_H

#include "common/base/json.h"
#include "fs/admin/disks/list.h"
#include <limits.h>

/* Return the mounted file systems that are empty. This needs no root. */
struct vs_json *disk_offer_mounted(void);
int disk_offer_find_mounted(uint64_t mount_id, char ret[PATH_MAX], char why[VS_WHY_BYTES]);

/* Set "devices": the disks that can be prepared, and those that a user may expect to be. */
int disk_offer_devices(struct vs_json *result, char why[VS_WHY_BYTES]);
/* Format the disk if it is blank, and mount it. `replaced` is NULL, or the status of the node whose
 * place it is to take. `ret` is its mount point. */
int disk_offer_prepare(uint64_t sequence, const char *serial, enum disk_role role,
                       const struct vs_json *replaced, char ret[PATH_MAX], char why[VS_WHY_BYTES]);

#endif
