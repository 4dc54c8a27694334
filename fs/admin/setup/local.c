/* local: loads and saves this machine's files. */
#include "fs/admin/setup/local.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/json.h"
#include "common/cluster/file.h"
#include "common/os/text_file.h"
#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>

#define LOCAL_BYTES_MAX 4096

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

/* ---- machine.json ---- */

static bool read_local(const struct vs_json *j, struct machine_local *ret, char *why)
{
    const char *name = vs_json_get_text(j, "name"), *uuid = vs_json_get_text(j, "uuid");
    const char *data = vs_json_get_text(j, "data");

    if (name == NULL || uuid == NULL || data == NULL || machine_check_name(name, why) < 0 ||
        machine_check_path(data, why) < 0 || vs_id_from_text(uuid, &ret->uuid) < 0)
        return false;
    snprintf(ret->name, sizeof(ret->name), "%s", name);
    snprintf(ret->data, sizeof(ret->data), "%s", data);
    return vs_json_get_bool(j, "client", &ret->is_client) == 0 &&
           vs_json_get_bool(j, "viewer", &ret->is_viewer) == 0 &&
           vs_json_get_bool(j, "founder", &ret->is_founder) == 0 &&
           vs_json_get_bool(j, "member", &ret->is_member) == 0;
}

int machine_local_load(struct machine_local *ret, char why[VS_WHY_BYTES])
{
    VS_AUTO_FREE char *text = NULL;
    char path[MACHINE_PATH_BYTES];
    struct vs_json *j = NULL;
    size_t len;
    int r = text_file_load(machine_config_path(path, "machine.json"), LOCAL_BYTES_MAX, &text, &len);

    *ret = (struct machine_local){ .is_member = false };
    if (r == -ENOENT)
        return vs_explain(r, why,
                          "this machine is not part of a cluster (%s does not exist); run vstackfs "
                          "setup or vstackfs join",
                          path);
    if (r == 0)
        r = vs_json_parse(text, len, &j);
    if (r == 0 && !read_local(j, ret, why))
        r = -VS_ECORRUPT;
    vs_json_free(j);
    if (r < 0)
        return vs_explain(r, why, "cannot read %s: %s", path, vs_err_text(r));
    return 0;
}

int machine_local_save(const struct machine_local *local, char why[VS_WHY_BYTES])
{
    struct vs_json *j = vs_json_object();
    VS_AUTO_FREE char *text = NULL;
    char path[MACHINE_PATH_BYTES];

    vs_json_set_text(j, "name", local->name);
    vs_json_set_id(j, "uuid", &local->uuid);
    vs_json_set_text(j, "data", local->data);
    vs_json_set_bool(j, "client", local->is_client);
    vs_json_set_bool(j, "viewer", local->is_viewer);
    vs_json_set_bool(j, "founder", local->is_founder);
    vs_json_set_bool(j, "member", local->is_member);
    text = vs_json_print(j, true);
    vs_json_free(j);
    return machine_save_text(machine_config_path(path, "machine.json"), text, 0644, why);
}

void machine_local_member(const struct machine_local *local, char ret[CLUSTER_ID_BYTES])
{
    snprintf(ret, CLUSTER_ID_BYTES, "%s/%s", local->is_viewer ? "viewer" : "client", local->name);
}

void machine_replica_dir(const struct machine_local *local, unsigned replica,
                         char ret[MACHINE_PATH_BYTES])
{
    if (replica == MACHINE_FIRST_REPLICA) /* where an embedded library has its metadata */
        snprintf(ret, MACHINE_PATH_BYTES, "%s/meta", local->data);
    else
        snprintf(ret, MACHINE_PATH_BYTES, "%s/meta-%u", local->data, replica);
}

/* ---- machines.json and cluster.json ---- */

int machine_saved_list(struct machine_list *ret, char why[VS_WHY_BYTES])
{
    VS_AUTO_FREE char *text = NULL;
    char path[MACHINE_PATH_BYTES];
    size_t len;
    int r = text_file_load(machine_config_path(path, "machines.json"), MACHINE_LIST_BYTES_MAX,
                           &text, &len);

    memset(ret, 0, sizeof(*ret));
    if (r == 0)
        r = machine_list_parse(ret, text, len, why);
    if (r == 0 || r == -ENOENT)
        return 0;
    return vs_explain(r, why, "cannot read %s: %s; delete it, and it is fetched again", path,
                      vs_err_text(r));
}

int machine_save_list(const struct machine_list *list, char why[VS_WHY_BYTES])
{
    VS_AUTO_FREE char *text = NULL;
    char path[MACHINE_PATH_BYTES];
    int r = machine_list_print(list, &text, why);

    return r < 0 ? r
                 : machine_save_text(machine_config_path(path, "machines.json"), text, 0644, why);
}

int machine_save_cluster(const struct machine_local *local, struct cluster_json *file,
                         char why[VS_WHY_BYTES])
{
    char path[MACHINE_PATH_BYTES], member[CLUSTER_ID_BYTES];
    VS_AUTO_FREE char *text = NULL;
    int r;

    machine_local_member(local, member);
    *strchr(member, '/') = '-';
    if (snprintf(file->tls, sizeof(file->tls), "%s", machine_config_path(path, "tls/%s", member)) >=
        (int)sizeof(file->tls))
        return vs_explain(-ENAMETOOLONG, why, "the path %s is too long", path);
    r = cluster_json_print(file, &text, why);
    return r < 0 ? r
                 : machine_save_text(machine_config_path(path, "cluster.json"), text, 0644, why);
}

int machine_load_cluster(struct cluster_json *ret, char why[VS_WHY_BYTES])
{
    char path[MACHINE_PATH_BYTES];

    return cluster_file_load(machine_config_path(path, "cluster.json"), ret, why);
}
