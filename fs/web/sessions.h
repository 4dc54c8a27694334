/* sessions: who is signed in. A session is known by a random value, which the browser keeps as a
 * cookie; here is only its digest.
 *
 * A session ends when it was not used for SESSION_IDLE_NS, SESSION_NS after it began, at sign-out,
 * and when the user's password is no longer the one that it began with. With too many sessions the
 * one that was not used for the longest time ends: of the same user, if that one has
 * SESSIONS_OF_USER_MAX.
 *
 * Threads: one at a time. Times are since 1970, because sessions outlast the process. */
#ifndef VS_FS_WEB_SESSIONS_H
#define VS_FS_WEB_SESSIONS_H

#include "fs/web/users.h"

#define SESSIONS_MAX         1024u
#define SESSIONS_OF_USER_MAX 32u
#define SESSION_KEY_BYTES    32
#define SESSION_IDLE_NS      (INT64_C(24) * 3600 * 1000000000)
#define SESSION_RECENT_NS    (INT64_C(5) * 60 * 1000000000)
#define SESSION_NS           (INT64_C(30) * 24 * 3600 * 1000000000)

struct session {
    uint8_t digest[SECRET_BYTES]; /* of its key */
    char name[USER_NAME_BYTES];   /* "": there is no session here */
    uint8_t salt[SECRET_SALT_BYTES];
    int64_t began_ns, used_ns;
};

struct sessions {
    struct session v[SESSIONS_MAX];
};

/* Begin a session of this user. `key` is random. */
void sessions_begin(struct sessions *s, const struct user *user,
                    const uint8_t key[SESSION_KEY_BYTES], int64_t now_ns);
/* Find the user whose session has this key, and note that it is used; NULL: there is none. */
const struct user *sessions_find(struct sessions *s, const struct users *users,
                                 const uint8_t key[SESSION_KEY_BYTES], int64_t now_ns);
/* Return whether the session began within the last SESSION_RECENT_NS. */
bool sessions_is_recent(struct sessions *s, const uint8_t key[SESSION_KEY_BYTES], int64_t now_ns);
void sessions_end(struct sessions *s, const uint8_t key[SESSION_KEY_BYTES]);

/* Say whether this is the first use of a session in an hour of the clock. Only those are saved. */
bool sessions_needs_saving(struct sessions *s, const uint8_t key[SESSION_KEY_BYTES],
                           int64_t now_ns);
/* The sessions as lines "DIGEST SALT BEGAN_S USED_S NAME", on the heap; NULL without memory. */
char *sessions_print(const struct sessions *s);
/* Replace the sessions by those of such a text. Invalid lines are dropped. */
void sessions_parse(struct sessions *s, const char *text);

#endif
