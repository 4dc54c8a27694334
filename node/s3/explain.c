/* Says in a sentence what is wrong with an object store, and what to do. */
#include "node/s3/impl.h"

#include "common/base/err.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

/* Return by how many minutes the clock of this machine is ahead of the server's; 0 if unknown. */
static long minutes_ahead(const char *date)
{
    struct tm tm = { 0 };
    long ahead_s;

    if (strptime(date, "%a, %d %b %Y %H:%M:%S", &tm) == NULL)
        return 0;
    ahead_s = (long)(vs_real_ns(&vs_clock_system) / VS_NS_PER_S - timegm(&tm));
    return (ahead_s + (ahead_s < 0 ? -30 : 30)) / 60;
}

static const char *verb_of(const struct s3_call *c)
{
    static const char *const verbs[STORE_COST_KINDS] = { [STORE_COST_PUT] = "write to",
                                                         [STORE_COST_GET] = "read from",
                                                         [STORE_COST_LIST] = "list",
                                                         [STORE_COST_DELETE] = "delete from" };

    return verbs[c->kind];
}

/* Say whether libcurl may have taken a proxy for this endpoint from the environment. */
static bool may_use_proxy(const struct s3_place *p)
{
    bool is_tls = strncmp(p->origin, "https:", 6) == 0;
    const char *const names[] = { is_tls ? "https_proxy" : "http_proxy", "all_proxy", "ALL_PROXY",
                                  "HTTPS_PROXY" };

    for (unsigned i = 0; i < (is_tls ? 4u : 3u); i++) {
        const char *value = getenv(names[i]);

        if (value != NULL && value[0] != '\0')
            return true;
    }
    return false;
}

/* A request that got no response, or one with no known error code. */
static void explain_unclassified(const struct s3_call *c, char why[VS_WHY_BYTES])
{
    const struct s3_place *p = &c->store->place;
    char message[S3_MESSAGE_BYTES];

    s3_message(c->req.error, message);
    if (c->req.status == -EKEYREJECTED)
        (void)vs_explain(
            0, why,
            "The certificate of the object store %.60s is not trusted. If a CA of your own has "
            "signed it, name that in the environment: SSL_CERT_FILE=FILE.",
            p->origin);
    else if (c->req.status == -EINVAL)
        (void)vs_explain(
            0, why,
            "Local error, no request was sent to %.60s (libcurl: %.100s). Check the endpoint "
            "and SSL_CERT_FILE.",
            p->origin, c->req.error);
    else if (c->req.status < 0)
        (void)vs_explain(
            0, why,
            "The object store %.60s cannot be reached (%s). Its videos are back when it "
            "responds; check the network%s and the endpoint.",
            p->origin, vs_err_text(c->req.status), may_use_proxy(p) ? ", the proxy variables" : "");
    else if (c->req.http_status < 300) /* DeleteObjects, or a listing that cannot be used */
        (void)vs_explain(0, why,
                         "Cannot %s bucket %s at %.60s (%s). Check the permissions of the keys and "
                         "the log of the server.",
                         verb_of(c), p->bucket, p->origin,
                         c->code[0] != '\0' ? c->code : "invalid response");
    else if (c->code[0] == '\0')
        (void)vs_explain(0, why,
                         "The object store %.60s responds with HTTP %u and no S3 error code. Check "
                         "the endpoint, and any proxy before it.",
                         p->origin, c->req.http_status);
    else if (message[0] != '\0')
        (void)vs_explain(0, why, "Cannot %s bucket %s at %.60s (%u %s). The server says: \"%s\".",
                         verb_of(c), p->bucket, p->origin, c->req.http_status, c->code, message);
    else
        (void)vs_explain(
            0, why,
            "The object store %.60s returns %u %s for a request to %s bucket %s. Ask its "
            "provider, or wait.",
            p->origin, c->req.http_status, c->code, verb_of(c), p->bucket);
}

void s3_explain(const struct s3_call *c, char why[VS_WHY_BYTES])
{
    const struct s3_place *p = &c->store->place;
    const char *keys = p->keys[0] != '\0' ? p->keys : "~/.aws/credentials or the environment";
    long minutes;

    switch (c->verdict) {
    case S3_KEYS:
        (void)vs_explain(
            0, why,
            "The object store %.60s refuses the keys (%s). Put valid ones into %.80s; they are "
            "reloaded automatically.",
            p->origin, c->code, keys);
        break;
    case S3_FORBIDDEN:
        (void)vs_explain(
            0, why,
            "The keys may not %s bucket %s at %.60s (%s). Give them the rights to list, read, "
            "write and delete there.",
            verb_of(c), p->bucket, p->origin, c->code[0] != '\0' ? c->code : "403");
        break;
    case S3_ARCHIVED:
        (void)vs_explain(0, why,
                         "Bucket %s at %.60s has archived objects, which cannot be read (%s). "
                         "Restore them, and remove the lifecycle rule that archives them.",
                         p->bucket, p->origin, c->code);
        break;
    case S3_CLOCK:
        minutes = minutes_ahead(c->date);
        (void)vs_explain(
            0, why,
            "The clock of this machine is %ld minutes %s that of the object store %.60s, which "
            "refuses requests for that. Set the clock (timedatectl set-ntp true).",
            minutes < 0 ? -minutes : minutes, minutes < 0 ? "behind" : "ahead of", p->origin);
        break;
    case S3_NO_BUCKET:
        (void)vs_explain(
            0, why,
            "There is no bucket %s at %.60s. Create it; or, if it held videos, ask its provider "
            "where it is.",
            p->bucket, p->origin);
        break;
    case S3_REGION:
        (void)vs_explain(
            0, why, "Bucket %s is not in region %s of %.60s (%s). Give its region: --region NAME.",
            p->bucket, p->region, p->origin, c->code);
        break;
    case S3_FULL:
        (void)vs_explain(
            0, why,
            "Bucket %s at %.60s is full (%s). Its videos can be read; raise its quota, or "
            "delete something.",
            p->bucket, p->origin, c->code[0] != '\0' ? c->code : "507");
        break;
    default:
        explain_unclassified(c, why);
    }
}
