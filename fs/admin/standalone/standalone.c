/* standalone: the checks before the first question, and the order of the steps. */
#include "common/base/cleanup.h"
#include "common/os/dir.h"
#include "common/os/mount_table.h"
#include "fs/admin/disks/prepare.h"
#include "fs/admin/host/settings_check.h"
#include "fs/admin/host/unit_options.h"
#include "fs/admin/standalone/impl.h"
#include "fs/mount/point/mount_point.h"
#include "fs/mount/point/mount_unit.h"
#include "fs/mount/start/path.h"
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

static const struct step *const steps[] = {
    &step_library,        &step_accounts, &step_nodes,     &step_group,    &step_defaults,
    &step_samba,          &step_share,    &step_discovery, &step_page,     &step_alerts,
    &step_backup_folders, &step_mirror,   &step_offsite,   &step_jellyfin, &step_people,
    &step_former,         &step_move
};
#define STEP_COUNT (sizeof(steps) / sizeof(steps[0]))

/* ---- checks ---- */

static int check_data_directory(struct standalone *s)
{
    char configured[UNIT_VALUE_BYTES], lock[UNIT_VALUE_BYTES + sizeof("/lock")];

    if (standalone_check_path(s, s->data) < 0 || unit_check_mounted(s->data, s->why) < 0)
        return -EINVAL;
    if (!unit_setting(s->mount_conf, "DATA", configured) || data_path_same(configured, s->data))
        return 0;
    snprintf(lock, sizeof(lock), "%s/lock", configured);
    if (access(lock, F_OK) == 0)
        return standalone_fail(s, "%s mounts the library in %.300s; omit --data", s->mount_conf,
                               configured);
    return 0;
}

static int check_mountpoint(struct standalone *s)
{
    const bool was_interrupted = standalone_has_word(s->answers.pending, step_library.name);
    char present[MOUNT_POINT_PATH_BYTES];
    const bool is_mounted = mount_point_of(s->data, present);

    if (standalone_check_path(s, s->mountpoint) < 0)
        return -EINVAL;
    if (mount_table_is_below(s->mountpoint, "/dev"))
        return standalone_fail(s, "the argument is the mount point; for a disk, give --disk %s",
                               s->mountpoint);
    if (is_mounted && !was_interrupted && !mount_unit_has_data(s->data))
        return standalone_fail(s,
                               "the library was not mounted by " MOUNT_UNIT ".service; remove "
                               "whatever else mounts it at boot, and run: vstackfs umount %.300s",
                               present);
    if (is_mounted && data_path_same(present, s->mountpoint))
        return 0;
    if (mount_point_hides_nothing(s->mountpoint, NULL) == 0)
        return standalone_fail(s,
                               "the mount point %s is not empty; name another, as in: vstackfs "
                               "setup /mnt/library",
                               s->mountpoint);
    return 0;
}

static void ignore_option(void *arg, const char *name, const char *value)
{
    (void)arg;
    (void)name;
    (void)value;
}

static int check_settings(struct standalone *s)
{
    static const char *const creating_options[] = { "disk", "encrypt", "key-file" };
    char options[UNIT_VALUE_BYTES];

    if (settings_check_main(s->mount_conf) != 0)
        return standalone_fail(s, "correct these mistakes first; nothing was changed");
    if (unit_options_read(options, s->why, ignore_option, NULL) < 0)
        return -EINVAL;
    if (mount_option_find(s, "cluster", NULL) || standalone_data_has(s, "cluster.json"))
        return standalone_fail(s, "this machine belongs to a cluster; see docs/DEPLOYMENT.md");
    if (s->has_library || unit_was_started(MOUNT_UNIT, s->data))
        return 0;
    for (size_t i = 0; i < sizeof(creating_options) / sizeof(creating_options[0]); i++)
        if (mount_option_find(s, creating_options[i], NULL))
            return standalone_fail(s,
                                   "%s has --%s for a library that does not exist yet; remove "
                                   "that, because setup asks for it",
                                   s->mount_conf, creating_options[i]);
    return 0;
}

/* ---- the plan ---- */

static bool find_due_steps(const struct standalone *s, bool ret[STEP_COUNT])
{
    bool is_any_due = false;

    for (size_t i = 0; i < STEP_COUNT; i++) {
        ret[i] = standalone_has_word(s->answers.pending, steps[i]->name) || steps[i]->differs(s);
        is_any_due = is_any_due || ret[i];
    }
    return is_any_due;
}

static void name_steps(const bool is_due[STEP_COUNT], char ret[STANDALONE_NAMES_BYTES])
{
    size_t len = 0;

    ret[0] = '\0';
    for (size_t i = 0; i < STEP_COUNT; i++)
        if (is_due[i])
            len += (size_t)snprintf(ret + len, STANDALONE_NAMES_BYTES - len, "%s%s",
                                    len > 0 ? " " : "", steps[i]->name);
}

static void print_kept(const struct standalone *s)
{
    for (size_t i = 0; i < STEP_COUNT; i++)
        if (steps[i]->print_kept != NULL)
            steps[i]->print_kept(s);
}

static void print_plan(const struct standalone *s, const bool is_due[STEP_COUNT])
{
    unsigned fstab_lines = 0;

    puts(s->may_ask ? "\nPlan" : "Plan");
    disks_print_plan(s->disks);
    for (size_t i = 0; i < STEP_COUNT; i++)
        if (is_due[i] && steps[i]->print_plan != NULL)
            steps[i]->print_plan(s);
    for (unsigned i = 0; i < s->disks->count; i++)
        fstab_lines += s->disks->disks[i].needs_fstab_line;
    standalone_print_line("files", "writes its own in /etc/vstack and /etc/systemd/system");
    if (fstab_lines > 0)
        standalone_print_line("", "adds %u disk%s to /etc/fstab", fstab_lines,
                              fstab_lines == 1 ? "" : "s");
    print_kept(s);
    putchar('\n');
}

static bool confirm_plan(const struct standalone *s)
{
    const unsigned count = disks_count_blank(s->disks), erased = disks_count_erased(s->disks);

    if (erased > 0)
        return question_confirm("ERASE %u used disk%s and set this up?", erased,
                                erased == 1 ? "" : "s");
    if (count == 0)
        return question_confirm("Set this up?");
    return question_confirm("Format %u blank disk%s and set this up?", count,
                            count == 1 ? "" : "s");
}

/* ---- carrying it out ---- */

/* systemctl, groupadd and smbpasswd do not sync all that they write. */
static int record_pending(struct standalone *s, const bool is_due[STEP_COUNT])
{
    VS_AUTO_FD int fd = open(machine_config_dir(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);

    (void)syncfs(fd); /* Saving reports a failed disk. */
    name_steps(is_due, s->answers.pending);
    return standalone_save_answers(s);
}

static int prepare_disks(struct standalone *s)
{
    const bool has_blank_disks = disks_count_blank(s->disks) > 0;
    const bool formats = has_blank_disks || disks_count_erased(s->disks) > 0;

    if (!disks_need_preparation(s->disks))
        return 0;
    if (has_blank_disks)
        standalone_print_line("disks", "checking again; this takes a minute or two");
    if (disks_prepare(s->disks, s->why) < 0)
        return -EIO;
    standalone_print_line("disks", "%s", formats ? "formatted and mounted" : "mounted");
    return 0;
}

/* Returns the exit code. */
static int apply_steps(struct standalone *s, bool is_due[STEP_COUNT])
{
    if (prepare_disks(s) < 0 || record_pending(s, is_due) < 0)
        return cli_fail("%s", s->why);
    for (size_t i = 0; i < STEP_COUNT; i++)
        if (is_due[i] && steps[i]->prepare != NULL && steps[i]->prepare(s) < 0)
            return cli_fail("%s: %s", steps[i]->name, s->why);
    for (size_t i = 0; i < STEP_COUNT; i++) {
        if (!is_due[i])
            continue;
        s->outcome = NULL;
        if (steps[i]->apply(s) < 0) {
            (void)cli_fail("%s: %s", steps[i]->name, s->why);
            if (steps[i]->is_essential)
                break;
            continue;
        }
        is_due[i] = false;
        if (record_pending(s, is_due) < 0)
            return cli_fail("%s", s->why);
        if (s->outcome != NULL)
            standalone_print_line(steps[i]->name, "%s", s->outcome);
    }
    if (s->answers.pending[0] != '\0')
        return cli_fail("not set up yet: %s. Correct the above, and run setup again.",
                        s->answers.pending);
    return standalone_print_result(s);
}

/* Returns the exit code. */
static int set_up(struct standalone *s)
{
    bool is_due[STEP_COUNT];

    if (check_settings(s) < 0 || check_data_directory(s) < 0 || check_mountpoint(s) < 0 ||
        offsite_check_answer(s) < 0)
        return cli_fail("%s", s->why);
    if (s->may_ask)
        puts("Nothing is changed until you confirm the plan.\n");
    free(vs_take(&s->disks));
    if (disk_list_new(&s->disks, s->why) < 0)
        return cli_fail("%s", s->why);
    if (found_library_exists(s))
        return found_library_mount(s);
    if (interview_disks(s) < 0 || interview_backup_folders(s) < 0 || interview_services(s) < 0)
        return cli_fail("%s", s->why);
    if (!find_due_steps(s, is_due) && !disks_need_preparation(s->disks)) {
        puts("Everything is set up; nothing was changed.");
        print_kept(s);
        return standalone_print_result(s);
    }
    print_plan(s, is_due);
    if (s->args->dry_run) {
        if (disks_check(s->disks, s->why) < 0)
            return cli_fail("%s", s->why);
        puts("This was a dry run; nothing was changed.");
        return 0;
    }
    if (!s->args->yes && !confirm_plan(s))
        return cli_fail("nothing was changed");
    if (s->may_ask)
        putchar('\n');
    return apply_steps(s, is_due);
}

int standalone_setup(const struct cli_args *a)
{
    VS_AUTO_FD int lock = -1;
    char why[VS_WHY_BYTES];
    struct standalone *s;
    int code;

    if (!cli_can_ask() && !a->yes && !a->dry_run)
        return cli_fail("without a terminal, setup needs --yes or --dry-run; for the first machine "
                        "of a cluster, give --address");
    if (geteuid() != 0)
        return cli_fail("setup needs root; run: sudo vstackfs setup");
    if (!unit_property_has(MOUNT_UNIT, "LoadState", "loaded"))
        return cli_fail("setup needs a running systemd and the V-Stack package; without them, see "
                        "docs/guide/BY_HAND.md");
    umask(0022);
    setvbuf(stdout, NULL, _IOLBF, 0);
    if (!a->dry_run) {
        (void)mkdir(machine_config_dir(), 0755); /* Locking reports an error. */
        lock = machine_lock(why);
        if (lock < 0)
            return cli_fail("%s", why);
    }
    s = standalone_new(a);
    if (s == NULL)
        return cli_fail("out of memory");
    s->may_ask = cli_can_ask() && !a->yes;
    code = set_up(s);
    standalone_free(s);
    return code;
}

bool standalone_find_differences(char ret[STANDALONE_NAMES_BYTES])
{
    static const struct cli_args no_arguments = { .rest_count = 0 };
    char path[MACHINE_PATH_BYTES];
    bool is_due[STEP_COUNT], differs;
    struct standalone *s;

    if (geteuid() != 0 || access(machine_config_path(path, "setup.conf"), F_OK) < 0)
        return false;
    s = standalone_new(&no_arguments);
    if (s == NULL)
        return false;
    s->is_survey = true;
    differs = !mount_option_find(s, "cluster", NULL) && find_due_steps(s, is_due);
    if (differs)
        name_steps(is_due, ret);
    standalone_free(s);
    return differs;
}
