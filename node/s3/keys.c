/* Reads keys. Failure: the sentence names the file, and never what is in it. */
#include "node/s3/keys.h"

#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/text/edited_file.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#define KEYS_FILE_BYTES_MAX 65536
#define USUAL_PROFILE       "default"

/* ---- the text of a file ---- */

static int take_entry(struct edited_file *f, char *entry, struct s3_keys *k, char *why)
{
    const struct {
        const char *name;
        char *to;
        size_t bytes;
    } fields[] = { { "aws_access_key_id", k->key, sizeof(k->key) },
                   { "aws_secret_access_key", k->secret, sizeof(k->secret) },
                   { "aws_session_token", k->token, sizeof(k->token) } };
    const char *name = edited_file_value(strsep(&entry, "="));

    for (size_t i = 0; i < sizeof(fields) / sizeof(fields[0]); i++) {
        const char *value;

        if (strcmp(name, fields[i].name) != 0 || entry == NULL)
            continue;
        value = edited_file_value(entry);
        if (strlen(value) >= fields[i].bytes)
            return edited_file_mistake(f, why, "the value is too long");
        memcpy(fields[i].to, value, strlen(value) + 1);
    }
    return 0;
}

int s3_keys_parse(struct edited_file *f, const char *profile, struct s3_keys *k,
                  char why[VS_WHY_BYTES])
{
    const size_t len = strlen(profile);
    bool is_ours = true;
    char *entry;

    while ((entry = edited_file_next_entry(f)) != NULL) {
        if (entry[0] == '[')
            is_ours = strncmp(entry + 1, profile, len) == 0 && entry[1 + len] == ']';
        else if (is_ours && take_entry(f, entry, k, why) < 0)
            return -EINVAL;
    }
    if (k->key[0] != '\0' && k->secret[0] != '\0')
        return 0;
    return vs_explain(-EINVAL, why,
                      "%.120s has no aws_access_key_id and aws_secret_access_key for [%.40s]",
                      f->name, profile);
}

/* ---- sources ---- */

static int from_file(struct s3_keys *k, const char *path, const char *profile, char *why)
{
    EDITED_FILE_AUTO struct edited_file f = { 0 };
    char reason[VS_WHY_BYTES];
    struct stat st;
    int r;

    if (stat(path, &st) == 0 && (st.st_mode & 077) != 0)
        return vs_explain(-EACCES, why,
                          "%.90s holds keys, and others may read it; run: chmod 600 %.90s", path,
                          path);
    r = edited_file_load(&f, path, KEYS_FILE_BYTES_MAX, reason);
    if (r < 0)
        return vs_explain(r, why, "the keys cannot be read: %.300s", reason);
    return s3_keys_parse(&f, profile, k, why);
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
