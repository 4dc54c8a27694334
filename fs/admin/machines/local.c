/* local: loads and saves this machine's files. */
#include "fs/admin/machines/local.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/json.h"
#include "common/cluster/file.h"
#include "common/os/text_file.h"
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#define LOCAL_BYTES_MAX 4096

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
