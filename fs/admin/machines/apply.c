/* apply: derives the daemons of this machine from the list, and starts and stops their units. */
#include "fs/admin/machines/apply.h"
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "common/cluster/ca.h"
#include "common/cluster/x509.h"
#include "fs/admin/host/units.h"
#include "fs/admin/machines/directory.h"
#include "fs/admin/machines/fence.h"
#include "node/s3/place.h"
#include <dirent.h>
#include <stdio.h>
#include <string.h>

#define EXPIRING_S 86400
/* MANAGED tells these files from those that were written by hand. */
#define CONF_HEADER                                                                                \
    "# vstack-agent maintains this file. Add options with a line EXTRA_OPTIONS=...\n"              \
    "MANAGED=\"yes\"\n"

struct daemon {
    const char *role; /* "node" or "meta" */
    char id[CLUSTER_ID_BYTES];
    char data[MACHINE_PATH_BYTES];
    unsigned port;
    char options[UNIT_VALUE_BYTES / 2]; /* besides those that all daemons have */
    char state[MACHINE_PATH_BYTES];     /* see unit_activate() */
};

struct apply {
    const struct machine_local *local;
    const struct machine_list *list;
    const struct machine *self; /* NULL: this machine is not listed */
    struct cluster_json file;
};

static int64_t now_s(void)
{
    return vs_real_ns(&vs_clock_system) / VS_NS_PER_S;
}

static bool is_managed(const char *role, const char *id)
{
    char conf[MACHINE_PATH_BYTES], value[UNIT_VALUE_BYTES];

    return unit_setting(machine_config_path(conf, "%s-%s.conf", role, id), "MANAGED", value);
}

/* ---- certificates ---- */

int machine_certify_client(const struct machine_local *local, char why[VS_WHY_BYTES])
{
    char ca[MACHINE_PATH_BYTES], member[CLUSTER_ID_BYTES], dir[CLUSTER_CA_PATH_BYTES];

    machine_local_member(local, member);
    return cluster_ca_member(machine_config_path(ca, "tls"), member, now_s(), CLUSTER_CA_MEMBER_S,
                             dir, why);
}

/* Sign the daemon's key again. */
static int renew_daemon(const char *name, const char *dir, char *why)
{
    char ca[MACHINE_PATH_BYTES];
    VS_AUTO_FREE char *request = NULL, *cert = NULL;
    char *key = NULL;
    int r = cluster_ca_text(dir, "own.key", &key);

    if (r == 0)
        r = x509_request(key, &request);
    x509_key_free(key);
    if (r < 0)
        return vs_explain(r, why, "cannot use %.300s/own.key: %s; delete that directory", dir,
                          vs_err_text(r));
    r = cluster_ca_sign(machine_config_path(ca, "tls"), name, request, "", now_s(),
                        CLUSTER_CA_MEMBER_S, &cert, why);
    return r < 0 ? r : machine_save_member_file(dir, "own.crt", cert, why);
}

/* A daemon renews its own certificate, but cannot if the machine was off until that had expired. */
static int certify_daemon(const struct daemon *d, const char *dir, char *why)
{
    char ca[MACHINE_PATH_BYTES], name[HTTP_MEMBER_BYTES], created[CLUSTER_CA_PATH_BYTES];
    VS_AUTO_FREE char *cert = NULL;
    struct http_member member;
    int r = 0;

    snprintf(name, sizeof(name), "%s/%s", d->role, d->id);
    if (access(dir, F_OK) < 0)
        r = cluster_ca_member(machine_config_path(ca, "tls"), name, now_s(), CLUSTER_CA_MEMBER_S,
                              created, why);
    else if (cluster_ca_text(dir, "own.crt", &cert) < 0 || http_member_read(cert, &member) < 0 ||
             member.ends_s <= now_s() + EXPIRING_S)
        r = renew_daemon(name, dir, why);
    return r < 0 || directory_is_given(dir) ? r : directory_give(dir, why);
}

/* ---- starting ---- */

/* Before the first start. The unit creates a directory that does not exist yet. */
static int prepare_daemon(const struct daemon *d, const char *unit, const char *conf, char *why)
{
    int r = 0;

    if (access(conf, F_OK) == 0)
        return vs_explain(-EEXIST, why,
                          "%s was written by hand, but the cluster needs that name; move it away",
                          conf);
    if (access(d->data, F_OK) == 0)
        r = directory_give(d->data, why);
    if (r == 0 && unit_hides(d->data))
        r = unit_expose(unit, d->data, why);
    return r < 0 ? r : machine_save_text(conf, CONF_HEADER, 0644, why);
}

static int start_daemon(const struct apply *a, const struct daemon *d, char *why)
{
    char unit[UNIT_NAME_BYTES], conf[MACHINE_PATH_BYTES], tls[MACHINE_PATH_BYTES];
    char listen[32], options[UNIT_VALUE_BYTES], cluster[VS_ID_TEXT_BYTES];
    const char *const settings[] = { "VSTACK_MACHINE", a->local->name, "LISTEN", listen, "DATA",
                                     d->data,          "OPTIONS",      options,  NULL };
    int r;

    snprintf(unit, sizeof(unit), "vstack-%s@%s", d->role, d->id);
    machine_config_path(conf, "%s-%s.conf", d->role, d->id);
    machine_config_path(tls, "tls/%s-%s", d->role, d->id);
    /* A wildcard address can be bound before the machine has its own. */
    snprintf(listen, sizeof(listen), "%s:%u",
             strchr(a->self->address, ':') != NULL ? "[::]" : "0.0.0.0", d->port);
    vs_id_to_text(&a->file.cluster, cluster);
    snprintf(options, sizeof(options), "--cluster %s --tls %s %s", cluster, tls, d->options);
    r = is_managed(d->role, d->id) ? 0 : prepare_daemon(d, unit, conf, why);
    if (r == 0)
        r = certify_daemon(d, tls, why);
    if (r == 0)
        r = fence_member(a->list, tls, why);
    if (r == 0)
        r = unit_set(conf, settings, why);
    return r < 0 ? r : unit_activate(unit, conf, d->state, why);
}

/* Append "OPTION URL,URL" or, with ids, "OPTION ID=URL,ID=URL". */
static void add_replicas(struct daemon *d, const struct cluster_json *file, const char *option,
                         bool with_ids)
{
    for (unsigned i = 0; i < file->metas_count; i++) {
        size_t len = strlen(d->options);

        snprintf(d->options + len, sizeof(d->options) - len, "%s%s%s%s", i == 0 ? option : ",",
                 with_ids ? file->metas[i].id : "", with_ids ? "=" : "", file->metas[i].url);
    }
}

/* The sandbox of a unit needs the path without symbolic links. */
static void set_data(struct daemon *d, const char *path)
{
    VS_AUTO_FREE char *real = realpath(path, NULL);
    char why[VS_WHY_BYTES];

    snprintf(d->data, sizeof(d->data), "%s",
             real != NULL && machine_check_path(real, why) == 0 ? real : path);
}

/* Once it is chosen, a daemon's directory is never resolved again: its disk may be unmounted. */
static void choose_data(struct daemon *d, const char *path)
{
    char conf[MACHINE_PATH_BYTES], recorded[UNIT_VALUE_BYTES];

    if (unit_setting(machine_config_path(conf, "%s-%s.conf", d->role, d->id), "DATA", recorded))
        snprintf(d->data, sizeof(d->data), "%.1000s", recorded);
    else
        set_data(d, path);
}

static int start_replica(const struct apply *a, char *why)
{
    struct daemon d = { .role = "meta", .port = MACHINE_REPLICA_PORT };
    bool is_first = a->self->replica == machine_list_first_replica(a->list);
    char url[CLUSTER_URL_BYTES], path[MACHINE_PATH_BYTES];

    snprintf(d.id, sizeof(d.id), "%u", a->self->replica);
    machine_replica_dir(a->local, a->self->replica, path);
    choose_data(&d, path);
    if (a->self->replaces != 0)
        snprintf(d.options, sizeof(d.options), "--replace %u ", a->self->replaces);
    else if (!is_first)
        snprintf(d.options, sizeof(d.options), "--join ");
    add_replicas(&d, &a->file, "--peers ", true);
    machine_url(a->self, d.port, url);
    snprintf(d.state, sizeof(d.state), "%s%s", url, a->file.metas_count == 1 ? " alone" : "");
    return start_daemon(a, &d, why);
}

int machine_check_new_disk(const struct machine_local *local, const struct vs_id *cluster,
                           const struct machine_disk *disk, char why[VS_WHY_BYTES])
{
    char conf[MACHINE_PATH_BYTES], data[UNIT_VALUE_BYTES];

    if (unit_setting(machine_config_path(conf, "node-%s.conf", disk->id), "DATA", data))
        return 0;
    return directory_check_disk(local, disk->path, cluster, disk->id, why);
}

static int start_node(const struct apply *a, const struct machine_disk *disk, char *why)
{
    struct daemon d = { .role = "node", .port = disk->port };
    char url[CLUSTER_URL_BYTES], recovery[32] = "";
    int r = machine_check_new_disk(a->local, &a->file.cluster, disk, why);

    if (r < 0)
        return r;
    snprintf(d.id, sizeof(d.id), "%s", disk->id);
    choose_data(&d, disk->path);
    machine_url(a->self, d.port, url);
    snprintf(d.options, sizeof(d.options), "--url %s %s%s%s", url,
             disk->domain[0] != '\0' ? "--domain " : "", disk->domain,
             disk->domain[0] != '\0' ? " " : "");
    add_replicas(&d, &a->file, "--metas ", false);
    if (machine_list_first_replica(a->list) != MACHINE_FIRST_REPLICA)
        snprintf(recovery, sizeof(recovery), " recovery=%u", machine_list_first_replica(a->list));
    snprintf(d.state, sizeof(d.state), "%s%s%s%s", url, disk->domain[0] != '\0' ? " " : "",
             disk->domain, recovery);
    return start_daemon(a, &d, why);
}

/* ---- stopping ---- */

static bool is_listed(const struct apply *a, const char *role, const char *id)
{
    const struct machine_disk *disk = machine_list_disk(a->list, id);

    if (a->self == NULL)
        return false;
    if (strcmp(role, "meta") == 0)
        return strtoul(id, NULL, 10) == a->self->replica;
    return disk != NULL && strcmp(disk->machine, a->self->name) == 0;
}

/* The settings go last, because they are what makes the next call try again. */
static int stop_daemon(const char *role, const char *id, char *why)
{
    char unit[UNIT_NAME_BYTES], path[MACHINE_PATH_BYTES];
    int r;

    snprintf(unit, sizeof(unit), "vstack-%s@%s", role, id);
    r = unit_control("disable", "--now", unit, why);
    if (r == 0)
        r = unit_expose(unit, NULL, why);
    if (r == 0)
        r = directory_remove(machine_config_path(path, "tls/%s-%s", role, id), why);
    if (r == 0 && unlink(machine_config_path(path, "%s-%s.conf", role, id)) < 0)
        r = vs_explain(-errno, why, "cannot remove %s: %s", path, strerror(errno));
    if (r == 0)
        vs_info("%s: no longer in the list of machines -> stopped", unit);
    return r;
}

static int stop_unlisted(const struct apply *a, const char *role, char *why)
{
    DIR *dir = opendir(machine_config_dir());
    size_t prefix = strlen(role) + 1, suffix = strlen(".conf");
    const struct dirent *e;
    int r = 0;

    if (dir == NULL)
        return vs_explain(-errno, why, "cannot list %s: %s", machine_config_dir(), strerror(errno));
    while (r == 0 && (e = readdir(dir)) != NULL) {
        size_t len = strlen(e->d_name);
        char id[CLUSTER_ID_BYTES];

        if (len <= prefix + suffix || strncmp(e->d_name, role, prefix - 1) != 0 ||
            strcmp(e->d_name + len - suffix, ".conf") != 0)
            continue;
        snprintf(id, sizeof(id), "%.*s", (int)(len - prefix - suffix), e->d_name + prefix);
        if (is_managed(role, id) && !is_listed(a, role, id))
            r = stop_daemon(role, id, why);
    }
    closedir(dir);
    return r;
}

static int become_client(const struct apply *a, char *why)
{
    struct machine_local client = *a->local;
    char path[MACHINE_PATH_BYTES];

    if (unlink(machine_config_path(path, "tls/ca.key")) < 0 && errno != ENOENT)
        return vs_explain(-errno, why, "cannot remove %s: %s", path, strerror(errno));
    client.is_client = true;
    client.is_founder = false;
    vs_info("machine %s: removed from the cluster -> continuing as a client", client.name);
    return machine_local_save(&client, why);
}

/* ---- the whole machine ---- */

static int apply_daemons(const struct apply *a, char *why)
{
    char ignored[VS_WHY_BYTES];
    int r = stop_unlisted(a, "node", why); /* first, because a new daemon may get the same port */

    if (r == 0)
        r = stop_unlisted(a, "meta", why);
    if (r < 0 || a->self == NULL)
        return r < 0 ? r : become_client(a, why);
    if (a->self->replica != 0)
        r = start_replica(a, why);
    for (unsigned i = 0; i < a->list->disk_count; i++) {
        const struct machine_disk *disk = &a->list->disks[i];
        int err;

        if (strcmp(disk->machine, a->self->name) != 0 || disk->error[0] != '\0')
            continue;
        err = start_node(a, disk, r == 0 ? why : ignored);
        r = r == 0 ? err : r;
    }
    return r;
}

int machine_apply(const struct machine_local *local, const struct machine_list *list,
                  char why[VS_WHY_BYTES])
{
    VS_AUTO_FREE struct machine_list *saved = malloc(sizeof(*saved));
    VS_AUTO_FREE struct apply *a = calloc(1, sizeof(*a));
    VS_AUTO_FD int lock = machine_lock(why);
    int r;

    if (saved == NULL || a == NULL)
        return vs_explain(-ENOMEM, why, "out of memory");
    r = lock < 0 ? lock : machine_saved_list(saved, why);
    if (r < 0 || list->revision == 0 || list->revision < saved->revision)
        return r;
    a->local = local;
    a->list = list;
    a->self = machine_list_find(list, local->name);
    if (a->self != NULL && vs_id_cmp(&a->self->uuid, &local->uuid) != 0)
        a->self = NULL;
    r = machine_load_cluster(&a->file, why);
    if (r == 0)
        r = machine_save_list(list, why);
    if (r < 0)
        return r;
    machine_list_to_cluster(list, &a->file);
    if (a->file.nodes_count > 0)
        r = machine_save_cluster(local, &a->file, why);
    if (r == 0)
        r = fence_member(list, a->file.tls, why);
    if (r == 0)
        r = fence_mount(list, why);
    return r < 0 || local->is_client ? r : apply_daemons(a, why);
}
