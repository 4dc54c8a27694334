/* people: who may do what on the web page.
 *
 * Each route has one of the functions below as its `begin`, or calls it there; it refuses who may
 * not use that route. Without struct people (struct web) everybody is an administrator.
 *
 *   GET  /api/me                      who asks, and what they may do
 *   POST /sign-in                     {"name": ..., "password": ...}; the answer has a cookie
 *                                     With "new_password", it also changes the password.
 *                                     "page" and "confirm": see people_confirm()
 *   POST /sign-out                    ends this session
 *   POST /api/link?path=&valid=7d     a link that plays this film without sign-in
 *   POST /api/stream-link?path=       a link to the file for another player
 *
 * Happy path: a cookie names a session (fs/web/sessions.h). Failure modes: 401 who is not signed
 * in; 403 whose role is too low; 429 who guesses passwords; 503 when too many sign in at once.
 *
 * Passwords are checked one after the other, by a thread that does nothing else, so that strangers
 * cannot take the memory or the threads that films need.
 *
 * Threads: any. */
#ifndef VS_FS_WEB_PEOPLE_H
#define VS_FS_WEB_PEOPLE_H

#include "common/base/err.h"
#include "common/http/server.h"
#include "fs/web/caller.h"

struct people;
struct vs_exec;

/* Demand sign-in by the users of this file, which is read again when it has changed. On
 * error `why` is a sentence; on success it says what to do if nobody can sign in yet, or is "". */
int people_start(struct people **ret, const char *users_file, char why[VS_WHY_BYTES]);
/* Stop when no request runs any more. NULL is allowed. */
void people_stop(struct people *p);

/* ---- `begin` of a route: who may use it; others get an answer ---- */

http_req_fn people_who_watch;      /* every user */
http_req_fn people_who_upload;     /* users with the role upload or administer */
http_req_fn people_who_administer; /* users with the role administer */
/* For destructive actions: administrators. Without sign-in, nobody, unless web.manages is set. */
http_req_fn people_who_manage;
/* Who may move, delete and restore files: those who manage, and people within their grants. */
http_req_fn people_who_edit;
/* Who may have share links: administrators and people. */
http_req_fn people_who_share;
/* Every user; and who has a link to a film, if the path is that of this film, or there is none. */
http_req_fn people_with_film;
/* Every user; and who has a stream link to the path (fs/web/stream_link.c). */
http_req_fn people_with_stream_link;
http_req_fn people_everybody;
/* The same as people_who_upload(), for a route with a `begin` of its own. False: the request was
 * answered. */
bool people_may_upload(struct http_req *q);
/* Say whether people_who_manage() would admit the caller, without replying. */
bool people_manages(struct http_req *q);
/* The same for people_who_edit(). */
bool people_edits(struct http_req *q);
/* Return whether the caller has just entered the password again, or need not. If neither,
 * people_confirm() also replies with 403. */
bool people_is_confirmed(struct http_req *q);
bool people_confirm(struct http_req *q);
/* Whose file permissions apply: the local user who has connected if there is no sign-in; otherwise
 * the Unix user of the signed-in user. */
struct caller people_caller(struct http_req *q);
/* The same, but the maker of a link if the request is for that link's file, also after sign-in. */
struct caller people_caller_with_link(struct http_req *q);

/* ---- downloads: responses that may take hours ---- */

/* From now on, cut off a download when its user, or the maker of its link, is removed. */
void people_check_downloads(struct people *p, struct vs_exec *exec);
/* For `run`. False: the request was answered. */
bool people_begin_download(struct http_req *q);
http_req_fn people_end_download; /* for `end` */

extern const struct http_route web_people_routes[];
extern const unsigned web_people_routes_count;

#endif
