/* Judges answers. Failure: what is not understood is S3_ODD or -VS_ECORRUPT, and never a success.
 */
#include "node/s3/answers.h"

#include "common/base/decimal.h"
#include "common/base/err.h"
#include "node/s3/xml.h"

#include <stdio.h>
#include <string.h>

static const struct {
    const char *code;
    enum s3_verdict verdict;
} codes[] = {
    { "SlowDown", S3_SLOW_DOWN },
    { "TooManyRequests", S3_SLOW_DOWN },
    { "RequestTimeout", S3_AGAIN },
    { "OperationAborted", S3_AGAIN },
    { "ConditionalRequestConflict", S3_AGAIN },
    { "IncompleteBody", S3_AGAIN },
    /* The bytes were changed on their way; the server has kept nothing. */
    { "BadDigest", S3_AGAIN },
    { "XAmzContentSHA256Mismatch", S3_AGAIN },
    { "NoSuchBucket", S3_NO_BUCKET },
    { "NoSuchKey", S3_MISSING },
    { "InvalidObjectState", S3_ARCHIVED },
    { "QuotaExceeded", S3_FULL },
    { "XMinioAdminBucketQuotaExceeded", S3_FULL },
    { "InsufficientStorage", S3_FULL },
    { "XMinioStorageFull", S3_FULL },
    { "InvalidAccessKeyId", S3_KEYS },
    { "SignatureDoesNotMatch", S3_KEYS },
    { "ExpiredToken", S3_KEYS },
    { "InvalidToken", S3_KEYS },
    { "TokenRefreshRequired", S3_KEYS },
    { "RequestTimeTooSkewed", S3_CLOCK },
    { "AuthorizationHeaderMalformed", S3_REGION },
    { "PermanentRedirect", S3_REGION },
    { "IllegalLocationConstraintException", S3_REGION },
    { "NotImplemented", S3_NO_CONDITIONS },
};

#define CODE_CHARS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-"

/* ---- single elements ---- */

struct lookup {
    const char *path;
    bool is_found, is_whole;
    char text[S3_XML_TEXT_BYTES];
};

static bool is_at(const struct s3_xml_element *e, const char *path)
{
    return strcmp(e->path, path) == 0;
}

static void lookup_take(void *arg, const struct s3_xml_element *e)
{
    struct lookup *l = arg;

    if (l->is_found || !is_at(e, l->path))
        return;
    l->is_found = true;
    l->is_whole = e->is_whole;
    snprintf(l->text, sizeof(l->text), "%s", e->text);
}

/* Find the first element with this path. Only the beginning of an error's body is kept, so the
 * document need not be complete. */
static void look_up(const char *xml, const char *path, struct lookup *ret)
{
    *ret = (struct lookup){ .path = path };
    (void)s3_xml_each(xml, lookup_take, ret);
}

/* A code goes to logs and terminals, so any other text is dropped. */
static void copy_code(const char *text, char code[S3_CODE_BYTES])
{
    const size_t len = strspn(text, CODE_CHARS);

    code[0] = '\0';
    if (text[len] == '\0' && len < S3_CODE_BYTES)
        memcpy(code, text, len + 1);
}

static void take_code(const char *xml, char code[S3_CODE_BYTES])
{
    struct lookup l = { .is_whole = false };

    if (xml[0] != '\0') /* A success has no such body, and needs no parser. */
        look_up(xml, "/Error/Code", &l);
    copy_code(l.is_whole ? l.text : "", code);
}

/* Garage and Backblaze B2 report a quota as AccessDenied; only the message differs. */
static bool mentions_quota(const char *body)
{
    return strstr(body, "quota is reached") != NULL || strstr(body, "storage cap exceeded") != NULL;
}

enum s3_verdict s3_judge(unsigned http_status, const char *body, char code[S3_CODE_BYTES])
{
    take_code(body, code);
    if (http_status >= 200 && http_status < 300)
        return S3_OK;
    for (unsigned i = 0; i < sizeof(codes) / sizeof(codes[0]); i++)
        if (strcmp(code, codes[i].code) == 0)
            return codes[i].verdict;
    switch (http_status) {
    case 301:
    case 307:
        return S3_REGION;
    case 401:
        return S3_KEYS;
    case 403:
        return mentions_quota(body) ? S3_FULL : S3_FORBIDDEN;
    case 404: /* Without a code it comes from a reverse proxy whose server is restarting. */
        return code[0] == '\0' ? S3_AGAIN : S3_ODD;
    case 412:
        return S3_EXISTS;
    case 416:
        return S3_BEYOND;
    case 429:
    case 503:
        return S3_SLOW_DOWN;
    case 507:
        return S3_FULL;
    case 0:
    case 408:
        return S3_AGAIN;
    default:
        return http_status >= 500 ? S3_AGAIN : S3_ODD;
    }
}

void s3_message(const char *body, char text[S3_MESSAGE_BYTES])
{
    struct lookup l;

    look_up(body, "/Error/Message", &l);
    snprintf(text, S3_MESSAGE_BYTES, "%.*s", S3_MESSAGE_BYTES - 1, l.text);
    for (char *c = text; *c != '\0'; c++)
        if (*c < ' ' || *c > '~')
            *c = '?';
}

bool s3_is_versioned(const char *xml)
{
    struct lookup l;

    look_up(xml, "/VersioningConfiguration/Status", &l);
    return strcmp(l.text, "Enabled") == 0;
}

/* ---- listings ---- */

#define PAGE "/ListBucketResult"

struct page_reader {
    s3_object_fn *fn; /* NULL while the page is checked */
    void *arg;
    bool is_corrupt, has_end, has_more;
    struct s3_listed object;
    bool has_size;
    char name[S3_XML_TEXT_BYTES];
};

static void page_end_object(struct page_reader *p)
{
    if (p->object.name == NULL || !p->has_size)
        p->is_corrupt = true;
    else if (p->fn != NULL && !p->fn(p->arg, &p->object))
        p->fn = NULL;
    p->object = (struct s3_listed){ .name = NULL };
    p->has_size = false;
}

static void page_take(void *arg, const struct s3_xml_element *e)
{
    struct page_reader *p = arg;
    const char *text = e->text;

    if (is_at(e, PAGE "/IsTruncated")) {
        p->has_more = strcmp(text, "true") == 0;
        p->has_end = p->has_more || strcmp(text, "false") == 0;
    } else if (is_at(e, PAGE "/Contents/Key") && e->is_whole) {
        snprintf(p->name, sizeof(p->name), "%s", text);
        p->object.name = p->name;
    } else if (is_at(e, PAGE "/Contents/Size")) {
        p->has_size = vs_decimal(&text, UINT64_MAX, &p->object.bytes) >= 0 && *text == '\0';
    } else if (is_at(e, PAGE "/Contents/StorageClass")) {
        p->object.is_archived = strcmp(text, "GLACIER") == 0 || strcmp(text, "DEEP_ARCHIVE") == 0;
    } else if (is_at(e, PAGE "/Contents")) {
        page_end_object(p);
    }
}

int s3_page_each(const char *xml, s3_object_fn *fn, void *arg)
{
    struct page_reader checked = { .fn = NULL }, p = { .fn = fn, .arg = arg };

    if (s3_xml_each(xml, page_take, &checked) < 0 || checked.is_corrupt || !checked.has_end)
        return -VS_ECORRUPT;
    return s3_xml_each(xml, page_take, &p) < 0 ? -VS_ECORRUPT : p.has_more;
}

bool s3_page_token(const char *xml, char *query, size_t cap)
{
    struct lookup l;
    size_t len = 0;

    look_up(xml, PAGE "/NextContinuationToken", &l);
    for (const char *c = l.text; l.is_whole && *c != '\0'; c++) {
        if (len + sizeof("%00") > cap)
            return false;
        len += (size_t)snprintf(query + len, cap - len,
                                strchr(CODE_CHARS "~", *c) != NULL ? "%c" : "%%%02X", (uint8_t)*c);
    }
    return len > 0;
}

/* ---- deletions ---- */

struct deletion_reader {
    const char *name;
    char *ret_code;
    bool is_result, is_kept;
    bool is_ours; /* This and `code` belong to the current error. */
    char code[S3_CODE_BYTES];
};

static void deletion_take(void *arg, const struct s3_xml_element *e)
{
    struct deletion_reader *d = arg;

    if (is_at(e, "/DeleteResult/Error/Key")) {
        d->is_ours = strcmp(e->text, d->name) == 0;
    } else if (is_at(e, "/DeleteResult/Error/Code")) {
        copy_code(e->text, d->code);
    } else if (is_at(e, "/DeleteResult/Error")) {
        if (d->is_ours) {
            d->is_kept = true;
            copy_code(d->code, d->ret_code);
        }
        d->is_ours = false;
        d->code[0] = '\0';
    } else if (is_at(e, "/DeleteResult")) {
        d->is_result = true;
    }
}

bool s3_kept(const char *xml, const char *name, char code[S3_CODE_BYTES])
{
    struct deletion_reader d = { .name = name, .ret_code = code };

    if (s3_xml_each(xml, deletion_take, &d) == 0 && d.is_result)
        return d.is_kept;
    take_code(xml, code); /* It is an error with status 200, or a proxy's page. */
    return true;
}

/* ---- lifecycle rules ---- */

#define RULE "/LifecycleConfiguration/Rule"

struct rule_reader {
    const char *prefix;
    bool has_match;
    bool is_enabled, expires_versions, is_for_others; /* of the current rule */
};

static void rule_take(void *arg, const struct s3_xml_element *e)
{
    struct rule_reader *r = arg;
    const char *name = strrchr(e->path, '/');
    const bool covers_prefix = strncmp(e->text, r->prefix, strlen(e->text)) == 0;

    if (strncmp(e->path, RULE, strlen(RULE)) != 0)
        return;
    if (is_at(e, RULE "/Status")) {
        r->is_enabled = strcmp(e->text, "Enabled") == 0;
    } else if (is_at(e, RULE "/NoncurrentVersionExpiration")) {
        r->expires_versions = true;
    } else if (strcmp(name, "/Tag") == 0 || (strcmp(name, "/Prefix") == 0 && !covers_prefix)) {
        r->is_for_others = true;
    } else if (is_at(e, RULE)) {
        const bool matches = r->is_enabled && r->expires_versions && !r->is_for_others;

        *r = (struct rule_reader){ .prefix = r->prefix, .has_match = r->has_match || matches };
    }
}

bool s3_expires_versions(const char *xml, const char *prefix)
{
    struct rule_reader r = { .prefix = prefix };

    return s3_xml_each(xml, rule_take, &r) == 0 && r.has_match;
}
