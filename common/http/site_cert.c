/* site_cert: loads the certificate of a web site, and loads it again when its files were replaced.
 */
#include "common/http/site_cert.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "common/os/text_file.h"
#include <gnutls/x509.h>
#include <pthread.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define FILE_BYTES_MAX 65536

struct http_site_cert {
    char *folder, *chain, *key; /* absolute path, and the texts that were loaded first */
    pthread_mutex_t lock;
    /* `lock` guards the fields from here on. */
    struct text_file_stamp stamps[2];
    gnutls_certificate_credentials_t shown;
};

static gnutls_datum_t datum(const char *text)
{
    return (gnutls_datum_t){ (unsigned char *)(uintptr_t)text, (unsigned)strlen(text) };
}

static int load(const char *folder, const char *name, char **ret, char *why)
{
    VS_AUTO_FREE char *path = NULL;
    struct stat st;
    size_t len;
    int r = asprintf(&path, "%s/%s", folder, name) < 0 ? -ENOMEM : 0;

    if (r == 0 && strcmp(name, SITE_CERT_KEY) == 0 && text_file_stat(path, &st) == 0 &&
        (st.st_mode & 7) != 0)
        return vs_explain(-EACCES, why,
                          "all users may read the private key %.300s; run chmod 600 %.100s, or "
                          "create a new one",
                          path, path);
    if (r == 0)
        r = text_file_load(path, FILE_BYTES_MAX, ret, &len);
    return r == 0
               ? 0
               : vs_explain(r, why,
                            "cannot read the certificate of the web page: %.300s/%s: %s; vstackfs "
                            "web-cert %.100s creates one",
                            folder, name, vs_err_text(r), folder);
}

/* Load both files. The texts are returned if `ret_chain` and `ret_key` are not NULL. */
static int load_both(const char *folder, gnutls_certificate_credentials_t *ret, char **ret_chain,
                     char **ret_key, char *why)
{
    VS_AUTO_FREE char *chain = NULL;
    gnutls_certificate_credentials_t made = NULL;
    char *key = NULL;
    gnutls_datum_t c, k;
    int r = load(folder, SITE_CERT_CHAIN, &chain, why);

    if (r == 0)
        r = load(folder, SITE_CERT_KEY, &key, why);
    if (r == 0 && gnutls_certificate_allocate_credentials(&made) < 0)
        r = vs_explain(-ENOMEM, why, "out of memory");
    if (r == 0) {
        c = datum(chain);
        k = datum(key);
        if (gnutls_certificate_set_x509_key_mem(made, &c, &k, GNUTLS_X509_FMT_PEM) < 0) {
            gnutls_certificate_free_credentials(made);
            r = vs_explain(-EINVAL, why,
                           "%.300s: " SITE_CERT_CHAIN " and " SITE_CERT_KEY
                           " are not a matching certificate and key",
                           folder);
        }
    }
    if (r == 0)
        *ret = made;
    if (r == 0 && ret_chain != NULL) {
        *ret_chain = vs_take(&chain);
        *ret_key = key;
    } else if (key != NULL) {
        explicit_bzero(key, strlen(key));
        free(key);
    }
    return r;
}

static void read_stamps(const char *folder, struct text_file_stamp ret[2])
{
    static const char *const names[] = { SITE_CERT_CHAIN, SITE_CERT_KEY };

    for (unsigned i = 0; i < 2; i++) {
        VS_AUTO_FREE char *path = NULL;

        ret[i] = (struct text_file_stamp){ 0 };
        if (asprintf(&path, "%s/%s", folder, names[i]) >= 0)
            text_file_stamp(path, &ret[i]);
    }
}

int http_site_cert_open(struct http_site_cert **ret, const char *folder, char why[VS_WHY_BYTES])
{
    struct http_site_cert *c = calloc(1, sizeof(*c));
    int r = -ENOMEM;

    vs_why_printf(why, "out of memory");
    if (c != NULL)
        c->folder = realpath(folder, NULL);
    if (c != NULL && c->folder == NULL)
        c->folder = strdup(folder); /* load() says what is missing. */
    if (c != NULL && c->folder != NULL) {
        read_stamps(c->folder, c->stamps);
        r = load_both(c->folder, &c->shown, &c->chain, &c->key, why);
    }
    if (r < 0) {
        if (c != NULL)
            free(c->folder);
        free(c);
        return r;
    }
    pthread_mutex_init(&c->lock, NULL);
    *ret = c;
    return 0;
}

void http_site_cert_close(struct http_site_cert *c)
{
    gnutls_certificate_free_credentials(c->shown);
    explicit_bzero(c->key, strlen(c->key));
    free(c->key);
    free(c->chain);
    free(c->folder);
    pthread_mutex_destroy(&c->lock);
    free(c);
}

const char *http_site_cert_chain(const struct http_site_cert *c)
{
    return c->chain;
}

const char *http_site_cert_key(const struct http_site_cert *c)
{
    return c->key;
}

void http_site_cert_show(struct http_site_cert *c, void *session)
{
    struct text_file_stamp now[2];
    char why[VS_WHY_BYTES];

    read_stamps(c->folder, now);
    VS_LOCK_SCOPE(&c->lock);
    if (memcmp(now, c->stamps, sizeof(now)) != 0) {
        memcpy(c->stamps, now, sizeof(now));
        /* The former credentials are not freed, because connections may still use them. */
        if (load_both(c->folder, &c->shown, NULL, NULL, why) < 0)
            vs_warn("web page: %s -> the previous certificate stays in use", why);
        else
            vs_info("web page: a new certificate is in use");
    }
    (void)gnutls_credentials_set(session, GNUTLS_CRD_CERTIFICATE, c->shown);
}

bool http_site_cert_has_name(struct http_site_cert *c, const char *name)
{
    gnutls_x509_crt_t cert;
    gnutls_datum_t der;
    bool has_name;
    VS_LOCK_SCOPE(&c->lock);

    if (gnutls_certificate_get_crt_raw(c->shown, 0, 0, &der) < 0 || gnutls_x509_crt_init(&cert) < 0)
        return false;
    has_name = gnutls_x509_crt_import(cert, &der, GNUTLS_X509_FMT_DER) == 0 &&
               gnutls_x509_crt_check_hostname(cert, name) != 0;
    gnutls_x509_crt_deinit(cert);
    return has_name;
}

void http_site_cert_print(struct http_site_cert *c, char ret[SITE_CERT_PRINT_BYTES])
{
    gnutls_datum_t pem = datum(c->chain);
    gnutls_x509_crt_t cert;
    uint8_t sum[32];
    size_t len = sizeof(sum);

    ret[0] = '\0';
    if (gnutls_x509_crt_init(&cert) < 0)
        return;
    if (gnutls_x509_crt_import(cert, &pem, GNUTLS_X509_FMT_PEM) >= 0 &&
        gnutls_x509_crt_get_fingerprint(cert, GNUTLS_DIG_SHA256, sum, &len) >= 0)
        for (size_t i = 0; i < len; i++)
            snprintf(ret + 3 * i, SITE_CERT_PRINT_BYTES - 3 * i, "%02X%s", sum[i],
                     i + 1 < len ? ":" : "");
    gnutls_x509_crt_deinit(cert);
}
