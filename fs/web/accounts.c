/* What administrators do with users and share links:
 *
 *   GET  /api/users             lists the users
 *   POST /api/users             {"name": ...} with any of "password", "role" and "unix_user", or
 *                               with "remove": true; a new user needs a password. With "action"
 *                               ("add" or "change"), the user must be new, or exist
 *   GET  /api/links             lists the share links
 *   POST /api/links?revoke=ID   revokes one
 *
 * An administrator who is tied to a Unix user sees only their own links, and cannot manage users:
 * a new user could have more permissions. So does a person. Failure modes: 403; 400 with the
 * reason. */
#include "common/base/cleanup.h"
#include "fs/web/people_impl.h"
#include "fs/web/web.h"
#include <errno.h>
#include <string.h>

struct change {
    const struct vs_json *request;
    const char *own_name;
};

/* The page that sends it may show users who were added or removed since. */
static int check_action(const char *action, const char *name, bool exists, char why[VS_WHY_BYTES])
{
    const bool adds = strcmp(action, "add") == 0;

    if (!adds && strcmp(action, "change") != 0)
        return vs_explain(-EINVAL, why, "the action must be add or change");
    if (adds && exists)
        return vs_explain(-EEXIST, why, "the user %.64s exists already", name);
    if (!adds && !exists)
        return vs_explain(-ENOENT, why, "there is no user %.64s any more", name);
    return 0;
}

static int change_user(struct users *u, void *arg, char why[VS_WHY_BYTES])
{
    const struct change *c = arg;
    const char *name = vs_json_get_text(c->request, "name");
    const char *action = vs_json_get_text(c->request, "action");
    const char *password = vs_json_get_text(c->request, "password");
    const char *word = vs_json_get_text(c->request, "role");
    const char *unix_user = vs_json_get_text(c->request, "unix_user");
    enum user_role role = word != NULL ? user_role_parse(word) : 0;
    bool removes = false;
    int r = 0;

    (void)vs_json_get_bool(c->request, "remove", &removes);
    if (name == NULL || (word != NULL && role == 0))
        return vs_explain(-EINVAL, why, "give a name, and the role watch, upload or administer");
    if (action != NULL)
        r = check_action(action, name, users_find(u, name) != NULL, why);
    if (r < 0)
        return r;
    if (strcmp(name, c->own_name) == 0)
        return vs_explain(-EPERM, why, "only another administrator can change your account");
    if (users_find(u, name) != NULL && users_find(u, name)->is_person)
        return vs_explain(-EPERM, why, "%.64s is a person; use /api/people or vstackfs user", name);
    if (removes)
        return users_remove(u, name, why);
    if (password != NULL)
        r = users_set(u, name, role, password, why);
    else if (role != 0)
        r = users_set_role(u, name, role, why);
    return r < 0 || unix_user == NULL ? r : users_set_unix_user(u, name, unix_user, why);
}

/* False: the request was answered. */
static bool find_account(struct web *w, struct http_req *q, struct person *ret)
{
    (void)caller_assume(&caller_server);
    people_find(q, ret);
    if (w->people == NULL || (ret->role != USER_ADMINISTER && ret->caller.kind != CALLER_PERSON)) {
        http_reply_error(q, 403, "disabled", "Users and share links need sign-in.");
        return false;
    }
    return http_req_method(q) != HTTP_POST || people_confirm(q);
}

static void reply_list(struct http_req *q, const char *key, struct vs_json *list)
{
    struct vs_json *j = vs_json_object();

    vs_json_set(j, key, list);
    http_reply_header(q, "Cache-Control", "no-store");
    http_reply_json(q, 200, j);
}

static void users_answer(struct web *w, struct http_req *q)
{
    char why[VS_WHY_BYTES] = "the request is not JSON";
    struct vs_json *request = NULL, *list;
    struct person who;
    size_t len;
    const void *body = http_req_body(q, &len);
    bool removes = false;
    int r = 0;

    if (!find_account(w, q, &who))
        return;
    if (who.caller.kind != CALLER_SERVER) {
        http_reply_error(q, 403, "denied",
                         "Only an administrator who is not tied to a Unix user can manage users.");
        return;
    }
    if (http_req_method(q) == HTTP_POST)
        r = vs_json_parse(body, len, &request);
    if (request != NULL)
        r = users_change(w->people->users_file, why, change_user,
                         &(struct change){ request, who.name });
    (void)vs_json_get_bool(request, "remove", &removes);
    if (r == 0 && removes) /* If they stay listed, they still do not work. */
        (void)link_list_forget_user(w->people->users_file, vs_json_get_text(request, "name"));
    vs_json_free(request);
    if (r < 0) {
        http_reply_error(q, 400, "refused", "Nothing was changed: %s.", why);
        return;
    }
    list = vs_json_array();
    pthread_mutex_lock(&w->people->lock);
    people_refresh_locked(w->people);
    for (size_t i = 0; i < w->people->users.count; i++)
        vs_json_add(list, user_json(&w->people->users.v[i]));
    pthread_mutex_unlock(&w->people->lock);
    reply_list(q, "users", list);
}

static void links_answer(struct web *w, struct http_req *q)
{
    const char *id = http_req_query(q, "revoke"), *user;
    struct link_list links = { 0 };
    struct person who;
    int r = 0;

    if (!find_account(w, q, &who))
        return;
    user = who.caller.kind != CALLER_SERVER ? who.name : NULL;
    if (http_req_method(q) == HTTP_POST)
        r = id != NULL ? link_list_revoke(w->people->users_file, id, user) : -ENOENT;
    if (r < 0) {
        http_reply_error(q, r == -ENOENT ? 404 : 500, "link", "The link was not revoked: %s.",
                         r == -ENOENT ? "it is not listed" : vs_err_text(r));
        return;
    }
    link_list_refresh(&links, w->people->users_file);
    reply_list(q, "links", link_list_json(&links, user));
    free(links.text);
}

void people_users_run(struct http_req *q)
{
    web_start(q, users_answer);
}

void people_links_run(struct http_req *q)
{
    web_start(q, links_answer);
}
