/* step_samba: the settings of the whole Samba server that the share needs. They have a file of
 * their own, so they also reach a machine whose share the user has edited.
 *
 * They affect the user's other shares, so each is left out where one of those may depend on it. */
#include "common/base/cleanup.h"
#include "common/os/text_file.h"
#include "fs/admin/standalone/impl.h"
#include <glob.h>
#include <stdio.h>
#include <string.h>

#define SERVER_FILE    "smb-server.conf"
#define GUESTS_SETTING "\tguest ok = Yes" /* as testparm prints it */

/* mount-examples/smb.conf explains these settings. */
#define NO_GUESTS_TEXT   "    map to guest = never\n"
#define NO_NFS_ACES_TEXT "    fruit:nfs_aces = no\n"
#define NO_HOMES_TEXT    "[homes]\n    available = no\n"

static bool file_has(const char *path, const char *wanted)
{
    VS_AUTO_FREE char *text = NULL;
    size_t len;

    return text_file_load(path, MACHINE_FILE_BYTES_MAX, &text, &len) == 0 &&
           strstr(text, wanted) != NULL;
}

int samba_include(struct standalone *s, const struct own_file *f)
{
    return own_file_save(f, s->why) < 0 ? -EINVAL : samba_include_file(f->path, s->why);
}

/* ---- what the user's shares need; `config` is the output of testparm ---- */

/* File managers make such shares, with `net usershare`. */
static bool has_guest_usershare(void)
{
    glob_t found = { 0 };
    bool has_guests = false;

    (void)glob("/var/lib/samba/usershares/*", 0, NULL, &found);
    for (size_t i = 0; i < found.gl_pathc; i++)
        has_guests = has_guests || file_has(found.gl_pathv[i], "\nguest_ok=y");
    globfree(&found);
    return has_guests;
}

/* A share that is restored from a former machine is not included yet. */
static bool has_guest_share(const char *config)
{
    char path[MACHINE_PATH_BYTES], why[VS_WHY_BYTES];
    VS_AUTO_FREE char *own = NULL;

    if (strstr(config, GUESTS_SETTING) != NULL || has_guest_usershare())
        return true;
    if (samba_includes(machine_config_path(path, SHARE_FILE)))
        return false;
    return program_run(PROGRAM_ARGV("testparm", "-s", path), NULL, &own, why) == 0 &&
           strstr(own, GUESTS_SETTING) != NULL;
}

/* Return whether Samba has an account that was not made for the library. */
static bool has_other_account(void)
{
    char share[MACHINE_PATH_BYTES], why[VS_WHY_BYTES], *rest, *line;
    const bool has_share = samba_includes(machine_config_path(share, SHARE_FILE));
    VS_AUTO_FREE char *accounts = NULL;

    if (program_run(PROGRAM_ARGV("pdbedit", "--list"), NULL, &accounts, why) < 0)
        return true;
    for (rest = accounts; (line = strtok_r(NULL, "\n", &rest)) != NULL;) {
        char *colon = strchr(line, ':');

        if (colon == NULL)
            continue;
        *colon = '\0';
        if (!has_share || !group_has_member(STANDALONE_GROUP, line))
            return true;
    }
    return false;
}

/* Debian's [homes] is read-only, and has no path. The accounts count only before the file exists:
 * one that is added later has never used its home directory. */
static bool has_unused_homes(const char *config)
{
    const char *start = strcasestr(config, "\n[homes]\n"), *end;
    VS_AUTO_FREE char *section = NULL;
    char path[MACHINE_PATH_BYTES];

    if (start == NULL)
        return false;
    end = strstr(start + 1, "\n[");
    section = strndup(start, end != NULL ? (size_t)(end - start) : strlen(start));
    if (section == NULL || strstr(section, "\tread only = No") != NULL ||
        strstr(section, "\tpath = ") != NULL)
        return false;
    if (access(machine_config_path(path, SERVER_FILE), F_OK) == 0)
        return file_has(path, NO_HOMES_TEXT);
    return !has_other_account();
}

/* False: Samba rejects its configuration, which the step of the share reports. */
static bool make_server_file(struct own_file *ret)
{
    VS_AUTO_FREE char *config = NULL;
    char why[VS_WHY_BYTES];

    if (program_run(PROGRAM_ARGV("testparm", "-s", SAMBA_CONF), NULL, &config, why) < 0)
        return false;
    *ret = own_file_make(SERVER_FILE, "[global]\n%s%s%s",
                         has_guest_share(config) ? "" : NO_GUESTS_TEXT,
                         file_has(SAMBA_CONF, "fruit:nfs_aces") ? "" : NO_NFS_ACES_TEXT,
                         has_unused_homes(config) ? NO_HOMES_TEXT : "");
    return true;
}

/* ---- the step ---- */

static bool samba_differs(const struct standalone *s)
{
    struct own_file f;

    return share_is_wanted(s) && make_server_file(&f) &&
           (own_file_is_due(&f) || !samba_includes(f.path));
}

static void samba_print_plan(const struct standalone *s)
{
    struct own_file f;

    if (!share_is_wanted(s) || !make_server_file(&f) || own_file_is_edited(&f))
        return;
    if (strstr(f.text, NO_GUESTS_TEXT) != NULL) {
        standalone_print_line("Samba", "refuses unknown accounts, so Windows asks for a password");
    } else {
        standalone_print_line("Samba",
                              "has a share for guests, so Windows may not ask for a password;");
        standalone_print_line("", "there, run: net use \\\\%s\\%s /user:%s", s->host,
                              s->answers.share, s->answers.user);
    }
    if (strstr(f.text, NO_NFS_ACES_TEXT) != NULL)
        standalone_print_line("", "lets no Mac set the modes of files");
    if (strstr(f.text, NO_HOMES_TEXT) != NULL)
        standalone_print_line("", "does not share home directories");
}

static void samba_print_kept(const struct standalone *s)
{
    const struct own_file f = own_file_make(SERVER_FILE, "[global]\n");

    (void)s;
    own_file_print_kept(&f);
}

static int samba_apply(struct standalone *s)
{
    struct own_file f;

    if (!share_is_wanted(s))
        return 0;
    if (!make_server_file(&f))
        return standalone_fail(s, "Samba rejects " SAMBA_CONF "; to see why, run: testparm -s");
    if (samba_include(s, &f) < 0)
        return -EIO;
    return unit_control("try-reload-or-restart", NULL, "smbd", s->why);
}

const struct step step_samba = { .name = "Samba",
                                 .differs = samba_differs,
                                 .print_plan = samba_print_plan,
                                 .print_kept = samba_print_kept,
                                 .apply = samba_apply };
