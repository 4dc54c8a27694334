/* operand: lets the commands that take directories for new nodes take disks too. They show what
 * they will format and mount, ask unless --yes was given, and go on with the mount points.
 *
 * The functions return the exit code. Threads: that of the command. */
#ifndef VS_FS_ADMIN_DISKS_OPERAND_H
#define VS_FS_ADMIN_DISKS_OPERAND_H

#include "common/base/json.h"
#include "fs/admin/disks/list.h"

struct disk_operands {
    const char *purpose; /* completes "Format DISK and ...?" */
    bool is_confirmed;   /* --yes */
    /* The status of the library. Only with it, and on a terminal, is a used disk offered. */
    const struct vs_json *status;
    /* NULL, or called before a disk is erased or formatted. An exit code other than 0 prevents
     * that. */
    int (*check_purpose)(void *arg, const struct host_disk *d);
    void *arg;
    /* Holds the mount points. The caller frees it, also after an error; NULL without a device. */
    struct disk_list *list;
};

/* Replace each device among `paths` by its mount point. */
int disk_operands_resolve(struct disk_operands *o, const char *paths[], unsigned count);

/* Let the user on the terminal choose one disk. */
int disk_operands_ask(struct disk_operands *o, const char **ret_path);

#endif
