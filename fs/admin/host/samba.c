/* samba: see the header. */
#include "fs/admin/host/samba.h"
#include "common/base/cleanup.h"
#include "common/os/text_file.h"
#include "fs/admin/host/config_dir.h"
#include "fs/admin/host/program.h"
#include <glob.h>
#include <stdio.h>
#include <string.h>

#define DISCONNECT_ROUNDS_MAX 200
#define DISCONNECT_PAUSE_US   100000

bool samba_is_installed(void)
{
    return program_exists("smbd") && access(SAMBA_CONF, F_OK) == 0;
}

bool samba_has_modules(void)
{
    glob_t found = { 0 };
    const int r = glob("/usr/lib*/{,*/}samba/vfs/fruit.so", GLOB_BRACE, NULL, &found);

    globfree(&found);
    return r == 0;
}

bool samba_includes(const char *path)
{
    VS_AUTO_FREE char *text = NULL;
    size_t len;

    return text_file_load(SAMBA_CONF, MACHINE_FILE_BYTES_MAX, &text, &len) == 0 &&
           strstr(text, path) != NULL;
}

int samba_include_file(const char *path, char why[VS_WHY_BYTES])
{
    char line[MACHINE_PATH_BYTES + sizeof("include = \n")];

    if (program_run(PROGRAM_ARGV("testparm", "-s", path), NULL, NULL, why) < 0)
        return -EINVAL;
    if (samba_includes(path))
        return 0;
    snprintf(line, sizeof(line), "include = %s\n", path);
    return machine_append_text(SAMBA_CONF, line, why);
}

/* ---- accounts ---- */

bool samba_has_account(const char *name)
{
    char why[VS_WHY_BYTES];

    return program_run(PROGRAM_ARGV("pdbedit", "--user", name), NULL, NULL, why) == 0;
}

int samba_set_password(const char *name, const char *password, char why[VS_WHY_BYTES])
{
    VS_AUTO_FREE char *twice = NULL;
    const int len = asprintf(&twice, "%s\n%s\n", password, password);
    int r;

    if (len < 0) {
        twice = NULL;
        return vs_explain(-ENOMEM, why, "out of memory");
    }
    r = program_run(PROGRAM_ARGV("smbpasswd", "-a", "-s", name), twice, NULL, why);
    explicit_bzero(twice, (size_t)len);
    return r;
}

int samba_remove_account(const char *name, char why[VS_WHY_BYTES])
{
    if (!samba_has_account(name))
        return 0;
    return program_run(PROGRAM_ARGV("pdbedit", "--delete", "--user", name), NULL, NULL, why);
}

/* ---- connections ---- */

/* Each connection has a process, whose line begins with its pid and uid. Returns their number. */
static int request_shutdowns(uint32_t uid, char *why)
{
    VS_AUTO_FREE char *table = NULL;
    char *rest, *line;
    int count = 0;

    if (program_run(PROGRAM_ARGV("smbstatus", "--processes", "--numeric"), NULL, &table, why) < 0)
        return -EIO;
    for (rest = table; (line = strtok_r(NULL, "\n", &rest)) != NULL;) {
        const char *pid = strtok_r(NULL, " ", &line), *owner = strtok_r(NULL, " ", &line);

        if (owner == NULL || pid[strspn(pid, "0123456789")] != '\0')
            continue;
        if (strtoul(owner, NULL, 10) != uid)
            continue;
        count++;
        /* It may have exited meanwhile; the next round shows that. */
        (void)program_run(PROGRAM_ARGV("smbcontrol", pid, "shutdown"), NULL, NULL, why);
    }
    return count;
}

int samba_disconnect(uint32_t uid, char why[VS_WHY_BYTES])
{
    for (unsigned round = 0; round < DISCONNECT_ROUNDS_MAX; round++) {
        const int count = request_shutdowns(uid, why);

        if (count <= 0)
            return count;
        usleep(DISCONNECT_PAUSE_US);
    }
    return vs_explain(-ETIMEDOUT, why,
                      "Samba has not closed the connections; run: systemctl restart smbd");
}
