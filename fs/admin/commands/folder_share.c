/* vstackfs folder --time-machine: a Samba share that Macs offer as a backup disk. It is in a file
 * of its own, which Samba's configuration includes. Samba reports the folder's limit as its size.
 */
#include "common/base/cleanup.h"
#include "fs/admin/commands/cli.h"
#include "fs/admin/host/config_dir.h"
#include "fs/admin/host/machine_record.h"
#include "fs/admin/host/program.h"
#include "fs/admin/host/samba.h"
#include <grp.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define SHARE_FILE "smb-time-machine.conf"
#define SHARE_NAME "TimeMachine"
/* mount-examples/smb.conf explains the other settings. */
#define SHARE_TEXT                                                                                 \
    "# vstackfs folder --time-machine writes this file, and overwrites any edit.\n"                \
    "[" SHARE_NAME "]\n"                                                                           \
    "    path = %s\n"                                                                              \
    "    read only = no\n"                                                                         \
    "    guest ok = no\n"                                                                          \
    "    valid users = @" MACHINE_GROUP "\n"                                                       \
    "    create mask = 0600\n"                                                                     \
    "    directory mask = 0700\n"                                                                  \
    "    root preexec = mountpoint -q \"%s\"\n"                                                    \
    "    root preexec close = yes\n"                                                               \
    "    vfs objects = catia fruit streams_xattr\n"                                                \
    "    fruit:metadata = stream\n"                                                                \
    "    fruit:veto_appledouble = no\n"                                                            \
    "    fruit:encoding = native\n"                                                                \
    "    fruit:time machine = yes\n"

/* Samba expands %, and drops outer and repeated blanks. The mount point also goes to a shell. */
static bool is_plain_path(const char *path)
{
    for (const char *c = path; *c != '\0'; c++)
        if ((unsigned char)*c < ' ' || strchr("%\\\"$`", *c) != NULL)
            return false;
    return strstr(path, "  ") == NULL && path[strlen(path) - 1] != ' ';
}

/* Samba silently merges shares that have the same name. */
static int check_name_is_free(const char *file)
{
    VS_AUTO_FREE char *shares = NULL;
    char why[VS_WHY_BYTES];

    if (samba_includes(file))
        return 0;
    if (program_run(PROGRAM_ARGV("testparm", "-s", SAMBA_CONF), NULL, &shares, why) < 0)
        return cli_fail("%s", why);
    if (strcasestr(shares, "\n[" SHARE_NAME "]") != NULL)
        return cli_fail("Samba has a share " SHARE_NAME " already; rename it in " SAMBA_CONF
                        ", or set its path to this folder; nothing was changed");
    return 0;
}

int cli_time_machine_check(const char *folder)
{
    char file[MACHINE_PATH_BYTES];

    if (geteuid() != 0)
        return cli_fail("--time-machine changes Samba's configuration; run it as root");
    if (!samba_is_installed() || !samba_has_modules())
        return cli_fail("--time-machine needs Samba; run: apt install samba samba-vfs-modules");
    if (getgrnam(MACHINE_GROUP) == NULL)
        return cli_fail("the share is for the group " MACHINE_GROUP
                        ", which does not exist; run vstackfs setup");
    if (!is_plain_path(folder))
        return cli_fail("Samba cannot share a path with %%, \\, \", $, `, control characters or "
                        "spare blanks; rename the folder");
    return check_name_is_free(machine_config_path(file, SHARE_FILE));
}

int cli_time_machine_share(const char *mount, const char *folder)
{
    char file[MACHINE_PATH_BYTES], text[sizeof(SHARE_TEXT) + (size_t)2 * CLI_PATH_BYTES];
    char why[VS_WHY_BYTES];

    snprintf(text, sizeof(text), SHARE_TEXT, folder, mount);
    machine_config_path(file, SHARE_FILE);
    if (machine_save_text(file, text, 0644, why) < 0 || samba_include_file(file, why) < 0)
        return cli_fail("%s", why);
    /* This fails if Samba is not running, and then it reads the file when it starts. */
    (void)program_run(PROGRAM_ARGV("smbcontrol", "smbd", "reload-config"), NULL, NULL, why);
    return 0;
}
