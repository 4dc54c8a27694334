/* certificate: reads whom a certificate names, and judges the one that a caller shows. The door to
 * GnuTLS, which libmicrohttpd uses. For this folder only. Threads: any. */
#ifndef VS_COMMON_HTTP_CERTIFICATE_H
#define VS_COMMON_HTTP_CERTIFICATE_H

#include "common/base/err.h"
#include "common/http/identity.h"

/* Read the name in a certificate in PEM. -EINVAL: it is none, or names no member of a cluster. */
int http_certificate_member(const char *pem, struct http_member *ret);

/* Prepare the certificate, the key and the CA of `me` for servers, in me->credentials. -EINVAL: one
 * of them is invalid, or the key is not that of the certificate; -ENOMEM. */
int http_certificate_prepare(struct http_identity *me);
void http_certificate_forget(void *credentials); /* NULL is allowed. */
/* Be `me` in a TLS session whose handshake has not begun. `session` is a gnutls_session_t. */
void http_certificate_show(void *session, const struct http_identity *me);

/* Judge the certificate that the caller of a TLS session has shown. `session` is a
 * gnutls_session_t. -EACCES: the caller is no member; `why` is a sentence. */
int http_certificate_judge(void *session, struct http_member *ret, char why[VS_WHY_BYTES]);

#endif
