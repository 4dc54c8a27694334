/* option_table: the options of a mount, and their only parser. An option is written as --NAME
 * VALUE,
 * --NAME=VALUE or -o NAME=VALUE,... The generic options of mount(8) are in mount_flags.h.
 *
 * Nothing here accesses a file, so a mount that hangs cannot block it. Threads: any. */
#ifndef VS_FS_MOUNT_OPTIONS_OPTION_TABLE_H
#define VS_FS_MOUNT_OPTIONS_OPTION_TABLE_H

#include "common/base/err.h"
#include "common/os/conf.h"
#include "fs/mount/alerts/alert.h"
#include "fs/mount/inode/vsfs.h"
#include "fs/mount/options/mount_flags.h"
#include "fs/mount/point/mount_point.h"
#include "node/s3/place.h"

/* mount_options_parse() makes the paths absolute. A text that was not given is NULL; the others
 * point into argv or `texts`. */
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

/* Copy a text into the options, and point *ret to the copy. */
int mount_options_keep(struct mount_options *o, const char *text, const char **ret,
                       char why[VS_WHY_BYTES]);

/* Return the field of this row of mount_command if it holds one path, and otherwise NULL. */
const char **mount_option_path(struct mount_options *o, const struct conf_option *row);

/* `name` is "--NAME", however the option was written, or "-f". For a generic option of mount(8) it
 * is "-o", and the value is that option. `value` points into argv; it is NULL for a switch. */
typedef void mount_option_fn(void *arg, const char *name, const char *value);

/* Call `fn` for each option of a command line, in order. Values are not checked, and operands are
 * skipped. Lists are split in place. -EINVAL: the mount would refuse the next word. */
int mount_options_each(int argc, char **argv, char why[VS_WHY_BYTES], mount_option_fn *fn,
                       void *arg);

/* Print each option as a line NAME or NAME=VALUE. Returns the exit code. */
#define MOUNT_OPTIONS_PRINT_WORD "--print-options" /* run by packaging/unit-helper.sh */
int mount_options_print_main(int argc, char **argv);

#endif
