/* x509: private keys, requests for certificates, and certificates, all as PEM text on the heap,
 * which the caller frees (keys with x509_key_free()).
 *
 * A request (PKCS #10) proves that who makes it has the private key, which stays with them.
 *
 * No files. Threads: any. Errors: -EINVAL: a text is not what it should be;
 * -ENOMEM. */
#ifndef VS_COMMON_CLUSTER_X509_H
#define VS_COMMON_CLUSTER_X509_H

#include <stdint.h>

#define X509_PEM_BYTES_MAX 8192

struct http_member;

/* Make a key on the curve P-256. */
int x509_key_new(char **ret_key);
void x509_key_free(char *key); /* Overwrites it first. NULL is allowed. */
int x509_request(const char *key, char **ret_request);

/* What the CA certifies. */
struct x509_grant {
    const struct http_member *member; /* NULL: the CA itself, whose key has made the request */
    int64_t begins_s, ends_s;         /* seconds since 1970 */
    /* Names of a web site, "DNS:nas,IP:10.0.0.2", which its own key certifies, like the CA. NULL:
     * it is none. */
    const char *site;
};

/* Sign a request. `ca_cert` is NULL for that of the CA itself. */
int x509_certify(const char *ca_cert, const char *ca_key, const char *request,
                 const struct x509_grant *grant, char **ret_cert);

#endif
