/* vstackfs cluster init DIR | member DIR NAME | invite NAME [FILE] | join FILE [DIR] | revoke NAME:
 * the certificates of a cluster on several machines; and those of a local one, whose rules are in
 * the header.
 *
 * Who invites and revokes has the key of the CA, so no other client of the cluster can. The key
 * signs a certificate that is valid for a short time, and proves to the metadata replicas who asks.
 */
#include "fs/admin/up/cluster_tls.h"
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/base/err.h"
#include "common/cluster/ca.h"
#include "common/cluster/file.h"
#include "common/cluster/identity_update.h"
#include "common/cluster/invitation.h"
#include "common/cluster/x509.h"
#include "common/os/conf.h"
#include "common/os/text_file.h"
#include "fs/admin/machines/enroll.h"
#include "fs/admin/support/command.h"
#include "fs/admin/up/cluster_mounts.h"
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define OWNER_S      600 /* life of the certificate with which a command revokes */
#define VALID_S_MAX  (INT64_C(3650) * 86400)
/* Mounts and commands on the machine of a local cluster. */
#define LOCAL_CLIENT "client/local"

static int64_t now_s(void)
{
    return vs_real_ns(&vs_clock_system) / VS_NS_PER_S;
}

/* ---- a local cluster ---- */

int cluster_tls_member(const struct cluster_run *c, const char *name,
                       char folder[CLUSTER_RUN_DIR_BYTES_MAX + 128], char why[VS_WHY_BYTES])
{
    char dir[CLUSTER_RUN_DIR_BYTES_MAX + 8], path[CLUSTER_CA_PATH_BYTES];
    int r;

    snprintf(dir, sizeof(dir), "%s/tls", c->dir);
    r = cluster_ca_member(dir, name, now_s(), 0, path, why);
    if (r == 0)
        snprintf(folder, CLUSTER_RUN_DIR_BYTES_MAX + 128, "%.*s", CLUSTER_RUN_DIR_BYTES_MAX + 127,
                 path);
    return r;
}

int cluster_tls_make(struct cluster_run *c, char why[VS_WHY_BYTES])
{
    char folder[CLUSTER_RUN_DIR_BYTES_MAX + 128], name[CLUSTER_ID_BYTES + 8];
    int r;

    snprintf(folder, sizeof(folder), "%s/tls", c->dir);
    r = cluster_ca_make(folder, now_s(), why);
    /* The first replica makes it possible to renew certificates, so that of others are short. */
    for (unsigned i = 0; r == 0 && i < c->file.metas_count; i++) {
        snprintf(name, sizeof(name), "meta/%s", c->file.metas[i].id);
        r = cluster_tls_member(c, name, folder, why);
    }
    for (unsigned i = 0; r == 0 && i < c->file.nodes_count; i++) {
        snprintf(name, sizeof(name), "node/%s", c->file.nodes[i].id);
        r = cluster_tls_member(c, name, folder, why);
    }
    if (r == 0)
        r = cluster_tls_member(c, LOCAL_CLIENT, folder, why);
    if (r == 0)
        r = http_identity_load(folder, LOCAL_CLIENT, why);
    if (r == 0 && http_identity_reload("", why) < 0)
        r = -EINVAL;
    if (r == 0)
        snprintf(c->file.tls, sizeof(c->file.tls), "%.*s", (int)sizeof(c->file.tls) - 1, folder);
    return r;
}

/* ---- TLS or plain HTTP ---- */

/* Returns 1 if a daemon or a mount of the cluster runs, 0 if none does, or a negative errno. */
static int is_running(struct cluster_run *c, char *why)
{
    pid_t mounts[CLUSTER_MOUNTS_MAX];
    int r = cluster_mounts_all(c->dir, mounts) > 0;

    for (unsigned i = 0; r == 0 && i < c->count; i++)
        r = cluster_proc_runs(&c->procs[i], why);
    return r;
}

static void member_set_scheme(struct cluster_member *m, bool tls)
{
    const char *host = http_origin_host(m->url);
    char url[sizeof(m->url)];

    if (host == NULL) /* It has never started. */
        return;
    snprintf(url, sizeof(url), "%s://%s", tls ? "https" : "http", host);
    memcpy(m->url, url, sizeof(url));
}

int cluster_tls_choose(struct cluster_run *c, bool wants_tls, char why[VS_WHY_BYTES])
{
    bool tls = c->file.tls[0] != '\0';

    if (tls != wants_tls) {
        const int running = is_running(c, why);

        if (running < 0)
            return running;
        if (running == 0)
            tls = wants_tls;
    }
    for (unsigned i = 0; i < c->count; i++)
        member_set_scheme(c->procs[i].member, tls);
    if (tls)
        return cluster_tls_make(c, why);
    c->file.tls[0] = '\0';
    return 0;
}

int cluster_tls_load(const struct cluster_run *c, char why[VS_WHY_BYTES])
{
    if (c->file.tls[0] == '\0' || access(c->file.tls, F_OK) < 0)
        return 0;
    return http_identity_load(c->file.tls, NULL, why);
}

/* ---- the command: its options ---- */

/* Parse --valid, such as 30m, 12h or 90d. Returns seconds, and `usual_s` if it was not given; -1:
 * the value is invalid, and the error is on stderr. */
static int64_t cluster_valid_s(const struct cli_args *a, int64_t usual_s)
{
    int64_t valid_s = usual_s;

    if (a->valid == NULL || vs_conf_seconds(a->valid, VALID_S_MAX, &valid_s) == 0)
        return valid_s;
    cli_fail("--valid must be a time like 30m, 12h or 90d, up to 3650d, not '%s'", a->valid);
    return -1;
}

/* ---- the cluster and its CA ---- */

/* Load the cluster.json of --cluster, or that of the only mount, and find the folder with ca.key.
 * Returns the exit code. */
static int open_cluster(const struct cli_args *a, struct cluster_json *file,
                        char ca[CLUSTER_CA_PATH_BYTES])
{
    int r =
        cli_load_cluster(a, "this mount belongs to no cluster; give --cluster CLUSTER.json", file);

    if (r == 0 && (file->tls[0] == '\0' || file->metas_count == 0))
        r = cli_fail("this cluster has no certificates, or no metadata replicas to sign them; "
                     "create a new one: vstackfs up --dir DIR");
    if (r != 0)
        return r;
    /* The folders of members are beside ca.key, unless they were copied elsewhere. */
    snprintf(ca, CLUSTER_CA_PATH_BYTES, "%s", a->ca != NULL ? a->ca : file->tls);
    if (a->ca == NULL)
        *strrchr(ca, '/') = '\0';
    return 0;
}

/* Fail with the sentence of enroll_sign() or enroll_invite(). */
static int fail_signing(int err, const char *why)
{
    return cli_fail("%s%s", why, err == -ENOENT ? " (--ca DIR)" : "");
}

/* ---- invite ---- */

/* Write `folder` as "ROLE-ID" for the member "ROLE/ID". */
static void member_folder(const struct http_member *m, char folder[HTTP_MEMBER_BYTES])
{
    snprintf(folder, HTTP_MEMBER_BYTES, "%s", m->name);
    folder[strcspn(folder, "/")] = '-';
}

static int write_invitation(struct invitation *i, const char *ca, const char *path, int64_t valid_s)
{
    char folder[HTTP_MEMBER_BYTES], named[HTTP_MEMBER_BYTES + 16], why[VS_WHY_BYTES];
    char *text = NULL;
    int r;

    member_folder(&i->member, folder);
    snprintf(named, sizeof(named), "%s.invitation", folder);
    path = path != NULL ? path : named;
    r = enroll_invite(ca, valid_s, i, &text, why);
    if (r < 0)
        return fail_signing(r, why);
    r = text_file_save(path, text, 0600);
    x509_key_free(text);
    if (r < 0)
        return cli_fail("cannot write %s: %s", path, vs_err_text(r));
    printf("%s is an invitation for %s, for one use within %lld minutes. Anyone who has it can "
           "become that member. Copy it to the new machine over a secure channel, and run there: "
           "vstackfs cluster join %s\n",
           path, i->member.name, (long long)((valid_s + 59) / 60), path);
    return 0;
}

int cli_cluster_invite(struct cli_args *a)
{
    VS_AUTO_FREE struct invitation *i = calloc(1, sizeof(*i));
    char ca[CLUSTER_CA_PATH_BYTES];
    int64_t valid_s = cluster_valid_s(a, ENROLL_VALID_S);
    int r;

    if (i == NULL)
        return cli_fail("out of memory");
    if (valid_s < 0)
        return 1;
    if (!cluster_ca_names_member(a->rest[0], &i->member))
        return cli_fail(
            "'%s' is not a member name; use meta/NUMBER, node/ID, client/NAME or viewer/NAME",
            a->rest[0]);
    if (open_cluster(a, &i->cluster, ca) != 0)
        return 1;
    r = write_invitation(i, ca, a->rest[1], valid_s);
    invitation_close(i);
    return r;
}

/* ---- join ---- */

static bool is_client(const struct invitation *i)
{
    return (i->member.role & (HTTP_ROLE_CLIENT | HTTP_ROLE_VIEWER)) != 0;
}

/* Say how the new member is started. */
static void say_joined(const struct invitation *i, const char *dir)
{
    const char *id = strchr(i->member.name, '/') + 1;
    char cluster[VS_ID_TEXT_BYTES];

    printf("%s has the certificates of %s, which are renewed automatically while it runs. ", dir,
           i->member.name);
    if (is_client(i)) {
        printf("Mount the cluster: vstackfs --cluster %s/cluster.json MOUNTPOINT\n", dir);
        return;
    }
    vs_id_to_text(&i->cluster.cluster, cluster);
    printf("Start it: vstack-%s --id %s --listen ADDRESS:PORT --data DIR --tls %s --cluster %s %s ",
           i->member.role == HTTP_ROLE_NODE ? "node" : "meta", id, dir, cluster,
           i->member.role == HTTP_ROLE_NODE ? "--metas" : "--peers");
    for (unsigned n = 0; n < i->cluster.metas_count; n++) {
        if (i->member.role == HTTP_ROLE_META)
            printf("%s%s=", n > 0 ? "," : "", i->cluster.metas[n].id);
        else if (n > 0)
            putchar(',');
        fputs(i->cluster.metas[n].url, stdout);
    }
    putchar('\n');
}

static int join(struct invitation *i, const char *dir)
{
    VS_AUTO_FREE char *former = NULL, *real = NULL;
    char why[VS_WHY_BYTES];

    if (i->is_machine)
        return cli_fail("this invitation is for a storage machine; use vstackfs join");
    if (cluster_ca_text(dir, "own.crt", &former) == 0)
        return cli_fail("%s already has certificates; choose another directory, or remove that one",
                        dir);
    if (enroll_member(i, dir, why) < 0)
        return cli_fail("%s", why);
    real = realpath(dir, NULL);
    say_joined(i, real != NULL ? real : dir);
    return 0;
}

int cli_cluster_join(struct cli_args *a)
{
    VS_AUTO_FREE struct invitation *i = calloc(1, sizeof(*i));
    char folder[HTTP_MEMBER_BYTES], why[VS_WHY_BYTES] = "out of memory";
    int r;

    if (i == NULL || enroll_load(a->rest[0], i, why) < 0)
        return cli_fail("%s", why);
    member_folder(&i->member, folder);
    r = join(i, a->rest_count > 1 ? a->rest[1] : folder);
    invitation_close(i);
    return r;
}

/* ---- revoke ---- */

int cli_cluster_revoke(struct cli_args *a)
{
    VS_AUTO_FREE struct cluster_json *file = calloc(1, sizeof(*file));
    char ca[CLUSTER_CA_PATH_BYTES], why[VS_WHY_BYTES], answer[16];
    struct invitation owner = { .ca = NULL };
    VS_AUTO_FREE char *list = NULL;
    int r;

    if (file == NULL)
        return cli_fail("out of memory");
    if (open_cluster(a, file, ca) != 0)
        return 1;
    r = enroll_sign(ca, "owner/ca", OWNER_S, &owner, why);
    if (r < 0) {
        invitation_close(&owner);
        return fail_signing(r, why);
    }
    r = cluster_ca_revoke(ca, a->rest[0], now_s(), &list, why);
    if (r == 0)
        r = http_identity_adopt(owner.ca, owner.cert, owner.key, why);
    invitation_close(&owner);
    if (r < 0)
        return cli_fail("%s", why);
    if (enroll_post(file, MEMBERS_REVOKED_PATH, list, answer, sizeof(answer), why) < 0)
        return cli_fail("%s", why);
    printf("All members will reject the current certificates of %s within a minute. To let it "
           "rejoin: vstackfs cluster invite %s\n",
           a->rest[0], a->rest[0]);
    return 0;
}

/* ---- init and member ---- */

int cli_cluster_init(struct cli_args *a)
{
    char why[VS_WHY_BYTES];

    if (cluster_ca_make(a->rest[0], now_s(), why) < 0)
        return cli_fail("%s", why);
    printf("%s has the certificate authority of the cluster. Keep its ca.key secret, and issue a "
           "certificate for each member: vstackfs cluster member %s node/n1\n",
           a->rest[0], a->rest[0]);
    return 0;
}

int cli_cluster_member(struct cli_args *a)
{
    char folder[CLUSTER_CA_PATH_BYTES], why[VS_WHY_BYTES];
    int64_t valid_s = cluster_valid_s(a, 0);

    if (valid_s < 0)
        return 1;
    if (cluster_ca_member(a->rest[0], a->rest[1], now_s(), valid_s, folder, why) < 0)
        return cli_fail("%s", why);
    printf("%s has the certificates of %s; copy it to that machine over a secure channel\n", folder,
           a->rest[1]);
    return 0;
}
