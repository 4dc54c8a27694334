/* share_record: reads the syntax of smb.conf(5). */
#include "fs/admin/host/share_record.h"
#include "common/cluster/file.h"
#include <ctype.h>
#include <string.h>

#define BLANKS       " \t\r"
#define PATH_LETTERS CLUSTER_ID_LETTERS "/._+- "

/* without blanks, which Samba ignores in a name */
static const char harmless_names[] =
    " accessbasedshareenum allowhosts available browsable browseable casesensitive comment"
    " createmask createmode deletevetofiles denyhosts directorymask directorymode easupport"
    " forcecreatemode forcedirectorymode guestok guestonly hidedotfiles hidefiles hideunreadable"
    " hostsallow hostsdeny inheritacls inheritowner inheritpermissions invalidusers level2oplocks"
    " maparchive maxconnections ntaclsupport oplocks public readlist readonly rootpreexecclose"
    " serversmbencrypt smbencrypt storedosattributes strictsync validusers vetofiles writable"
    " writeable writelist writeok ";

static bool is_name(const char *name, const char *bare)
{
    for (; *name != '\0'; name++)
        if (*name != ' ' && *name != *bare++)
            return false;
    return *bare == '\0';
}

static bool is_listed(const char *name)
{
    char word[64] = " ";
    size_t len = 1;

    for (; *name != '\0' && len < sizeof(word) - 2; name++)
        if (*name != ' ')
            word[len++] = *name;
    word[len] = ' ';
    return strstr(harmless_names, word) != NULL;
}

static bool consists_of(const char *text, const char *letters)
{
    return text[strspn(text, letters)] == '\0';
}

static bool has_prefix(const char *text, const char *prefix)
{
    return strncmp(text, prefix, strlen(prefix)) == 0;
}

/* A backslash at the end would join the next line. */
static bool is_one_line(const char *value)
{
    for (const char *c = value; *c != '\0'; c++)
        if ((iscntrl((unsigned char)*c) && *c != '\t') || (*c == '\\' && c[1] == '\0'))
            return false;
    return true;
}

const char *share_setting_path(const char *name, const char *value)
{
    if (is_name(name, "path") || is_name(name, "shadow:mountpoint"))
        return value;
    if (is_name(name, "rootpreexec") && has_prefix(value, SHARE_CHECK_COMMAND))
        return value + strlen(SHARE_CHECK_COMMAND);
    return NULL;
}

bool share_setting_is_harmless(const char *name, const char *value)
{
    const char *path = share_setting_path(name, value);

    if (!consists_of(name, CLUSTER_ID_LETTERS " :_") || !is_one_line(value))
        return false;
    if (path != NULL && path != value) /* A shell gets it. */
        return consists_of(path, PATH_LETTERS) && strchr(path, ' ') == NULL;
    if (path != NULL)
        return strchr(path, '%') == NULL && strstr(path, "/..") == NULL;
    if (is_name(name, "vfsobjects"))
        return consists_of(value, CLUSTER_ID_LETTERS " _");
    if (is_name(name, "forceuser") || is_name(name, "forcegroup"))
        return consists_of(value, CLUSTER_ID_LETTERS "_") && strcasecmp(value, "root") != 0;
    if (has_prefix(name, "shadow:"))
        return value[0] != '/' && strstr(value, "..") == NULL;
    return is_listed(name) || has_prefix(name, "fruit:");
}

static char *trim(char *text)
{
    char *end = text + strlen(text);

    while (end > text && strchr(BLANKS, end[-1]) != NULL)
        *--end = '\0';
    return text + strspn(text, BLANKS);
}

static void add_setting(struct vs_json *settings, char *line)
{
    char *value = line, *name = trim(strsep(&value, "="));
    struct vs_json *j;

    if (value == NULL)
        return;
    value = trim(value);
    for (char *c = name; *c != '\0'; c++)
        *c = (char)tolower((unsigned char)*c);
    j = vs_json_object();
    vs_json_set_text(j, "name", name);
    if (share_setting_is_harmless(name, value))
        vs_json_set_text(j, "value", value);
    else
        vs_json_set_bool(j, "omitted", true);
    vs_json_add(settings, j);
}

static void add_section(struct vs_json *sections, const char *name, struct vs_json *settings)
{
    struct vs_json *j;

    if (settings == NULL)
        return;
    j = vs_json_object();
    vs_json_set_text(j, "name", name);
    vs_json_set(j, "settings", settings);
    vs_json_add(sections, j);
}

struct vs_json *share_record_make(char *text)
{
    struct vs_json *sections = vs_json_array(), *settings = NULL;
    const char *section = "";
    char *line;

    for (char *joint = text; (joint = strstr(joint, "\\\n")) != NULL;)
        memset(joint, ' ', 2);
    while ((line = strsep(&text, "\n")) != NULL) {
        line = trim(line);
        if (line[0] == '[') {
            add_section(sections, section, settings);
            line[strcspn(line, "]")] = '\0';
            section = trim(line + 1);
            settings = vs_json_array();
        } else if (settings != NULL && line[0] != '#' && line[0] != ';') {
            add_setting(settings, line);
        }
    }
    add_section(sections, section, settings);
    return sections;
}
