/* step_former: gives a new machine the settings of the one whose library `recover` has rebuilt
 * (fs/admin/host/machine_record.h).
 *
 * The record comes from the disks, so each value is checked, and the plan shows it. Nothing that
 * this machine has already is replaced. What cannot be applied is named in the plan. */
#include "common/base/cleanup.h"
#include "common/base/rand.h"
#include "common/os/dir.h"
#include "common/os/mount_table.h"
#include "common/os/text_file.h"
#include "fs/admin/host/machine_record.h"
#include "fs/admin/standalone/impl.h"
#include "fs/web/users.h"
#include <fcntl.h>
#include <libgen.h>
#include <pwd.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#define LINE_LETTERS  CLUSTER_ID_LETTERS " /._+-:=,*~"
#define HOURS_PER_DAY 24

#define FOR_EACH(item, s, list)                                                                    \
    for (const struct vs_json *(item) = vs_json_first(vs_json_get((s)->former, list));             \
         (item) != NULL; (item) = vs_json_next(item))

static const char *record_path(const struct standalone *s, char ret[MACHINE_PATH_BYTES])
{
    snprintf(ret, MACHINE_PATH_BYTES, "%s/" MACHINE_RECORD_FILE, s->data);
    return ret;
}

const char *former_text(const struct vs_json *j, const char *name)
{
    const char *text = vs_json_get_text(j, name);

    return text != NULL ? text : "";
}

/* Return the member if it consists of these letters and fits any answer, and otherwise "". */
static const char *checked_text(const struct vs_json *j, const char *name, const char *letters)
{
    const char *text = former_text(j, name);

    return text[strspn(text, letters)] == '\0' && strlen(text) < DISK_PATH_BYTES ? text : "";
}

const char *former_word(const struct vs_json *j, const char *name)
{
    const char *word = checked_text(j, name, CLUSTER_ID_LETTERS "._-");

    return word[0] != '-' && strlen(word) < USER_NAME_BYTES ? word : "";
}

static const char *path_of(const struct vs_json *j, const char *name)
{
    const char *path = checked_text(j, name, CLUSTER_ID_LETTERS "/._+-");

    return path[0] == '/' ? path : "";
}

/* ---- the options of the mount ---- */

static bool is_option(const struct vs_json *option, const char *name)
{
    return strcmp(former_text(option, "name"), name) == 0;
}

/* The library records its disks, and setup asks for the key and the address of the alerts. */
static bool is_chosen_again(const struct vs_json *option)
{
    static const char *const names[] = { "--disk",   "--endpoint", "--credentials",
                                         "--region", "--size",     "--encrypt",
                                         "--data",   "--key-file", "--alert-url-file" };

    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++)
        if (is_option(option, names[i]))
            return true;
    return false;
}

static bool is_usable(const struct vs_json *option)
{
    const char *value = former_text(option, "value");
    char users[MACHINE_PATH_BYTES], page[MACHINE_PATH_BYTES];
    const bool is_made_by_setup = strcmp(value, machine_config_path(users, "web-users")) == 0 ||
                                  strcmp(value, machine_config_path(page, "page")) == 0;

    if (vs_json_get(option, "omitted") != NULL)
        return false;
    return value[0] != '/' || is_made_by_setup || access(value, F_OK) == 0;
}

static bool is_web_option(const struct vs_json *option)
{
    return strncmp(former_text(option, "name"), "--web", strlen("--web")) == 0;
}

/* Without its certificate or its users, the page would be less protected than before. An omitted
 * list after -o may have named them. */
static bool is_restored(const struct standalone *s, const struct vs_json *option)
{
    if (is_chosen_again(option) || !is_usable(option))
        return false;
    if (!is_web_option(option))
        return true;
    FOR_EACH (other, s, "options")
        if ((is_web_option(other) || is_option(other, "-o")) && !is_usable(other))
            return false;
    return true;
}

static void append(char words[UNIT_VALUE_BYTES], const char *word)
{
    const size_t len = strlen(words);

    if (word[0] != '\0')
        snprintf(words + len, UNIT_VALUE_BYTES - len, "%s%s", len > 0 ? " " : "", word);
}

/* Return whether setup has to add this option again, which it had added on the former machine. One
 * that the user has removed stays removed. */
static bool is_due_again(const struct standalone *s, const char *bare_name)
{
    FOR_EACH (option, s, "options") {
        const char *name = former_text(option, "name");

        if (strcmp(name + strspn(name, "-"), bare_name) == 0)
            return !is_restored(s, option);
    }
    return false;
}

static void options_adopt(struct standalone *s)
{
    char added[DISK_PATH_BYTES], *rest = added;
    const char *name;

    FOR_EACH (option, s, "options") {
        if (!is_restored(s, option))
            continue;
        append(s->former_options, former_text(option, "name"));
        append(s->former_options, former_text(option, "value"));
    }
    snprintf(added, sizeof(added), "%s",
             checked_text(s->former, "setup_added", CLUSTER_ID_LETTERS " "));
    while ((name = strtok_r(NULL, " ", &rest)) != NULL)
        if (!is_due_again(s, name))
            append(s->former_added, name);
}

/* ---- the answers ---- */

static void answers_adopt(struct standalone *s)
{
    const char *mountpoint = path_of(s->former, "mountpoint");
    const char *mirror = path_of(s->former, "mirror"),
               *hour = former_word(s->former, "mirror_hour");
    const bool has_own_mountpoint = s->args->rest_count > 0 || s->args->mount != NULL;
    struct answers *a = &s->answers;

    if (mountpoint[0] != '\0' && !has_own_mountpoint)
        snprintf(s->mountpoint, sizeof(s->mountpoint), "%s", mountpoint);
    snprintf(a->user, sizeof(a->user), "%s", former_word(s->former, "user"));
    snprintf(a->share, sizeof(a->share), "%s", former_word(s->former, "share"));
    if (hour[0] != '\0')
        a->mirror_hour = (unsigned)(strtoul(hour, NULL, 10) % HOURS_PER_DAY);
    /* An empty directory may be the mount point of a missing disk. */
    s->has_former_mirror = mirror[0] != '\0' && vs_dir_is_empty(AT_FDCWD, mirror) == 0;
    if (s->has_former_mirror)
        snprintf(a->mirror, sizeof(a->mirror), "%s", mirror);
}

void former_load(struct standalone *s)
{
    VS_AUTO_FREE char *text = NULL;
    char path[MACHINE_PATH_BYTES], options[UNIT_VALUE_BYTES];
    size_t len;

    if (!s->has_library ||
        text_file_load(record_path(s, path), MACHINE_RECORD_BYTES_MAX, &text, &len) < 0)
        return;
    if (vs_json_parse(text, len, &s->former) < 0)
        return;
    vs_json_set(s->former, "options", machine_record_options(s->former));
    (void)unit_setting(s->mount_conf, "OPTIONS", options);
    if (options[0] == '\0')
        options_adopt(s);
    if (access(machine_config_path(path, "setup.conf"), F_OK) < 0)
        answers_adopt(s);
}

/* ---- the mirrors ---- */

/* The mirror of setup has its own step, and only the user's edits are restored here. */
static bool is_mirror_of_setup(const struct standalone *s, const struct vs_json *mirror)
{
    return strcmp(former_text(mirror, "name"), "main") == 0 &&
           former_text(s->former, "mirror")[0] != '\0';
}

static bool takes_turns(const struct vs_json *mirror)
{
    return standalone_has_word(former_text(mirror, "options"), "--take-turns");
}

static bool is_absent_turn(const struct vs_json *mirror)
{
    return takes_turns(mirror) && !mount_table_fstab_has(path_of(mirror, "dest"));
}

/* The disks that are connected get the first mount points, whichever they had before. */
static bool is_run_by_setup_now(const struct standalone *s, const struct vs_json *mirror)
{
    return !is_mirror_of_setup(s, mirror) && takes_turns(mirror) &&
           strcmp(path_of(mirror, "dest"), s->answers.mirror) == 0;
}

static bool is_mirror_usable(const struct standalone *s, const struct vs_json *mirror)
{
    const char *options = former_text(mirror, "options");

    if (is_absent_turn(mirror) || is_run_by_setup_now(s, mirror))
        return false;
    if (is_mirror_of_setup(s, mirror) && strcmp(path_of(mirror, "dest"), s->answers.mirror) != 0)
        return false;
    return former_word(mirror, "name")[0] != '\0' && path_of(mirror, "source")[0] != '\0' &&
           path_of(mirror, "dest")[0] != '\0' &&
           strcmp(checked_text(mirror, "options", LINE_LETTERS), options) == 0;
}

static int file_create(struct standalone *s, char path[MACHINE_PATH_BYTES], const char *text)
{
    char parent[MACHINE_PATH_BYTES];

    if (access(path, F_OK) == 0)
        return 0;
    memcpy(parent, path, sizeof(parent));
    (void)mkdir(dirname(parent), 0755); /* Saving reports an error. */
    return machine_save_text(path, text, 0644, s->why);
}

static int mirror_write(struct standalone *s, const struct vs_json *mirror)
{
    const char *name = former_word(mirror, "name"), *source = path_of(mirror, "source");
    const char *options = former_text(mirror, "options");
    const char *calendar = checked_text(mirror, "calendar", LINE_LETTERS);
    const bool is_of_setup = is_mirror_of_setup(s, mirror);
    char path[MACHINE_PATH_BYTES], text[4 * DISK_PATH_BYTES], usual[STANDALONE_WORD_BYTES];
    int r = 0;

    snprintf(text, sizeof(text), "SOURCE=%s\nDEST=%s\nOPTIONS=%s\n", source,
             path_of(mirror, "dest"), options);
    machine_config_path(path, "mirror-%s.conf", name);
    if (!is_of_setup || !mirror_options_are_own(options) ||
        strcmp(source, path_of(s->former, "mountpoint")) != 0)
        r = file_create(s, path, text);
    snprintf(usual, sizeof(usual), "*-*-* %02lu:00",
             strtoul(former_word(s->former, "mirror_hour"), NULL, 10));
    if (r < 0 || calendar[0] == '\0' || (is_of_setup && strcmp(calendar, usual) == 0))
        return r;
    snprintf(text, sizeof(text), "[Timer]\nOnCalendar=\nOnCalendar=%s\n", calendar);
    machine_config_path(path, UNIT_DIR "/vstack-mirror@%s.timer.d/vstack.conf", name);
    return file_create(s, path, text);
}

/* ---- the users of the page ---- */

/* Without its Unix user, a user would get the permissions of the web server. */
static bool is_user_usable(const struct standalone *s, const struct vs_json *user)
{
    const char *unix_user = former_text(user, "unix_user");

    return user_role_parse(former_text(user, "role")) != 0 &&
           (unix_user[0] == '\0' || getpwnam(unix_user) != NULL ||
            accounts_restore_user(s, unix_user));
}

/* A person comes back by the grants (step_people.c). As a plain user, it would see all folders. */
static bool is_person(const struct vs_json *user)
{
    return vs_json_get(user, "person") != NULL;
}

static int users_add(struct users *users, void *arg, char why[VS_WHY_BYTES])
{
    const struct standalone *s = arg;
    int r = 0;

    FOR_EACH (user, s, "web_users") {
        const char *name = former_text(user, "name"), *unix_user = former_text(user, "unix_user");
        char password[VS_ID_TEXT_BYTES]; /* Nobody gets to know it. */
        struct vs_id secret;

        if (r < 0 || is_person(user) || !is_user_usable(s, user))
            continue;
        vs_rand_system(&secret, sizeof(secret));
        vs_id_to_text(&secret, password);
        if (users_find(users, name) == NULL)
            r = users_set(users, name, user_role_parse(former_text(user, "role")), password, why);
        if (r == 0 && unix_user[0] != '\0' && users_find(users, name)->unix_user[0] == '\0')
            r = users_set_unix_user(users, name, unix_user, why);
    }
    return r;
}

/* ---- the step ---- */

static bool former_differs(const struct standalone *s)
{
    return s->former != NULL;
}

static void print_item(const char *kind, const char *name, const char *remark)
{
    standalone_print_line("former", "%s %s%s", kind, name, remark);
}

static void mirror_print_plan(const struct standalone *s, const struct vs_json *mirror,
                              const char *missing)
{
    const bool is_back = is_mirror_usable(s, mirror);

    if (is_absent_turn(mirror))
        print_item("mirror", "disk is absent",
                   "; connect it, and run setup again to let it take turns");
    else if (!is_run_by_setup_now(s, mirror) && (!is_mirror_of_setup(s, mirror) || !is_back))
        print_item("mirror to", former_text(mirror, "dest"), is_back ? "" : missing);
}

static void former_print_plan(const struct standalone *s)
{
    const char *missing = " is not restored; add it by hand";

    if (s->former_options[0] != '\0')
        print_item("options", s->former_options, "");
    FOR_EACH (option, s, "options")
        if (!is_chosen_again(option) && !is_restored(s, option))
            print_item("option", former_text(option, "name"), missing);
    FOR_EACH (mirror, s, "mirrors")
        mirror_print_plan(s, mirror, missing);
    former_share_print_plan(s);
    FOR_EACH (user, s, "web_users")
        if (!is_person(user) && strcmp(former_text(user, "name"), s->answers.user) != 0)
            print_item("web user", former_text(user, "name"),
                       is_user_usable(s, user)
                           ? ", who needs a new password: vstackfs web-user add"
                           : " is not restored, because its Unix user is missing");
}

static int former_prepare(struct standalone *s)
{
    char users[MACHINE_PATH_BYTES];
    int r = former_share_restore(s);

    FOR_EACH (mirror, s, "mirrors")
        if (r == 0 && is_mirror_usable(s, mirror))
            r = mirror_write(s, mirror);
    if (r == 0 && vs_json_count(vs_json_get(s->former, "web_users")) > 0)
        r = users_change(machine_config_path(users, "web-users"), s->why, users_add, s);
    return r;
}

static int former_apply(struct standalone *s)
{
    char timer[UNIT_NAME_BYTES + USER_NAME_BYTES], path[MACHINE_PATH_BYTES];
    int r;

    FOR_EACH (mirror, s, "mirrors") {
        if (is_mirror_of_setup(s, mirror) || !is_mirror_usable(s, mirror))
            continue;
        snprintf(timer, sizeof(timer), "vstack-mirror@%s.timer", former_word(mirror, "name"));
        if (unit_control("enable", "--now", timer, s->why) < 0)
            return -EIO;
    }
    r = text_file_remove(record_path(s, path));
    if (r < 0 && r != -ENOENT)
        return standalone_fail(s, "cannot remove %.300s: %s", path, vs_err_text(r));
    s->outcome = "settings are restored";
    return 0;
}

const struct step step_former = { .name = "former",
                                  .differs = former_differs,
                                  .print_plan = former_print_plan,
                                  .prepare = former_prepare,
                                  .apply = former_apply };
