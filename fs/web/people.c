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

static bool has_link(const struct people *p, const struct http_req *q, int64_t *ret_until_s)
{
    const char *film = http_req_query(q, "film"), *link = http_req_query(q, "link");

    return film != NULL && link != NULL && p->users.count > 0 &&
           film_link_is_valid(p->users.link_key, film, link,
                              vs_real_ns(&vs_clock_system) / VS_NS_PER_S, ret_until_s);
}

void people_find(struct http_req *q, struct person *ret)
{
    const struct web *w = http_req_arg(q);
    struct people *p = w->people;
    uint8_t key[SESSION_KEY_BYTES];
    const struct user *user = NULL;

    *ret = (struct person){ .role = USER_ADMINISTER, .manages = p == NULL && w->manages };
    if (p == NULL)
        return;
    ret->role = 0;
    VS_LOCK_SCOPE(&p->lock);
    people_refresh_locked(p);
    if (people_session_key(q, key))
        user = sessions_find(&p->sessions, &p->users, key, vs_now_ns(&vs_clock_system));
    if (user != NULL) {
        ret->role = user->role;
        ret->manages = user->role == USER_ADMINISTER;
        memcpy(ret->name, user->name, sizeof(ret->name));
    }
    if (has_link(p, q, &ret->link_until_s))
        ret->film = http_req_query(q, "film");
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

static bool may(struct http_req *q, enum user_role role)
{
    struct person who;

    people_find(q, &who);
    return who.role >= role || refuse(q, &who, role);
}

bool people_may_upload(struct http_req *q)
{
    return may(q, USER_UPLOAD);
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
    (void)may(q, USER_UPLOAD);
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
