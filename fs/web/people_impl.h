/* What fs/web/people.c and fs/web/sign_in.c share. */
#ifndef VS_FS_WEB_PEOPLE_IMPL_H
#define VS_FS_WEB_PEOPLE_IMPL_H

#include "common/base/err.h"
#include "common/os/exec.h"
#include "common/os/text_file.h"
#include "common/os/worker.h"
#include "fs/web/attempts.h"
#include "fs/web/film_link.h"
#include "fs/web/link_list.h"
#include "fs/web/people.h"
#include "fs/web/sessions.h"
#include <pthread.h>

#define PEOPLE_COOKIE_BYTES 16
/* Passwords that wait to be checked. Each takes about 0.3 s. */
#define PEOPLE_WAITING_MAX  8

struct web;

struct people {
    char *users_file;
    struct vs_exec *hasher; /* checks passwords; its thread starts at the first sign-in */
    struct vs_worker download_check;
    pthread_mutex_t lock; /* guards the fields from here on */
    unsigned waiting;
    bool is_loaded;
    struct text_file_stamp seen; /* of the file when it was loaded */
    struct users users;
    bool has_no_users;          /* The file is missing or empty, and not unreadable. */
    char trouble[VS_WHY_BYTES]; /* why nobody can sign in, for who starts the page; or "" */
    struct sessions sessions;
    char *sessions_text; /* of their file, which all servers of this users file share */
    struct text_file_stamp sessions_seen;
    bool cannot_save; /* sessions are only in memory */
    struct link_list links;
    struct attempts attempts;
    struct vs_list downloads;
    struct sessions confirmations; /* their keys are the tokens; by the monotonic clock */
};

struct person {
    enum user_role role;        /* 0: not signed in */
    char name[USER_NAME_BYTES]; /* "" if not signed in */
    bool manages;               /* may use destructive actions */
    const char *film;           /* the film that the request has a valid link to, or NULL */
    int64_t link_until_s;
    struct caller caller, link_caller; /* of the session, and of the link */
};

/* Find out who has sent the request. Without struct people everybody has the highest role. */
void people_find(struct http_req *q, struct person *ret);

/* Whether the request has a share link, and is for nothing that the link does not cover. */
bool people_uses_share_link(const struct http_req *q, const struct person *who);

/* Read the users again if their file has changed. The caller holds p->lock. */
void people_refresh_locked(struct people *p);

/* Begin a session of `user` with this key, or end it if `user` is NULL. The caller holds p->lock.
 */
void people_set_session_locked(struct people *p, const struct user *user,
                               const uint8_t key[SESSION_KEY_BYTES]);

/* Name the cookie. It has the port that the browser uses, because cookies are the same for all
 * ports of a host, which may have several pages. */
void people_cookie_name(const struct http_req *q, char ret[PEOPLE_COOKIE_BYTES]);
/* Read the key of the session from the cookie. False: there is none. */
bool people_session_key(const struct http_req *q, uint8_t ret[SESSION_KEY_BYTES]);

/* Make a new key that of a session of the page, which people_confirm() asks for the password. */
void people_mark_page_session(uint8_t key[SESSION_KEY_BYTES]);

enum link_kind { LINK_SHARE, LINK_STREAM };
/* Get the key that signs the links of user `name`, and the caller that they act as. With NULL it is
 * the key of the users file, and the server. -EACCES: there is no such user. */
int people_link_key(struct people *p, enum link_kind kind, const char *name,
                    uint8_t ret[SECRET_BYTES], struct caller *ret_caller);
/* Say whether the request has a valid share or stream link to `path`. *ret_caller is its maker,
 * limited to its file. */
bool people_has_link(struct people *p, const struct http_req *q, const char *path,
                     int64_t *ret_until_s, struct caller *ret_caller);

/* Make a link of the signed-in user to `path`, on a thread that acts as that user. It ends with
 * "&by=NAME" or, for a stream, "&user=NAME". Errors: those of web_open() and file_id_get(). */
int people_make_link(struct web *w, enum link_kind kind, const char *name, const char *path,
                     int64_t until_s, char ret[FILM_LINK_BYTES]);

/* /api/users and /api/links (fs/web/accounts.c) */
http_req_fn people_users_run, people_links_run;

/* POST /api/stream-link */
http_req_fn people_stream_link_run;

#endif
