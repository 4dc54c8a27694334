/* Stream links: URLs for players such as VLC and mpv, which have no session cookie.
 *
 *   POST /api/stream-link?path=                             makes one
 *   GET  /stream/NAME?path=&link=LINK&user=NAME             the file (fs/web/file.c)
 *
 * A user's link is signed like a share link (fs/web/film_link.h), but with a key derived from the
 * user's name and password hash. So it is valid for nothing else, and ends with the user's access.
 * The holder of a share link gets that same link, without `user`. A share link from the page has
 * `by=NAME`, and a key of that account, which a new password does not change. Failure mode: 401.
 *
 * Threads: any. */
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/base/json.h"
#include "fs/web/film_link.h"
#include "fs/web/people_impl.h"
#include "fs/web/web.h"
#include <errno.h>
#include <fcntl.h>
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
    /* The text that a share link signs begins with "file", so none can equal this. */
    struct {
        char purpose[8], name[USER_NAME_BYTES];
        uint8_t id[USER_ID_BYTES], hash[SECRET_BYTES];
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
    memcpy(input.id, user->salt, sizeof(input.id));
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
    struct caller maker;

    if (p == NULL || path == NULL || link == NULL)
        return false;
    if (people_link_key(p, user != NULL ? LINK_STREAM : LINK_SHARE,
                        user != NULL ? user : http_req_query(q, "by"), key, &maker) < 0)
        return false;
    if (!film_link_is_valid(key, path, link, now_s(), ret_until_s) ||
        (user == NULL && is_revoked(p, link)))
        return false;
    snprintf(maker.link.id, sizeof(maker.link.id), "%s", film_link_id(link));
    snprintf(maker.link.linked_path, sizeof(maker.link.linked_path), "%s", path);
    *ret_caller = maker;
    return true;
}

int people_make_link(struct web *w, enum link_kind kind, const char *name, const char *path,
                     int64_t until_s, char ret[FILM_LINK_BYTES])
{
    VS_AUTO_FD int fd = web_open(w, path, O_PATH);
    char id[FILE_ID_BYTES], encoded[WEB_PATH_ENCODED_BYTES];
    uint8_t key[SECRET_BYTES];
    struct caller maker;
    int r = fd < 0 ? fd : caller_check_file(fd, R_OK);

    /* Users play their own recordings while these grow. */
    if (r == 0)
        r = file_id_get(fd, kind == LINK_SHARE, id);
    if (r == 0)
        r = people_link_key(w->people, kind, name, key, &maker);
    if (r == 0)
        r = film_link_make(key, path, id, until_s, ret);
    if (r < 0)
        return r;
    web_path_encode(name, encoded);
    snprintf(ret + strlen(ret), FILM_LINK_BYTES - strlen(ret), "&%s=%.200s",
             kind == LINK_SHARE ? "by" : "user", encoded);
    return 0;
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
    const char *by = http_req_query(q, "by");
    char link[FILM_LINK_BYTES], name[WEB_PATH_ENCODED_BYTES];
    int r;

    if (!people_uses_share_link(q, who)) {
        r = people_make_link(http_req_arg(q), LINK_STREAM, who->name, path, until_s, link);
        if (r == 0)
            snprintf(ret, FILM_LINK_BYTES, "%s", strstr(link, "&link="));
        return r;
    }
    if (strcmp(who->film, path) != 0)
        return -EACCES;
    web_path_encode(by != NULL ? by : "", name);
    snprintf(ret, FILM_LINK_BYTES, "&link=%.200s%s%.200s", http_req_query(q, "link"),
             by != NULL ? "&by=" : "", name);
    return 0;
}

static void stream_link_answer(struct web *w, struct http_req *q)
{
    struct people *p = w->people;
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
    until_s = people_uses_share_link(q, &who) ? who.link_until_s : now_s() + STREAM_LINK_VALID_S;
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

void people_stream_link_run(struct http_req *q)
{
    web_start_with_link(q, stream_link_answer);
}
