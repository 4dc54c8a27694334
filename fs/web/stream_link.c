/* Stream links: URLs for players such as VLC and mpv, which have no session cookie.
 *
 *   POST /api/stream-link?path=                             makes one
 *   GET  /stream/NAME?path=&link=UNTIL-SIGNATURE&user=NAME  the file (fs/web/file.c)
 *
 * A user's link is signed like a share link (fs/web/film_link.h), but with a key derived from the
 * user's name and password hash. So it is valid for nothing else, and ends with the user's access.
 * The holder of a share link gets that same link, without `user`. A share link of a user who is
 * tied to a Unix user has `by=NAME`, and a key of that user too. Failure mode: 401.
 *
 * Threads: any. */
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/base/json.h"
#include "fs/web/film_link.h"
#include "fs/web/people_impl.h"
#include "fs/web/web.h"
#include <errno.h>
#include <stdio.h>
#include <string.h>

#define STREAM_LINK_VALID_S INT64_C(86400)

static int64_t now_s(void)
{
    return vs_real_ns(&vs_clock_system) / VS_NS_PER_S;
}

int people_link_key(struct people *p, enum link_kind kind, const char *name,
                    uint8_t ret[SECRET_BYTES], struct caller *ret_caller)
{
    /* The text that a share link signs begins with a digit, so none can equal this. */
    struct {
        char purpose[8], name[USER_NAME_BYTES];
        uint8_t hash[SECRET_BYTES];
    } input = { .purpose = "" };
    const struct user *user;
    VS_LOCK_SCOPE(&p->lock);

    people_refresh_locked(p);
    if (p->users.count == 0)
        return -EACCES;
    if (name == NULL) {
        memcpy(ret, p->users.link_key, SECRET_BYTES);
        *ret_caller = caller_server;
        return 0;
    }
    user = users_find(&p->users, name);
    if (user == NULL)
        return -EACCES;
    *ret_caller = caller_of_user(user);
    snprintf(input.purpose, sizeof(input.purpose), "%s", kind == LINK_STREAM ? "stream" : "share");
    snprintf(input.name, sizeof(input.name), "%s", user->name);
    if (kind == LINK_STREAM)
        memcpy(input.hash, user->hash, sizeof(input.hash));
    return secret_sign(p->users.link_key, &input, sizeof(input), ret);
}

static bool is_revoked(struct people *p, const char *link)
{
    VS_LOCK_SCOPE(&p->lock);

    if (caller_current()->kind == CALLER_SERVER)
        link_list_refresh(&p->links, p->users_file);
    return link_list_is_revoked(&p->links, link);
}

bool people_has_link(struct people *p, const struct http_req *q, const char *path,
                     int64_t *ret_until_s, struct caller *ret_caller)
{
    const char *link = http_req_query(q, "link"), *user = http_req_query(q, "user");
    uint8_t key[SECRET_BYTES];

    return p != NULL && path != NULL && link != NULL &&
           people_link_key(p, user != NULL ? LINK_STREAM : LINK_SHARE,
                           user != NULL ? user : http_req_query(q, "by"), key, ret_caller) == 0 &&
           film_link_is_valid(key, path, link, now_s(), ret_until_s) &&
           (user != NULL || !is_revoked(p, link));
}

void people_with_stream_link(struct http_req *q)
{
    struct people *p = ((struct web *)http_req_arg(q))->people;
    struct caller caller;
    int64_t until_s;

    if (!people_has_link(p, q, http_req_query(q, "path"), &until_s, &caller))
        people_who_watch(q);
}

/* Write the arguments that prove the caller's access to `path`. */
static int make_proof(struct http_req *q, const struct person *who, const char *path,
                      int64_t until_s, char ret[FILM_LINK_BYTES])
{
    struct people *p = ((struct web *)http_req_arg(q))->people;
    const char *signer = who->role != 0 ? who->name : http_req_query(q, "by");
    char link[FILM_LINK_BYTES], name[WEB_PATH_ENCODED_BYTES];
    uint8_t key[SECRET_BYTES];
    struct caller caller;
    int r = who->role != 0 || (who->film != NULL && strcmp(who->film, path) == 0) ? 0 : -EACCES;

    if (r == 0)
        r = people_link_key(p, who->role != 0 ? LINK_STREAM : LINK_SHARE, signer, key, &caller);
    if (r == 0)
        r = film_link_make(key, path, until_s, link);
    if (r < 0)
        return r;
    web_path_encode(signer != NULL ? signer : "", name);
    snprintf(ret, FILM_LINK_BYTES, "%.128s%s%.256s", strrchr(link, '&'),
             who->role != 0   ? "&user="
             : signer != NULL ? "&by="
                              : "",
             name);
    return 0;
}

void people_stream_link_run(struct http_req *q)
{
    struct people *p = ((struct web *)http_req_arg(q))->people;
    char path[WEB_PATH_BYTES], encoded[WEB_PATH_ENCODED_BYTES], proof[FILM_LINK_BYTES] = "";
    VS_AUTO_FREE char *link = NULL;
    const char *slash;
    struct person who;
    struct vs_json *j;
    int64_t until_s;
    int r;

    if (!web_get_path(q, path))
        return;
    people_find(q, &who);
    until_s = who.role != 0 ? now_s() + STREAM_LINK_VALID_S : who.link_until_s;
    r = p != NULL ? make_proof(q, &who, path, until_s, proof) : 0;
    web_path_encode(path, encoded);
    slash = strrchr(encoded, '/'); /* Players show the last part of the URL as the title. */
    if (r == 0 && asprintf(&link, "/stream/%s?path=%s%s", slash != NULL ? slash + 1 : encoded,
                           encoded, proof) < 0) {
        link = NULL;
        r = -ENOMEM;
    }
    if (r < 0) {
        web_reply_error(q, r, path);
        return;
    }
    j = vs_json_object();
    vs_json_set_text(j, "link", link);
    if (p != NULL)
        vs_json_set_u64(j, "until_s", (uint64_t)until_s);
    http_reply_header(q, "Cache-Control", "no-store");
    http_reply_json(q, 200, j);
}
