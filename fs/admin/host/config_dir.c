/* config_dir: see the header. */
#include "fs/admin/host/config_dir.h"
#include "common/base/cleanup.h"
#include "common/os/text_file.h"
#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>

static char config_dir[MACHINE_PATH_BYTES / 2];

static bool find_private_config_dir(void)
{
    VS_AUTO_FREE char *prefix = realpath("/proc/self/exe", NULL);
    char *bin;

    if (prefix == NULL)
        return false;
    *strrchr(prefix, '/') = '\0';
    bin = strrchr(prefix, '/');
    if (bin == NULL || strcmp(bin, "/bin") != 0)
        return false;
    *bin = '\0';
    return strcmp(prefix, "/usr") != 0 && strcmp(prefix, "/usr/local") != 0 &&
           snprintf(config_dir, sizeof(config_dir), "%s/etc/vstack", prefix) <
               (int)sizeof(config_dir) &&
           access(config_dir, F_OK) == 0;
}

const char *machine_config_dir(void)
{
    const char *given = getenv("VSTACK_CONFIG_DIR");

    if (given != NULL && given[0] == '/')
        return given;
    return find_private_config_dir() ? config_dir : "/etc/vstack";
}

const char *machine_config_path(char ret[MACHINE_PATH_BYTES], const char *fmt, ...)
{
    int len = snprintf(ret, MACHINE_PATH_BYTES, "%.512s/", machine_config_dir());
    va_list args;

    va_start(args, fmt);
    vsnprintf(ret + len, MACHINE_PATH_BYTES - (size_t)len, fmt, args);
    va_end(args);
    return ret;
}

int machine_lock(char why[VS_WHY_BYTES])
{
    char path[MACHINE_PATH_BYTES];
    int r, fd = open(machine_config_path(path, "lock"), O_RDWR | O_CREAT | O_CLOEXEC, 0600);

    if (fd >= 0 && flock(fd, LOCK_EX | LOCK_NB) == 0)
        return fd;
    if (fd >= 0 && errno == EWOULDBLOCK)
        fputs(
            "Waiting for another vstackfs command on this machine, such as setup or node replace. "
            "It may be at a prompt in another terminal.\n",
            stderr);
    if (fd >= 0 && flock(fd, LOCK_EX) == 0)
        return fd;
    r = -errno;
    if (fd >= 0)
        close(fd);
    return vs_explain(r, why, "cannot lock %s: %s%s", path, vs_err_text(r),
                      r == -EACCES ? "; run this command as root" : "");
}

int machine_save_text(const char *path, const char *text, unsigned mode, char why[VS_WHY_BYTES])
{
    VS_AUTO_FREE char *current = NULL;
    size_t len;
    int r;

    if (text == NULL)
        return vs_explain(-ENOMEM, why, "out of memory");
    if (text_file_load(path, strlen(text), &current, &len) == 0 && strcmp(current, text) == 0)
        return 0;
    r = text_file_save(path, text, mode);
    if (r < 0)
        return vs_explain(r, why, "cannot write %s: %s", path, vs_err_text(r));
    return 0;
}

int machine_append_text(const char *path, const char *lines, char why[VS_WHY_BYTES])
{
    VS_AUTO_FREE char *target = realpath(path, NULL), *before = NULL;
    const char *missing_newline;
    mode_t old_umask;
    struct stat st;
    char *after;
    size_t len;
    int r;

    if (target == NULL && errno == ENOENT)
        return machine_save_text(path, lines, 0644, why);
    if (target == NULL || stat(target, &st) < 0)
        return vs_explain(-EIO, why, "cannot read %s: %s", path, strerror(errno));
    r = text_file_load(target, MACHINE_FILE_BYTES_MAX, &before, &len);
    if (r == 0 && strlen(before) != len) /* Saving would drop what follows the NUL. */
        r = -EILSEQ;
    if (r < 0)
        return vs_explain(r, why, "cannot read %s: %s", path, vs_err_text(r));
    missing_newline = len > 0 && before[len - 1] != '\n' ? "\n" : "";
    if (asprintf(&after, "%s%s%s", before, missing_newline, lines) < 0)
        return vs_explain(-ENOMEM, why, "out of memory");
    old_umask = umask(0);
    r = machine_save_text(target, after, st.st_mode & 0777, why);
    umask(old_umask);
    free(after);
    return r;
}

int machine_save_member_file(const char *dir, const char *name, const char *text,
                             char why[VS_WHY_BYTES])
{
    char staged[MACHINE_PATH_BYTES], target[MACHINE_PATH_BYTES + 16];
    int r = machine_save_text(machine_config_path(staged, "tls/staged"), text, 0644, why);

    snprintf(target, sizeof(target), "%s/%s", dir, name);
    if (r == 0 && rename(staged, target) < 0)
        r = vs_explain(-errno, why, "cannot replace %.300s: %s", target, strerror(errno));
    return r;
}
