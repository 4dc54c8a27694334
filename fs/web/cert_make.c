/* cert_make: makes a certificate for the web page. Failure: an interrupted call may leave a new key
 * with the former certificate; a page that runs goes on with what it has, and the next call mends
 * it. */
#include "fs/web/cert_make.h"
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/base/err.h"
#include "common/cluster/json.h"
#include "common/cluster/x509.h"
#include "common/os/text_file.h"
#include <arpa/inet.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define VALID_S    (INT64_C(825) * 86400) /* Some browsers take no longer one. */
#define CLOCKS_S   3600                   /* The clock of a browser may be behind. */
#define NAME_BYTES 253                    /* longest host name (RFC 1035, 2.3.4) */

/* Write the names as a certificate lists them. */
static int list_names(const char *const names[], unsigned count, char **ret, char *why)
{
    char machine[HOST_NAME_MAX + 1] = "", address[sizeof(struct in6_addr)];
    size_t len;
    FILE *out = open_memstream(ret, &len);
    int r = out != NULL ? 0 : vs_explain(-ENOMEM, why, "out of memory");

    (void)gethostname(machine, sizeof(machine) - 1);
    if (r == 0 && count == 0)
        fprintf(out, "DNS:%s,DNS:%s.local,DNS:localhost,IP:127.0.0.1", machine, machine);
    for (unsigned i = 0; r == 0 && i < count; i++) {
        bool is_address = inet_pton(AF_INET, names[i], address) == 1 ||
                          inet_pton(AF_INET6, names[i], address) == 1;

        if (!is_address && !cluster_word_ok(names[i], NAME_BYTES, CLUSTER_ID_LETTERS))
            r = vs_explain(-EINVAL, why, "'%.100s' is neither a host name nor an IP address",
                           names[i]);
        fprintf(out, "%s%s:%s", i > 0 ? "," : "", is_address ? "IP" : "DNS", names[i]);
    }
    if (out != NULL)
        fclose(out);
    return r;
}

static int save(const char *folder, const char *name, const char *text, mode_t mode, char *why)
{
    VS_AUTO_FREE char *path = NULL;
    int r = asprintf(&path, "%s/%s", folder, name) < 0 ? -ENOMEM : text_file_save(path, text, mode);

    return r == 0 ? 0
                  : vs_explain(r, why, "cannot write %.300s/%s: %s", folder, name, vs_err_text(r));
}

int web_cert_make(const char *folder, const char *const names[], unsigned count,
                  char why[VS_WHY_BYTES])
{
    int64_t now_s = vs_real_ns(&vs_clock_system) / VS_NS_PER_S;
    struct x509_grant grant = { .begins_s = now_s - CLOCKS_S, .ends_s = now_s + VALID_S };
    VS_AUTO_FREE char *site = NULL, *request = NULL, *cert = NULL;
    char *key = NULL;
    int r = list_names(names, count, &site, why);

    if (r < 0)
        return r;
    grant.site = site;
    if (mkdir(folder, 0700) < 0 && errno != EEXIST)
        return vs_explain(-errno, why, "cannot create %.300s: %s", folder, vs_err_text(-errno));
    r = x509_key_new(&key);
    if (r == 0)
        r = x509_request(key, &request);
    if (r == 0)
        r = x509_certify(NULL, key, request, &grant, &cert);
    if (r < 0)
        (void)vs_explain(r, why, "cannot create a certificate: %s", vs_err_text(r));
    else
        r = save(folder, SITE_CERT_KEY, key, 0600, why);
    if (r == 0)
        r = save(folder, SITE_CERT_CHAIN, cert, 0644, why);
    x509_key_free(key);
    return r;
}
