/* Finds out who asks, and refuses who may not. The routes to sign in are in fs/web/sign_in.c. */
#include "fs/web/people_impl.h"

#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/base/err.h"
#include "common/base/hex.h"
#include "common/base/log.h"
#include "fs/web/film_link.h"
#include "fs/web/web.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

/* ---- the file of users ---- */

void people_refresh_locked(struct people *p)
{
    struct text_file_stamp now;
    char why[VS_WHY_BYTES];
    int r;

    /* Only the server can read the file. It has just done so for the same request. */
    if (caller_current()->kind != CALLER_SERVER)
        return;
    text_file_stamp(p->users_file, &now);
    if (p->is_loaded && memcmp(&now, &p->seen, sizeof(now)) == 0)
        return;
    p->is_loaded = true;
    p->seen = now;
    users_close(&p->users);
    r = users_load(p->users_file, &p->users, why);
    if (r == -ENOENT || (r == 0 && p->users.count == 0)) {
        snprintf(p->trouble, sizeof(p->trouble),
                 "Nobody can sign in to the web page yet. Add yourself on its machine: vstackfs "
                 "web-user add NAME --role administer --web-users %.300s",
                 p->users_file);
    } else if (r < 0) {
        users_close(&p->users);
        vs_warn("web page: %s -> nobody can sign in", why);
        snprintf(p->trouble, sizeof(p->trouble), "%s", why);
    } else {
        p->trouble[0] = '\0';
    }
}

int people_start(struct people **ret, const char *users_file, char why[VS_WHY_BYTES])
{
    struct people *p = calloc(1, sizeof(*p));
    int r = -ENOMEM;

    if (p != NULL)
        p->users_file = strdup(users_file);
    if (p != NULL && p->users_file != NULL)
        r = vs_exec_start(&p->hasher, "vs-sign-in", 1);
    if (r < 0) {
        if (p != NULL)
            free(p->users_file);
        free(p);
        return vs_explain(r, why, "users cannot sign in: %s", vs_err_text(r));
    }
    pthread_mutex_init(&p->lock, NULL);
    people_refresh_locked(p);
    vs_why_printf(why, "%s", p->trouble);
    *ret = p;
    return 0;
}

void people_stop(struct people *p)
{
    if (p == NULL)
        return;
    vs_exec_stop(p->hasher);
    users_close(&p->users);
    pthread_mutex_destroy(&p->lock);
    free(p->users_file);
    free(p);
}

/* ---- the cookie ---- */

void people_cookie_name(const struct http_req *q, char ret[PEOPLE_COOKIE_BYTES])
{
    const char *host = http_req_header(q, "Host");
    const char *colon = host != NULL ? strrchr(host, ':') : NULL;
    size_t digits = colon != NULL ? strspn(colon + 1, "0123456789") : 0;

    snprintf(ret, PEOPLE_COOKIE_BYTES, "vstack%.*s",
             digits > 0 && digits <= 5 && colon[1 + digits] == '\0' ? (int)digits : 0,
             colon != NULL ? colon + 1 : "");
}

bool people_session_key(const struct http_req *q, uint8_t ret[SESSION_KEY_BYTES])
{
    const char *pos = http_req_header(q, "Cookie");
    char name[PEOPLE_COOKIE_BYTES];
    size_t len;

    people_cookie_name(q, name);
    len = strlen(name);
    for (; pos != NULL; pos = strchr(pos, ';')) {
        pos += strspn(pos, "; ");
        if (strncmp(pos, name, len) == 0 && pos[len] == '=')
            return vs_hex_bytes(pos + len + 1, ret, SESSION_KEY_BYTES) == 0;
    }
    return false;
}

/* ---- who asks ---- */

static void find_session(struct people *p, struct http_req *q, struct person *ret)
{
    uint8_t key[SESSION_KEY_BYTES];
    const struct user *user = NULL;
    VS_LOCK_SCOPE(&p->lock);

    people_refresh_locked(p);
    if (people_session_key(q, key))
        user = sessions_find(&p->sessions, &p->users, key, vs_now_ns(&vs_clock_system));
    if (user == NULL)
        return;
    ret->role = user->role;
    ret->manages = user->role == USER_ADMINISTER;
    ret->caller = caller_of_name(user->unix_user);
    memcpy(ret->name, user->name, sizeof(ret->name));
}

void people_find(struct http_req *q, struct person *ret)
{
    const struct web *w = http_req_arg(q);
    const char *film = http_req_query(q, "film");

    *ret = (struct person){ .caller.kind = CALLER_UNKNOWN };
    if (w->people == NULL) {
        ret->role = USER_ADMINISTER;
        ret->manages = w->manages;
        ret->caller = caller_of_socket(http_req_fd(q));
        return;
    }
    find_session(w->people, q, ret);
    /* A stream link, which names its user, is valid only for the file itself. */
    if (http_req_query(q, "user") == NULL &&
        people_has_link(w->people, q, film, &ret->link_until_s, &ret->link_caller))
        ret->film = film;
}

struct caller people_caller(struct http_req *q)
{
    struct people *p = ((struct web *)http_req_arg(q))->people;
    const char *path = http_req_query(q, "path");
    struct person who;

    people_find(q, &who);
    if (who.role != 0)
        return who.caller;
    if (who.film != NULL || people_has_link(p, q, path, &who.link_until_s, &who.link_caller))
        return who.link_caller;
    return who.caller;
}

/* ---- who may use a route ---- */

static bool refuse(struct http_req *q, const struct person *who, enum user_role role)
{
    if (who->role == 0)
        http_reply_error(q, 401, "sign-in",
                         who->film != NULL ? "This link is for another video; sign in to see more."
                         : http_req_query(q, "link") != NULL
                             ? "This link has expired; ask whoever sent it for a new one."
                             : "Sign in first: open the page, or POST /sign-in.");
    else
        http_reply_error(q, 403, "role",
                         "%s may not do that here; it needs the role %s: vstackfs web-user role %s "
                         "%s",
                         who->name, user_role_word(role), who->name, user_role_word(role));
    return false;
}

static bool may_write(struct http_req *q, const struct person *who)
{
    if (caller_can_write(&who->caller))
        return true;
    http_reply_error(q, 403, "denied",
                     "The web server does not run as root, so it cannot make changes as your Unix "
                     "user. Use the mounted folder instead.");
    return false;
}

static bool may(struct http_req *q, enum user_role role)
{
    struct person who;

    people_find(q, &who);
    return who.role >= role || refuse(q, &who, role);
}

bool people_may_upload(struct http_req *q)
{
    struct person who;

    people_find(q, &who);
    return who.role >= USER_UPLOAD ? may_write(q, &who) : refuse(q, &who, USER_UPLOAD);
}

bool people_is_user(struct http_req *q)
{
    struct person who;

    people_find(q, &who);
    return who.role >= USER_WATCH;
}

void people_who_watch(struct http_req *q)
{
    (void)may(q, USER_WATCH);
}

void people_who_upload(struct http_req *q)
{
    (void)people_may_upload(q);
}

void people_who_administer(struct http_req *q)
{
    (void)may(q, USER_ADMINISTER);
}

void people_who_manage(struct http_req *q)
{
    struct person who;

    people_find(q, &who);
    if (who.role < USER_ADMINISTER)
        refuse(q, &who, USER_ADMINISTER);
    else if (!who.manages)
        http_reply_error(q, 403, "disabled",
                         "This action is disabled without sign-in. Start the web interface with "
                         "--web-users FILE, or with --web-manage.");
    else
        (void)may_write(q, &who);
}

void people_with_film(struct http_req *q)
{
    const char *path = http_req_query(q, "path");
    struct person who;

    people_find(q, &who);
    if (who.role < USER_WATCH &&
        (who.film == NULL || (path != NULL && !film_link_covers(who.film, path))))
        refuse(q, &who, USER_WATCH);
}

void people_everybody(struct http_req *q)
{
    (void)q;
}
