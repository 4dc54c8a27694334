/* shares: the file with one Samba share for each granted folder. A share serves the mount's view of
 * its folder, so it follows a rename. It keeps its name then, because computers have mapped it. */
#include "common/base/cleanup.h"
#include "common/os/text_file.h"
#include "fs/admin/host/machine_record.h"
#include "fs/admin/host/program.h"
#include "fs/admin/host/samba.h"
#include "fs/admin/host/units.h"
#include "fs/admin/people/impl.h"
#include "fs/mount/inode/view_names.h"
#include <inttypes.h>
#include <string.h>

#define HEADING         "# vstackfs user rewrites this file from the grants; do not edit it.\n"
#define TOP_NAME        "Library"
#define NAME_LIST_BYTES (USERS_MAX * GRANT_NAME_BYTES + 1)

/* Samba would accept a person's new password while the former one still opens the web interface.
 * It runs this check for each change over the network, but not for those of `vstackfs user`. */
#define PASSWORD_CHECK_KEY "check password script"
#define PASSWORD_CHECK_TEXT                                                                        \
    "[global]\n    " PASSWORD_CHECK_KEY " = cat >/dev/null; "                                      \
    "! id -Gn \"$SAMBA_CPS_ACCOUNT_NAME\" | grep -qw " MACHINE_PEOPLE_GROUP "\n"

/* Returns NULL if there is none. */
static char *load_file(void)
{
    char path[MACHINE_PATH_BYTES], *text = NULL;
    size_t len;

    (void)text_file_load(machine_config_path(path, PEOPLE_SHARES_FILE), MACHINE_FILE_BYTES_MAX,
                         &text, &len);
    return text;
}

bool shares_find_name(const struct household *h, uint64_t folder, char ret[SHARE_NAME_BYTES])
{
    VS_AUTO_FREE char *text = load_file();
    char path[VIEW_PATH_BYTES];

    snprintf(path, sizeof(path), VIEW_FILES_FORMAT, h->mountpoint, folder);
    return text != NULL && share_name_find(text, path, ret);
}

static void list_people(const struct household *h, uint64_t folder, enum grant_access least,
                        char ret[NAME_LIST_BYTES])
{
    size_t len = 0;

    ret[0] = '\0';
    FOR_EACH_GRANT (g, h) {
        if (g->folder != folder || g->grant.access < least)
            continue;
        if (len + GRANT_NAME_BYTES < NAME_LIST_BYTES && account_find(g->grant.name).is_person)
            len += (size_t)snprintf(ret + len, NAME_LIST_BYTES - len, " %s", g->grant.name);
    }
}

static bool is_first_of_folder(const struct household *h, const struct folder_grant *grant)
{
    for (const struct folder_grant *g = h->grants.v; g != grant; g++)
        if (g->folder == grant->folder)
            return false;
    return true;
}

static const char *folder_name(const char *path)
{
    const char *slash = strrchr(path, '/');

    if (strcmp(path, ".") == 0)
        return TOP_NAME;
    return slash != NULL ? slash + 1 : path;
}

/* `taken` has all sections that Samba knows, and those that were written so far. */
static void print_share(const struct household *h, const struct folder_grant *g, const char *taken,
                        FILE *out)
{
    char name[SHARE_NAME_BYTES], path[VIEW_PATH_BYTES], snapshots[VIEW_PATH_BYTES];
    char users[NAME_LIST_BYTES], writers[NAME_LIST_BYTES];

    list_people(h, g->folder, GRANT_READ, users);
    list_people(h, g->folder, GRANT_WRITE, writers);
    if (users[0] == '\0')
        return;
    snprintf(path, sizeof(path), VIEW_FILES_FORMAT, h->mountpoint, g->folder);
    snprintf(snapshots, sizeof(snapshots), VIEW_SNAPSHOTS_FORMAT, h->mountpoint, g->folder);
    if (!shares_find_name(h, g->folder, name))
        share_name_choose(folder_name(g->path), taken, name);
    share_print(&(struct share){ name, path, snapshots, users, writers, samba_has_modules() }, out);
}

/* Drop the sections of the present file, so that a share that goes leaves its name to a new one. */
static void print_taken_names(const struct household *h, char *config, const char *present,
                              FILE *out)
{
    char name[SHARE_NAME_BYTES], *line;

    while ((line = strtok_r(NULL, "\n", &config)) != NULL)
        if (line[0] == '[' && (present == NULL || strstr(present, line) == NULL))
            fprintf(out, "%s\n", line);
    FOR_EACH_GRANT (g, h)
        if (shares_find_name(h, g->folder, name))
            fprintf(out, "[%s]\n", name);
}

static bool owner_checks_passwords(void)
{
    VS_AUTO_FREE char *text = NULL;
    size_t len;

    return text_file_load(SAMBA_CONF, MACHINE_FILE_BYTES_MAX, &text, &len) == 0 &&
           strcasestr(text, PASSWORD_CHECK_KEY) != NULL;
}

static int make_file(struct household *h, const char *present, char **ret)
{
    VS_AUTO_FREE char *config = NULL, *text = NULL;
    size_t len, start;
    bool has_failed = false;
    FILE *out;

    if (program_run(PROGRAM_ARGV("testparm", "-s", SAMBA_CONF), NULL, &config, h->why) < 0)
        return -EINVAL;
    out = open_memstream(&text, &len);
    if (out == NULL)
        return household_fail(h, "out of memory");
    print_taken_names(h, config, present, out);
    start = (size_t)ftell(out);
    fputs(HEADING, out);
    if (!owner_checks_passwords())
        fputs(PASSWORD_CHECK_TEXT, out);
    FOR_EACH_GRANT (g, h) {
        has_failed = has_failed || fflush(out) != 0;
        if (!has_failed && is_first_of_folder(h, g))
            print_share(h, g, text, out);
    }
    if (fclose(out) != 0 || has_failed)
        return household_fail(h, "out of memory");
    *ret = strdup(text + start);
    return *ret != NULL ? 0 : household_fail(h, "out of memory");
}

/* A machine that has never had people gets no file. */
static bool is_file_wanted(const struct household *h, const char *present)
{
    return samba_is_installed() && (present != NULL || h->grants.count > 0);
}

int shares_differ(struct household *h)
{
    VS_AUTO_FREE char *present = load_file(), *wanted = NULL;
    char path[MACHINE_PATH_BYTES];

    if (!is_file_wanted(h, present))
        return 0;
    if (present == NULL || !samba_includes(machine_config_path(path, PEOPLE_SHARES_FILE)))
        return 1;
    if (make_file(h, present, &wanted) < 0)
        return -EINVAL;
    return strcmp(present, wanted) != 0;
}

int shares_save(struct household *h)
{
    VS_AUTO_FREE char *present = load_file(), *wanted = NULL;
    char path[MACHINE_PATH_BYTES];

    if (!is_file_wanted(h, present))
        return 0;
    machine_config_path(path, PEOPLE_SHARES_FILE);
    if (make_file(h, present, &wanted) < 0 || machine_save_text(path, wanted, 0644, h->why) < 0)
        return -EIO;
    if (samba_include_file(path, h->why) < 0)
        return -EIO;
    return unit_control("try-reload-or-restart", NULL, "smbd", h->why);
}

int shares_find_unrestricted(struct household *h, char ret[SHARE_NAME_BYTES])
{
    VS_AUTO_FREE char *config = NULL;

    if (!samba_is_installed())
        return 0;
    if (program_run(PROGRAM_ARGV("testparm", "-s", SAMBA_CONF), NULL, &config, h->why) < 0)
        return -EINVAL;
    return share_find_unrestricted(config, ret);
}
