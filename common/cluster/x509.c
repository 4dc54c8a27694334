/* x509: makes keys and certificates with OpenSSL. */
#include "common/cluster/x509.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/rand.h"
#include "common/http/identity.h"
#include <inttypes.h>
#include <openssl/bio.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ---- objects and their texts ---- */

/* Return what was written to `bio` as text, and free `bio`. */
static int text_of(BIO *bio, bool is_written, char **ret)
{
    char text[X509_PEM_BYTES_MAX] = "";
    int r = -ENOMEM;

    if (is_written && BIO_read(bio, text, sizeof(text) - 1) > 0) {
        *ret = strdup(text);
        r = *ret != NULL ? 0 : -ENOMEM;
    }
    explicit_bzero(text, sizeof(text));
    BIO_free(bio);
    return r;
}

/* An encrypted key has no use here: never ask a terminal for its password. */
static int no_password(char *text, int bytes, int is_new, void *arg)
{
    (void)text;
    (void)bytes;
    (void)is_new;
    (void)arg;
    return 0;
}

static EVP_PKEY *key_read(const char *text)
{
    BIO *bio = BIO_new_mem_buf(text, -1);
    EVP_PKEY *key = bio != NULL ? PEM_read_bio_PrivateKey(bio, NULL, no_password, NULL) : NULL;

    BIO_free(bio);
    return key;
}

static X509 *cert_read(const char *text)
{
    BIO *bio = BIO_new_mem_buf(text, -1);
    X509 *cert = bio != NULL ? PEM_read_bio_X509(bio, NULL, no_password, NULL) : NULL;

    BIO_free(bio);
    return cert;
}

/* Return the public key of a request whose signature is right, or NULL. */
static EVP_PKEY *request_read(const char *text)
{
    BIO *bio = BIO_new_mem_buf(text, -1);
    X509_REQ *request = bio != NULL ? PEM_read_bio_X509_REQ(bio, NULL, no_password, NULL) : NULL;
    EVP_PKEY *key = request != NULL ? X509_REQ_get_pubkey(request) : NULL;

    if (key != NULL && X509_REQ_verify(request, key) != 1) {
        EVP_PKEY_free(key);
        key = NULL;
    }
    X509_REQ_free(request);
    BIO_free(bio);
    return key;
}

/* ---- keys and requests ---- */

int x509_key_new(char **ret_key)
{
    EVP_PKEY *key;
    BIO *bio;
    int r;

    key = EVP_PKEY_Q_keygen(NULL, NULL, "EC", "P-256");
    bio = BIO_new(BIO_s_mem());
    r = text_of(bio,
                key != NULL && bio != NULL &&
                    PEM_write_bio_PrivateKey(bio, key, NULL, NULL, 0, NULL, NULL) == 1,
                ret_key);
    EVP_PKEY_free(key);
    return r;
}

void x509_key_free(char *key)
{
    if (key != NULL)
        explicit_bzero(key, strlen(key));
    free(key);
}

int x509_request(const char *key_text, char **ret_request)
{
    X509_REQ *request;
    EVP_PKEY *key;
    BIO *bio;
    int r;

    key = key_read(key_text);
    if (key == NULL)
        return -EINVAL;
    request = X509_REQ_new();
    bio = BIO_new(BIO_s_mem());
    r = text_of(bio,
                request != NULL && bio != NULL && X509_REQ_set_pubkey(request, key) == 1 &&
                    X509_REQ_sign(request, key, EVP_sha256()) > 0 &&
                    PEM_write_bio_X509_REQ(bio, request) == 1,
                ret_request);
    X509_REQ_free(request);
    EVP_PKEY_free(key);
    return r;
}

/* ---- certificates ---- */

static bool add_extension(X509 *cert, X509 *issuer, int nid, const char *value)
{
    X509_EXTENSION *e;
    X509V3_CTX ctx;
    bool ok;

    X509V3_set_ctx(&ctx, issuer, cert, NULL, NULL, 0);
    e = X509V3_EXT_conf_nid(NULL, &ctx, nid, value);
    ok = e != NULL && X509_add_ext(cert, e, -1) == 1;
    if (e != NULL)
        X509_EXTENSION_free(e);
    return ok;
}

/* Add the key identifiers that RFC 5280 (4.2.1.1, 4.2.1.2) and strict verifiers require.
 *
 * A CA from an earlier version has no identifier. Its copy in memory gets the usual hash of its
 * key, so the new certificate also matches that CA once it is re-signed (SECURITY.md). */
static bool add_key_identifiers(X509 *cert, X509 *issuer)
{
    return add_extension(cert, issuer, NID_subject_key_identifier, "hash") &&
           (X509_get_ext_by_NID(issuer, NID_subject_key_identifier, -1) >= 0 ||
            add_extension(issuer, issuer, NID_subject_key_identifier, "hash")) &&
           add_extension(cert, issuer, NID_authority_key_identifier, "keyid:always");
}

/* List the host names that stand for a server (http_member_host()). */
static void list_hosts(const struct http_member *m, char *text, size_t bytes)
{
    char role[HTTP_MEMBER_BYTES], host[HTTP_MEMBER_HOST_BYTES];
    const char *names[] = { m->name, role, "member" };
    size_t n = 0;

    snprintf(role, sizeof(role), "%.*s", (int)strcspn(m->name, "/"), m->name);
    for (unsigned i = 0; i < 6; i++) {
        http_member_host(names[i / 2], i % 2 == 1, host);
        n += (size_t)snprintf(text + n, bytes - n, "%sDNS:%s", i > 0 ? "," : "", host);
    }
}

/* Add what the certificate may be used for. */
static bool add_uses(X509 *cert, X509 *issuer, const struct x509_grant *g)
{
    char hosts[6 * (HTTP_MEMBER_HOST_BYTES + 5)];
    const struct http_member *m = g->member;

    if (m == NULL && g->site == NULL)
        return add_extension(cert, issuer, NID_basic_constraints, "critical,CA:TRUE,pathlen:0") &&
               add_extension(cert, issuer, NID_key_usage, "critical,keyCertSign");
    if (!add_extension(cert, issuer, NID_basic_constraints, "critical,CA:FALSE") ||
        !add_extension(cert, issuer, NID_key_usage, "critical,digitalSignature"))
        return false;
    if (g->site != NULL)
        return add_extension(cert, issuer, NID_ext_key_usage, "serverAuth") &&
               add_extension(cert, issuer, NID_subject_alt_name, g->site);
    if ((m->role & (HTTP_ROLE_META | HTTP_ROLE_NODE)) == 0)
        return add_extension(cert, issuer, NID_ext_key_usage, "clientAuth");
    list_hosts(m, hosts, sizeof(hosts));
    return add_extension(cert, issuer, NID_ext_key_usage, "clientAuth,serverAuth") &&
           add_extension(cert, issuer, NID_subject_alt_name, hosts);
}

/* Fill in and sign a certificate for the public key `key`. `issuer` is `cert` itself for the CA. */
static bool cert_make(X509 *cert, X509 *issuer, EVP_PKEY *ca_key, EVP_PKEY *key,
                      const struct x509_grant *g)
{
    X509_NAME *subject = X509_get_subject_name(cert);
    char name[HTTP_MEMBER_BYTES];
    uint64_t serial;

    vs_rand_system(&serial, sizeof(serial));
    /* Each CA has a name of its own: that of the issuer tells which cluster a certificate is from.
     */
    if (g->member != NULL)
        snprintf(name, sizeof(name), "%s", g->member->name);
    else
        snprintf(name, sizeof(name), "V-Stack %s %016" PRIx64, g->site != NULL ? "page" : "cluster",
                 serial);
    return X509_set_version(cert, X509_VERSION_3) == 1 &&
           ASN1_INTEGER_set_uint64(X509_get_serialNumber(cert), serial >> 1) == 1 &&
           ASN1_TIME_set(X509_getm_notBefore(cert), g->begins_s) != NULL &&
           ASN1_TIME_set(X509_getm_notAfter(cert), g->ends_s) != NULL &&
           X509_NAME_add_entry_by_txt(subject, "CN", MBSTRING_ASC, (const uint8_t *)name, -1, -1,
                                      0) == 1 &&
           X509_set_issuer_name(cert, X509_get_subject_name(issuer)) == 1 &&
           X509_set_pubkey(cert, key) == 1 && add_uses(cert, issuer, g) &&
           add_key_identifiers(cert, issuer) && X509_sign(cert, ca_key, EVP_sha256()) > 0;
}

int x509_certify(const char *ca_cert, const char *ca_key, const char *request,
                 const struct x509_grant *grant, char **ret_cert)
{
    X509 *issuer = NULL, *cert = NULL;
    EVP_PKEY *signer, *key;
    BIO *bio;
    int r;

    signer = key_read(ca_key);
    key = request_read(request);
    if (ca_cert != NULL)
        issuer = cert_read(ca_cert);
    r = signer == NULL || key == NULL || (ca_cert != NULL && issuer == NULL) ? -EINVAL : 0;
    if (r == 0) {
        cert = X509_new();
        bio = BIO_new(BIO_s_mem());
        r = text_of(bio,
                    cert != NULL && bio != NULL &&
                        cert_make(cert, issuer != NULL ? issuer : cert, signer, key, grant) &&
                        PEM_write_bio_X509(bio, cert) == 1,
                    ret_cert);
    }
    X509_free(cert);
    X509_free(issuer);
    EVP_PKEY_free(key);
    EVP_PKEY_free(signer);
    return r;
}
