/* units: the settings files of the systemd units, and calls of systemctl.
 *
 * A settings file has lines KEY=VALUE. Lines with other keys, and comments, are preserved.
 *
 * Threads: one; calls block. On failure `why` is a sentence for the user. */
#ifndef VS_FS_ADMIN_HOST_UNITS_H
#define VS_FS_ADMIN_HOST_UNITS_H

#include "common/base/err.h"
#include "common/cluster/file.h"
#include "fs/admin/host/config_dir.h"
#include "fs/admin/host/env_file.h"

#define UNIT_CONF_BYTES_MAX 65536
#define UNIT_VALUE_BYTES    ENV_VALUE_BYTES
#define UNIT_NAME_BYTES     (CLUSTER_ID_BYTES + 16)
#define UNIT_DIR            "../systemd/system" /* relative to /etc/vstack */
#define MOUNT_UNIT          "vstackfs"
#define AGENT_UNIT          "vstack-agent"

/* Read a value, without its quotes. False: the file or the key is missing, and `ret` is "". */
bool unit_setting(const char *conf, const char *key, char ret[UNIT_VALUE_BYTES]);
/* Set values. `pairs` is key, value, key, value, ..., NULL. */
int unit_set(const char *conf, const char *const pairs[], char why[VS_WHY_BYTES]);

/* Make systemd read the units and /etc/fstab again. */
int unit_reload_all(char why[VS_WHY_BYTES]);
/* Run `systemctl VERB [FLAG] UNIT`. `flag` may be NULL. */
int unit_control(const char *verb, const char *flag, const char *unit, char why[VS_WHY_BYTES]);
/* Enable and start a unit, and wait until it is ready. On failure `why` quotes its log. */
int unit_start(const char *unit, char why[VS_WHY_BYTES]);
/* Get the last error that the service has logged. False: there is none, or it cannot be read. */
bool unit_last_error(const char *unit, char ret[VS_WHY_BYTES]);
/* Return whether `word` is among the words of a property of the unit, such as After. */
bool unit_property_has(const char *unit, const char *property, const char *word);
/* Return whether the definition of the unit, with its drop-ins, contains `text`. */
bool unit_mentions(const char *unit, const char *text);
/* Return whether packaging/unit-helper.sh has recorded a start of the unit with this directory. */
bool unit_was_started(const char *unit, const char *data);
/* Return whether mount.conf mounts the cluster of this machine. */
bool unit_mounts_cluster(void);
/* Check that systemd knows no disk at or above the absolute `path` that is not mounted. A unit does
 * not start without such a disk (packaging/unit-helper.sh). -ENODEV. */
int unit_check_mounted(const char *path, char why[VS_WHY_BYTES]);

/* Enable the unit and restart it in the background, unless its settings file records that this was
 * done for `state`, a summary of the settings that need a restart. */
int unit_activate(const char *unit, const char *conf, const char *state, char why[VS_WHY_BYTES]);

/* Return whether `path` is in a home or temporary directory, which the daemons' units hide. */
bool unit_hides(const char *path);
/* Write a drop-in that shows `path` to the unit, or remove that drop-in if `path` is NULL. */
int unit_expose(const char *unit, const char *path, char why[VS_WHY_BYTES]);

#endif
