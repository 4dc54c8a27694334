/* config_dir: the configuration directory of this machine, its lock, and atomic changes to the
 * files in it and to those of the system.
 *
 * Threads: one. On failure `why` is a sentence for the user. */
#ifndef VS_FS_ADMIN_HOST_CONFIG_DIR_H
#define VS_FS_ADMIN_HOST_CONFIG_DIR_H

#include "common/base/err.h"

#define MACHINE_PATH_BYTES     1024
#define MACHINE_FILE_BYTES_MAX (1u << 20) /* of /etc/fstab and the like */
#define MACHINE_USER           "vstack"   /* runs the nodes and replicas */

/* Return $VSTACK_CONFIG_DIR; or PREFIX/etc/vstack for a program in a private PREFIX/bin, if that
 * exists; or /etc/vstack. */
const char *machine_config_dir(void);
/* Write the path of a file in that directory. Returns `ret`. */
const char *machine_config_path(char ret[MACHINE_PATH_BYTES], const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));

/* Wait for the lock. Returns a descriptor, whose closing releases it, or a negative errno. */
int machine_lock(char why[VS_WHY_BYTES]);

/* Replace a file atomically, unless it already has this text. */
int machine_save_text(const char *path, const char *text, unsigned mode, char why[VS_WHY_BYTES]);
/* Add lines to a file of the system, atomically. It keeps its mode, and a link to it stays. */
int machine_append_text(const char *path, const char *lines, char why[VS_WHY_BYTES]);
/* Replace a public file in a member's certificate directory. It is renamed into place, because
 * root must not write in a directory that belongs to a daemon's user. Needs machine_lock(). */
int machine_save_member_file(const char *dir, const char *name, const char *text,
                             char why[VS_WHY_BYTES]);

#endif
