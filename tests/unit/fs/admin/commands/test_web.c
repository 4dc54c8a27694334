/* vstackfs web, and the page of a mount: what is refused. Both at work:
 * tests/e2e/cases/web_routes.sh. */
#include "fs/web/process/web.h"
#include "tests/support/cli_rig.h"
#include <errno.h>
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <cmocka.h>

static void a_page_needs_an_address_and_a_mount(void **state)
{
    struct cli_rig *r = *state;

    assert_int_equal(RUN(r, "web", "--mount", r->mount), 1);
    assert_non_null(strstr(r->err, "--listen HOST:PORT is required"));
    assert_int_equal(RUN(r, "web", r->mount, "--listen", "127.0.0.1:0"), 1);
    assert_non_null(strstr(r->err, "not a V-Stack mount"));
}

static void the_child_tells_its_mount_why_there_is_no_page(void **state)
{
    char *argv[] = { WEB_CHILD_WORD, "/", "127.0.0.1:0", "loopback", "/none", "no", "", "", NULL };
    struct cli_rig *r = *state;

    cli_rig_catch(r);
    assert_int_equal(web_child_main(8, argv), 1);
    cli_rig_caught(r);
    assert_non_null(strstr(r->out, "not a V-Stack mount"));
}

/* The program that runs here is a test, which knows no --page. */
static void a_child_that_ends_at_once_is_no_page(void **state)
{
    const struct web_config config = { .mountpoint = "/",
                                       .listen = "127.0.0.1:0",
                                       .users_file = "/none" };
    struct vs_child child = { .pid = 0 };
    char why[VS_WHY_BYTES];
    uint16_t port;

    (void)state;
    assert_int_equal(web_child_start(&child, "/proc/self/exe", &config, &port, why), -ECANCELED);
    assert_non_null(strstr(why, "exited during startup"));
    assert_int_equal(child.pid, 0);
}

/* Passwords come from standard input, which is the terminal or a file. */
static void users_are_added_and_removed_by_commands(void **state)
{
    struct cli_rig *r = *state;
    const char *file = cli_rig_path(r, "users");
    int before = dup(STDIN_FILENO), input;

    cli_rig_write(r, "password", "correct horse\n");
    input = open(cli_rig_path(r, "password"), O_RDONLY);
    dup2(input, STDIN_FILENO);
    close(input);
    assert_int_equal(RUN(r, "web-user", "list", "--web-users", file), 1);
    assert_non_null(strstr(r->err, "vstackfs web-user add"));
    assert_int_equal(RUN(r, "web-user", "add", "anna", "--role", "root", "--web-users", file), 1);
    assert_non_null(strstr(r->err, "watch, upload or administer"));
    assert_int_equal(RUN(r, "web-user", "add", "anna", "--web-users", file), 0);
    assert_int_equal(RUN(r, "web-user", "add", "bob", "--web-users", file), 1); /* It has ended. */
    assert_non_null(strstr(r->err, "no password"));
    dup2(before, STDIN_FILENO);
    close(before);
    assert_int_equal(RUN(r, "web-user", "role", "anna", "upload", "--web-users", file), 0);
    assert_int_equal(RUN(r, "web-user", "list", "--web-users", file), 0);
    assert_string_equal(r->out, "upload      anna\n");
    assert_int_equal(RUN(r, "web-user", "remove", "anna", "--web-users", file), 0);
    assert_int_equal(RUN(r, "web-user", "remove", "anna", "--web-users", file), 1);
    assert_int_equal(RUN(r, "web-user", "remove", "--web-users", file), 1);
}

static void a_link_needs_a_film_and_a_time(void **state)
{
    struct cli_rig *r = *state;
    const char *file = cli_rig_path(r, "users"), *film = cli_rig_path(r, "film.mkv");

    cli_rig_write(r, "film.mkv", "film");
    assert_int_equal(setxattr(film, "user.vstack.created", "1.5", 3, 0), 0);
    assert_int_equal(setxattr(film, "user.vstack.identity", "1-2-3-4", 7, 0), 0);
    assert_int_equal(RUN(r, "web-link", film, "--web-users", file), 1); /* There are no users. */
    assert_int_equal(RUN(r, "web-link", "--end-all", "--web-users", file), 0);
    assert_int_equal(RUN(r, "web-link", film, "--at", "http://nas:80/", "--web-users", file), 0);
    assert_int_equal(strncmp(r->out, "http://nas:80/?film=film.mkv&link=", 34), 0);
    assert_int_equal(RUN(r, "web-link", film, "--valid", "forever", "--web-users", file), 1);
    assert_non_null(strstr(r->err, "12h or 7d"));
    assert_int_equal(RUN(r, "web-link", r->mount, "--web-users", file), 1);
    assert_int_equal(RUN(r, "web-link", "--web-users", file), 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CLI_TEST(a_page_needs_an_address_and_a_mount),
        CLI_TEST(the_child_tells_its_mount_why_there_is_no_page),
        CLI_TEST(a_child_that_ends_at_once_is_no_page),
        CLI_TEST(users_are_added_and_removed_by_commands),
        CLI_TEST(a_link_needs_a_film_and_a_time),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
