/* A table of sessions, searched from its start: it is small. */
#include "fs/web/sessions.h"

#include "common/base/clock.h"
#include "common/base/decimal.h"
#include "common/base/hex.h"
#include "common/base/sha.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define LINE_BYTES 256

static bool has_ended(const struct session *i, int64_t now_ns)
{
    return i->name[0] == '\0' || now_ns - i->used_ns > SESSION_IDLE_NS ||
           now_ns - i->began_ns > SESSION_NS;
}

/* Find a place for a new session of `name`. */
static struct session *place_for(struct sessions *s, const char *name, int64_t now_ns)
{
    struct session *free_one = NULL, *oldest = &s->v[0], *own_oldest = NULL;
    unsigned own = 0;

    for (struct session *i = s->v; i < s->v + SESSIONS_MAX; i++) {
        if (has_ended(i, now_ns)) {
            free_one = i;
            continue;
        }
        if (i->used_ns < oldest->used_ns)
            oldest = i;
        if (strcmp(i->name, name) != 0)
            continue;
        own++;
        if (own_oldest == NULL || i->used_ns < own_oldest->used_ns)
            own_oldest = i;
    }
    if (own >= SESSIONS_OF_USER_MAX)
        return own_oldest;
    return free_one != NULL ? free_one : oldest;
}

void sessions_begin(struct sessions *s, const struct user *user,
                    const uint8_t key[SESSION_KEY_BYTES], int64_t now_ns)
{
    struct session *i = place_for(s, user->name, now_ns);

    *i = (struct session){ .began_ns = now_ns, .used_ns = now_ns };
    vs_sha256(key, SESSION_KEY_BYTES, i->digest);
    memcpy(i->name, user->name, sizeof(i->name));
    memcpy(i->salt, user->salt, sizeof(i->salt));
}

static struct session *find(struct sessions *s, const uint8_t key[SESSION_KEY_BYTES])
{
    uint8_t digest[SECRET_BYTES];

    vs_sha256(key, SESSION_KEY_BYTES, digest);
    for (struct session *i = s->v; i < s->v + SESSIONS_MAX; i++)
        if (i->name[0] != '\0' && secret_is_same(i->digest, digest, sizeof(i->digest)))
            return i;
    return NULL;
}

const struct user *sessions_find(struct sessions *s, const struct users *users,
                                 const uint8_t key[SESSION_KEY_BYTES], int64_t now_ns)
{
    struct session *i = find(s, key);
    const struct user *user = i != NULL ? users_find(users, i->name) : NULL;

    if (i == NULL)
        return NULL;
    /* A new password has another salt. */
    if (has_ended(i, now_ns) || user == NULL || memcmp(user->salt, i->salt, sizeof(i->salt)) != 0) {
        i->name[0] = '\0';
        return NULL;
    }
    i->used_ns = now_ns;
    return user;
}

bool sessions_is_recent(struct sessions *s, const uint8_t key[SESSION_KEY_BYTES], int64_t now_ns)
{
    const struct session *i = find(s, key);

    return i != NULL && now_ns - i->began_ns <= SESSION_RECENT_NS;
}

void sessions_end(struct sessions *s, const uint8_t key[SESSION_KEY_BYTES])
{
    struct session *i = find(s, key);

    if (i != NULL)
        i->name[0] = '\0';
}

bool sessions_needs_saving(struct sessions *s, const uint8_t key[SESSION_KEY_BYTES], int64_t now_ns)
{
    const int64_t hour_ns = 3600 * VS_NS_PER_S;
    const struct session *i = find(s, key);

    return i != NULL && i->used_ns / hour_ns != now_ns / hour_ns;
}

char *sessions_print(const struct sessions *s)
{
    char *text = calloc(SESSIONS_MAX, LINE_BYTES), *at = text;
    char digest[2 * SECRET_BYTES + 1], salt[2 * SECRET_SALT_BYTES + 1];

    for (const struct session *i = s->v; text != NULL && i < s->v + SESSIONS_MAX; i++) {
        if (i->name[0] == '\0')
            continue;
        vs_hex(i->digest, sizeof(i->digest), digest);
        vs_hex(i->salt, sizeof(i->salt), salt);
        at += snprintf(at, LINE_BYTES, "%s %s %lld %lld %s\n", digest, salt,
                       (long long)(i->began_ns / VS_NS_PER_S),
                       (long long)(i->used_ns / VS_NS_PER_S), i->name);
    }
    return text;
}

static bool take_hex(const char **at, uint8_t *ret, size_t bytes)
{
    if (strcspn(*at, " \n") != 2 * bytes || vs_hex_bytes(*at, ret, bytes) < 0)
        return false;
    *at += 2 * bytes;
    return *(*at)++ == ' ';
}

static bool take_time(const char **at, int64_t *ret_ns)
{
    uint64_t s;

    if (vs_decimal(at, INT64_MAX / VS_NS_PER_S, &s) < 0)
        return false;
    *ret_ns = (int64_t)s * VS_NS_PER_S;
    return *(*at)++ == ' ';
}

void sessions_parse(struct sessions *s, const char *text)
{
    struct session *i = s->v;

    memset(s, 0, sizeof(*s));
    for (const char *end; i < s->v + SESSIONS_MAX && (end = strchr(text, '\n')) != NULL;
         text = end + 1) {
        if (take_hex(&text, i->digest, sizeof(i->digest)) &&
            take_hex(&text, i->salt, sizeof(i->salt)) && take_time(&text, &i->began_ns) &&
            take_time(&text, &i->used_ns) && end - text < USER_NAME_BYTES)
            memcpy((i++)->name, text, (size_t)(end - text));
    }
}
