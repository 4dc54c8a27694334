/* Which requests of browsers are meant for this server. */
#include "common/page/site.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static void only_addresses_and_own_names_are_this_server(void **state)
{
    static const char *const own[] = {
        "127.0.0.1", "127.0.0.1:8080", "192.168.1.20:80", "[::1]:8080",
        "[fe80::1]", "localhost:8080", "LOCALHOST",       "nas",
        "nas:8080",  "nas.local:8080", "films.example",
    };
    static const char *const foreign[] = {
        "evil.example",
        "nas.evil.example",
        "localhost.evil.example",
        "127.0.0.1.evil.example",
        "evil.example:80",
        "evil.local",
        "",
        "1",
        "films.example.evil",
        "10.evil.1x",
    };

    (void)state;
    for (unsigned i = 0; i < sizeof(own) / sizeof(own[0]); i++)
        assert_true(site_has_host(own[i], "nas", "films.example"));
    for (unsigned i = 0; i < sizeof(foreign) / sizeof(foreign[0]); i++)
        assert_false(site_has_host(foreign[i], "nas", "films.example"));
    assert_false(site_has_host("films.example", "nas", NULL));
    assert_true(site_has_host(NULL, "nas", NULL));
}

static void only_this_machine_in_a_search_domain_is_this_server(void **state)
{
    static const char conf[] = "\n# search old.example\nnameserver 192.0.2.1\ndomain lan\n"
                               "search\tfritz.box  home.arpa. . # evil.example\noptions edns0";
    static const char *const own[] = { "nas.fritz.box", "NAS.Fritz.Box:8080", "nas.lan",
                                       "nas.home.arpa" };
    static const char *const foreign[] = { "nas.evil.example",
                                           "nas.old.example",
                                           "pc.fritz.box",
                                           "nas.fritz.box.evil",
                                           "nas.fritz",
                                           "nas.box",
                                           "nas.",
                                           "nas.:80",
                                           "nas-fritz.box",
                                           "nas.edns0",
                                           "nas.search",
                                           "nas.x.lan",
                                           "" };

    (void)state;
    for (unsigned i = 0; i < sizeof(own) / sizeof(own[0]); i++) {
        assert_true(site_has_searched_host(own[i], "nas", conf));
        assert_false(site_has_searched_host(own[i], "nas", ""));
    }
    for (unsigned i = 0; i < sizeof(foreign) / sizeof(foreign[0]); i++)
        assert_false(site_has_searched_host(foreign[i], "nas", conf));
    assert_false(site_has_searched_host(".lan", "", conf));
}

static void a_change_comes_from_the_page_of_this_host(void **state)
{
    (void)state;
    assert_true(site_has_origin("nas:8080", "http://nas:8080"));
    assert_true(site_has_origin("nas", "https://NAS"));
    assert_true(site_has_origin("nas", NULL));
    assert_false(site_has_origin("nas:8080", "http://nas:8081"));
    assert_false(site_has_origin("nas:8080", "http://evil.example"));
    assert_false(site_has_origin("nas", "null"));
    assert_false(site_has_origin("nas", "file://nas"));
    assert_false(site_has_origin(NULL, "http://nas"));
}

/* A proxy may have changed Host, and a browser that says more than Origin is believed. */
static void browsers_say_which_site_asks(void **state)
{
    (void)state;
    assert_true(site_is_own("localhost", "https://films.example", "same-origin"));
    assert_true(site_is_own("localhost", NULL, "none"));
    assert_false(site_is_own("localhost", "http://localhost", "same-site"));
    assert_false(site_is_own("localhost", NULL, "cross-site"));
    assert_true(site_is_own("localhost", "http://localhost", NULL));
    assert_false(site_is_own("localhost", "http://evil.example", NULL));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_addresses_and_own_names_are_this_server),
        cmocka_unit_test(only_this_machine_in_a_search_domain_is_this_server),
        cmocka_unit_test(a_change_comes_from_the_page_of_this_host),
        cmocka_unit_test(browsers_say_which_site_asks),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
