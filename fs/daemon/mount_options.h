/* mount_options: completes the command line of a mount (fs/mount/options/option_table.h) with
 * absolute paths and defaults, and checks it. */
#ifndef VS_FS_DAEMON_MOUNT_OPTIONS_H
#define VS_FS_DAEMON_MOUNT_OPTIONS_H

#include "fs/mount/options/option_table.h"

/* Parse `argv`, which is without the program's name. On -EINVAL and -EPERM, `why` is a sentence. */
int mount_options_parse(struct mount_options *o, int argc, char **argv, char why[VS_WHY_BYTES]);

/* Say whether this file (MOUNT_FUSE_CONF) allows users to mount with allow_other. A missing file
 * does not. */
#define MOUNT_FUSE_CONF "/etc/fuse.conf"
bool mount_conf_allows_other(const char *path);

#endif
