/* Finds out who asks, and refuses who may not. The routes to sign in are in fs/web/sign_in.c. */
#include "fs/web/people_impl.h"

#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/base/err.h"
#include "common/base/hex.h"
#include "common/base/log.h"
#include "fs/web/film_link.h"
#include "fs/web/sandbox/own_files.h"
#include "fs/web/web.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>

#define DOWNLOAD_CHECK_NS (250 * VS_NS_PER_MS)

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
    p->has_no_users = r == -ENOENT || (r == 0 && p->users.count == 0);
    if (p->has_no_users) {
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

    if (p != NULL)
        p->users_file = strdup(users_file);
    if (p == NULL || p->users_file == NULL) {
        free(p);
        return vs_explain(-ENOMEM, why, "users cannot sign in: out of memory");
    }
    pthread_mutex_init(&p->lock, NULL);
    vs_list_init(&p->downloads);
    people_refresh_locked(p);
    vs_why_printf(why, "%s", p->trouble);
    *ret = p;
    return 0;
}

void people_stop(struct people *p)
{
    if (p == NULL)
        return;
    vs_worker_stop(&p->download_check);
    if (p->hasher != NULL)
        vs_exec_stop(p->hasher);
    users_close(&p->users);
    free(p->sessions_text);
    free(p->links.text);
    pthread_mutex_destroy(&p->lock);
    free(p->users_file);
    free(p);
}

/* ---- the file of sessions ---- */

#define SESSIONS_SUFFIX OWN_FILES_SESSIONS_SUFFIX

struct session_change {
    struct people *p;
    const uint8_t *key;
    enum { SESSION_BEGINS, SESSION_IS_USED, SESSION_ENDS } what;
    const struct user *user;
};

static void session_apply(const struct session_change *c)
{
    int64_t now_ns = vs_real_ns(&vs_clock_system);

    if (c->what == SESSION_BEGINS)
        sessions_begin(&c->p->sessions, c->user, c->key, now_ns);
    else if (c->what == SESSION_ENDS)
        sessions_end(&c->p->sessions, c->key);
    else
        (void)sessions_find(&c->p->sessions, &c->p->users, c->key, now_ns);
}

static char *session_edit(const char *text, void *arg)
{
    const struct session_change *c = arg;
    char *changed;

    sessions_parse(&c->p->sessions, text);
    session_apply(c);
    changed = sessions_print(&c->p->sessions);
    if (changed != NULL && strcmp(changed, text) == 0)
        free(vs_take(&changed));
    return changed;
}

static void session_change_locked(struct session_change *c)
{
    struct people *p = c->p;
    int r =
        p->cannot_save ? 0 : users_edit_sibling(p->users_file, SESSIONS_SUFFIX, session_edit, c);

    if (r < 0) {
        char name[USERS_PATH_BYTES + 16];

        snprintf(name, sizeof(name), "%s" SESSIONS_SUFFIX, p->users_file);
        vs_warn("web page: %s: %s -> sessions end with this process", name, vs_err_text(r));
        (void)own_files_remove(name); /* It would bring back sessions that end from now on. */
        p->cannot_save = true;
        if (c->what == SESSION_BEGINS)
            sessions_end(&p->sessions, c->key); /* The failed edit may have begun it. */
    }
    if (p->cannot_save)
        session_apply(c);
}

void people_set_session_locked(struct people *p, const struct user *user,
                               const uint8_t key[SESSION_KEY_BYTES])
{
    session_change_locked(
        &(struct session_change){ p, key, user != NULL ? SESSION_BEGINS : SESSION_ENDS, user });
}

static const struct user *session_user_locked(struct people *p, const uint8_t *key)
{
    bool has_file = !p->cannot_save && caller_current()->kind == CALLER_SERVER;
    int64_t now_ns = vs_real_ns(&vs_clock_system);

    if (has_file && users_load_sibling(p->users_file, SESSIONS_SUFFIX, &p->sessions_seen,
                                       &p->sessions_text) == 1)
        sessions_parse(&p->sessions, p->sessions_text);
    if (has_file && sessions_needs_saving(&p->sessions, key, now_ns))
        session_change_locked(&(struct session_change){ p, key, SESSION_IS_USED, NULL });
    return sessions_find(&p->sessions, &p->users, key, now_ns);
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
        user = session_user_locked(p, key);
    if (user == NULL)
        return;
    ret->role = user->role;
    ret->manages = user->role == USER_ADMINISTER;
    ret->caller = caller_of_user(user);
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

bool people_uses_share_link(const struct http_req *q, const struct person *who)
{
    const char *path = http_req_query(q, "path");

    return who->film != NULL && (path == NULL || film_link_covers(who->film, path));
}

struct caller people_caller(struct http_req *q)
{
    struct person who;

    people_find(q, &who);
    return who.caller;
}

/* If so, who->link_caller is its maker. */
static bool uses_link(struct people *p, const struct http_req *q, struct person *who)
{
    return people_uses_share_link(q, who) ||
           people_has_link(p, q, http_req_query(q, "path"), &who->link_until_s, &who->link_caller);
}

struct caller people_caller_with_link(struct http_req *q)
{
    struct people *p = ((struct web *)http_req_arg(q))->people;
    struct person who;

    people_find(q, &who);
    return uses_link(p, q, &who) ? who.link_caller : who.caller;
}

/* ---- downloads ---- */

struct download {
    struct vs_list link;
    const struct http_req *q;
    int socket;
    char name[USER_NAME_BYTES];
    uint8_t user_id[USER_ID_BYTES];
};

static void check_downloads(struct vs_worker *worker)
{
    struct people *p = vs_container_of(worker, struct people, download_check);
    struct download *d;
    VS_LOCK_SCOPE(&p->lock);

    worker->pause_ns = vs_list_empty(&p->downloads) ? VS_WORKER_NEVER : DOWNLOAD_CHECK_NS;
    people_refresh_locked(p);
    vs_list_each (d, &p->downloads, link) {
        const struct user *user = users_find(&p->users, d->name);

        if (user == NULL || memcmp(user->salt, d->user_id, USER_ID_BYTES) != 0)
            (void)shutdown(d->socket, SHUT_RDWR);
    }
}

void people_check_downloads(struct people *p, struct vs_exec *exec)
{
    if (p != NULL)
        vs_worker_start_on(&p->download_check, exec, VS_WORKER_NEVER, VS_WORKER_NEVER,
                           check_downloads);
}

bool people_begin_download(struct http_req *q)
{
    struct people *p = ((struct web *)http_req_arg(q))->people;
    const char *name = http_req_query(q, "user");
    const struct user *user;
    struct download *d;
    struct person who;

    if (p == NULL)
        return true;
    people_find(q, &who);
    if (!uses_link(p, q, &who))
        name = who.name;
    else if (name == NULL)
        name = http_req_query(q, "by");
    if (name == NULL) /* a link of the machine's administrator */
        return true;
    d = calloc(1, sizeof(*d));
    if (d == NULL) {
        http_reply_error(q, 503, "busy", "Too many concurrent reads; retry in a second.");
        return false;
    }
    d->q = q;
    d->socket = http_req_fd(q);
    snprintf(d->name, sizeof(d->name), "%s", name);
    VS_LOCK_SCOPE(&p->lock);
    user = users_find(&p->users, name);
    if (user != NULL)
        memcpy(d->user_id, user->salt, USER_ID_BYTES);
    vs_list_add_tail(&p->downloads, &d->link);
    vs_worker_wake(&p->download_check, DOWNLOAD_CHECK_NS);
    return true;
}

void people_end_download(struct http_req *q)
{
    struct people *p = ((struct web *)http_req_arg(q))->people;
    struct download *d;

    if (p == NULL)
        return;
    VS_LOCK_SCOPE(&p->lock);
    vs_list_each (d, &p->downloads, link) {
        if (d->q != q)
            continue;
        vs_list_del(&d->link);
        free(d);
        return;
    }
}

/* ---- confirming the password ---- */

/* A session of the page needs the password again for what cannot be undone, or
 * changes who has access or gets alerts. Sessions of scripts do not.
 *
 * Such a session is known by the beginning of its key, which its digest covers. A right password
 * yields a token for a few minutes, which the page keeps in memory and sends as a header. So a copy
 * of the cookie gains nothing from its owner's confirmation. */

#define TOKEN_HEADER "X-Confirmation"

static const uint8_t page_prefix[] = { 'w', 'e', 'b', '-', 'p', 'a', 'g', 'e' };

void people_mark_page_session(uint8_t key[SESSION_KEY_BYTES])
{
    memcpy(key, page_prefix, sizeof(page_prefix));
}

static bool has_valid_token(struct people *p, struct http_req *q, const char *name)
{
    const char *hex = http_req_header(q, TOKEN_HEADER);
    const int64_t now_ns = vs_now_ns(&vs_clock_system);
    uint8_t token[SESSION_KEY_BYTES];
    const struct user *user;
    VS_LOCK_SCOPE(&p->lock);

    if (hex == NULL || strlen(hex) != 2 * sizeof(token) ||
        vs_hex_bytes(hex, token, sizeof(token)) < 0)
        return false;
    user = sessions_find(&p->confirmations, &p->users, token, now_ns);
    return user != NULL && strcmp(user->name, name) == 0 &&
           sessions_is_recent(&p->confirmations, token, now_ns);
}

bool people_is_confirmed(struct http_req *q)
{
    struct people *p = ((struct web *)http_req_arg(q))->people;
    uint8_t key[SESSION_KEY_BYTES];
    struct person who;

    if (p == NULL)
        return true;
    if (!people_session_key(q, key))
        return false;
    if (memcmp(key, page_prefix, sizeof(page_prefix)) != 0)
        return true;
    people_find(q, &who);
    return has_valid_token(p, q, who.name);
}

bool people_confirm(struct http_req *q)
{
    if (people_is_confirmed(q))
        return true;
    http_reply_error(q, 403, "confirm", "Enter your password to confirm this.");
    return false;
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
    else if (who->caller.kind == CALLER_PERSON)
        http_reply_error(q, 403, "role", "Only an administrator may do that.");
    else
        http_reply_error(
            q, 403, "role",
            "%s may not do that here; it needs the role %s. An administrator can change "
            "that under Settings.",
            who->name, user_role_word(role));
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

bool people_manages(struct http_req *q)
{
    struct person who;

    people_find(q, &who);
    return who.role >= USER_ADMINISTER && who.manages && caller_can_write(&who.caller);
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

bool people_edits(struct http_req *q)
{
    return people_caller(q).kind == CALLER_PERSON || people_manages(q);
}

void people_who_edit(struct http_req *q)
{
    if (people_caller(q).kind != CALLER_PERSON)
        people_who_manage(q);
}

void people_who_share(struct http_req *q)
{
    if (people_caller(q).kind != CALLER_PERSON)
        people_who_administer(q);
}

void people_with_film(struct http_req *q)
{
    struct person who;

    people_find(q, &who);
    if (who.role < USER_WATCH && !people_uses_share_link(q, &who))
        refuse(q, &who, USER_WATCH);
}

void people_everybody(struct http_req *q)
{
    (void)q;
}
