/* site_cert: the certificate that a server shows to browsers, which need none of their own.
 *
 * A folder has it in two files, named as certbot and other clients of ACME (RFC 8555) write them:
 *
 *   fullchain.pem   the certificate, and those of who signed it
 *   privkey.pem     its private key, which other users may not read
 *
 * Happy path: whoever renews the certificate replaces the files, and connections that begin later
 * get the new one. Failure: new files that are invalid, or do not belong together yet, are a
 * warning in the log, and the former certificate stays in use until they change again.
 *
 * Threads: any. */
#ifndef VS_COMMON_HTTP_SITE_CERT_H
#define VS_COMMON_HTTP_SITE_CERT_H

#include "common/base/err.h"

#define SITE_CERT_CHAIN       "fullchain.pem"
#define SITE_CERT_KEY         "privkey.pem"
/* room for a fingerprint: 32 bytes as "AB:CD:...", and a NUL */
#define SITE_CERT_PRINT_BYTES 96

struct http_site_cert;

/* Load the certificate in `folder`. On error `why` is a sentence. */
int http_site_cert_open(struct http_site_cert **ret, const char *folder, char why[VS_WHY_BYTES]);

/* Free a certificate that no server was given. Connections may use that of a server until the
 * process ends. */
void http_site_cert_close(struct http_site_cert *c);

/* Write the SHA-256 fingerprint, as browsers show it, of the certificate that was loaded first. */
void http_site_cert_print(struct http_site_cert *c, char ret[SITE_CERT_PRINT_BYTES]);

/* Say whether the certificate that is in use was issued for this host name. */
bool http_site_cert_has_name(struct http_site_cert *c, const char *name);

/* ---- for common/http/mhd.c ---- */

/* Return the two texts that were loaded first; the key is that of the certificate. */
const char *http_site_cert_chain(const struct http_site_cert *c);
const char *http_site_cert_key(const struct http_site_cert *c);
/* Show the newest certificate in this TLS session, which has not begun yet. */
void http_site_cert_show(struct http_site_cert *c, void *session);

#endif
