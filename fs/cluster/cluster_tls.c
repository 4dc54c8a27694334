/* vstackfs cluster init DIR | member DIR NAME | invite NAME [FILE] | join FILE [DIR] | revoke NAME:
 * the certificates of a cluster on several machines; and those of a local one, whose rules are in
 * the header.
 *
 * Who invites and revokes has the key of the CA, so no other client of the cluster can. The key
 * signs a certificate that is valid for a short time, and proves to the metadata replicas who asks.
 */
#include "fs/cluster/cluster_tls.h"
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/base/err.h"
#include "common/cluster/ca.h"
#include "common/cluster/file.h"
#include "common/cluster/identity_update.h"
#include "common/cluster/invitation.h"
#include "common/cluster/x509.h"
#include "common/http/one_request.h"
#include "common/http/revoked.h"
#include "common/os/conf.h"
#include "common/os/min_timeout.h"
#include "common/os/text_file.h"
#include "fs/command/command.h"
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define INVITED_S    3600 /* usual life of an invitation */
#define OWNER_S      600  /* life of the certificate with which a command revokes */
#define ASK_MS       10000
#define VALID_S_MAX  (INT64_C(3650) * 86400)
/* Mounts and commands on the machine of a local cluster. */
#define LOCAL_CLIENT "client/local"

static int64_t now_s(void)
{
    return vs_real_ns(&vs_clock_system) / VS_NS_PER_S;
}

/* ---- a local cluster ---- */

_Static_assert(CLUSTER_RUN_WHY_BYTES >= CLUSTER_CA_WHY_BYTES, "room for its sentences");

int cluster_tls_member(const struct cluster_run *c, const char *name,
                       char folder[CLUSTER_RUN_DIR_BYTES_MAX + 128],
                       char why[CLUSTER_RUN_WHY_BYTES])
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

int cluster_tls_make(struct cluster_run *c, char why[CLUSTER_RUN_WHY_BYTES])
{
    char folder[CLUSTER_RUN_DIR_BYTES_MAX + 128], name[CLUSTER_ID_BYTES + 8];
    int r;

    snprintf(folder, sizeof(folder), "%s/tls", c->dir);
    r = cluster_ca_make(folder, now_s(), why);
    /* The first replica makes it possible to renew certificates, so that of others are short. */
    if (r == 0 && c->file.metas_count > 0) {
        snprintf(name, sizeof(name), "meta/%s", c->file.metas[0].id);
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
                     "create a new one: vstackfs up --tls --dir DIR");
    if (r != 0)
        return r;
    /* The folders of members are beside ca.key, unless they were copied elsewhere. */
    snprintf(ca, CLUSTER_CA_PATH_BYTES, "%s", a->ca != NULL ? a->ca : file->tls);
    if (a->ca == NULL)
        *strrchr(ca, '/') = '\0';
    return 0;
}

/* Make a key, and a certificate for `name` that is signed with the CA of this machine. They and the
 * certificate of the CA become those of `i`. Returns the exit code. */
static int sign_here(const char *ca, const char *name, int64_t valid_s, struct invitation *i)
{
    VS_AUTO_FREE char *request = NULL, *revoked = NULL, *path = NULL;
    char why[CLUSTER_CA_WHY_BYTES] = "out of memory";
    size_t len;
    int r = x509_key_new(&i->key);

    if (r == 0)
        r = x509_request(i->key, &request);
    if (r < 0)
        return cli_fail("cannot generate a key: %s", vs_err_text(r));
    r = cluster_ca_revoked(ca, &revoked, why);
    if (r == 0)
        r = cluster_ca_sign(ca, name, request, revoked, now_s(), valid_s, &i->cert, why);
    if (r == 0) {
        r = asprintf(&path, "%s/ca.crt", ca) < 0
                ? -ENOMEM
                : text_file_load(path, X509_PEM_BYTES_MAX, &i->ca, &len);
        if (r < 0)
            snprintf(why, sizeof(why), "%.300s/ca.crt: %s", ca, vs_err_text(r));
    }
    if (r == -ENOENT)
        return cli_fail("%s (--ca DIR)", why);
    return r < 0 ? cli_fail("%s", why) : 0;
}

/* Ask the replicas of the cluster one after the other until one answers with 200. Returns the exit
 * code. */
static int ask_metas(const struct cluster_json *file, const char *path, const char *text,
                     char *answer, size_t cap)
{
    struct one_question q = { .member = "meta",
                              .method = HTTP_POST,
                              .path = path,
                              .text = text,
                              .timeout_ms = vs_timeout_ms(ASK_MS) };
    char why[ONE_REQUEST_WHY_BYTES] = "no metadata replica was ever started";
    struct one_request ask;
    int r = one_request_open(&ask);

    for (unsigned i = 0; r >= 0 && r != 200 && r != 403 && i < file->metas_count; i++) {
        q.origin = file->metas[i].url;
        r = one_request_ask(&ask, &q, answer, cap, why);
        if (r < 0)
            r = 0;
    }
    one_request_close(&ask);
    return r == 200 ? 0 : cli_fail("%s", why);
}

/* ---- invite ---- */

/* Write `folder` as "ROLE-ID" for the member "ROLE/ID". */
static void member_folder(const struct http_member *m, char folder[HTTP_MEMBER_BYTES])
{
    snprintf(folder, HTTP_MEMBER_BYTES, "%s", m->name);
    folder[strcspn(folder, "/")] = '-';
}

static int write_invitation(const struct invitation *i, const char *path, int64_t valid_s)
{
    char folder[HTTP_MEMBER_BYTES], named[HTTP_MEMBER_BYTES + 16], why[CLUSTER_WHY_BYTES];
    char *text = NULL;
    int r;

    member_folder(&i->member, folder);
    snprintf(named, sizeof(named), "%s.invitation", folder);
    path = path != NULL ? path : named;
    if (invitation_print(i, &text, why) < 0)
        return cli_fail("%s", why);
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

/* Keep of a cluster.json what other machines need. */
static void forget_processes(struct cluster_json *c)
{
    c->mounts_count = 0;
    for (unsigned n = 0; n < c->metas_count; n++)
        c->metas[n].pid = 0;
    for (unsigned n = 0; n < c->nodes_count; n++)
        c->nodes[n].pid = 0;
}

int cli_cluster_invite(struct cli_args *a)
{
    VS_AUTO_FREE struct invitation *i = calloc(1, sizeof(*i));
    char ca[CLUSTER_CA_PATH_BYTES], name[2 * HTTP_MEMBER_BYTES];
    int64_t valid_s = cluster_valid_s(a, INVITED_S);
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
    forget_processes(&i->cluster);
    snprintf(name, sizeof(name), HTTP_INVITED "%s", i->member.name);
    r = sign_here(ca, name, valid_s, i);
    if (r == 0)
        r = write_invitation(i, a->rest[1], valid_s);
    invitation_close(i);
    return r;
}

/* ---- join ---- */

static int save(const char *dir, const char *name, const char *text, mode_t mode)
{
    VS_AUTO_FREE char *path = NULL;
    int r = asprintf(&path, "%s/%s", dir, name) < 0 ? -ENOMEM : text_file_save(path, text, mode);

    return r < 0 ? cli_fail("cannot write %s/%s: %s", dir, name, vs_err_text(r)) : 0;
}

/* Make the key of this machine and a request in DIR, or take those of an attempt that got no
 * answer: the replicas sign the same request again. Returns the exit code. */
static int prepare(const char *dir, char **ret_key, char **ret_request)
{
    int r;

    if (mkdir(dir, 0700) < 0 && errno != EEXIST)
        return cli_fail("cannot create %s: %s", dir, strerror(errno));
    if (cluster_ca_text(dir, "own.key", ret_key) == 0 &&
        cluster_ca_text(dir, "own.request", ret_request) == 0)
        return 0;
    x509_key_free(vs_take(ret_key));
    r = x509_key_new(ret_key);
    if (r == 0)
        r = x509_request(*ret_key, ret_request);
    if (r < 0)
        return cli_fail("cannot generate a key: %s", vs_err_text(r));
    r = save(dir, "own.key", *ret_key, 0600);
    return r == 0 ? save(dir, "own.request", *ret_request, 0644) : r;
}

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

/* Write the files of the folder, own.crt last: with it the folder is complete. */
static int write_folder(struct invitation *i, const char *dir, const char *cert)
{
    VS_AUTO_FREE char *text = NULL, *request = NULL;
    char why[CLUSTER_WHY_BYTES];
    int r = save(dir, "ca.crt", i->ca, 0644);

    if (r == 0 && is_client(i)) {
        snprintf(i->cluster.tls, sizeof(i->cluster.tls), "%s", dir);
        if (strlen(dir) >= sizeof(i->cluster.tls) ||
            cluster_json_print(&i->cluster, &text, why) < 0)
            return cli_fail("%s: the path is too long; choose a shorter one", dir);
        r = save(dir, "cluster.json", text, 0644);
    }
    if (r == 0)
        r = save(dir, "own.crt", cert, 0644);
    if (r == 0 && asprintf(&request, "%s/own.request", dir) >= 0)
        (void)unlink(request); /* One that is left over does no harm. */
    return r;
}

static int join(struct invitation *i, const char *dir)
{
    VS_AUTO_FREE char *request = NULL, *real = NULL;
    char cert[X509_PEM_BYTES_MAX], why[HTTP_IDENTITY_WHY_BYTES];
    char *key = NULL;
    int r;

    if (http_identity_adopt(i->ca, i->cert, i->key, why) < 0)
        return cli_fail("%s", why);
    r = prepare(dir, &key, &request);
    if (r == 0)
        r = ask_metas(&i->cluster, MEMBERS_CERTIFICATE_PATH, request, cert, sizeof(cert));
    if (r == 0 && http_identity_adopt(i->ca, cert, key, why) < 0)
        r = cli_fail("the metadata replica returned an invalid certificate: %s", why);
    x509_key_free(key);
    real = r == 0 ? realpath(dir, NULL) : NULL;
    if (real != NULL)
        r = write_folder(i, real, cert);
    if (r == 0)
        say_joined(i, real != NULL ? real : dir);
    return r;
}

int cli_cluster_join(struct cli_args *a)
{
    VS_AUTO_FREE struct invitation *i = calloc(1, sizeof(*i));
    char folder[HTTP_MEMBER_BYTES], why[CLUSTER_WHY_BYTES];
    VS_AUTO_FREE char *former = NULL;
    char *text = NULL;
    const char *dir;
    size_t len;
    int r = i != NULL ? text_file_load(a->rest[0], INVITATION_BYTES_MAX, &text, &len) : -ENOMEM;

    if (r < 0)
        return cli_fail("%s: %s", a->rest[0], vs_err_text(r));
    r = invitation_parse(i, text, len, why);
    x509_key_free(text);
    if (r < 0)
        return cli_fail("%s: %s", a->rest[0], why);
    member_folder(&i->member, folder);
    dir = a->rest_count > 1 ? a->rest[1] : folder;
    r = cluster_ca_text(dir, "own.crt", &former) == 0
            ? cli_fail("%s already has certificates; choose another directory, or remove that one",
                       dir)
            : join(i, dir);
    invitation_close(i);
    return r;
}

/* ---- revoke ---- */

int cli_cluster_revoke(struct cli_args *a)
{
    VS_AUTO_FREE struct cluster_json *file = calloc(1, sizeof(*file));
    char ca[CLUSTER_CA_PATH_BYTES], why[CLUSTER_CA_WHY_BYTES], answer[16];
    struct invitation owner = { .ca = NULL };
    VS_AUTO_FREE char *list = NULL;
    int r;

    if (file == NULL)
        return cli_fail("out of memory");
    if (open_cluster(a, file, ca) != 0 || sign_here(ca, "owner/ca", OWNER_S, &owner) != 0) {
        invitation_close(&owner);
        return 1;
    }
    r = cluster_ca_revoke(ca, a->rest[0], now_s(), &list, why);
    if (r == 0)
        r = http_identity_adopt(owner.ca, owner.cert, owner.key, why);
    invitation_close(&owner);
    if (r < 0)
        return cli_fail("%s", why);
    r = ask_metas(file, MEMBERS_REVOKED_PATH, list, answer, sizeof(answer));
    if (r == 0)
        printf("All members will reject the current certificates of %s within a minute. To let it "
               "rejoin: vstackfs cluster invite %s\n",
               a->rest[0], a->rest[0]);
    return r;
}

/* ---- init and member ---- */

int cli_cluster_init(struct cli_args *a)
{
    char why[CLUSTER_CA_WHY_BYTES];

    if (cluster_ca_make(a->rest[0], now_s(), why) < 0)
        return cli_fail("%s", why);
    printf("%s has the certificate authority of the cluster. Keep its ca.key secret, and issue a "
           "certificate for each member: vstackfs cluster member %s node/n1\n",
           a->rest[0], a->rest[0]);
    return 0;
}

int cli_cluster_member(struct cli_args *a)
{
    char folder[CLUSTER_CA_PATH_BYTES], why[CLUSTER_CA_WHY_BYTES];
    int64_t valid_s = cluster_valid_s(a, 0);

    if (valid_s < 0)
        return 1;
    if (cluster_ca_member(a->rest[0], a->rest[1], now_s(), valid_s, folder, why) < 0)
        return cli_fail("%s", why);
    printf("%s has the certificates of %s; copy it to that machine over a secure channel\n", folder,
           a->rest[1]);
    return 0;
}
