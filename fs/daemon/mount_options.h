/* mount_options: the command line of a mount, decoded and checked.
 *
 *   vstackfs [-f] [-o OPTS] [--data DIR] [--disk DIR ...] [SOURCE] MOUNTPOINT
 *   vstackfs [-f] [-o OPTS] --cluster FILE [--data DIR] MOUNTPOINT
 *
 * SOURCE (as fstab gives it) is the data directory, or the file of a cluster. The
 * options of mount(8) are taken (fs/daemon/mount_flags.h); an unknown one is refused by name. */
#ifndef VS_FS_DAEMON_MOUNT_OPTIONS_H
#define VS_FS_DAEMON_MOUNT_OPTIONS_H

#include "fs/daemon/mount_flags.h"
#include "fs/inode/vsfs.h"
#include "fs/mounts/mount_point.h"
#include "fs/report/alert.h"
#include "node/s3/place.h"

#define MOUNT_WHY_BYTES 512
#define MOUNT_WEB_BYTES 300

/* Numbers given as options. 0 means that the module that uses the number takes its default, but
 * alias_s and reserve_percent may really be 0. */
struct mount_numbers {
    uint64_t alias_s, commit_s, lease_s, staging_bytes, cache_bytes, write_bytes, superblock_bytes;
    uint64_t reserve_percent, repair_after_s, cache_dir_bytes, alert_interval_s;
};

struct mount_options {
    /* options for vsfs_start(); its paths point to the fields below */
    struct vsfs_options fs;
    struct mount_numbers numbers;        /* as given on the command line; copied to `fs` */
    unsigned long flags;                 /* bits of enum mount_flag */
    char contexts[MOUNT_CONTEXTS_BYTES]; /* see mount_flags_add_context() */
    char web[MOUNT_WEB_BYTES];           /* HOST:PORT of the web page; "" when there is none */
    bool insecure_lan;     /* whether the page may be where other machines can reach it */
    struct key_source key; /* of an encrypted store */
    char key_file[MOUNT_POINT_PATH_BYTES];  /* of --key-file */
    char web_users[MOUNT_POINT_PATH_BYTES]; /* file of --web-users; "" when it was not given */
    char web_tls[MOUNT_POINT_PATH_BYTES];   /* directory of --web-tls; "" when it was not given */
    char mountpoint[MOUNT_POINT_PATH_BYTES], data_dir[MOUNT_POINT_PATH_BYTES];
    struct alert_config alerts; /* its texts point to the next three */
    char alert_command[MOUNT_POINT_PATH_BYTES], alert_url_file[MOUNT_POINT_PATH_BYTES];
    char alert_url[MOUNT_POINT_PATH_BYTES];
    char cache_dir[MOUNT_POINT_PATH_BYTES];
    /* for each --disk s3://BUCKET/PREFIX; its file of keys is `credentials` */
    struct s3_place_options bucket;
    char credentials[MOUNT_POINT_PATH_BYTES];
    char cluster_file[MOUNT_POINT_PATH_BYTES], disks[STORE_SET_MAX][MOUNT_POINT_PATH_BYTES];
};

/* Parse `argv`, which is without the program's name. On -EINVAL and -EPERM, `why` is a sentence. */
int mount_options_parse(struct mount_options *o, int argc, char **argv, char why[MOUNT_WHY_BYTES]);

/* Say whether this file (MOUNT_FUSE_CONF) allows users to mount with allow_other. A missing file
 * does not. */
#define MOUNT_FUSE_CONF "/etc/fuse.conf"
bool mount_conf_allows_other(const char *path);

#endif
