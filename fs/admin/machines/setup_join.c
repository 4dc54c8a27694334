/* setup_join: joins a cluster with an invitation, as a storage machine or as a client.
 *
 * The invitation is used only until the machine has its certificates, so a repetition also works
 * after it has expired. */
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/cluster/ca.h"
#include "fs/admin/machines/apply.h"
#include "fs/admin/machines/directory.h"
#include "fs/admin/machines/enroll.h"
#include "fs/admin/machines/setup_impl.h"
#include <stdio.h>
#include <string.h>

static int check_same_cluster(struct setup *s, const struct invitation *i)
{
    VS_AUTO_FREE char *ca = NULL;
    char dir[MACHINE_PATH_BYTES];

    if (cluster_ca_text(machine_config_path(dir, "tls"), "ca.crt", &ca) < 0 ||
        strcmp(ca, i->ca) == 0)
        return 0;
    return setup_fail(
        s, -EEXIST,
        "this machine already belongs to another cluster; docs/DEPLOYMENT.md says how "
        "to start over");
}

static int choose_role(struct setup *s, const struct invitation *i)
{
    const struct setup_request *q = s->request;

    if ((i->member.role & (HTTP_ROLE_CLIENT | HTTP_ROLE_VIEWER)) == 0)
        return setup_fail(s, -EINVAL,
                          "this invitation is for the single daemon %s; use vstackfs cluster join",
                          i->member.name);
    if (!i->is_machine && (q->address != NULL || q->disk_count > 0))
        return setup_fail(s, -EINVAL,
                          "this invitation is for a client, which has no --address or --disk; for "
                          "a storage machine, run: vstackfs invite %s",
                          s->local.name);
    if (s->local.is_member && !s->local.is_client && !i->is_machine)
        return setup_fail(s, -EEXIST, "this machine is already a storage machine of the cluster");
    if (s->local.is_member && !s->local.is_client)
        return 0;
    if (!s->local.is_member && s->local.data[0] != '\0' && setup_data_has(s, "meta/acceptor") &&
        !setup_data_has(s, "cluster.json"))
        return setup_fail(s, -EEXIST,
                          "%s holds a library of its own, which cannot be merged; give another "
                          "--data, and --no-mount",
                          s->local.data);
    s->local.is_member = false; /* A client may come back in any role. */
    s->local.is_client = !i->is_machine;
    s->local.is_viewer = i->member.role == HTTP_ROLE_VIEWER;
    return 0;
}

/* A certificate that is older than the invitation may have expired or been revoked. */
static bool has_current_certificate(const struct invitation *i, const char *dir)
{
    VS_AUTO_FREE char *cert = NULL;
    struct http_member own, invited;

    return cluster_ca_text(dir, "own.crt", &cert) == 0 && http_member_read(cert, &own) == 0 &&
           http_member_read(i->cert, &invited) == 0 && own.begins_s >= invited.begins_s;
}

static int enroll_client(struct setup *s, struct invitation *i)
{
    char dir[MACHINE_PATH_BYTES], fresh[MACHINE_PATH_BYTES + 8], path[MACHINE_PATH_BYTES + 32];
    int r;

    machine_config_path(dir, "tls/%s-%s", s->local.is_viewer ? "viewer" : "client", s->local.name);
    if (has_current_certificate(i, dir))
        return 0;
    snprintf(fresh, sizeof(fresh), "%s.new", dir);
    r = has_current_certificate(i, fresh) ? 0 : enroll_member(i, fresh, s->why);
    if (r == 0)
        r = machine_save_text(machine_config_path(path, "tls/ca.crt"), i->ca, 0644, s->why);
    snprintf(path, sizeof(path), "%s/cluster.json", fresh);
    (void)unlink(path); /* The machine has its own, which the agent keeps current. */
    if (r == 0)
        r = directory_remove(dir, s->why);
    if (r == 0 && rename(fresh, dir) < 0)
        r = setup_fail(s, -errno, "cannot create %.300s: %s", dir, strerror(errno));
    return r;
}

static int enroll_storage(struct setup *s, const struct invitation *i)
{
    char ca[MACHINE_PATH_BYTES], path[MACHINE_PATH_BYTES];
    int r = 0;

    if (access(machine_config_path(path, "tls/ca.key"), F_OK) < 0) {
        r = enroll_machine(i, &s->local.uuid, machine_config_path(ca, "tls"), s->why);
        /* The certificate from an earlier membership may have been revoked. */
        if (r == 0)
            r = directory_remove(machine_config_path(path, "tls/client-%s", s->local.name), s->why);
    }
    return r < 0 ? r : machine_certify_client(&s->local, s->why);
}

static int enroll(struct setup *s, struct invitation *i)
{
    int r = machine_local_save(&s->local, s->why);

    if (r == 0)
        r = setup_make_directories(s);
    if (r == 0)
        r = s->local.is_client ? enroll_client(s, i) : enroll_storage(s, i);
    return r < 0 ? r : machine_save_cluster(&s->local, &i->cluster, s->why);
}

static int enter_list(struct setup *s)
{
    int r = machine_load_cluster(&s->file, s->why);

    if (r == 0)
        r = registry_open(&s->registry, &s->file, s->why);
    if (r == 0)
        r = setup_check_key(s, s->registry.meta);
    if (r < 0)
        return r;
    if (!s->local.is_client)
        return registry_update(&s->registry, setup_add_self, s, &s->list, s->why);
    r = registry_read(&s->registry, &s->list, s->why);
    if (r == 0 && s->list.revision == 0)
        return setup_fail(s, -ENOENT,
                          "this cluster was not created by vstackfs setup; use vstackfs cluster "
                          "join with a new invitation");
    return r;
}

static int check_storage(struct setup *s)
{
    int r = setup_check_address(s);

    if (r == 0 && s->request->disk_count == 0 && !s->local.is_member && !s->request->force)
        return setup_fail(s, -EINVAL,
                          "give --disk DIR for each disk, or --force for a machine that holds only "
                          "a metadata replica");
    return r < 0 ? r : setup_check_disks(s);
}

int setup_join(const struct setup_request *request, struct invitation *invitation,
               char why[VS_WHY_BYTES])
{
    struct setup *s;
    int r = setup_new(&s, request, strchr(invitation->member.name, '/') + 1, why);

    if (r == 0)
        r = check_same_cluster(s, invitation);
    if (r == 0)
        r = choose_role(s, invitation);
    if (r == 0 && !s->local.is_client)
        r = check_storage(s);
    if (r == 0 && !s->local.is_member)
        r = setup_check_start(s, request->disk_count);
    if (r == 0 && !s->local.is_member)
        r = enroll(s, invitation);
    if (r == 0)
        r = enter_list(s);
    if (r == 0)
        r = setup_finish(s);
    setup_free(s);
    return r;
}
