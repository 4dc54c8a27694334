/* Judges answers. Failure: what is not understood is S3_ODD or -VS_ECORRUPT, and never a success.
 */
#include "node/s3/answers.h"

#include "common/base/decimal.h"
#include "common/base/err.h"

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

#define CODE_CHARS  "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-"
#define TOKEN_BYTES 1024

/* Copy the next error code. It goes to logs and terminals, so any other text is dropped. */
static void take_code(const char *xml, char code[S3_CODE_BYTES])
{
    if (s3_tag(xml, "Code", code, S3_CODE_BYTES) == NULL || code[strspn(code, CODE_CHARS)] != '\0')
        code[0] = '\0';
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

/* Decode the character at *at, and advance beyond it. */
static char next_xml_char(const char **at)
{
    static const struct {
        const char *entity;
        char plain;
    } entities[] = { { "&quot;", '"' }, { "&#34;", '"' }, { "&apos;", '\'' }, { "&#39;", '\'' },
                     { "&lt;", '<' },   { "&gt;", '>' },  { "&amp;", '&' } };

    for (size_t i = 0; i < sizeof(entities) / sizeof(entities[0]); i++) {
        const size_t len = strlen(entities[i].entity);

        if (strncmp(*at, entities[i].entity, len) == 0) {
            *at += len;
            return entities[i].plain;
        }
    }
    return *(*at)++;
}

void s3_message(const char *body, char text[S3_MESSAGE_BYTES])
{
    static const char tag[] = "<Message>";
    const char *at = strstr(body, tag);
    size_t len = 0;

    at = at != NULL ? at + strlen(tag) : "";
    while (*at != '\0' && *at != '<' && len < S3_MESSAGE_BYTES - 1) {
        const char c = next_xml_char(&at);

        text[len++] = c;
        if (c < ' ' || c > '~')
            text[len - 1] = '?';
    }
    text[len] = '\0';
}

const char *s3_tag(const char *xml, const char *tag, char *text, size_t cap)
{
    size_t tag_len = strlen(tag), len;

    for (const char *at = strchr(xml, '<'); at != NULL; at = strchr(at + 1, '<')) {
        if (strncmp(at + 1, tag, tag_len) != 0 || at[1 + tag_len] != '>')
            continue;
        at += tag_len + 2;
        len = strcspn(at, "<");
        if (len >= cap || at[len] != '<' || at[len + 1] != '/')
            return NULL;
        memcpy(text, at, len);
        text[len] = '\0';
        return at + len;
    }
    return NULL;
}

int s3_page_begin(struct s3_page *p, const char *xml)
{
    char more[8];

    if (strstr(xml, "<ListBucketResult") == NULL ||
        s3_tag(xml, "IsTruncated", more, sizeof(more)) == NULL)
        return -VS_ECORRUPT;
    *p = (struct s3_page){ .at = xml, .more = strcmp(more, "true") == 0 };
    return p->more || strcmp(more, "false") == 0 ? 0 : -VS_ECORRUPT;
}

int s3_page_next(struct s3_page *p, char *name, size_t cap, uint64_t *ret_bytes)
{
    const char *from = strstr(p->at, "<Contents>"), *end, *pos = NULL;
    char size[24], class[16];

    if (from == NULL)
        return 0;
    end = strstr(from, "</Contents>");
    if (end == NULL)
        return -VS_ECORRUPT;
    pos = s3_tag(from, "Key", name, cap);
    if (pos == NULL || pos > end)
        return -VS_ECORRUPT;
    pos = s3_tag(from, "Size", size, sizeof(size));
    if (pos == NULL || pos > end)
        return -VS_ECORRUPT;
    pos = size;
    if (vs_decimal(&pos, UINT64_MAX, ret_bytes) < 0 || *pos != '\0')
        return -VS_ECORRUPT;
    pos = memmem(from, (size_t)(end - from), "<StorageClass>", strlen("<StorageClass>"));
    p->is_archive_class = pos != NULL &&
                          s3_tag(pos, "StorageClass", class, sizeof(class)) != NULL &&
                          (strcmp(class, "GLACIER") == 0 || strcmp(class, "DEEP_ARCHIVE") == 0);
    p->at = end;
    return 1;
}

/* Read one character of XML text, which may be an entity, and advance *pos. */
static char take_xml_char(const char **pos)
{
    static const struct {
        const char *text;
        char c;
    } entities[] = { { "&amp;", '&' }, { "&lt;", '<' },    { "&gt;", '>' },  { "&quot;", '"' },
                     { "&#34;", '"' }, { "&apos;", '\'' }, { "&#39;", '\'' } };

    for (size_t i = 0; i < sizeof(entities) / sizeof(entities[0]); i++) {
        if (strncmp(*pos, entities[i].text, strlen(entities[i].text)) == 0) {
            *pos += strlen(entities[i].text);
            return entities[i].c;
        }
    }
    return *(*pos)++;
}

bool s3_page_token(const char *xml, char *query, size_t cap)
{
    char token[TOKEN_BYTES];
    size_t len = 0;

    if (s3_tag(xml, "NextContinuationToken", token, sizeof(token)) == NULL)
        return false;
    for (const char *pos = token; *pos != '\0';) {
        char c = take_xml_char(&pos);

        if (len + sizeof("%00") > cap)
            return false;
        len += (size_t)snprintf(query + len, cap - len,
                                strchr(CODE_CHARS "~", c) != NULL ? "%c" : "%%%02X", (uint8_t)c);
    }
    return len > 0;
}

/* Find `text` between two positions. */
static const char *find_in(const char *from, const char *end, const char *text)
{
    return memmem(from, (size_t)(end - from), text, strlen(text));
}

bool s3_kept(const char *xml, const char *name, char code[S3_CODE_BYTES])
{
    size_t len = strlen(name);

    if (strstr(xml, "<DeleteResult") == NULL) { /* an error with status 200, or a proxy's page */
        take_code(xml, code);
        return true;
    }
    for (const char *e = strstr(xml, "<Error>"); e != NULL; e = strstr(e + 1, "<Error>")) {
        const char *end = strstr(e, "</Error>");
        const char *at = find_in(e, end != NULL ? end : e + strlen(e), name);

        if (at != NULL && at[len] == '<') {
            take_code(e, code);
            return true;
        }
    }
    return false;
}

bool s3_expires_versions(const char *xml, const char *prefix)
{
    const char *end;

    for (const char *rule = strstr(xml, "<Rule>");
         rule != NULL && (end = strstr(rule, "</Rule>")) != NULL; rule = strstr(end, "<Rule>")) {
        const char *only = find_in(rule, end, "<Prefix>");

        only = only != NULL ? only + strlen("<Prefix>") : "";
        if (find_in(rule, end, "<Status>Enabled<") != NULL &&
            find_in(rule, end, "<NoncurrentVersionExpiration>") != NULL &&
            find_in(rule, end, "<Tag>") == NULL && strncmp(only, prefix, strcspn(only, "<")) == 0)
            return true;
    }
    return false;
}
