/* doctor_boot: the checks of what happens when this machine boots: its disks, its units, and the
 * order in which they start. Without systemd, the checks of units find nothing. */
#include "common/os/mount_table.h"
#include "fs/admin/commands/doctor_impl.h"
#include "fs/admin/host/settings_check.h"
#include "fs/admin/host/units.h"
#include "fs/admin/machines/local.h"
#include "fs/admin/standalone/standalone.h"
#include "fs/mount/point/mount_unit.h"
#include <glob.h>
#include <stdio.h>
#include <string.h>

/* ---- disks ---- */

/* The usual cause is a disk that was not mounted when its node was created. */
void doctor_check_system_disk(struct doctor *d, const char *node, const char *path)
{
    char remedy[DOCTOR_TEXT_BYTES];

    if (!mount_table_is_on_system_disk(path))
        return;
    snprintf(remedy, sizeof(remedy),
             "move its data to other disks: vstackfs node drain %s; do not mount a disk over it",
             node);
    doctor_found(d, "system-disk", remedy,
                 "node %s (%s) is on the system disk, which it can fill; was its disk not mounted?",
                 node, path);
}

void doctor_check_fstab(struct doctor *d, const char *node, const char *path)
{
    char mount_point[PATH_MAX], remedy[PATH_MAX + DOCTOR_TEXT_BYTES];

    if (!mount_table_disk_blocks_boot(path, mount_point))
        return;
    snprintf(remedy, sizeof(remedy),
             "in /etc/fstab, add nofail,x-systemd.device-timeout=30s,x-systemd.before=" MOUNT_UNIT
             ".service to the options of %s",
             mount_point);
    doctor_found(d, "fstab", remedy,
                 "if the disk of node %s (%s) dies, the next boot stops in emergency mode", node,
                 mount_point);
}

/* With nofail, a disk is not ordered before local-fs.target, and so not before any service. */
void doctor_check_stop_order(struct doctor *d, const char *data, const char *path)
{
    char library[MOUNT_UNIT_NAME_BYTES], disk[PATH_MAX], remedy[PATH_MAX + DOCTOR_TEXT_BYTES];

    if (!mount_unit_of_data(data, library) || !mount_table_find_holder(path, disk))
        return;
    if (strcmp(disk, "/") == 0 || !unit_property_has(disk, "SourcePath", "/etc/fstab"))
        return;
    if (unit_property_has(disk, "Before", library) ||
        unit_property_has(disk, "Before", "local-fs.target"))
        return;
    snprintf(remedy, sizeof(remedy),
             "in /etc/fstab, add x-systemd.before=%s to the options of %s; then run: sudo "
             "systemctl daemon-reload",
             library, disk);
    doctor_found(d, "stop-order", remedy,
                 "at shutdown, systemd tries to unmount %s while the library still uses it", disk);
}

/* ---- units ---- */

static void report_settings_mistake(void *doctor, const char *mistake, const char *remedy)
{
    doctor_found(doctor, "settings", remedy, "%s", mistake);
}

void doctor_check_settings(struct doctor *d)
{
    char steps[STANDALONE_NAMES_BYTES];

    settings_check_all(report_settings_mistake, d);
    if (standalone_find_differences(steps))
        doctor_found(d, "setup", "sudo vstackfs setup",
                     "these parts of the setup are missing or unfinished: %s", steps);
}

/* Append the unit to `stopped` unless it is enabled and running. */
static void check_unit(const char *unit, char stopped[DOCTOR_TEXT_BYTES])
{
    char why[VS_WHY_BYTES];

    if (unit_control("is-enabled", NULL, unit, why) < 0 ||
        unit_control("is-active", NULL, unit, why) < 0)
        snprintf(stopped + strlen(stopped), DOCTOR_TEXT_BYTES - strlen(stopped), " %s", unit);
}

/* Check the daemons whose settings files, ROLE-ID.conf, the agent has written. */
static void check_daemons(struct doctor *d, const char *role, char stopped[DOCTOR_TEXT_BYTES])
{
    char pattern[MACHINE_PATH_BYTES], value[UNIT_VALUE_BYTES], id[CLUSTER_ID_BYTES];
    char unit[UNIT_NAME_BYTES];
    glob_t files = { 0 };

    (void)glob(machine_config_path(pattern, "%s-*.conf", role), 0, NULL, &files);
    for (size_t i = 0; i < files.gl_pathc; i++) {
        const char *conf = files.gl_pathv[i], *name = strrchr(conf, '/') + strlen(role) + 2;

        if (!unit_setting(conf, "MANAGED", value))
            continue;
        snprintf(id, sizeof(id), "%.*s", (int)(strlen(name) - strlen(".conf")), name);
        snprintf(unit, sizeof(unit), "vstack-%s@%s", role, id);
        check_unit(unit, stopped);
        if (strcmp(role, "node") != 0 || !unit_setting(conf, "DATA", value))
            continue;
        doctor_check_system_disk(d, id, value);
        doctor_check_fstab(d, id, value);
    }
    globfree(&files);
}

/* A unit that fails is restarted for ever, so it is "activating" rather than "failed". */
static bool is_failing(const char *unit)
{
    const bool is_starting = unit_property_has(unit, "ActiveState", "activating");

    if (is_starting)
        return !unit_property_has(unit, "NRestarts", "0") ||
               unit_property_has(unit, "SubState", "auto-restart");
    return unit_property_has(unit, "ActiveState", "failed");
}

static void report_failing_mount(struct doctor *d)
{
    char error[VS_WHY_BYTES];

    if (!unit_last_error(MOUNT_UNIT, error))
        snprintf(error, sizeof(error), "it has logged no error");
    doctor_found(d, "units", "correct that; the whole log: journalctl -u " MOUNT_UNIT,
                 "the unit " MOUNT_UNIT " fails to start: %s", error);
}

void doctor_check_units(struct doctor *d)
{
    char stopped[DOCTOR_TEXT_BYTES] = "", remedy[DOCTOR_TEXT_BYTES + 32], why[VS_WHY_BYTES];
    char conf[MACHINE_PATH_BYTES], value[UNIT_VALUE_BYTES];
    const bool is_mount_failing = is_failing(MOUNT_UNIT);
    const bool is_mount_wanted =
        unit_setting(machine_config_path(conf, "mount.conf"), "STARTED_FOR", value) ||
        unit_control("is-enabled", NULL, MOUNT_UNIT, why) == 0;
    struct machine_local local;
    const bool is_member = machine_local_load(&local, why) == 0 && local.is_member;

    if (is_member) {
        check_daemons(d, "meta", stopped);
        check_daemons(d, "node", stopped);
        check_unit(AGENT_UNIT, stopped);
    }
    if (is_mount_failing)
        report_failing_mount(d);
    else if (is_mount_wanted)
        check_unit(MOUNT_UNIT, stopped);
    snprintf(remedy, sizeof(remedy), "sudo systemctl enable --now%s", stopped);
    if (stopped[0] != '\0')
        doctor_found(d, "units", remedy, "units of this machine are not enabled or not running:%s",
                     stopped);
    else if (is_member && !is_mount_failing)
        doctor_found(d, "units", NULL, "all units of machine %s are enabled and running",
                     local.name);
    else if (is_mount_wanted && !is_mount_failing)
        doctor_found(d, "units", NULL, "the unit " MOUNT_UNIT " is enabled and running");
}

/* ---- the order of the start ---- */

static void check_engine_order(struct doctor *d, const char *engine, const char *library)
{
    char remedy[DOCTOR_TEXT_BYTES], why[VS_WHY_BYTES];

    if (unit_control("is-enabled", NULL, engine, why) < 0)
        return;
    if (unit_property_has(engine, "After", library)) {
        doctor_found(d, "start-order", NULL, "%s starts after %s", engine, library);
        return;
    }
    snprintf(remedy, sizeof(remedy),
             "printf '%%s\\n' '[Unit]' 'After=%s' | sudo install -D -m 644 /dev/stdin "
             "/etc/systemd/system/%s.d/vstack.conf && sudo systemctl daemon-reload",
             library, engine);
    doctor_found(d, "start-order", remedy,
                 "%s can start before %s; a media server in a container then finds the library "
                 "empty",
                 engine, library);
}

void doctor_check_start_order(struct doctor *d, const char *data)
{
    char mount_unit[MOUNT_UNIT_NAME_BYTES];

    if (!mount_unit_of_data(data, mount_unit))
        return;
    check_engine_order(d, "docker.service", mount_unit);
    check_engine_order(d, "podman-restart.service", mount_unit);
}
