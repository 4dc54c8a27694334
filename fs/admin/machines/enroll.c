/* enroll: both ends of an invitation. */
#include "fs/admin/machines/enroll.h"
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/base/err.h"
#include "common/cluster/ca.h"
#include "common/cluster/identity_update.h"
#include "common/cluster/x509.h"
#include "common/http/one_request.h"
#include "common/http/revoked.h"
#include "common/os/min_timeout.h"
#include "common/os/text_file.h"
#include "common/text/edited_file.h"
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#define REQUEST_MS 10000

/* ---- the inviting machine ---- */

int enroll_sign(const char *ca_dir, const char *name, int64_t valid_s, struct invitation *i,
                char why[VS_WHY_BYTES])
{
    VS_AUTO_FREE char *request = NULL, *revoked = NULL;
    int64_t now_s = vs_real_ns(&vs_clock_system) / VS_NS_PER_S;
    int r = x509_key_new(&i->key);

    if (r == 0)
        r = x509_request(i->key, &request);
    if (r < 0)
        return vs_explain(r, why, "cannot create a key: %s", vs_err_text(r));
    r = cluster_ca_revoked(ca_dir, &revoked, why);
    if (r == 0)
        r = cluster_ca_sign(ca_dir, name, request, revoked, now_s, valid_s, &i->cert, why);
    if (r < 0)
        return r;
    r = cluster_ca_text(ca_dir, "ca.crt", &i->ca);
    return r < 0 ? vs_explain(r, why, "%.300s/ca.crt: %s", ca_dir, vs_err_text(r)) : 0;
}

int enroll_invite(const char *ca_dir, int64_t valid_s, struct invitation *i, char **ret,
                  char why[VS_WHY_BYTES])
{
    char member[HTTP_MEMBER_BYTES], name[sizeof(HTTP_INVITED) + HTTP_MEMBER_BYTES];
    struct cluster_json *c = &i->cluster;
    int r;

    c->mounts_count = 0; /* Processes mean nothing on another machine. */
    for (unsigned n = 0; n < c->metas_count; n++)
        c->metas[n].pid = 0;
    for (unsigned n = 0; n < c->nodes_count; n++)
        c->nodes[n].pid = 0;
    invitation_name(i, member);
    snprintf(name, sizeof(name), HTTP_INVITED "%s", member);
    r = enroll_sign(ca_dir, name, valid_s, i, why);
    return r < 0 ? r : invitation_print(i, ret, why);
}

/* ---- the invited machine ---- */

/* Read up to the line that closes the invitation, so that a pasted one needs no end of file. */
static int read_stdin(struct edited_file *f, char why[VS_WHY_BYTES])
{
    char *text = calloc(1, INVITATION_BYTES_MAX);
    size_t len = 0;
    int r;

    if (text == NULL)
        return vs_explain(-ENOMEM, why, "out of memory");
    if (isatty(STDIN_FILENO))
        fputs("Paste the invitation:\n", stderr);
    while (len + 1 < INVITATION_BYTES_MAX &&
           fgets(text + len, (int)(INVITATION_BYTES_MAX - len), stdin) != NULL) {
        bool is_last = text[len] == '}';

        len += strlen(text + len);
        if (is_last)
            break;
    }
    r = edited_file_init(f, "standard input", text, len, why);
    x509_key_free(text);
    return r;
}

int enroll_load(const char *path, struct invitation *ret, char why[VS_WHY_BYTES])
{
    EDITED_FILE_AUTO struct edited_file f = { 0 };
    char reason[VS_WHY_BYTES];
    int r = strcmp(path, "-") == 0 ? read_stdin(&f, why)
                                   : edited_file_load(&f, path, INVITATION_BYTES_MAX, why);

    if (r < 0)
        return r;
    r = invitation_parse(ret, f.rest, strlen(f.rest), reason);
    return r < 0 ? vs_explain(r, why, "%.300s: %s", f.name, reason) : 0;
}

int enroll_post(const struct cluster_json *file, const char *path, const char *text, char *response,
                size_t cap, char why[VS_WHY_BYTES])
{
    struct one_question q = { .member = "meta",
                              .method = HTTP_POST,
                              .path = path,
                              .text = text,
                              .timeout_ms = vs_timeout_ms(REQUEST_MS) };
    struct one_request request;
    int status = 0, r = one_request_open(&request);

    vs_why_printf(why, "%s", r < 0 ? vs_err_text(r) : "no metadata replica was ever started");
    for (unsigned i = 0; r == 0 && status != 200 && status != 403 && i < file->metas_count; i++) {
        q.origin = file->metas[i].url;
        status = one_request_ask(&request, &q, response, cap, why);
    }
    one_request_close(&request);
    return status == 200 ? 0 : status == 403 ? -EACCES : -VS_EDOWN;
}

static int save(const char *dir, const char *name, const char *text, mode_t mode, char *why)
{
    VS_AUTO_FREE char *path = NULL;
    int r = asprintf(&path, "%s/%s", dir, name) < 0 ? -ENOMEM : text_file_save(path, text, mode);

    return r < 0 ? vs_explain(r, why, "cannot write %.300s/%s: %s", dir, name, vs_err_text(r)) : 0;
}

/* Create a key and a request in `dir`, or load those of an interrupted attempt. */
static int prepare_request(const char *dir, char **ret_key, char **ret_request, char *why)
{
    int r;

    if (mkdir(dir, 0700) < 0 && errno != EEXIST)
        return vs_explain(-errno, why, "cannot create %.300s: %s", dir, strerror(errno));
    if (cluster_ca_text(dir, "own.key", ret_key) == 0 &&
        cluster_ca_text(dir, "own.request", ret_request) == 0)
        return 0;
    x509_key_free(vs_take(ret_key));
    r = x509_key_new(ret_key);
    if (r == 0)
        r = x509_request(*ret_key, ret_request);
    if (r < 0)
        return vs_explain(r, why, "cannot create a key: %s", vs_err_text(r));
    r = save(dir, "own.key", *ret_key, 0600, why);
    return r == 0 ? save(dir, "own.request", *ret_request, 0644, why) : r;
}

/* Write the cluster.json with which a client mounts. */
static int save_cluster(struct invitation *i, const char *dir, char *why)
{
    VS_AUTO_FREE char *real = realpath(dir, NULL), *text = NULL;
    int r;

    if (real == NULL || strlen(real) >= sizeof(i->cluster.tls))
        return vs_explain(-ENAMETOOLONG, why, "%.300s: the path is too long; choose a shorter one",
                          dir);
    snprintf(i->cluster.tls, sizeof(i->cluster.tls), "%s", real);
    r = cluster_json_print(&i->cluster, &text, why);
    return r == 0 ? save(dir, "cluster.json", text, 0644, why) : r;
}

int enroll_member(struct invitation *i, const char *dir, char why[VS_WHY_BYTES])
{
    VS_AUTO_FREE char *request = NULL, *request_path = NULL;
    char cert[X509_PEM_BYTES_MAX], *key = NULL;
    int r = http_identity_adopt(i->ca, i->cert, i->key, why);

    if (r == 0)
        r = prepare_request(dir, &key, &request, why);
    if (r == 0)
        r = enroll_post(&i->cluster, MEMBERS_CERTIFICATE_PATH, request, cert, sizeof(cert), why);
    if (r == 0) /* This checks that the certificate matches the key and the CA. */
        r = http_identity_adopt(i->ca, cert, key, why);
    x509_key_free(key);
    if (r == 0)
        r = save(dir, "ca.crt", i->ca, 0644, why);
    if (r == 0 && (i->member.role & (HTTP_ROLE_CLIENT | HTTP_ROLE_VIEWER)) != 0)
        r = save_cluster(i, dir, why);
    if (r == 0)
        r = save(dir, "own.crt", cert, 0644, why);
    if (r == 0 && asprintf(&request_path, "%s/own.request", dir) >= 0)
        (void)unlink(request_path); /* A leftover is harmless. */
    return r;
}

int enroll_machine(const struct invitation *i, const struct vs_id *uuid, const char *ca_dir,
                   char why[VS_WHY_BYTES])
{
    char key[X509_PEM_BYTES_MAX], request[VS_ID_TEXT_BYTES];
    int r = http_identity_adopt(i->ca, i->cert, i->key, why);

    vs_id_to_text(uuid, request);
    if (r == 0)
        r = enroll_post(&i->cluster, MEMBERS_AUTHORITY_PATH, request, key, sizeof(key), why);
    if (r == 0)
        r = save(ca_dir, "ca.crt", i->ca, 0644, why);
    if (r == 0)
        r = save(ca_dir, "ca.key", key, 0600, why);
    explicit_bzero(key, sizeof(key));
    return r;
}
