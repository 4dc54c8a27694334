/* Reads keys. Failure: the sentence names the file, and never what is in it. */
#include "node/s3/keys.h"

#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/os/text_file.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#define KEYS_FILE_BYTES_MAX 65536
#define UTF8_BOM            "\xef\xbb\xbf"
#define USUAL_PROFILE       "default"

/* ---- the text of a file ---- */

static bool is_blank(char c)
{
    return c == ' ' || c == '\t' || c == '\r';
}

/* Copy what stands between two positions, without the blanks around it. */
static bool copy_trimmed(const char *from, const char *end, char *to, size_t cap)
{
    while (from < end && is_blank(*from))
        from++;
    while (end > from && is_blank(end[-1]))
        end--;
    if ((size_t)(end - from) >= cap)
        return false;
    memcpy(to, from, (size_t)(end - from));
    to[end - from] = '\0';
    return true;
}

/* The same for a value, without its quotes or a comment behind it. */
static bool copy_value(const char *from, const char *end, char *to, size_t cap)
{
    const char *start = from, *quote;

    while (start < end && is_blank(*start))
        start++;
    quote = start < end && (*start == '"' || *start == '\'')
                ? memchr(start + 1, *start, (size_t)(end - start - 1))
                : NULL;
    if (quote != NULL)
        return copy_trimmed(start + 1, quote, to, cap);
    for (const char *c = start; c + 1 < end; c++)
        if (is_blank(*c) && (c[1] == '#' || c[1] == ';'))
            end = c;
    return copy_trimmed(from, end, to, cap);
}

static bool take_line(struct s3_keys *k, const char *line, const char *end)
{
    const char *equals = memchr(line, '=', (size_t)(end - line));
    char name[32];

    if (equals == NULL || !copy_trimmed(line, equals, name, sizeof(name)))
        return true;
    if (strcmp(name, "aws_access_key_id") == 0)
        return copy_value(equals + 1, end, k->key, sizeof(k->key));
    if (strcmp(name, "aws_secret_access_key") == 0)
        return copy_value(equals + 1, end, k->secret, sizeof(k->secret));
    if (strcmp(name, "aws_session_token") == 0)
        return copy_value(equals + 1, end, k->token, sizeof(k->token));
    return true;
}

bool s3_keys_parse(const char *text, const char *profile, struct s3_keys *k)
{
    bool ours = true, fits = true;

    if (strncmp(text, UTF8_BOM, strlen(UTF8_BOM)) == 0)
        text += strlen(UTF8_BOM);
    for (const char *line = text, *end; *line != '\0'; line = end + (*end == '\n')) {
        end = line + strcspn(line, "\n");
        while (line < end && is_blank(*line))
            line++;
        if (*line == '[') {
            size_t len = strlen(profile);

            ours = strncmp(line + 1, profile, len) == 0 && line[1 + len] == ']';
        } else if (ours && *line != '#' && *line != ';') {
            fits = take_line(k, line, end) && fits;
        }
    }
    return fits && k->key[0] != '\0' && k->secret[0] != '\0';
}

/* ---- sources ---- */

static int from_file(struct s3_keys *k, const char *path, const char *profile, char *why)
{
    VS_AUTO_FREE char *text = NULL;
    struct stat st;
    size_t len = 0;
    int r = stat(path, &st) < 0 ? -errno : 0;

    if (r == 0 && (st.st_mode & 077) != 0)
        return vs_explain(-EACCES, why,
                          "%.90s holds keys, and others may read it; run: chmod 600 %.90s", path,
                          path);
    if (r == 0)
        r = text_file_load(path, KEYS_FILE_BYTES_MAX, &text, &len);
    if (r < 0)
        return vs_explain(r, why, "the keys in %.150s cannot be read: %s", path, vs_err_text(r));
    if (strncmp(text, "\xff\xfe", 2) == 0 || strncmp(text, "\xfe\xff", 2) == 0)
        r = vs_explain(-EINVAL, why,
                       "%.150s begins with the byte order mark of UTF-16; save it as UTF-8", path);
    else if (!s3_keys_parse(text, profile, k))
        r = vs_explain(-EINVAL, why,
                       "%.120s has no aws_access_key_id and aws_secret_access_key for [%.40s]",
                       path, profile);
    explicit_bzero(text, len);
    return r;
}

static const char *env_or(const char *name, const char *usual)
{
    const char *v = getenv(name);

    return v != NULL && v[0] != '\0' ? v : usual;
}

static int from_usual_places(struct s3_keys *k, char *why)
{
    const char *key = env_or("AWS_ACCESS_KEY_ID", NULL);
    const char *secret = env_or("AWS_SECRET_ACCESS_KEY", NULL);
    const char *file = env_or("AWS_SHARED_CREDENTIALS_FILE", NULL);
    char home[4096];

    if (key != NULL && secret != NULL) {
        if (snprintf(k->key, sizeof(k->key), "%s", key) < (int)sizeof(k->key) &&
            snprintf(k->secret, sizeof(k->secret), "%s", secret) < (int)sizeof(k->secret) &&
            snprintf(k->token, sizeof(k->token), "%s", env_or("AWS_SESSION_TOKEN", "")) <
                (int)sizeof(k->token))
            return 0;
        return vs_explain(-EINVAL, why, "a key in the environment is too long");
    }
    if (file == NULL) {
        snprintf(home, sizeof(home), "%s/.aws/credentials", env_or("HOME", ""));
        file = home;
        if (access(file, F_OK) < 0)
            return vs_explain(
                -ENOENT, why,
                "there are no keys for the object store: give --credentials FILE, a file with the "
                "lines aws_access_key_id=... and aws_secret_access_key=... and the mode 600");
    }
    return from_file(k, file, env_or("AWS_PROFILE", USUAL_PROFILE), why);
}

int s3_keys_load(struct s3_keys **ret, const struct s3_place *place, char why[VS_WHY_BYTES])
{
    struct s3_keys *k = calloc(1, sizeof(*k));
    int r;

    if (k == NULL)
        return vs_explain(-ENOMEM, why, "out of memory");
    k->http = (struct http_keys){ k->key, k->secret, k->region };
    snprintf(k->region, sizeof(k->region), "%s", place->region);
    r = place->keys[0] != '\0' ? from_file(k, place->keys, USUAL_PROFILE, why)
                               : from_usual_places(k, why);
    /* They become lines of a request. */
    if (r == 0 && (strpbrk(k->key, "\r\n:") != NULL || strpbrk(k->token, "\r\n") != NULL))
        r = vs_explain(-EINVAL, why, "the key of the object store has a line break");
    if (r < 0) {
        s3_keys_free(k);
        return r;
    }
    *ret = k;
    return 0;
}

bool s3_keys_same(const struct s3_keys *a, const struct s3_keys *b)
{
    return strcmp(a->key, b->key) == 0 && strcmp(a->secret, b->secret) == 0 &&
           strcmp(a->token, b->token) == 0;
}

void s3_keys_free(struct s3_keys *k)
{
    while (k != NULL) {
        struct s3_keys *older = k->older;

        explicit_bzero(k, sizeof(*k));
        free(k);
        k = older;
    }
}
