/* Says in a sentence what is wrong with an object store, and what to do. */
#include "node/s3/impl.h"

#include "common/base/err.h"

#include <stdio.h>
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

/* A request that got no response, or one with no known error code. */
static void explain_unclassified(const struct s3_call *c, char why[S3_WHY_BYTES])
{
    const struct s3_place *p = &c->store->place;

    if (c->req.status == -EKEYREJECTED)
        (void)vs_explain(
            0, why, S3_WHY_BYTES,
            "The certificate of the object store %.60s is not trusted. If a CA of your own has "
            "signed it, name that in the environment: SSL_CERT_FILE=FILE.",
            p->origin);
    else if (c->req.status == -EINVAL)
        (void)vs_explain(
            0, why, S3_WHY_BYTES,
            "Local error, no request was sent to %.60s (libcurl: %.100s). Check the endpoint "
            "and SSL_CERT_FILE.",
            p->origin, c->req.error);
    else if (c->req.status < 0)
        (void)vs_explain(
            0, why, S3_WHY_BYTES,
            "The object store %.60s cannot be reached (%s). Its films are back when it "
            "answers; look at the network and at its endpoint.",
            p->origin, vs_err_text(c->req.status));
    else
        (void)vs_explain(
            0, why, S3_WHY_BYTES,
            "The object store %.60s answers %u%s%s to a request for bucket %s. Ask its "
            "provider, or wait.",
            p->origin, c->req.http_status, c->code[0] != '\0' ? " " : "", c->code, p->bucket);
}

void s3_explain(const struct s3_call *c, char why[S3_WHY_BYTES])
{
    const struct s3_place *p = &c->store->place;
    const char *keys = p->keys[0] != '\0' ? p->keys : "~/.aws/credentials or the environment";
    long minutes;

    switch (c->verdict) {
    case S3_KEYS:
        (void)vs_explain(
            0, why, S3_WHY_BYTES,
            "The object store %.60s refuses the keys (%s). Put valid ones into %.80s: they are "
            "read again by themselves.",
            p->origin, c->code, keys);
        break;
    case S3_FORBIDDEN:
        (void)vs_explain(
            0, why, S3_WHY_BYTES,
            "The keys may not %s bucket %s at %.60s. Give them the rights to list, read, write "
            "and delete there.",
            c->req.method == HTTP_PUT ? "write to" : "read", p->bucket, p->origin);
        break;
    case S3_CLOCK:
        minutes = minutes_ahead(c->date);
        (void)vs_explain(
            0, why, S3_WHY_BYTES,
            "The clock of this machine is %ld minutes %s that of the object store %.60s, which "
            "refuses requests for that. Set the clock (timedatectl set-ntp true).",
            minutes < 0 ? -minutes : minutes, minutes < 0 ? "behind" : "ahead of", p->origin);
        break;
    case S3_NO_BUCKET:
        (void)vs_explain(
            0, why, S3_WHY_BYTES,
            "There is no bucket %s at %.60s. Make it; or, if it had films, ask its provider where "
            "it is.",
            p->bucket, p->origin);
        break;
    case S3_REGION:
        (void)vs_explain(
            0, why, S3_WHY_BYTES,
            "Bucket %s is not in region %s of %.60s (%s). Give its region: --region NAME.",
            p->bucket, p->region, p->origin, c->code);
        break;
    case S3_FULL:
        (void)vs_explain(
            0, why, S3_WHY_BYTES,
            "Bucket %s at %.60s is full (%s). Films in it can be read; raise its limit, or "
            "delete something.",
            p->bucket, p->origin, c->code[0] != '\0' ? c->code : "507");
        break;
    default:
        explain_unclassified(c, why);
    }
}
