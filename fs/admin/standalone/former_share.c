/* former_share: writes the share's file as the user had edited it on the former machine
 * (fs/admin/host/share_record.h). Only shares within the library are restored. */
#include "common/base/cleanup.h"
#include "common/os/mount_table.h"
#include "fs/admin/standalone/impl.h"
#include <stdio.h>
#include <string.h>

#define NAME_LETTERS CLUSTER_ID_LETTERS "._- $"

#define FOR_EACH(item, parent, list)                                                               \
    for (const struct vs_json *(item) = vs_json_first(vs_json_get(parent, list)); (item) != NULL;  \
         (item) = vs_json_next(item))

static bool is_due(const struct standalone *s)
{
    char path[MACHINE_PATH_BYTES];

    return vs_json_is_array(vs_json_get(s->former, "share_sections")) &&
           s->answers.share[0] != '\0' && access(machine_config_path(path, SHARE_FILE), F_OK) < 0;
}

static bool is_restorable(const struct standalone *s, const struct vs_json *setting)
{
    const char *name = former_text(setting, "name"), *value = vs_json_get_text(setting, "value");
    const char *top = former_text(s->former, "mountpoint"), *path;

    if (value == NULL || !share_setting_is_harmless(name, value))
        return false;
    path = share_setting_path(name, value);
    return path == NULL || (top[0] == '/' && top[1] != '\0' && mount_table_is_below(path, top));
}

static bool is_own_share(const struct standalone *s, const struct vs_json *section)
{
    return strcasecmp(former_text(section, "name"), former_text(s->former, "share")) == 0;
}

/* Samba would merge it with a section of the same name. */
static bool is_name_usable(const char *name)
{
    char heading[2 * STANDALONE_WORD_BYTES], why[VS_WHY_BYTES];
    VS_AUTO_FREE char *config = NULL;

    if (name[0] == '\0' || name[strspn(name, NAME_LETTERS)] != '\0' ||
        strlen(name) >= STANDALONE_WORD_BYTES)
        return false;
    if (strcasecmp(name, "global") == 0 || strcasecmp(name, "homes") == 0)
        return false;
    if (program_run(PROGRAM_ARGV("testparm", "-s", SAMBA_CONF), NULL, &config, why) < 0)
        return true; /* Samba is not installed yet. */
    snprintf(heading, sizeof(heading), "\n[%s]", name);
    return strcasestr(config, heading) == NULL;
}

static bool is_section_restorable(const struct standalone *s, const struct vs_json *section)
{
    const char *name = former_text(section, "name");
    bool has_path = false;

    FOR_EACH (setting, section, "settings")
        if (strcmp(former_text(setting, "name"), "path") == 0)
            has_path = is_restorable(s, setting);
    if (is_own_share(s, section))
        return has_path;
    return has_path && strcasecmp(name, s->answers.share) != 0 && is_name_usable(name);
}

void former_share_print_plan(const struct standalone *s)
{
    if (!is_due(s))
        return;
    standalone_print_line("former", "your edits of the share");
    FOR_EACH (section, s->former, "share_sections") {
        const char *name = former_text(section, "name");

        if (!is_section_restorable(s, section)) {
            standalone_print_line("former", "[%s] is not restored; add it by hand", name);
            continue;
        }
        if (!is_own_share(s, section))
            standalone_print_line("former", "share %s", name);
        FOR_EACH (setting, section, "settings")
            if (!is_restorable(s, setting))
                standalone_print_line("former", "'%s' of [%s] is not restored; add it by hand",
                                      former_text(setting, "name"), name);
    }
}

/* The library may have another mount point now. */
static void write_setting(const struct standalone *s, const struct vs_json *setting, FILE *out)
{
    const char *name = former_text(setting, "name"), *value = former_text(setting, "value");
    const char *path = share_setting_path(name, value);

    if (path == NULL)
        fprintf(out, "    %s = %s\n", name, value);
    else
        fprintf(out, "    %s = %.*s%s%s\n", name, (int)(path - value), value, s->mountpoint,
                path + strlen(former_text(s->former, "mountpoint")));
}

int former_share_restore(struct standalone *s)
{
    VS_AUTO_FREE char *text = NULL;
    char path[MACHINE_PATH_BYTES];
    size_t len;
    FILE *out;

    if (!is_due(s))
        return 0;
    out = open_memstream(&text, &len);
    if (out == NULL)
        return standalone_fail(s, "out of memory");
    fputs("# Your edited share, restored by vstackfs setup, which keeps this file.\n", out);
    FOR_EACH (section, s->former, "share_sections") {
        if (!is_section_restorable(s, section))
            continue;
        fprintf(out, "[%s]\n",
                is_own_share(s, section) ? s->answers.share : former_text(section, "name"));
        FOR_EACH (setting, section, "settings")
            if (is_restorable(s, setting))
                write_setting(s, setting, out);
    }
    if (fclose(out) != 0)
        return standalone_fail(s, "out of memory");
    return machine_save_text(machine_config_path(path, SHARE_FILE), text, 0644, s->why);
}
