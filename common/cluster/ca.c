/* ca: keeps the files of a certificate authority, and signs with its key.
 *
 * Happy path: a key and a certificate are made in memory, and each is written as a whole. The
 * folder of a member gets its name last, so a folder with that name is complete. Failure: nothing
 * has the final name yet, and the next call makes it anew. */
#include "common/cluster/ca.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/cluster/json.h"
#include "common/cluster/x509.h"
#include "common/http/identity.h"
#include "common/http/revoked.h"
#include "common/os/text_file.h"
#include <dirent.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define CA_VALID_S     (INT64_C(3650) * 86400)
/* Certificates are valid from an hour ago, because clocks of machines differ. */
#define CLOCKS_S       3600
/* A replica whose clock is ahead may sign while its caller is being revoked. */
#define REVOKE_AHEAD_S 60

/* The CA as PEM texts. */
struct ca {
    char *cert, *key;
};

static void ca_close(struct ca *ca)
{
    free(ca->cert);
    x509_key_free(ca->key);
}

/* ---- files ---- */

static int save(const char *dir, const char *name, const char *text, char *why)
{
    VS_AUTO_FREE char *path = NULL;
    int r = asprintf(&path, "%s/%s", dir, name) < 0 ? -ENOMEM : 0;

    if (r == 0)
        r = text_file_save(path, text, strstr(name, ".key") != NULL ? 0600 : 0644);
    return r == 0 ? 0 : vs_explain(r, why, "cannot write %.300s/%s: %s", dir, name, vs_err_text(r));
}

static bool has_file(const char *dir, const char *name)
{
    VS_AUTO_FREE char *path = NULL;

    return asprintf(&path, "%s/%s", dir, name) >= 0 && access(path, F_OK) == 0;
}

static int ca_load(const char *dir, struct ca *ret, char *why)
{
    VS_AUTO_FREE char *path = NULL;
    struct stat st;
    size_t len;
    int r = asprintf(&path, "%s/ca.key", dir) < 0 ? -ENOMEM : 0;

    if (r == 0 && stat(path, &st) == 0 && (st.st_mode & 077) != 0)
        return vs_explain(-EACCES, why,
                          "%.300s, the cluster's CA key, is readable by other users; run: chmod "
                          "600 %.100s",
                          path, path);
    r = r == 0 ? text_file_load(path, X509_PEM_BYTES_MAX, &ret->key, &len) : r;
    if (r == 0) {
        memcpy(strrchr(path, '.'), ".crt", 4);
        r = text_file_load(path, X509_PEM_BYTES_MAX, &ret->cert, &len);
    }
    return r == 0 ? 0
                  : vs_explain(r, why,
                               "%.300s has no certificate authority: %s; create one with vstackfs "
                               "cluster init, or give its directory",
                               dir, vs_err_text(r));
}

static int make_dir(const char *dir, char *why)
{
    if (mkdir(dir, 0700) == 0 || errno == EEXIST)
        return 0;
    return vs_explain(-errno, why, "cannot create %.300s: %s", dir, strerror(errno));
}

/* ---- signing ---- */

static int explain(int r, const char *dir, char *why)
{
    if (r == -EINVAL)
        return vs_explain(r, why, "the request is invalid, or %.300s/ca.crt or ca.key is damaged",
                          dir);
    return vs_explain(r, why, "cannot create a certificate: %s", vs_err_text(r));
}

int cluster_ca_sign(const char *dir, const char *name, const char *request, const char *revoked,
                    int64_t now_s, int64_t valid_s, char **ret_cert, char why[VS_WHY_BYTES])
{
    int64_t revoked_s = http_revoked_until(revoked, name);
    struct ca ca = { NULL, NULL };
    struct http_member m;
    struct x509_grant grant = { .member = &m,
                                .begins_s = now_s - CLOCKS_S,
                                .ends_s = now_s + valid_s };
    int r = http_member_parse(name, &m);

    if (r == 0 && grant.begins_s <= revoked_s)
        grant.begins_s = revoked_s + 1;
    if (r == 0) {
        r = ca_load(dir, &ca, why);
        if (r < 0) {
            ca_close(&ca);
            return r;
        }
        r = x509_certify(ca.cert, ca.key, request, &grant, ret_cert);
    }
    ca_close(&ca);
    return r == 0 ? 0 : explain(r, dir, why);
}

int cluster_ca_make(const char *dir, int64_t now_s, char why[VS_WHY_BYTES])
{
    /* Valid from 1970: unlike those of the members, it is not renewed for a clock that is behind.
     */
    const struct x509_grant grant = { .begins_s = 0, .ends_s = now_s + CA_VALID_S };
    VS_AUTO_FREE char *request = NULL;
    struct ca ca = { NULL, NULL };
    int r;

    if (has_file(dir, "ca.crt"))
        return 0;
    r = x509_key_new(&ca.key);
    if (r == 0)
        r = x509_request(ca.key, &request);
    if (r == 0)
        r = x509_certify(NULL, ca.key, request, &grant, &ca.cert);
    if (r < 0)
        (void)explain(r, dir, why);
    else
        r = make_dir(dir, why);
    if (r == 0)
        r = save(dir, "ca.key", ca.key, why);
    if (r == 0)
        r = save(dir, "ca.crt", ca.cert, why);
    ca_close(&ca);
    return r;
}

/* ---- members ---- */

/* Say whether a replica can sign for members of this CA. */
static bool has_signer(const char *dir)
{
    const struct dirent *e;
    DIR *d = opendir(dir);
    bool found = false;

    while (d != NULL && !found && (e = readdir(d)) != NULL) {
        VS_AUTO_FREE char *name = NULL;

        found = strncmp(e->d_name, "meta-", 5) == 0 &&
                asprintf(&name, "%s/ca.key", e->d_name) >= 0 && has_file(dir, name);
    }
    if (d != NULL)
        closedir(d);
    return found;
}

/* Give a replica the key with which it signs. */
static int make_signer(const char *dir, const char *folder, char *why)
{
    struct ca ca = { NULL, NULL };
    int r;

    if (has_file(folder, "ca.key"))
        return 0;
    r = ca_load(dir, &ca, why);
    if (r == 0)
        r = save(folder, "ca.key", ca.key, why);
    ca_close(&ca);
    return r;
}

/* Make the folder under another name, and give it its own when it is complete. */
static int folder_make(const char *dir, const char *folder, const struct http_member *m,
                       int64_t now_s, int64_t valid_s, char *why)
{
    VS_AUTO_FREE char *fresh = NULL, *request = NULL, *revoked = NULL, *cert = NULL;
    struct ca ca = { NULL, NULL };
    char *key = NULL;
    int r = asprintf(&fresh, "%s.new", folder) < 0 ? -ENOMEM : ca_load(dir, &ca, why);

    if (r == 0)
        r = cluster_ca_revoked(dir, &revoked, why);
    if (r == 0)
        r = make_dir(fresh, why);
    if (r == 0 && m->role == HTTP_ROLE_META)
        r = make_signer(dir, fresh, why);
    if (r == 0) {
        r = x509_key_new(&key);
        r = r == 0 ? x509_request(key, &request) : r;
        if (r < 0)
            (void)explain(r, dir, why);
    }
    if (r == 0)
        r = cluster_ca_sign(dir, m->name, request, revoked, now_s, valid_s, &cert, why);
    if (r == 0)
        r = save(fresh, "own.key", key, why);
    if (r == 0)
        r = save(fresh, "own.crt", cert, why);
    if (r == 0)
        r = save(fresh, "ca.crt", ca.cert, why);
    if (r == 0 && rename(fresh, folder) < 0)
        r = vs_explain(-errno, why, "cannot create %.300s: %s", folder, strerror(errno));
    x509_key_free(key);
    ca_close(&ca);
    return r;
}

int cluster_ca_text(const char *dir, const char *name, char **ret)
{
    VS_AUTO_FREE char *path = NULL;
    size_t len;

    return asprintf(&path, "%s/%s", dir, name) < 0
               ? -ENOMEM
               : text_file_load(path, X509_PEM_BYTES_MAX, ret, &len);
}

/* One that begins in the future was signed while the clock was ahead. */
static bool needs_renewal(const struct http_member *m, int64_t now_s)
{
    return http_member_is_due(m, now_s) || m->begins_s > now_s + REVOKE_AHEAD_S + 1;
}

/* Sign the certificate of a folder anew if it is due. A folder that is damaged stays as it is, and
 * so does each if the key of the CA is kept elsewhere. */
static int folder_renew(const char *dir, const char *folder, const struct http_member *m,
                        int64_t now_s, int64_t valid_s, char *why)
{
    VS_AUTO_FREE char *former = NULL, *revoked = NULL, *request = NULL, *cert = NULL;
    struct http_member now;
    char *key = NULL;
    int r;

    if (!has_file(dir, "ca.key") || cluster_ca_text(folder, "own.crt", &former) < 0 ||
        http_member_read(former, &now) < 0 || !needs_renewal(&now, now_s) ||
        cluster_ca_text(folder, "own.key", &key) < 0 || x509_request(key, &request) < 0) {
        x509_key_free(key);
        return 0;
    }
    x509_key_free(key);
    r = cluster_ca_revoked(dir, &revoked, why);
    if (r == 0)
        r = cluster_ca_sign(dir, m->name, request, revoked, now_s, valid_s, &cert, why);
    return r == 0 ? save(folder, "own.crt", cert, why) : r;
}

bool cluster_ca_names_member(const char *name, struct http_member *ret)
{
    return http_member_parse(name, ret) == 0 && (ret->role & HTTP_ROLE_ANY) != 0 &&
           cluster_word_ok(strchr(name, '/') + 1, CLUSTER_ID_BYTES - 1, CLUSTER_ID_LETTERS);
}

static int member_parse(const char *name, struct http_member *ret, char *why)
{
    if (cluster_ca_names_member(name, ret))
        return 0;
    return vs_explain(-EINVAL, why,
                      "'%.100s' is not a valid member name; use meta/NUMBER, node/ID, client/NAME "
                      "or viewer/NAME, with letters, digits and '.', '_', '-'",
                      name);
}

int cluster_ca_member(const char *dir, const char *name, int64_t now_s, int64_t valid_s,
                      char folder[CLUSTER_CA_PATH_BYTES], char why[VS_WHY_BYTES])
{
    struct http_member m;
    int r = member_parse(name, &m, why);

    if (r < 0)
        return r;
    snprintf(folder, CLUSTER_CA_PATH_BYTES, "%s/%s", dir, name);
    folder[strlen(dir) + 1 + strcspn(name, "/")] = '-';
    if (valid_s == 0)
        valid_s = m.role == HTTP_ROLE_META || has_signer(dir) ? CLUSTER_CA_MEMBER_S : CA_VALID_S;
    if (access(folder, F_OK) == 0) {
        if (m.role == HTTP_ROLE_META)
            (void)make_signer(dir, folder, why); /* The key of the CA may be kept elsewhere. */
        return folder_renew(dir, folder, &m, now_s, valid_s, why);
    }
    return folder_make(dir, folder, &m, now_s, valid_s, why);
}

/* ---- revocation ---- */

int cluster_ca_revoked(const char *dir, char **ret_list, char why[VS_WHY_BYTES])
{
    VS_AUTO_FREE char *path = NULL;
    size_t len;
    int r = asprintf(&path, "%s/" HTTP_REVOKED_FILE, dir) < 0 ? -ENOMEM : 0;

    if (r == 0)
        r = text_file_load(path, HTTP_REVOKED_BYTES_MAX, ret_list, &len);
    if (r == -ENOENT) {
        *ret_list = strdup("");
        r = *ret_list != NULL ? 0 : -ENOMEM;
    }
    return r == 0 ? 0 : vs_explain(r, why, "%.300s/" HTTP_REVOKED_FILE ": %s", dir, vs_err_text(r));
}

int cluster_ca_revoke(const char *dir, const char *name, int64_t now_s, char **ret_list,
                      char why[VS_WHY_BYTES])
{
    VS_AUTO_FREE char *former = NULL, *line = NULL, *list = NULL;
    struct http_member m;
    int r = member_parse(name, &m, why);

    if (r == 0)
        r = cluster_ca_revoked(dir, &former, why);
    if (r < 0)
        return r;
    if (asprintf(&line, "%s %" PRId64 "\n", name, now_s + REVOKE_AHEAD_S - CLOCKS_S) >= 0)
        list = http_revoked_merge(former, line);
    if (list == NULL)
        return vs_explain(-ENOMEM, why, "out of memory");
    if (strlen(list) > HTTP_REVOKED_BYTES_MAX)
        return vs_explain(-ENOSPC, why,
                          "the revocation list is full; create a new certificate authority and "
                          "issue new certificates to all members");
    r = save(dir, HTTP_REVOKED_FILE, list, why);
    if (r == 0)
        *ret_list = vs_take(&list);
    return r;
}
