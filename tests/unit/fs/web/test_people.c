/* Who may use a route of the web page, and how people sign in and out (fs/web/sign_in.c). */
#include "common/base/clock.h"
#include "common/base/hex.h"
#include "common/os/text_file.h"
#include "fs/web/film_link.h"
#include "fs/web/people.h"
#include "fs/web/people_impl.h"
#include "tests/support/web_rig.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include <cmocka.h>

#define KEY "00112233445566778899aabbccddeeff00112233445566778899aabbccddeeff"

struct rig {
    struct web_rig web;
    char dir[TEMP_DIR_BYTES], users[TEMP_DIR_BYTES + 16];
    char cookie[192]; /* of the last sign-in */
};

static void done(struct http_req *q)
{
    http_reply(q, 200, NULL, "", 0);
}

/* Passwords that take no time: "password of NAME". */
static void write_users(struct rig *r, const char *const names_and_roles[][2], unsigned count)
{
    const struct secret_cost cost = { .log_n = 1, .r = 1, .p = 1 };
    uint8_t salt[SECRET_SALT_BYTES] = "", hash[SECRET_BYTES];
    char text[2048] = "links " KEY "\n", password[64], digits[2 * SECRET_BYTES + 1];

    for (unsigned i = 0; i < count; i++) {
        size_t at = strlen(text);

        snprintf(password, sizeof(password), "password of %s", names_and_roles[i][0]);
        assert_int_equal(secret_hash(password, salt, &cost, hash), 0);
        vs_hex(hash, sizeof(hash), digits);
        snprintf(text + at, sizeof(text) - at,
                 "user %s %s scrypt 1 1 1 00000000000000000000000000000000 %s\n",
                 names_and_roles[i][0], names_and_roles[i][1], digits);
    }
    assert_int_equal(text_file_save(r->users, text, 0600), 0);
}

static const char *const all[][2] = { { "wilma", "watch" },
                                      { "ulf", "upload" },
                                      { "anna", "administer" } };

static int setup(void **state)
{
    static struct rig r;
    static struct http_route routes[32];
    static const struct http_route own[] = {
        { .path = "/watch", .methods = HTTP_GET, .begin = people_who_watch, .run = done },
        { .path = "/upload", .methods = HTTP_GET, .begin = people_who_upload, .run = done },
        { .path = "/administer", .methods = HTTP_GET, .begin = people_who_administer, .run = done },
        { .path = "/film", .methods = HTTP_GET, .begin = people_with_film, .run = done },
        { .path = "/all", .methods = HTTP_GET, .begin = people_everybody, .run = done },
    };
    char why[VS_WHY_BYTES];

    assert_true(5 + web_people_routes_count <= sizeof(routes) / sizeof(routes[0]));
    memcpy(routes, own, sizeof(own));
    memcpy(routes + 5, web_people_routes, web_people_routes_count * sizeof(routes[0]));
    web_rig_start(&r.web, routes, 5 + web_people_routes_count);
    temp_dir_make(r.dir);
    snprintf(r.users, sizeof(r.users), "%s/users", r.dir);
    write_users(&r, all, 3);
    assert_int_equal(people_start(&r.web.web.people, r.users, why), 0);
    assert_string_equal(why, "");
    *state = &r;
    return 0;
}

static int teardown(void **state)
{
    struct rig *r = *state;

    web_rig_stop(&r->web);
    people_stop(r->web.web.people);
    temp_dir_remove(r->dir);
    return 0;
}

static int sign_in(struct rig *r, const char *name, const char *password, const char *headers)
{
    char body[256];
    struct raw_answer a;
    const char *cookie;
    int status;

    snprintf(body, sizeof(body), "{\"name\":\"%s\",\"password\":\"%s\"}", name, password);
    status = raw_ask(r->web.port, &a,
                     "POST /sign-in HTTP/1.1\r\nHost: h:80\r\n%sContent-Length: %zu\r\n\r\n%s",
                     headers, strlen(body), body);
    cookie = raw_header(&a, "Set-Cookie");
    snprintf(r->cookie, sizeof(r->cookie), "%s", cookie != NULL ? cookie : "");
    raw_answer_close(&a);
    return status;
}

/* The status of a GET with the cookie of the last sign-in. */
static int get(struct rig *r, const char *target)
{
    return raw_ask(r->web.port, NULL,
                   "GET %s HTTP/1.1\r\nHost: h:80\r\nCookie: other=1; %.*s\r\n\r\n", target,
                   (int)strcspn(r->cookie, ";"), r->cookie);
}

static void each_role_may_do_what_the_lower_ones_may(void **state)
{
    static const char *const targets[] = { "/watch", "/upload", "/administer" };
    struct rig *r = *state;
    char password[64];

    for (unsigned t = 0; t < 3; t++)
        assert_int_equal(get(r, targets[t]), 401);
    assert_int_equal(get(r, "/film"), 401);
    assert_int_equal(get(r, "/api/me"), 401);
    assert_int_equal(get(r, "/all"), 200);
    for (unsigned i = 0; i < 3; i++) {
        snprintf(password, sizeof(password), "password of %s", all[i][0]);
        assert_int_equal(sign_in(r, all[i][0], password, ""), 200);
        for (unsigned t = 0; t < 3; t++)
            assert_int_equal(get(r, targets[t]), t <= i ? 200 : 403);
        assert_int_equal(get(r, "/film?path=x"), 200);
        assert_int_equal(get(r, "/api/me"), 200);
    }
}

static void a_cookie_is_for_this_site_alone(void **state)
{
    struct rig *r = *state;

    assert_int_equal(sign_in(r, "anna", "password of anna", ""), 200);
    assert_true(strncmp(r->cookie, "vstack80=", 9) == 0);
    assert_string_equal(r->cookie + 9 + 64, "; Path=/; HttpOnly; SameSite=Strict; Max-Age=2592000");
    assert_int_equal(sign_in(r, "anna", "password of anna", "Origin: https://h:80\r\n"), 200);
    assert_non_null(strstr(r->cookie, "; Secure"));
    assert_int_equal(sign_in(r, "anna", "password of anna", "X-Forwarded-Proto: https\r\n"), 200);
    assert_non_null(strstr(r->cookie, "; Secure"));
}

static void a_session_ends_at_sign_out_and_with_its_user(void **state)
{
    struct rig *r = *state;

    assert_int_equal(sign_in(r, "anna", "password of anna", ""), 200);
    assert_int_equal(raw_ask(r->web.port, NULL,
                             "POST /sign-out HTTP/1.1\r\nHost: h:80\r\nCookie: %.*s\r\n\r\n",
                             (int)strcspn(r->cookie, ";"), r->cookie),
                     204);
    assert_int_equal(get(r, "/watch"), 401);
    assert_int_equal(sign_in(r, "anna", "password of anna", ""), 200);
    write_users(r, all, 2); /* without anna */
    assert_int_equal(get(r, "/watch"), 401);
    write_users(r, all, 3);
    assert_int_equal(get(r, "/watch"), 401);
    assert_int_equal(sign_in(r, "anna", "password of anna", ""), 200);
    assert_int_equal(chmod(r->users, 0644), 0);
    assert_int_equal(get(r, "/watch"), 401);
    assert_int_equal(sign_in(r, "anna", "password of anna", ""), 503);
}

static void wrong_passwords_make_one_client_wait(void **state)
{
    struct rig *r = *state;
    struct people *p = r->web.web.people;

    assert_int_equal(sign_in(r, "", "password of anna", ""), 400);
    for (unsigned i = 0; i < 3; i++)
        assert_int_equal(sign_in(r, i == 1 ? "nobody" : "anna", "wrong", ""), 401);
    /* After ten more the delay is longer than a slow machine needs for this test. */
    pthread_mutex_lock(&p->lock);
    for (unsigned i = 0; i < ATTEMPTS_MAX; i++)
        p->attempts.v[i].count += p->attempts.v[i].who != 0 ? 10 : 0;
    pthread_mutex_unlock(&p->lock);
    assert_int_equal(sign_in(r, "anna", "password of anna", ""), 429);
    /* A proxy on this machine says who asks. */
    assert_int_equal(
        sign_in(r, "anna", "password of anna", "X-Forwarded-For: 127.0.0.1, 10.1.2.3\r\n"), 200);
    assert_int_equal(sign_in(r, "wilma", "password of wilma", ""), 200);
}

static void a_crowd_is_sent_away_before_it_takes_memory(void **state)
{
    struct rig *r = *state;
    struct people *p = r->web.web.people;

    pthread_mutex_lock(&p->lock);
    p->waiting = PEOPLE_WAITING_MAX;
    pthread_mutex_unlock(&p->lock);
    assert_int_equal(sign_in(r, "anna", "password of anna", ""), 503);
    pthread_mutex_lock(&p->lock);
    p->waiting = 0;
    pthread_mutex_unlock(&p->lock);
    assert_int_equal(sign_in(r, "anna", "password of anna", ""), 200);
}

static void a_link_opens_its_film_and_nothing_else(void **state)
{
    struct rig *r = *state;
    char link[FILM_LINK_BYTES], target[FILM_LINK_BYTES + 64];
    int64_t now_s = vs_real_ns(&vs_clock_system) / VS_NS_PER_S;
    static const struct {
        const char *target;
        int status;
    } cases[] = { { "/film?path=a/Film.mkv", 200 },
                  { "/film?path=a/Film.srt", 200 },
                  { "/film?id=1", 200 },
                  { "/film?path=a/Other.mkv", 401 },
                  { "/film?path=", 401 },
                  { "/watch?path=a/Film.mkv", 401 },
                  { "/upload?path=a/Film.mkv", 401 } };
    uint8_t key[SECRET_BYTES];

    assert_int_equal(vs_hex_bytes(KEY, key, sizeof(key)), 0);
    assert_int_equal(film_link_make(key, "a/Film.mkv", "1-2", now_s + 3600, link), 0);
    for (unsigned i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        snprintf(target, sizeof(target), "%s&%s", cases[i].target, link + 2);
        assert_int_equal(get(r, target), cases[i].status);
    }
    assert_int_equal(film_link_make(key, "a/Film.mkv", "1-2", now_s, link), 0);
    snprintf(target, sizeof(target), "/film?path=a/Film.mkv&%s", link + 2);
    assert_int_equal(get(r, target), 401);
}

static void without_users_the_page_says_how_to_add_one(void **state)
{
    char why[VS_WHY_BYTES];
    struct people *p;

    (void)state;
    assert_int_equal(people_start(&p, "/nonexistent/users", why), 0);
    assert_non_null(strstr(why, "vstackfs web-user add NAME --role administer --web-users /nonex"));
    people_stop(p);
    people_stop(NULL);
}

static void on_a_page_without_users_everybody_may_do_everything(void **state)
{
    struct rig *r = *state;
    struct people *p = r->web.web.people;

    r->web.web.people = NULL;
    assert_int_equal(get(r, "/administer"), 200);
    assert_int_equal(get(r, "/film?path=x"), 200);
    assert_int_equal(sign_in(r, "anna", "anything", ""), 200);
    assert_string_equal(r->cookie, "");
    r->web.web.people = p;
}

#define PEOPLE_TEST(t) cmocka_unit_test_setup_teardown(t, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        PEOPLE_TEST(each_role_may_do_what_the_lower_ones_may),
        PEOPLE_TEST(a_cookie_is_for_this_site_alone),
        PEOPLE_TEST(a_session_ends_at_sign_out_and_with_its_user),
        PEOPLE_TEST(wrong_passwords_make_one_client_wait),
        PEOPLE_TEST(a_crowd_is_sent_away_before_it_takes_memory),
        PEOPLE_TEST(a_link_opens_its_film_and_nothing_else),
        cmocka_unit_test(without_users_the_page_says_how_to_add_one),
        PEOPLE_TEST(on_a_page_without_users_everybody_may_do_everything),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
