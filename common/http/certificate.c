/* certificate: reads and judges certificates with GnuTLS.
 *
 * Happy path: the library has checked during the handshake that the caller has the private key; the
 * chain, the time and the name are checked here. Failure: the sentence says which of them is
 * wrong. */
#include "common/http/certificate.h"
#include "common/base/err.h"
#include <gnutls/x509.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

static gnutls_datum_t datum(const char *pem)
{
    return (gnutls_datum_t){ (unsigned char *)(uintptr_t)pem, (unsigned)strlen(pem) };
}

static int member_of(const gnutls_datum_t *bytes, gnutls_x509_crt_fmt_t format,
                     struct http_member *ret)
{
    char name[HTTP_MEMBER_BYTES];
    size_t len = sizeof(name), serial_bytes = sizeof(uint64_t);
    uint8_t serial[sizeof(uint64_t)];
    gnutls_x509_crt_t cert;
    int r;

    if (gnutls_x509_crt_init(&cert) < 0)
        return -ENOMEM;
    r = gnutls_x509_crt_import(cert, bytes, format);
    if (r >= 0)
        r = gnutls_x509_crt_get_dn_by_oid(cert, GNUTLS_OID_X520_COMMON_NAME, 0, 0, name, &len);
    r = r < 0 ? -EINVAL : http_member_parse(name, ret);
    if (r == 0) {
        ret->begins_s = gnutls_x509_crt_get_activation_time(cert);
        ret->ends_s = gnutls_x509_crt_get_expiration_time(cert);
        if (gnutls_x509_crt_get_serial(cert, serial, &serial_bytes) == 0)
            for (size_t i = 0; i < serial_bytes; i++)
                ret->serial = ret->serial << 8 | serial[i];
    }
    gnutls_x509_crt_deinit(cert);
    return r;
}

int http_certificate_member(const char *pem, struct http_member *ret)
{
    const gnutls_datum_t bytes = datum(pem);

    return member_of(&bytes, GNUTLS_X509_FMT_PEM, ret);
}

int http_certificate_prepare(struct http_identity *me)
{
    const gnutls_datum_t ca = datum(me->ca), cert = datum(me->cert), key = datum(me->key);
    gnutls_certificate_credentials_t c;

    if (gnutls_certificate_allocate_credentials(&c) < 0)
        return -ENOMEM;
    if (gnutls_certificate_set_x509_trust_mem(c, &ca, GNUTLS_X509_FMT_PEM) < 1 ||
        gnutls_certificate_set_x509_key_mem(c, &cert, &key, GNUTLS_X509_FMT_PEM) < 0) {
        gnutls_certificate_free_credentials(c);
        return -EINVAL;
    }
    me->credentials = c;
    return 0;
}

void http_certificate_forget(void *credentials)
{
    if (credentials != NULL)
        gnutls_certificate_free_credentials(credentials);
}

void http_certificate_show(void *session, const struct http_identity *me)
{
    /* The session has credentials already, so these replace them, and no memory is needed. */
    (void)gnutls_credentials_set(session, GNUTLS_CRD_CERTIFICATE, me->credentials);
}

static int refuse(char *why, const char *sentence)
{
    vs_why_printf(why, "%s", sentence);
    return -EACCES;
}

int http_certificate_judge(void *session, struct http_member *ret, char why[VS_WHY_BYTES])
{
    unsigned count = 0, status = 0;
    const gnutls_datum_t *chain = gnutls_certificate_get_peers(session, &count);

    if (chain == NULL || count == 0)
        return refuse(why, "it presents no certificate; give it one from this cluster");
    if (gnutls_certificate_verify_peers2(session, &status) < 0)
        return refuse(why, "its certificate cannot be checked; give it one from this cluster");
    if ((status & (GNUTLS_CERT_SIGNER_NOT_FOUND | GNUTLS_CERT_SIGNATURE_FAILURE)) != 0)
        return refuse(why,
                      "its certificate is from another cluster; give it one from this cluster");
    if ((status & GNUTLS_CERT_EXPIRED) != 0)
        return refuse(why, "its certificate has expired; invite it again (vstackfs cluster "
                           "invite), and check the clocks of both machines");
    if ((status & GNUTLS_CERT_NOT_ACTIVATED) != 0)
        return refuse(why, "its certificate is not valid yet; set the clocks of both machines");
    if (status != 0 || member_of(&chain[0], GNUTLS_X509_FMT_DER, ret) < 0)
        return refuse(why, "its certificate is not valid; give it one from this cluster");
    return 0;
}
