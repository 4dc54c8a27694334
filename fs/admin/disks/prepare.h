/* prepare: erases, formats and mounts the disks of a list that have a role, now and at every boot.
 *
 * Happy path: all disks are checked before the first is written. Interruption: each disk is then
 * still blank or used, or DISK_EMPTY, and the same command continues.
 *
 * Failure: `why` is a sentence. Threads: one calls, and blocks. */
#ifndef VS_FS_ADMIN_DISKS_PREPARE_H
#define VS_FS_ADMIN_DISKS_PREPARE_H

#include "fs/admin/disks/list.h"

/* Choose the mount points. This changes nothing, and precedes the other functions. */
int disks_plan(struct disk_list *list, char why[VS_WHY_BYTES]);
bool disks_need_preparation(const struct disk_list *list);
/* Print the lines "ERASE", "format" and "mount" of a plan. */
void disks_print_plan(const struct disk_list *list);
unsigned disks_count_blank(const struct disk_list *list);
unsigned disks_count_erased(const struct disk_list *list);

/* Make the whole check of the blank disks, for a dry run. */
int disks_check(struct disk_list *list, char why[VS_WHY_BYTES]);
/* Needs machine_lock(). */
int disks_prepare(struct disk_list *list, char why[VS_WHY_BYTES]);

#endif
