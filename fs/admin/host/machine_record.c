/* machine_record: reads the settings in /etc/vstack, and the timers of the mirrors. */
#include "fs/admin/host/machine_record.h"
#include "common/base/cleanup.h"
#include "common/os/text_file.h"
#include "fs/admin/host/own_mark.h"
#include "fs/admin/host/share_record.h"
#include "fs/admin/host/unit_options.h"
#include "fs/admin/host/units.h"
#include "fs/admin/support/command.h"
#include "fs/mount/report/move_record.h"
#include "fs/mount/start/path.h"
#include "fs/web/users.h"
#include <glob.h>
#include <stdio.h>
#include <string.h>

#define PLAIN_LETTERS CLUSTER_ID_LETTERS "/._+-:=,%@[]"
#define CALENDAR_KEY  "OnCalendar="

bool machine_record_is_plain(const char *word)
{
    return word[strspn(word, PLAIN_LETTERS)] == '\0' && strstr(word, "://") == NULL;
}

bool machine_is_unconfigured(void)
{
    char conf[MACHINE_PATH_BYTES], options[UNIT_VALUE_BYTES];

    if (access(machine_config_path(conf, "setup.conf"), F_OK) == 0)
        return false;
    (void)unit_setting(machine_config_path(conf, "mount.conf"), "OPTIONS", options);
    return options[0] == '\0';
}

static void copy_setting(struct vs_json *j, const char *name, const char *conf, const char *key)
{
    char value[UNIT_VALUE_BYTES];

    if (unit_setting(conf, key, value))
        vs_json_set_text(j, name, value);
}

/* ---- the options of the mount ---- */

/* A URL or a command may contain a token, so only its option is named. */
static void option_add(void *list, const char *name, const char *value)
{
    const bool is_command = strcmp(name, "--alert-command") == 0;
    struct vs_json *j = vs_json_object();

    vs_json_set_text(j, "name", name);
    if (value != NULL && (is_command || !machine_record_is_plain(value)))
        vs_json_set_bool(j, "omitted", true);
    else if (value != NULL)
        vs_json_set_text(j, "value", value);
    vs_json_add(list, j);
}

struct vs_json *machine_record_options(const struct vs_json *record)
{
    struct vs_json *list = vs_json_array();

    for (const struct vs_json *option = vs_json_first(vs_json_get(record, "options"));
         option != NULL; option = vs_json_next(option)) {
        const char *name = vs_json_get_text(option, "name");
        const char *value = vs_json_get_text(option, "value");
        char words[UNIT_VALUE_BYTES], why[VS_WHY_BYTES];
        struct vs_json *unusable;
        bool is_usable;

        if (name == NULL || name[0] != '-' || !machine_record_is_plain(name))
            continue;
        if (value == NULL)
            value = "";
        is_usable = vs_json_get(option, "omitted") == NULL && machine_record_is_plain(value) &&
                    snprintf(words, sizeof(words), "%s %s", name, value) < (int)sizeof(words);
        if (is_usable && unit_options_each(words, why, option_add, list) == 0)
            continue;
        unusable = vs_json_object();
        vs_json_set_text(unusable, "name", name);
        vs_json_set_bool(unusable, "omitted", true);
        vs_json_add(list, unusable);
    }
    return list;
}

/* ---- the mirrors ---- */

/* The last line in the drop-ins counts, as for systemd. */
static void calendar_add(struct vs_json *mirror, const char *name)
{
    char pattern[MACHINE_PATH_BYTES], calendar[UNIT_VALUE_BYTES] = "";
    glob_t found;

    machine_config_path(pattern, UNIT_DIR "/vstack-mirror@%s.timer.d/*.conf", name);
    if (glob(pattern, 0, NULL, &found) != 0)
        return;
    for (size_t i = 0; i < found.gl_pathc; i++) {
        VS_AUTO_FREE char *text = NULL;
        char *rest, *line;
        size_t len;

        if (text_file_load(found.gl_pathv[i], UNIT_CONF_BYTES_MAX, &text, &len) < 0)
            continue;
        for (rest = text; (line = strtok_r(NULL, "\r\n", &rest)) != NULL;)
            if (strncmp(line, CALENDAR_KEY, strlen(CALENDAR_KEY)) == 0)
                snprintf(calendar, sizeof(calendar), "%s", line + strlen(CALENDAR_KEY));
    }
    globfree(&found);
    if (calendar[0] != '\0')
        vs_json_set_text(mirror, "calendar", calendar);
}

static struct vs_json *mirrors_list(void)
{
    char pattern[MACHINE_PATH_BYTES], conf[MACHINE_PATH_BYTES];
    struct vs_json *list = vs_json_array();
    glob_t enabled;

    machine_config_path(pattern, UNIT_DIR "/timers.target.wants/vstack-mirror@*.timer");
    if (glob(pattern, 0, NULL, &enabled) != 0)
        return list;
    for (size_t i = 0; i < enabled.gl_pathc; i++) {
        char *name = strrchr(enabled.gl_pathv[i], '@') + 1;
        struct vs_json *j = vs_json_object();

        *strrchr(name, '.') = '\0';
        machine_config_path(conf, "mirror-%s.conf", name);
        vs_json_set_text(j, "name", name);
        copy_setting(j, "source", conf, "SOURCE");
        copy_setting(j, "dest", conf, "DEST");
        copy_setting(j, "options", conf, "OPTIONS");
        calendar_add(j, name);
        vs_json_add(list, j);
    }
    globfree(&enabled);
    return list;
}

/* ---- the move ---- */

/* The progress is left out, because each change of the record is a write to the disks. */
static void move_add(struct vs_json *record, const char *data)
{
    struct vs_json *move = NULL, *lasting;

    if (move_record_load(data, &move) == -ENOENT)
        return;
    lasting = vs_json_object();
    move_record_copy_member(lasting, move, "sources");
    move_record_copy_accounts(lasting, move);
    vs_json_set(record, "move", lasting);
    vs_json_free(move);
}

int machine_record_restore_move(const struct vs_buf *text, const char *data)
{
    CLI_AUTO_JSON struct vs_json *present = NULL, *record = NULL;
    CLI_AUTO_JSON struct vs_json *restored = vs_json_object();
    const struct vs_json *move;

    if (move_record_load(data, &present) != -ENOENT || text->len == 0)
        return 0;
    (void)vs_json_parse((const char *)text->data, text->len, &record); /* It may be anything. */
    move = vs_json_get(record, "move");
    if (move == NULL)
        return 0;
    move_record_copy_member(restored, move, "sources");
    /* The files have the ids of the machine on which the move was planned. */
    move_record_copy_accounts(restored, move_record_has_accounts(move) ? move : record);
    return move_record_save(data, restored);
}

/* ---- the record ---- */

/* Setup writes an unedited file itself, as its version then has it. */
static void share_add(struct vs_json *record)
{
    VS_AUTO_FREE char *text = NULL;
    char path[MACHINE_PATH_BYTES];
    size_t len;

    machine_config_path(path, SHARE_FILE);
    if (text_file_load(path, SHARE_FILE_BYTES_MAX, &text, &len) == 0 && own_mark_skip(text) == NULL)
        vs_json_set(record, "share_sections", share_record_make(text));
}

static struct vs_json *users_list(const char *path)
{
    struct vs_json *list = vs_json_array();
    char why[VS_WHY_BYTES];
    struct users users;

    if (users_load(path, &users, why) == 0)
        for (size_t i = 0; i < users.count; i++)
            vs_json_add(list, user_json(&users.v[i]));
    users_close(&users);
    return list;
}

struct vs_json *machine_record_make(const char *data)
{
    char conf[MACHINE_PATH_BYTES], value[UNIT_VALUE_BYTES], users[USERS_PATH_BYTES];
    char why[VS_WHY_BYTES];
    struct vs_json *j, *options;

    machine_config_path(conf, "mount.conf");
    if (!unit_setting(conf, "DATA", value) || !data_path_same(value, data))
        return NULL;
    options = vs_json_array();
    if (unit_options_read(value, why, option_add, options) < 0) {
        vs_json_free(options);
        return NULL;
    }
    if (!unit_has_option("web-users", users, sizeof(users)))
        users_default_path(users);
    j = vs_json_object();
    copy_setting(j, "mountpoint", conf, "MOUNTPOINT");
    copy_setting(j, "setup_added", conf, "SETUP_ADDED");
    vs_json_set(j, "options", options);
    machine_config_path(conf, "setup.conf");
    copy_setting(j, "user", conf, "USER");
    copy_setting(j, "share", conf, "SHARE");
    copy_setting(j, "mirror", conf, "MIRROR");
    copy_setting(j, "mirror_hour", conf, "MIRROR_HOUR");
    vs_json_set(j, "mirrors", mirrors_list());
    vs_json_set(j, "web_users", users_list(users));
    account_list_add(j);
    share_add(j);
    move_add(j, data);
    return j;
}
