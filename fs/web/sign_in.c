/* The routes of people: they sign in and out, learn what they may do, and get links to films. */
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/base/hex.h"
#include "common/base/json.h"
#include "common/base/log.h"
#include "common/base/rand.h"
#include "common/base/shell_word.h"
#include "fs/web/film_link.h"
#include "fs/web/people_impl.h"
#include "fs/web/sandbox/helper.h"
#include "fs/web/web.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>

#define BODY_BYTES_MAX 4096
#define HASHER_NICE    5 /* Films come first. */
#define LINK_DEFAULT   "7d"

#define FIRST_USER_COMMAND_BYTES (SHELL_WORD_BYTES(USERS_PATH_BYTES) + 80)

/* ---- the address of who asks ---- */

/* Write what is counted as one address: an IPv4 address, or the first 64 bits of an IPv6 address,
 * because who has one of these has all that follow. Returns whether it is this machine. */
static bool address_of(const struct sockaddr_storage *sa, char ret[INET6_ADDRSTRLEN])
{
    const struct sockaddr_in *four = (const void *)sa;
    struct in6_addr six = ((const struct sockaddr_in6 *)(const void *)sa)->sin6_addr;
    bool is_own = IN6_IS_ADDR_LOOPBACK(&six);

    if (sa->ss_family == AF_INET) {
        inet_ntop(AF_INET, &four->sin_addr, ret, INET6_ADDRSTRLEN);
        return ntohl(four->sin_addr.s_addr) >> 24 == 127;
    }
    if (IN6_IS_ADDR_V4MAPPED(&six)) {
        inet_ntop(AF_INET, &six.s6_addr[12], ret, INET6_ADDRSTRLEN);
        return six.s6_addr[12] == 127;
    }
    memset(&six.s6_addr[8], 0, 8);
    inet_ntop(AF_INET6, &six, ret, INET6_ADDRSTRLEN);
    return is_own;
}

/* Find the address of the client. A proxy on this machine tells it at the end of a header, where no
 * client can write. */
static void client_address(struct http_req *q, char ret[INET6_ADDRSTRLEN])
{
    const char *all = http_req_header(q, "X-Forwarded-For");
    const char *last = all != NULL ? strrchr(all, ',') : NULL;
    struct sockaddr_storage sa = { .ss_family = AF_UNSPEC };
    socklen_t len = sizeof(sa);

    snprintf(ret, INET6_ADDRSTRLEN, "unknown");
    if (getpeername(http_req_fd(q), (struct sockaddr *)&sa, &len) < 0 || !address_of(&sa, ret) ||
        all == NULL)
        return;
    last = last != NULL ? last + 1 + strspn(last + 1, " ") : all;
    if (inet_pton(AF_INET, last, &((struct sockaddr_in *)&sa)->sin_addr) == 1)
        sa.ss_family = AF_INET;
    else if (inet_pton(AF_INET6, last, &((struct sockaddr_in6 *)&sa)->sin6_addr) == 1)
        sa.ss_family = AF_INET6;
    else
        return;
    (void)address_of(&sa, ret);
}

/* ---- who asks, and what they may do ---- */

static void reply_me(struct http_req *q, const struct person *who)
{
    struct vs_json *j = vs_json_object();

    vs_json_set_text(j, "role", who->role != 0 ? user_role_word(who->role) : "link");
    if (who->name[0] != '\0')
        vs_json_set_text(j, "name", who->name);
    if (who->manages)
        vs_json_set_bool(j, "manages", true);
    if (who->caller.kind == CALLER_PERSON)
        vs_json_set_bool(j, "person", true);
    if (who->caller.kind == CALLER_NAME)
        vs_json_set_text(j, "unix_user", who->caller.name);
    if (who->role != 0 && !caller_can_write(&who->caller))
        vs_json_set_bool(j, "read_only", true);
    if (who->film != NULL)
        vs_json_set_u64(j, "until_s", (uint64_t)who->link_until_s);
    http_reply_header(q, "Cache-Control", "no-store");
    http_reply_json(q, 200, j);
}

static void me_run(struct http_req *q)
{
    struct person who;

    people_find(q, &who);
    reply_me(q, &who);
}

/* ---- sign in ---- */

struct sign_in {
    struct vs_job job;
    struct people *people;
    struct http_req *q;
    struct user user; /* `name` is what was given; the rest is zero if there is no such user */
    char password[BODY_BYTES_MAX], address[INET6_ADDRSTRLEN];
    char new_password[BODY_BYTES_MAX];
    bool changes_password;
    bool is_of_page, only_confirms;
};

/* `key` is that of the session; NULL ends the cookie. */
static void set_cookie(struct http_req *q, const uint8_t *key)
{
    const char *origin = http_req_header(q, "Origin"),
               *by = http_req_header(q, "X-Forwarded-Proto");
    /* Or a proxy in front of this server speaks TLS with the browser. */
    bool tls = ((struct web *)http_req_arg(q))->tls ||
               (origin != NULL && strncmp(origin, "https:", 6) == 0) ||
               (by != NULL && strcmp(by, "https") == 0);
    char hex[2 * SESSION_KEY_BYTES + 1] = "", name[PEOPLE_COOKIE_BYTES], text[192];

    people_cookie_name(q, name);
    if (key != NULL)
        vs_hex(key, SESSION_KEY_BYTES, hex);
    snprintf(text, sizeof(text), "%s=%s; Path=/; HttpOnly; SameSite=Strict%s; Max-Age=%lld", name,
             hex, tls ? "; Secure" : "", key != NULL ? (long long)(SESSION_NS / VS_NS_PER_S) : 0);
    http_reply_header(q, "Set-Cookie", text);
}

static void sign_in_end(struct sign_in *s)
{
    explicit_bzero(s, sizeof(*s));
    free(s);
}

static int set_password(struct users *u, void *arg, char why[VS_WHY_BYTES])
{
    struct sign_in *s = arg;
    const struct user *now = users_find(u, s->user.name);
    int r;

    if (now == NULL || memcmp(now->hash, s->user.hash, sizeof(now->hash)) != 0)
        return vs_explain(-ESTALE, why, "the account was changed meanwhile; sign in again");
    r = users_set(u, s->user.name, 0, s->new_password, why);
    if (r == 0)
        s->user = *now;
    return r;
}

/* The share has the same password, so the helper changes both. */
static int set_password_of_person(struct sign_in *s, char why[VS_WHY_BYTES])
{
    struct helper_request request = { .verb = HELPER_PEOPLE };
    struct vs_json *j = vs_json_object();
    struct vs_buf response = { 0 };
    VS_AUTO_FREE char *payload = NULL;
    const struct user *now;
    int r;

    vs_json_set_text(j, "action", "password");
    vs_json_set_text(j, "name", s->user.name);
    vs_json_set_text(j, "password", s->new_password);
    payload = vs_json_print(j, false);
    vs_json_free(j);
    if (payload == NULL)
        return vs_explain(-ENOMEM, why, "out of memory");
    request.payload_bytes = (uint32_t)strlen(payload);
    r = helper_call(&request, payload, &response, NULL);
    explicit_bzero(payload, request.payload_bytes);
    if (r < 0)
        vs_why_printf(why, "%s", response.len > 0 ? (const char *)response.data : vs_err_text(r));
    vs_buf_close(&response);
    if (r < 0)
        return r;
    VS_LOCK_SCOPE(&s->people->lock);
    people_refresh_locked(s->people);
    now = users_find(&s->people->users, s->user.name);
    if (now == NULL || memcmp(now->salt, s->user.salt, USER_ID_BYTES) != 0)
        return vs_explain(-ESTALE, why, "the account was changed meanwhile; sign in again");
    s->user = *now;
    return 0;
}

static void reply_token(struct http_req *q, const uint8_t token[SESSION_KEY_BYTES])
{
    char hex[2 * SESSION_KEY_BYTES + 1] = "";
    struct vs_json *j = vs_json_object();

    vs_hex(token, SESSION_KEY_BYTES, hex);
    vs_json_set_text(j, "confirmation", hex);
    http_reply_header(q, "Cache-Control", "no-store");
    http_reply_json(q, 200, j);
}

static void check_password(struct vs_job *job)
{
    struct sign_in *s = vs_container_of(job, struct sign_in, job);
    struct people *p = s->people;
    struct person who = { .role = s->user.role };
    uint8_t key[SESSION_KEY_BYTES];
    char why[VS_WHY_BYTES];
    bool is_right;
    int r = 0;

    (void)caller_assume(&caller_server);
    (void)setpriority(PRIO_PROCESS, 0, HASHER_NICE); /* of this thread alone, on Linux */
    is_right = user_has_password(s->user.role != 0 ? &s->user : NULL, s->password);
    if (is_right && s->changes_password && s->user.is_person)
        r = set_password_of_person(s, why);
    else if (is_right && s->changes_password)
        r = users_change(p->users_file, why, set_password, s);
    vs_rand_system(key, sizeof(key));
    if (s->is_of_page)
        people_mark_page_session(key);
    pthread_mutex_lock(&p->lock);
    p->waiting--;
    if (is_right)
        attempts_succeed(&p->attempts, s->user.name, s->address);
    if (is_right && s->only_confirms)
        sessions_begin(&p->confirmations, &s->user, key, vs_now_ns(&vs_clock_system));
    else if (is_right && r == 0)
        people_set_session_locked(p, &s->user, key);
    pthread_mutex_unlock(&p->lock);
    if (r < 0) {
        http_reply_error(s->q, 400, "refused", "The password was not changed: %s.", why);
    } else if (is_right && s->only_confirms) {
        reply_token(s->q, key);
    } else if (is_right) {
        memcpy(who.name, s->user.name, sizeof(who.name));
        who.caller = caller_of_user(&s->user);
        set_cookie(s->q, key);
        reply_me(s->q, &who);
    } else {
        http_reply_error(s->q, 401, "password", "Wrong user name or password.");
    }
    sign_in_end(s);
}

/* Write the command that adds the first user, or that says why the users file cannot be read. */
static const char *first_user_command(const struct people *p, char ret[FIRST_USER_COMMAND_BYTES])
{
    char word[SHELL_WORD_BYTES(USERS_PATH_BYTES)];

    snprintf(ret, FIRST_USER_COMMAND_BYTES, "vstackfs web-user %s --web-users %s",
             p->has_no_users ? "add admin --role administer" : "list",
             shell_word(p->users_file, word, sizeof(word)));
    return ret;
}

/* GET /sign-in: what the form shows on the first visit. */
static void first_visit_run(struct http_req *q)
{
    struct people *p = ((struct web *)http_req_arg(q))->people;
    struct vs_json *j = vs_json_object();
    char command[FIRST_USER_COMMAND_BYTES];

    if (p != NULL) {
        VS_LOCK_SCOPE(&p->lock);

        people_refresh_locked(p);
        if (p->has_no_users)
            vs_json_set_text(j, "first_user_command", first_user_command(p, command));
    }
    http_reply_header(q, "Cache-Control", "no-store");
    http_reply_json(q, 200, j);
}

/* Let the attempt begin. Replies and returns false if it must wait. */
static bool begin_attempt(struct people *p, struct sign_in *s)
{
    const struct user *user;
    char seconds[24];
    int64_t wait_ns;
    VS_LOCK_SCOPE(&p->lock);

    people_refresh_locked(p);
    if (p->users.count == 0) {
        char command[FIRST_USER_COMMAND_BYTES];

        http_reply_error(s->q, 503, "users", "Nobody can sign in yet. On the server, run: %s",
                         first_user_command(p, command));
        return false;
    }
    if (p->hasher == NULL && vs_exec_start(&p->hasher, "vs-sign-in", 1) < 0)
        p->hasher = NULL;
    if (p->hasher == NULL || p->waiting == PEOPLE_WAITING_MAX) {
        http_reply_error(s->q, 503, "busy", "Too many concurrent sign-ins; try again soon.");
        return false;
    }
    wait_ns = attempts_begin(&p->attempts, s->user.name, s->address, vs_now_ns(&vs_clock_system));
    if (wait_ns > 0) {
        long long s_left = (wait_ns + VS_NS_PER_S - 1) / VS_NS_PER_S;

        snprintf(seconds, sizeof(seconds), "%lld", s_left);
        http_reply_header(s->q, "Retry-After", seconds);
        http_reply_error(s->q, 429, "wait", "Too many wrong passwords; try again in %lld s.",
                         s_left);
        return false;
    }
    p->waiting++;
    user = users_find(&p->users, s->user.name);
    if (user != NULL)
        s->user = *user;
    return true;
}

static void sign_in_run(struct http_req *q)
{
    struct people *p = ((struct web *)http_req_arg(q))->people;
    struct sign_in *s = calloc(1, sizeof(*s));
    const char *name, *password;
    struct vs_json *j = NULL;
    size_t len;
    const void *body = http_req_body(q, &len);

    if (p == NULL) {
        me_run(q); /* Nobody needs to sign in here. */
    } else if (s == NULL || vs_json_parse(body, len, &j) < 0 ||
               (name = vs_json_get_text(j, "name")) == NULL ||
               (password = vs_json_get_text(j, "password")) == NULL || name[0] == '\0' ||
               strlen(name) >= sizeof(s->user.name)) {
        http_reply_error(q, 400, "invalid",
                         "Send {\"name\": \"NAME\", \"password\": \"PASSWORD\"}.");
    } else {
        s->people = p;
        s->q = q;
        snprintf(s->user.name, sizeof(s->user.name), "%s", name);
        snprintf(s->password, sizeof(s->password), "%s", password);
        password = vs_json_get_text(j, "new_password");
        s->changes_password = password != NULL;
        snprintf(s->new_password, sizeof(s->new_password), "%s", password != NULL ? password : "");
        (void)vs_json_get_bool(j, "page", &s->is_of_page);
        (void)vs_json_get_bool(j, "confirm", &s->only_confirms);
        client_address(q, s->address);
        if (begin_attempt(p, s)) {
            vs_exec_run(p->hasher, &s->job, check_password);
            s = NULL;
        }
    }
    vs_json_free(j);
    if (s != NULL)
        sign_in_end(s);
}

static void sign_out_run(struct http_req *q)
{
    struct people *p = ((struct web *)http_req_arg(q))->people;
    uint8_t key[SESSION_KEY_BYTES];

    if (p != NULL && people_session_key(q, key)) {
        VS_LOCK_SCOPE(&p->lock);
        people_set_session_locked(p, NULL, key);
    }
    set_cookie(q, NULL);
    http_reply(q, 204, NULL, "", 0);
}

/* ---- links to films ---- */

/* A person may pass on only what is in a folder that they may write. */
static int check_may_share(const struct web *w, const char *path)
{
    VS_AUTO_FD int folder = web_open_folder(w);
    VS_AUTO_FD int file = folder < 0 ? folder : web_open_below(folder, path, O_PATH);
    VS_AUTO_FD int grant = -1;
    char real[WEB_PATH_BYTES];
    const int r = file < 0 ? file : web_real_path(folder, file, real);

    if (r < 0)
        return r;
    real[strcspn(real, "/")] = '\0';
    grant = web_open_no_links(folder, real, O_PATH);
    return grant < 0 ? grant : web_check_grant_writes(grant);
}

static void link_answer(struct web *w, struct http_req *q)
{
    const char *valid = http_req_query(q, "valid");
    int64_t seconds = film_link_seconds(valid != NULL ? valid : LINK_DEFAULT);
    int64_t until_s = vs_real_ns(&vs_clock_system) / VS_NS_PER_S + seconds;
    char path[WEB_PATH_BYTES], link[FILM_LINK_BYTES];
    struct person who;
    struct vs_json *j;
    int r;

    if (!people_confirm(q) || !web_get_path(q, path))
        return;
    if (w->people == NULL || seconds < 0) {
        http_reply_error(q, 400, "valid",
                         w->people == NULL
                             ? "This page needs no sign-in, so its own address is the link."
                             : "Give the link's lifetime: valid=12h or 7d, up to 366d.");
        return;
    }
    people_find(q, &who);
    r = caller_is_person() ? check_may_share(w, path) : 0;
    if (r == -EACCES) {
        http_reply_error(q, 403, "denied", "You can share only from folders that you may change.");
        return;
    }
    if (r == 0)
        r = people_make_link(w, LINK_SHARE, who.name, path, until_s, link);
    if (r == -EBUSY) {
        http_reply_error(q, 409, "unfinished",
                         "'%.300s' is being written; share it when it is complete.", path);
        return;
    }
    if (r < 0) {
        web_reply_error(q, r, path);
        return;
    }
    (void)caller_assume(&caller_server);
    r = link_list_add(w->people->users_file, link, who.name);
    if (r < 0)
        vs_warn("web page: a share link cannot be listed: %s -> only web-link --end-all revokes it",
                vs_err_text(r));
    j = vs_json_object();
    vs_json_set_text(j, "link", link);
    vs_json_set_u64(j, "until_s", (uint64_t)until_s);
    http_reply_json(q, 200, j);
}

static void link_run(struct http_req *q)
{
    web_start(q, link_answer);
}

const struct http_route web_people_routes[] = {
    { .path = "/api/me", .methods = HTTP_GET, .begin = people_with_film, .run = me_run },
    { .path = "/sign-in",
      .methods = HTTP_POST,
      .body_bytes_max = BODY_BYTES_MAX,
      .begin = people_everybody,
      .run = sign_in_run },
    { .path = "/sign-in", .methods = HTTP_GET, .begin = people_everybody, .run = first_visit_run },
    { .path = "/sign-out", .methods = HTTP_POST, .begin = people_everybody, .run = sign_out_run },
    { .path = "/api/link", .methods = HTTP_POST, .begin = people_who_share, .run = link_run },
    { .path = "/api/links",
      .methods = HTTP_GET | HTTP_POST,
      .begin = people_who_share,
      .run = people_links_run },
    { .path = "/api/users",
      .methods = HTTP_GET,
      .begin = people_who_administer,
      .run = people_users_run },
    { .path = "/api/users",
      .methods = HTTP_POST,
      .body_bytes_max = BODY_BYTES_MAX,
      .begin = people_who_administer,
      .run = people_users_run },
    { .path = "/api/stream-link",
      .methods = HTTP_POST,
      .begin = people_with_film,
      .run = people_stream_link_run },
};
const unsigned web_people_routes_count = sizeof(web_people_routes) / sizeof(web_people_routes[0]);
