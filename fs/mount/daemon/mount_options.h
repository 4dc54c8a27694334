/* mount_options: the command line of a mount: its table of options, and the checks between them.
 * The generic options of mount(8) are in fs/mount/daemon/mount_flags.h. */
#ifndef VS_FS_MOUNT_DAEMON_MOUNT_OPTIONS_H
#define VS_FS_MOUNT_DAEMON_MOUNT_OPTIONS_H

#include "common/base/err.h"
#include "common/os/conf.h"
#include "fs/mount/daemon/mount_flags.h"
#include "fs/mount/inode/vsfs.h"
#include "fs/mount/point/mount_point.h"
#include "fs/mount/report/alert.h"
#include "node/s3/place.h"

/* Paths are absolute. A text that was not given is NULL; the others point into argv or `texts`. */
struct mount_options {
    struct vsfs_options fs;              /* for vsfs_start() */
    unsigned long flags;                 /* bits of enum mount_flag */
    char contexts[MOUNT_CONTEXTS_BYTES]; /* see mount_flags_add_context() */
    const char *web, *web_users, *web_tls, *web_hosts;
    bool insecure_lan, web_manage;
    struct key_source key;
    struct alert_config alerts;
    unsigned alert_interval_s;
    struct s3_place_options bucket; /* for each --disk s3://BUCKET/PREFIX */
    const char *operands[2];        /* [SOURCE] MOUNTPOINT, as given */
    size_t texts_used;
    char texts[96 * MOUNT_POINT_PATH_BYTES];
};

/* The options and the help. */
extern const struct conf_command mount_command;

/* Parse `argv`, which is without the program's name. On -EINVAL and -EPERM, `why` is a sentence. */
int mount_options_parse(struct mount_options *o, int argc, char **argv, char why[VS_WHY_BYTES]);

/* Say whether this file (MOUNT_FUSE_CONF) allows users to mount with allow_other. A missing file
 * does not. */
#define MOUNT_FUSE_CONF "/etc/fuse.conf"
bool mount_conf_allows_other(const char *path);

#endif
