/* A table of sessions, searched from its start: it is small. */
#include "fs/web/sessions.h"

#include "common/base/sha.h"

#include <string.h>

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

void sessions_end(struct sessions *s, const uint8_t key[SESSION_KEY_BYTES])
{
    struct session *i = find(s, key);

    if (i != NULL)
        i->name[0] = '\0';
}
