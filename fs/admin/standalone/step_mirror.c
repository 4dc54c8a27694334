/* step_mirror: the nightly mirror, as the instance "main" of the packaged timer. Each earlier disk
 * that takes turns with it is an instance "turn-NAME". The files of a mirror that is ended or moved
 * stay on their disk. */
#include "common/os/dir.h"
#include "fs/admin/copy/copy.h"
#include "fs/admin/mirror/mirror_encrypted.h"
#include "fs/admin/standalone/impl.h"
#include "fs/admin/standalone/own_file.h"
#include <fcntl.h>
#include <glob.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define MIRROR_TIMER         MIRROR_SERVICE ".timer"
#define SERVICE_DROP_IN_NAME UNIT_DIR "/" MIRROR_SERVICE ".service.d/vstack.conf"
#define TURN_TIMERS          UNIT_DIR "/timers.target.wants/vstack-mirror@turn-*.timer"
#define TURN_NAME_BYTES      96

enum { SETTINGS, SERVICE_DROP_IN, TIMER_DROP_IN, FILE_COUNT };

/* ---- the options of a run ---- */

/* Find the options that this disk has had, on this machine or the former one. */
static bool find_earlier_options(const struct standalone *s, char ret[UNIT_VALUE_BYTES])
{
    char conf[MACHINE_PATH_BYTES];

    machine_config_path(conf, "mirror-main.conf");
    if (unit_setting(conf, "DEST", ret) && strcmp(ret, s->answers.mirror) == 0) {
        (void)unit_setting(conf, "OPTIONS", ret);
        return true;
    }
    for (const struct vs_json *m = vs_json_first(vs_json_get(s->former, "mirrors")); m != NULL;
         m = vs_json_next(m))
        if (strcmp(former_text(m, "dest"), s->answers.mirror) == 0) {
            snprintf(ret, UNIT_VALUE_BYTES, "%s", former_text(m, "options"));
            return true;
        }
    return false;
}

static bool is_library_encrypted(const struct standalone *s)
{
    return s->key_file[0] != '\0' || standalone_data_has(s, "encrypted");
}

bool library_find_key_file(const struct standalone *s, char ret[DISK_PATH_BYTES])
{
    if (s->key_file[0] == '\0')
        return is_library_encrypted(s) && mount_option_find(s, "key-file", ret) && ret[0] == '/';
    snprintf(ret, DISK_PATH_BYTES, "%.*s", DISK_PATH_BYTES - 1, s->key_file);
    return true;
}

bool mirror_must_decrypt(const struct standalone *s)
{
    char key_file[DISK_PATH_BYTES];

    return is_library_encrypted(s) && !library_find_key_file(s, key_file);
}

/* A mirror stays as it has begun. */
bool mirror_encrypts(const struct standalone *s)
{
    char options[UNIT_VALUE_BYTES], key_file[DISK_PATH_BYTES], state[MACHINE_PATH_BYTES];

    if (!library_find_key_file(s, key_file))
        return false;
    snprintf(state, sizeof(state), "%s/" COPY_MIRROR_DIRECTORY, s->answers.mirror);
    if (access(state, F_OK) == 0)
        return mirror_disk_is_encrypted(s->answers.mirror);
    if (find_earlier_options(s, options))
        return standalone_has_word(options, "--encrypt");
    return !s->args->plain;
}

/* The plan says so, and the user confirms the plan. */
static bool decrypts(const struct standalone *s)
{
    return is_library_encrypted(s) && !mirror_encrypts(s);
}

static bool has_other_turns(void)
{
    char pattern[MACHINE_PATH_BYTES];
    glob_t found;

    if (glob(machine_config_path(pattern, TURN_TIMERS), 0, NULL, &found) != 0)
        return false;
    globfree(&found);
    return true;
}

bool mirror_takes_turns(const struct standalone *s)
{
    char options[UNIT_VALUE_BYTES];

    if (s->adds_turn || s->args->take_turns || has_other_turns())
        return true;
    return find_earlier_options(s, options) && standalone_has_word(options, "--take-turns");
}

bool mirror_options_are_own(const char *options)
{
    char words[UNIT_VALUE_BYTES], *rest = words;

    snprintf(words, sizeof(words), "%s", options);
    for (const char *word; (word = strtok_r(NULL, " ", &rest)) != NULL;)
        if (strcmp(word, "--key-file") == 0)
            (void)strtok_r(NULL, " ", &rest);
        else if (!standalone_has_word("--plain --encrypt --take-turns", word))
            return false;
    return true;
}

static void make_options(const struct standalone *s, char ret[UNIT_VALUE_BYTES])
{
    char key_file[DISK_PATH_BYTES];
    size_t len;

    if (mirror_encrypts(s) && library_find_key_file(s, key_file))
        snprintf(ret, UNIT_VALUE_BYTES, "--encrypt --key-file %s", key_file);
    else
        snprintf(ret, UNIT_VALUE_BYTES, "%s", decrypts(s) ? "--plain" : "");
    len = strlen(ret);
    if (mirror_takes_turns(s))
        snprintf(ret + len, UNIT_VALUE_BYTES - len, "%s--take-turns", len > 0 ? " " : "");
}

/* ---- the step ---- */

static void make_files(const struct standalone *s, struct own_file ret[FILE_COUNT])
{
    char options[UNIT_VALUE_BYTES];

    make_options(s, options);
    ret[SETTINGS] = own_file_make("mirror-main.conf", MIRROR_SETTINGS_FORMAT, s->mountpoint,
                                  s->answers.mirror, options);
    /* A dependency on the mount would prevent the run that tells the library of a missing disk. */
    if (mirror_takes_turns(s))
        ret[SERVICE_DROP_IN] = own_file_make(SERVICE_DROP_IN_NAME, "[Service]\n");
    else
        ret[SERVICE_DROP_IN] =
            own_file_make(SERVICE_DROP_IN_NAME, "[Service]\nExecStartPre=-systemctl start %s\n",
                          s->answers.mirror);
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
    if (mirror_encrypts(s))
        standalone_print_line("", "it is encrypted with the library's passphrase");
    if (mirror_takes_turns(s))
        standalone_print_line("", "it takes turns: each disk also runs when it is connected");
    make_files(s, files);
    if (!s->adds_turn && find_former_destination(s, &files[SETTINGS], former))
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

/* The mount points of setup's disks differ in their last names. */
static void name_turn(const char *destination, char ret[TURN_NAME_BYTES])
{
    const char *slash = strrchr(destination, '/');

    snprintf(ret, TURN_NAME_BYTES, "turn-%.64s", slash != NULL ? slash + 1 : destination);
}

/* Give the former disk an instance of its own. Its run tells the library that it takes turns. */
static int keep_former_in_turn(struct standalone *s, const struct own_file *settings)
{
    char former[UNIT_VALUE_BYTES], options[UNIT_VALUE_BYTES], name[TURN_NAME_BYTES];
    char conf[MACHINE_PATH_BYTES], unit[2 * TURN_NAME_BYTES], text[3 * UNIT_VALUE_BYTES];

    if (!find_former_destination(s, settings, former))
        return 0;
    (void)unit_setting(settings->path, "OPTIONS", options);
    name_turn(former, name);
    snprintf(text, sizeof(text), "SOURCE=%s\nDEST=%s\nOPTIONS=%s%s\n", s->mountpoint, former,
             options, standalone_has_word(options, "--take-turns") ? "" : " --take-turns");
    if (machine_save_text(machine_config_path(conf, "mirror-%s.conf", name), text, 0644, s->why) <
        0)
        return -EIO;
    snprintf(unit, sizeof(unit), "vstack-mirror@%s.timer", name);
    if (unit_control("enable", "--now", unit, s->why) < 0)
        return -EIO;
    *strrchr(unit, '.') = '\0';
    return unit_control("start", "--no-block", unit, s->why);
}

/* End the instances of the other disks; with `only`, just that of this disk, which stays known. */
static int end_turns(struct standalone *s, const char *only)
{
    char path[MACHINE_PATH_BYTES], destination[UNIT_VALUE_BYTES];
    glob_t found;
    int r = 0;

    if (glob(machine_config_path(path, TURN_TIMERS), 0, NULL, &found) != 0)
        return 0;
    for (size_t i = 0; r == 0 && i < found.gl_pathc; i++) {
        const char *timer = strrchr(found.gl_pathv[i], '/') + 1, *name = strchr(timer, '@') + 1;

        machine_config_path(path, "mirror-%.*s.conf", (int)(strrchr(name, '.') - name), name);
        (void)unit_setting(path, "DEST", destination);
        if (only != NULL && strcmp(only, destination) != 0)
            continue;
        r = unit_control("disable", "--now", timer, s->why);
        if (r == 0 && only == NULL)
            (void)standalone_run(s, "vstackfs", "mirror", "--forget", "--", s->mountpoint,
                                 destination);
    }
    globfree(&found);
    return r;
}

static int end_mirror(struct standalone *s, const struct own_file *settings)
{
    if (unit_control("disable", "--now", MIRROR_TIMER, s->why) < 0 ||
        unit_control("stop", NULL, MIRROR_SERVICE, s->why) < 0 || end_turns(s, NULL) < 0)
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
    char ignored[VS_WHY_BYTES], key_file[DISK_PATH_BYTES];
    const char *argv[] = { "vstackfs",        "mirror", "--dry-run", "--json", s->mountpoint,
                           s->answers.mirror, NULL,     key_file,    NULL };

    if (mirror_encrypts(s) && library_find_key_file(s, key_file))
        argv[6] = "--key-file";
    if (program_run(argv, NULL, NULL, s->why) == 0)
        return 0;
    (void)program_run_json(argv, &report, ignored);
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
    if (r == 0 && s->adds_turn)
        r = keep_former_in_turn(s, &files[SETTINGS]);
    else if (r == 0)
        forget_former_mirror(s, &files[SETTINGS]);
    if (r == 0)
        r = end_turns(s, s->answers.mirror);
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
