/* step_mirror: the nightly mirror, as the instance "main" of the packaged timer. The files of a
 * mirror that is ended or moved stay on their disk. */
#include "common/os/dir.h"
#include "fs/admin/standalone/impl.h"
#include "fs/admin/standalone/own_file.h"
#include <fcntl.h>
#include <string.h>

#define MIRROR_TIMER MIRROR_SERVICE ".timer"

enum { SETTINGS, SERVICE_DROP_IN, TIMER_DROP_IN, FILE_COUNT };

/* The plan says so, and the user confirms the plan. */
static bool decrypts(const struct standalone *s)
{
    return s->key_file[0] != '\0' || standalone_data_has(s, "encrypted");
}

static void make_files(const struct standalone *s, struct own_file ret[FILE_COUNT])
{
    ret[SETTINGS] = own_file_make("mirror-main.conf", "SOURCE=%s\nDEST=%s\nOPTIONS=%s\n",
                                  s->mountpoint, s->answers.mirror, decrypts(s) ? "--plain" : "");
    /* A dependency on the mount would prevent the run that tells the library of a missing disk. */
    ret[SERVICE_DROP_IN] =
        own_file_make(UNIT_DIR "/" MIRROR_SERVICE ".service.d/vstack.conf",
                      "[Service]\nExecStartPre=-systemctl start %s\n", s->answers.mirror);
    ret[TIMER_DROP_IN] = own_file_make(UNIT_DIR "/" MIRROR_TIMER ".d/vstack.conf",
                                       "[Timer]\nOnCalendar=\nOnCalendar=*-*-* %02u:00\n"
                                       "RandomizedDelaySec=0\n",
                                       s->answers.mirror_hour);
}

bool mirror_is_edited(const struct standalone *s)
{
    struct own_file files[FILE_COUNT];

    make_files(s, files);
    for (unsigned i = 0; i < FILE_COUNT; i++)
        if (own_file_is_edited(&files[i]))
            return true;
    return false;
}

static bool is_wanted(const struct standalone *s)
{
    return s->answers.mirror[0] != '\0';
}

/* Find the destination of the settings, if it is another than the wanted one. */
static bool find_former_destination(const struct standalone *s, const struct own_file *settings,
                                    char ret[UNIT_VALUE_BYTES])
{
    return unit_setting(settings->path, "DEST", ret) && strcmp(ret, s->answers.mirror) != 0;
}

static bool mirror_differs(const struct standalone *s)
{
    struct own_file files[FILE_COUNT];
    char why[VS_WHY_BYTES];

    if (!is_wanted(s))
        return s->had_mirror;
    make_files(s, files);
    for (unsigned i = 0; i < FILE_COUNT; i++)
        if (own_file_is_due(&files[i]))
            return true;
    return unit_control("is-enabled", NULL, MIRROR_TIMER, why) < 0 ||
           unit_control("is-active", NULL, MIRROR_TIMER, why) < 0;
}

static void mirror_print_plan(const struct standalone *s)
{
    char size[CLI_SIZE_BYTES], former[UNIT_VALUE_BYTES];
    struct own_file files[FILE_COUNT];

    if (!is_wanted(s)) {
        standalone_print_line("mirror", "no longer runs; its files stay");
        return;
    }
    standalone_print_line("mirror", "to %s, every day at %02u:00", s->answers.mirror,
                          s->answers.mirror_hour);
    for (const struct host_disk *d = s->disks->disks; d < s->disks->disks + s->disks->count; d++)
        if (d->role == DISK_FOR_MIRROR && d->bytes < s->capacity_bytes)
            standalone_print_line("", "it holds %s, less than a full library",
                                  cli_size(d->bytes, size));
    if (decrypts(s))
        standalone_print_line("", "its copies are NOT encrypted");
    make_files(s, files);
    if (find_former_destination(s, &files[SETTINGS], former))
        standalone_print_line("", "%s is no longer updated; its files stay", former);
}

static void mirror_print_kept(const struct standalone *s)
{
    struct own_file files[FILE_COUNT];

    make_files(s, files);
    for (unsigned i = 0; i < FILE_COUNT; i++)
        own_file_print_kept(&files[i]);
}

/* Otherwise `status` would report it as overdue. One that has never run is not listed. */
static void forget_former_mirror(struct standalone *s, const struct own_file *settings)
{
    char former[UNIT_VALUE_BYTES];

    if (find_former_destination(s, settings, former))
        (void)standalone_run(s, "vstackfs", "mirror", "--forget", "--", s->mountpoint, former);
}

static int end_mirror(struct standalone *s, const struct own_file *settings)
{
    if (unit_control("disable", "--now", MIRROR_TIMER, s->why) < 0 ||
        unit_control("stop", NULL, MIRROR_SERVICE, s->why) < 0)
        return -EIO;
    forget_former_mirror(s, settings);
    s->outcome = "no longer runs";
    return 0;
}

/* A dry run refuses the mirror of another library, and names the remedy. A hold, as after a
 * recovery, also fails it, but is reported only for a mirror that belongs to this library. */
static int try_run(struct standalone *s)
{
    CLI_AUTO_JSON struct vs_json *report = NULL;
    char ignored[VS_WHY_BYTES];

    if (standalone_run(s, "vstackfs", "mirror", "--dry-run", s->mountpoint, s->answers.mirror) == 0)
        return 0;
    (void)program_run_json(
        PROGRAM_ARGV("vstackfs", "mirror", "--dry-run", "--json", s->mountpoint, s->answers.mirror),
        &report, ignored);
    return vs_json_get(report, "hold") != NULL ? 0 : -EINVAL;
}

static int check_new_destination(struct standalone *s, const struct own_file *settings)
{
    char former[UNIT_VALUE_BYTES];
    const bool moves = find_former_destination(s, settings, former);
    const bool is_in_use =
        !own_file_is_due(settings) && unit_control("is-enabled", NULL, MIRROR_TIMER, s->why) == 0;

    if (moves && own_file_is_edited(settings))
        return standalone_fail(s, "you have edited %s, so set DEST=%s there yourself",
                               settings->path, s->answers.mirror);
    if (is_in_use || vs_dir_is_empty(AT_FDCWD, s->answers.mirror) == 1)
        return 0;
    return try_run(s);
}

/* The first run of a library that has videos can take days. */
static int start_first_run(struct standalone *s)
{
    if (s->has_library) {
        s->outcome = "a run has begun; vstackfs status shows when it is complete";
        return unit_control("start", "--no-block", MIRROR_SERVICE, s->why);
    }
    s->outcome = "the first run is complete";
    return unit_control("start", NULL, MIRROR_SERVICE, s->why);
}

static int mirror_apply(struct standalone *s)
{
    struct own_file files[FILE_COUNT];
    int r;

    make_files(s, files);
    if (!is_wanted(s))
        return end_mirror(s, &files[SETTINGS]);
    r = check_new_destination(s, &files[SETTINGS]);
    if (r == 0)
        forget_former_mirror(s, &files[SETTINGS]);
    for (unsigned i = 0; r == 0 && i < FILE_COUNT; i++)
        r = own_file_save(&files[i], s->why);
    if (r == 0)
        r = unit_control("enable", "--now", MIRROR_TIMER, s->why); /* This reloads the units. */
    s->outcome = "ready";
    if (r == 0 && vs_dir_is_empty(AT_FDCWD, s->answers.mirror) == 1)
        r = start_first_run(s);
    return r;
}

const struct step step_mirror = { .name = "mirror",
                                  .differs = mirror_differs,
                                  .print_plan = mirror_print_plan,
                                  .print_kept = mirror_print_kept,
                                  .apply = mirror_apply };
